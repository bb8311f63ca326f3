//! The errors that end a copy or a mirror. Problems that let a copy continue are `Shortfall`s instead.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use kt_changes::operations;
use kt_client::{ApiError, producer};
use kt_common::harm;
use kt_formats::TopicPartition;
use kt_formats::record::RecordError;
use kt_records::storage;

pub(crate) type Result<T = (), E = Error> = std::result::Result<T, E>;

#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    #[error("{}", .0.full_text())]
    Kafka(#[from] ApiError),
    /// A mirror cannot read or write a topic.
    #[error(transparent)]
    Storage(#[from] storage::Error),
    /// The target has not accepted a batch. `offset` is the source offset of the batch's first record.
    #[error("the records from offset {offset} on cannot be written to the target: {cause}{}", in_doubt_note(.cause))]
    Write { offset: i64, cause: Box<producer::Error> },
    #[error("{}: {why}", .path.display())]
    File { path: PathBuf, why: String },
    /// The disk of a backup has no room for a file.
    #[error("{}: {why}; 'kt backup prune' works without free space", .path.display())]
    DiskFull { path: PathBuf, why: String },
    /// A file of a backup is not as it was written.
    #[error("{} is damaged: {why}; {advice}", .path.display())]
    Damaged {
        path: PathBuf,
        why: String,
        advice: &'static str,
    },
    /// Another run holds this lock file.
    #[error(
        "the same copy is already running for one of these topics, or another one for this backup; it holds the lock \
         {}",
        .0.display()
    )]
    Running(PathBuf),
    /// Another process has changed the backup that this one is writing to.
    #[error("another process has changed {}, so this one stops; the backup is not damaged", .0.display())]
    Overtaken(PathBuf),
    /// A record of the source cannot be read, filtered, masked or translated, or is too large.
    #[error("offset {offset} of partition {partition}: {why}")]
    Record {
        partition: TopicPartition,
        offset: i64,
        why: String,
    },
    #[error("topic {0} of the source was deleted and created again")]
    SourceRecreated(String),
    #[error("partition {partition} of the source was truncated: it no longer reaches offset {offset}")]
    SourceTruncated { partition: TopicPartition, offset: i64 },
    #[error(
        "{} is archived; restore it in the bucket, as with 'aws s3api restore-object', and run this again",
        .0.display()
    )]
    Archived(PathBuf),
    /// Some topics of the source cannot be copied, although the others could be. The map has the reason for each topic
    /// name.
    #[error("{}", .0.values().cloned().collect::<Vec<_>>().join("\n"))]
    Topics(BTreeMap<String, String>),
    /// The copy would do a harm that the user has not accepted.
    #[error(transparent)]
    Harm(#[from] harm::Refused),
    /// The requested copy conflicts with the source, the target or an earlier run. The text says what to do.
    #[error("{0}")]
    Refused(String),
}

/// Returns a note for an error after which the records may be in the target after all. The reported count of copied
/// records includes only those that were acknowledged.
fn in_doubt_note(cause: &producer::Error) -> &'static str {
    match cause {
        producer::Error::TimedOut { .. }
        | producer::Error::Refused {
            may_be_written: true, ..
        } => "\nwhether the target has some of them is unknown; the same command resumes without duplicates",
        _ => "",
    }
}

impl Error {
    /// Whether records are there, but the user cannot read them.
    pub(crate) fn hides_records(&self) -> bool {
        match self {
            Self::Kafka(e) => e.is_authorization(),
            Self::Archived(_) => true,
            _ => false,
        }
    }

    pub(crate) fn of_topic(name: &str, why: String) -> Self {
        Self::Topics([(name.to_owned(), why)].into())
    }

    /// Whether a mirror should start again from its stored positions.
    pub(crate) fn is_retriable(&self) -> bool {
        match self {
            // The storage's rule differs from Kafka's own: it does not retry a corrupt record.
            Self::Kafka(e) => storage::Error::Kafka(e.clone()).is_retriable(),
            Self::Storage(e) => e.is_retriable(),
            Self::SourceRecreated(_) => true,
            _ => false,
        }
    }
}

impl From<producer::Error> for Error {
    fn from(e: producer::Error) -> Self {
        Self::Storage(e.into())
    }
}

impl From<operations::Error> for Error {
    fn from(e: operations::Error) -> Self {
        match e {
            operations::Error::Request(cause) => Self::Kafka(cause),
            operations::Error::Harm(refusal) => Self::Harm(refusal),
            other => refused(other.to_string()),
        }
    }
}

impl From<RecordError> for Error {
    fn from(e: RecordError) -> Self {
        Self::Kafka(e.into())
    }
}

impl From<Error> for ApiError {
    fn from(e: Error) -> Self {
        match e {
            Error::Kafka(e) => e,
            other => Self::kafka(other.to_string()),
        }
    }
}

pub(crate) fn refused(text: impl Into<String>) -> Error {
    Error::Refused(text.into())
}

/// Returns a function for `map_err` that adds the path of a file to an error.
pub(crate) fn about<E: Display>(path: &Path) -> impl Fn(E) -> Error {
    move |e| Error::File {
        path: path.to_owned(),
        why: e.to_string(),
    }
}
