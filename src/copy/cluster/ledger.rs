//! The ledger: a local file that records which offset of the source became which offset of the target.
//!
//! Every batch is recorded before it is sent, and again once the target has acknowledged it. So after a kill, the next
//! run knows which batches may have been in flight, and can look for them in the target.
//!
//! The file is an append-only log with one line of JSON for each [`Entry`]. Replaying the entries gives the [`State`].
//! The offset mappings ([`Run`]) are not part of that state: they stay on disk, and are streamed to whoever needs them.
//! When the file has grown enough, it is compacted and replaced atomically.
//!
//! The word "run" has two meanings here. "The next run" and "the last run" are executions of the copy. A `Run`, and a
//! run that is split, joined or outdated, is a range of consecutive offsets.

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
/// How many target topics with the same name but different ids a ledger remembers. One ledger can serve several
/// targets, because clusters that were set up alike have the same cluster id.
const MAX_NAMESAKES: usize = 8;
/// The file is rewritten when it has doubled, and grown by this much.
const GROWTH_BYTES: u64 = 4 << 20;

/// Stands for the id and the epoch of a producer that is not idempotent, or has sent nothing yet.
pub(super) const NO_PRODUCER: (i64, i16) = (-1, -1);

/// Identifies a partition in a ledger: the number of its [`Pair`], and the partition number.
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
    /// Describes the copy: its source, its target cluster, and the options that select the records.
    pub copy: String,
    /// The topics that belong to this ledger, even if it has no pairs for them yet. `None` up to version 3.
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

/// How far the copy of one partition has come.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Position {
    /// The next offset of the source to copy.
    pub next: i64,
    /// The offset of the source that the last run set out to reach.
    pub goal: i64,
    /// The offset of the target after the last record that was written.
    pub target_next: i64,
    /// The producer's id and epoch, or [`NO_PRODUCER`].
    pub producer: (i64, i16),
    /// The sequence number of the first record that is not acknowledged yet.
    pub sequence: i32,
    /// The batches that were sent with `sequence` or a later number, and are not acknowledged. The broker stores at
    /// most one batch for each sequence number.
    pub unconfirmed: Vec<Sent>,
    /// The offsets of the source that were lost, and the evidence by which a later run recognizes the source's log.
    #[serde(default)]
    pub account: Account,
    /// One of the last records that were written. A later run recognizes the log of the target by it.
    pub target_mark: Option<Mark>,
}

/// A batch that is about to be sent, or is in flight.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Sent {
    /// The offsets that its records have in the source.
    pub runs: Vec<Range<i64>>,
    /// The next offset of the source to copy once this batch is acknowledged.
    pub next: i64,
    /// How many records lie between the position's sequence number and that of this batch. If two batches of 10
    /// records are in flight, it is 0 for the first and 10 for the second.
    #[serde(default)]
    pub ahead: i64,
}

impl Position {
    /// Finds the latest batch that was sent with the current sequence number and has this many records.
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

/// An offset mapping for records that are consecutive in both the source and the target.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Run {
    pub source: Range<i64>,
    /// The offset of the first record in the target.
    pub target: i64,
    /// Whether the mapping no longer holds: the source has other records at these offsets now, or they were copied
    /// again.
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

    /// Splits the run into the parts before and from an offset of the source. An empty part is `None`.
    pub fn split(self, offset: i64) -> (Option<Self>, Option<Self>) {
        let middle = offset.clamp(self.source.start, self.source.end);
        (self.part(self.source.start..middle), self.part(middle..self.source.end))
    }

    fn part(&self, source: Range<i64>) -> Option<Self> {
        if source.is_empty() {
            return None;
        }

        Some(Self {
            target: self.target + (source.start - self.source.start),
            source,
            is_outdated: self.is_outdated,
        })
    }

    /// Splits the run at an offset of the source, and marks the second part as outdated.
    pub fn outdated_from(self, offset: i64) -> impl Iterator<Item = Self> {
        let (valid, rest) = self.split(offset);
        valid.into_iter().chain(rest.map(Self::outdated))
    }
}

/// One line of a ledger.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Entry {
    Start(Header),
    /// Introduces a pair with its number. It replaces an earlier pair with the same names and the same target id.
    Pair(u32, Pair),
    /// Sets the whole position of a partition.
    At(Key, Box<Position>),
    Account(Key, Account),
    /// Sets [`Position::target_mark`].
    Marked(Key, Mark),
    /// An offset mapping. Compacting the file turns `Sent` and `Arrived` entries into these.
    Run(Key, Run),
    Sent(Key, Sent),
    /// The target has stored a batch. The numbers are its record count, and the target offset of its first record.
    Arrived(Key, i64, i64),
    /// The source has nothing to copy before this offset.
    Passed(Key, i64),
    /// The copy has ended with no batch in flight, so the next one has nothing to recover.
    Closed,
}

