//! Errors modelled on those of Kafka's Java clients: an exception class, a message and an optional cause.

use std::fmt;

use kt_formats::wire::ErrorCode;
use kt_formats::wire::frame::FrameError;
use kt_formats::wire::jaas::JaasError;
use kt_formats::wire::login::LoginError;
use kt_formats::wire::tls::{SettingsError, TlsError};

use crate::too_old::MissingApi;

/// An error from a broker or from the client itself.
///
/// `Display` is Java's `toString()`: `org.apache.kafka.common.errors.TimeoutException: The text.` [`ApiError::text`] is
/// Java's `getMessage()`. Errors that the client detects carry the code a broker would have used (`REQUEST_TIMED_OUT`,
/// `NETWORK_EXCEPTION`, `SASL_AUTHENTICATION_FAILED`, `UNSUPPORTED_VERSION`), so a match on [`ApiError::code`] covers
/// both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    /// The code of the response, or the closest match.
    pub code: ErrorCode,
    /// The message sent with the code; `None` stands for the code's default text.
    pub message: Option<String>,
    /// The full Java class name, if it differs from that of `code`.
    pub(crate) class: Option<&'static str>,
    /// What Java prints as `Caused by:`.
    cause: Option<Box<ApiError>>,
    /// The error that this one wraps. Its text is this error's message, and Java prints no `Caused by:` for it.
    wrapped: Option<Box<ApiError>>,
    logged: Option<Box<ClientLog>>,
    /// What the node lacks, if it is too old for the request.
    pub(crate) missing: Option<MissingApi>,
    /// Whether the call timed out before it was assigned to any node. Its code is the same as for any other timeout.
    pub(crate) is_unassigned: bool,
    /// Whether the cluster never serves this request, whatever the code usually means. [`Self::withholding`] sets it.
    is_withheld: bool,
}

/// A line that Java's client logs at level ERROR before it throws.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientLog {
    /// The full name of the Java class that logs it.
    pub class: &'static str,
    pub text: String,
}

/// The failure of a whole call. Same type as a failed item's error, so it can be returned for every item.
pub type AdminError = ApiError;

const KAFKA_EXCEPTION: &str = "org.apache.kafka.common.KafkaException";
const CONFIG_EXCEPTION: &str = "org.apache.kafka.common.config.ConfigException";

impl ApiError {
    /// Creates an error from a code and the broker's message, if any.
    pub fn new(code: impl Into<ErrorCode>, message: Option<String>) -> Self {
        let code = code.into();
        let message = if code.is_known() {
            message
        } else {
            // An unknown code has no name of its own, so the message shows its number.
            Some(match message {
                Some(text) => format!("{text} ({code})"),
                None => format!("The cluster responded with {code}, which is newer than this kt."),
            })
        };
        Self {
            code,
            message,
            class: None,
            cause: None,
            wrapped: None,
            logged: None,
            missing: None,
            is_unassigned: false,
            is_withheld: false,
        }
    }

    /// Creates an error from a code and a message.
    pub fn with_text(code: ErrorCode, message: impl Into<String>) -> Self {
        Self::new(code, Some(message.into()))
    }

    /// Converts the error fields of a response item. Code 0 is `Ok(())`.
    pub fn check(code: i16, message: Option<&str>) -> Result<(), Self> {
        match ErrorCode::from(code) {
            ErrorCode::NONE => Ok(()),
            code => Err(Self::new(code, message.map(str::to_string))),
        }
    }

    /// Kafka's `ConfigException`, for invalid properties.
    pub fn config(message: impl Into<String>) -> Self {
        Self {
            class: Some(CONFIG_EXCEPTION),
            ..Self::with_text(ErrorCode::INVALID_CONFIG, message)
        }
    }

    /// Kafka's plain `KafkaException`.
    pub fn kafka(message: impl Into<String>) -> Self {
        Self {
            class: Some(KAFKA_EXCEPTION),
            ..Self::with_text(ErrorCode::UNKNOWN_SERVER_ERROR, message)
        }
    }

    /// Any other Java exception, by its full class name.
    pub fn with_class(class: &'static str, message: impl Into<String>) -> Self {
        Self {
            class: Some(class),
            ..Self::with_text(ErrorCode::UNKNOWN_SERVER_ERROR, message)
        }
    }

