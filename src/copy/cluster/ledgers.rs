//! Finds and locks the ledger of a run, so that no two runs with the same options write the same topic at once.
//!
//! A copy is identified by its description: its source, its target and its options. One copy can have several ledgers
//! in the directory, and each topic is in one of them. A run first gathers its topics, and no others, in one ledger,
//! and locks that ledger. So runs for other topics are not held up.
//!
//! The new ledger is written before its topics are removed from the old ones. If kt is killed in between, two ledgers
//! have the same entries for a topic, and the next run of that topic takes them from the first ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use super::ledger::{Guard, Header, Ledger, Names, Replacement};
use crate::error::{Result, about};

const EXTENSION: &str = "jsonl";

/// Lists the ledgers whose description passes `is_wanted`, in the order of their file names. Only their headers are
/// read.
pub(super) fn list(dir: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<Vec<Ledger>> {
    let files = fs::read_dir(dir).into_iter().flatten().flatten();
    let paths: BTreeSet<PathBuf> = files.map(|file| file.path()).collect();

    let mut ledgers = Vec::new();
    for path in paths {
        if path.extension().is_some_and(|extension| extension == EXTENSION) {
            ledgers.extend(Ledger::peek(path)?.filter(|ledger| is_wanted(&ledger.header.copy)));
        }
    }
    Ok(ledgers)
}

/// A ledger that has some of a run's topics.
struct Holder {
    ledger: Ledger,
    topics: BTreeSet<Names>,
}

/// Gathers `topics` in one ledger, locks it, and loads it. `copy` is the description of the copy.
pub(super) fn claim(dir: &Path, copy: &str, topics: BTreeSet<Names>) -> Result<Ledger> {
    let _turn = wait_for_turn(dir, copy)?;
    let mut holders = find_holders(dir, copy, &topics)?;

    // A ledger without other topics is reused, because related copies may be reading its file. It becomes the first
    // holder, so that its pairs keep their numbers.
    let kept = holders.iter().position(|holder| holder.topics.is_subset(&topics));
    let path = match kept {
        Some(index) => {
            holders.swap(0, index);
            holders[0].ledger.path.clone()
        }
        None => unused_path(dir, copy),
    };

    // Releases with one ledger per copy ignore the `.turn` file, so the lock of every ledger that changes is held too.
    let lock = crate::lock(&path.with_extension("lock"))?;
    let first_old_holder = if kept.is_some() { 1 } else { 0 };
    let old_holders = first_old_holder..holders.len();
    let old_locks = holders[old_holders.clone()]
        .iter()
        .map(|holder| crate::lock(&holder.ledger.path.with_extension("lock")))
        .collect::<Result<Vec<_>>>()?;

    // Write the new ledger, unless it already has exactly these topics. Then remove them from the other ledgers.
    let header = Header::new(copy, topics.clone());
    let is_gathered = matches!(&holders[..], [only] if only.ledger.header.topics == header.topics);
    if !is_gathered {
        gather(&mut holders, &topics, &path, &header)?;
    }
    for (holder, old_lock) in holders[old_holders].iter_mut().zip(old_locks) {
        holder.remove_topics(&topics, old_lock)?;
    }

    let mut ledger = Ledger::new(path, header, Some(Guard::Lock { _file: lock }));
    ledger.load()?;
    Ok(ledger)
}

/// Does what [`claim`] does for a dry run. The ledger is gathered in a temporary directory, so `dir` does not change.
pub(super) fn preview(dir: &Path, copy: &str, topics: BTreeSet<Names>) -> Result<Ledger> {
    let mut holders = find_holders(dir, copy, &topics)?;

    let scratch = tempfile::tempdir().map_err(about(&std::env::temp_dir()))?;
    let path = unused_path(scratch.path(), copy);
    let header = Header::new(copy, topics.clone());
    gather(&mut holders, &topics, &path, &header)?;

    let mut ledger = Ledger::new(path, header, Some(Guard::Scratch { _dir: scratch }));
    ledger.load()?;
    Ok(ledger)
}

/// The start of the file names of all ledgers of a copy.
fn stem(copy: &str) -> String {
    format!("{:08x}", crc32c::crc32c(copy.as_bytes()))
}

/// Until the result is dropped, no other run changes which ledger of this copy has which topics.
fn wait_for_turn(dir: &Path, copy: &str) -> Result<File> {
    let path = dir.join(stem(copy)).with_extension("turn");
    let file = File::create(&path).map_err(about(&path))?;

    file.lock().map_err(about(&path))?;
    Ok(file)
}

fn unused_path(dir: &Path, copy: &str) -> PathBuf {
    let stem = stem(copy);
    let mut path = dir.join(&stem).with_extension(EXTENSION);

    let mut number = 1;
    while path.exists() {
        number += 1;
        path = dir.join(format!("{stem}-{number}")).with_extension(EXTENSION);
    }
    path
}

/// Loads the ledgers of this copy that have any of the `wanted` topics. Fails if one of those topics is being copied.
fn find_holders(dir: &Path, copy: &str, wanted: &BTreeSet<Names>) -> Result<Vec<Holder>> {
    check_readable(dir, copy)?;

    let mut holders = Vec::new();
    for mut ledger in list(dir, |other| other == copy)? {
        let topics = match ledger.header.topics.clone() {
            Some(topics) => topics,
            None => {
                // An earlier release wrote this ledger without a list of topics, and may be about to add any.
                ledger.check_idle()?;
                ledger.load()?;
                ledger.state.pairs.values().map(|pair| pair.names()).collect()
            }
        };

        if !topics.is_disjoint(wanted) {
            ledger.check_idle()?;
            ledger.load()?;
            holders.push(Holder { ledger, topics });
        } else if topics.iter().any(|names| is_reverse_of_any(names, wanted)) {
            // Within one cluster, a copy from A to B and a copy from B to A would copy records in a loop.
            ledger.check_idle()?;
        }
    }
    Ok(holders)
}

fn is_reverse_of_any(names: &Names, others: &BTreeSet<Names>) -> bool {
    others.contains(&Names {
        source: names.target.clone(),
        target: names.source.clone(),
    })
}

/// Fails if a ledger with this copy's file name has a damaged header, because that ledger may have any of the topics.
fn check_readable(dir: &Path, copy: &str) -> Result {
    let stem = stem(copy);
    for file in fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = file.path();
        let is_of_this_copy = file.file_name().to_string_lossy().starts_with(&stem);

        if is_of_this_copy
            && path.extension().is_some_and(|extension| extension == EXTENSION)
            && Ledger::peek(path.clone())?.is_none()
        {
            // Loading reports the damage.
            Ledger::new(path, Header::new(copy, BTreeSet::new()), None).load()?;
        }
    }
    Ok(())
}

