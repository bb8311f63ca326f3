//! The plans that wait for a decision. Each belongs to one page, and to one person with the groups that they had then.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::Proposal;
use crate::login::random_text;
use crate::page::Failure;
use crate::team::Person;
use crate::visit::{Params, Visit};

/// How many plans of one person wait, how many of all, and for how long.
const MAX_PLANS: usize = 16;
const MAX_OF_ALL: usize = 256;
const PLAN_LIFE: Duration = Duration::from_secs(15 * 60);
/// Of how many applied plans the ids are remembered.
const MAX_TAKEN: usize = 1000;

#[derive(Debug)]
pub(super) struct Kept {
    id: String,
    path: String,
    owner: Option<Person>,
    since: Instant,
    pub proposal: Proposal,
    /// Into its form.
    pub entered: Params,
    /// Its edits, for the audit log.
    pub lines: Vec<String>,
}

impl Kept {
    fn is_meant(&self, visit: &Visit, id: &str) -> bool {
        self.id == id && self.path == visit.path && self.owner == visit.caller.person
    }
}

#[derive(Debug, Default)]
pub struct Proposals {
    /// The newest first.
    waiting: Mutex<VecDeque<Kept>>,
    /// The ids of the plans that were last taken to be applied.
    taken: Mutex<VecDeque<String>>,
}

impl Proposals {
    pub(super) fn keep(&self, visit: &Visit, proposal: Proposal, lines: Vec<String>) -> String {
        let (mut all, id, owner, mut own) = (self.waiting.lock(), random_text(), visit.caller.person.clone(), 0);
        all.retain(|kept| {
            own += usize::from(kept.owner == owner);
            kept.since.elapsed() < PLAN_LIFE && (kept.owner != owner || own < MAX_PLANS)
        });
        all.truncate(MAX_OF_ALL - 1);
        all.push_front(Kept {
            id: id.clone(),
            path: visit.path.clone(),
            owner,
            since: Instant::now(),
            proposal,
            entered: visit.params.clone(),
            lines,
        });
        id
    }

    pub(super) fn entered(&self, visit: &Visit, id: &str) -> Result<Params, Failure> {
        self.waiting
            .lock()
            .iter()
            .find(|kept| kept.is_meant(visit, id))
            .map(|kept| kept.entered.clone())
            .ok_or_else(|| self.gone(id))
    }

    /// A plan is applied once at most.
    pub(super) fn take(&self, visit: &Visit, id: &str) -> Result<Kept, Failure> {
        let mut all = self.waiting.lock();
        let place = all
            .iter()
            .position(|kept| kept.is_meant(visit, id) && kept.since.elapsed() < PLAN_LIFE);
        let kept = place.and_then(|place| all.remove(place)).ok_or_else(|| self.gone(id))?;
        let mut taken = self.taken.lock();
        taken.truncate(MAX_TAKEN - 1);
        taken.push_front(id.to_owned());
        Ok(kept)
    }

    fn gone(&self, id: &str) -> Failure {
        Failure::invalid(match self.taken.lock().iter().any(|other| other == id) {
            true => "This plan has been applied already, or was refused. Nothing more was changed.".to_owned(),
            false => format!(
                "This plan is no longer kept, so nothing was changed. The console keeps the latest {MAX_PLANS} plans \
                 for 15 minutes. Make a new plan."
            ),
        })
    }
}
