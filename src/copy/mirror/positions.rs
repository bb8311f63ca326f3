//! Finds the offset at which a shift resumes each of its partitions.
//!
//! That is normally the position in the offsets topic. A partition starts earlier if the source topic was recreated,
//! if the source log was truncated, or if the target has lost records that were already copied.
//!
//! A *shift* copies a fixed set of partitions. A *position* is the last source offset that was copied, and its *slot*
//! is the partition of the offsets topic that stores it. kt adds a *trail* to a position, which has the ids of both
//! topics and maps the latest source offsets to target offsets.

use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_ops::storage::{self, Extent};

use super::formats::{Position, trail_in_header};
use super::internal;
use super::shift::{AssignedPartition, Shift};
use super::trail::{Trail, is_other};
use super::writer::Progress;
use crate::accounting::account::Epoch;
use crate::accounting::ranges::in_words;
use crate::error::{Result, refused};

/// The timeout of the checks for truncation, so that a partition without a leader does not block the others for long.
const TRUNCATION_CHECK_TIMEOUT: Duration = Duration::from_secs(3);

/// The last record that one partition of the offsets topic has for a position's key.
struct PositionRecord {
    timestamp: Option<i64>,
    /// The JSON of a [`Position`], or `None` for a tombstone.
    value: Option<Vec<u8>>,
    /// A connector stores its trail in a header, not in the value.
    header_trail: Option<Trail>,
}

