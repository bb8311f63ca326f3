//! Finds the keys that a compacted source has deleted, although the copy has never seen their tombstones.
//!
//! A broker keeps a tombstone only for `delete.retention.ms`. If the last run is longer ago, and compaction has left
//! holes in the new offsets, the keys of both sides are compared. A copied key that only the target has was deleted.
//! The same is done whenever that time is unknown: the last run had other options, its ledger is missing, or the user
//! cannot read the topic's configs. If the source is a backup, the time that counts is that of its first run.
//!
//! A backup then gets a tombstone for the key, at one of the holes. Any hole will do, because the key has no later
//! record. If the new offsets have too few holes, an earlier run has passed them, and the files that have them are
//! rewritten. A target cluster is not changed, because its own producers may be using the key, so the run reports it.
//!
//! A copy or a restore of a backup may have passed the holes that the backup has since filled. Its keys are then
//! compared, too. Here the tombstones are real, so a target cluster also gets them, for each key whose last record there
//! is a restored one.

use std::collections::{BTreeSet, HashMap};

use kt_common::harm::HarmId;
use kt_common::words::count;
use kt_formats::check::Truth;

use super::absent_keys::EarlierCopies;
use super::job::{Job, Prepared};
use super::read_plan::ReadPlan;
use crate::accounting::account::Account;
use crate::accounting::ranges::Ranges;
use crate::accounting::shortfall::Shortfall;
use crate::cluster::History;
use crate::cluster::provenance::{Origin, Provenance};
use crate::compare::digests::{Log, committed_ranges};
use crate::error::Result;
use crate::transfer::missed_tombstones::MissedTombstones;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::Kind;

/// A daily run is often a little later than the default of one day. Only a tombstone that was written and compacted
/// within that little time could be gone, which must not fail every target that cannot be checked.
pub(super) const TOLERATED_DELAY: f64 = 1.25;
/// Kafka's default for `delete.retention.ms`, which is assumed if the user cannot read the topic's configs.
const DEFAULT_TOMBSTONE_MS: i64 = 24 * 60 * 60 * 1000;

/// What comparing the keys of a partition has shown.
enum Finding {
    /// The target cannot be read, or a mask has changed its keys.
    Unknown,
    Nothing,
    InCluster {
        /// The target offsets of the keys that a known copy has written, and that are gone from the source.
        deleted: Vec<i64>,
        /// The keys that a restore has brought back, and whose tombstones the backup has got since.
        restored: Vec<Vec<u8>>,
    },
    InBackup(Vec<Vec<u8>>),
}

impl Job {
    pub(super) async fn look_for_missed_tombstones(&mut self, tell: &dyn Fn(&str)) -> Result {
        let foreign = self.foreign_offsets_in_compacted_topics()?;
        let mut provenances = None;

        for partition in self.read_plan.partitions_at_risk(&foreign).await? {
            let foreign = foreign.get(&partition).cloned().unwrap_or_default();
            let finding = match self.find_deleted_keys(partition, &foreign, &mut provenances).await {
                Err(e) if e.hides_records() => Finding::Unknown,
                finding => finding?,
            };

            if matches!(finding, Finding::Unknown) {
                if self.seems_plain(partition).await? {
                    continue;
                }
                self.refuse_unchecked_keys(partition).await?;
            }
            self.read_plan.act_on(partition, finding, tell);
        }
        Ok(())
    }

    /// Whether a partition of an unknown cleanup policy turns out not to be compacted, by its target or its records.
    async fn seems_plain(&self, partition: SourcePartition) -> Result<bool> {
        let read_plan = &self.read_plan;
        let is_flagged = read_plan.to_read.accounts[&partition].may_lack_tombstones;
        if is_flagged || read_plan.facts[partition.topic].is_compacted() == Truth::Yes {
            return Ok(false);
        }
        if matches!(&self.target, Prepared::Cluster(target) if !target.may_be_compacted(partition.topic)) {
            return Ok(true);
        }

        let log = Log {
            source: &read_plan.source,
            topics: &read_plan.topics,
            range: OffsetRange {
                partition,
                offsets: partition.offsets(&read_plan.topics),
            },
            shaper: None,
        };
        let first = log.open_tolerantly()?.next().await?;
        Ok(first.is_some_and(|record| !record.has_key))
    }

    /// The offsets that no known copy has written, for each partition that has any. An unknown copy may have.
    fn foreign_offsets_in_compacted_topics(&mut self) -> Result<HashMap<SourcePartition, Ranges>> {
        let Prepared::Cluster(target) = &mut self.target else {
            return Ok(HashMap::new());
        };

        let mut compacted = BTreeSet::new();
        for (topic, details) in self.read_plan.facts.iter().enumerate() {
            if target.may_be_compacted(topic) && details.is_compacted() != Truth::No {
                compacted.insert(topic);
            }
        }

        // Finding the offsets reads the whole ledger.
        if compacted.is_empty() || !self.read_plan.options.checks(HarmId::REVIVED_KEYS) {
            return Ok(HashMap::new());
        }

        let mut foreign = target.history.foreign_offsets()?;
        foreign.retain(|partition, offsets| compacted.contains(&partition.topic) && offsets.iter().next().is_some());
        Ok(foreign)
    }

