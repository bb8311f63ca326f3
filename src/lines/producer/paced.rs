//! Passes the records of an input on at a rate.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use kt_formats::text::Block;

use super::source::{Notes, Piece, Source};
use super::{Error, Spool};

/// How much lost time is made up for. After a longer pause in the input, a burst would exceed the rate.
const MAX_BURST: Duration = Duration::from_millis(50);

pub(super) struct Paced {
    source: Box<dyn Source>,
    interval: Duration,
    next_due: Option<Instant>,
    /// The lines that have been read, and the error after them.
    waiting: VecDeque<String>,
    error: Option<Error>,
    /// Those of the waiting lines, and of the ones that were passed on last.
    notes: Notes,
}

impl Paced {
    pub fn new(source: Box<dyn Source>, records_per_second: f64) -> Self {
        Self {
            source,
            interval: Duration::from_secs_f64(1.0 / records_per_second),
            next_due: None,
            waiting: VecDeque::new(),
            error: None,
            notes: Notes::default(),
        }
    }

    /// Waits until the next record is due, and returns how many of the `available` ones are.
    fn await_turn(&mut self, available: usize) -> usize {
        let now = Instant::now();
        let earliest = now.checked_sub(MAX_BURST).unwrap_or(now);
        let due = self.next_due.map_or(now, |due| due.max(earliest));
        std::thread::sleep(due.saturating_duration_since(now));

        let overdue = due.elapsed().div_duration_f64(self.interval) as usize;
        let count = available.min(overdue.saturating_add(1));

        self.next_due = Some(due + self.interval.mul_f64(count as f64));
        count
    }
}

impl Source for Paced {
    fn next(&mut self) -> (Piece, Option<Error>) {
        if self.waiting.is_empty() {
            match self.source.next() {
                (Piece::Lines(block), error) => {
                    self.waiting.extend(block.lines().map(str::to_owned));
                    self.error = error;
                    self.notes = self.source.take_notes();
                }
                value => {
                    self.await_turn(1);
                    return value;
                }
            }
        }

        let mut block = Block::default();
        if !self.waiting.is_empty() {
            let count = self.await_turn(self.waiting.len());
            self.waiting.drain(..count).for_each(|line| block.push(&line));
        }
        (Piece::Lines(block), self.error.take_if(|_| self.waiting.is_empty()))
    }

    fn bytes_read(&self) -> u64 {
        self.source.bytes_read()
    }

    fn take_notes(&mut self) -> Notes {
        let mut notes = std::mem::take(&mut self.notes);
        let passed = notes.line_numbers.len().saturating_sub(self.waiting.len());

        self.notes.line_numbers = notes.line_numbers.split_off(passed);
        notes
    }

    fn finish(self: Box<Self>, mut spool: Spool) {
        let mut rest = Block::default();
        self.waiting.iter().for_each(|line| rest.push(line));

        // A spool that is dropped reports that it lacks lines.
        if spool.append(&rest).is_ok() {
            self.source.finish(spool);
        }
    }
}