impl Shift<'_> {
    /// Reads the stored positions, and returns where each assigned partition resumes.
    pub async fn positions(&self) -> Result<Vec<Progress<'_>>> {
        // If the offsets topic has gained partitions, a key may be in several of them. Then the newest record counts.
        let mut records_by_key: HashMap<&[u8], BTreeMap<i32, PositionRecord>> = self
            .assigned
            .iter()
            .map(|assigned| (&assigned.position_key[..], BTreeMap::new()))
            .collect();

        let extents = self.offsets_topic_extents().await?;
        internal::read(&self.flow.target, extents, |record| {
            if let Some(records_by_slot) = record.key.and_then(|key| records_by_key.get_mut(key)) {
                let position = PositionRecord {
                    timestamp: record.timestamp.ms(),
                    value: record.value.map(<[u8]>::to_vec),
                    header_trail: trail_in_header(record),
                };
                records_by_slot.insert(record.partition, position);
            }
            ControlFlow::Continue(())
        })
        .await?;

        let mut partitions = Vec::new();
        for assigned in &self.assigned {
            let records = records_by_key[&assigned.position_key[..]].values();
            let newest = records.max_by_key(|record| record.timestamp);
            partitions.push(self.progress(assigned, newest)?);
        }

        self.rewind_truncated_sources(&mut partitions).await;
        self.rewind_truncated_targets(&mut partitions).await;
        Ok(partitions)
    }

    /// Returns the offsets to read in every partition of the offsets topic. It waits for open transactions only in
    /// the slots of this shift's partitions.
    async fn offsets_topic_extents(&self) -> Result<Vec<Extent>> {
        let target = &self.context.target;
        let (assigned_slots, other_slots): (Vec<_>, Vec<_>) = (0..)
            .take(self.slot_count)
            .map(|slot| self.flow.offsets.partition(slot))
            .partition(|slot| self.assigned.iter().any(|assigned| assigned.slot == slot.partition));

        let mut extents = internal::settled_extents(target, &assigned_slots).await?;
        let ends = storage::offsets(target, other_slots, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        extents.extend(ends.into_iter().map(|(partition, end)| Extent {
            partition,
            offsets: 0..end,
        }));
        Ok(extents)
    }

    /// Parses a partition's position, and checks that it was stored for the current source and target topics.
    fn progress<'b>(
        &self,
        assigned: &'b AssignedPartition<'b>,
        record: Option<&PositionRecord>,
    ) -> Result<Progress<'b>> {
        let flow = self.flow;
        let partition = &assigned.partition;
        let ids = assigned.topic.ids;

        let Some(PositionRecord {
            value: Some(json),
            header_trail,
            ..
        }) = record
        else {
            return Ok(self.progress_without_position(assigned));
        };
        let position: Position = serde_json::from_slice(json).map_err(|e| {
            let topic = &flow.offsets.name;
            refused(format!(
                "the position of partition {partition} in topic {topic} is not Connect's JSON: {e}"
            ))
        })?;

        let next = position.offset.saturating_add(1).max(0);
        let value_trail = position.trail.as_deref().and_then(Trail::parse);
        let trail = value_trail.or_else(|| header_trail.clone());

        // `is_other` is true if two topic ids differ, and neither is nil.
        if let Some(trail) = &trail {
            if is_other(trail.ids.source, ids.source) {
                tracing::warn!(
                    "{flow}: copying partition {partition} from its start: the topic was deleted and created again"
                );
                return Ok(Progress::new(assigned, None, Some(Trail::new(ids, 0))));
            }
            if is_other(trail.ids.target, ids.target) {
                if next > 0 {
                    let remote = &assigned.remote;
                    tracing::warn!(
                        "{flow}: partition {remote} was created again, and lacks the records before offset {next}"
                    );
                }
                return Ok(Progress::new(assigned, Some(next), Some(Trail::new(ids, 0))));
            }
        }

        let epoch = position.epoch.zip(position.epoch_end);
        Ok(Progress {
            assigned,
            next: Some(next),
            lacks_topic_ids: trail.is_none() && flow.host.is_some(),
            trail: Some(trail.unwrap_or_else(|| Trail::new(ids, next))),
            epoch: epoch.map(|(number, end)| Epoch { number, end }),
        })
    }

    /// A partition without a position starts at its earliest offset. With `auto.offset.reset=latest` it starts at its
    /// end, unless it has appeared while the flow was running.
    fn progress_without_position<'b>(&self, assigned: &'b AssignedPartition<'b>) -> Progress<'b> {
        let flow = self.flow;
        if *assigned.remote.topic == *crate::SCHEMAS_TOPIC {
            let partition = &assigned.partition;
            tracing::warn!(
                "{flow}: {partition} would replace the schemas of a registry in the target; if there is one, add it to \
                 topics.exclude"
            );
        }

        // Without a next offset, a `Progress` starts at the latest offset if it has no trail, and at the earliest if it
        // has one.
        if flow.starts_at_end && !self.is_new(assigned) {
            Progress::new(assigned, None, None)
        } else {
            Progress::new(assigned, None, Some(Trail::new(assigned.topic.ids, 0)))
        }
    }

    /// Whether a partition has appeared while the flow was running.
    fn is_new(&self, assigned: &AssignedPartition<'_>) -> bool {
        if let Some(share) = &self.flow.task_partitions
            && share.is_new(&assigned.partition)
        {
            return true;
        }

        let Some(first_topics) = self.context.first_topics.get() else {
            return true;
        };
        let Ok(index) = first_topics.binary_search_by(|topic| topic.name.cmp(&assigned.topic.name)) else {
            return true;
        };

        let at_start = &first_topics[index];
        let was_recreated = is_other(at_start.ids.source, assigned.topic.ids.source);
        was_recreated || assigned.partition.partition >= at_start.partitions
    }

    /// Rewinds each partition whose source log was truncated while the mirror was not reading it.
    ///
    /// The log may have grown past the position since then, so only the end of the leader epoch shows the truncation.
    async fn rewind_truncated_sources(&self, partitions: &mut [Progress<'_>]) {
        let flow = self.flow;
        let epochs: Vec<_> = partitions
            .iter()
            .filter_map(|progress| Some((progress.assigned.partition.clone(), progress.epoch?.number)))
            .collect();
        let source = self.context.source.with_timeout(TRUNCATION_CHECK_TIMEOUT);
        let epoch_ends: HashMap<_, _> = source.epoch_ends(&epochs).await.into_iter().collect();

        for progress in partitions {
            let partition = &progress.assigned.partition;
            match (progress.epoch, epoch_ends.get(partition)) {
                (Some(copied), Some(Ok(Some(epoch_end)))) if epoch_end.offset < copied.end => {
                    let offset = epoch_end.offset;
                    let lost = in_words(&(offset..copied.end));

                    flow.gauge.count_errors(1);
                    tracing::warn!(
                        "{flow}: partition {partition} was truncated, and has lost {lost}; resuming at {offset}"
                    );
                    progress.rewind(offset);
                }
                (_, Some(Err(e))) if e.is_retriable() => {
                    tracing::warn!(
                        "{flow}: partition {partition} does not report whether it was truncated: {}",
                        e.text()
                    );
                }
                _ => {}
            }
        }
    }

    /// Rewinds each partition whose copy has lost its last records, for example in an unclean leader election.
    async fn rewind_truncated_targets(&self, partitions: &mut [Progress<'_>]) {
        let flow = self.flow;
        let lookups: Vec<_> = partitions
            .iter()
            .filter(|progress| progress.trail.as_ref().is_some_and(|trail| !trail.runs.is_empty()))
            .map(|progress| (progress.assigned.remote.clone(), OffsetSpec::Latest))
            .collect();
        let target = self.context.target.with_timeout(TRUNCATION_CHECK_TIMEOUT);
        let log_ends = target.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
        let log_ends: HashMap<_, _> = log_ends.into_iter().collect();

        for progress in partitions {
            let remote = &progress.assigned.remote;
            let Some(Ok(log_end)) = log_ends.get(remote) else {
                continue;
            };
            let runs = progress.trail.iter().flat_map(|trail| &trail.runs);
            let Some(first_lost_run) = runs.copied().find(|run| run.target_end() > log_end.offset) else {
                continue;
            };

            let surviving_records = (log_end.offset - first_lost_run.target).max(0);
            let offset = first_lost_run.source + surviving_records;

            flow.gauge.count_errors(1);
            tracing::warn!(
                "{flow}: partition {remote} has lost records that were copied: it has gone back to offset {}; copying \
                 again from offset {offset} of the source, and 'kt copy --verify' shows whether more is missing",
                log_end.offset
            );
            progress.rewind(offset);
        }
    }
}

impl Progress<'_> {
    /// Starts over at a source offset, with an empty trail and no epoch.
    fn rewind(&mut self, offset: i64) {
        let trail = Trail::new(self.assigned.topic.ids, offset);
        *self = Self::new(self.assigned, Some(offset), Some(trail));
    }
}