    /// Kafka's `TimeoutException`.
    pub fn timeout(message: impl Into<String>) -> Self {
        Self::with_text(ErrorCode::REQUEST_TIMED_OUT, message)
    }

    /// The `TimeoutException` of a call for which no node was available.
    pub(crate) fn unassigned(call: &str) -> Self {
        Self {
            is_unassigned: true,
            ..Self::timeout(format!("Timed out waiting for a node assignment. Call: {call}"))
        }
    }

    /// Whether the call has timed out while no node was available for it.
    #[doc(hidden)]
    pub fn found_no_node(&self) -> bool {
        self.chain().any(|e| e.is_unassigned)
    }

    /// Kafka's `DisconnectException`.
    pub fn disconnected(message: impl Into<String>) -> Self {
        let class = Some("org.apache.kafka.common.errors.DisconnectException");
        Self {
            class,
            ..Self::with_text(ErrorCode::NETWORK_EXCEPTION, message)
        }
    }

    /// Kafka's `SslAuthenticationException`, for TLS handshake failures that retrying cannot fix.
    pub fn ssl(message: impl Into<String>) -> Self {
        let class = Some("org.apache.kafka.common.errors.SslAuthenticationException");
        Self {
            class,
            ..Self::with_text(ErrorCode::SASL_AUTHENTICATION_FAILED, message)
        }
    }

    /// Kafka's `SaslAuthenticationException`.
    pub fn sasl(message: impl Into<String>) -> Self {
        Self::with_text(ErrorCode::SASL_AUTHENTICATION_FAILED, message)
    }

    /// Returns the error with a cause.
    #[must_use]
    pub fn caused_by(mut self, cause: ApiError) -> Self {
        self.cause = Some(Box::new(cause));
        self
    }

    /// Returns the error with what Java's client logs about it.
    #[must_use]
    pub fn logged_by(mut self, class: &'static str, text: impl Into<String>) -> Self {
        let text = text.into();
        self.logged = Some(Box::new(ClientLog { class, text }));
        self
    }

    /// What Java's client logs about this error.
    pub fn logged(&self) -> Option<&ClientLog> {
        self.logged.as_deref()
    }

    /// Java's `getCause()`.
    pub fn cause(&self) -> Option<&ApiError> {
        self.cause.as_deref()
    }

    /// This error and its causes, outermost first. Java prints the causes as `Caused by:` lines.
    pub fn chain(&self) -> impl Iterator<Item = &ApiError> {
        std::iter::successors(Some(self), |e| e.cause())
    }

    /// Like [`Self::chain`], but also descends into an error that a wrapper such as [`Self::in_execution_exception`]
    /// holds. Java prints that error only as part of the wrapper's message.
    pub fn reasons(&self) -> impl Iterator<Item = &ApiError> {
        std::iter::successors(Some(self), |e| e.wrapped.as_deref().or_else(|| e.cause()))
    }

    /// Java's `getMessage()`: the error's message, or the default text of its code.
    pub fn text(&self) -> &str {
        self.message.as_deref().unwrap_or_else(|| self.code.message())
    }

    /// The full Java class name, `org.apache.kafka.common.errors.TimeoutException`.
    pub fn exception_class(&self) -> String {
        self.class.map_or_else(|| self.code.exception_class(), str::to_string)
    }

