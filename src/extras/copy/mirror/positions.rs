//! Finds the offset at which `kt mirror` resumes each partition. A [`Shift`], which copies a fixed set of partitions,
//! calls this once when it starts.
//!
//! A partition normally resumes after its *position*: the last source offset that was copied. Positions are stored in
//! the target's offsets topic, whose partitions are called *slots*. kt stores more with a position:
//!
//! - The leader epoch of the last record, which shows whether the source log has been truncated since.
//! - A [`Trail`], which has the ids of both topics, and maps the latest source offsets to target offsets in *runs* of
//!   consecutive records. It shows whether a topic has been recreated, or the target has lost records.
//! - If the source topic has no id, a [`Mark`]. `recreation.rs` uses it in place of the id.
//!
//! If the source topic was recreated, or either log was truncated, the partition starts earlier than its position.

use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_client::consumer::mark::Mark;
use kt_client::net::metadata::is_other_topic;
use kt_records::storage::{self, Extent};

use super::formats::{Position, mark_in_header, trail_in_header};
use super::internal;
use super::shift::{AssignedPartition, Shift};
use super::trail::Trail;
use super::writer::Progress;
use crate::accounting::account::Epoch;
use crate::accounting::ranges::in_words;
use crate::error::{Result, refused};

/// The timeout of the checks for truncation, so that a partition without a leader does not block the others for long.
pub(super) const TRUNCATION_CHECK_TIMEOUT: Duration = Duration::from_secs(3);

/// The last record that one partition of the offsets topic has for a position's key.
struct PositionRecord {
    timestamp: Option<i64>,
    /// The JSON of a [`Position`], or `None` for a tombstone.
    value: Option<Vec<u8>>,
    /// A connector stores its trail in a header, not in the value.
    header_trail: Option<Trail>,
    mark: Option<Mark>,
}

