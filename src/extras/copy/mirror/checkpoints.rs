//! Translates the committed offsets of consumer groups from the source to the target, like MirrorMaker 2's checkpoint
//! connector. It writes the results to the checkpoints topic, and commits them for the groups in the target.
//!
//! The translation uses only the offset-syncs topic, so it does not matter which process has copied the records. An
//! offset sync pairs the offset of one record in the source (upstream) with that of its copy (downstream). kt adds a
//! *trail* to its syncs, which maps every record since the previous sync.
//!
//! The syncs are not kept in memory. Instead, each committed offset has a [`Search`], whose `cursor` is the offset at
//! which it resumes reading the offset-syncs topic. A search is *open* as long as a later sync could improve its
//! result. For example, if a group has committed 150 and the syncs reach only 120, the result is a lower bound, and the
//! search stays open until a sync covers 150.
//!
//! A *flow* is the mirroring from one cluster to another, and a *remote* partition is the copy in the target.

use std::collections::{HashMap, HashSet};
use std::ops::ControlFlow;

use kt_changes::groups::{self, Kind};
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_records::Received;
use kt_records::storage::Extent;
use serde_json::json;

use super::Flow;
use super::config::InternalTopic;
use super::due::Due;
use super::formats::{Checkpoint, OffsetSync, trail_in_header};
use super::internal::{self, Appender};
use super::search::Search;
use super::shift::AssignedPartition;
use super::trail::{Run, TargetOffset, TopicIds, Trail};
use super::trouble::Warnings;
use crate::cluster::groups::{Offsets, advance};
use crate::error::{Error, Result};

/// A source partition, with a search for each group that has committed an offset in it.
struct TrackedPartition<'a> {
    assigned: &'a AssignedPartition<'a>,
    searches: HashMap<String, Search>,
}

/// The offsets of a checkpoint, in the source (upstream) and in the target (downstream).
#[derive(Clone, Copy, PartialEq, Eq)]
struct OffsetPair {
    upstream: i64,
    downstream: i64,
}

/// The last checkpoint of each group and target partition.
type LastCheckpoints = HashMap<(String, TopicPartition), OffsetPair>;

/// A committed offset whose search has a result.
struct Translation<'a> {
    group: &'a String,
    remote: &'a TopicPartition,
    search: &'a Search,
    target_offset: TargetOffset,
}

pub(super) struct Checkpoints<'a> {
    flow: &'a Flow,
    source: &'a Admin,
    target: &'a Admin,
    partitions: HashMap<&'a TopicPartition, TrackedPartition<'a>>,
    appender: Appender<'a>,
    /// `None` until the checkpoints topic has been read, and again after a write has failed.
    last_checkpoints: Option<LastCheckpoints>,
}

/// Returns the trail of an offset sync, or `None` if the sync was written for topics with other ids.
fn trail_of(sync: &OffsetSync, record: &Received<'_>, ids: TopicIds) -> Option<Trail> {
    if let Some(trail) = trail_in_header(record) {
        return trail.ids.matches(ids).then_some(trail);
    }

    // A sync that MirrorMaker 2 has written has no trail, and maps a single record.
    Some(Trail {
        ids,
        from: sync.upstream,
        runs: vec![Run {
            source: sync.upstream,
            target: sync.downstream,
            count: 1,
        }],
    })
}

/// Lists the source's groups whose offsets the flow translates. A connector's task only gets its share of them.
pub(super) async fn selected_groups(flow: &Flow, source: &Admin) -> Result<Vec<String>> {
    let listed = groups::list(source, Kind::Consumer, Vec::new(), Vec::new()).await?;
    let task_groups = flow.task_groups.as_ref();

    let selected = listed
        .into_iter()
        .map(|group| group.group_id)
        .filter(|name| flow.groups.admits(name) && task_groups.is_none_or(|share| share.has_group(name)));
    Ok(selected.collect())
}

