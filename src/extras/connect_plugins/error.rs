//! Errors as Java's exceptions, because dead letters and the status of a task show their class and message.

use std::fmt;

use kt_java::config_def::ConfigError;

/// The names of Java's exception classes.
pub mod class {
    pub const CONNECT: &str = "org.apache.kafka.connect.errors.ConnectException";
    pub const DATA: &str = "org.apache.kafka.connect.errors.DataException";
    pub const SCHEMA_BUILDER: &str = "org.apache.kafka.connect.errors.SchemaBuilderException";
    pub const RETRIABLE: &str = "org.apache.kafka.connect.errors.RetriableException";
    pub const CONFIG: &str = "org.apache.kafka.common.config.ConfigException";
    pub const SERIALIZATION: &str = "org.apache.kafka.common.errors.SerializationException";
    pub const CLASS_CAST: &str = "java.lang.ClassCastException";
    pub const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
    pub const INDEX_OUT_OF_BOUNDS: &str = "java.lang.IndexOutOfBoundsException";
    pub const NULL_POINTER: &str = "java.lang.NullPointerException";
    pub const NUMBER_FORMAT: &str = "java.lang.NumberFormatException";
}

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// An exception. It prints as `Throwable.toString()` does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    /// The full name of the class.
    pub class: &'static str,
    /// `None` where Java's `getMessage()` is null.
    pub message: Option<String>,
    pub cause: Option<Box<Error>>,
}

impl Error {
    pub fn new(class: &'static str, message: impl Into<String>) -> Self {
        Self {
            class,
            message: Some(message.into()),
            cause: None,
        }
    }

    /// A `DataException`.
    pub fn data(message: impl Into<String>) -> Self {
        Self::new(class::DATA, message)
    }

    /// A `ConnectException`.
    pub fn connect(message: impl Into<String>) -> Self {
        Self::new(class::CONNECT, message)
    }

    /// A `ConfigException`.
    pub fn config(message: impl Into<String>) -> Self {
        Self::new(class::CONFIG, message)
    }

    /// The `NullPointerException` of calling `method` on what `call` returned.
    pub(crate) fn null_result(method: &str, call: &str) -> Self {
        let message = format!("Cannot invoke \"{method}\" because the return value of \"{call}\" is null");
        Self::new(class::NULL_POINTER, message)
    }

    pub(crate) fn class_cast(found: &str, wanted: &str) -> Self {
        let modules = format!("{found} and {wanted} are in module java.base of loader 'bootstrap'");
        Self::new(
            class::CLASS_CAST,
            format!("class {found} cannot be cast to class {wanted} ({modules})"),
        )
    }

    #[must_use]
    pub fn caused_by(mut self, cause: Self) -> Self {
        self.cause = Some(Box::new(cause));
        self
    }

    /// Whether `errors.retry.timeout` applies: the same call may work later.
    pub fn is_retriable(&self) -> bool {
        self.class == class::RETRIABLE
    }

    /// The lines of a stack trace that name exceptions: this one, then `Caused by: ...` for each cause.
    pub fn trace(&self) -> String {
        match &self.cause {
            Some(cause) => format!("{self}\nCaused by: {}", cause.trace()),
            None => format!("{self}\n"),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.message {
            Some(message) => write!(f, "{}: {message}", self.class),
            None => f.write_str(self.class),
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.cause.as_deref().map(|cause| cause as _)
    }
}

impl From<ConfigError> for Error {
    fn from(error: ConfigError) -> Self {
        Self::config(error.0)
    }
}
