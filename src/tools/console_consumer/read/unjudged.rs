//! Keeps a group from committing records for as long as none of them could be decoded, or judged by the key, a filter
//! or `--jq`.

use std::collections::HashMap;
use std::ops::ControlFlow;

use kt_client::consumer::Consumer;
use kt_common::harm::{Harm, HarmId};
use kt_formats::TopicPartition;
use kt_records::{Event, Range, Reader, Record};

use super::{End, PrintError, Session, failed};

/// What has become of the records with a value so far.
#[derive(Debug, Default)]
pub(super) struct Decoding {
    has_worked: bool,
    has_failed: bool,
}

impl Decoding {
    pub fn note(&mut self, record: &Record<'_>, printed: &Result<bool, PrintError>) {
        match printed {
            Err(PrintError::Data(_)) => self.has_failed = true,
            _ => self.has_worked |= record.received.value.is_some(),
        }
    }
}

/// The positions that a member has reached, but may not commit yet.
#[derive(Debug, Default)]
pub(super) struct HeldPositions(HashMap<TopicPartition, i64>);

impl HeldPositions {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn hold(&mut self, partition: &TopicPartition, offset: i64) {
        self.0.insert(partition.clone(), offset);
    }

    /// For a partition whose position has moved on.
    pub fn forget(&mut self, partition: &TopicPartition) {
        self.0.remove(partition);
    }

    /// After a rebalance, the member reads its partitions again from the positions that it has not held.
    pub fn forget_all(&mut self) {
        self.0.clear();
    }

    pub fn release(&mut self, consumer: &Consumer) {
        let Some(turn) = consumer.turn() else { return };

        for (partition, offset) in self.0.drain() {
            turn.set_position(&partition, offset);
        }
    }
}

impl Session<'_> {
    pub(super) fn may_commit(&self) -> bool {
        self.ensure_judged().is_ok() && (self.accepts_unjudged || self.harm_of_commit().is_none())
    }

    fn harm_of_commit(&self) -> Option<Harm> {
        // Kafka's script commits what it skips. With `-n 1`, the user steps over one bad record.
        let is_deliberate = !self.source.reading.behavior.commits_exactly || self.max == Some(1);

        if self.decoding.has_failed && !self.decoding.has_worked && !is_deliberate {
            return Some(Harm::new(
                HarmId::UNMATCHED_GUARD,
                "no record could be decoded, so the group would skip all of them",
                "correct the format or the schema",
            ));
        }
        self.printer.unmatched_field()
    }

    /// Fails a run that would end with its positions held, unless the user lets it commit.
    pub(super) async fn settle_held_positions(&mut self, consumer: &Consumer, end: End) -> End {
        // `check_completeness` reports what could not be judged at all.
        let has_ended_well = matches!(end, End::Done | End::TimedOut) && self.ensure_judged().is_ok();
        if self.held_positions.is_empty() || !has_ended_well {
            return end;
        }

        if let Err(end) = self.look_for_filtered_fields().await {
            return end;
        }
        if let Some(harm) = self.harm_of_commit()
            && let Err(refused) = self.ui.consent().permit(harm)
        {
            // Stderr may be closed.
            let _ = self.ui.print_err("the group commits none of these records");
            return End::Fatal(refused.into());
        }

        self.held_positions.release(consumer);
        end
    }

    /// The few new records of a repeated job may well lack an optional field. So this shows the filters the topics'
    /// other records, until each has found its field.
    async fn look_for_filtered_fields(&self) -> Result<(), End> {
        let is_unmatched = || self.printer.unmatched_field().is_some();
        if !is_unmatched() {
            return Ok(());
        }

        let topics = self.source.topics().map_err(failed)?;
        let partitions = self.source.partitions(&topics).await.map_err(failed)?;
        let mut reader = Reader::range(partitions, Range::ALL).await.map_err(failed)?;

        while is_unmatched() {
            match reader.next().await.map_err(failed)? {
                Event::Records(chunk) => {
                    let visited = chunk.visit(&mut |record| {
                        self.printer.look_for_fields(record);
                        ControlFlow::Continue(())
                    });
                    visited.map_err(failed)?;
                }
                Event::Missing(_) => {}
                Event::End => break,
            }
        }
        Ok(())
    }
}
