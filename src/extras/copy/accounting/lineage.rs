//! Checks whether a log is still the log that an earlier run has read or written.
//!
//! The end offset cannot show that: a log that was truncated, or recreated before Kafka 2.8 introduced topic ids, may
//! have grown again since. So the check uses two other pieces of evidence from the [`Account`], which is what the
//! earlier run has stored about the partition:
//!
//! - The mark is a record that must still be at its offset, unless it has been deleted.
//! - The leader epochs locate a truncation, in the same way as a follower replica does.
//!
//! For example, a run has read up to offset 100 in epoch 3. If the leader now reports that epoch 3 ends at 80, the log
//! was truncated there, and the result is `SameBefore(80)`.

use std::collections::HashMap;

use kt_client::admin::Admin;
use kt_client::consumer::mark::{Mark, Verdict};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_records::{Cause, Gap};

use crate::accounting::account::{Account, Epoch};
use crate::error::{Result, refused};
use crate::inventory::Topic;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Cluster, Kind, Source};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lineage {
    /// Before this offset, the log is the one that was read. `i64::MAX` means that no limit is known.
    SameBefore(i64),
    /// This is another log: it has other records than were read, and the point of divergence is unknown.
    Other,
    /// There is no evidence either way, for example because retention has deleted the marked record.
    Unknown,
}

pub(crate) type Lineages = HashMap<SourcePartition, Lineage>;

/// Returns a lineage for each of `accounts`. `topics` are the topics as `source` has them now.
pub(crate) async fn trace(
    source: &Source,
    topics: &[Topic],
    accounts: &[(SourcePartition, Account)],
) -> Result<Lineages> {
    let mut marks = HashMap::new();
    for (partition, account) in accounts {
        if let Some(mark) = account.mark
            && partition.offsets(topics).contains(&mark.offset)
        {
            marks.insert(*partition, mark);
        }
    }
    let verdicts = match &source.0 {
        Kind::Cluster(cluster) => check_marks_in_cluster(cluster, topics, &marks).await?,
        Kind::Backup(_) => check_marks_in_backup(source, topics, &marks).await?,
    };

    let mut searches = HashMap::new();
    for (partition, account) in accounts {
        // Without a topic id, the leader's epochs may be those of a recreated topic.
        if topics[partition.topic].id.is_nil() {
            continue;
        }

        let search = EpochSearch {
            epochs: account.epochs.clone(),
            is_at_newest_epoch: true,
            has_diverged: verdicts.get(&partition.named(topics)) == Some(&Verdict::OtherRecord),
        };
        searches.insert(partition.named(topics), search);
    }
    let divergences = match &source.0 {
        Kind::Cluster(cluster) => find_divergences(&cluster.admin, searches).await?,
        Kind::Backup(_) => HashMap::new(),
    };

    let mut lineages = Lineages::new();
    for (partition, account) in accounts {
        let name = partition.named(topics);
        let divergence = divergences.get(&name).copied();
        let verdict = verdicts.get(&name).copied().unwrap_or(Verdict::Inconclusive);
        lineages.insert(*partition, weigh_evidence(account, divergence, verdict));
    }
    Ok(lineages)
}

/// Combines what the epochs and the mark show. `divergence` is `None` if the epochs could not be checked.
fn weigh_evidence(account: &Account, divergence: Option<Divergence>, verdict: Verdict) -> Lineage {
    if let Some(Divergence::At(end)) = divergence {
        // The epochs claim that the log is unchanged before `end`. Another record at the mark can disprove that.
        let is_mark_before_end = account.mark.is_some_and(|mark| mark.offset < end);
        if is_mark_before_end && verdict == Verdict::OtherRecord {
            return Lineage::Other;
        }
        return Lineage::SameBefore(end);
    }

    let differs_in_all_epochs = matches!(divergence, Some(Divergence::BeforeKnownEpochs));
    match verdict {
        Verdict::SameRecord => Lineage::SameBefore(i64::MAX),
        Verdict::OtherRecord => Lineage::Other,
        Verdict::Inconclusive if differs_in_all_epochs => Lineage::Other,
        Verdict::Inconclusive => Lineage::Unknown,
    }
}

