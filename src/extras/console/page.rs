//! What a view answers: a page, or why there is none.

use axum::http::StatusCode;
use axum::response::Response;
use kt_client::ApiError;
use kt_common::command::Command;
use kt_common::harm::{HarmId, Refused};
use kt_formats::wire::ErrorCode;
use maud::Html;
use serde_json::Value;

use crate::visit::Visit;

#[derive(Debug)]
pub struct Page {
    pub title: String,
    /// The pages above it, with their addresses.
    pub trail: Vec<(String, String)>,
    /// Beside the title.
    pub actions: Html,
    pub body: Html,
    pub command: Option<Command>,
    /// What the command prints with `-o json`. It is only made for a visit that wants it.
    pub json: Option<String>,
    pub has_json: bool,
    /// How often the browser asks for it again.
    pub refresh_ms: Option<u32>,
    pub status: StatusCode,
}

impl Page {
    pub fn new(title: impl Into<String>, body: Html) -> Self {
        Self {
            title: title.into(),
            trail: Vec::new(),
            actions: Html::default(),
            body,
            command: None,
            json: None,
            has_json: false,
            refresh_ms: None,
            status: StatusCode::OK,
        }
    }

    pub fn below(mut self, title: &str, url: String) -> Self {
        self.trail.push((title.to_owned(), url));
        self
    }

    pub fn actions(self, actions: Html) -> Self {
        Self { actions, ..self }
    }

    pub fn command(self, command: Command) -> Self {
        Self {
            command: Some(command),
            ..self
        }
    }

    pub fn json(self, visit: &Visit, make: impl FnOnce() -> Value) -> Self {
        Self {
            json: visit.wants_json().then(|| make().to_string()),
            has_json: true,
            ..self
        }
    }

    pub fn live(self) -> Self {
        self.every(2000)
    }

    pub fn every(self, ms: u32) -> Self {
        Self {
            refresh_ms: Some(ms),
            ..self
        }
    }
}

#[derive(Debug)]
pub enum Answer {
    Page(Box<Page>),
    /// A download, a stream or a redirection.
    Other(Response),
}

impl From<Page> for Answer {
    fn from(page: Page) -> Self {
        Self::Page(Box::new(page))
    }
}

impl From<Response> for Answer {
    fn from(response: Response) -> Self {
        Self::Other(response)
    }
}

#[derive(Clone, Debug)]
pub struct Failure {
    pub status: StatusCode,
    pub title: &'static str,
    pub text: String,
    /// The harm for which a change was refused. The visitor can accept it.
    pub harm: Option<HarmId>,
}

impl From<Refused> for Failure {
    fn from(refused: Refused) -> Self {
        Self {
            harm: Some(refused.id()),
            ..Self::new(
                StatusCode::CONFLICT,
                "Refused",
                format!("This was {}", refused.reason()),
            )
        }
    }
}

impl Failure {
    fn new(status: StatusCode, title: &'static str, text: impl Into<String>) -> Self {
        Self {
            status,
            title,
            text: text.into(),
            harm: None,
        }
    }

    pub fn invalid(text: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "Invalid request", text)
    }

    pub fn missing(text: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "Not found", text)
    }

    pub fn forbidden(text: impl Into<String>) -> Self {
        Self::new(StatusCode::FORBIDDEN, "Not allowed", text)
    }

    /// Its page asks again by itself.
    pub fn away(title: &'static str, text: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, title, text)
    }

    pub fn stopping() -> Self {
        Self::away(
            "The console is stopping",
            "Start it again, and open the address that it prints.",
        )
    }
}

/// Kafka's own text can be empty, does not explain a timeout, and does not say whose authorization failed.
pub fn reason(e: &ApiError) -> String {
    let text = if e.text().trim().is_empty() {
        e.code.message()
    } else {
        e.text()
    };

    match e.code {
        ErrorCode::REQUEST_TIMED_OUT => kt_client::wording::obstacle(e),
        // A commit without a member is refused like that of a consumer which has lost its membership.
        ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION | ErrorCode::REBALANCE_IN_PROGRESS => {
            "The group has active members. Stop its consumers, and try again.".to_owned()
        }
        ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC => {
            "The group's members read this topic. Stop its consumers, and try again.".to_owned()
        }
        _ if e.is_authorization() => format!("The console's Kafka principal lacks the permission for this. {text}"),
        _ => text.to_owned(),
    }
}

impl From<ApiError> for Failure {
    fn from(e: ApiError) -> Self {
        match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION if e.text() == ApiError::from(e.code).text() => {
                Self::missing("There is no such topic or partition. It may have been deleted.")
            }
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Self::missing(e.text()),
            ErrorCode::UNSUPPORTED_VERSION => {
                Self::new(StatusCode::BAD_REQUEST, "This Kafka is too old for that", e.text())
            }
            _ if e.is_authorization() => Self::forbidden(reason(&e)),
            _ if e.is_retriable() => Self::away("A broker does not respond", reason(&e)),
            _ => Self::invalid(reason(&e)),
        }
    }
}

impl From<kt_apply::connect::Error> for Failure {
    fn from(e: kt_apply::connect::Error) -> Self {
        match e.is_general() {
            true => Self::away("The Connect workers cannot be used", e.to_string()),
            false => Self::invalid(e.to_string()),
        }
    }
}

#[cfg(feature = "schemas")]
impl From<kt_schemas::client::ClientError> for Failure {
    fn from(e: kt_schemas::client::ClientError) -> Self {
        match e.is_not_found() {
            true => Self::missing(e.to_string()),
            false => Self::away("The schema registry cannot be used", e.to_string()),
        }
    }
}

impl From<kt_changes::writes::Error> for Failure {
    fn from(e: kt_changes::writes::Error) -> Self {
        match e {
            kt_changes::writes::Error::Harm(refused) => refused.into(),
            kt_changes::writes::Error::Request(e) => e.into(),
            other => Self::invalid(other.to_string()),
        }
    }
}

impl From<kt_pipeline::Error> for Failure {
    fn from(e: kt_pipeline::Error) -> Self {
        match e {
            // The page of a broker that is away would read the topic again each second.
            kt_pipeline::Error::Kafka(e) if !e.is_retriable() || e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                e.into()
            }
            other => Self::invalid(other.to_string()),
        }
    }
}

impl From<std::io::Error> for Failure {
    fn from(e: std::io::Error) -> Self {
        Self::new(
            StatusCode::INTERNAL_SERVER_ERROR,
            "A file cannot be used",
            e.to_string(),
        )
    }
}

#[test]
fn an_authorization_error_names_the_principal_even_without_a_message() {
    let mut error = ApiError::from(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
    error.message = Some(String::new());

    assert_eq!(
        Failure::from(error).text,
        "The console's Kafka principal lacks the permission for this. Topic authorization failed."
    );
}
