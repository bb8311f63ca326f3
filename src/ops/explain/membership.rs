//! Counts a group's rebalances by polling its coordinator, which works without Read on `__consumer_offsets`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupState};

use crate::findings::group::Membership;
use crate::lag::Group;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(PartialEq, Eq)]
struct Sample {
    state: GroupState,
    epoch: Option<i32>,
    member_ids: BTreeSet<String>,
}

impl Sample {
    async fn take(admin: &Admin, group: &Group) -> Result<Self, ApiError> {
        let names = std::slice::from_ref(&group.name);

        let mut described = match group.kind() {
            Some("streams") => {
                let described = admin.describe_streams_groups(names).await.remove(0).1?;
                return Ok(Self {
                    state: described.state,
                    epoch: Some(described.group_epoch),
                    member_ids: described.members.into_iter().map(|member| member.member_id).collect(),
                });
            }
            Some("share") => admin.describe_share_groups(names).await,
            _ => admin.describe_consumer_groups(names).await,
        };

        let described = described.remove(0).1?;
        Ok(Self {
            state: described.state,
            epoch: described.group_epoch,
            member_ids: described.members.into_iter().map(|member| member.member_id).collect(),
        })
    }

    fn is_settled(&self) -> bool {
        self.state == GroupState::Stable || self.member_ids.is_empty()
    }
}

pub async fn watch(admin: &Admin, group: &Group, observation: Duration) -> Result<Membership, ApiError> {
    let started = Instant::now();
    let mut last = Sample::take(admin, group).await?;
    let members_at_first = last.member_ids.len();
    let mut membership = Membership {
        growth: 0,
        has_been_empty: last.member_ids.is_empty(),
        rebalances: usize::from(!last.is_settled()),
        has_had_members: !last.member_ids.is_empty(),
        never_settled: !last.is_settled(),
    };

    while started.elapsed() < observation {
        tokio::time::sleep(POLL_INTERVAL).await;
        let sample = Sample::take(admin, group).await?;

        if last.is_settled() && sample != last {
            membership.rebalances += 1;
        }
        membership.has_had_members |= !sample.member_ids.is_empty();
        membership.has_been_empty |= sample.member_ids.is_empty();
        membership.never_settled &= !sample.is_settled();
        membership.growth = sample.member_ids.len().saturating_sub(members_at_first);
        last = sample;
    }
    Ok(membership)
}
