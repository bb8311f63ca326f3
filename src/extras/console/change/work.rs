//! What a plan consists of, and how it is tried and carried out.

use std::sync::Arc;

use kt_apply::connect::{Step, Workers};
use kt_apply::stages::{self, Stage};
use kt_changes::journal::{Draft, Entry};
use kt_changes::plan::losses::{self, Loss};
use kt_changes::plan::{Change, Edit, Gate, Notice, Occasion, Outcome, Plans, Reviewer, harms};
use kt_changes::reassign::course::Course;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_common::origin::Origin;
use kt_formats::wire::ErrorCode;
use parking_lot::Mutex;

use super::moves;
use super::nodes::Fault;
use crate::page::Failure;
use crate::visit::Visit;

#[derive(Debug, Default)]
pub struct Work {
    pub plans: Option<Plans>,
    pub connectors: Option<(Workers, Vec<Step>)>,
    /// They go on after the page has answered.
    pub course: Course,
    pub terms: moves::Terms,
    /// Moves back to where running moves began. They are made only by cancelling those.
    pub cancellations: Course,
    pub undoes: Option<Entry>,
    pub fault: Option<Fault>,
    pub resending: Option<Box<super::dead_letters::Resending>>,
    #[cfg(feature = "schemas")]
    pub registration: Option<super::schemas::Registration>,
    /// The records that it deletes, as the plan has shown them.
    pub losses: Vec<Loss>,
}

#[derive(Debug, Default)]
pub struct Done {
    pub outcomes: Vec<Outcome>,
    pub warnings: Vec<String>,
    /// Its number in the journal.
    pub entry: Option<u64>,
    /// The page on which its effects can be watched.
    pub watch_at: Option<&'static str>,
}

