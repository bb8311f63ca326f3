//! What the JSON of a record does not show, kept until somebody asks.

use std::collections::{HashSet, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::data::Shown;

/// How many different warnings one schema gives.
const MAX_WARNINGS: usize = 20;

#[derive(Debug, Default)]
pub struct Warnings {
    given: Mutex<Given>,
    /// Readers ask after each record, which should take no lock.
    has_any: AtomicBool,
}

#[derive(Debug, Default)]
struct Given {
    all: HashSet<String>,
    waiting: VecDeque<String>,
}

impl Warnings {
    fn given(&self) -> MutexGuard<'_, Given> {
        self.given.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn add(&self, warning: String) {
        let mut given = self.given();
        if given.all.len() < MAX_WARNINGS && given.all.insert(warning.clone()) {
            given.waiting.push_back(warning);
            self.has_any.store(true, Ordering::Relaxed);
        }
    }

    /// Returns the JSON of a record, and warns of the fields that it lacks.
    pub fn note(&self, shown: Shown<'_>) -> String {
        if !shown.unknown.is_empty() {
            let name = |(message, number): &(&str, i32)| format!("field {number} of {message}");
            let fields: Vec<_> = shown.unknown.iter().map(name).collect();
            self.add(format!(
                "records have unknown fields, which are not shown: {}. The schema lacks them or gives them another \
                 type; use the schema and the message that the records were written with",
                fields.join(", ")
            ));
        }
        shown.json
    }

    pub fn take(&self) -> Option<String> {
        if !self.has_any.load(Ordering::Relaxed) {
            return None;
        }
        self.given().waiting.pop_front()
    }
}