/// The result of replaying a ledger.
#[derive(Debug, Default)]
pub(super) struct State {
    pub pairs: BTreeMap<u32, Pair>,
    pub positions: BTreeMap<Key, Position>,
    /// Whether the last entry is [`Entry::Closed`].
    pub is_closed: bool,
}

impl State {
    /// Applies an entry, and calls `on_run` with the offset mappings that it establishes.
    fn apply(&mut self, entry: Entry, on_run: &mut dyn FnMut(Key, Run)) {
        self.is_closed = matches!(entry, Entry::Closed);

        match entry {
            Entry::Start(_) | Entry::Closed => {}
            Entry::Pair(number, pair) => self.add_pair(number, pair),
            Entry::At(key, position) => {
                self.positions.insert(key, *position);
            }
            Entry::Account(key, account) => self.position_mut(key).account = account,
            Entry::Marked(key, mark) => self.position_mut(key).target_mark = Some(mark),
            Entry::Run(key, run) => on_run(key, run),
            Entry::Sent(key, sent) => self.position_mut(key).unconfirmed.push(sent),
            Entry::Passed(key, next) => self.position_mut(key).next = next,
            Entry::Arrived(key, records, base_offset) => self.confirm_batch(key, records, base_offset, on_run),
        }
    }

    fn position_mut(&mut self, key: Key) -> &mut Position {
        self.positions.entry(key).or_default()
    }

    fn add_pair(&mut self, number: u32, pair: Pair) {
        if let Some(replaced) = self.pair_replaced_by(&pair) {
            self.pairs.remove(&replaced);
            self.positions.retain(|(number, _), _| *number != replaced);
        }
        self.pairs.insert(number, pair);
    }

    /// Among the pairs with the same names, finds the one with the same target id, or else the oldest if there are too
    /// many.
    fn pair_replaced_by(&self, new: &Pair) -> Option<u32> {
        let namesakes: Vec<_> = self
            .pairs
            .iter()
            .filter(|(_, old)| old.source == new.source && old.target == new.target)
            .collect();

        if let Some((number, _)) = namesakes.iter().find(|(_, old)| old.target_id == new.target_id) {
            return Some(**number);
        }
        if namesakes.len() >= MAX_NAMESAKES {
            let (oldest, _) = namesakes[0];
            return Some(*oldest);
        }
        None
    }

    /// Moves a position past a batch that the target has stored at `base_offset`.
    fn confirm_batch(&mut self, key: Key, records: i64, base_offset: i64, on_run: &mut dyn FnMut(Key, Run)) {
        let position = self.position_mut(key);
        let arrived = position.find_sent(records).cloned();

        // The sequence numbers of this batch are used up, so no other batch that starts with one of them can arrive.
        position.unconfirmed.retain_mut(|sent| {
            sent.ahead -= records;
            sent.ahead >= 0
        });

        let Some(sent) = arrived else { return };
        let mut target_next = base_offset;
        for source in sent.runs {
            let length = source.end - source.start;
            on_run(key, Run::new(source, target_next));
            target_next += length;
        }

        position.next = sent.next;
        position.target_next = target_next;
        position.sequence = increment_sequence(position.sequence, records as i32);
    }
}

/// A ledger and its state. It is read-only on disk until the first [`Ledger::rewrite`], so planning, dry runs and other
/// copies can add entries without changing the file.
#[derive(Debug)]
pub(super) struct Ledger {
    pub state: State,
    pub path: PathBuf,
    pub header: Header,
    /// The file to append to. `None` until the first [`Ledger::rewrite`].
    file: Option<BufWriter<File>>,
    /// The entries that were added while `file` was `None`.
    unwritten: Vec<Entry>,
    /// The offsets at which the source was found truncated. Replaying marks the runs from there on as outdated, until a
    /// rewrite stores them that way.
    rewound: BTreeMap<Key, i64>,
    /// The file size at which [`Ledger::sync`] compacts the file.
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

/// A draft that atomically replaces the file of a ledger when it is finished.
pub(super) struct Replacement {
    path: PathBuf,
    draft: PathBuf,
    file: BufWriter<File>,
    /// The first write error, which [`Replacement::finish`] reports.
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

    /// Syncs the draft and renames it to the ledger. Returns the open file, so that more entries can be appended.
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
    /// Creates a ledger with an empty state. [`Ledger::load`] reads the file.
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

    /// Fails if a running copy holds the lock of this ledger.
    pub fn check_idle(&self) -> Result {
        let lock = self.path.with_extension("lock");
        if lock.exists() {
            crate::lock(&lock).map(drop)
        } else {
            Ok(())
        }
    }