/// A partition has no verdict if it has nothing at the offset of its mark, or if it cannot be read.
async fn check_marks_in_cluster(
    cluster: &Cluster,
    topics: &[Topic],
    marks: &HashMap<SourcePartition, Mark>,
) -> Result<HashMap<TopicPartition, Verdict>> {
    let marks = marks
        .iter()
        .map(|(partition, mark)| (partition.named(topics), *mark))
        .collect();

    let checked = match cluster.check_marks(&marks, topics).await {
        // A user with Write permission on a target may lack Read permission.
        Err(e) if e.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED => return Ok(HashMap::new()),
        checked => checked?,
    };

    for gap in checked.gaps {
        if let Gap::Offsets {
            cause: Cause::Recreated,
            ..
        } = gap
        {
            return Err(refused(gap.to_string()));
        }
    }
    Ok(checked.verdicts)
}

async fn check_marks_in_backup(
    backup: &Source,
    topics: &[Topic],
    marks: &HashMap<SourcePartition, Mark>,
) -> Result<HashMap<TopicPartition, Verdict>> {
    let ranges: Vec<_> = marks
        .iter()
        .map(|(partition, mark)| OffsetRange {
            partition: *partition,
            offsets: mark.offset..mark.offset + 1,
        })
        .collect();

    let mut verdicts = HashMap::new();
    let mut scan = backup.scan(&ranges, topics)?;
    while let Some(fetched) = scan.next_load().await? {
        let mark = marks[&scan.source_partition(&fetched.partition)];
        verdicts.insert(fetched.partition, mark.compare(&fetched.batches.concat()));
    }
    Ok(verdicts)
}

/// The state of the search for the offset at which a log diverges from what was read.
struct EpochSearch {
    /// The epochs of the account that are left to check. The newest is checked first.
    epochs: Vec<Epoch>,
    /// Whether the epoch to check next is the newest one of the account.
    is_at_newest_epoch: bool,
    /// Whether the log is already known to differ, from its mark or from a newer epoch.
    has_diverged: bool,
}

#[derive(Clone, Copy)]
enum Divergence {
    /// The epochs agree up to this offset.
    At(i64),
    /// The log differs in all epochs that the account remembers.
    BeforeKnownEpochs,
}

/// Finds where each log diverges from what was read, as a follower replica does (KIP-279): it requests the end offset
/// of the newest epoch, and goes back until the leader knows the same epoch. A partition has no entry if its leader
/// does not report epochs.
async fn find_divergences(
    admin: &Admin,
    mut searches: HashMap<TopicPartition, EpochSearch>,
) -> Result<HashMap<TopicPartition, Divergence>> {
    let mut divergences = HashMap::new();
    loop {
        let requests: Vec<_> = searches
            .iter()
            .filter_map(|(partition, search)| Some((partition.clone(), search.epochs.last()?.number)))
            .collect();
        if requests.is_empty() {
            return Ok(divergences);
        }

        for (partition, response) in admin.epoch_ends(&requests).await {
            let Some(mut search) = searches.remove(&partition) else {
                continue;
            };
            let Some(read_epoch) = search.epochs.pop() else {
                continue;
            };

            // The response has the leader's newest epoch up to the requested one, with its end offset. Without such a
            // response, the search of this partition ends, because it is not put back into `searches`.
            let leader_end = match response {
                Ok(Some(leader_end)) => leader_end,
                Err(e) if e.is_retriable() => return Err(e.into()),
                Ok(None) | Err(_) => continue,
            };

            // A leader that has replicated a compacted log may lack an epoch, although nothing was truncated.
            let only_lacks_epoch = leader_end.offset >= read_epoch.end && !search.has_diverged;
            if leader_end.epoch == read_epoch.number || only_lacks_epoch {
                // The newest epoch may have grown since it was read. An older epoch agrees only as far as it was read.
                let end = if search.is_at_newest_epoch {
                    leader_end.offset
                } else {
                    leader_end.offset.min(read_epoch.end)
                };
                divergences.insert(partition, Divergence::At(end));
            } else {
                search.epochs.retain(|epoch| epoch.number <= leader_end.epoch);
                search.is_at_newest_epoch = false;
                search.has_diverged = true;

                // This result stands unless an older epoch agrees in a later round.
                divergences.insert(partition.clone(), Divergence::BeforeKnownEpochs);
                searches.insert(partition, search);
            }
        }
    }
}
