//! Finds and locks the ledger for a run of a copy, so that no two runs with the same options write a topic at once.
//!
//! A ledger is the local file that records how far each topic has been copied. A copy is identified by its description:
//! its source, its target and its options. One copy can have several ledgers, and each topic is in one of them. A run
//! first moves its topics, and no others, into one ledger, and locks that ledger. So runs for other topics can proceed.
//!
//! For example, earlier runs have left ledgers with the topics {a, b} and {c}. A run for b and c reuses the second
//! ledger, and moves b into it. That leaves {a} and {b, c}.
//!
//! The new ledger is written before its topics are removed from the old ones. If kt is killed in between, two ledgers
//! have the same entries for a topic, and the next run of that topic takes them from the first ledger.
//!
//! A *pair* is a ledger's numbered entry for one topic of the source and its counterpart in the target.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use super::ledger::{Guard, Header, Ledger, PairNumber, Replacement, TopicNames};
use crate::error::{Result, about};

const EXTENSION: &str = "jsonl";

/// Lists the ledgers whose description passes `is_wanted`, in the order of their file names. Only their headers are
/// read.
pub(super) fn list(dir: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<Vec<Ledger>> {
    let files = fs::read_dir(dir).into_iter().flatten().flatten();
    let paths: BTreeSet<PathBuf> = files.map(|file| file.path()).collect();

    let mut ledgers = Vec::new();
    for path in paths {
        if has_ledger_extension(&path)
            && let Some(ledger) = Ledger::read_header(path)?
            && is_wanted(&ledger.header.description)
        {
            ledgers.push(ledger);
        }
    }
    Ok(ledgers)
}

fn has_ledger_extension(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == EXTENSION)
}

/// A ledger that has some of a run's topics.
struct ExistingLedger {
    ledger: Ledger,
    topics: BTreeSet<TopicNames>,
}

/// Gathers `topics` in one ledger, locks it, and loads it.
pub(super) fn claim(dir: &Path, description: &str, topics: BTreeSet<TopicNames>) -> Result<Ledger> {
    let _layout_lock = lock_ledger_layout(dir, description)?;
    let mut existing_ledgers = find_ledgers_with_topics(dir, description, &topics)?;

    let reused_path = move_reusable_to_front(&mut existing_ledgers, &topics);
    // The existing ledgers from this index on are the old ones, which give up the run's topics.
    let first_old = if reused_path.is_some() { 1 } else { 0 };
    let path = reused_path.unwrap_or_else(|| unused_path(dir, description));

    // Older releases of kt do not take the lock of `lock_ledger_layout`, so every ledger that changes is locked too.
    let lock = crate::lock(&path.with_extension("lock"))?;
    let old_locks = existing_ledgers[first_old..]
        .iter()
        .map(|existing| crate::lock(&existing.ledger.path.with_extension("lock")))
        .collect::<Result<Vec<_>>>()?;

    // Write the new ledger, unless it already has exactly these topics. Then remove them from the other ledgers.
    let header = Header::new(description, topics.clone());
    let is_up_to_date = existing_ledgers.len() == 1 && existing_ledgers[0].ledger.header.topics == header.topics;
    if !is_up_to_date {
        write_merged_ledger(&mut existing_ledgers, &topics, &path, &header)?;
    }
    for (existing, old_lock) in existing_ledgers[first_old..].iter_mut().zip(old_locks) {
        existing.remove_topics(&topics, old_lock)?;
    }

    let mut ledger = Ledger::new(path, header, Some(Guard::Lock { _file: lock }));
    ledger.load()?;
    Ok(ledger)
}

/// Finds a ledger that has no other topics than `topics`, and returns its path. Such a ledger is reused, because
/// related copies may be reading its file. It moves to the front of the list, so that its pairs keep their numbers.
fn move_reusable_to_front(existing_ledgers: &mut [ExistingLedger], topics: &BTreeSet<TopicNames>) -> Option<PathBuf> {
    let index = existing_ledgers
        .iter()
        .position(|existing| existing.topics.is_subset(topics))?;

    existing_ledgers.swap(0, index);
    Some(existing_ledgers[0].ledger.path.clone())
}

/// Does what [`claim`] does for a dry run. The ledger is gathered in a temporary directory, so `dir` does not change.
pub(super) fn preview(dir: &Path, description: &str, topics: BTreeSet<TopicNames>) -> Result<Ledger> {
    let mut existing_ledgers = find_ledgers_with_topics(dir, description, &topics)?;

    let scratch = tempfile::tempdir().map_err(about(&std::env::temp_dir()))?;
    let path = unused_path(scratch.path(), description);
    let header = Header::new(description, topics.clone());
    write_merged_ledger(&mut existing_ledgers, &topics, &path, &header)?;

    let mut ledger = Ledger::new(path, header, Some(Guard::Scratch { _dir: scratch }));
    ledger.load()?;
    Ok(ledger)
}

/// The start of the file names of all ledgers of a copy.
fn file_stem(description: &str) -> String {
    format!("{:08x}", crc32c::crc32c(description.as_bytes()))
}

