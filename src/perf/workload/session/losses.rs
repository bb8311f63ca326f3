//! Counts the acknowledged records that are not in the partitions at the end of a test.
//!
//! What the groups have received does not tell: a truncation removes records that they have already read, and retention
//! removes some that they have not. So unless all counts agree, the partitions are read once more. Retention and
//! compaction leave offsets without records, whereas a truncation gives its offsets to later records.

use kt_client::ApiError;
use kt_client::consumer::{Assignment, Cause, Consumer, Event, Gap, Settings, Start};
use kt_formats::TopicPartition;

use super::{STALL_TIMEOUT, Session};
use crate::member::Slice;
use crate::workload::audit::{AUDIT_BYTES, Arrival, Audit};
use crate::workload::resources::Resources;
use crate::{Error, Result, display};

/// What the partitions have between the start and the end of the test.
#[derive(Debug, Default)]
struct Census {
    offsets: u64,
    /// The test's records, each only once.
    distinct: u64,
    duplicates: u64,
    foreign: u64,
}

impl Census {
    fn offsets_without_record(&self) -> u64 {
        self.offsets
            .saturating_sub(self.distinct + self.duplicates + self.foreign)
    }

    fn lost(&self, acknowledged: u64) -> Option<u64> {
        let absent = acknowledged.saturating_sub(self.distinct);

        match absent.saturating_sub(self.offsets_without_record()) {
            // The removed offsets may as well have been those of other producers.
            0 if absent > 0 && self.foreign > 0 => None,
            lost => Some(lost),
        }
    }
}

impl Session<'_> {
    /// Returns `None` if the number is unknown.
    pub(super) async fn count_lost(&mut self, resources: &Resources) -> Option<u64> {
        let ends = self.end_offsets(resources).await?;
        let acknowledged = self.meter.lock().outcomes.acknowledged;

        let ranges = self.starts.iter().flatten().zip(ends.iter().flatten());
        let offsets = ranges.map(|(start, end)| (end - start).max(0).unsigned_abs()).sum();

        let has_only_acknowledged = !resources.is_shared() && self.groups.arrivals().duplicated == 0;
        if has_only_acknowledged && offsets == acknowledged && self.groups.arrivals().received == self.expected() {
            return Some(0);
        }

        self.begin_phase("counting the stored records");
        let mut census = Census {
            offsets,
            ..Census::default()
        };
        for (index, topic) in resources.topics.iter().enumerate() {
            let assignments = assignments(topic, &self.starts[index], &ends[index]);

            if let Err(e) = self.read_again(assignments, &mut census).await {
                self.host.tell(&format!("cannot count the records of {topic}: {e}"));
                return None;
            }
        }

        if census.distinct < acknowledged && census.offsets_without_record() > 0 {
            let removed = display::records(census.offsets_without_record());
            self.host.tell(&format!(
                "retention or compaction has removed up to {removed}, which do not count as lost"
            ));
        }
        census.lost(acknowledged)
    }

    async fn read_again(&mut self, assignments: Vec<Assignment>, census: &mut Census) -> Result {
        if assignments.is_empty() {
            return Ok(());
        }

        let test = self.test;
        let mut audit = Audit::new(
            test.workload.layout.partitions,
            test.workload.layout.producers,
            AUDIT_BYTES,
        );
        let mut consumer = self.follow(assignments).map_err(Error::Client)?;

        loop {
            let Some(event) = self.unless_stalled(consumer.next()).await else {
                return Err(Error::failed("the cluster does not respond"));
            };
            let chunk = match event.map_err(Error::Client)? {
                Event::Records(chunk) => chunk,
                Event::Gap(Gap::Offsets {
                    cause: Cause::Deleted, ..
                }) => continue,
                Event::Gap(gap) => return Err(Error::failed(gap.to_string())),
                Event::Recreated(change) | Event::Deleted(change) => return Err(Error::failed(change.to_string())),
                Event::Assigned(_) | Event::NewPartition(_) | Event::NewTopic(_) => continue,
                Event::End => return Ok(()),
            };

            audit.read(&Slice::of(&chunk), &test.shape, |arrival, _| match arrival {
                Arrival::InOrder | Arrival::Reordered => census.distinct += 1,
                Arrival::Duplicated | Arrival::Redelivered => census.duplicates += 1,
                Arrival::Foreign => census.foreign += 1,
            })?;
            self.show_progress(&format!("{} to go", display::records(census.offsets_without_record())));
        }
    }

    fn follow(&self, assignments: Vec<Assignment>) -> Result<Consumer, ApiError> {
        let mut props = self.test.props.consumer.clone();
        props.set("isolation.level", "read_uncommitted");
        props.set("auto.offset.reset", "earliest");
        props.set("allow.auto.create.topics", "false");
        props.remove("group.id");

        Consumer::of_range(Settings::new(&props), assignments, &[], STALL_TIMEOUT)
    }
}

fn assignments(topic: &str, starts: &[i64], ends: &[i64]) -> Vec<Assignment> {
    let mut assignments = Vec::new();

    for (number, (&start, &end)) in (0..).zip(starts.iter().zip(ends)) {
        if start < end {
            assignments.push(Assignment {
                partition: TopicPartition::new(topic, number),
                start: Start::Offset(start),
                end: Some(end),
            });
        }
    }
    assignments
}
