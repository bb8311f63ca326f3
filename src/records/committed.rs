//! Starts a range at the offsets that a group has committed. The reader neither joins that group nor commits.

use std::collections::{BTreeSet, HashMap};

use kt_client::admin::{Admin, IsolationLevel};
use kt_client::consumer::Start;
use kt_client::{ApiError, wording};
use kt_common::words::shell_word;
use kt_formats::{TopicPartition, boxed};

use super::{Gap, Partitions, Range, Span};

type Commits = HashMap<TopicPartition, i64>;

/// The part of a range that a group has not consumed yet.
#[derive(Debug)]
pub struct Unconsumed {
    pub spans: Vec<Span>,
    pub gaps: Vec<Gap>,
    /// The partitions with records in which the group has no committed offset.
    pub without_commit: Vec<TopicPartition>,
    /// Whether these start at their ends, as `auto.offset.reset=latest` says, and not at their oldest records.
    pub resets_to_latest: bool,
}

/// Like [`Range::spans`], but no span starts before the group's committed offset.
///
/// # Errors
/// The group has no offsets for any of the topics, or one lies beyond the end of its log.
#[boxed]
pub async fn spans(range: Range, partitions: &mut Partitions, group: &str) -> Result<Unconsumed, ApiError> {
    let admin = partitions.admin().clone();
    let with_ends = Range {
        stop_at_end: true,
        ..range
    };

    let (found, commits) = tokio::join!(with_ends.spans(partitions), fetch_commits(&admin, group));
    let (mut spans, mut gaps) = found?;
    let commits = commits?;

    ensure_consumes(group, &commits, partitions)?;
    ensure_within_logs(group, &commits, &spans, partitions).await?;

    let reset = partitions.props().get("auto.offset.reset");
    let resets_to_latest = reset.is_some_and(|reset| reset.eq_ignore_ascii_case("latest"));

    if !range.stop_at_end {
        let reset = if resets_to_latest {
            Start::Latest
        } else {
            Start::Earliest
        };
        let start = |partition: &TopicPartition| commits.get(partition).map_or(reset, |commit| Start::Offset(*commit));

        partitions.follow_when_available(&std::mem::take(&mut gaps), start);
    }

    let mut without_commit = Vec::new();
    for span in &mut spans {
        let end = span.end.unwrap_or(span.start);

        match commits.get(&span.partition) {
            Some(&commit) if range.times.from.is_some() => span.start = span.start.max(commit),
            // If retention has overtaken the group, the consumer reports the deleted offsets.
            Some(&commit) => span.start = commit,
            None if span.start < end => {
                without_commit.push(span.partition.clone());
                if resets_to_latest {
                    span.start = end;
                }
            }
            None => {}
        }
        span.end = range.stop_at_end.then_some(end.max(span.start));

        // A group with read_uncommitted may be past the start of an open transaction.
        if let Some(hidden) = partitions.open_transactions.get_mut(&span.partition) {
            hidden.start = hidden.start.max(span.start);
        }
    }
    partitions.open_transactions.retain(|_, hidden| !hidden.is_empty());

    Ok(Unconsumed {
        spans,
        gaps,
        without_commit,
        resets_to_latest,
    })
}

/// The coordinator leaves out the topics that the user may not describe.
async fn fetch_commits(admin: &Admin, group: &str) -> Result<Commits, ApiError> {
    let require_stable = false;
    let listed = admin
        .list_group_offsets(&[(group.to_owned(), None)], require_stable)
        .await;

    let mut commits = Commits::new();
    for (_, offsets) in listed {
        for (partition, commit) in offsets? {
            if let Some(commit) = commit {
                commits.insert(partition, commit.offset);
            }
        }
    }
    Ok(commits)
}

/// A slip in the group's name would otherwise print the whole topic as its backlog.
fn ensure_consumes(group: &str, commits: &Commits, partitions: &Partitions) -> Result<(), ApiError> {
    let consumed: BTreeSet<&str> = commits.keys().map(|partition| &*partition.topic).collect();
    let wanted: Vec<String> = partitions.topic_names().map(str::to_owned).collect();

    if wanted.is_empty() || wanted.iter().any(|topic| consumed.contains(topic.as_str())) {
        return Ok(());
    }

    if consumed.is_empty() {
        return Err(ApiError::kafka(format!(
            "group '{group}' does not exist, or has no committed offsets; 'kt groups list' shows the groups"
        )));
    }

    let consumed: Vec<String> = consumed.into_iter().map(str::to_owned).collect();
    Err(ApiError::kafka(format!(
        "group '{group}' has no committed offsets for {}, only for {}",
        wording::brief(&wanted),
        wording::brief(&consumed)
    )))
}

/// A live group may have committed after the ends were looked up, so those of the partitions in doubt are looked up again.
async fn ensure_within_logs(
    group: &str,
    commits: &Commits,
    spans: &[Span],
    partitions: &Partitions,
) -> Result<(), ApiError> {
    let in_doubt: Vec<TopicPartition> = spans
        .iter()
        .filter(|span| commits.get(&span.partition).copied() > span.end)
        .map(|span| span.partition.clone())
        .collect();
    if in_doubt.is_empty() {
        return Ok(());
    }

    let ends = partitions
        .current_ends(in_doubt, IsolationLevel::ReadUncommitted)
        .await?;

    for (partition, end) in ends {
        let commit = commits[&partition];

        if commit > end {
            return Err(ApiError::kafka(format!(
                "group '{group}' has committed offset {commit} of {partition}, but that log ends at {end}; see 'kt \
                 groups explain {}'",
                shell_word(group)
            )));
        }
    }
    Ok(())
}
