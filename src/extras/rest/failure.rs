//! Why a request fails, with the error codes of the API.

use std::fmt::Display;

use kt_client::ApiError;
use kt_formats::wire::ErrorCode;

pub const MALFORMED: u32 = 400;
pub const NOT_AUTHENTICATED: u32 = 40101;
pub const NOT_AUTHORIZED: u32 = 40301;
pub const NO_TOPIC: u32 = 40401;
pub const NO_PARTITION: u32 = 40402;
pub const NO_INSTANCE: u32 = 40403;
pub const OTHER_FORMAT: u32 = 40601;
pub const NAME_TAKEN: u32 = 40902;
pub const WRONG_STATE: u32 = 40903;
pub const TOO_LARGE: u32 = 413;
pub const INVALID: u32 = 422;
pub const NO_KEY_SCHEMA: u32 = 42201;
pub const NO_VALUE_SCHEMA: u32 = 42202;
pub const UNFIT_DATA: u32 = 42203;
pub const INVALID_SETTING: u32 = 42204;
pub const INVALID_SCHEMA: u32 = 42205;
pub const TOO_MANY: u32 = 429;
pub const KAFKA: u32 = 50002;
pub const KAFKA_RETRIABLE: u32 = 50003;

/// The body of an error.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Failure {
    /// A status of HTTP, or one with two more digits.
    #[serde(rename = "error_code")]
    pub code: u32,
    pub message: String,
}

pub type Result<T> = std::result::Result<T, Failure>;

impl Failure {
    pub fn new(code: u32, message: impl Display) -> Self {
        let message = message.to_string();
        Self { code, message }
    }

    pub fn no_topic(name: &str) -> Self {
        Self::new(NO_TOPIC, format!("Topic {name} not found."))
    }

    pub fn no_partition(topic: &str, partition: i32) -> Self {
        Self::new(
            NO_PARTITION,
            format!("Partition {partition} of topic {topic} not found."),
        )
    }

    /// Says where in the request or the topic the failure is.
    pub fn at(self, place: impl Display) -> Self {
        Self::new(self.code, format!("{place}: {}", self.message))
    }

    pub fn status(&self) -> u16 {
        let status = if self.code < 1000 { self.code } else { self.code / 100 };
        u16::try_from(status).unwrap_or(500)
    }
}

impl From<ApiError> for Failure {
    fn from(e: ApiError) -> Self {
        let code = match e.code {
            _ if e.is_authorization() => NOT_AUTHORIZED,
            _ if e.is_authentication() => NOT_AUTHENTICATED,
            _ if e.is_retriable() => KAFKA_RETRIABLE,
            _ => KAFKA,
        };
        match e.code {
            ErrorCode::REQUEST_TIMED_OUT => Self::new(code, e.text()).at("Kafka did not respond in time"),
            _ => Self::new(code, e.text()),
        }
    }
}

impl From<kt_http::Refusal> for Failure {
    fn from(why: kt_http::Refusal) -> Self {
        Self::new(why.status().as_u16().into(), why)
    }
}

/// Runs what would hold up other requests on a thread of its own.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|e| Failure::new(500, e))?
}