    /// Moves a position back to the offset at which the source was truncated. Call this only before
    /// [`Ledger::rewrite`].
    pub fn rewind(&mut self, key: Key, offset: i64) -> Result {
        let mut position = self.state.positions[&key].clone();
        position.next = offset;
        position.unconfirmed = Vec::new();
        position.account.rewind(offset);

        self.rewound.insert(key, offset);
        self.note(Entry::At(key, Box::new(position)))
    }

    pub fn load(&mut self) -> Result {
        self.state = self.replay(&mut |_, _| {})?;
        Ok(())
    }

    /// Replays the file and the unwritten entries. Calls `on_run` with every run, in order within each partition.
    pub fn replay(&mut self, on_run: &mut dyn FnMut(Key, Run)) -> Result<State> {
        self.flush()?;

        let mut on_run = |key, run: Run| {
            let rewound = self.rewound.get(&key).copied().unwrap_or(i64::MAX);
            for part in run.outdated_from(rewound) {
                on_run(key, part);
            }
        };

        let mut state = self.replay_file(&mut on_run)?;
        for entry in &self.unwritten {
            state.apply(entry.clone(), &mut on_run);
        }
        Ok(state)
    }

    fn replay_file(&self, on_run: &mut dyn FnMut(Key, Run)) -> Result<State> {
        let mut state = State::default();
        let mut file = match File::open(&self.path) {
            Ok(file) => BufReader::new(file),
            Err(e) if e.kind() == ErrorKind::NotFound => return Ok(state),
            Err(e) => return Err(about(&self.path)(e)),
        };

        let mut line = Vec::new();
        loop {
            line.clear();
            file.read_until(b'\n', &mut line).map_err(about(&self.path))?;

            // This is the end of the file, or a partial line that was being written when the copy was killed.
            if !line.ends_with(b"\n") {
                return Ok(state);
            }
            state.apply(self.parse_line(&line)?, on_run);
        }
    }

    fn parse_line(&self, line: &[u8]) -> Result<Entry> {
        let why = match serde_json::from_slice(line) {
            Err(_) => "is damaged",
            Ok(Entry::Start(header)) if header.version > VERSION => "needs a newer kt",
            Ok(Entry::Start(header)) if header.copy != self.header.copy => "belongs to another copy",
            Ok(entry) => return Ok(entry),
        };

        Err(refused(format!(
            "{} {why}; to start over, delete it, and its topics in the target",
            self.path.display()
        )))
    }

    /// Appends an entry, and applies it to the state. The entry is buffered until [`Ledger::flush`].
    pub fn note(&mut self, entry: Entry) -> Result {
        match &mut self.file {
            Some(file) => write_line(file, &entry).map_err(about(&self.path))?,
            None => self.unwritten.push(entry.clone()),
        }
        self.state.apply(entry, &mut |_, _| {});
        Ok(())
    }

    /// Makes the entries so far survive a kill of the process.
    pub fn flush(&mut self) -> Result {
        match &mut self.file {
            Some(file) => file.flush().map_err(about(&self.path)),
            None => Ok(()),
        }
    }

    /// Makes the entries so far survive a power failure, and compacts the file if it has grown enough.
    pub fn sync(&mut self) -> Result {
        self.flush()?;
        let Some(file) = self.file.as_ref().map(BufWriter::get_ref) else {
            return Ok(());
        };
        file.sync_data().map_err(about(&self.path))?;

        let size = file.metadata().map_err(about(&self.path))?.len();
        if size >= self.rewrite_at {
            self.rewrite()?;
        }
        Ok(())
    }

    /// Compacts the file by joining adjacent runs, and keeps it open for appending.
    pub fn rewrite(&mut self) -> Result {
        // All pairs are kept, under the same numbers.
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

    /// Writes the runs, pairs and positions of some pairs to another file. `numbers` selects the pairs, and maps their
    /// numbers here to their numbers there.
    pub fn copy_pairs(&mut self, numbers: &BTreeMap<u32, u32>, to: &mut Replacement) -> Result {
        let renumbered = |(pair, partition): Key| Some((*numbers.get(&pair)?, partition));

        // The last run of each partition is held back, because the next run may extend it.
        let mut last_runs = BTreeMap::<Key, Run>::new();
        let state = self.replay(&mut |key, run| {
            let Some(key) = renumbered(key) else { return };

            if let Some(last) = last_runs.get_mut(&key).filter(|last| last.is_continued_by(&run)) {
                last.source.end = run.source.end;
            } else if let Some(last) = last_runs.insert(key, run) {
                to.put(&Entry::Run(key, last));
            }
        })?;
        for (key, run) in last_runs {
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