impl Work {
    pub fn of<C: Change + 'static>(change: C) -> Self {
        let mut plans = Plans::default();
        plans.push([change]);
        Self {
            plans: Some(plans),
            ..Self::default()
        }
    }

    fn changes_brokers(&self) -> bool {
        self.plans.is_some() || !self.course.is_empty() || self.errand().is_some()
    }

    /// The edit of what is no plan. A registry counts as a part of its cluster.
    fn errand(&self) -> Option<&Edit> {
        #[cfg(feature = "schemas")]
        if let Some(registration) = &self.registration {
            return Some(&registration.edit);
        }
        self.resending.as_ref().map(|resending| &resending.edit)
    }

    pub fn check_protection(&self, visit: &Visit) -> Result<(), Failure> {
        let cluster = &visit.cluster.given;
        let (brokers, workers) = (
            (self.changes_brokers() || self.fault.is_some()).then_some(&cluster.connect),
            self.connectors.as_ref().map(|c| &c.0),
        );
        cluster
            .host
            .check_protection(brokers, workers)
            .map_err(Failure::forbidden)
    }

    /// What would change, and what the cluster would refuse.
    pub async fn dry_run(&mut self, visit: &Visit) -> Result<Vec<Outcome>, Failure> {
        let planned = |edit: Edit| Outcome { edit, error: None };
        let mut all = Vec::new();
        if let Some((workers, steps)) = &self.connectors {
            for step in steps {
                let objections = step.objections(workers)?;
                if !objections.is_empty() {
                    return Err(Failure::invalid(objections.join("\n")));
                }
                all.extend(step.edits.iter().cloned().map(planned));
            }
        }
        if let Some(plans) = &mut self.plans {
            let admin = visit.cluster.admin().await?;
            plans.read(&admin).await;
            all.extend(plans.dry_run(&admin).await);
            let edits: Vec<_> = plans.edits().into_iter().filter(Edit::is_change).collect();
            self.losses = losses::of(&admin, &edits).await;

            let occasion = if self.undoes.is_some() {
                Occasion::Undo
            } else {
                Occasion::Named
            };
            for harm in harms::of(&edits, &self.losses, occasion) {
                visit.consent().permit(harm)?;
            }
        }
        all.extend(self.course.edits().into_iter().map(planned));
        all.splice(..0, self.cancellations.edits().into_iter().map(planned));
        all.extend(self.errand().cloned().map(planned));
        all.extend(self.fault.iter().map(|fault| planned(fault.edit.clone())));
        Ok(all)
    }

    /// Refuses all of the work if any part is out of date. Each part checks itself again when its turn comes.
    async fn check_present(&self, visit: &Visit) -> Result<(), Failure> {
        let mut differences = Vec::new();
        if self.changes_brokers() {
            let admin = visit.cluster.admin().await?;
            differences.extend(self.course.differences(&admin).await?);
            differences.extend(self.cancellations.differences(&admin).await?);
            if let Some(plans) = &self.plans {
                differences.extend(plans.differences(&admin).await);
                differences.extend(losses::grown_since(&admin, &plans.edits(), &self.losses).await);
            }
        }
        if let Some((workers, steps)) = &self.connectors {
            differences.extend(Step::differences_of_all(steps, workers)?);
        }
        if differences.is_empty() {
            return Ok(());
        }
        Err(Failure::invalid(format!(
            "The cluster has changed since this plan was made, so nothing was done: {}. Make a new plan.",
            brief(&differences)
        )))
    }

    /// `command` is its name in the journal.
    pub async fn apply(&mut self, visit: &Visit, command: &str) -> Result<Done, Failure> {
        self.check_present(visit).await?;
        let turn = (!self.course.is_empty())
            .then(|| moves::Turn::take(visit, self.course.edits().len()))
            .transpose()?;
        let warnings = Arc::new(Mutex::new(Vec::new()));
        let gate = self.gate(visit, command, warnings.clone())?;
        let mut admin = visit.cluster.admin().await?.with_timeout(super::TIME_LIMIT);
        if let Some(gate) = &gate {
            gate.set_reviewer(Reviewer::unattended(visit.consent()));
            gate.check_journal()?;

            admin = gate.guard(&admin);
            Gate::accept(&admin, self.plans.iter().flat_map(Plans::edits).collect());
            if self.changes_brokers() {
                gate.identify(&admin).await;
            }
        }

        // Running moves are cancelled before the plans remove their throttles.
        let cancelled = self.course.cancel_running(&admin).await?;
        turn.iter().for_each(|turn| turn.note_cancelled(cancelled));
        let stopped = self.cancel_moves(&admin).await?;

        let mut outcomes = stages::in_order(async |stage| {
            Ok::<_, Failure>(match (stage, &self.plans, &self.connectors) {
                (Stage::Cluster, Some(plans), _) => plans.apply(&admin).await,
                (_, _, Some((workers, steps))) => {
                    Step::apply_all(steps.iter().filter(|step| stage.has(step)), workers, gate.as_deref())
                }
                _ => Vec::new(),
            })
        })
        .await?;
        outcomes.splice(..0, stopped);
        if let Some(fault) = &self.fault {
            outcomes.push(fault.apply(visit, gate.as_deref()).await?);
        }
        if let Some(resending) = self.resending.take() {
            outcomes.extend(resending.apply(gate.as_deref()).await);
        }
        #[cfg(feature = "schemas")]
        if let Some(registration) = &self.registration {
            outcomes.push(registration.apply(gate.as_deref())?);
        }
        let is_well = |outcomes: &[Outcome]| !kt_changes::plan::has_failed(outcomes);
        let ending = Ending {
            gate,
            undone: visit.shared.journal.clone().zip(self.undoes.take()),
            warnings,
        };
        if let Some(turn) = turn.filter(|_| is_well(&outcomes)) {
            turn.start(
                visit,
                admin,
                std::mem::take(&mut self.course).into_moves(),
                self.terms.clone(),
                ending,
            );
            return Ok(Done {
                watch_at: Some("reassignments"),
                ..Done::default()
            });
        }
        let (entry, warnings) = ending.end(is_well(&outcomes));
        let is_calm = warnings.is_empty();
        Ok(Done {
            outcomes,
            warnings,
            entry,
            watch_at: self.fault.as_ref().filter(|_| is_calm).map(|_| "nodes"),
        })
    }

    async fn cancel_moves(&mut self, admin: &Admin) -> Result<Vec<Outcome>, Failure> {
        let planned = self.cancellations.edits();
        self.cancellations.cancel_running(admin).await?;

        let too_late = self.cancellations.edits();
        let outcomes = planned.into_iter().map(|edit| {
            let has_arrived = too_late.iter().any(|other| other.thing == edit.thing);
            let error = has_arrived.then(|| ApiError::from(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS));
            Outcome { edit, error }
        });
        Ok(outcomes.collect())
    }

    fn gate(
        &self,
        visit: &Visit,
        command: &str,
        warnings: Arc<Mutex<Vec<String>>>,
    ) -> Result<Option<Arc<Gate>>, Failure> {
        let Some(journal) = &visit.shared.journal else {
            return Ok(Some(Gate::without_journal()));
        };
        let mut origin = Origin {
            command: command.to_owned(),
            undoes: self.undoes.as_ref().map(|entry| entry.id),
            ..visit.cluster.given.origin.clone()
        };
        if let Some((workers, _)) = self.connectors.as_ref().filter(|_| !self.changes_brokers()) {
            (origin.servers, origin.cluster_id) = (workers.urls(), workers.cluster_id()?);
        }
        let tell = move |notice| {
            // The preview has already shown what a change destroys.
            if let Notice::JournalFailed(reason) = notice {
                warnings.lock().push(reason);
            }
        };
        Ok(Some(Gate::journal_with_notices(
            Draft::new(journal.clone(), origin).by(visit.caller.name().map(str::to_owned)),
            tell,
        )))
    }
}

/// What the journal has to learn once the work is over.
#[derive(Debug)]
pub struct Ending {
    gate: Option<Arc<Gate>>,
    undone: Option<(kt_changes::journal::Journal, Entry)>,
    warnings: Arc<Mutex<Vec<String>>>,
}

impl Ending {
    /// Returns the number of the entry, and warnings about unconfirmed changes and the journal.
    pub fn end(self, is_whole: bool) -> (Option<u64>, Vec<String>) {
        let mut warnings = std::mem::take(&mut *self.warnings.lock());
        warnings.extend(self.gate.iter().flat_map(|gate| gate.take_warnings()));

        if let Some((journal, entry)) = self.undone.filter(|_| is_whole) {
            warnings.extend(
                journal
                    .mark_undone(&entry)
                    .err()
                    .map(|e| format!("The journal cannot record that this is undone: {e}")),
            );
        }
        (self.gate.and_then(|gate| gate.close()), warnings)
    }
}
