//! Looks after a backup without a cluster: what it holds, whether its files are intact, and what is too old.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt, stream};
use kt_formats::TopicPartition;
use kt_java::lang::now_ms;

use super::claim::Claim;
use super::manifest::{Manifest, Stored, View};
use super::read::{Backup, Damage, READERS};
use super::segment::{Contents, Segment};
use super::store::{Revision, Store, aside};
use super::unlisted;
use crate::accounting::shortfall::Shortfall;
use crate::error::{Error, Result};
use crate::transfer::read_loop::Watcher;

/// What a backup has of a partition. Files of version 1 do not tell their records and times.
#[derive(Debug)]
pub struct Holding {
    pub partition: TopicPartition,
    pub offsets: Range<i64>,
    pub records: Option<i64>,
    pub oldest_ms: Option<i64>,
    pub newest_ms: Option<i64>,
    pub files: usize,
    pub bytes: u64,
    /// What was lost, is known to be damaged, or was not reached.
    pub holes: Vec<Range<i64>>,
    /// When the last complete run began.
    pub complete_ms: Option<i64>,
    /// Whether it has files, and all are.
    pub is_encrypted: bool,
    /// What went along with its topic, as `--with` names it.
    pub with: Vec<&'static str>,
}

/// A partition whose files were read.
#[derive(Debug)]
pub struct Checked {
    pub partition: TopicPartition,
    pub files: usize,
    /// Those of the intact files. `None` if one is encrypted, and there is no key.
    pub records: Option<i64>,
    pub damaged: Vec<String>,
    /// All that a restore would lack.
    pub gaps: Vec<Shortfall>,
}

/// What pruning takes from a partition.
#[derive(Debug)]
pub struct Pruned {
    pub partition: TopicPartition,
    pub files: Vec<String>,
    pub records: i64,
    pub bytes: u64,
    /// Where it starts afterwards.
    pub start: i64,
}

/// A plan to prune.
#[derive(Debug)]
pub struct Pruning {
    pub partitions: Vec<Pruned>,
    /// Topics whose old records may be the current ones of their keys.
    pub spared: Vec<String>,
    store: Arc<dyn Store>,
    manifest: Manifest,
    revision: Revision,
}

fn holding(view: View<'_>, stored: &Stored) -> Holding {
    let (segments, topic) = (&view.partition.segments, &stored.source);
    let contents: Option<Vec<Contents>> = segments.iter().map(|segment| segment.contents).collect();
    let total = contents.iter().flatten().copied().reduce(Contents::and);
    let mut holes = view.partition.account.lost.clone();
    let damaged = view
        .files()
        .filter(|(segment, _)| segment.is_damaged)
        .map(|(_, offsets)| offsets);
    damaged
        .chain(view.unreached())
        .for_each(|offsets| holes.insert(offsets));
    let parts = [
        ("configs", topic.configs.is_some()),
        ("acls", topic.acls.is_some()),
        ("groups", topic.groups.is_some()),
        ("schemas", topic.schemas.is_some()),
    ];
    Holding {
        records: contents.map(|_| total.map_or(0, |total| total.records)),
        oldest_ms: total.map(|total| total.oldest_ms).filter(|ms| *ms >= 0),
        newest_ms: total.map(|total| total.newest_ms).filter(|ms| *ms >= 0),
        files: segments.len(),
        bytes: segments.iter().map(|segment| segment.bytes).sum(),
        holes: holes.iter().collect(),
        complete_ms: view.partition.account.complete_ms,
        is_encrypted: !segments.is_empty() && segments.iter().all(|segment| segment.encoding.is_encrypted()),
        with: parts
            .into_iter()
            .filter_map(|(name, is_there)| is_there.then_some(name))
            .collect(),
        partition: view.name,
        offsets: view.offsets,
    }
}

impl Backup {
    /// Only reads the manifest.
    ///
    /// # Errors
    /// It has no such topic.
    pub fn holdings(&self, topics: &[String]) -> Result<Vec<Holding>> {
        let mut all = Vec::new();
        for topic in topics {
            let stored = self.stored(topic)?;
            all.extend(self.manifest.views(topic).map(|view| holding(view, stored)));
        }
        Ok(all)
    }

    /// Reads every file of some partitions. `watcher` counts the files.
    ///
    /// # Errors
    /// The store does not answer, or a file is encrypted to other keys than the given ones.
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

