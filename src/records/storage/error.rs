//! Why one of kt's services cannot load or store the state that it keeps in Kafka topics. A service uses
//! `Error::is_retriable` to decide whether it starts over.

use kt_client::{ApiError, producer};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use crate::Gap;

#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    #[error("{}", .0.full_text())]
    Kafka(#[from] ApiError),
    #[error(transparent)]
    Write(#[from] producer::Error),
    /// A transaction is still open at the deadline, so the end of the stored state is not known.
    #[error("partition {0} has an open transaction")]
    OpenTransaction(TopicPartition),
    /// Some of the stored records could not be read, so the loaded state would be incomplete.
    #[error("{0}")]
    Unread(Gap),
}

impl Error {
    /// Whether starting again from what is stored, with a new producer, may help.
    pub fn is_retriable(&self) -> bool {
        match self {
            // Kafka counts CORRUPT_MESSAGE as retriable, but a corrupt record is still there on the next attempt.
            Self::Kafka(e) => e.is_retriable() && e.code != ErrorCode::CORRUPT_MESSAGE,
            Self::Write(e) => e.is_retriable(),
            Self::OpenTransaction(_) | Self::Unread(_) => true,
        }
    }
}

impl From<Error> for ApiError {
    fn from(e: Error) -> Self {
        match e {
            Error::Kafka(e) => e,
            Error::Write(e) => e.into(),
            // Both errors mean that waiting has not helped.
            Error::OpenTransaction(_) | Error::Unread(_) => Self::timeout(e.to_string()),
        }
    }
}