/// Writes one ledger with all that the holders have about `topics`. The pairs of the first holder keep their numbers.
fn gather(holders: &mut [Holder], topics: &BTreeSet<Names>, path: &Path, header: &Header) -> Result {
    let mut replacement = Replacement::begin(path, header)?;
    let mut missing = topics.clone();
    let mut first_free_number = 0;

    for holder in holders.iter_mut() {
        let numbers = holder.numbers(|names| missing.contains(names), first_free_number);
        holder.ledger.copy_pairs(&numbers, &mut replacement)?;

        first_free_number = numbers.values().max().map_or(first_free_number, |last| last + 1);
        missing.retain(|names| !holder.topics.contains(names));
    }

    let is_closed = holders.iter().all(|holder| holder.ledger.state.is_closed);
    replacement.finish(is_closed).map(drop)
}

impl Holder {
    /// Maps the number of each chosen pair to that number plus `shift`.
    fn numbers(&self, is_chosen: impl Fn(&Names) -> bool, shift: u32) -> BTreeMap<u32, u32> {
        let chosen = self
            .ledger
            .state
            .pairs
            .iter()
            .filter(|(_, pair)| is_chosen(&pair.names()));
        chosen.map(|(number, _)| (*number, number + shift)).collect()
    }

    /// Removes topics from the ledger, and the ledger itself if it has no others.
    fn remove_topics(&mut self, topics: &BTreeSet<Names>, lock: File) -> Result {
        let path = self.ledger.path.clone();
        let remaining: BTreeSet<Names> = self.topics.difference(topics).cloned().collect();

        if remaining.is_empty() {
            fs::remove_file(&path).map_err(about(&path))?;
            drop(lock);

            // An empty lock file that stays does no harm.
            let _ = fs::remove_file(path.with_extension("lock"));
            return Ok(());
        }

        let numbers = self.numbers(|names| remaining.contains(names), 0);
        let mut replacement = Replacement::begin(&path, &Header::new(&self.ledger.header.copy, remaining))?;
        self.ledger.copy_pairs(&numbers, &mut replacement)?;
        replacement.finish(self.ledger.state.is_closed).map(drop)
    }
}
