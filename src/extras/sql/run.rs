//! What the parts of one running statement share: how far it is, and what the user has to know.

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};

use kt_common::words::count;
use kt_formats::TopicPartition;
use kt_records::{Gap, Partitions, Received};
use parking_lot::Mutex;

use crate::error::{Error, Result};

/// Takes a line for the user.
pub type Tell = Arc<dyn Fn(&str) + Send + Sync>;

/// Records can have any number of different fields.
const MAX_WARNINGS: usize = 20;

/// How many offsets the running statement has read, and has to read.
#[derive(Clone, Debug, Default)]
pub struct Progress(Arc<[AtomicU64; 2]>);

impl Progress {
    pub fn get(&self) -> (u64, u64) {
        (self.0[0].load(Relaxed), self.0[1].load(Relaxed))
    }

    pub(crate) fn add(&self, read: u64, total: u64) {
        self.0[0].fetch_add(read, Relaxed);
        self.0[1].fetch_add(total, Relaxed);
    }

    pub(crate) fn reset(&self) {
        self.0.iter().for_each(|number| number.store(0, Relaxed));
    }
}

/// Why records were left out.
#[derive(Clone, Copy, Debug)]
pub enum LeftOut {
    Bad,
    Late,
    Tombstone,
    /// An expression has failed on it.
    FailedRecord,
    FailedGroup,
}

pub struct Run {
    pub progress: Progress,
    skips_bad: bool,
    /// Whether a field without a column makes a record bad, because the statement means to write all fields.
    pub needs_all_fields: bool,
    tell: Tell,
    told: Mutex<HashSet<String>>,
    left_out: [AtomicU64; 5],
    /// The fields that the statement sorts or compares.
    pub ordered: OnceLock<HashSet<String>>,
    /// The rows that `EMIT FINAL` holds back.
    pub open_windows: AtomicU64,
    ends: Mutex<HashMap<TopicPartition, i64>>,
}

impl fmt::Debug for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Run").finish_non_exhaustive()
    }
}

impl Run {
    pub fn new(tell: Tell, progress: Progress, skips_bad: bool, needs_all_fields: bool) -> Arc<Self> {
        Arc::new(Self {
            progress,
            skips_bad,
            needs_all_fields,
            tell,
            told: Mutex::default(),
            left_out: Default::default(),
            ordered: OnceLock::new(),
            open_windows: AtomicU64::new(0),
            ends: Mutex::default(),
        })
    }

    pub fn tell(&self, line: &str) {
        (self.tell)(line);
    }

    /// Warns once about a subject.
    pub fn warn(&self, subject: &str, text: impl FnOnce() -> String) {
        let mut told = self.told.lock();
        if told.len() > MAX_WARNINGS || told.contains(subject) {
            return;
        }
        told.insert(subject.to_owned());
        match told.len() > MAX_WARNINGS {
            true => self.tell("warning: there are more warnings, which are not shown"),
            false => self.tell(&format!("warning: {}", text())),
        }
    }

    pub fn leave_out(&self, why: LeftOut, records: usize) {
        self.left_out[why as usize].fetch_add(records as u64, Relaxed);
    }

    /// Fails the statement, or counts the record.
    pub fn bad(&self, partition: &TopicPartition, offset: i64, why: &str) -> Result {
        let text = || format!("offset {offset} of partition {partition} cannot be decoded: {why}");
        if !self.skips_bad {
            return Err(Error::Other(format!(
                "{}\n--skip-bad skips such records, and raw(\"{}\") shows them as they are",
                text(),
                partition.topic
            )));
        }
        self.warn(&format!("bad {}", partition.topic), text);
        self.leave_out(LeftOut::Bad, 1);
        Ok(())
    }

    /// An expression has failed at `place`. Fails the statement, or counts what is skipped.
    pub fn failed(&self, what: LeftOut, place: &str, why: &Error) -> Result {
        let text = || format!("the query fails on {place}: {why}");
        if !self.skips_bad {
            return Err(Error::Other(format!(
                "{}\n--skip-bad skips such rows; TRY_CAST(x AS type) and x / NULLIF(y, 0) give null instead",
                text()
            )));
        }

        self.warn(&format!("{what:?}"), text);
        self.leave_out(what, 1);
        Ok(())
    }

    /// A record has a number in a column of text. That fails a statement which would put it in the wrong order.
    pub fn mixed(&self, record: &Received<'_>, path: &str) -> Result {
        let (
            field,
            Received {
                topic,
                partition,
                offset,
                ..
            },
        ) = (if path.is_empty() { "_value" } else { path }, record);
        let text = || {
            format!(
                "offset {offset} of partition {topic}-{partition} has a number in {field}, whose values have no type in common, so it is text, and 9 comes after 100\n\
                 use TRY_CAST({field} AS DOUBLE), or declare it DOUBLE or VARCHAR with CREATE STREAM"
            )
        };
        if self
            .ordered
            .get()
            .zip(field.rsplit('.').next())
            .is_some_and(|(all, last)| all.contains(last))
        {
            return Err(Error::Other(text()));
        }
        self.warn(&format!("mixed {topic} {field}"), text);
        Ok(())
    }

    /// For a statement that ends where these partitions do.
    pub fn note_open_transactions(&self, partitions: &Partitions) {
        if let Some(note) = partitions.open_transactions() {
            self.warn(&note, || note.clone());
        }
    }

    /// Records that have expired are gone for everybody. After any other gap, the result would be wrong.
    pub fn missing(&self, gap: &Gap) -> Result {
        use kt_records::Cause::{Deleted, Unavailable};
        match gap {
            Gap::Offsets { cause: Deleted, .. } => {
                self.tell(&format!("warning: {gap}"));
                Ok(())
            }
            Gap::Partitions { all, why } => Err(Error::Passing(format!(
                "cannot read {}: {why}",
                kt_client::wording::list("partition", all)
            ))),
            Gap::Offsets {
                partition,
                cause: Unavailable(why),
                ..
            } => Err(Error::Passing(format!("cannot read partition {partition}: {why}"))),
            _ => Err(Error::Other(format!(
                "the topic has changed under the query, which would mean {gap}"
            ))),
        }
    }

    /// The end of a partition for this statement: the first that it has seen, so that two scans of a topic agree.
    pub fn end(&self, partition: &TopicPartition, now: i64) -> i64 {
        *self.ends.lock().entry(partition.clone()).or_insert(now)
    }

    /// Forgets what an attempt has counted.
    pub fn start_over(&self) {
        self.progress.reset();
        self.left_out.iter().for_each(|number| number.store(0, Relaxed));
    }

    /// Says how many records were left out.
    pub fn sum_up(&self) {
        if let Ok(rows @ 1..) = usize::try_from(self.open_windows.swap(0, Relaxed)) {
            self.tell(&format!(
                "skipped {} whose window is still open; a later record closes it",
                count(rows, "row")
            ));
        }

        let reasons = [
            ("record", "that cannot be decoded"),
            ("record", "whose window had closed"),
            ("record", "without a value, which cannot get another key"),
            ("record", "on which the query fails"),
            ("group update", "on which the query fails"),
        ];
        for (number, (noun, why)) in self.left_out.iter().zip(reasons) {
            if let Ok(number @ 1..) = usize::try_from(number.swap(0, Relaxed)) {
                self.tell(&format!("skipped {} {why}", count(number, noun)));
            }
        }
    }
}
