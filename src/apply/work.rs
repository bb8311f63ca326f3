//! A [`Work`] is everything that `kt apply` does to the brokers, in the right order.
//!
//! It has two kinds of steps. [`Plans`] are changes that take effect at once, such as new topics, configs and ACLs. A
//! [`Course`] is a set of replica moves, which `kt apply` needs to change a topic's replication factor.
//!
//! A `Work` comes either from a [`Drift`], which has the differences between the files and the cluster, or from the
//! edits of a saved plan. An [`Edit`] is one resource (`thing`), with its state before and after the change.

use kt_changes::plan::change_set::{ChangeSet, value};
use kt_changes::plan::scram::AlterCredentials;
use kt_changes::plan::{Edit, Outcome, Plans, Resource, State};
use kt_changes::reassign::course::Course;
use kt_changes::reassign::planner::Move;
use kt_changes::reassign::survey;
use kt_changes::topics::changes::AddPartitions;
use kt_client::ApiError;
use kt_client::admin::{Admin, NewPartitions, ScramAlteration, ScramMechanism};
use kt_common::identity::Identity;
use kt_formats::boxed;

use super::desired_state::DesiredState;
use super::drift::{self, Drift, Factors};

/// The steps of `kt apply`, in the order of the fields.
#[derive(Debug, Default)]
pub struct Work {
    /// The moves that add replicas. They come first, because the plans may raise `min.insync.replicas`.
    pub rising: Course,
    /// All changes that need no replica to move.
    pub plans: Plans,
    /// The moves that remove replicas.
    pub falling: Course,
    /// The new partitions of topics whose replication factor falls. They come last, so that they get the new factor.
    pub growth: Plans,
}

impl Work {
    /// Takes the plans out of a drift, and plans the moves for its replication factors.
    ///
    /// # Errors
    /// The cluster does not respond, or the planner refuses.
    #[boxed]
    pub async fn of_drift(admin: &Admin, drift: &mut Drift) -> Result<Self, ApiError> {
        let factors: Factors = drift.rising.clone().into_iter().chain(drift.falling.clone()).collect();
        let moves = drift::moves(admin, &factors).await?;
        let plans = std::mem::take(&mut drift.plans);
        let growth = std::mem::take(&mut drift.growth);
        Self::assemble(admin, plans, moves, growth).await
    }

    /// Splits the moves into those that add replicas and the others.
    async fn assemble(admin: &Admin, plans: Plans, moves: Vec<Move>, growth: Plans) -> Result<Self, ApiError> {
        let (rising, falling) = moves
            .into_iter()
            .partition(|planned| planned.to.len() > planned.from.len());
        Ok(Self {
            rising: Course::of(admin, rising).await?,
            plans,
            falling: Course::of(admin, falling).await?,
            growth,
        })
    }

    /// Plans the work that brings each resource into the `after` state of its edit. A saved plan has no secrets, so
    /// they are taken from `files`.
    ///
    /// # Errors
    /// The cluster does not respond, or the files lack a secret.
    #[boxed]
    pub async fn of_edits(admin: &Admin, edits: &[Edit], files: &DesiredState) -> Result<Self, ApiError> {
        let mut changes = ChangeSet::default();
        let mut new_partitions = Vec::new();

        for Edit { thing, after, .. } in edits {
            match (thing, after) {
                // New partitions are set aside, because the moves decide when they are added.
                (Resource::Partitions { topic }, _) => {
                    if let Some(total_count) = value(after) {
                        new_partitions.push(AddPartitions {
                            topic: topic.clone(),
                            partitions: NewPartitions {
                                total_count,
                                assignments: None,
                            },
                        });
                    }
                }
                (Resource::Credential { user, mechanism }, State::Secret) => {
                    changes.credentials.push(password(user, mechanism, files)?);
                }
                (Resource::Config { resource, key }, State::Secret) => {
                    let secret = files
                        .topics
                        .get(&resource.name)
                        .and_then(|(_, topic)| topic.configs.get(key));
                    let secret =
                        secret.ok_or_else(|| ApiError::kafka(format!("the files lack the value of {thing}")))?;
                    changes.add(thing, &State::Is(secret.as_str().into()));
                }
                _ => changes.add(thing, after),
            }
        }

        let moves = survey::moves_to(admin, &std::mem::take(&mut changes.moves)).await?;

        // New partitions get the replication factor that their topic has at that moment. So in a topic that loses
        // replicas, they are added after the moves.
        let loses_replicas = |change: &AddPartitions| {
            moves
                .iter()
                .any(|planned| planned.topic == change.topic && planned.to.len() < planned.from.len())
        };
        let (after_moves, before_moves): (Vec<_>, Vec<_>) = new_partitions.into_iter().partition(loses_replicas);
        changes.grown = before_moves;

        let mut plans = changes.into_plans();
        let mut growth = Plans::default();
        growth.push(after_moves);

        // Reading gives each plan the present state of its resources.
        plans.read(admin).await;
        growth.read(admin).await;
        Self::assemble(admin, plans, moves, growth).await
    }

    /// Lists the resources that the work touches, including those that stay as they are. The moves come last, so this
    /// is not the order in which the steps run.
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
        let mut outcomes = self.plans.dry_run(admin).await;
        outcomes.extend(self.growth.dry_run(admin).await);

        // The cluster cannot validate a reassignment without starting it, so no move is reported as refused.
        let moves = [self.rising.edits(), self.falling.edits()].concat();
        outcomes.extend(moves.into_iter().map(|edit| Outcome { edit, error: None }));
        outcomes
    }

    /// What has changed since it was planned, in a sentence each.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn differences(&self, admin: &Admin) -> Result<Vec<String>, ApiError> {
        let mut differences = self.plans.differences(admin).await;
        differences.extend(self.growth.differences(admin).await);
        differences.extend(self.rising.differences(admin).await?);
        differences.extend(self.falling.differences(admin).await?);
        differences.dedup();
        Ok(differences)
    }

    /// The cluster and the topics that it was planned for.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn identity(&self, admin: &Admin) -> Result<Identity, ApiError> {
        let mut identity = Identity::read(admin, Default::default())
            .await?
            .with_landmarks(admin)
            .await;
        let of_plans = [&self.plans, &self.growth].into_iter().filter_map(Plans::identity);
        let of_moves = [&self.rising, &self.falling].map(|course| course.identity().clone());
        for part in of_plans.chain(of_moves) {
            identity.update(part);
        }
        Ok(identity)
    }
}

/// Builds the change that sets a user's password from the files.
fn password(user: &str, mechanism: &str, files: &DesiredState) -> Result<AlterCredentials, ApiError> {
    let no_password = |how: &str| {
        ApiError::kafka(format!(
            "user {user} needs a password, and a saved plan contains no secrets; {how}"
        ))
    };

    let key = ScramMechanism::by_name(mechanism).map(|mechanism| (user.to_owned(), mechanism.name()));
    let (_, credential) = key
        .and_then(|key| files.credentials.get(&key))
        .ok_or_else(|| no_password("the files lack the user"))?;
    let password = credential.password.clone().map_err(|how| no_password(&how))?;
    if password.is_empty() {
        return Err(no_password("the password in the files is empty"));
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
