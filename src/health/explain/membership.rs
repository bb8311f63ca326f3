//! Counts a group's rebalances by polling its coordinator, which works without Read on `__consumer_offsets`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupState};

use crate::findings::group::Membership;
use crate::lag::Group;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The state of a group at one poll.
#[derive(PartialEq, Eq)]
struct GroupSnapshot {
    state: GroupState,
    epoch: Option<i32>,
    member_ids: BTreeSet<String>,
}

impl GroupSnapshot {
    async fn take(admin: &Admin, group: &Group) -> Result<Self, ApiError> {
        let names = std::slice::from_ref(&group.name);

        let mut results = match group.kind() {
            // The description of a streams group has a different type than those of the other kinds.
            Some("streams") => {
                let (_, result) = admin.describe_streams_groups(names).await.remove(0);
                let described = result?;
                return Ok(Self {
                    state: described.state,
                    epoch: Some(described.group_epoch),
                    member_ids: described.members.into_iter().map(|member| member.member_id).collect(),
                });
            }
            Some("share") => admin.describe_share_groups(names).await,
            _ => admin.describe_consumer_groups(names).await,
        };

        let (_, result) = results.remove(0);
        let described = result?;
        Ok(Self {
            state: described.state,
            epoch: described.group_epoch,
            member_ids: described.members.into_iter().map(|member| member.member_id).collect(),
        })
    }

    /// Whether a rebalance is in progress.
    fn is_rebalancing(&self) -> bool {
        self.state != GroupState::Stable && !self.member_ids.is_empty()
    }
}

/// Polls one group, and sums up how its members change.
pub struct Poller<'a> {
    admin: &'a Admin,
    group: &'a Group,
    members_at_first: usize,
    last: GroupSnapshot,
    membership: Membership,
}

impl<'a> Poller<'a> {
    pub async fn start(admin: &'a Admin, group: &'a Group) -> Result<Self, ApiError> {
        let first = GroupSnapshot::take(admin, group).await?;
        let membership = Membership {
            growth: 0,
            has_been_empty: first.member_ids.is_empty(),
            rebalances: usize::from(first.is_rebalancing()),
            has_had_members: !first.member_ids.is_empty(),
            was_always_rebalancing: first.is_rebalancing(),
        };

        Ok(Self {
            admin,
            group,
            members_at_first: first.member_ids.len(),
            last: first,
            membership,
        })
    }

    /// Polls the group for `duration`. Returns what has happened since [`Self::start`].
    pub async fn watch(&mut self, duration: Duration) -> Result<Membership, ApiError> {
        let started = Instant::now();

        while started.elapsed() < duration {
            tokio::time::sleep(POLL_INTERVAL).await;

            let snapshot = GroupSnapshot::take(self.admin, self.group).await?;
            self.add(snapshot);
        }
        Ok(self.membership.clone())
    }

    fn add(&mut self, snapshot: GroupSnapshot) {
        // Any change while the group was not rebalancing begins a rebalance. Further changes belong to the same
        // rebalance.
        if !self.last.is_rebalancing() && snapshot != self.last {
            self.membership.rebalances += 1;
        }

        self.membership.has_had_members |= !snapshot.member_ids.is_empty();
        self.membership.has_been_empty |= snapshot.member_ids.is_empty();
        self.membership.was_always_rebalancing &= snapshot.is_rebalancing();
        self.membership.growth = snapshot.member_ids.len().saturating_sub(self.members_at_first);
        self.last = snapshot;
    }
}
