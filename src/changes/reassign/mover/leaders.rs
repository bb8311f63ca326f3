//! Elects the preferred leaders after the moves. A reassignment only changes which replica is preferred, and it takes
//! an election to make that replica the leader.
//!
//! The [`Mover`] runs the reassignments of one command. Its `memo.moved` lists the partitions that still need an
//! election, and is saved in a file in case of a crash. A *demoted* broker is one that the user wants to lead no
//! partition.

use std::collections::BTreeSet;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::ElectionType;
use kt_client::wording::brief;
use kt_common::words::count;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use tokio::time::Instant;

use super::{Mover, Stop};
use crate::plan::leaders::ElectLeaders;
use crate::plan::{Gate, Plan};
use crate::reassign::state::{ClusterState, Liveness, PartitionState};

/// How long a new replica may take to become electable.
const ELECTION_LIMIT: Duration = Duration::from_secs(10);
const PARTITIONS_PER_ELECTION: usize = 1000;

/// Whether a failed election is repeated. It is, unless the preferred replica already leads or the partition is gone.
fn needs_retry(e: &ApiError) -> bool {
    !matches!(
        e.code,
        ErrorCode::ELECTION_NOT_NEEDED | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
    )
}

impl Mover<'_> {
    /// Holds elections until the leaders are those that the options demand, and fails if that cannot be reached.
    ///
    /// Elections for the moved partitions are not enough. If broker 1 leads a partition with the replicas `[2, 1]`,
    /// broker 2 is already preferred, so the partition is not moved, but it still needs an election.
    #[boxed]
    pub(super) async fn settle_leaders(&mut self) -> Result<(), Stop> {
        if self.options.demoted.is_empty() && !self.options.elects_preferred {
            return Ok(());
        }

        let deadline = Instant::now() + ELECTION_LIMIT;
        let mut backoff = self.admin.backoff().for_polling();
        let mut elected = BTreeSet::new();
        loop {
            let mut misled = ClusterState::read(self.admin, None, Liveness::ByMetadata)
                .await?
                .partitions;
            misled.retain(|partition, found| self.has_wrong_leader(found) && self.options.covers(&partition.topic));
            if misled.is_empty() {
                break;
            }

            let demoted = &self.options.demoted;
            let has_other_candidate = misled
                .values()
                .flat_map(|found| &found.isr)
                .any(|id| !demoted.contains(id));
            if !has_other_candidate || Instant::now() >= deadline {
                let partitions = brief(&misled.keys().collect::<Vec<_>>());

                return Err(Stop::Failed(if demoted.is_empty() {
                    format!("the leaders are not balanced: the preferred leaders of {partitions} are not in sync")
                } else {
                    format!(
                        "a demoted broker still leads {partitions}; each needs an in-sync replica on another broker"
                    )
                }));
            }

            // `elect_leaders` takes the partitions to elect from this list.
            let partitions = misled
                .keys()
                .map(|partition| (partition.topic.to_string(), partition.partition));
            self.memo.moved.extend(partitions);
            elected.extend(misled.into_keys());

            self.elect_leaders().await.map_err(Stop::Failed)?;
            backoff.wait().await;
        }

        // Otherwise, a run without moves would end without a word.
        if self.planned.is_empty() && !elected.is_empty() {
            self.tell_user(format!(
                "elected the preferred leaders of {}",
                count(elected.len(), "partition")
            ));
        }
        Ok(())
    }

    fn has_wrong_leader(&self, found: &PartitionState) -> bool {
        let Some(leader) = found.leader else { return false };

        self.options.demoted.contains(&leader)
            || (self.options.elects_preferred && found.replicas.first() != Some(&leader))
    }

    /// Elects the preferred leaders of the moved partitions. A new replica may not be electable at once, so failed
    /// elections are retried until the deadline, after which the user gets a note.
    #[boxed]
    pub(super) async fn elect_leaders(&mut self) -> Result<(), String> {
        // Bypassing the client's gate keeps these elections out of the journal of changes.
        let admin = Gate::bypass(self.admin);
        let deadline = Instant::now() + ELECTION_LIMIT;
        let mut pending: Vec<TopicPartition> = std::mem::take(&mut self.memo.moved)
            .into_iter()
            .map(|(topic, partition)| TopicPartition::new(topic, partition))
            .collect();

        while !pending.is_empty() {
            let elections = pending.chunks(PARTITIONS_PER_ELECTION).map(|chunk| ElectLeaders {
                election: ElectionType::Preferred,
                partitions: Some(chunk.to_vec()),
            });
            let results = Plan::of(elections)
                .apply_all(&admin)
                .await
                .map_err(|e| format!("the preferred leaders were not elected: {}", e.text()))?;

            pending = results
                .into_iter()
                .flatten()
                .filter(|(_, result)| result.as_ref().is_err_and(needs_retry))
                .map(|(partition, _)| partition)
                .collect();

            if pending.is_empty() {
                break;
            }
            if Instant::now() >= deadline {
                self.tell_user(format!(
                    "the preferred leaders of {} are not in sync, so others lead",
                    brief(&pending)
                ));
                break;
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        Ok(())
    }
}
