//! A local file that tells which record of the source became which of the target.
//!
//! It has a line of JSON for each [`Entry`]. A batch is noted before it is sent and again once it has arrived, so a copy
//! that was killed knows which batches to look for. The offsets of all records stay on disk, not in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, BufWriter, ErrorKind, Write};
use std::ops::{Not, Range};
use std::path::{Path, PathBuf};

use kt_formats::record::batch::increment_sequence;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::accounting::account::{Account, Mark};
use crate::error::{Result, about, refused};
use crate::transfer::shape::count;

/// Version 1 has no accounts, marks and outdated runs. Version 2 has only one batch per partition in flight. Up to
/// version 3, all topics of a copy share one file, which does not list them.
const VERSION: u32 = 4;
/// How many topics of one name a ledger remembers in the target. Clusters that were set up alike have the same id.
const NAMESAKES: usize = 8;
/// The file is rewritten when it has doubled, and grown by this much.
const GROWTH_BYTES: u64 = 4 << 20;

/// Stands for the id and the epoch of a producer that is not idempotent, or has sent nothing yet.
pub(super) const NO_PRODUCER: (i64, i16) = (-1, -1);

/// The number of a [`Pair`], and a partition.
pub(super) type Key = (u32, i32);

/// A topic of the source and its copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Pair {
    pub source: String,
    pub source_id: Uuid,
    pub target: String,
    pub target_id: Uuid,
}

/// The names of a topic in the source and in the target.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Names {
    pub source: String,
    pub target: String,
}

impl Pair {
    pub fn names(&self) -> Names {
        Names {
            source: self.source.clone(),
            target: self.target.clone(),
        }
    }
}

/// The first line of a file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Header {
    version: u32,
    /// The two sides, and the options that choose the records.
    pub copy: String,
    /// The topics that the file is for, even before it has pairs for them.
    #[serde(default)]
    pub topics: Option<BTreeSet<Names>>,
}

