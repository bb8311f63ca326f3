//! Sorted sequences of entries, and their merge.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Seek};

use super::entry::Entry;

const FILE_BUFFER_BYTES: usize = 128 << 10;

/// Entries in their order, at most one for each key and partition.
#[derive(Debug)]
pub(super) enum Run {
    Memory(std::vec::IntoIter<Entry>),
    File(BufReader<File>),
}

impl Run {
    fn next_entry(&mut self) -> io::Result<Option<Entry>> {
        match self {
            Self::Memory(entries) => Ok(entries.next()),
            Self::File(file) => Entry::read(file),
        }
    }
}

/// Reads several runs as one.
#[derive(Debug)]
pub(super) struct Merge {
    runs: Vec<Run>,
    /// The next entry of each run, with the run's index.
    heads: BinaryHeap<Reverse<(Entry, usize)>>,
}

impl Merge {
    pub fn of(mut runs: Vec<Run>) -> io::Result<Self> {
        let mut heads = BinaryHeap::new();
        for (index, run) in runs.iter_mut().enumerate() {
            if let Some(entry) = run.next_entry()? {
                heads.push(Reverse((entry, index)));
            }
        }

        Ok(Self { runs, heads })
    }

    /// Skips the entries that a later offset of the same key and partition replaces.
    pub fn next_entry(&mut self) -> io::Result<Option<Entry>> {
        while let Some(Reverse((entry, index))) = self.heads.pop() {
            if let Some(following) = self.runs[index].next_entry()? {
                self.heads.push(Reverse((following, index)));
            }

            let is_replaced = self
                .heads
                .peek()
                .is_some_and(|Reverse((next, _))| next.source == entry.source && next.key == entry.key);
            if !is_replaced {
                return Ok(Some(entry));
            }
        }
        Ok(None)
    }

    /// The file has no name, so the records do not outlast the process, however it ends.
    pub fn into_file(mut self) -> io::Result<Run> {
        let mut out = BufWriter::with_capacity(FILE_BUFFER_BYTES, tempfile::tempfile()?);
        while let Some(entry) = self.next_entry()? {
            entry.write(&mut out)?;
        }

        let mut file = out.into_inner()?;
        file.rewind()?;
        Ok(Run::File(BufReader::with_capacity(FILE_BUFFER_BYTES, file)))
    }
}
