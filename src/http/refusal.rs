//! Why the server itself refuses a request.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};

/// Why a request is refused. Each service puts that into its own format: see [`Server::refusals`](crate::Server::refusals).
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The request may come from a web page.
    #[error("{0}")]
    Forbidden(&'static str),
    /// The request has no name and password of a user.
    #[error("Unauthorized")]
    Unauthorized,
    #[error("the request is too long")]
    TooLarge,
    /// The body did not arrive whole and in time.
    #[error("the request is incomplete")]
    Incomplete,
}

impl Refusal {
    pub fn status(self) -> StatusCode {
        match self {
            Self::Forbidden(_) => StatusCode::FORBIDDEN,
            Self::Unauthorized => StatusCode::UNAUTHORIZED,
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Incomplete => StatusCode::REQUEST_TIMEOUT,
        }
    }
}

/// As a line of plain text.
impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        (self.status(), format!("{self}\n")).into_response()
    }
}
