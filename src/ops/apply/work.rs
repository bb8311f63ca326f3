//! What `kt apply` does to the brokers, in its order: for files, or exactly as a saved plan has it.

use kt_client::ApiError;
use kt_client::admin::{Admin, NewPartitions, ScramAlteration, ScramMechanism};
use kt_formats::boxed;

use super::desired_state::DesiredState;
use super::drift::{self, Drift, Factors};
use crate::identity::Identity;
use crate::plan::scram::AlterCredentials;
use crate::plan::topics::AddPartitions;
use crate::plan::ways::{Ways, value};
use crate::plan::{Edit, Outcome, Plans, Resource, State};
use crate::reassign::course::Course;
use crate::reassign::planner::Move;
use crate::reassign::survey;

#[derive(Debug, Default)]
pub struct Work {
    /// More replicas come first, because the plans may ask for more in sync.
    pub rising: Course,
    pub plans: Plans,
    pub falling: Course,
    /// New partitions that are to get the new factor.
    pub growth: Plans,
}

impl Work {
    /// Takes the plans and factors out of a drift.
    ///
    /// # Errors
    /// The cluster does not answer, or the planner refuses.
    #[boxed]
    pub async fn of_drift(admin: &Admin, drift: &mut Drift) -> Result<Self, ApiError> {
        let factors: Factors = drift.rising.clone().into_iter().chain(drift.falling.clone()).collect();
        let moves = drift::moves(admin, &factors).await?;
        let (plans, growth) = (std::mem::take(&mut drift.plans), std::mem::take(&mut drift.growth));
        Self::of(admin, plans, moves, growth).await
    }

    async fn of(admin: &Admin, plans: Plans, moves: Vec<Move>, growth: Plans) -> Result<Self, ApiError> {
        let (rising, falling) = moves.into_iter().partition(|m| m.to.len() > m.from.len());
        Ok(Self {
            rising: Course::of(admin, rising).await?,
            plans,
            falling: Course::of(admin, falling).await?,
            growth,
        })
    }

    /// The work that leads to the states after these edits. Their secrets come from `files`.
    ///
    /// # Errors
    /// The cluster does not answer, or the files lack a secret.
    #[boxed]
    pub async fn of_edits(admin: &Admin, edits: &[Edit], files: &DesiredState) -> Result<Self, ApiError> {
        let (mut ways, mut grown) = (Ways::default(), Vec::new());
        for Edit { thing, after, .. } in edits {
            match (thing, after) {
                (Resource::Partitions { topic }, _) => grown.extend(value(after).map(|total_count| AddPartitions {
                    topic: topic.clone(),
                    partitions: NewPartitions {
                        total_count,
                        assignments: None,
                    },
                })),
                (Resource::Credential { user, mechanism }, State::Secret) => {
                    ways.credentials.push(password(user, mechanism, files)?);
                }
                (Resource::Config { resource, key }, State::Secret) => {
                    let found = files
                        .topics
                        .get(&resource.name)
                        .and_then(|(_, topic)| topic.configs.get(key));
                    let found = found.ok_or_else(|| ApiError::kafka(format!("the files lack the value of {thing}")))?;
                    ways.add(thing, &State::Is(found.as_str().into()));
                }
                _ => ways.add(thing, after),
            }
        }
        let moves = survey::moves_to(admin, &std::mem::take(&mut ways.moves)).await?;
        let falls = |change: &AddPartitions| {
            moves
                .iter()
                .any(|m| m.topic == change.topic && m.to.len() < m.from.len())
        };
        let (later, grown): (Vec<_>, Vec<_>) = grown.into_iter().partition(falls);
        ways.grown = grown;
        let (mut plans, mut growth) = (ways.into_plans(), Plans::default());
        growth.push(later);
        plans.read(admin).await;
        growth.read(admin).await;
        Self::of(admin, plans, moves, growth).await
    }

    /// Each thing that it touches, also those that stay as they are.
    pub fn edits(&self) -> Vec<Edit> {
        [
            self.plans.edits(),
            self.growth.edits(),
            self.rising.edits(),
            self.falling.edits(),
        ]
        .concat()
    }

    /// What would change, and what the cluster would refuse.
    #[boxed]
    pub async fn dry_run(&self, admin: &Admin) -> Vec<Outcome> {
        let mut all = self.plans.dry_run(admin).await;
        all.extend(self.growth.dry_run(admin).await);
        let moves = [self.rising.edits(), self.falling.edits()].concat();
        all.extend(moves.into_iter().map(|edit| Outcome { edit, error: None }));
        all
    }

    /// What has changed since it was planned, in a sentence each.
    ///
    /// # Errors
    /// No broker answers.
    #[boxed]
    pub async fn differences(&self, admin: &Admin) -> Result<Vec<String>, ApiError> {
        let mut all = self.plans.differences(admin).await;
        all.extend(self.growth.differences(admin).await);
        all.extend(self.rising.differences(admin).await?);
        all.extend(self.falling.differences(admin).await?);
        all.dedup();
        Ok(all)
    }

    /// The cluster and the topics that it was planned for.
    ///
    /// # Errors
    /// No broker answers.
    #[boxed]
    pub async fn identity(&self, admin: &Admin) -> Result<Identity, ApiError> {
        let mut whole = Identity::read(admin, Default::default())
            .await?
            .with_landmarks(admin)
            .await;
        let of_plans = [&self.plans, &self.growth].into_iter().filter_map(Plans::identity);
        let of_moves = [&self.rising, &self.falling].map(|course| course.identity().clone());
        of_plans.chain(of_moves).for_each(|part| whole.update(part));
        Ok(whole)
    }
}

fn password(user: &str, mechanism: &str, files: &DesiredState) -> Result<AlterCredentials, ApiError> {
    let lacking = |how: &str| {
        ApiError::kafka(format!(
            "user {user} needs a password, and a saved plan contains no secrets; {how}"
        ))
    };
    let key = ScramMechanism::by_name(mechanism).map(|mechanism| (user.to_owned(), mechanism.name()));
    let (_, credential) = key
        .and_then(|key| files.credentials.get(&key))
        .ok_or_else(|| lacking("the files lack the user"))?;
    let password = credential.password.clone().map_err(|how| lacking(&how))?;
    if password.is_empty() {
        return Err(lacking("the password in the files is empty"));
    }
    Ok(AlterCredentials {
        user: user.to_owned(),
        alterations: vec![ScramAlteration::Upsert {
            user: user.to_owned(),
            mechanism: credential.mechanism,
            iterations: credential.iterations,
            password,
            salt: None,
        }],
    })
}
