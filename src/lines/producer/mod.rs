//! Sends the lines of a file or a pipe to a topic.
//!
//! An [`Input`] reads blocks of lines on a thread of its own, and a [`Parser`] turns each block into [`Records`]. A
//! [`Sender`] passes them through the gate for writes to an [`Engine`], and collects those that fail. [`FailedLines`] saves
//! their lines for a retry.

mod csv;
mod documents;
mod engine;
mod failed_lines;
mod failures;
mod feed;
mod files;
mod hints;
mod input;
mod key_field;
mod paced;
mod parser;
mod preview;
mod reader;
mod records;
mod rereadable;
mod sender;
mod source;

use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

pub use csv::{CellType, Csv, CsvError, EmptyCell, Fields, Layout as CsvLayout};
pub use engine::{Engine, LibrdkafkaOptions};
pub use failed_lines::{FailedLines, Origin, Saved, Spool};
pub use failures::Failures;
pub use input::{Blocks, Input};
pub use key_field::{KeyField, NoKeyField};
use kt_client::producer::record::FailedRecord;
use kt_formats::text::Problem;
pub use parser::{Fixed, Parser};
pub use reader::{Headers, LineReader, Record};
pub use records::Records;
pub use rereadable::Rereadable;
pub use sender::{Reporter, Sender, Settings};
pub use source::{HeaderDoubt, Notes, Piece, Source, Splitting};

/// Why no more lines are sent.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("{name}: {problem}{}", advice(.problem))]
    Input { name: String, problem: Problem },
    #[error("record {number} of the input: {why}")]
    Unsplittable { number: u64, why: source::SplitError },
    #[error("line {number}: {why}")]
    BadRow { number: u64, why: source::SplitError },
    #[error("line {number}: {why}")]
    BadLine { number: u64, why: String },
    #[error("there is no partition {partition} in topic '{topic}'; the last one is {last}")]
    NoPartition { topic: String, partition: i32, last: usize },
    /// The properties have a `transactional.id`, but no transaction has begun. The text is that of Java's producer.
    #[error("Cannot add partition {topic}-{partition} to transaction before completing a call to initTransactions")]
    NoTransaction { topic: String, partition: i32 },
    /// The gate has stopped the next records.
    #[error(transparent)]
    Refused(#[from] kt_changes::writes::Error),
    /// A record has failed while the sender waited for each one.
    #[error("{}", .0.error.full_text())]
    Record(Box<FailedRecord>),
    #[error("--failed-lines: {} is not empty; name another file, or delete it", .0.display())]
    FailedLinesExist(PathBuf),
    #[error("--failed-lines: cannot keep a copy of the input: {0}")]
    Spool(io::Error),
    #[error("{}: {error}", .path.display())]
    File { path: PathBuf, error: io::Error },
    #[error("{}", .0.text())]
    Producer(#[from] kt_client::ApiError),
    /// The [`Reporter`] could not print, or a thread has failed.
    #[error(transparent)]
    Io(#[from] io::Error),
}

type Result<T = (), E = Error> = std::result::Result<T, E>;

impl Error {
    fn file(path: impl Into<PathBuf>, error: io::Error) -> Self {
        Self::File {
            path: path.into(),
            error,
        }
    }
}

fn advice(problem: &Problem) -> &'static str {
    match problem {
        Problem::LongLine { .. } => ", unless max.request.size allows larger records",
        Problem::NotUtf8 { .. } => ", or send bytes as value_base64 with --input-format jsonl",
        _ => "",
    }
}

/// A flag that the caller sets when a signal asks the process to end. It is read for every record.
#[derive(Clone, Copy, Debug)]
pub struct Interrupt(pub &'static AtomicBool);

impl Interrupt {
    fn is_requested(self) -> bool {
        self.0.load(Ordering::Acquire)
    }
}
