//! Ends a run of a copy before the first record that is too new, if `--until-time` is relative to the present.
//!
//! A fixed end time skips newer records for good. With an end time such as `1h ago`, a later run has to copy them.
//! Reading past such a record would lose it, or copy it out of order. So each partition stops at its first record that
//! is too new, which is called its *horizon*.
//!
//! For example, the end time is 12:00, and the offsets 7, 8 and 9 have the timestamps 11:58, 12:01 and 11:59. The
//! horizon is offset 8. The record at offset 9 is old enough, but has to wait for a later run.

use std::collections::HashMap;

use kt_records::{Cause, Gap};

use crate::accounting::shortfall::Shortfall;
use crate::error::{Result, refused};
use crate::options::Start;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::SourcePartition;
use crate::transfer::source::Step;

/// The first record of a partition that is too new.
struct Horizon {
    offset: i64,
    timestamp: i64,
    /// How many records after it are old enough to be copied.
    waiting: u64,
}

impl ReadPlan {
    /// Shortens each range to its horizon, and reports the older records that have to wait behind it.
    pub async fn stop_at_horizon(&mut self, tell: &dyn Fn(&str)) -> Result {
        let Some(until) = self.options.moving_until() else {
            return Ok(());
        };
        let horizons = self.find_horizons(until).await?;

        for range in &mut self.to_read.ranges {
            let Some(horizon) = horizons.get(&range.partition) else {
                continue;
            };
            let offset = horizon.offset;
            let waiting = horizon.waiting;

            range.offsets.end = offset;
            if waiting == 0 {
                continue;
            }

            // A record with a timestamp in the future may block the others indefinitely, so they count as missing.
            let partition = range.partition.named(&self.topics);
            let is_in_future = horizon.timestamp > self.began_ms;
            if is_in_future {
                self.to_read.gaps.push(Shortfall::BehindFutureRecord {
                    partition,
                    offset,
                    records: waiting,
                });
            } else {
                let what =
                    format!("{waiting} records of partition {partition} are due, but wait behind offset {offset}");
                tell(&format!(
                    "{what}, which is newer; a later run copies them, and so does a fixed --until-time"
                ));
            }
        }
        Ok(())
    }

    /// Reads the newest records of each range. A partition without a record that is too new has no horizon.
    async fn find_horizons(&self, until: i64) -> Result<HashMap<SourcePartition, Horizon>> {
        // A lookup by timestamp saves reading the records that are certainly older than the end time.
        let selection = &self.options.selection;
        let starts = self.source.starts(&self.topics, Start::Time(until), selection).await?;

        let mut newest_ranges = self.to_read.ranges.clone();
        for range in &mut newest_ranges {
            let start = starts.get(&range.partition.named(&self.topics));
            range.offsets.start = range.offsets.start.max(start.copied().unwrap_or(0));
        }

        let mut scan = self.source.scan(&newest_ranges, &self.topics)?;
        let mut horizons = HashMap::new();
        loop {
            let fetched = match scan.next().await? {
                Step::FetchedBatches(fetched) => fetched,
                // Deleted and damaged records cannot be copied, so they cannot be a horizon either.
                Step::Missing(Gap::Offsets {
                    cause: Cause::Deleted, ..
                })
                | Step::Damaged(_)
                | Step::Changed(_) => continue,
                // Any other gap may hide a record that is too new.
                Step::Missing(gap) => return Err(refused(format!("cannot determine which records are due: {gap}"))),
                Step::End => return Ok(horizons),
            };

            let partition = scan.source_partition(&fetched.partition);
            let mut horizon: Option<Horizon> = horizons.remove(&partition);
            fetched.visit(|record| {
                let is_old_enough = record.timestamp < until;
                match &mut horizon {
                    Some(horizon) if is_old_enough => horizon.waiting += 1,
                    None if !is_old_enough => {
                        horizon = Some(Horizon {
                            offset: record.offset,
                            timestamp: record.timestamp,
                            waiting: 0,
                        });
                    }
                    Some(_) | None => {}
                }
            })?;

            if let Some(horizon) = horizon {
                horizons.insert(partition, horizon);
            }
        }
    }
}
