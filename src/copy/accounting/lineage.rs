//! Finds out whether logs are still those that an earlier run has read or written.
//!
//! The end of a log does not tell: one that was truncated, or created again before Kafka 2.8, may have grown since.

use std::collections::HashMap;

use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_ops::records::{Cause, Gap};

use crate::accounting::account::{Account, Epoch, Mark};
use crate::error::{Error, Result, refused};
use crate::inventory::Topic;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Kind, Source, Step};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lineage {
    /// Before this offset, the log is the one that was read.
    SameBefore(i64),
    /// It has another record where one was read, and nothing tells since when.
    Other,
    /// The record by which it was known is gone, for example by retention.
    Unknown,
}

pub(crate) type Lineages = HashMap<SourcePartition, Lineage>;

/// Has an answer for each of `accounts`. `topics` are as `source` has them now.
pub(crate) async fn trace(
    source: &Source,
    topics: &[Topic],
    accounts: &[(SourcePartition, Account)],
) -> Result<Lineages> {
    let marks = accounts.iter().filter_map(|(own, account)| Some((*own, account.mark?)));
    let matches = find_marks(source, topics, marks.collect()).await?;
    let mut questions = HashMap::new();
    // Without an id, the epochs may be those of another topic.
    for (own, account) in accounts.iter().filter(|(own, _)| !topics[own.topic].id.is_nil()) {
        let question = Question {
            epochs: account.epochs.clone(),
            has_diverged: matches.get(own) == Some(&false),
        };
        questions.insert(own.named(topics), question);
    }
    let ends = match &source.0 {
        Kind::Cluster(cluster) => common_ends(&cluster.admin, questions).await?,
        Kind::Backup(_) => HashMap::new(),
    };
    let mut lineages = Lineages::new();
    for (own, account) in accounts {
        let lineage = match (ends.get(&own.named(topics)), matches.get(own)) {
            (Some(Some(end)), Some(false)) if account.mark.is_some_and(|mark| mark.offset < *end) => Lineage::Other,
            (Some(Some(end)), _) => Lineage::SameBefore(*end),
            (_, Some(true)) => Lineage::SameBefore(i64::MAX),
            (Some(None), _) | (None, Some(false)) => Lineage::Other,
            (None, None) => Lineage::Unknown,
        };
        lineages.insert(*own, lineage);
    }
    Ok(lineages)
}

/// For each mark at whose offset there is a record, whether it is that one.
async fn find_marks(
    source: &Source,
    topics: &[Topic],
    marks: HashMap<SourcePartition, Mark>,
) -> Result<HashMap<SourcePartition, bool>> {
    let mut ranges = Vec::new();
    for (partition, mark) in &marks {
        if partition.offsets(topics).contains(&mark.offset) {
            ranges.push(OffsetRange {
                partition: *partition,
                offsets: mark.offset..mark.offset + 1,
            });
        }
    }
    let mut matches = HashMap::new();
    let mut scan = source.scan(&ranges, topics)?;
    loop {
        let load = match scan.next().await {
            Ok(Step::Load(load)) => load,
            Ok(Step::Missing(
                gap @ Gap::Offsets {
                    cause: Cause::Recreated,
                    ..
                },
            )) => return Err(refused(gap.to_string())),
            Ok(Step::Missing(_) | Step::Damaged(_) | Step::Changed(_)) => continue,
            Ok(Step::End) => return Ok(matches),
            // Whoever may write to a target need not be allowed to read it.
            Err(Error::Kafka(e)) if e.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED => return Ok(matches),
            Err(e) => return Err(e),
        };
        let own = scan.own(&load.partition);
        load.visit(|record| {
            matches.insert(own, marks[&own].is(record));
        })?;
    }
}

struct Question {
    epochs: Vec<Epoch>,
    has_diverged: bool,
}

/// Where each log parts from what was read, as a replica finds that out (KIP-279). `None` if that is before all epochs
/// that are remembered. A leader that does not tell has no entry.
async fn common_ends(
    admin: &Admin,
    mut open: HashMap<TopicPartition, Question>,
) -> Result<HashMap<TopicPartition, Option<i64>>> {
    let mut ends = HashMap::new();
    loop {
        let last = |(tp, question): (&TopicPartition, &Question)| Some((tp.clone(), question.epochs.last()?.number));
        let asked = Vec::from_iter(open.iter().filter_map(last));
        if asked.is_empty() {
            return Ok(ends);
        }
        for (partition, answer) in admin.epoch_ends(&asked).await {
            let Some(mut question) = open.remove(&partition) else {
                continue;
            };
            let Some(own) = question.epochs.pop() else { continue };
            let theirs = match answer {
                Ok(Some(theirs)) => theirs,
                Err(e) if e.is_retriable() => return Err(e.into()),
                Ok(None) | Err(_) => continue,
            };
            // A replica that has copied a compacted log may lack an epoch without any truncation.
            if theirs.epoch == own.number || (theirs.offset >= own.end && !question.has_diverged) {
                let is_last = !ends.contains_key(&partition);
                ends.insert(
                    partition,
                    Some(if is_last {
                        theirs.offset
                    } else {
                        theirs.offset.min(own.end)
                    }),
                );
            } else {
                question.epochs.retain(|epoch| epoch.number <= theirs.epoch);
                question.has_diverged = true;
                ends.insert(partition.clone(), None);
                open.insert(partition, question);
            }
        }
    }
}