impl<'a> Checkpoints<'a> {
    pub fn new(flow: &'a Flow, source: &'a Admin, target: &'a Admin, assigned: &'a [AssignedPartition<'a>]) -> Self {
        let partitions = assigned.iter().map(|assigned| {
            let searches = HashMap::new();
            (&assigned.partition, TrackedPartition { assigned, searches })
        });

        Self {
            flow,
            source,
            target,
            partitions: partitions.collect(),
            appender: Appender::new(&flow.target, &flow.checkpoints),
            last_checkpoints: None,
        }
    }

    /// Translates the offsets at the flow's intervals, and never returns. Errors become warnings.
    pub async fn run(mut self) -> ! {
        let flow = self.flow;
        let syncs_topic = match &flow.syncs {
            Some(topic) if !self.partitions.is_empty() => topic,
            // Without offset syncs or without partitions, there is nothing to translate.
            _ => std::future::pending::<!>().await,
        };

        let mut checkpoint_timer = Due::new(flow.emit_checkpoints);
        let mut commit_timer = Due::new(flow.sync_groups);

        // Not every round commits. The problems of commits are kept apart, so that the other rounds do not clear them.
        let mut warnings = Warnings::default();
        let mut commit_warnings = Warnings::default();

        loop {
            Due::first(&[&checkpoint_timer, &commit_timer]).await;
            let writes_checkpoints = checkpoint_timer.take();
            let commits_offsets = commit_timer.take();

            let round = async {
                let problems = self.read_committed_offsets().await?;
                self.search_syncs(syncs_topic).await?;
                if commits_offsets {
                    let commit_problems = advance(self.target, self.target_offsets()).await?;
                    commit_warnings.set(flow, commit_problems);
                }
                if writes_checkpoints {
                    self.write_checkpoints().await?;
                }
                Ok::<_, Error>(problems)
            };
            match round.await {
                Ok(problems) => warnings.set(flow, problems),
                Err(e) => warnings.set(flow, [format!("cannot translate the offsets of groups: {e}")]),
            }
        }
    }

    /// Points the searches at the groups' current offsets, and forgets the groups that are gone or unreadable.
    /// Returns a message for each group whose offsets cannot be read.
    async fn read_committed_offsets(&mut self) -> Result<Vec<String>> {
        let groups = selected_groups(self.flow, self.source).await?;
        let requests: Vec<_> = groups.into_iter().map(|name| (name, None)).collect();

        let mut problems = Vec::new();
        let mut current_groups = HashSet::new();
        for (group, offsets) in self.source.list_group_offsets(&requests, false).await {
            let offsets = match offsets {
                Ok(offsets) => offsets,
                Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => continue,
                Err(e) => {
                    problems.push(format!("cannot read the offsets of group '{group}': {e}"));
                    continue;
                }
            };

            for (partition, committed) in offsets {
                if let Some(committed) = committed
                    && committed.offset >= 0
                    && let Some(tracked) = self.partitions.get_mut(&partition)
                {
                    let search = tracked.searches.entry(group.clone()).or_default();
                    search.move_to(committed.offset);
                    search.metadata = committed.metadata;
                }
            }
            current_groups.insert(group);
        }

        for tracked in self.partitions.values_mut() {
            tracked.searches.retain(|group, _| current_groups.contains(group));
        }
        if let Some(last_checkpoints) = &mut self.last_checkpoints {
            last_checkpoints.retain(|(group, _), _| current_groups.contains(group));
        }
        Ok(problems)
    }

    fn open_searches(&mut self) -> impl Iterator<Item = &mut Search> {
        self.partitions
            .values_mut()
            .flat_map(|tracked| tracked.searches.values_mut())
            .filter(|search| search.is_open())
    }

    /// Feeds the open searches the offset syncs that they have not seen, until none is open or the topic ends.
    async fn search_syncs(&mut self, syncs_topic: &InternalTopic) -> Result {
        let Some(mut cursor) = self.open_searches().map(|search| search.cursor).min() else {
            return Ok(());
        };

        let admin = if self.flow.has_syncs_in_target {
            self.target
        } else {
            self.source
        };
        syncs_topic.ensure(admin).await?;
        let mut extents = internal::settled_extents(admin, &[syncs_topic.partition(0)]).await?;
        let Extent { partition, offsets } = extents.remove(0);

        // A cursor beyond the end of the topic shows that the topic was deleted and created again.
        if self.open_searches().any(|search| search.cursor > offsets.end) {
            cursor = 0;
            for search in self.open_searches() {
                search.cursor = 0;
            }
        }

        let unseen = Extent {
            partition,
            offsets: cursor.max(offsets.start)..offsets.end,
        };
        let mut open_count = self.open_searches().count();
        internal::read(self.flow.side_of_syncs(), vec![unseen], |record| {
            open_count -= self.consider_sync(record);
            if open_count == 0 {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        })
        .await?;

        // A search that is still open has seen every sync so far, so the next round resumes after them.
        for search in self.open_searches() {
            search.cursor = offsets.end;
        }
        Ok(())
    }

    /// Feeds one offset sync to the open searches of its partition. Returns how many of them are no longer open.
    fn consider_sync(&mut self, record: &Received<'_>) -> usize {
        let (Some(key), Some(value)) = (record.key, record.value) else {
            return 0;
        };
        let Some(sync) = OffsetSync::read(key, value) else {
            return 0;
        };
        let Some(tracked) = self.partitions.get_mut(&sync.partition) else {
            return 0;
        };

        // Decoding the trail is wasted work if no search needs it.
        if !tracked.searches.values().any(Search::is_open) {
            return 0;
        }
        let Some(trail) = trail_of(&sync, record, tracked.assigned.topic.ids) else {
            return 0;
        };

        let mut finished_count = 0;
        for search in tracked.searches.values_mut().filter(|search| search.is_open()) {
            search.consider(record.offset, &trail);
            if !search.is_open() {
                finished_count += 1;
            }
        }
        finished_count
    }

    fn translations(&self) -> impl Iterator<Item = Translation<'_>> {
        self.partitions.values().flat_map(|tracked| {
            tracked.searches.iter().filter_map(|(group, search)| {
                Some(Translation {
                    group,
                    remote: &tracked.assigned.remote,
                    search,
                    target_offset: search.result?,
                })
            })
        })
    }

    /// The offsets to commit in the target, by group.
    fn target_offsets(&self) -> Offsets {
        let mut offsets = Offsets::new();
        for translation in self.translations() {
            let group_offsets = offsets.entry(translation.group.clone()).or_default();
            group_offsets.push((translation.remote.clone(), translation.target_offset.offset()));
        }
        offsets
    }

    async fn read_last_checkpoints(&self) -> Result<LastCheckpoints> {
        let topic = &self.flow.checkpoints;
        topic.ensure(self.target).await?;
        let extents = internal::settled_extents(self.target, &[topic.partition(0)]).await?;

        let remotes: HashSet<_> = self
            .partitions
            .values()
            .map(|tracked| &tracked.assigned.remote)
            .collect();
        let mut last_checkpoints = LastCheckpoints::new();
        internal::read(&self.flow.target, extents, |record| {
            if let Some((key, value)) = record.key.zip(record.value)
                && let Some(checkpoint) = Checkpoint::read(key, value)
                && remotes.contains(&checkpoint.partition)
            {
                let offsets = OffsetPair {
                    upstream: checkpoint.upstream,
                    downstream: checkpoint.downstream,
                };
                last_checkpoints.insert((checkpoint.group, checkpoint.partition), offsets);
            }
            ControlFlow::Continue(())
        })
        .await?;
        Ok(last_checkpoints)
    }

    /// Writes the checkpoints that have changed.
    async fn write_checkpoints(&mut self) -> Result {
        // The map is only put back on success, so the round after a failure reads the topic again.
        let mut last_checkpoints = match self.last_checkpoints.take() {
            Some(last_checkpoints) => last_checkpoints,
            None => self.read_last_checkpoints().await?,
        };

        let mut changed = Vec::new();
        for translation in self.translations() {
            let key = (translation.group.clone(), translation.remote.clone());
            let new = OffsetPair {
                upstream: translation.search.source_offset,
                downstream: translation.target_offset.offset(),
            };

            if let Some(last) = last_checkpoints.get(&key) {
                // A lower bound must not move a checkpoint back, unless the group itself has moved back.
                let is_lower_bound = matches!(translation.target_offset, TargetOffset::AtLeast(_));
                let has_group_moved_back = new.upstream < last.upstream;
                let is_worse = is_lower_bound && !has_group_moved_back && new.downstream < last.downstream;
                if new == *last || is_worse {
                    continue;
                }
            }

            changed.push(Checkpoint {
                group: translation.group.clone(),
                partition: translation.remote.clone(),
                upstream: new.upstream,
                downstream: new.downstream,
                metadata: translation.search.metadata.clone(),
            });
            last_checkpoints.insert(key, new);
        }

        if !changed.is_empty() {
            let entries: Vec<_> = changed.iter().map(Checkpoint::entry).collect();
            self.appender.append(&entries).await?;
        }
        for Checkpoint { group, partition, .. } in changed {
            // A Connect worker identifies what a connector has written by a "source partition", in this format.
            let source_partition = json!({"partition": partition.partition, "topic": *partition.topic, "group": group});
            self.flow.report_written(source_partition);
        }

        self.last_checkpoints = Some(last_checkpoints);
        Ok(())
    }
}
