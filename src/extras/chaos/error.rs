//! Why an experiment, or one of its runs, cannot go on.

use std::io;

use kt_broker::control::ControlError;
use kt_client::ApiError;

use crate::input::MIN_RECORDS;

/// An error of a [`Host`](crate::Host). It reaches the caller unchanged, who can downcast it.
pub type HostError = Box<dyn std::error::Error + Send + Sync>;

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error(transparent)]
    Host(#[from] HostError),
    #[error("{}", .0.full_text())]
    Connect(#[from] ApiError),
    /// The input cannot be written, or the output cannot be read.
    #[error(transparent)]
    Records(#[from] kt_pipeline::Error),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("--input: the cluster has no topic {0}; add --topic {0}:3")]
    UnknownInputTopic(String),
    #[error("the last --input needs at least {MIN_RECORDS} records; about 100 work well")]
    TooFewRecords,
    #[error("cannot start {program}: {cause}")]
    Launch { program: String, cause: io::Error },
    #[error("{command}: {cause}")]
    Control { command: String, cause: ControlError },
    #[error("cannot move the {kind} {name}: {cause}")]
    Move {
        kind: &'static str,
        name: String,
        cause: ControlError,
    },
    /// With the exit code, and the last line of the command's output.
    #[error("{0}")]
    ResetFailed(String),
    /// With the option that names the shell command.
    #[error("{0} did not end within --timeout")]
    ShellTimedOut(&'static str),
}
