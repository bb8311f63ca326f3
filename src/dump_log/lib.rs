//! Prints the files of a log directory (Kafka: `DumpLogSegments`), [`verify`]s them, and [`salvage`]s their records.
//!
//! `scan` divides a segment into intact runs and damage in one pass, and both build on that. A salvaged copy consists of
//! the intact bytes, plus empty batches for the lost offsets. The broker's own recovery builds its indexes.
//!
//! This package is an internal of `kt`, and may change with any release.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod blocks;
mod decoder;
mod index;
mod java;
mod json;
mod listing;
mod log;
mod marks;
mod progress;
mod render;
mod report;
pub mod salvage;
mod scan;
mod search;
mod selection;
mod shown;
mod text;
pub mod verify;

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub use blocks::OutFile;
pub use decoder::{Decoder, Plain};
pub use java::split_commas;
pub use json::Writer as Json;
use kt_formats::internal_topic::DecodeError;
use kt_formats::log::inspect::InspectError;
use kt_formats::record::RecordError;
use kt_records::jq::Query;
use report::Report;
pub use search::has_segments;
pub use selection::Selection;
pub use shown::{Remark, Shown, partition_at};

pub type Result<T = (), E = Error> = std::result::Result<T, E>;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Output(#[from] io::Error),
    #[error(transparent)]
    File(#[from] InspectError),
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error(transparent)]
    Decode(#[from] DecodeError),
    #[error("{}: {source}", .path.display())]
    Path { path: PathBuf, source: io::Error },
    #[error(
        "{} is neither a segment nor a partition's directory. Give one such as data/orders-0 or \
         data/orders-0/00000000000000000000.log",
        .0.display()
    )]
    NoSegments(PathBuf),
    /// It ends a dump from within, which then succeeds.
    #[error("the requested number of records has been printed")]
    LimitReached,
    #[error("--jq: {why} (at offset {offset} of {file})")]
    Query { why: String, offset: i64, file: String },
    /// In the words of Kafka's tool.
    #[error("{0}")]
    Failed(String),
}

impl Error {
    pub fn failed(text: impl Into<String>) -> Self {
        Self::Failed(text.into())
    }

    fn at(path: &Path) -> impl FnOnce(io::Error) -> Self {
        |source| Self::Path {
            path: path.to_owned(),
            source,
        }
    }
}

/// Where a dump goes.
pub trait Terminal {
    fn out(&mut self) -> &mut dyn Write;

    /// An expression that `out` applies to each line of JSON, if it may as well run ahead on other threads.
    fn query(&self) -> Option<Arc<Query>>;

    /// The stream for the results of [`Terminal::query`].
    fn out_after_query(&mut self) -> &mut dyn Write;

    /// The file behind `out`, if it is one.
    ///
    /// # Errors
    /// It cannot be opened again.
    fn out_file(&self) -> io::Result<Option<OutFile>>;

    /// Gets each selected record if [`Options::passes_records`] is set. Returns whether it has printed the record.
    ///
    /// # Errors
    /// It cannot be decoded or written.
    fn record(&mut self, shown: &Shown) -> Result<bool>;

    /// Prints a line that is not data.
    ///
    /// # Errors
    /// It cannot be written.
    fn tell(&mut self, line: &str) -> io::Result<()>;

    /// Reports that a segment is damaged, after its batches were printed. Kafka's script does not.
    ///
    /// # Errors
    /// It cannot be written.
    fn warn_of_damage(&mut self, file: &str, bad_checksums: u64) -> io::Result<()>;

    /// Shows how many bytes are done, until the function is dropped.
    fn progress(&self, total_bytes: u64, while_printing: bool) -> Box<dyn Fn(u64) + Sync>;
}

/// As in Kafka, an invalid value that only one kind of file needs is an error once such a file is reached.
#[derive(Debug)]
pub struct Options {
    /// Kafka's tool reads neither directories nor deleted segments. It reports what is normal in a healthy log: gaps
    /// between offsets, and the zeros of preallocated files.
    pub is_like_kafka: bool,
    pub print_data: bool,
    pub deep: bool,
    pub skip_record_metadata: bool,
    /// Passes the records of segments to [`Terminal::record`], and prints no text.
    pub passes_records: bool,
    pub max_records: Option<u64>,
    /// Compares indexes with their logs, and prints no entries.
    pub verify_only: bool,
    pub sanity_only: bool,
    pub selection: Arc<Selection>,
    pub max_message_size: Result<i32, String>,
    pub max_bytes: Result<i32, String>,
    pub decoder: Result<Decoder, String>,
}

