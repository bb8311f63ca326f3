//! Waits until groups have no active members.

use std::fmt;
use std::time::Duration;

use kt_client::admin::{Admin, GroupState};
use kt_formats::boxed;
use tokio::time::{Instant, sleep};

use crate::groups::{self, Kind};
use crate::operations::{Error, Front, Progress};

/// How often to poll the coordinator, which does not notify clients.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A group that has members.
#[derive(Clone, Debug)]
pub struct ActiveGroup {
    pub group: String,
    pub state: GroupState,
}

impl fmt::Display for ActiveGroup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "'{}' ({})", self.group, self.state)
    }
}

/// Waits until every group is empty or deleted. Returns immediately without a `limit`.
#[boxed]
pub async fn wait_until_inactive(
    admin: &Admin,
    kind: Kind,
    groups: &[String],
    limit: Option<Duration>,
    front: &mut dyn Front,
) -> Result<(), Error> {
    let Some(limit) = limit else {
        return Ok(());
    };

    let deadline = Instant::now() + limit;
    loop {
        let mut active = Vec::new();
        for (group, state) in groups::states(admin, kind, groups).await? {
            match state {
                None | Some(GroupState::Empty | GroupState::Dead) => {}
                Some(state) => active.push(ActiveGroup { group, state }),
            }
        }

        if active.is_empty() {
            return Ok(());
        }
        if Instant::now() + POLL_INTERVAL > deadline {
            return Err(Error::StillActive { limit, groups: active });
        }

        front.progress(Progress::WaitingForMembers(&active));
        sleep(POLL_INTERVAL).await;
        admin.forget_readings();
    }
}
