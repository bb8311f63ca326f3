//! Distinguishes temporary ("passing") errors from permanent ones. Kept for users of earlier releases.

use kt_client::ApiError;
use kt_formats::wire::ErrorCode;

/// Creates a temporary error, after which the caller should restart from its stored positions.
pub fn passing(text: impl Into<String>) -> ApiError {
    ApiError::with_text(ErrorCode::NETWORK_EXCEPTION, text)
}

/// Whether an error is temporary, so that starting again with a new producer may help.
///
/// Kafka counts `CORRUPT_MESSAGE` as retriable, but older brokers also return it for a record that they never accept,
/// such as one without a key in a compacted topic.
pub fn passes(e: &ApiError) -> bool {
    kt_client::producer::is_about_the_producer(e) || (e.is_retriable() && e.code != ErrorCode::CORRUPT_MESSAGE)
}

/// The text of an error with those of its causes.
pub fn describe(e: &ApiError) -> String {
    e.full_text()
}

/// Prefixes an error with its context. The result is temporary if the original is.
pub fn about(what: impl std::fmt::Display, e: &ApiError) -> ApiError {
    let text = format!("{what}: {}", describe(e));
    if passes(e) {
        passing(text)
    } else {
        ApiError::with_text(e.code, text)
    }
}
