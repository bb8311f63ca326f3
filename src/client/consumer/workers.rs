//! A consumer group that only hands out work. Its members read and commit nothing through it: each partition of a topic
//! stands for a share of the work.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::sync::oneshot;

use super::fetch::Start;
use super::group::look_often;
use crate::error::ApiError;
use crate::librdkafka::membership::{self, Change, Member, Turn};
use crate::props::Properties;

/// How long leaving the group may take. Otherwise the others wait for the session to expire.
const LEAVE_LIMIT: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub struct WorkGroup(Member);

impl WorkGroup {
    /// `consumer` are a consumer's properties.
    ///
    /// # Errors
    /// Kafka's `ConfigException`.
    pub fn join(consumer: &Properties, group: &str, topic: &str) -> Result<Self, ApiError> {
        let mut props = membership::for_workers(consumer, group);
        // It must not wait for the open transaction of the member that it replaces.
        props.set("isolation.level", "read_uncommitted");
        look_often(&mut props);
        Member::join(&props, &[topic], Some(Start::Offset(0))).map(Self)
    }

    /// Waits for the next assignment, and returns the numbers of its partitions. Cancel safe.
    ///
    /// # Errors
    /// The member cannot go on.
    pub async fn next_assignment(&mut self) -> Result<BTreeSet<i32>, ApiError> {
        match self.0.changed().await {
            Some(Change::Assigned(starts)) => Ok(starts.iter().map(|(own, _)| own.partition).collect()),
            Some(Change::Failed(e)) => Err(e),
            None => Err(ApiError::kafka("the group's thread has stopped")),
        }
    }

    /// Whether [`WorkGroup::next_assignment`] would return at once.
    pub fn has_news(&self) -> bool {
        self.0.has_news()
    }

    /// Holds up rebalances. Returns `None` if the last assignment is outdated.
    pub fn turn(&self) -> Option<Turn<'_>> {
        self.0.turn()
    }

    /// Leaves the group, but does not wait long for a coordinator that is away.
    pub async fn leave(self) {
        let (done, is_done) = oneshot::channel::<()>();
        std::thread::spawn(move || drop((self, done)));
        let _ = tokio::time::timeout(LEAVE_LIMIT, is_done).await;
    }
}
