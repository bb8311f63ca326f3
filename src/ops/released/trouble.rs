//! Tells the errors that pass from those that do not.

use kt_client::ApiError;
use kt_formats::wire::ErrorCode;

/// An error after which the work starts again from the stored positions.
pub fn passing(text: impl Into<String>) -> ApiError {
    ApiError::with_text(ErrorCode::NETWORK_EXCEPTION, text)
}

/// Whether starting again, with a new producer, may help.
pub fn passes(e: &ApiError) -> bool {
    kt_client::producer::is_about_the_producer(e) || (e.is_retriable() && e.code != ErrorCode::CORRUPT_MESSAGE)
}

/// The text of an error with those of its causes.
pub fn describe(e: &ApiError) -> String {
    e.full_text()
}

/// Says what an error is about. It passes if the original does.
pub fn about(what: impl std::fmt::Display, e: &ApiError) -> ApiError {
    let text = format!("{what}: {}", describe(e));
    match passes(e) {
        true => passing(text),
        false => ApiError::with_text(e.code, text),
    }
}
