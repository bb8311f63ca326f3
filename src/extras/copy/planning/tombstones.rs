//! Finds the keys that a compacted source has deleted, although the copy has never seen their tombstones.
//!
//! A broker keeps a tombstone only for `delete.retention.ms`. If the last run is longer ago, and compaction has left
//! holes in the new offsets, the keys of both sides are compared. A key that only the target has was deleted. The same
//! is done whenever that time is unknown: the last run had other options, or the user cannot read the topic's configs.
//!
//! A backup then gets a tombstone for it, at one of the holes. Any hole will do, because the key has no later record. If
//! the new offsets have too few holes, an earlier run has passed them, and the files that have them are rewritten. A
//! target cluster is not changed, because its own producers may be using the key, so the run reports it.
//!
//! A copy or a restore of a backup may have passed the holes that the backup has since filled. Its keys are then
//! compared, too. Here the tombstones are real, so a target cluster also gets them, for each key whose last record there
//! is a restored one.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use bytes::Bytes;
use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_formats::record::{Batch, BatchOptions, RecordBatchBuilder};
use kt_ops::words::count;

use super::job::{Job, Prepared};
use super::read_plan::ReadPlan;
use crate::accounting::ranges::Ranges;
use crate::accounting::shortfall::Shortfall;
use crate::cluster::survey;
use crate::compare::digests::{Digest, Log};
use crate::error::{Error, Result, refused};
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{FetchedBatches, Kind};

/// The number of keys that are held in memory at once. With more, both logs are read once for each slice of the hashes.
const MAX_KEYS: usize = 900_000;
/// How often the source's log is read on to its newest end. A record may be compacted away during the scan, because of
/// a newer one beyond the end that the scan began with.
const CATCH_UP_ROUNDS: usize = 3;

/// The tombstones that a partition of the target still needs.
#[derive(Clone, Debug)]
pub(crate) struct MissedTombstones {
    /// In the order of their last records.
    pub keys: Vec<Vec<u8>>,
    /// The last time at which the keys are known to have existed.
    timestamp: i64,
}

impl MissedTombstones {
    /// Returns the same records, and a tombstone at each free offset as long as there are keys left. `added` gets the
    /// offsets of those tombstones.
    pub fn fill_holes(&mut self, fetched: &FetchedBatches, added: &mut Ranges) -> Result<FetchedBatches> {
        let mut tombstone_at = |offset| {
            let batch = self.next_batch(offset)?;
            added.insert(offset..offset + 1);
            Some(batch)
        };

        // Each record gets a batch of its own, and the shaper joins them.
        let mut batches = Vec::new();
        let mut next_offset = fetched.offsets.start;

        fetched.visit(|record| {
            batches.extend((next_offset..record.offset).map_while(&mut tombstone_at));

            let mut builder = builder_at(record.offset);
            builder.append_record(record);
            batches.push(builder.build());
            next_offset = record.offset + 1;
        })?;
        batches.extend((next_offset..fetched.offsets.end).map_while(tombstone_at));

        Ok(FetchedBatches {
            partition: fetched.partition.clone(),
            topic_id: fetched.topic_id,
            offsets: fetched.offsets.clone(),
            batches,
        })
    }

