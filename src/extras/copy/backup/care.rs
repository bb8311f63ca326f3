//! Maintains a backup without a cluster: describes what it holds, checks its files, and prunes old files.
//!
//! A backup consists of files of record batches, called *segments*, and a manifest that lists them by partition. Only
//! the listed files belong to the backup. So pruning first removes files from the manifest, and only then deletes them.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt, stream};
use kt_changes::plan::Reviewer;
use kt_common::words::count;
use kt_formats::TopicPartition;
use kt_java::lang::now_ms;

use super::claim::Claim;
use super::manifest::{Manifest, PartitionView, StoredTopic};
use super::packing::Keys;
use super::read::{Backup, Damage, READERS};
use super::segment::{Flaw, RecordSummary, Segment};
use super::store::{Revision, Store, run_blocking};
use super::unlisted;
use crate::Watcher;
use crate::accounting::shortfall::Shortfall;
use crate::error::{Error, Result};

/// What a backup holds of a partition. The record count and the timestamps are unknown for files of format version 1.
#[derive(Debug)]
pub struct PartitionSummary {
    pub partition: TopicPartition,
    pub offsets: Range<i64>,
    pub records: Option<i64>,
    pub oldest_ms: Option<i64>,
    pub newest_ms: Option<i64>,
    pub files: usize,
    pub bytes: u64,
    /// The offsets that were lost in the source, are in files known to be damaged, or were not reached by the last run.
    pub holes: Vec<Range<i64>>,
    /// When the last complete run began.
    pub complete_ms: Option<i64>,
    /// Whether the partition has files, and all of them are encrypted.
    pub is_encrypted: bool,
    /// What was backed up besides the topic's records, by the names that `--with` uses.
    pub with: Vec<&'static str>,
}

/// The result of reading all files of a partition.
#[derive(Debug)]
pub struct Checked {
    pub partition: TopicPartition,
    pub files: usize,
    /// The number of records in the intact files. `None` if one of them is empty, or is encrypted and no key was given.
    pub records: Option<i64>,
    /// The names of the damaged files.
    pub damaged: Vec<String>,
    /// Everything that a restore would lack.
    pub gaps: Vec<Shortfall>,
}

/// The files that pruning removes from a partition.
#[derive(Debug)]
pub struct Pruned {
    pub partition: TopicPartition,
    pub files: Vec<String>,
    pub records: i64,
    pub bytes: u64,
    /// The offset at which the partition starts afterwards.
    pub start: i64,
}

impl Pruned {
    pub(super) fn all_files(pruned: &[Self]) -> Vec<String> {
        pruned.iter().flat_map(|partition| partition.files.clone()).collect()
    }

    /// Describes what each topic is about to lose. `cause` is the subject of the sentences.
    pub(crate) fn losses(pruned: &[Self], cause: &str) -> Vec<String> {
        let mut losses = Vec::new();

        for partitions in pruned.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
            let records = partitions.iter().map(|pruned| pruned.records as usize).sum();
            let files = partitions.iter().map(|pruned| pruned.files.len()).sum();

            losses.push(format!(
                "{cause} deletes {} in {} of topic {} from the backup",
                count(records, "record"),
                count(files, "file"),
                partitions[0].partition.topic
            ));
        }
        losses
    }

    /// Says how many records each topic has lost.
    pub(crate) fn report(pruned: &[Self], watcher: &dyn Watcher) {
        for partitions in pruned.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
            let records = partitions.iter().map(|pruned| pruned.records as usize).sum();
            watcher.tell(&format!(
                "pruned {} of topic {}",
                count(records, "record"),
                partitions[0].partition.topic
            ));
        }
    }
}

/// The timestamp of a record that has this age now.
pub(super) fn age_limit_ms(age: Duration) -> i64 {
    now_ms().saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX))
}

/// A plan to prune a backup. Nothing changes until it is applied.
#[derive(Debug)]
pub struct Pruning {
    pub partitions: Vec<Pruned>,
    /// The topics that keep old files, because an old record may still be the latest value of its key.
    pub spared: Vec<String>,
    store: Arc<dyn Store>,
    /// The manifest as it will be after pruning.
    manifest: Manifest,
    revision: Revision,
}

