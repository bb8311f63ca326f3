//! Errors of commands, and how they map to exit codes.

use std::{fmt, io};

use kt_client::ApiError;

use super::Invocation;
use crate::args::opts::OptError;

pub type CliResult<T = ()> = Result<T, CliError>;

/// Why a command failed.
#[derive(Debug)]
pub enum CliError {
    /// The command line is invalid. Kafka's script prints `message` to stderr, and then the full help if `help` is set.
    /// `kt TOOL` prints `plain` instead, if there is one, and where to find help.
    Usage {
        message: String,
        plain: Option<String>,
        help: bool,
    },
    /// The command failed. Prints the message to stderr. `script_exit` is the exit code of Kafka's script, possibly 0.
    Failed { message: String, script_exit: u8 },
    /// An exception that Kafka's tool throws. Tools print it differently; by default, its message and causes.
    Exception(ApiError),
    /// A request that failed, which Java's Admin client reports as the cause of an `ExecutionException`.
    Request(ApiError),
    /// The command failed and has already printed the error as Kafka does.
    Reported { script_exit: u8 },
    /// Exits with this code, as a script and as `kt` (`kt dev` returns its child's code, `--help` of a script exits 1).
    Exit(u8),
    /// Reading or writing failed. A closed pipe is not an error.
    Io(io::Error),
}

impl CliError {
    /// An invalid command line. Prints only the message.
    pub fn usage(message: impl Into<String>) -> Self {
        Self::Usage {
            message: message.into(),
            plain: None,
            help: false,
        }
    }

    /// An invalid command line. Prints the message and the help (`CommandLineUtils.printUsageAndExit`).
    pub fn usage_with_help(message: impl Into<String>) -> Self {
        Self::Usage {
            message: message.into(),
            plain: None,
            help: true,
        }
    }

    /// Sets the message that `kt TOOL` prints for an invalid command line.
    #[must_use]
    pub fn with_plain_message(mut self, text: impl Into<String>) -> Self {
        if let Self::Usage { plain, .. } = &mut self {
            *plain = Some(text.into());
        }
        self
    }

    /// The message without the names of Java exceptions.
    pub fn plain_text(&self) -> String {
        let text = self.to_string();
        // Only the cause tells what is wrong with a login or a store.
        let cause = text.split_once("Failed to create new NetworkClient\nCaused by: ");
        plain(cause.map_or(&text, |(_, cause)| cause))
    }

    /// A failure after which Kafka's script exits 1.
    pub fn failed(message: impl Into<String>) -> Self {
        Self::Failed {
            message: message.into(),
            script_exit: 1,
        }
    }

    /// A failure after which Kafka's script still exits 0.
    pub fn failed_with_exit_zero(message: impl Into<String>) -> Self {
        Self::Failed {
            message: message.into(),
            script_exit: 0,
        }
    }

    /// An exception of Kafka's tool.
    pub fn exception(class: &'static str, message: impl Into<String>) -> Self {
        Self::Exception(ApiError::with_class(class, message))
    }

    /// Java's `IllegalArgumentException`.
    pub fn illegal_argument(message: impl Into<String>) -> Self {
        Self::exception("java.lang.IllegalArgumentException", message)
    }

    /// Converts a failed request to an exception that the tool throws itself.
    #[must_use]
    pub fn into_exception(self) -> Self {
        match self {
            Self::Request(e) => Self::Exception(e),
            other => other,
        }
    }

    /// For an engine that lets the command print, and knows only that printing can fail.
    pub fn into_io(self) -> io::Error {
        match self {
            Self::Io(e) => e,
            other => io::Error::other(other.to_string()),
        }
    }

    /// Keeps only the message of an exception.
    #[must_use]
    pub fn without_causes(self) -> Self {
        match self {
            Self::Exception(e) | Self::Request(e) => Self::failed(e.text()),
            other => other,
        }
    }