impl Header {
    pub fn new(copy: &str, topics: BTreeSet<Names>) -> Self {
        Self {
            version: VERSION,
            copy: copy.to_owned(),
            topics: Some(topics),
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Position {
    /// In the source.
    pub next: i64,
    /// The end that the last run set out for.
    pub goal: i64,
    /// The offset after the last record that was written.
    pub target_next: i64,
    /// Its id and epoch.
    pub producer: (i64, i16),
    pub sequence: i32,
    /// What was sent with that sequence number or a later one. At most one batch arrives for each number.
    pub unconfirmed: Vec<Sent>,
    #[serde(default)]
    pub account: Account,
    /// One of the last records that were written.
    pub target_mark: Option<Mark>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Sent {
    pub runs: Vec<Range<i64>>,
    pub next: i64,
    /// How many records lie between the position's sequence number and that of this batch.
    #[serde(default)]
    pub ahead: i64,
}

impl Position {
    /// The batch with so many records that was sent with the current sequence number.
    pub fn find_sent(&self, records: i64) -> Option<&Sent> {
        self.unconfirmed
            .iter()
            .rfind(|sent| sent.ahead == 0 && count(&sent.runs) == records)
    }

    /// How many sequence numbers the unconfirmed batches span.
    pub fn unconfirmed_records(&self) -> usize {
        let ends = self.unconfirmed.iter().map(|sent| sent.ahead + count(&sent.runs));
        usize::try_from(ends.max().unwrap_or(0)).unwrap_or(0)
    }
}

/// Records that are consecutive on both sides.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Run {
    pub source: Range<i64>,
    /// The offset of the first one.
    pub target: i64,
    /// The source has other records at these offsets now, or they were copied again.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_outdated: bool,
}

impl Run {
    pub fn new(source: Range<i64>, target: i64) -> Self {
        Self {
            source,
            target,
            is_outdated: false,
        }
    }

    pub fn outdated(self) -> Self {
        Self {
            is_outdated: true,
            ..self
        }
    }

    pub fn in_target(&self) -> Range<i64> {
        self.target..self.target + (self.source.end - self.source.start)
    }

    fn is_continued_by(&self, next: &Self) -> bool {
        self.is_outdated == next.is_outdated
            && self.source.end == next.source.start
            && self.in_target().end == next.target
    }

    /// The parts before and from an offset of the source.
    pub fn split(self, offset: i64) -> (Option<Self>, Option<Self>) {
        let middle = offset.clamp(self.source.start, self.source.end);
        let part = |source: Range<i64>| {
            let target = self.target + (source.start - self.source.start);
            (!source.is_empty()).then_some(Self {
                source,
                target,
                is_outdated: self.is_outdated,
            })
        };
        (part(self.source.start..middle), part(middle..self.source.end))
    }

    /// Its parts, of which that from an offset of the source on is outdated.
    pub fn outdated_from(self, offset: i64) -> impl Iterator<Item = Self> {
        let (valid, rest) = self.split(offset);
        valid.into_iter().chain(rest.map(Self::outdated))
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Entry {
    Start(Header),
    /// Replaces an earlier pair of the same names whose target has the same id.
    Pair(u32, Pair),
    At(Key, Box<Position>),
    Account(Key, Account),
    Marked(Key, Mark),
    Run(Key, Run),
    Sent(Key, Sent),
    /// The number of records, and the offset of the first.
    Arrived(Key, i64, i64),
    /// The source has nothing to copy before this offset.
    Passed(Key, i64),
    /// The run has ended, and no batch is unconfirmed.
    Closed,
}

#[derive(Debug, Default)]
pub(super) struct State {
    pub pairs: BTreeMap<u32, Pair>,
    pub positions: BTreeMap<Key, Position>,
    pub is_closed: bool,
}

impl State {
    fn apply(&mut self, entry: Entry, each: &mut dyn FnMut(Key, Run)) {
        self.is_closed = matches!(entry, Entry::Closed);
        match entry {
            Entry::Start(_) | Entry::Closed => {}
            Entry::Pair(number, pair) => {
                let is_same = |old: &Pair| old.source == pair.source && old.target == pair.target;
                let namesakes = Vec::from_iter(self.pairs.iter().filter(|(_, old)| is_same(old)));
                let replaced = namesakes.iter().find(|(_, old)| old.target_id == pair.target_id);
                let oldest = namesakes.first().filter(|_| namesakes.len() >= NAMESAKES);
                if let Some(old) = replaced.or(oldest).map(|(number, _)| **number) {
                    self.pairs.remove(&old);
                    self.positions.retain(|(number, _), _| *number != old);
                }
                self.pairs.insert(number, pair);
            }
            Entry::At(key, position) => drop(self.positions.insert(key, *position)),
            Entry::Account(key, account) => self.positions.entry(key).or_default().account = account,
            Entry::Marked(key, mark) => self.positions.entry(key).or_default().target_mark = Some(mark),
            Entry::Run(key, run) => each(key, run),
            Entry::Sent(key, sent) => self.positions.entry(key).or_default().unconfirmed.push(sent),
            Entry::Passed(key, next) => self.positions.entry(key).or_default().next = next,
            Entry::Arrived(key, records, mut target) => {
                let position = self.positions.entry(key).or_default();
                let arrived = position.find_sent(records).cloned();
                position.unconfirmed.retain_mut(|sent| {
                    sent.ahead -= records;
                    sent.ahead >= 0
                });

                let Some(sent) = arrived else { return };
                for source in sent.runs {
                    let length = source.end - source.start;
                    each(key, Run::new(source, target));
                    target += length;
                }
                (position.next, position.target_next) = (sent.next, target);
                position.sequence = increment_sequence(position.sequence, records as i32);
            }
        }
    }
}

#[derive(Debug)]
pub(super) struct Ledger {
    pub state: State,
    pub path: PathBuf,
    pub header: Header,
    /// `None` until [`Ledger::rewrite`]. Entries then only change the state.
    file: Option<BufWriter<File>>,
    /// Those entries.
    unwritten: Vec<Entry>,
    /// Until then, too: the offsets of the source from which on runs are outdated.
    rewound: BTreeMap<Key, i64>,
    rewrite_at: u64,
    _guard: Option<Guard>,
}

/// What has to live as long as a ledger.
#[derive(Debug)]
pub(super) enum Guard {
    /// Keeps other runs from using its topics.
    Lock { _file: File },
    /// Holds the copy that a dry run reads.
    Scratch { _dir: tempfile::TempDir },
}

fn write_line(file: &mut BufWriter<File>, entry: &Entry) -> std::io::Result<()> {
    serde_json::to_writer(&mut *file, entry)?;
    file.write_all(b"\n")
}

/// A file that replaces a ledger's as a whole.
pub(super) struct Replacement {
    path: PathBuf,
    draft: PathBuf,
    file: BufWriter<File>,
    /// The first error.
    written: std::io::Result<()>,
}

impl Replacement {
    pub fn begin(path: &Path, header: &Header) -> Result<Self> {
        let draft = path.with_extension("new");
        let mut file = BufWriter::new(File::create(&draft).map_err(about(&draft))?);

        let header = Header {
            version: VERSION,
            ..header.clone()
        };
        Ok(Self {
            written: write_line(&mut file, &Entry::Start(header)),
            path: path.to_owned(),
            draft,
            file,
        })
    }

    fn put(&mut self, entry: &Entry) {
        if self.written.is_ok() {
            self.written = write_line(&mut self.file, entry);
        }
    }

    /// Returns the file, for more entries.
    pub fn finish(mut self, is_closed: bool) -> Result<BufWriter<File>> {
        if is_closed {
            self.put(&Entry::Closed);
        }

        let replaced = self.written.and_then(|()| {
            self.file.flush()?;
            self.file.get_ref().sync_data()?;
            fs::rename(&self.draft, &self.path)
        });
        replaced.map_err(about(&self.draft))?;
        Ok(self.file)
    }
}

impl Ledger {
    /// It is not loaded yet.
    pub fn new(path: PathBuf, header: Header, guard: Option<Guard>) -> Self {
        Self {
            state: State::default(),
            path,
            header,
            file: None,
            unwritten: Vec::new(),
            rewound: BTreeMap::new(),
            rewrite_at: 0,
            _guard: guard,
        }
    }

    /// Reads only the header. Returns `None` if the file is gone, or is not a ledger.
    pub fn peek(path: PathBuf) -> Result<Option<Self>> {
        let file = match File::open(&path) {
            Err(e) if e.kind() == ErrorKind::NotFound => return Ok(None),
            file => file.map_err(about(&path))?,
        };

        let first_line = BufReader::new(file).lines().next().and_then(std::io::Result::ok);
        match first_line.map(|line| serde_json::from_str(&line)) {
            Some(Ok(Entry::Start(header))) => Ok(Some(Self::new(path, header, None))),
            _ => Ok(None),
        }
    }

    /// Fails if a process is writing to it.
    pub fn check_idle(&self) -> Result {
        let lock = self.path.with_extension("lock");
        if lock.exists() {
            crate::lock(&lock).map(drop)
        } else {
            Ok(())
        }
    }

    /// Goes back to an offset at which the source was truncated. Only before [`Ledger::rewrite`].
    pub fn rewind(&mut self, key: Key, offset: i64) -> Result {
        let mut at = self.state.positions[&key].clone();
        (at.next, at.unconfirmed) = (offset, Vec::new());
        at.account.rewind(offset);
        self.rewound.insert(key, offset);
        self.note(Entry::At(key, Box::new(at)))
    }

    pub fn load(&mut self) -> Result {
        self.state = self.replay(&mut |_, _| {})?;
        Ok(())
    }

    /// Calls `each` with the runs, which are in order for each key.
    pub fn replay(&mut self, each: &mut dyn FnMut(Key, Run)) -> Result<State> {
        self.flush()?;
        let each = &mut |key, run: Run| {
            let rewound = self.rewound.get(&key).copied().unwrap_or(i64::MAX);
            run.outdated_from(rewound).for_each(|part| each(key, part));
        };
        let (path, mut state) = (&self.path, State::default());
        let mut file = match File::open(path) {
            Err(e) if e.kind() == ErrorKind::NotFound => None,
            file => Some(BufReader::new(file.map_err(about(path))?)),
        };
        let mut line = Vec::new();
        // A line without an end was being written when the copy was killed.
        while let Some(file) = &mut file
            && file.read_until(b'\n', &mut line).map_err(about(path))? > 0
            && line.ends_with(b"\n")
        {
            let unusable = |why: &str| {
                refused(format!(
                    "{} {why}; to start over, delete it, and its topics in the target",
                    path.display()
                ))
            };
            match serde_json::from_slice(&line).map_err(|_| unusable("is damaged"))? {
                Entry::Start(header) if header.version > VERSION => return Err(unusable("needs a newer kt")),
                Entry::Start(header) if header.copy != self.header.copy => {
                    return Err(unusable("belongs to another copy"));
                }
                entry => state.apply(entry, each),
            }
            line.clear();
        }
        self.unwritten.iter().for_each(|entry| state.apply(entry.clone(), each));
        Ok(state)
    }

    pub fn note(&mut self, entry: Entry) -> Result {
        match &mut self.file {
            Some(file) => write_line(file, &entry).map_err(about(&self.path))?,
            None => self.unwritten.push(entry.clone()),
        }
        self.state.apply(entry, &mut |_, _| {});
        Ok(())
    }

    /// From now on, a kill loses none of the entries.
    pub fn flush(&mut self) -> Result {
        self.file
            .iter_mut()
            .try_for_each(BufWriter::flush)
            .map_err(about(&self.path))
    }

    /// From now on, neither does a loss of power.
    pub fn sync(&mut self) -> Result {
        self.flush()?;
        let Some(file) = self.file.as_ref().map(BufWriter::get_ref) else {
            return Ok(());
        };
        let size = file
            .sync_data()
            .and_then(|()| file.metadata())
            .map_err(about(&self.path))?
            .len();
        if size >= self.rewrite_at {
            self.rewrite()
        } else {
            Ok(())
        }
    }

    /// Writes the file anew, with adjacent runs joined.
    pub fn rewrite(&mut self) -> Result {
        let numbers = self.state.pairs.keys().map(|number| (*number, *number)).collect();

        let mut replacement = Replacement::begin(&self.path, &self.header)?;
        self.copy_pairs(&numbers, &mut replacement)?;
        let file = replacement.finish(self.state.is_closed)?;

        let size = file.get_ref().metadata().map_err(about(&self.path))?.len();
        self.rewrite_at = size * 2 + GROWTH_BYTES;
        self.file = Some(file);
        self.unwritten.clear();
        self.rewound.clear();
        Ok(())
    }

    /// Writes all that it has about some pairs. `numbers` has the number that each of them gets.
    pub fn copy_pairs(&mut self, numbers: &BTreeMap<u32, u32>, to: &mut Replacement) -> Result {
        let renumbered = |(pair, partition): Key| Some((*numbers.get(&pair)?, partition));

        let mut open = BTreeMap::<Key, Run>::new();
        let state = self.replay(&mut |key, run| {
            let Some(key) = renumbered(key) else { return };

            if let Some(last) = open.get_mut(&key).filter(|last| last.is_continued_by(&run)) {
                last.source.end = run.source.end;
            } else if let Some(last) = open.insert(key, run) {
                to.put(&Entry::Run(key, last));
            }
        })?;
        for (key, run) in open {
            to.put(&Entry::Run(key, run));
        }

        for (number, pair) in state.pairs {
            if let Some(number) = numbers.get(&number) {
                to.put(&Entry::Pair(*number, pair));
            }
        }
        for (key, position) in state.positions {
            if let Some(key) = renumbered(key) {
                to.put(&Entry::At(key, Box::new(position)));
            }
        }
        Ok(())
    }
}