    async fn check_partition(&self, view: View<'_>, watcher: &dyn Watcher) -> Result<Checked> {
        let mut checked = Checked {
            partition: view.name.clone(),
            files: view.partition.segments.len(),
            records: Some(0),
            damaged: Vec::new(),
            gaps: self.gaps(&view.name, 0),
        };
        let mut archived = 0;

        for (segment, offsets) in view.files() {
            let (Self { store, keys, .. }, partition, own) = (self.clone(), view.name.clone(), segment.clone());
            let read = aside(move || match own.open(&*store, &partition)? {
                Ok(_) if own.encoding.is_encrypted() && keys.is_empty() => Ok(Ok(None)),
                Ok(file) => file.contents(&keys).map(Ok),
                Err(flaw) => Ok(Err(flaw)),
            });
            match read.await {
                Err(Error::Archived(_)) => archived += 1,
                Err(e) => return Err(e),
                Ok(Ok(contents)) => checked.records = checked.records.zip(contents).map(|(sum, own)| sum + own.records),
                Ok(Err(flaw)) => {
                    let name = segment.name(&view.name);
                    let damage = Damage {
                        partition: view.name.clone(),
                        offsets,
                        path: self.store.path(&name),
                        flaw,
                    };
                    checked.gaps.push(Shortfall::DamagedSource(damage));
                    checked.damaged.push(name);
                }
            }
            watcher.advance(1);
        }

        if archived > 0 {
            checked.gaps.push(Shortfall::Archived(archived, view.name));
        }
        Ok(checked)
    }

    /// Finds the files whose records are all older than a time. Without `named` topics, it takes all that expire in
    /// their cluster, too.
    ///
    /// # Errors
    /// It has no such topic, another process writes to it, or the store does not answer.
    pub async fn plan_pruning(self, named: Vec<String>, before_ms: i64) -> Result<Pruning> {
        named.iter().try_for_each(|topic| self.stored(topic).map(drop))?;
        let Self {
            store,
            manifest,
            revision,
            keys,
            ..
        } = self;
        aside(move || {
            store.check_writable()?;
            let (mut manifest, mut partitions, mut spared) = (Arc::unwrap_or_clone(manifest), Vec::new(), Vec::new());
            for (name, stored) in manifest
                .topics
                .iter_mut()
                .filter(|(name, _)| named.is_empty() || named.contains(name))
            {
                if named.is_empty() && !stored.facts.expires() {
                    spared.push(name.clone());
                    continue;
                }
                for (n, partition) in (0..).zip(&mut stored.partitions) {
                    for segment in partition
                        .segments
                        .iter_mut()
                        .filter(|segment| segment.contents.is_none())
                    {
                        if let Ok(file) = segment.open(&*store, &TopicPartition::new(name.as_str(), n))? {
                            segment.contents = file.contents(&keys)?;
                        }
                    }
                }
                partitions.extend(stored.prune(name, before_ms));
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
    /// Replaces the manifest first, so that the backup is valid at any time.
    ///
    /// # Errors
    /// The backup has changed since the plan, or a file cannot be deleted.
    pub async fn apply(mut self) -> Result {
        aside(move || {
            if self.partitions.is_empty() {
                return Ok(());
            }

            // That includes what an earlier pruning has not got to. Newer unlisted files may be the only copy of their records.
            let starts: HashMap<_, _> = self
                .partitions
                .iter()
                .map(|pruned| (&pruned.partition, pruned.start))
                .collect();
            let mut files = unlisted::find(&self.manifest, self.store.list()?);
            files.retain(|file| {
                starts
                    .get(&file.partition)
                    .is_some_and(|start| file.base_offset < *start)
            });

            let names: Vec<_> = files.into_iter().map(|file| file.name).collect();
            Claim::take(self.store, &mut self.manifest, Some(&self.revision))?.delete(&names)
        })
        .await
    }
}

impl Stored {
    /// Prunes the topic, if its records also expire in its cluster.
    pub fn expire(&mut self, name: &str, keep: Duration) -> Vec<Pruned> {
        if !self.facts.expires() {
            return Vec::new();
        }
        self.prune(
            name,
            now_ms().saturating_sub(i64::try_from(keep.as_millis()).unwrap_or(i64::MAX)),
        )
    }

    /// Takes files off the start of each partition, so that no hole comes about. Records without a time stay.
    pub fn prune(&mut self, name: &str, before_ms: i64) -> Vec<Pruned> {
        let mut all = Vec::new();
        for ((n, own), offsets) in (0..).zip(&mut self.partitions).zip(&mut self.source.partitions) {
            let if_old = |segment: &Segment| segment.contents.filter(|own| (0..before_ms).contains(&own.newest_ms));
            let old = Vec::from_iter(own.segments.iter().map_while(if_old));
            let gone = Vec::from_iter(own.segments.drain(..old.len()));
            let Some(total) = old.into_iter().reduce(Contents::and) else {
                continue;
            };
            offsets.start = total.end;
            own.account.lost = own.account.lost.within(&(total.end..i64::MAX));
            let partition = TopicPartition::new(name, n);
            all.push(Pruned {
                files: gone.iter().map(|segment| segment.name(&partition)).collect(),
                records: total.records,
                bytes: gone.iter().map(|segment| segment.bytes).sum(),
                start: total.end,
                partition,
            });
        }
        all
    }
}