/// The result of reading one file in full.
enum FileCheck {
    /// The checksum matches. The record count is `None` if the file is empty, or is encrypted and no key was given.
    Intact {
        records: Option<i64>,
    },
    Damaged(Flaw),
}

fn summarize_partition(view: PartitionView<'_>, stored: &StoredTopic) -> PartitionSummary {
    let segments = &view.partition.segments;

    // Files of format version 1 have no summary. If there is one such file, the totals are unknown.
    let summaries: Option<Vec<RecordSummary>> = segments.iter().map(|segment| segment.contents).collect();
    let mut records = None;
    let mut total: Option<RecordSummary> = None;
    if let Some(summaries) = summaries {
        records = Some(summaries.iter().map(|summary| summary.records).sum::<i64>());
        total = summaries.into_iter().reduce(RecordSummary::followed_by);
    }

    // A negative timestamp means that the records have none.
    let oldest_ms = total.map(|total| total.oldest_ms).filter(|ms| *ms >= 0);
    let newest_ms = total.map(|total| total.newest_ms).filter(|ms| *ms >= 0);

    let mut holes = view.account().lost;
    for (segment, offsets) in view.files() {
        if segment.is_damaged {
            holes.insert(offsets);
        }
    }
    if let Some(offsets) = view.unreached() {
        holes.insert(offsets);
    }

    let topic = &stored.source;
    let parts = [
        ("configs", topic.configs.is_some()),
        ("acls", topic.acls.is_some()),
        ("groups", topic.groups.is_some() && !stored.details.may_lack_groups),
        ("schemas", topic.schemas.is_some()),
    ];
    let mut with = Vec::new();
    for (name, is_stored) in parts {
        if is_stored {
            with.push(name);
        }
    }

    PartitionSummary {
        records,
        oldest_ms,
        newest_ms,
        files: segments.len(),
        bytes: segments.iter().map(|segment| segment.bytes).sum(),
        holes: holes.iter().collect(),
        complete_ms: view.partition.account.complete_ms,
        is_encrypted: !segments.is_empty() && segments.iter().all(|segment| segment.encoding.is_encrypted()),
        with,
        partition: view.name,
        offsets: view.offsets,
    }
}

impl Backup {
    /// Describes each partition of the topics. It only reads the manifest.
    ///
    /// # Errors
    /// The backup lacks one of the topics.
    pub fn holdings(&self, topics: &[String]) -> Result<Vec<PartitionSummary>> {
        let mut holdings = Vec::new();
        for topic in topics {
            let stored = self.stored(topic)?;
            holdings.extend(self.manifest.views(topic).map(|view| summarize_partition(view, stored)));
        }
        Ok(holdings)
    }

    /// Reads every file of some partitions. `watcher` counts the files.
    ///
    /// # Errors
    /// The store does not respond, or a file is encrypted to other keys than the given ones.
    pub async fn check(&self, partitions: Vec<TopicPartition>, watcher: &dyn Watcher) -> Result<Vec<Checked>> {
        let views = partitions
            .into_iter()
            .filter_map(|partition| self.manifest.view(partition));
        stream::iter(views)
            .map(|view| self.check_partition(view, watcher))
            .buffered(READERS)
            .try_collect()
            .await
    }

