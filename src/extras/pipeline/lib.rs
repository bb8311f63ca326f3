//! Looks after what pipelines write: [`expect`] judges records, [`dead_letters`] sends failed ones back, and [`analyze`]
//! tells what a topic holds.
//!
//! This package is an internal of `kt`, and may change with any release.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod analyze;
pub mod dead_letters;
pub mod expect;
mod pass;

use kt_client::ApiError;
use kt_records::{Received, SelectionError};
pub use pass::{Pass, Progress, Source};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{}", .0.full_text())]
    Kafka(#[from] ApiError),
    #[error(transparent)]
    Storage(#[from] kt_records::storage::Error),
    #[error(transparent)]
    Write(#[from] kt_client::producer::Error),
    #[error(transparent)]
    Harm(#[from] kt_common::harm::Refused),
    /// Records cannot be read, decoded or filtered.
    #[error("{0}")]
    Unread(String),
    /// Something is no longer as it was at the start.
    #[error("{0}")]
    Changed(String),
}

impl From<SelectionError> for Error {
    fn from(e: SelectionError) -> Self {
        let (SelectionError::Undecodable(why) | SelectionError::Undecided(why)) = e;
        Self::Unread(why)
    }
}

type Result<T = (), E = Error> = std::result::Result<T, E>;

/// `orders-0 at offset 7`
fn place_of(r: &Received<'_>) -> String {
    format!("{}-{} at offset {}", r.topic, r.partition, r.offset)
}

/// The start of a text, on one line.
fn excerpt(text: &str, length: usize) -> String {
    match text.char_indices().nth(length) {
        Some((end, _)) => format!("{}...", kt_formats::printable::line(&text[..end])),
        None => kt_formats::printable::line(text).into_owned(),
    }
}

/// The id of a registry's schema that bytes begin with.
pub fn schema_id(bytes: &[u8]) -> Option<u32> {
    let [0, id @ ..] = *bytes.first_chunk::<5>()? else {
        return None;
    };
    Some(u32::from_be_bytes(id)).filter(|id| *id > 0)
}