    /// Returns the batches of a stored file with tombstones in its last holes, or `None` if it has no holes.
    ///
    /// Call this for the last file first. Each key has left a hole of its own behind its last record, so giving the
    /// last hole to the last key puts every tombstone behind the records that it deletes.
    pub fn fill_last_holes(&mut self, stored: &FetchedBatches) -> Result<Option<Vec<Bytes>>> {
        let mut record_offsets = Vec::new();
        stored.visit(|record| record_offsets.push(record.offset))?;

        let holes = stored.offsets.clone().rev();
        let holes = holes.filter(|offset| record_offsets.binary_search(offset).is_err());
        let mut by_offset: BTreeMap<_, _> = holes
            .map_while(|offset| Some((offset, self.next_batch(offset)?)))
            .collect();
        if by_offset.is_empty() {
            return Ok(None);
        }

        for bytes in &stored.batches {
            let Some(batch) = Batch::parse(bytes)? else { continue };
            let offsets = batch.header.base_offset..batch.header.next_offset();
            if by_offset.range(offsets.clone()).next().is_none() {
                by_offset.insert(offsets.start, bytes.clone());
                continue;
            }

            // A tombstone lies within this batch, so each record gets a batch of its own.
            let single = FetchedBatches {
                partition: stored.partition.clone(),
                topic_id: stored.topic_id,
                offsets,
                batches: vec![bytes.clone()],
            };
            single.visit(|record| {
                let mut builder = builder_at(record.offset);
                builder.append_record(record);
                by_offset.insert(record.offset, builder.build());
            })?;
        }
        Ok(Some(by_offset.into_values().collect()))
    }

    /// The tombstones, for a producer.
    pub fn batches(&self) -> impl Iterator<Item = Bytes> {
        const KEYS_PER_BATCH: usize = 100;

        self.keys.chunks(KEYS_PER_BATCH).map(|keys| {
            let mut builder = builder_at(0);
            for key in keys {
                builder.append(self.timestamp, Some(key), None);
            }
            builder.build()
        })
    }

    fn next_batch(&mut self, offset: i64) -> Option<Bytes> {
        let key = self.keys.pop()?;

        let mut builder = builder_at(offset);
        builder.append(self.timestamp, Some(&key), None);
        Some(builder.build())
    }
}

fn builder_at(base_offset: i64) -> RecordBatchBuilder {
    RecordBatchBuilder::new(BatchOptions {
        base_offset,
        ..BatchOptions::default()
    })
}

/// What comparing the keys of a partition has shown.
enum Finding {
    /// The target cannot be read, or a mask has changed its keys.
    Unknown,
    /// So many deleted keys are in a target cluster.
    InCluster(usize),
    InBackup(Vec<Vec<u8>>),
    /// A restore has brought these keys back, and the backup has got their tombstones since.
    Restored(Vec<Vec<u8>>),
}

impl Job {
    pub(super) async fn look_for_missed_tombstones(&mut self, tell: &dyn Fn(&str)) -> Result {
        for partition in self.read_plan.partitions_at_risk().await? {
            let finding = match self.compare_keys(partition).await {
                Err(Error::Kafka(e)) if e.is_authorization() => Finding::Unknown,
                Err(Error::Archived(_)) => Finding::Unknown,
                finding => finding?,
            };

            self.read_plan.act_on(partition, finding, tell);
        }
        Ok(())
    }

    async fn compare_keys(&mut self, partition: SourcePartition) -> Result<Finding> {
        let read_plan = &self.read_plan;
        if read_plan.options.masks.iter().any(|mask| mask.is_key) {
            return Ok(Finding::Unknown);
        }

        // The target's own records are never deleted.
        let restored = match &mut self.target {
            Prepared::Cluster(target) if read_plan.source.admin().is_none() => {
                target.history.copies_from(partition, 0)?
            }
            _ => Ranges::default(),
        };

        let stored = match &self.target {
            Prepared::Backup(target) => target.stored(),
            Prepared::Cluster(_) => None,
        };
        let (target, target_topics) = match (&self.target, &stored) {
            (Prepared::Cluster(target), _) => target.history.target(),
            (Prepared::Backup(_), Some((backup, topics))) => (backup, &topics[..]),
            (Prepared::Backup(_), None) => return Ok(Finding::Unknown),
        };

        let target_log = Log::committed(target, target_topics, partition).await?;
        let mut last_offsets = read_plan.keys_only_in(&target_log).await?;

        // A key that retention has removed from the source was not deleted, and neither was one of the target's own.
        let source_start = read_plan.current_offset(partition, OffsetSpec::Earliest).await?;
        if stored.is_some() {
            last_offsets.retain(|offset| *offset >= source_start);
            return Ok(Finding::InBackup(keys_at(&target_log, last_offsets).await?));
        }

        if read_plan.source.admin().is_none() {
            last_offsets.retain(|offset| restored.contains(*offset));
            return Ok(Finding::Restored(keys_at(&target_log, last_offsets).await?));
        }
        if let Prepared::Cluster(target) = &mut self.target {
            let copies = target.history.copies_from(partition, source_start)?;
            last_offsets.retain(|offset| copies.contains(*offset));
        }
        Ok(Finding::InCluster(last_offsets.len()))
    }
}

