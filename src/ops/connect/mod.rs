//! Kafka Connect, through the REST API of any worker. The calls block, and nothing that they return has a secret, except
//! for a [`Definition`].
//!
//! `workers` sends requests, `status`, `plugins` and `offsets` read, and every change is a [`Step`]. `drift` and `undo`
//! find the steps for files and for an entry of the journal.

mod definition;
pub mod drift;
pub mod offsets;
pub mod plugins;
pub mod secrets;
pub mod status;
mod step;
pub mod stored;
#[cfg(test)]
mod tests;
pub mod undo;
mod waiting;
mod workers;

use std::fmt;

pub use definition::{Config, Definition, Spec, Target};
pub use step::{Restart, Step};
pub use workers::{PREFIX, URL, Workers};

/// Why the workers did not do what they were asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    pub kind: ErrorKind,
    text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// No worker can be used: by the settings, the network or the login.
    Unreachable,
    /// A request got no answer, and may have taken effect.
    Unconfirmed,
    NotFound,
    Refused,
}

impl Error {
    fn new(kind: ErrorKind, text: impl Into<String>) -> Self {
        Self {
            kind,
            text: text.into(),
        }
    }

    fn refused(text: impl Into<String>) -> Self {
        Self::new(ErrorKind::Refused, text)
    }

    /// Whether it would be the same for any other connector.
    pub fn is_general(&self) -> bool {
        matches!(self.kind, ErrorKind::Unreachable | ErrorKind::Unconfirmed)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Error {}

fn if_found<T>(answer: Result<T, Error>) -> Result<Option<T>, Error> {
    match answer {
        Err(e) if e.kind == ErrorKind::NotFound => Ok(None),
        answer => answer.map(Some),
    }
}

/// `/connectors/NAME` and what follows.
fn path(connector: &str, rest: &str) -> String {
    format!("/connectors/{}{rest}", kt_client::rest::segment(connector))
}