    /// The simple Java class name, `TimeoutException`.
    pub fn exception(&self) -> &'static str {
        let full = self.class.unwrap_or_else(|| self.code.exception());
        full.rsplit('.').next().unwrap_or(full)
    }

    /// Whether Kafka's client would retry.
    pub fn is_retriable(&self) -> bool {
        match self.class {
            Some(class) => class.ends_with("DisconnectException"),
            None => self.code.is_retriable() && !self.is_withheld,
        }
    }

    /// Whether the cluster does not support this read request. Neither a retry nor a permission changes that.
    ///
    /// Kafka has only `UNSUPPORTED_VERSION` for this. Hosted services also call a well-formed request invalid, or
    /// forbid it by a policy. In the response to a change, those two codes mean that its values were refused.
    #[doc(hidden)]
    pub fn is_not_offered(&self) -> bool {
        let codes = [
            ErrorCode::UNSUPPORTED_VERSION,
            ErrorCode::INVALID_REQUEST,
            ErrorCode::POLICY_VIOLATION,
        ];

        self.is_withheld || codes.contains(&self.code)
    }

    /// Marks the error as [not offered](Self::is_not_offered). It replaces the code's default text, which would suggest
    /// another cause.
    pub(crate) fn withholding(mut self, what: &str) -> Self {
        if self.text().is_empty() || self.text() == self.code.message() {
            self.message = Some(format!("This cluster does not offer {what}."));
        }

        self.is_withheld = true;
        self
    }

    /// Whether authentication failed, so that retrying cannot help (Kafka: `AuthenticationException`).
    pub fn is_authentication(&self) -> bool {
        matches!(
            self.code,
            ErrorCode::SASL_AUTHENTICATION_FAILED
                | ErrorCode::UNSUPPORTED_SASL_MECHANISM
                | ErrorCode::ILLEGAL_SASL_STATE
        )
    }

    /// Whether a TLS handshake has failed. That may be the fault of one broker, while the others work.
    pub(crate) fn is_tls(&self) -> bool {
        self.exception() == "SslAuthenticationException"
    }

    /// Whether an address leads to another cluster than the one that the command has reached first.
    #[doc(hidden)]
    pub fn is_other_cluster(&self) -> bool {
        self.reasons().any(|e| e.code == ErrorCode::INCONSISTENT_CLUSTER_ID)
    }

    /// Whether the user lacks an ACL (Kafka: `AuthorizationException`).
    pub fn is_authorization(&self) -> bool {
        matches!(
            self.code,
            ErrorCode::TOPIC_AUTHORIZATION_FAILED
                | ErrorCode::GROUP_AUTHORIZATION_FAILED
                | ErrorCode::CLUSTER_AUTHORIZATION_FAILED
                | ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                | ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED
        )
    }

    /// Whether a connection could not be opened or was lost, here or in a cause.
    pub fn is_disconnect(&self) -> bool {
        self.chain().any(|e| e.code == ErrorCode::NETWORK_EXCEPTION)
    }

    /// The texts of this error and of its causes, in one line.
    pub fn full_text(&self) -> String {
        let mut texts: Vec<_> = self.chain().map(|e| e.text().trim_end_matches('.')).collect();
        texts.dedup_by(|cause, error| error.ends_with(&format!(": {cause}")));
        texts.join(": ")
    }

    /// Returns the same error, with a text that first says what it is about.
    #[must_use]
    pub fn about(&self, what: impl fmt::Display) -> Self {
        Self {
            class: self.class,
            is_withheld: self.is_withheld,
            is_unassigned: self.found_no_node(),
            ..Self::with_text(self.code, format!("{what}: {}", self.full_text()))
        }
    }

    /// Whether a node has definitely refused the request, as opposed to a failed connection or a retriable error.
    pub fn is_refusal(&self) -> bool {
        // An error from a node's response has no class other than that of its code.
        self.class.is_none() && !self.is_retriable() && !self.is_authentication()
    }

    /// The `ExecutionException` that a failed future throws. Its message is this error as text.
    #[must_use]
    pub fn in_execution_exception(&self) -> Self {
        self.wrapped_in("java.util.concurrent.ExecutionException")
    }

    /// The `RuntimeException` that Java's tools throw with this error as the cause. Its message is this error as text.
    #[must_use]
    pub fn in_runtime_exception(&self) -> Self {
        self.wrapped_in("java.lang.RuntimeException")
    }

    fn wrapped_in(&self, class: &'static str) -> Self {
        Self {
            wrapped: Some(Box::new(self.clone())),
            ..Self::with_class(class, self.to_string())
        }
    }
}

impl fmt::Display for ApiError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.exception_class(), self.text())
    }
}

impl std::error::Error for ApiError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.cause.as_deref().map(|e| e as _)
    }
}

impl From<JaasError> for ApiError {
    fn from(e: JaasError) -> Self {
        Self::with_class("java.lang.IllegalArgumentException", e.0)
    }
}

impl From<LoginError> for ApiError {
    fn from(e: LoginError) -> Self {
        Self::with_text(e.code, e.text)
    }
}

