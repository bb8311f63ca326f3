//! A move only changes which replica is preferred. An election makes that replica the leader.

use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::ElectionType;
use kt_client::wording::brief;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use tokio::time::Instant;

use super::{Mover, Stop};
use crate::plan::leaders::ElectLeaders;
use crate::plan::{Gate, Plan};
use crate::reassign::state::{ClusterState, Liveness};

/// How long a new replica may take to become electable.
const ELECTION_LIMIT: Duration = Duration::from_secs(10);

impl Mover<'_> {
    /// Fails unless the demoted brokers lead nothing. They may also lead where another replica is preferred already.
    #[boxed]
    pub(super) async fn demote(&mut self) -> Result<(), Stop> {
        let demoted = &self.options.demoted;
        if demoted.is_empty() {
            return Ok(());
        }

        let deadline = Instant::now() + ELECTION_LIMIT;
        let mut backoff = self.admin.backoff().for_polling();
        loop {
            let mut led = ClusterState::read(self.admin, None, Liveness::ByMetadata)
                .await?
                .partitions;
            led.retain(|partition, found| {
                found.leader.is_some_and(|id| demoted.contains(&id)) && self.options.covers(&partition.topic)
            });
            if led.is_empty() {
                return Ok(());
            }

            let can_change = led
                .values()
                .flat_map(|found| &found.isr)
                .any(|id| !demoted.contains(id));
            if !can_change || Instant::now() >= deadline {
                return Err(Stop::Failed(format!(
                    "a demoted broker still leads {}; each needs an in-sync replica on another broker",
                    brief(&Vec::from_iter(led.keys()))
                )));
            }

            self.memo.moved.extend(
                led.keys()
                    .map(|partition| (partition.topic.to_string(), partition.partition)),
            );
            self.elect_leaders().await.map_err(Stop::Failed)?;
            backoff.wait().await;
        }
    }

    #[boxed]
    pub(super) async fn elect_leaders(&mut self) -> Result<(), String> {
        let (admin, deadline) = (Gate::bypass(self.admin), Instant::now() + ELECTION_LIMIT);
        let moved = std::mem::take(&mut self.memo.moved).into_iter();
        let mut open = Vec::from_iter(moved.map(|(topic, partition)| TopicPartition::new(topic, partition)));
        while !open.is_empty() {
            let election = |some: &[TopicPartition]| ElectLeaders {
                election: ElectionType::Preferred,
                partitions: Some(some.to_vec()),
            };
            let failed = |e: ApiError| format!("the preferred leaders were not elected: {}", e.text());
            let done = Plan::of(open.chunks(1000).map(election))
                .apply_all(&admin)
                .await
                .map_err(failed)?;
            let is_settled = |e: &ApiError| {
                matches!(
                    e.code,
                    ErrorCode::ELECTION_NOT_NEEDED | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
                )
            };
            let unsettled = done
                .into_iter()
                .flatten()
                .filter(|(_, done)| done.as_ref().is_err_and(|e| !is_settled(e)));
            open = unsettled.map(|(tp, _)| tp).collect();
            if Instant::now() >= deadline {
                self.note(format!(
                    "the preferred leaders of {} are not in sync, so others lead",
                    brief(&open)
                ));
                break;
            } else if !open.is_empty() {
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
        }
        Ok(())
    }
}
