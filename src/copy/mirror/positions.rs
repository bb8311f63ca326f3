//! Finds where a shift goes on in each of its partitions.

use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_ops::storage::{self, Extent};

use super::formats::{Position, trail_in_header};
use super::internal;
use super::shift::{Assigned, Shift};
use super::trail::{Trail, is_other};
use super::writer::Progress;
use crate::accounting::account::Epoch;
use crate::accounting::ranges::in_words;
use crate::error::{Result, refused};

/// A partition without a leader must not hold up the others for longer.
const EPOCH_LIMIT: Duration = Duration::from_secs(3);

/// The last record of a position in one slot.
struct Stored {
    timestamp: Option<i64>,
    value: Option<Vec<u8>>,
    /// From its header.
    trail: Option<Trail>,
}

impl Shift<'_> {
    /// The whole offsets topic. Only the transactions in its own slots are waited for.
    async fn extents(&self) -> Result<Vec<Extent>> {
        let all = (0..)
            .take(self.slot_count)
            .map(|slot| self.flow.offsets.partition(slot));
        let (own, others): (Vec<_>, Vec<_>) =
            all.partition(|slot| self.assigned.iter().any(|of| of.slot == slot.partition));
        let mut extents = internal::settled_extents(&self.place.target, &own).await?;
        let ends = storage::offsets(
            &self.place.target,
            others,
            OffsetSpec::Latest,
            IsolationLevel::ReadCommitted,
        )
        .await?;
        extents.extend(ends.into_iter().map(|(partition, end)| Extent {
            partition,
            offsets: 0..end,
        }));
        Ok(extents)
    }

    /// Reads the positions. If their topic has got more partitions, one may be in several, and the newest counts.
    pub async fn positions(&self) -> Result<Vec<Progress<'_>>> {
        let mut found: HashMap<&[u8], BTreeMap<i32, Stored>> =
            self.assigned.iter().map(|of| (&of.key[..], BTreeMap::new())).collect();
        internal::read(&self.flow.target, self.extents().await?, |record| {
            if let Some(by_slot) = record.key.and_then(|key| found.get_mut(key)) {
                by_slot.insert(
                    record.partition,
                    Stored {
                        timestamp: record.timestamp.ms(),
                        value: record.value.map(<[u8]>::to_vec),
                        trail: trail_in_header(record),
                    },
                );
            }
            ControlFlow::Continue(())
        })
        .await?;
        let newest = |of: &Assigned<'_>| found[&of.key[..]].values().max_by_key(|stored| stored.timestamp);
        let all = self.assigned.iter().map(|of| self.progress(of, newest(of)));
        let mut all = all.collect::<Result<Vec<_>>>()?;
        self.rewind_truncated(&mut all).await;
        self.rewind_lost_tails(&mut all).await;
        Ok(all)
    }

    fn progress<'b>(&self, of: &'b Assigned<'b>, stored: Option<&Stored>) -> Result<Progress<'b>> {
        let (flow, partition, ids) = (self.flow, &of.partition, of.topic.ids);
        let Some(Stored {
            value: Some(position),
            trail,
            ..
        }) = stored
        else {
            if *of.remote.topic == *crate::SCHEMAS_TOPIC {
                tracing::warn!(
                    "{flow}: {partition} would replace the schemas of a registry in the target; if there is one, add it to topics.exclude"
                );
            }
            let is_skipped = flow.starts_at_end && !self.is_new(of);
            return Ok(Progress::new(of, None, (!is_skipped).then(|| Trail::new(ids, 0))));
        };
        let position: Position = serde_json::from_slice(position).map_err(|e| {
            let topic = &flow.offsets.name;
            refused(format!(
                "the position of partition {partition} in topic {topic} is not Connect's JSON: {e}"
            ))
        })?;
        let (next, trail) = (
            position.offset.saturating_add(1).max(0),
            position
                .trail
                .as_deref()
                .and_then(Trail::parse)
                .or_else(|| trail.clone()),
        );
        Ok(match trail {
            Some(trail) if is_other(trail.ids.source, ids.source) => {
                tracing::warn!(
                    "{flow}: copying partition {partition} from its start: the topic was deleted and created again"
                );
                Progress::new(of, None, Some(Trail::new(ids, 0)))
            }
            Some(trail) if is_other(trail.ids.target, ids.target) => {
                let remote = &of.remote;
                if next > 0 {
                    tracing::warn!(
                        "{flow}: partition {remote} was created again, and lacks the records before offset {next}"
                    );
                }
                Progress::new(of, Some(next), Some(Trail::new(ids, 0)))
            }
            trail => {
                let lacks_ids = trail.is_none() && flow.host.is_some();
                let mut progress = Progress::new(of, Some(next), trail.or(Some(Trail::new(ids, next))));
                progress.lacks_ids = lacks_ids;
                progress.epoch = position
                    .epoch
                    .zip(position.epoch_end)
                    .map(|(number, end)| Epoch { number, end });
                progress
            }
        })
    }

    /// Whether a partition has come about while the flow was running.
    fn is_new(&self, of: &Assigned<'_>) -> bool {
        if self
            .flow
            .own_partitions
            .as_ref()
            .is_some_and(|own| own.is_new(&of.partition))
        {
            return true;
        }
        let first = self.place.first_topics.get().map_or(&[][..], |first| first);
        let Ok(index) = first.binary_search_by(|topic| topic.name.cmp(&of.topic.name)) else {
            return true;
        };
        is_other(first[index].ids.source, of.topic.ids.source) || of.partition.partition >= first[index].partitions
    }

    /// Copies again what the target has lost at its end, as by an unclean election.
    async fn rewind_lost_tails(&self, all: &mut [Progress<'_>]) {
        let flow = self.flow;
        let written_end = |progress: &Progress<'_>| Some(progress.trail.as_ref()?.runs.last()?.target_end());

        let written = all.iter().filter(|progress| written_end(progress).is_some());
        let lookups: Vec<_> = written
            .map(|progress| (progress.of.remote.clone(), OffsetSpec::Latest))
            .collect();
        let ends: HashMap<_, _> = self
            .place
            .target
            .with_timeout(EPOCH_LIMIT)
            .list_offsets(&lookups, IsolationLevel::ReadUncommitted)
            .await
            .into_iter()
            .collect();

        for progress in all {
            let remote = &progress.of.remote;
            let Some(Ok(end)) = ends.get(remote) else { continue };
            let runs = progress.trail.iter().flat_map(|trail| &trail.runs);
            let Some(run) = runs.copied().find(|run| run.target_end() > end.offset) else {
                continue;
            };

            let offset = run.source + (end.offset - run.target).max(0);
            flow.gauge.count_errors(1);
            tracing::warn!(
                "{flow}: partition {remote} has lost records that were copied: it has gone back to offset {}; copying again \
                 from offset {offset} of the source, and 'kt copy --verify' shows whether more is missing",
                end.offset
            );
            *progress = Progress::new(
                progress.of,
                Some(offset),
                Some(Trail::new(progress.of.topic.ids, offset)),
            );
        }
    }

    /// Goes back to where a log was truncated while nobody read it. It may have grown past the position since.
    async fn rewind_truncated(&self, all: &mut [Progress<'_>]) {
        let flow = self.flow;
        let asked = Vec::from_iter(
            all.iter()
                .filter_map(|own| Some((own.of.partition.clone(), own.epoch?.number))),
        );
        let ends = HashMap::<_, _>::from_iter(self.place.source.with_timeout(EPOCH_LIMIT).epoch_ends(&asked).await);
        for own in all {
            let partition = &own.of.partition;
            match (own.epoch, ends.get(partition)) {
                (Some(read), Some(Ok(Some(end)))) if end.offset < read.end => {
                    let (offset, lost) = (end.offset, in_words(&(end.offset..read.end)));
                    flow.gauge.count_errors(1);
                    tracing::warn!(
                        "{flow}: partition {partition} was truncated, and has lost {lost}; resuming at {offset}"
                    );
                    *own = Progress::new(own.of, Some(offset), Some(Trail::new(own.of.topic.ids, offset)));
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
}