    /// `provenances` is filled when the first partition needs it, because that reads the whole ledger.
    async fn find_deleted_keys(
        &mut self,
        partition: SourcePartition,
        foreign: &Ranges,
        provenances: &mut Option<HashMap<SourcePartition, Provenance>>,
    ) -> Result<Finding> {
        let read_plan = &self.read_plan;
        let Some((target, topics)) = self.target.contents() else {
            return Ok(Finding::Unknown);
        };
        if read_plan.options.masks_keys() {
            return Ok(Finding::Unknown);
        }

        let committed = committed_ranges(&target, &topics, std::iter::once(partition)).await?;
        let offsets = committed.first().map_or(0..0, |range| range.offsets.clone());
        let target_log = Log {
            source: &target,
            topics: &topics,
            range: OffsetRange { partition, offsets },
            shaper: None,
        };

        let mut comparison = read_plan.compare_keys(&target_log, foreign).await?;
        if !read_plan.follows_repair(partition) {
            comparison.passed.clear();
        }

        if comparison.absent.is_empty() && comparison.passed.is_empty() {
            return Ok(Finding::Nothing);
        }

        let provenance = match &mut self.target {
            Prepared::Backup(_) => Provenance::of_backup(),
            Prepared::Cluster(cluster) => {
                let provenances = match provenances {
                    Some(provenances) => provenances,
                    None => provenances.insert(cluster.history.provenance()?),
                };
                provenances.remove(&partition).unwrap_or_default()
            }
        };

        let copies = self.earlier_copies(partition, &provenance);
        let absent = read_plan.explain_absent_keys(&target_log, &comparison, &copies).await?;
        self.refuse_unmapped_keys(partition, absent.unmapped)?;
        self.refuse_doubtful_keys(partition, absent.doubtful).await?;

        // The target's own records are never deleted, and neither are those that are newer than the source.
        let source_end = partition.offsets(&read_plan.topics).end;
        let mut passed = comparison.passed;
        passed.retain(|offset| matches!(provenance.origin_of(*offset), Origin::Copy(source) if source < source_end));

        let mut restored = Vec::new();
        read_plan
            .visit_selected(&target_log, passed, |_, _, key| restored.push(key.to_vec()))
            .await?;

        Ok(match self.target {
            Prepared::Backup(_) => Finding::InBackup(absent.deleted.into_values().chain(restored).collect()),
            Prepared::Cluster(_) => Finding::InCluster {
                deleted: absent.deleted.into_keys().collect(),
                restored,
            },
        })
    }

    fn earlier_copies<'a>(&self, partition: SourcePartition, provenance: &'a Provenance) -> EarlierCopies<'a> {
        let history = self.history();

        EarlierCopies {
            provenance,
            is_resumed: self.read_plan.to_read.resumed.contains(&partition),
            is_restart: history.is_some_and(|history| history.is_restarted(partition.topic)),
            masks: history.map(History::masks_of_related_copies).unwrap_or_default(),
        }
    }
}

impl ReadPlan {
    /// The time for which nothing has read the partition, as a multiple of the time for which its tombstones are kept.
    fn delay(&self, partition: SourcePartition) -> Option<f64> {
        self.delay_after(&self.to_read.accounts[&partition], partition)
    }

    /// Like [`Self::delay`], after the copy that has this account.
    pub(super) fn delay_after(&self, account: &Account, partition: SourcePartition) -> Option<f64> {
        // Without a stored time, the pause would count from the first run, and every daily run would seem late.
        let assumed_ms = account.complete_ms.and(Some(DEFAULT_TOMBSTONE_MS));
        let tombstone_ms = self.facts[partition.topic].tombstone_ms().or(assumed_ms)?;

        Some(self.unread_ms(account, partition)? as f64 / tombstone_ms.max(1) as f64)
    }

    /// The time from when the target was last complete until this run, or until the first run of the source backup.
    fn unread_ms(&self, account: &Account, partition: SourcePartition) -> Option<i64> {
        let until_ms = match &self.source.0 {
            Kind::Cluster(_) => self.began_ms,
            Kind::Backup(backup) => backup.account(partition.named(&self.topics)).began_ms?,
        };

        // Version 1 of the file formats stores neither times nor marks.
        let Some(since_ms) = account.complete_ms.or(account.began_ms) else {
            return Some(i64::MAX);
        };

        // A tombstone matters only if an earlier record was read, which it could delete.
        account.mark?;
        Some(until_ms - since_ms)
    }

    /// Whether the source is a backup that may have missed tombstones of this partition.
    pub fn source_may_lack_tombstones(&self, partition: SourcePartition) -> bool {
        match &self.source.0 {
            Kind::Backup(backup) => backup.account(partition.named(&self.topics)).may_lack_tombstones,
            Kind::Cluster(_) => false,
        }
    }

    /// Whether the source is a backup that may have got tombstones at offsets which earlier runs have passed.
    fn follows_repair(&self, partition: SourcePartition) -> bool {
        self.source.admin().is_none() && self.to_read.accounts[&partition].may_lack_tombstones
    }