impl ReadPlan {
    /// The time since the partition was last complete, as a multiple of the time for which its tombstones are kept.
    fn delay(&self, partition: SourcePartition) -> Option<f64> {
        let tombstone_ms = self.facts[partition.topic].tombstone_ms()?;
        let account = &self.to_read.accounts[&partition];

        // Version 1 of the file formats stores neither times nor marks.
        let Some(since_ms) = account.complete_ms.or(account.began_ms) else {
            return Some(f64::INFINITY);
        };

        // A tombstone matters only if an earlier record was read, which it could delete.
        account.mark?;
        Some((self.began_ms - since_ms) as f64 / tombstone_ms.max(1) as f64)
    }

    /// Whether the source is a backup that may have missed tombstones of this partition.
    pub fn source_may_lack_tombstones(&self, partition: SourcePartition) -> bool {
        match &self.source.0 {
            Kind::Backup(backup) => backup.account(partition.named(&self.topics)).may_lack_tombstones,
            Kind::Cluster(_) => false,
        }
    }

    async fn partitions_at_risk(&self) -> Result<BTreeSet<SourcePartition>> {
        if self.source.admin().is_none() {
            let mut repaired = BTreeSet::new();
            for (&partition, account) in &self.to_read.accounts {
                if account.may_lack_tombstones && !self.source_may_lack_tombstones(partition) {
                    repaired.insert(partition);
                }
            }
            return Ok(repaired);
        }

        let mut at_risk = BTreeSet::new();
        let mut late = Vec::new();
        let mut of_unknown_policy = Vec::new();

        for range in &self.to_read.ranges {
            let partition = range.partition;
            let account = &self.to_read.accounts[&partition];
            let details = &self.facts[partition.topic];
            let follows_other_copy = !self.to_read.resumed.contains(&partition) && self.to_read.has_copies(partition);

            // A tombstone may have been between the end of the other copy and the start of this range.
            if account.may_lack_tombstones || (follows_other_copy && details.tombstone_ms().is_some()) {
                at_risk.insert(partition);
            } else if range.offsets.is_empty() {
                continue;
            } else if self.delay(partition) > Some(1.0) {
                late.push(range.clone());
            } else if details.cleanup.is_none() && (account.mark.is_some() || follows_other_copy) {
                of_unknown_policy.push(range.clone());
            }
        }

        let expected = at_risk.len() + late.len();
        let mut scan = self.source.scan(&late, &self.topics)?;
        while at_risk.len() < expected
            && let Some(fetched) = scan.next_load().await?
        {
            if fetched.has_holes() {
                at_risk.insert(scan.source_partition(&fetched.partition));
            }
        }

        at_risk.extend(self.compacted_among(&of_unknown_policy).await?);
        Ok(at_risk)
    }

    /// Returns the partitions whose holes cannot all be those of transactions. Comparing the keys of a large topic that
    /// is not compacted would take very long.
    async fn compacted_among(&self, ranges: &[OffsetRange]) -> Result<BTreeSet<SourcePartition>> {
        let mut with_holes = BTreeSet::new();
        let mut with_transactions = BTreeSet::new();
        let mut with_thinned_batches = BTreeSet::new();
        if ranges.is_empty() {
            return Ok(with_holes);
        }

        let mut scan = self.source.scan(ranges, &self.topics)?;
        while let Some(fetched) = scan.next_load().await? {
            let partition = scan.source_partition(&fetched.partition);
            if fetched.has_holes() {
                with_holes.insert(partition);
            }

            for header in fetched.parsed().map(|batch| batch.header) {
                if header.is_transactional() {
                    with_transactions.insert(partition);
                }
                if header.record_count <= header.last_offset_delta {
                    with_thinned_batches.insert(partition);
                }
            }
        }

        Ok(&(&with_holes - &with_transactions) | &with_thinned_batches)
    }