    async fn check_partition(&self, view: PartitionView<'_>, watcher: &dyn Watcher) -> Result<Checked> {
        let mut checked = Checked {
            partition: view.name.clone(),
            files: view.partition.segments.len(),
            records: Some(0),
            damaged: Vec::new(),
            gaps: self.gaps(&view.name, 0),
        };
        if view.partition.account.may_lack_tombstones {
            checked.gaps.push(Shortfall::RevivedKeys(view.name.clone()));
        }
        let mut archived_count = 0;

        for (segment, offsets) in view.files() {
            match self.check_file(&view.directory, segment).await {
                Ok(FileCheck::Intact { records }) => {
                    checked.records = match (checked.records, records) {
                        (Some(sum), Some(records)) => Some(sum + records),
                        _ => None,
                    };
                }
                Ok(FileCheck::Damaged(flaw)) => {
                    let name = segment.name(&view.directory);
                    let damage = Damage {
                        partition: view.name.clone(),
                        offsets,
                        path: self.store.path(&name),
                        flaw,
                    };
                    checked.gaps.push(Shortfall::DamagedSource(damage));
                    checked.damaged.push(name);
                }
                // A file in a bucket's archive tier cannot be read, but that does not make it damaged.
                Err(Error::Archived(_)) => archived_count += 1,
                Err(e) => return Err(e),
            }
            watcher.advance(1);
        }

        if archived_count > 0 {
            checked.gaps.push(Shortfall::Archived(archived_count, view.name));
        }
        Ok(checked)
    }

    /// Verifies a file's checksum, and counts its records. An error means that the file could not be read or decoded.
    async fn check_file(&self, partition: &TopicPartition, segment: &Segment) -> Result<FileCheck> {
        let store = self.store.clone();
        let keys = self.keys.clone();
        let partition = partition.clone();
        let segment = segment.clone();

        run_blocking(move || -> Result<FileCheck> {
            let file = match segment.open(&*store, &partition)? {
                Ok(file) => file,
                Err(flaw) => return Ok(FileCheck::Damaged(flaw)),
            };
            if segment.encoding.is_encrypted() && keys.is_empty() {
                return Ok(FileCheck::Intact { records: None });
            }

            let records = file.contents(&keys)?.map(|summary| summary.records);
            Ok(FileCheck::Intact { records })
        })
        .await
    }

    /// Plans to remove the files whose records are all older than `before_ms`.
    ///
    /// It looks at the `named` topics, or by default at all, and prunes those whose records also expire in their cluster.
    ///
    /// # Errors
    /// The backup lacks a named topic, another process is writing to it, or the store does not respond.
    pub async fn plan_pruning(self, named: Vec<String>, before_ms: i64) -> Result<Pruning> {
        // This fails if the backup lacks one of the named topics.
        for topic in &named {
            self.stored(topic)?;
        }
        let Self {
            store,
            manifest,
            revision,
            keys,
            ..
        } = self;

        run_blocking(move || {
            store.check_writable()?;
            let mut manifest = Arc::unwrap_or_clone(manifest);
            let mut partitions = Vec::new();
            let mut spared = Vec::new();

            for (name, stored) in &mut manifest.topics {
                let is_selected = named.is_empty() || named.contains(name);
                if !is_selected {
                    continue;
                }

                if !stored.details.expires() {
                    spared.push(name.clone());
                    continue;
                }

                stored.fill_in_contents(name, &*store, &keys)?;
                partitions.extend(stored.prune(name, before_ms));

                let mut first_files = stored
                    .partitions
                    .iter()
                    .filter_map(|partition| partition.segments.first()?.contents);
                if first_files.any(|contents| is_older(contents, before_ms)) {
                    spared.push(name.clone());
                }
            }

            Ok(Pruning {
                partitions,
                spared,
                store,
                manifest,
                revision,
            })
        })
        .await
    }
}

impl Pruning {
    /// Asks the reviewer, replaces the manifest, and only then deletes the files, so that the backup is valid at any
    /// time.
    ///
    /// # Errors
    /// The user declines, the backup has changed since the plan, or a file cannot be deleted.
    pub async fn apply(mut self, reviewer: &Reviewer) -> Result {
        reviewer.confirm_losses(&Pruned::losses(&self.partitions, "pruning"))?;

        run_blocking(move || {
            if self.partitions.is_empty() {
                return Ok(());
            }

            let files = self.files_to_delete()?;

            // Taking the claim stores the manifest, unless another writer has changed it since it was read.
            Claim::take(self.store, &mut self.manifest, Some(&self.revision), &files).map(drop)
        })
        .await
    }