impl From<SettingsError> for ApiError {
    fn from(e: SettingsError) -> Self {
        const INVALID: &str = "org.apache.kafka.common.errors.InvalidConfigurationException";
        let text = e.to_string();

        // Some tools print only the message, so it includes the cause.
        let with_cause = |error: Self, cause: Self| Self {
            message: Some(format!("{}: {}", error.text(), cause.text())),
            ..error.caused_by(cause)
        };

        match e {
            SettingsError::Invalid(_) => Self::with_class(INVALID, text),
            SettingsError::Undecryptable(cause) => with_cause(Self::with_class(INVALID, text), cause.into()),
            SettingsError::Unreadable { location, source, .. } if source.kind() == std::io::ErrorKind::NotFound => {
                let cause = Self::with_class("java.nio.file.NoSuchFileException", location);
                Self::kafka(format!("{text}: no such file")).caused_by(cause)
            }
            SettingsError::Unreadable { source, .. } => with_cause(
                Self::kafka(text),
                Self::with_class("java.io.IOException", source.to_string()),
            ),
            SettingsError::EngineFactory(_) => Self::kafka(text),
        }
    }
}

impl From<TlsError> for ApiError {
    fn from(e: TlsError) -> Self {
        Self::kafka(e.0)
    }
}

impl From<ErrorCode> for ApiError {
    fn from(code: ErrorCode) -> Self {
        Self::new(code, None)
    }
}

impl From<FrameError> for ApiError {
    fn from(e: FrameError) -> Self {
        match e {
            FrameError::Encode { ref reason, .. } if e.needs_other_version() => {
                Self::with_text(ErrorCode::UNSUPPORTED_VERSION, reason)
            }
            FrameError::Encode { reason, .. } => Self::with_class("java.lang.RuntimeException", reason),
            FrameError::Io(_) => Self::disconnected(e.to_string()),
            _ => Self::kafka(e.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_print_as_in_java() {
        let e = ApiError::check(3, Some("gone")).unwrap_err();
        assert_eq!(
            e.to_string(),
            "org.apache.kafka.common.errors.UnknownTopicOrPartitionException: gone"
        );
        assert_eq!(
            ApiError::from(ErrorCode::NON_EMPTY_GROUP).text(),
            "The group is not empty."
        );
        let e = ApiError::kafka("Failed to create new KafkaAdminClient").caused_by(ApiError::config("Invalid url"));
        let classes: Vec<_> = e.chain().map(ApiError::exception).collect();
        assert_eq!(classes, ["KafkaException", "ConfigException"]);
    }

    #[test]
    fn only_a_field_that_the_version_lacks_is_an_unsupported_version() {
        use kt_formats::wire::frame::encode_request;
        use kt_formats::wire::messages::{DescribeClusterRequest, FindCoordinatorRequest};
        let fenced = DescribeClusterRequest::default().with_include_fenced_brokers(true);
        let e = ApiError::from(encode_request(&fenced, 1, 0, None).unwrap_err());
        assert_eq!(e.code, ErrorCode::UNSUPPORTED_VERSION);
        assert_eq!(
            e.text(),
            "Attempted to write a non-default includeFencedBrokers at version 1"
        );
        let long = FindCoordinatorRequest::default().with_key("g".repeat(40_000).into());
        let e = ApiError::from(encode_request(&long, 1, 0, None).unwrap_err());
        assert_eq!(
            e.to_string(),
            "java.lang.RuntimeException: 40000 bytes or items are too many for one field"
        );
    }

    #[test]
    fn disconnects_and_timeouts_are_retriable() {
        assert!(ApiError::disconnected("x").is_retriable());
        assert!(!ApiError::ssl("x").is_retriable());
        assert!(ApiError::timeout("x").is_retriable());
        assert!(!ApiError::config("x").is_retriable());
    }

    #[test]
    fn an_unknown_code_is_shown_by_its_number() {
        let bare = ApiError::check(999, None).unwrap_err();
        assert_eq!(
            bare.text(),
            "The cluster responded with error code 999, which is newer than this kt."
        );
        assert!(!bare.is_retriable());
        assert_eq!(
            ApiError::check(999, Some("No.")).unwrap_err().text(),
            "No. (error code 999)"
        );
    }
}