    fn act_on(&mut self, partition: SourcePartition, finding: Finding, tell: &dyn Fn(&str)) {
        // A daily run is often a little later than the default of one day. Only a tombstone that was written and
        // compacted within that little time could be gone, which must not fail every target that cannot be checked.
        const TOLERATED_DELAY: f64 = 1.25;

        let name = partition.named(&self.topics);
        let is_far_too_late = self.delay(partition) > Some(TOLERATED_DELAY);
        let to_read = &mut self.to_read;
        let account = to_read.accounts.entry(partition).or_default();

        match finding {
            Finding::Unknown if self.source.admin().is_none() => {
                to_read.gaps.push(Shortfall::CopiedBeforeRepair(name));
            }
            Finding::Unknown if account.may_lack_tombstones || is_far_too_late => {
                account.may_lack_tombstones = true;
                to_read.gaps.push(Shortfall::UncheckedTombstones(name));
            }
            Finding::Unknown => {}
            Finding::InCluster(keys) => {
                account.may_lack_tombstones = keys > 0;
                if keys > 0 {
                    to_read.gaps.push(Shortfall::MissedTombstones { partition: name, keys });
                }
            }
            Finding::Restored(keys) => {
                account.may_lack_tombstones = false;
                if keys.is_empty() {
                    return;
                }

                tell(&format!(
                    "an earlier run has restored {} that partition {name} had deleted, so the target gets the tombstones",
                    count(keys.len(), "key")
                ));
                let timestamp = account.complete_ms.or(account.began_ms).unwrap_or(self.began_ms);
                to_read
                    .revived_keys
                    .insert(partition, MissedTombstones { keys, timestamp });
            }
            Finding::InBackup(keys) => {
                // The flag stays until the last of these tombstones is written.
                account.may_lack_tombstones = !keys.is_empty();
                if keys.is_empty() {
                    return;
                }

                tell(&format!(
                    "compaction has removed the tombstones of {} from partition {name}, so the backup gets new ones",
                    count(keys.len(), "key")
                ));
                let timestamp = account.complete_ms.or(account.began_ms).unwrap_or(self.began_ms);
                to_read
                    .missed_tombstones
                    .insert(partition, MissedTombstones { keys, timestamp });
            }
        }
    }

    async fn current_offset(&self, partition: SourcePartition, spec: OffsetSpec) -> Result<i64> {
        let name = partition.named(&self.topics);
        let Some(admin) = self.source.admin() else { return Ok(0) };

        Ok(survey::offsets(admin, [name.clone()], spec, IsolationLevel::ReadCommitted).await?[&name])
    }

    /// Returns the offset of the last record of each key that has a value in `target`, and no record in the source.
    /// If the source is a backup, it has a tombstone for such a key instead.
    async fn keys_only_in(&self, target: &Log<'_>) -> Result<Vec<i64>> {
        let partition = target.range.partition;
        let hash_of = |digest: &Digest| {
            if self.options.translates {
                digest.bare_key
            } else {
                digest.key
            }
        };

        let mut last_offsets = Vec::new();
        let mut next_hash = Some(0);
        while let Some(first_hash) = next_hash {
            let (mut by_hash, last_hash) = live_keys(target, first_hash, hash_of).await?;
            next_hash = last_hash.checked_add(1);

            if self.source.admin().is_none() {
                last_offsets.extend(self.keys_with_passed_tombstones(partition, &by_hash, hash_of).await?);
                continue;
            }

            let mut start = partition.offsets(&self.topics).start;
            for _ in 0..CATCH_UP_ROUNDS {
                let end = self.current_offset(partition, OffsetSpec::Latest).await?;
                let source_log = Log {
                    source: &self.source,
                    topics: &self.topics,
                    range: OffsetRange {
                        partition,
                        offsets: start..end,
                    },
                    shaper: None,
                };

                let mut digests = source_log.open_tolerantly()?;
                while !by_hash.is_empty()
                    && let Some(digest) = digests.next().await?
                {
                    by_hash.remove(&hash_of(&digest));
                }

                if by_hash.is_empty() || end <= start {
                    break;
                }
                start = end;
            }
            last_offsets.extend(by_hash.into_values());
        }
        Ok(last_offsets)
    }

