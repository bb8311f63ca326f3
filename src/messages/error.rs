//! Why a message cannot be read or written.

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MessageError {
    #[error("{0} has no version {1}")]
    UnknownVersion(&'static str, i16),
    /// `at` is the position in the message.
    #[error("{what} at byte {at}")]
    Malformed { what: &'static str, at: usize },
    #[error("field {0} is set, but version {1} does not have it")]
    NotInVersion(&'static str, i16),
    #[error("{0} bytes or items are too many for one field")]
    TooLong(usize),
}