impl Shift<'_> {
    /// Reads the stored positions, and returns where each assigned partition resumes.
    pub async fn read_positions(&self) -> Result<Vec<Progress<'_>>> {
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
                    mark: mark_in_header(record),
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
            partitions.push(self.progress_from_record(assigned, newest)?);
        }

        self.rewind_truncated_sources(&mut partitions).await;
        self.restart_replaced_sources(&mut partitions).await?;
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
    fn progress_from_record<'b>(
        &self,
        assigned: &'b AssignedPartition<'b>,
        record: Option<&PositionRecord>,
    ) -> Result<Progress<'b>> {
        let flow = self.flow;
        let partition = &assigned.partition;
        let ids = assigned.topic.ids;

        // A tombstone has deleted the position, so it counts like a missing record.
        let Some(PositionRecord {
            value: Some(json),
            header_trail,
            mark,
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

        // A topic was recreated if its id differs from the one in the trail. A nil id, before Kafka 2.8, proves
        // nothing.
        if let Some(trail) = &trail {
            if is_other_topic(trail.ids.source, ids.source) {
                return Ok(self.progress_of_recreated(assigned));
            }
            if is_other_topic(trail.ids.target, ids.target) {
                if next > 0 {
                    let remote = &assigned.remote;
                    tracing::warn!(
                        "{flow}: partition {remote} was created again, and lacks the records before offset {next}"
                    );
                }
                return Ok(Progress {
                    mark: *mark,
                    ..Progress::new(assigned, Some(next), Some(Trail::new(ids, 0)))
                });
            }
        }

        let epoch = match (position.epoch, position.epoch_end) {
            (Some(number), Some(end)) => Some(Epoch { number, end }),
            _ => None,
        };
        // A flow has a host, which is its Connect worker, only if it runs as a connector.
        let is_connector = flow.host.is_some();
        Ok(Progress {
            assigned,
            next: Some(next),
            lacks_topic_ids: trail.is_none() && is_connector,
            trail: Some(trail.unwrap_or_else(|| Trail::new(ids, next))),
            epoch,
            mark: *mark,
        })
    }

    /// A partition of a topic that was deleted and created again starts at its earliest offset.
    pub(super) fn progress_of_recreated<'b>(&self, assigned: &'b AssignedPartition<'b>) -> Progress<'b> {
        let flow = self.flow;
        let partition = &assigned.partition;

        tracing::warn!("{flow}: copying partition {partition} from its start: the topic was deleted and created again");
        Progress::at_earliest(assigned)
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

        if flow.starts_at_end && !self.has_appeared_since_start(assigned) {
            Progress::at_latest(assigned)
        } else {
            Progress::at_earliest(assigned)
        }
    }

    /// Whether a partition has appeared while the flow was running.
    fn has_appeared_since_start(&self, assigned: &AssignedPartition<'_>) -> bool {
        if let Some(share) = &self.flow.task_partitions
            && share.is_new(&assigned.partition)
        {
            return true;
        }

        // `first_topics` has the topics that the flow found when it started. Anything that it lacks counts as new.
        let Some(first_topics) = self.context.first_topics.get() else {
            return true;
        };
        let Ok(index) = first_topics.binary_search_by(|topic| topic.name.cmp(&assigned.topic.name)) else {
            return true;
        };

        let at_start = &first_topics[index];
        let was_recreated = is_other_topic(at_start.ids.source, assigned.topic.ids.source);
        was_recreated || assigned.partition.partition >= at_start.partitions
    }

    /// Rewinds each partition whose source log was truncated while the mirror was not reading it.
    ///
    /// The log may have grown past the position since then, so only the end of the leader epoch shows the truncation.
    /// For example, if epoch 3 was copied up to offset 120, but the leader now says that it ends at 100, the offsets
    /// 100 to 119 have other records by now, and copying resumes at 100.
    async fn rewind_truncated_sources(&self, partitions: &mut [Progress<'_>]) {
        let flow = self.flow;
        let mut epochs = Vec::new();
        for progress in partitions.iter() {
            if let Some(epoch) = progress.epoch {
                epochs.push((progress.assigned.partition.clone(), epoch.number));
            }
        }

        let source = self.context.source.with_timeout(TRUNCATION_CHECK_TIMEOUT);
        let epoch_ends: HashMap<_, _> = source.epoch_ends(&epochs).await.into_iter().collect();

        // Without a topic id, a shorter log may also be that of a new topic.
        let mut shortened = Vec::new();
        for progress in partitions.iter() {
            let partition = &progress.assigned.partition;
            if progress.assigned.topic.ids.source.is_nil()
                && let Some(copied) = progress.epoch
                && let Some(Ok(Some(epoch_end))) = epoch_ends.get(partition)
                && epoch_end.offset < copied.end
            {
                shortened.push((partition.clone(), copied.number));
            }
        }
        let recreated = self.recreated_among(&shortened).await;

        for progress in partitions {
            let partition = &progress.assigned.partition;
            match (progress.epoch, epoch_ends.get(partition)) {
                _ if recreated.contains(partition) => *progress = self.progress_of_recreated(progress.assigned),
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

            // If the run has put source offset 100 at target offset 7, and the target now ends at 10, then three of its
            // records have survived, and copying resumes at source offset 103.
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

impl<'a> Progress<'a> {
    /// Starts at the partition's earliest offset. A `Progress` expresses that by a trail without a next offset.
    fn at_earliest(assigned: &'a AssignedPartition<'a>) -> Self {
        let trail = Trail::new(assigned.topic.ids, 0);
        Self::new(assigned, None, Some(trail))
    }

    /// Starts at the partition's latest offset. There is no next offset and no trail until that offset is known.
    fn at_latest(assigned: &'a AssignedPartition<'a>) -> Self {
        Self::new(assigned, None, None)
    }

    /// Starts over at a source offset, with an empty trail and no epoch. A mark before that offset stays.
    fn rewind(&mut self, offset: i64) {
        let trail = Trail::new(self.assigned.topic.ids, offset);
        *self = Self {
            mark: self.mark.filter(|mark| mark.offset < offset),
            ..Self::new(self.assigned, Some(offset), Some(trail))
        };
    }
}