    /// Returns the offsets of those `live_keys` whose last record in the source is a tombstone before the resume point.
    async fn keys_with_passed_tombstones(
        &self,
        partition: SourcePartition,
        live_keys: &HashMap<u64, i64>,
        hash_of: impl Fn(&Digest) -> u64,
    ) -> Result<Vec<i64>> {
        let offsets = partition.offsets(&self.topics);
        let to_read = self.to_read.ranges.iter().find(|range| range.partition == partition);
        let resume_at = to_read.map_or(offsets.end, |range| range.offsets.start);

        let source_log = Log {
            source: &self.source,
            topics: &self.topics,
            range: OffsetRange { partition, offsets },
            shaper: None,
        };
        let mut digests = source_log.open_tolerantly()?;
        let mut deleted = BTreeSet::new();

        while let Some(digest) = digests.next().await? {
            let Some(&last_offset) = live_keys.get(&hash_of(&digest)) else {
                continue;
            };

            if digest.is_tombstone && digest.offset < resume_at {
                deleted.insert(last_offset);
            } else {
                deleted.remove(&last_offset);
            }
        }

        if let Some(damage) = digests.damage.first() {
            return Err(refused(format!(
                "cannot look for the tombstones that the copy has missed: {damage}"
            )));
        }
        Ok(deleted.into_iter().collect())
    }
}

/// Maps the hash of each key that has a value to the offset of its last record. It covers the hashes from `first_hash`
/// on, as many as fit into memory, and also returns the last hash that it covers.
async fn live_keys(
    log: &Log<'_>,
    first_hash: u64,
    hash_of: impl Fn(&Digest) -> u64,
) -> Result<(HashMap<u64, i64>, u64)> {
    let mut by_hash = HashMap::new();
    let mut last_hash = u64::MAX;

    let mut digests = log.open_tolerantly()?;
    while let Some(digest) = digests.next().await? {
        let hash = hash_of(&digest);
        if !digest.has_key || !(first_hash..=last_hash).contains(&hash) {
            continue;
        }

        if digest.is_tombstone {
            by_hash.remove(&hash);
        } else {
            by_hash.insert(hash, digest.offset);
        }

        if by_hash.len() >= MAX_KEYS {
            last_hash = first_hash.midpoint(last_hash);
            by_hash.retain(|hash, _| *hash <= last_hash);
        }
    }
    Ok((by_hash, last_hash))
}

async fn keys_at(log: &Log<'_>, offsets: Vec<i64>) -> Result<Vec<Vec<u8>>> {
    let wanted = Ranges::of_offsets(offsets);
    let Some(span) = wanted.iter().reduce(|first, last| first.start..last.end) else {
        return Ok(Vec::new());
    };
    let range = OffsetRange {
        partition: log.range.partition,
        offsets: span,
    };

    let mut keys = Vec::new();
    let mut scan = log.source.scan(&[range], log.topics)?;
    while let Some(fetched) = scan.next_load().await? {
        fetched.visit(|record| {
            if wanted.contains(record.offset) {
                keys.extend(record.key.map(<[u8]>::to_vec));
            }
        })?;
    }
    Ok(keys)
}