    /// An already printed failure after which Kafka's script exits 1.
    pub fn reported() -> Self {
        Self::Reported { script_exit: 1 }
    }

    /// An already printed failure after which Kafka's script still exits 0.
    pub fn reported_with_exit_zero() -> Self {
        Self::Reported { script_exit: 0 }
    }

    /// The process's exit code. Scripts use Kafka's exit codes. `kt TOOL` exits 1 on every failure.
    pub fn exit_code(&self, invocation: Invocation) -> u8 {
        match (self, invocation) {
            (Self::Exit(code), _) => *code,
            (Self::Io(e), _) if e.kind() == io::ErrorKind::BrokenPipe => 0,
            (Self::Failed { script_exit, .. } | Self::Reported { script_exit }, Invocation::Script) => *script_exit,
            _ => 1,
        }
    }
}

impl fmt::Display for CliError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Usage { message, .. } | Self::Failed { message, .. } => f.write_str(message),
            Self::Exception(e) | Self::Request(e) => {
                f.write_str(e.text())?;
                e.chain()
                    .skip(1)
                    .try_for_each(|cause| write!(f, "\nCaused by: {cause}"))
            }
            Self::Reported { .. } | Self::Exit(_) => Ok(()),
            Self::Io(e) => write!(f, "{e}"),
        }
    }
}

impl std::error::Error for CliError {}

impl From<io::Error> for CliError {
    fn from(e: io::Error) -> Self {
        Self::Io(e)
    }
}

impl From<ApiError> for CliError {
    fn from(e: ApiError) -> Self {
        Self::Request(e)
    }
}

/// For errors that only need context: `.with_context(|| path.to_owned())?`.
impl From<anyhow::Error> for CliError {
    fn from(e: anyhow::Error) -> Self {
        Self::failed(format!("{e:#}"))
    }
}

impl From<OptError> for CliError {
    fn from(e: OptError) -> Self {
        Self::exception(e.exception(), e.to_string())
    }
}

impl From<kt_lines::producer::Error> for CliError {
    fn from(e: kt_lines::producer::Error) -> Self {
        match e {
            kt_lines::producer::Error::Io(e) => Self::Io(e),
            other => Self::failed(other.to_string()),
        }
    }
}

/// Errors whose message says it all.
macro_rules! failures {
    ($($error:ty),*) => {$(
        impl From<$error> for CliError {
            fn from(e: $error) -> Self {
                Self::failed(e.to_string())
            }
        }
    )*};
}

failures!(
    kt_formats::internal_topic::DecodeError,
    kt_formats::log::inspect::InspectError,
    kt_formats::record::RecordError,
    kt_formats::text::TextError,
    kt_lines::format::Error,
    kt_changes::writes::Error,
    kt_common::harm::Refused
);
#[cfg(feature = "schemas")]
failures!(kt_schemas::client::ClientError);

/// Removes the names of Java's and Kafka's exceptions from a text, and the causes that only repeat what it has said.
pub fn plain(text: &str) -> String {
    let is_class = |word: &str| {
        let is_known = ["org.apache.kafka.", "java.", "javax.", "joptsimple."]
            .iter()
            .any(|p| word.starts_with(p));
        is_known && (word.ends_with("Exception: ") || word.ends_with("TerseFailure: "))
    };
    let mut parts = text.split("\nCaused by: ").map(|part| {
        let words = part.split_inclusive([' ', '\n']);
        words.filter(|word| !is_class(word)).collect::<String>()
    });
    let mut out = parts.next().unwrap_or_default();
    for cause in parts {
        if !out.contains(&cause) {
            out = format!("{out}\nCaused by: {cause}");
        }
    }
    without_java_objects(out)
}

