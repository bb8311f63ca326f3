//! Ends a run before the first record that is too new, if the next run will have a later bound.
//!
//! A fixed bound is a rule that leaves records out for good. With one such as `1h ago`, they are only not due yet. To pass over
//! them would lose them, or copy them out of their order.

use std::collections::HashMap;

use kt_ops::records::{Cause, Gap};

use crate::accounting::shortfall::Shortfall;
use crate::error::{Result, refused};
use crate::options::Start;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::source::Step;

/// The first record of a partition that is too new.
struct Horizon {
    offset: i64,
    timestamp: i64,
    /// The records after it that are due.
    waiting: u64,
}

impl ReadPlan {
    pub async fn stop_at_horizon(&mut self, tell: &dyn Fn(&str)) -> Result {
        let options = &self.order.options;
        let Some(until) = options.until.filter(|_| self.order.until_moves) else {
            return Ok(());
        };
        let firsts = self
            .source
            .starts(&self.topics, Start::Time(until), &options.selection)
            .await?;
        let mut tails = self.to_read.ranges.clone();
        for tail in &mut tails {
            let first = firsts.get(&tail.partition.named(&self.topics));
            tail.offsets.start = tail.offsets.start.max(first.copied().unwrap_or(0));
        }
        let (mut scan, mut horizons) = (self.source.scan(&tails, &self.topics)?, HashMap::new());
        loop {
            let load = match scan.next().await? {
                Step::Load(load) => load,
                Step::Missing(Gap::Offsets {
                    cause: Cause::Deleted, ..
                })
                | Step::Damaged(_)
                | Step::Changed(_) => continue,
                Step::Missing(gap) => return Err(refused(format!("cannot determine which records are due: {gap}"))),
                Step::End => break,
            };
            let horizon: &mut Option<Horizon> = horizons.entry(scan.own(&load.partition)).or_default();
            load.visit(|record| match horizon {
                Some(horizon) => horizon.waiting += u64::from(record.timestamp < until),
                None if record.timestamp >= until => {
                    *horizon = Some(Horizon {
                        offset: record.offset,
                        timestamp: record.timestamp,
                        waiting: 0,
                    })
                }
                None => {}
            })?;
        }
        for range in &mut self.to_read.ranges {
            let Some(Some(Horizon {
                offset,
                timestamp,
                waiting,
            })) = horizons.remove(&range.partition)
            else {
                continue;
            };
            range.offsets.end = offset;
            let what = format!(
                "{waiting} records of partition {} are due, but wait behind offset {offset}",
                range.partition.named(&self.topics)
            );
            match waiting {
                0 => {}
                _ if timestamp > self.began_ms => self.to_read.gaps.push(Shortfall::BehindFutureRecord {
                    partition: range.partition.named(&self.topics),
                    offset,
                    records: waiting,
                }),
                _ => tell(&format!(
                    "warning: {what}, which is newer; a later run copies them, and so does a fixed --until-time"
                )),
            }
        }
        Ok(())
    }
}
