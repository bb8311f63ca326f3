//! `--group` with `--stop-at-end`: what a member has left to read of the records that existed at its start.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use kt_client::ConnectConfig;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consumer::{Assignment, Chunk, Start};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_frame::{CliError, CliResult};
use kt_records::{Cause, Gap, Span};

pub(super) struct Backlog {
    offsets: HashMap<TopicPartition, Range<i64>>,
    assigned: HashSet<TopicPartition>,
    /// The assigned partitions that have not reached their ends.
    pub left: HashSet<TopicPartition>,
}

impl Backlog {
    pub fn new(spans: Vec<Span>) -> Self {
        let offsets = spans
            .into_iter()
            .map(|span| (span.partition, span.start..span.end.unwrap_or(span.start)));

        Self {
            offsets: offsets.collect(),
            assigned: HashSet::new(),
            left: HashSet::new(),
        }
    }

    pub fn assign(&mut self, assignments: &[Assignment]) {
        let has_records = |assigned: &&Assignment| match (self.offsets.get(&assigned.partition), assigned.start) {
            (None, _) | (_, Start::Latest) => false,
            (Some(offsets), Start::Earliest) => !offsets.is_empty(),
            (Some(offsets), Start::Offset(offset)) => offset.max(offsets.start) < offsets.end,
        };

        self.left = assignments
            .iter()
            .filter(has_records)
            .map(|assigned| assigned.partition.clone())
            .collect();
        self.assigned = assignments.iter().map(|assigned| assigned.partition.clone()).collect();
    }

    /// Fails if the group has committed an offset that a log does not reach, as after a truncation. Such a partition
    /// would count as drained, although the group may have read none of its records.
    #[boxed]
    pub async fn check_commits(&self, props: &Properties, assignments: &[Assignment]) -> CliResult {
        let mut commits = HashMap::new();
        for assigned in assignments {
            if let Some(offsets) = self.offsets.get(&assigned.partition)
                && let Start::Offset(commit) = assigned.start
                && commit > offsets.end
            {
                commits.insert(assigned.partition.clone(), commit);
            }
        }
        if commits.is_empty() {
            return Ok(());
        }

        // Another member may have read records that are newer than the backlog.
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
        let specs: Vec<_> = commits
            .keys()
            .map(|partition| (partition.clone(), OffsetSpec::Latest))
            .collect();

        for (partition, end) in admin.list_offsets(&specs, IsolationLevel::ReadUncommitted).await {
            let commit = commits[&partition];
            let end = end?.offset;

            if commit > end {
                return Err(CliError::failed(format!(
                    "the group has committed offset {commit} of {partition}, but that log ends at {end}; choose where it \
                     resumes with 'kt groups reset'"
                )));
            }
        }
        Ok(())
    }

    /// The gaps of the partitions in which retention has deleted every record after the group's commit.
    pub fn emptied(&self, assignments: &[Assignment]) -> Vec<Gap> {
        let gap = |assigned: &Assignment| match (self.offsets.get(&assigned.partition)?, assigned.start) {
            (log, Start::Offset(commit)) if log.is_empty() && commit < log.start => Some(Gap::Offsets {
                partition: assigned.partition.clone(),
                offsets: commit..log.start,
                cause: Cause::Deleted,
            }),
            _ => None,
        };

        assignments.iter().filter_map(gap).collect()
    }

    /// Notes that everything before an offset has been read or skipped.
    pub fn reach(&mut self, partition: &TopicPartition, offset: i64) {
        if self.offsets.get(partition).is_none_or(|offsets| offset >= offsets.end) {
            self.left.remove(partition);
        }
    }

    /// Cuts newer records off a chunk. Returns false if it has only such.
    pub fn admit(&mut self, chunk: &mut Chunk) -> bool {
        let end = self.offsets.get(chunk.partition()).map_or(0, |offsets| offsets.end);
        self.reach(chunk.partition(), chunk.offsets().end);

        chunk.end_at(end);
        chunk.offsets().start < end
    }

    pub fn is_drained(&self) -> bool {
        self.offsets.is_empty() || (!self.assigned.is_empty() && self.left.is_empty())
    }

    /// How many partitions other members have.
    pub fn of_others(&self) -> usize {
        self.offsets
            .keys()
            .filter(|partition| !self.assigned.contains(partition))
            .count()
    }
}