/// What Java's `toString` leaves in Kafka's messages: how it begins, how it ends, and what takes its place. `{}` stands
/// for the text between.
const JAVA_OBJECTS: [(&str, &str, &str); 14] = [
    (
        "Call(callName=",
        ", deadlineMs=",
        "the cluster has not completed {} in time, deadlineMs=",
    ),
    (", deadlineMs=", " attempt(s)", ""),
    ("(api=", ")", ""),
    (
        "Timed out waiting for a node assignment. Call: ",
        "",
        "timed out waiting for a broker that serves ",
    ),
    (
        "Timed out waiting to send the call. Call: ",
        "",
        "timed out waiting for a broker to accept ",
    ),
    ("Request Request(processor=", ") needs ", "The request needs "),
    (
        "Request Request(processor=",
        ") is not authorized",
        "The request is not authorized",
    ),
    ("`CoordinatorKey(idValue='", "', type=GROUP)`", "'{}'"),
    ("`CoordinatorKey(idValue='", "', type=TRANSACTION)`", "'{}'"),
    ("For input string: \"", "\"", "'{}' is not a number"),
    ("Not a number of type LONG", "", "it is not a whole number"),
    ("Not a number of type INT", "", "it is not a whole number of 32 bits"),
    ("Not a number of type SHORT", "", "it is not a whole number of 16 bits"),
    ("Not a number of type DOUBLE", "", "it is not a number"),
];

fn without_java_objects(mut text: String) -> String {
    for (start, end, replacement) in JAVA_OBJECTS {
        let mut rest = text.as_str();
        let mut plain = String::new();

        while let Some((before, after_start)) = rest.split_once(start)
            && let Some((between, after)) = after_start.split_once(end)
        {
            plain += before;
            plain += &replacement.replace("{}", between);
            rest = after;
        }
        text = plain + rest;
    }
    text
}

/// `Group g not found.` from `org.apache.kafka.common.errors.GroupIdNotFoundException: Group g not found.`
pub fn without_exceptions(text: &str) -> &str {
    let Some((class, rest)) = text.split_once(": ") else {
        return text;
    };
    let is_class = class.contains('.') && class.ends_with("Exception") && !class.contains(char::is_whitespace);
    if is_class { without_exceptions(rest) } else { text }
}

#[cfg(test)]
mod tests {
    use super::{plain, without_exceptions};

    #[test]
    fn plain_text_has_no_classes_and_says_each_thing_once() {
        let wrapped = "java.util.concurrent.ExecutionException: org.apache.kafka.common.KafkaException: No.\n\
                       Caused by: org.apache.kafka.common.KafkaException: No.\nCaused by: java.io.IOException: Full";
        assert_eq!(plain(wrapped), "No.\nCaused by: Full");
        assert_eq!(
            plain("t-0 failed due to java.io.IOException: Full"),
            "t-0 failed due to Full"
        );
        let users = "cannot run com.acme.MyException: it is a Java class";
        assert_eq!(plain(users), users);
    }

    #[test]
    fn plain_text_has_no_java_objects() {
        for (java, text) in [
            (
                "Request Request(processor=1, session=(a), envelope=None) needs DESCRIBE permission.",
                "The request needs DESCRIBE permission.",
            ),
            (
                "groupId `CoordinatorKey(idValue='g', type=GROUP)` failed",
                "groupId 'g' failed",
            ),
            ("For input string: \"x\"", "'x' is not a number"),
            (
                "Call(callName=deleteTopics, deadlineMs=9, tries=1, nextAllowedTryMs=8) timed out at 9 after 1 attempt(s)",
                "the cluster has not completed deleteTopics in time",
            ),
        ] {
            assert_eq!(plain(java), text);
        }
    }

    #[test]
    fn only_the_names_of_exceptions_are_dropped() {
        let nested = "java.util.concurrent.ExecutionException: org.apache.kafka.common.errors.TimeoutException: Late.";
        for (text, plain) in [
            (nested, "Late."),
            ("orders.v1: no such topic", "orders.v1: no such topic"),
            ("Invalid topics: [a b]", "Invalid topics: [a b]"),
        ] {
            assert_eq!(without_exceptions(text), plain);
        }
    }
}
