//! Uses a consumer group only to distribute work among processes. Each partition of a topic stands for a share of the
//! work. The members neither read records nor commit offsets through the group.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::sync::oneshot;

use super::fetch::Start;
use super::group::refresh_metadata_often;
use crate::error::ApiError;
use crate::librdkafka::membership::{self, Change, Member, Turn};
use crate::props::Properties;

/// How long to wait for leaving the group. If that fails, the other members wait for the session to expire.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);

/// One member of such a group.
#[derive(Debug)]
pub struct WorkGroup(Member);

impl WorkGroup {
    /// Joins `group` and subscribes to `topic`. `consumer` holds consumer properties.
    ///
    /// # Errors
    /// Kafka's `ConfigException`.
    pub fn join(consumer: &Properties, group: &str, topic: &str) -> Result<Self, ApiError> {
        let mut props = membership::for_workers(consumer, group);
        // The member must not wait for an open transaction of the member that it replaces.
        props.set("isolation.level", "read_uncommitted");
        refresh_metadata_often(&mut props);
        // The last argument is the start for partitions without a commit. Nothing is read, so any offset will do.
        Member::join(&props, &[topic], Some(Start::Offset(0))).map(Self)
    }

    /// Waits for the next assignment, and returns the numbers of its partitions. Cancel safe.
    ///
    /// # Errors
    /// The member has failed and cannot continue.
    pub async fn next_assignment(&mut self) -> Result<BTreeSet<i32>, ApiError> {
        match self.0.changed().await {
            Some(Change::Assigned(starts)) => Ok(starts.iter().map(|(assigned, _)| assigned.partition).collect()),
            Some(Change::Failed(e)) => Err(e),
            None => Err(ApiError::kafka("the group's thread has stopped")),
        }
    }

    /// Whether [`WorkGroup::next_assignment`] would return at once.
    pub fn has_news(&self) -> bool {
        self.0.has_news()
    }

    /// Delays rebalances until the returned guard is dropped, so that the caller can work on its partitions. Returns
    /// `None` if the last assignment is outdated, so that its partitions may belong to another member by now.
    pub fn turn(&self) -> Option<Turn<'_>> {
        self.0.turn()
    }

    /// Leaves the group, but does not wait long for an unreachable coordinator.
    pub async fn leave(self) {
        let (done, is_done) = oneshot::channel::<()>();
        // Dropping the member blocks until it has left. Dropping the sender afterwards ends the wait.
        std::thread::spawn(move || drop((self, done)));
        let _ = tokio::time::timeout(LEAVE_TIMEOUT, is_done).await;
    }
}