/// Until the result is dropped, no other run changes which ledger of this copy has which topics.
fn lock_ledger_layout(dir: &Path, description: &str) -> Result<File> {
    let path = dir.join(file_stem(description)).with_extension("turn");
    let file = File::create(&path).map_err(about(&path))?;

    file.lock().map_err(about(&path))?;
    Ok(file)
}

fn unused_path(dir: &Path, description: &str) -> PathBuf {
    let file_stem = file_stem(description);
    let mut path = dir.join(&file_stem).with_extension(EXTENSION);

    let mut number = 1;
    while path.exists() {
        number += 1;
        path = dir.join(format!("{file_stem}-{number}")).with_extension(EXTENSION);
    }
    path
}

/// Loads the ledgers of this copy that have any of the `wanted` topics. Fails if one of those topics is being copied,
/// in either direction.
fn find_ledgers_with_topics(
    dir: &Path,
    description: &str,
    wanted: &BTreeSet<TopicNames>,
) -> Result<Vec<ExistingLedger>> {
    check_readable(dir, description)?;

    let mut existing_ledgers = Vec::new();
    for mut ledger in list(dir, |other| other == description)? {
        let topics = match ledger.header.topics.clone() {
            Some(topics) => topics,
            None => {
                // An earlier release wrote this ledger without a list of topics, and may be about to add any.
                ledger.check_unlocked()?;
                ledger.load()?;
                ledger.state.pairs.values().map(|pair| pair.names()).collect()
            }
        };

        if !topics.is_disjoint(wanted) {
            ledger.check_unlocked()?;
            ledger.load()?;
            existing_ledgers.push(ExistingLedger { ledger, topics });
        } else if topics.iter().any(|names| is_reverse_of_any(names, wanted)) {
            // Within one cluster, a copy from A to B and a copy from B to A would copy records in a loop.
            ledger.check_unlocked()?;
        }
    }
    Ok(existing_ledgers)
}

fn is_reverse_of_any(names: &TopicNames, others: &BTreeSet<TopicNames>) -> bool {
    others.contains(&TopicNames {
        source: names.target.clone(),
        target: names.source.clone(),
    })
}

/// Fails if a ledger with this copy's file name has a damaged header, because that ledger may have any of the topics.
fn check_readable(dir: &Path, description: &str) -> Result {
    let file_stem = file_stem(description);
    for file in fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = file.path();
        let is_of_this_copy = file.file_name().to_string_lossy().starts_with(&file_stem);

        if is_of_this_copy && has_ledger_extension(&path) && Ledger::read_header(path.clone())?.is_none() {
            // Loading reports the damage.
            Ledger::new(path, Header::new(description, BTreeSet::new()), None).load()?;
        }
    }
    Ok(())
}

/// Writes one ledger with all that the existing ledgers have about `topics`. The pairs of the first ledger keep their
/// numbers, and those of each later one are numbered after them.
fn write_merged_ledger(
    existing_ledgers: &mut [ExistingLedger],
    topics: &BTreeSet<TopicNames>,
    path: &Path,
    header: &Header,
) -> Result {
    let mut replacement = Replacement::begin(path, header)?;
    let mut missing = topics.clone();
    let mut first_free_number = 0;

    for existing in existing_ledgers.iter_mut() {
        let renumbering = existing.renumber_pairs(|names| missing.contains(names), first_free_number);
        existing.ledger.copy_pairs(&renumbering, &mut replacement)?;

        if let Some(highest) = renumbering.values().max() {
            first_free_number = highest + 1;
        }
        missing.retain(|names| !existing.topics.contains(names));
    }

    let is_closed = existing_ledgers.iter().all(|existing| existing.ledger.state.is_closed);
    replacement.finish(is_closed).map(drop)
}

impl ExistingLedger {
    /// Maps the number of each chosen pair to that number plus `shift`.
    fn renumber_pairs(&self, is_chosen: impl Fn(&TopicNames) -> bool, shift: u32) -> BTreeMap<PairNumber, PairNumber> {
        let mut renumbering = BTreeMap::new();
        for (&number, pair) in &self.ledger.state.pairs {
            if is_chosen(&pair.names()) {
                renumbering.insert(number, number + shift);
            }
        }
        renumbering
    }

    /// Removes topics from the ledger, and the ledger itself if it has no others.
    fn remove_topics(&mut self, topics: &BTreeSet<TopicNames>, lock: File) -> Result {
        let path = self.ledger.path.clone();
        let remaining: BTreeSet<TopicNames> = self.topics.difference(topics).cloned().collect();

        if remaining.is_empty() {
            fs::remove_file(&path).map_err(about(&path))?;
            drop(lock);

            // An empty lock file that stays does no harm.
            let _ = fs::remove_file(path.with_extension("lock"));
            return Ok(());
        }

        let renumbering = self.renumber_pairs(|names| remaining.contains(names), 0);
        let mut replacement = Replacement::begin(&path, &Header::new(&self.ledger.header.description, remaining))?;
        self.ledger.copy_pairs(&renumbering, &mut replacement)?;
        replacement.finish(self.ledger.state.is_closed).map(drop)
    }
}
