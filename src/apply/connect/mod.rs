//! Manages Kafka Connect through the REST API of any worker.
//!
//! All calls block. Nothing that they return contains a secret, except for a [`Definition`]. Read the modules in this
//! order:
//!
//! 1. `workers` sends the requests, and retries them.
//! 2. `definition`, [`status`], [`plugins`] and [`offsets`] read from the workers, and [`secrets`] hides their secrets.
//!    `liveness` notices dead workers, and `verdict` says whether each task does what it should.
//! 3. `step` makes changes: every change is a [`Step`]. `waiting` polls until a change shows.
//! 4. [`drift`] and [`undo`] plan the steps for `kt apply` and `kt undo`.
//!
//! [`stored`] is separate: it hides the secrets in the records of Connect's config topic.

mod definition;
pub mod drift;
mod liveness;
pub mod offsets;
pub mod plugins;
pub mod rows;
pub mod secrets;
pub mod status;
mod step;
pub mod stored;
#[cfg(test)]
mod tests;
pub mod undo;
pub mod verdict;
mod waiting;
mod workers;

use std::fmt;

pub use definition::{Config, Definition, Spec, TargetState};
pub use step::{Restart, Step};
pub use workers::{PREFIX, URL, Workers};

/// Why a request to the workers has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    pub kind: ErrorKind,
    text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// No worker can be used, because of the settings, the network or authentication.
    Unreachable,
    /// A request got no response, so it may have taken effect.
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

    /// Whether the error is about the Connect cluster as a whole, and not about one connector.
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

/// Turns a `NotFound` error into `Ok(None)`.
fn if_found<T>(response: Result<T, Error>) -> Result<Option<T>, Error> {
    match response {
        Err(e) if e.kind == ErrorKind::NotFound => Ok(None),
        response => response.map(Some),
    }
}

/// Returns the path `/connectors/NAME`, followed by `rest`.
fn path(connector: &str, rest: &str) -> String {
    format!("/connectors/{}{rest}", kt_client::rest::segment(connector))
}
