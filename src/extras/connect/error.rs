//! Errors of clients and files as Connect's exceptions, and those as answers of the REST API.

use std::io;

use kt_client::ApiError;
use kt_connect_plugins::Error;

/// A client's error, with its causes.
pub(crate) fn client_error(e: impl Into<ApiError>) -> Error {
    Error::connect(e.into().full_text())
}

pub(crate) fn io_error(file: &str, e: &io::Error) -> Error {
    Error::new("java.io.IOException", format!("{file}: {e}"))
}

/// The messages of an error and of its causes, in one line.
pub(crate) fn summary(e: &Error) -> String {
    let chain = std::iter::successors(Some(e), |e| e.cause.as_deref());
    Vec::from_iter(chain.map(|e| {
        e.message
            .as_deref()
            .unwrap_or(e.class)
            .trim_end_matches([':', ' ', '.'])
    }))
    .join(": ")
}

/// Why a request fails.
#[derive(Debug)]
pub(crate) struct Refused {
    pub status: u16,
    /// Null for some of Java's exceptions.
    pub message: Option<String>,
}

pub(crate) type Answer<T = ()> = Result<T, Refused>;

impl Refused {
    pub fn new(status: u16, message: impl Into<String>) -> Self {
        Self {
            status,
            message: Some(message.into()),
        }
    }

    pub fn bad(message: impl Into<String>) -> Self {
        Self::new(400, message)
    }

    pub fn not_found(message: impl Into<String>) -> Self {
        Self::new(404, message)
    }
}

impl From<Error> for Refused {
    fn from(e: Error) -> Self {
        Self {
            status: 500,
            message: e.message,
        }
    }
}

impl From<ApiError> for Refused {
    fn from(e: ApiError) -> Self {
        client_error(e).into()
    }
}
