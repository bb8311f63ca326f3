//! The pages that only show. Each names the command that prints the same.

pub mod acls;
pub mod analysis;
pub mod brokers;
mod charts;
pub mod connectors;
pub mod dead_letters;
pub mod explanation;
pub mod groups;
mod health;
pub mod history;
pub mod journal;
pub mod nodes;
pub mod overview;
#[cfg(feature = "sql")]
pub mod query;
pub mod reassignments;
pub mod record;
pub mod records;
#[cfg(feature = "schemas")]
pub mod schemas;
pub mod topic;
pub mod topics;

use std::time::Duration;

use crate::page::Failure;
use crate::visit::Visit;
use crate::watch::Seen;

/// What the watch knows. A page may show that figures are on their way, but JSON is whole and new, as a command's is.
async fn seen(visit: &Visit, is_enough: impl Fn(&Seen) -> bool) -> Result<Seen, Failure> {
    let (watch, asked) = (&visit.cluster.watch, tokio::time::Instant::now());
    if visit.wants_json() {
        watch.refresh(Duration::from_secs(30)).await;
    }
    let seen = watch.seen(&visit.rights, is_enough).await;
    match visit.wants_json() && seen.round < Some(asked) {
        true => Err(Failure::away(
            "The cluster does not respond",
            "the cluster has not been described in time",
        )),
        false => Ok(seen),
    }
}
