//! `--drive`: makes requests of an application that only produces, and remembers which it has confirmed.
//!
//! Each request has its own number, which reaches the record. A request that fails may have written its record or not, so
//! it is not repeated. Another one takes its place.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::{Duration, Instant};

use kt_pipeline::expect::delivery::{Delivered, Output};

use crate::Sandbox;
use crate::shell::{Shell, ShellResult};

/// How many requests must succeed in each run.
pub const REQUESTS: usize = 60;

/// It fits a 32-bit field, and is unlikely to be in a record by chance.
const FIRST_NUMBER: u32 = 700_000_001;

const MAX_IN_FLIGHT: usize = 4;

/// After a failure, as while the application starts.
const RETRY_DELAY: Duration = Duration::from_millis(100);

pub struct Driver {
    line: String,
    /// How many more must succeed.
    wanted: usize,
    next_number: u32,
    next_start: Instant,
    in_flight: BTreeMap<u32, Shell>,
    pub confirmed: BTreeSet<u32>,
    pub last_failure: Option<String>,
}

impl Driver {
    pub fn new(line: &str) -> Self {
        Self {
            line: line.to_owned(),
            wanted: 0,
            next_number: FIRST_NUMBER,
            next_start: Instant::now(),
            in_flight: BTreeMap::new(),
            confirmed: BTreeSet::new(),
            last_failure: None,
        }
    }

    pub fn add(&mut self, requests: usize) {
        self.wanted += requests;
    }

    pub fn is_done(&self) -> bool {
        self.wanted == 0
    }

    /// Collects the requests that have ended, and starts further ones.
    pub fn poll(&mut self, sandbox: &dyn Sandbox) -> io::Result<()> {
        let mut ended = Vec::new();
        for (number, shell) in &mut self.in_flight {
            ended.extend(shell.try_wait()?.map(|result| (*number, result)));
        }

        for (number, result) in ended {
            self.in_flight.remove(&number);
            match result {
                ShellResult::Printed(_) => {
                    self.confirmed.insert(number);
                    self.wanted -= 1;
                }
                ShellResult::Failed(message) => {
                    self.last_failure = Some(message);
                    self.next_start = Instant::now() + RETRY_DELAY;
                }
            }
        }

        while self.in_flight.len() < self.wanted.min(MAX_IN_FLIGHT) && self.next_start <= Instant::now() {
            let mut command = Shell::command(sandbox, &self.line);
            command.env("KT_CHAOS_REQUEST", self.next_number.to_string());

            self.in_flight
                .insert(self.next_number, Shell::spawn("--drive", command)?);
            self.next_number += 1;
        }
        Ok(())
    }

    /// One entry for each record that has the number of a confirmed request. Everything else about the records may vary.
    pub fn confirmed_in(&self, output: &Output) -> Output {
        let mut records = Vec::new();

        for record in &output.records {
            let text = record.text();
            let words = text.split(|c: char| !c.is_ascii_digit());
            let numbers: BTreeSet<u32> = words.filter_map(|word| word.parse().ok()).collect();
            records.extend(numbers.intersection(&self.confirmed).map(entry));
        }
        Output { records }
    }

    /// What [`Self::confirmed_in`] must find.
    pub fn expected(&self, records_per_request: usize) -> Output {
        let copies = |number| vec![entry(number); records_per_request];

        Output {
            records: self.confirmed.iter().flat_map(copies).collect(),
        }
    }
}

fn entry(number: &u32) -> Delivered {
    Delivered::of_line(&format!("the record of request {number}"), &[])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_numbers_of_confirmed_requests_count() {
        let mut driver = Driver::new("true");
        driver.confirmed.extend([700_000_010, 700_000_002]);

        let lines = [
            r#"{"id":700000010,"order":700000010}"#,
            r#"{"id":700000003,"at":1700000002000}"#,
        ];
        let output = Output {
            records: lines.iter().map(|line| Delivered::of_line(line, &[])).collect(),
        };
        let expected = driver.expected(1);
        let found = driver.confirmed_in(&output);
        let differences = expected.differences(&found);

        assert_eq!(differences.lost[0].to_string(), "the record of request 700000002");
        assert_eq!((differences.lost.len(), found.records.len()), (1, 1));
    }
}