    /// A backup that was made with a filter or with masked keys lacks keys that were never deleted.
    pub fn source_has_all_keys(&self) -> bool {
        let made_with = self.source.made_with();

        !made_with.has_filters() && !made_with.masks().iter().any(|mask| mask.is_key)
    }

    async fn partitions_at_risk(
        &self,
        foreign: &HashMap<SourcePartition, Ranges>,
    ) -> Result<BTreeSet<SourcePartition>> {
        let mut at_risk = BTreeSet::new();
        let mut at_risk_if_compacted = Vec::new();

        for range in &self.to_read.ranges {
            let partition = range.partition;
            if self.source_may_lack_tombstones(partition) {
                continue;
            }

            // A tombstone may have been between the end of another copy and the start of this range.
            let is_first_run = !self.to_read.resumed.contains(&partition);
            let follows_known_copy = is_first_run && self.to_read.end_of_other_copies(partition) > 0;
            let may_follow_unknown_copy = is_first_run && foreign.contains_key(&partition);
            let account = &self.to_read.accounts[&partition];
            let is_flagged = account.may_lack_tombstones;
            let has_paused = self.unread_ms(account, partition) > Some(0);

            // A filtered backup has no tombstones for the keys that were deleted before it began.
            let follows_older_backup = !self.source_has_all_keys() && has_paused;

            let is_compacted = self.facts[partition.topic].is_compacted();
            let follows_gap = (follows_known_copy || follows_older_backup) && is_compacted == Truth::Yes;
            if is_flagged || may_follow_unknown_copy || follows_gap {
                at_risk.insert(partition);
                continue;
            }

            // Another copy may have brought a key that has come and gone between two runs of the backup.
            let present = self.to_read.present.get(&partition);
            let last_present = present.and_then(|present| present.offsets.iter().last());
            let was_overtaken = last_present.is_some_and(|offsets| offsets.end > range.offsets.start);
            let may_lack_key = was_overtaken && self.source.admin().is_none();

            let may_be_late = match is_compacted {
                Truth::Yes => may_lack_key || self.delay(partition) > Some(1.0),
                Truth::Unknown(()) => may_lack_key || follows_known_copy || has_paused,
                Truth::No => false,
            };
            if may_be_late && !range.offsets.is_empty() {
                at_risk_if_compacted.push(range.clone());
            }
        }

        let expected = at_risk.len() + at_risk_if_compacted.len();
        let mut scan = self.source.scan(&at_risk_if_compacted, &self.topics)?;
        while at_risk.len() < expected
            && let Some(fetched) = scan.next_load().await?
        {
            if fetched.has_holes() {
                at_risk.insert(scan.source_partition(&fetched.partition));
            }
        }
        Ok(at_risk)
    }

    fn act_on(&mut self, partition: SourcePartition, finding: Finding, tell: &dyn Fn(&str)) {
        let name = partition.named(&self.topics);
        let is_far_too_late = self.delay(partition) > Some(TOLERATED_DELAY);
        let follows_repair = self.follows_repair(partition);
        let is_filtered_by_value = self.source.made_with().filters_values();
        let to_read = &mut self.to_read;
        let account = to_read.accounts.entry(partition).or_default();
        let timestamp = account.complete_ms.or(account.began_ms).unwrap_or(self.began_ms);

        match finding {
            Finding::Unknown if follows_repair => to_read.gaps.push(Shortfall::CopiedBeforeRepair(name)),
            Finding::Unknown if account.may_lack_tombstones || is_far_too_late => {
                account.may_lack_tombstones = true;
                to_read.gaps.push(Shortfall::UncheckedTombstones(name));
            }
            Finding::Unknown => {}
            Finding::Nothing => account.may_lack_tombstones = false,
            Finding::InCluster { deleted, restored } => {
                if !restored.is_empty() {
                    tell(&format!(
                        "an earlier run has restored {} that partition {name} had deleted, so the target gets the \
                         tombstones",
                        count(restored.len(), "key")
                    ));
                    let keys = restored;
                    to_read
                        .revived_keys
                        .insert(partition, MissedTombstones { keys, timestamp });
                }

                account.may_lack_tombstones = !deleted.is_empty();
                if let Some(&first_offset) = deleted.first() {
                    let partition = name;
                    let keys = deleted.len();

                    to_read.gaps.push(if is_filtered_by_value {
                        Shortfall::NoLongerSelected {
                            partition,
                            keys,
                            first_offset,
                        }
                    } else {
                        Shortfall::MissedTombstones {
                            partition,
                            keys,
                            first_offset,
                        }
                    });
                }
            }
            Finding::InBackup(keys) => {
                // The flag stays until the last of these tombstones is written.
                account.may_lack_tombstones = !keys.is_empty();
                if keys.is_empty() {
                    return;
                }

                tell(&format!(
                    "the backup gets new tombstones for {} that partition {name} has deleted and compacted away",
                    count(keys.len(), "key")
                ));
                to_read
                    .missed_tombstones
                    .insert(partition, MissedTombstones { keys, timestamp });
            }
        }
    }
}
