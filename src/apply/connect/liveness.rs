//! Finds the workers that are gone.
//!
//! A worker writes the status of its tasks itself, so those of a dead worker stay RUNNING until the others take them
//! over, by default after five minutes (`scheduled.rebalance.max.delay.ms`). A status names its worker by the address
//! that the worker advertises, so kt asks that address.
//!
//! Behind a load balancer or a port forward, none of these addresses may be reachable from here. So silence counts only
//! if the user has named that worker, or if another one responds at its advertised address.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use kt_client::rest::{self, NoAnswer};
use serde::Deserialize;
use serde_json::Value;

use super::Workers;
use super::status::{State, Status, UNREACHABLE};

const SECOND_TIMEOUT: Duration = Duration::from_secs(5);
/// Where these addresses are unreachable, each list of connectors takes this long.
const FIRST_TIMEOUT: Duration = Duration::from_secs(1);
/// A wait reads the status ten times in a second.
const MAX_AGE: Duration = Duration::from_secs(1);

/// Sends a request without credentials to a worker's id. Takes the id and the timeout.
pub(super) type Probe = Box<dyn Fn(&str, Duration) -> Result<(), NoAnswer> + Send + Sync>;

/// Why each worker that is gone does not respond, by its id.
type Silent = BTreeMap<String, String>;

#[derive(Debug)]
pub(super) struct Survey {
    time: Instant,
    asked: BTreeSet<String>,
    silent: Silent,
}

/// The workers that a status counts on.
fn worker_ids(status: &Status) -> impl Iterator<Item = String> {
    let instances = status.instances().filter(|instance| instance.is_on_worker());
    instances.filter_map(|instance| instance.worker.clone())
}

impl Workers {
    /// Marks the instances whose worker is gone as [`UNREACHABLE`].
    pub(super) fn mark_unreachable(&self, status: &mut Status) {
        let silent = self.silent_workers(worker_ids(status).collect());

        for instance in status.tasks.iter_mut().chain([&mut status.connector]) {
            if let Some((id, why)) = instance.worker.as_ref().and_then(|id| silent.get_key_value(id))
                && instance.is_on_worker()
            {
                let was = std::mem::replace(&mut instance.state, State::Other(UNREACHABLE.to_owned()));
                instance.trace = Some(format!("it was {was} on worker {id}, which does not respond: {why}"));
            }
        }
    }

    fn silent_workers(&self, mut ids: BTreeSet<String>) -> Silent {
        let mut last = self.last_survey.lock();
        match &*last {
            _ if ids.is_empty() => return Silent::new(),
            Some(last) if last.time.elapsed() < MAX_AGE && last.asked.is_superset(&ids) => return last.silent.clone(),
            _ => {}
        }

        // The workers of other connectors show whether advertised addresses are reachable at all.
        if !ids.iter().all(|id| self.is_named(id)) {
            let all: BTreeMap<String, Value> = self.get("/connectors?expand=status").unwrap_or_default();
            for status in all.values().filter_map(|one| Status::deserialize(&one["status"]).ok()) {
                ids.extend(worker_ids(&status));
            }
        }

        let silent = self.survey(&ids);
        *last = Some(Survey {
            time: Instant::now(),
            asked: ids,
            silent: silent.clone(),
        });
        silent
    }

    fn survey(&self, ids: &BTreeSet<String>) -> Silent {
        let has_peer = ids.len() > 1;
        let asked: Vec<_> = ids.iter().filter(|id| has_peer || self.is_named(id)).collect();

        let mut silent = self.ask_all(&asked, FIRST_TIMEOUT);
        if silent.len() == asked.len() {
            silent.retain(|id, _| self.is_named(id));
        }

        // A busy or distant worker gets a second chance.
        self.ask_all(&silent.keys().collect::<Vec<_>>(), SECOND_TIMEOUT)
    }

    fn ask_all(&self, ids: &[&String], timeout: Duration) -> Silent {
        std::thread::scope(|scope| {
            let ask = |id: &String| Some((id.clone(), self.why_silent(id, timeout)?));
            let threads: Vec<_> = ids.iter().map(|id| scope.spawn(move || ask(id))).collect();

            threads.into_iter().filter_map(|thread| thread.join().ok()?).collect()
        })
    }

    /// Any sign of a server counts. One that expects TLS, for example, closes the connection.
    fn why_silent(&self, id: &str, timeout: Duration) -> Option<String> {
        let started = Instant::now();

        match (self.probe)(id, timeout) {
            Err(NoAnswer::Away(why)) => Some(why),
            Err(NoAnswer::Lost(why)) if started.elapsed() >= timeout => Some(why),
            _ => None,
        }
    }

    fn is_named(&self, id: &str) -> bool {
        rest::share_a_server(&self.urls(), &format!("http://{id},https://{id}"))
    }
}