    /// Returns the files before the new start of each pruned partition, including those that an earlier pruning has
    /// failed to delete. Unlisted files after the start stay, because they may hold the only copy of their records.
    fn files_to_delete(&self) -> Result<Vec<String>> {
        let starts: HashMap<_, _> = self
            .partitions
            .iter()
            .map(|pruned| (&pruned.partition, pruned.start))
            .collect();

        // `self.manifest` is already pruned, so the pruned files count as unlisted.
        let mut names = Vec::new();
        for file in unlisted::find(&self.manifest, self.store.list()?) {
            if let Some(&start) = starts.get(&file.partition)
                && file.base_offset < start
            {
                names.push(file.name);
            }
        }
        Ok(names)
    }
}

/// A file without timestamps has a `newest_ms` of -1, and is never old.
fn is_older(contents: RecordSummary, before_ms: i64) -> bool {
    (0..before_ms).contains(&contents.newest_ms)
}

impl Manifest {
    /// Removes the files of some topics that are older than `keep`. The caller deletes them.
    pub fn expire(&mut self, names: &[String], keep: Option<Duration>) -> Vec<Pruned> {
        let Some(keep) = keep else { return Vec::new() };

        let mut pruned = Vec::new();
        for name in names {
            if let Some(stored) = self.topics.get_mut(name) {
                pruned.extend(stored.expire(name, keep));
            }
        }
        pruned
    }
}

impl StoredTopic {
    /// Adds the summaries that the manifest lacks for files of format version 1, by reading those files. Pruning needs
    /// their timestamps. Damaged files are skipped.
    fn fill_in_contents(&mut self, topic: &str, store: &dyn Store, keys: &Keys) -> Result {
        let directory = self.directory_name(topic).to_owned();

        for (number, partition) in (0..).zip(&mut self.partitions) {
            for segment in &mut partition.segments {
                if segment.contents.is_none()
                    && let Ok(file) = segment.open(store, &TopicPartition::new(directory.as_str(), number))?
                {
                    segment.contents = file.contents(keys)?;
                }
            }
        }
        Ok(())
    }

    /// Prunes the files that are older than `keep`, if the topic's records also expire in its cluster.
    pub fn expire(&mut self, name: &str, keep: Duration) -> Vec<Pruned> {
        if !self.details.expires() {
            return Vec::new();
        }

        self.prune(name, age_limit_ms(keep))
    }

    /// Removes the files that are older than `before_ms` from the manifest, without deleting them.
    ///
    /// To leave no hole, it stops at the first file of a partition that is newer or has no timestamps. It
    /// also stops at the first record that a compacted source may still have.
    fn prune(&mut self, name: &str, before_ms: i64) -> Vec<Pruned> {
        let directory = self.directory_name(name).to_owned();
        let is_compacted = self.details.tombstone_ms().is_some();
        let mut pruned = Vec::new();

        for ((number, stored), offsets) in (0..).zip(&mut self.partitions).zip(&mut self.source.partitions) {
            let end_limit = if is_compacted {
                stored.source_start.unwrap_or(0)
            } else {
                i64::MAX
            };
            let old_summaries: Vec<_> = stored
                .segments
                .iter()
                .map_while(|segment| segment.contents)
                .take_while(|contents| is_older(*contents, before_ms) && contents.end <= end_limit)
                .collect();
            let removed: Vec<_> = stored.segments.drain(..old_summaries.len()).collect();
            let Some(total) = old_summaries.into_iter().reduce(RecordSummary::followed_by) else {
                // No file of this partition is old enough.
                continue;
            };

            // The partition now starts after the removed files, so the losses before that offset no longer matter.
            offsets.start = total.end;
            stored.account.forget_losses_before(total.end);

            let directory = TopicPartition::new(directory.as_str(), number);
            pruned.push(Pruned {
                files: removed.iter().map(|segment| segment.name(&directory)).collect(),
                records: total.records,
                bytes: removed.iter().map(|segment| segment.bytes).sum(),
                start: total.end,
                partition: TopicPartition::new(name, number),
            });
        }
        pruned
    }
}
