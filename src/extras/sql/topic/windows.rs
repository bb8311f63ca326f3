//! Puts rows into their windows. Whether a record is late depends only on the records before it in its partition, so a
//! query, a job and its replay agree.

use std::collections::BTreeMap;
use std::sync::Arc;

use datafusion::arrow::array::{ArrayRef, AsArray, TimestampMillisecondArray, UInt32Array};
use datafusion::arrow::compute::take;
use datafusion::arrow::datatypes::TimestampMillisecondType;

use super::layout::Source;
use crate::decode::Decoding;
use crate::error::Result;
use crate::run::LeftOut;
use crate::syntax::query::Window;
use crate::types::UTC;

/// A record that is further ahead of the clock closes no window.
const CLOCK_SKEW_MS: i64 = 60_000;

#[derive(Debug)]
pub struct Windowing {
    /// Without a grace period, no record is late.
    window: Window,
    /// The latest time in each partition.
    pub times: BTreeMap<i32, i64>,
    /// The windows that close up to this time are forgotten, and so closed for all partitions.
    pub forgotten: Option<i64>,
}

impl Windowing {
    pub fn new(window: Window) -> Self {
        Self {
            window,
            times: BTreeMap::new(),
            forgotten: None,
        }
    }

    /// Whether the window with this end is closed at a time.
    pub fn is_closed(&self, end: i64, time: Option<i64>) -> bool {
        self.window
            .grace_ms
            .is_some_and(|grace| Some(end.saturating_add(grace)) <= time)
    }

    /// Gives each record a row in each of its open windows. Returns the columns, and the record of each row.
    pub fn assign(
        &mut self,
        of: &Decoding,
        partition: i32,
        times: &ArrayRef,
        columns: &[ArrayRef],
    ) -> Result<(Vec<ArrayRef>, UInt32Array)> {
        let (size, step) = (self.window.size_ms, self.window.step_ms());
        let future = chrono::Utc::now().timestamp_millis() + CLOCK_SKEW_MS;
        let (mut places, mut starts, mut late) = (Vec::new(), Vec::new(), 0);
        let mut reached = self.times.get(&partition).copied().max(self.forgotten);
        for (place, time) in (0_u32..).zip(times.as_primitive::<TimestampMillisecondType>()) {
            match time {
                None if self.window.grace_ms.is_some() => late += 1,
                None => starts.push(None),
                Some(time) => {
                    let into_last = time.rem_euclid(step);
                    let mut is_late = false;
                    for back in (0..=(size - 1 - into_last) / step).rev() {
                        let start = time.saturating_sub(into_last + back * step);
                        match self.is_closed(start.saturating_add(size), reached) {
                            true => is_late = true,
                            false => starts.push(Some(start)),
                        }
                    }
                    late += usize::from(is_late);
                    reached = reached.max((time < future).then_some(time));
                }
            }
            places.resize(starts.len(), place);
        }
        self.times.extend(reached.map(|time| (partition, time)));
        if late > 0 {
            of.run.warn("late", || {
                "skipping records without a time, or whose window has closed; a GRACE PERIOD keeps it open".to_owned()
            });
            of.run.leave_out(LeftOut::Late, late);
        }
        let places = UInt32Array::from(places);
        let bounds = |after: i64| -> ArrayRef {
            let all = starts
                .iter()
                .map(|start| start.map(|start| start.saturating_add(after)));
            Arc::new(TimestampMillisecondArray::from_iter(all).with_timezone(UTC))
        };
        let columns = columns.iter().zip(&of.sources).map(|(column, source)| match source {
            Source::WindowStart => Ok(bounds(0)),
            Source::WindowEnd => Ok(bounds(size)),
            _ => Ok(take(column, &places, None)?),
        });
        Ok((columns.collect::<Result<_>>()?, places))
    }
}
