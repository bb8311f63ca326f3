//! Formats records on all cores, ahead of their turn.
//!
//! A draft only saves time. Each record is still printed, counted and committed in its turn, and one without a draft is
//! formatted then. So a thread leaves out whatever is unusual: an error, a slow record, or too much output.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::ops::Range;
use std::sync::LazyLock;
use std::thread;
use std::time::{Duration, Instant};

use kt_records::{OwnedRecord, Record};
use parking_lot::Mutex;
use rayon::{ThreadPool, ThreadPoolBuilder};

/// Fewer records are not worth waking a thread.
pub(super) const MIN_RECORDS: usize = 128;
/// With small tasks, the threads finish at about the same time.
const RECORDS_PER_TASK: usize = 32;
/// The text of all tasks together.
const TEXT_BYTES: usize = 16 << 20;
/// Output and Ctrl-C wait for the drafts.
const TIME_LIMIT: Duration = Duration::from_millis(200);
const RECORDS_PER_CLOCK_READING: usize = 8;
/// As on the main thread, because deep records are decoded recursively.
const STACK_BYTES: usize = 8 << 20;

/// With more threads than this, the one that prints is the limit.
pub(super) static THREADS: LazyLock<usize> =
    LazyLock::new(|| thread::available_parallelism().map_or(1, usize::from).min(8));

/// The threads beside the one that prints. They stay, because each compiles the expressions for itself. `None` if they
/// cannot be started.
static POOL: LazyLock<Option<ThreadPool>> = LazyLock::new(|| {
    let builder = ThreadPoolBuilder::new()
        .num_threads((*THREADS - 1).max(1))
        .stack_size(STACK_BYTES);

    builder.build().ok()
});

/// Appends the text of a record, and returns whether it passes the filters. `None` leaves it without a draft.
pub(super) trait Drafter: FnMut(&Record<'_>, &mut Text) -> Option<bool> + Clone + Send {}

impl<F: FnMut(&Record<'_>, &mut Text) -> Option<bool> + Clone + Send> Drafter for F {}

/// The output of a task. Writing to it fails once it is full, because a small record can have a large result.
#[derive(Debug, Default)]
pub(super) struct Text {
    bytes: Vec<u8>,
    limit: usize,
}

impl Write for Text {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.bytes.len() + bytes.len() > self.limit {
            return Err(io::ErrorKind::StorageFull.into());
        }

        self.bytes.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[derive(Clone, Debug)]
pub(super) enum Draft<T> {
    Missing,
    /// The record does not pass the filters.
    Hidden,
    Shown(T),
}

/// The drafts of one task.
#[derive(Debug, Default)]
struct Part {
    text: Text,
    drafts: VecDeque<Draft<Range<usize>>>,
}

#[derive(Debug, Default)]
pub(super) struct Drafts(VecDeque<Part>);

impl Drafts {
    pub fn of(records: &[OwnedRecord], drafter: impl Drafter) -> Self {
        if records.len() <= MIN_RECORDS {
            return Self::default();
        }
        let Some(pool) = &*POOL else {
            return Self::default();
        };

        let tasks = records.chunks(RECORDS_PER_TASK);
        let limit = TEXT_BYTES / tasks.len();
        let deadline = Instant::now() + TIME_LIMIT;

        let mut parts: VecDeque<_> = tasks.clone().map(|_| Part::default()).collect();
        let queue = Mutex::new(tasks.zip(&mut parts));
        let next_task = || queue.lock().next();
        let work = |mut drafter| {
            while let Some((records, part)) = next_task() {
                *part = Part::of(records, limit, deadline, &mut drafter);
            }
        };

        // This thread takes part, because it is awake, and has the records in its cache.
        pool.in_place_scope(|scope| {
            for drafter in std::iter::repeat_n(drafter.clone(), *THREADS - 1) {
                scope.spawn(|_| work(drafter));
            }
            work(drafter);
        });
        Self(parts)
    }

    /// The draft of the next record.
    pub fn next(&mut self) -> Draft<&[u8]> {
        if self.0.front().is_some_and(|part| part.drafts.is_empty()) {
            self.0.pop_front();
        }

        let Some(part) = self.0.front_mut() else {
            return Draft::Missing;
        };
        match part.drafts.pop_front() {
            Some(Draft::Shown(place)) => Draft::Shown(&part.text.bytes[place]),
            Some(Draft::Hidden) => Draft::Hidden,
            Some(Draft::Missing) | None => Draft::Missing,
        }
    }
}

impl Part {
    fn of(records: &[OwnedRecord], limit: usize, deadline: Instant, drafter: &mut impl Drafter) -> Self {
        let mut drafts = VecDeque::with_capacity(records.len());
        let mut text = Text {
            bytes: Vec::new(),
            limit,
        };

        let in_time = records
            .chunks(RECORDS_PER_CLOCK_READING)
            .take_while(|_| Instant::now() < deadline);
        for record in in_time.flatten() {
            let start = text.bytes.len();

            drafts.push_back(match record.with(|record| drafter(&record, &mut text)) {
                Some(true) => Draft::Shown(start..text.bytes.len()),
                Some(false) => Draft::Hidden,
                None => Draft::Missing,
            });
        }

        drafts.resize(records.len(), Draft::Missing);
        Self { text, drafts }
    }
}
