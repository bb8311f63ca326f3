//! Why a statement failed, in words for the user.

use std::fmt;

use datafusion::arrow::error::ArrowError;
use datafusion::common::SchemaError;
use datafusion::error::DataFusionError;
use datafusion::sql::sqlparser::parser::ParserError;
use kt_changes::writes;
use kt_client::{ApiError, producer};
use kt_common::harm::Refused;
use kt_formats::wire::ErrorCode;
use kt_records::storage;
use kt_schemas::client::ClientError;

use crate::topic::layout::{WINDOW_END, WINDOW_START};

pub type Result<T = ()> = std::result::Result<T, Error>;

/// How many names an error lists.
const MAX_NAMES: usize = 40;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// A broker or the registry is away. A job tries again.
    Passing(String),
    /// The memory limit is too low for a step that cannot spill.
    Memory,
    Other(String),
}

/// Returns an [`Error::Other`] with a formatted text.
macro_rules! refuse {
    ($($text:tt)*) => { return Err($crate::Error::Other(format!($($text)*))) };
}
pub(crate) use refuse;

impl Error {
    /// `unknown` are the topics of the query that had no values to infer columns from.
    pub(crate) fn of_plan(e: DataFusionError, unknown: &[String]) -> Self {
        match (first_cause(&e), unknown) {
            (DataFusionError::SchemaError(inner, _), [topic, ..])
                if let SchemaError::FieldNotFound { field, .. } = &**inner =>
            {
                Self::Other(format!(
                    "there is no column {}, and topic {topic} has no values to infer its columns from\n\
                     name them: CREATE STREAM s (id BIGINT, ...) WITH (KAFKA_TOPIC='{topic}', VALUE_FORMAT='JSON')",
                    field.flat_name()
                ))
            }
            _ => e.into(),
        }
    }

    /// For what takes more than one machine's memory.
    pub(crate) fn for_flink(what: &str) -> Self {
        Self::Other(format!(
            "{what}; that is a job for Apache Flink, and 'kt sql --to-flink' prints it in Flink SQL"
        ))
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passing(text) | Self::Other(text) => f.write_str(text),
            Self::Memory => {
                f.write_str("the query needs more memory than it may use; raise --memory, or select fewer columns")
            }
        }
    }
}

impl std::error::Error for Error {}

impl From<storage::Error> for Error {
    fn from(e: storage::Error) -> Self {
        match e {
            storage::Error::Kafka(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
                Self::Passing(kt_client::wording::obstacle(&e))
            }
            e if e.is_retriable() => Self::Passing(e.to_string()),
            e => Self::Other(e.to_string()),
        }
    }
}

impl From<Refused> for Error {
    fn from(refused: Refused) -> Self {
        Self::Other(refused.to_string())
    }
}

impl From<writes::Error> for Error {
    fn from(e: writes::Error) -> Self {
        match e {
            writes::Error::Request(e) => e.into(),
            writes::Error::Producer(e) => e.into(),
            other => Self::Other(other.to_string()),
        }
    }
}

impl From<ApiError> for Error {
    fn from(e: ApiError) -> Self {
        storage::Error::from(e).into()
    }
}

impl From<producer::Error> for Error {
    fn from(e: producer::Error) -> Self {
        storage::Error::from(e).into()
    }
}

impl From<ClientError> for Error {
    fn from(e: ClientError) -> Self {
        match e {
            ClientError::Unreachable { .. }
            | ClientError::Refused {
                code: 500..600 | 50000..60000,
                ..
            } => Self::Passing(e.to_string()),
            _ => Self::Other(e.to_string()),
        }
    }
}

impl From<ParserError> for Error {
    fn from(e: ParserError) -> Self {
        Self::Other(match e {
            ParserError::TokenizerError(text) | ParserError::ParserError(text) => format!("syntax error: {text}"),
            ParserError::RecursionLimitExceeded => "the statement is nested too deeply".to_owned(),
        })
    }
}

impl From<ArrowError> for Error {
    fn from(e: ArrowError) -> Self {
        DataFusionError::from(e).into()
    }
}

impl From<tokio::task::JoinError> for Error {
    fn from(e: tokio::task::JoinError) -> Self {
        Self::Other(e.to_string())
    }
}

impl From<Error> for DataFusionError {
    fn from(e: Error) -> Self {
        Self::External(Box::new(e))
    }
}

impl From<DataFusionError> for Error {
    fn from(e: DataFusionError) -> Self {
        match first_cause(&e) {
            DataFusionError::External(inner) => inner
                .downcast_ref()
                .cloned()
                .unwrap_or_else(|| Self::Other(inner.to_string())),
            DataFusionError::ResourcesExhausted(text) if !text.contains("disk") => Self::Memory,
            DataFusionError::SQL(inner, _) => (**inner).clone().into(),
            DataFusionError::SchemaError(inner, _) => Self::Other(about_columns(inner)),
            DataFusionError::NotImplemented(text) => Self::Other(format!("not supported: {text}")),
            other => Self::Other(other.message().trim_end().to_owned()),
        }
    }
}

fn first_cause(e: &DataFusionError) -> &DataFusionError {
    match e.find_root() {
        DataFusionError::Collection(all) if let Some(first) = all.first() => first_cause(first),
        root => root,
    }
}

fn about_columns(e: &SchemaError) -> String {
    let SchemaError::FieldNotFound { field, valid_fields } = e else {
        return e.to_string();
    };
    let mut names = Vec::from_iter(valid_fields.iter().map(|column| column.name.as_str()));
    names.retain(|name| !name.starts_with(crate::topic::HIDDEN));
    let more = if names.len() > MAX_NAMES { ", ..." } else { "" };
    let list = names[..names.len().min(MAX_NAMES)].join(", ");
    let advice = match similar(&field.name, names.iter().copied()) {
        Some(name) if name != field.name => format!("did you mean {name}?"),
        _ if [WINDOW_START, WINDOW_END].contains(&field.name.as_str()) => format!(
            "add {} to the SELECT of the windowed job, or run this query in that job's script",
            field.name.to_uppercase()
        ),
        _ => "text takes single quotes, and a rare field needs --sample all".to_owned(),
    };
    format!(
        "there is no column {}; {advice}\nthe columns are: {list}{more}",
        field.flat_name()
    )
}

/// The name that was probably meant.
pub fn similar<'a>(given: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let scored = names.map(|name| {
        (
            strsim::damerau_levenshtein(&given.to_lowercase(), &name.to_lowercase()),
            name,
        )
    });
    scored
        .filter(|(distance, _)| *distance <= 2.min(given.len() / 2))
        .min()
        .map(|(_, name)| name)
}