/// One run: options, buffered output, and the findings to report at the end.
pub struct Dump<'a> {
    terminal: &'a mut dyn Terminal,
    options: Options,
    report: Report,
    /// Output not yet passed to `terminal`.
    buffer: Vec<u8>,
    json: Option<Json>,
    /// The directory of the last segment, and its log start offset.
    log_start: Option<(PathBuf, Option<i64>)>,
    /// How many more records may be printed.
    records_left: Option<u64>,
}

impl std::fmt::Debug for Dump<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Dump")
            .field("options", &self.options)
            .finish_non_exhaustive()
    }
}

impl<'a> Dump<'a> {
    /// Without `json`, it prints Kafka's text.
    pub fn new(terminal: &'a mut dyn Terminal, options: Options, json: Option<Json>) -> Self {
        Self {
            terminal,
            records_left: options.max_records,
            options,
            report: Report::default(),
            buffer: Vec::new(),
            json,
            log_start: None,
        }
    }

    /// Prints the files, and then the findings. Returns whether any file is damaged.
    ///
    /// # Errors
    /// A file cannot be read to its end, or the output cannot be written.
    pub fn print(mut self, files: &[String]) -> Result<bool> {
        let end = files.iter().try_for_each(|file| self.file(file));
        self.finish(end)?;

        self.report.print(self.terminal)?;
        Ok(self.report.is_damaged())
    }

    /// Completes the output, also after a failure.
    fn finish(&mut self, end: Result) -> Result {
        if let Some(json) = &mut self.json {
            json.finish(&mut self.buffer);
        }

        match end {
            Err(Error::LimitReached) => self.flush(),
            end => self.flush().and(end),
        }
    }

    fn prints_text(&self) -> bool {
        self.json.is_none() && !self.options.passes_records
    }

    fn ensure_below_limit(&self) -> Result {
        if self.records_left == Some(0) {
            return Err(Error::LimitReached);
        }
        Ok(())
    }

    /// Prints a line, if the output is Kafka's text.
    fn print_line(&mut self, line: std::fmt::Arguments<'_>) {
        if self.prints_text() {
            let _ = writeln!(self.buffer, "{line}");
        }
    }

    fn print_err(&mut self, line: &str) -> Result {
        self.flush()?;
        Ok(self.terminal.tell(line)?)
    }

    fn flush(&mut self) -> Result {
        self.terminal.out().write_all(&self.buffer)?;
        self.buffer.clear();
        Ok(())
    }

    fn flush_if_large(&mut self) -> Result {
        if self.buffer.len() >= 256 * 1024 {
            self.flush()
        } else {
            Ok(())
        }
    }

    fn file(&mut self, name: &str) -> Result {
        let file = java::normalize(name);
        let path = Path::new(&file);
        if !self.options.is_like_kafka && path.is_dir() {
            return self.partition(path);
        }

        self.print_line(format_args!("Dumping {file}"));
        let file_name = path
            .file_name()
            .map(|n| n.to_string_lossy().into_owned())
            .unwrap_or_default();
        let suffix = file_name.rfind('.').map_or("", |at| &file_name[at..]);
        match suffix {
            ".log" | ".checkpoint" => self.log(&file, &file_name, None),
            ".deleted" if !self.options.is_like_kafka && file_name.ends_with(".log.deleted") => {
                self.log(&file, file_name.trim_end_matches(suffix), None)
            }
            ".index" => self.index(&file, &file_name),
            ".timeindex" => self.time_index(&file, &file_name),
            ".snapshot" => self.producer_snapshot(&file),
            ".txnindex" => self.txn_index(&file, &file_name),
            _ => {
                self.report.note_failure();

                self.print_err(&format!("Ignoring unknown file {file}"))
            }
        }
    }
}

/// The base offset in a segment file's name: everything before the first dot.
fn base_offset(file_name: &str) -> Result<i64> {
    let stem = file_name.split('.').next().unwrap_or_default();
    java::parse_long(stem).ok_or_else(|| Error::failed(format!("For input string: \"{stem}\"")))
}
