//! The value of an attribute, as Java prints it and as JSON.

mod big_number;
mod decoder;

use std::fmt;

use chrono::{DateTime, Local, Utc};
use kt_java::date_format::JavaDateFormat;
use kt_java::hash::java_hash;
use kt_java::number::{java_double, java_float};
use serde_json::Value as Json;

pub(crate) use decoder::Decoder;

/// `Display` gives the text of Java's `toString()`.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Value {
    Null,
    Boolean(bool),
    Integer(i64),
    Float(f32),
    Double(f64),
    /// Also a character, an enum constant, an MBean's name, a UUID, a `BigInteger` or a `BigDecimal`.
    Text(String),
    Date(DateTime<Utc>),
    Array {
        class: String,
        elements: Vec<Value>,
    },
    /// A list or a set.
    List(Vec<Value>),
    Map(Vec<(Value, Value)>),
    /// `CompositeData`, with its items by name.
    Composite {
        open_type: String,
        items: Vec<(Value, Value)>,
    },
    /// `TabularData`, with its rows by index.
    Table {
        open_type: String,
        rows: Vec<(Value, Value)>,
    },
}

/// Why a value could not be decoded.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DecodeError {
    #[error("kt cannot decode the Java class {0}")]
    UnknownClass(String),
    #[error("expected {0}")]
    Expected(&'static str),
    #[error("an object lacks the field '{0}'")]
    MissingField(&'static str),
    #[error("the value is too large")]
    TooLarge,
    #[error("the value contains itself, or is nested too deeply")]
    TooDeep,
    #[error(transparent)]
    Stream(crate::StreamError),
}

impl Value {
    /// JSON has no NaN and no infinities, so these become strings.
    pub fn to_json(&self) -> Json {
        match self {
            Self::Null => Json::Null,
            Self::Boolean(flag) => Json::from(*flag),
            Self::Integer(number) => Json::from(*number),
            Self::Double(number) if number.is_finite() => Json::from(*number),
            // Widening would turn 0.1 into 0.10000000149011612.
            Self::Float(number) if number.is_finite() => Json::from(number.to_string().parse::<f64>().ok()),
            Self::Float(_) | Self::Double(_) | Self::Text(_) => Json::from(self.to_string()),
            Self::Date(time) => Json::from(time.timestamp_millis()),
            Self::Array { elements, .. } | Self::List(elements) => elements.iter().map(Self::to_json).collect(),
            Self::Map(items) | Self::Composite { items, .. } => items
                .iter()
                .map(|(key, value)| (key.to_string(), value.to_json()))
                .collect(),
            Self::Table { rows, .. } => rows.iter().map(|(_, row)| row.to_json()).collect(),
        }
    }

    /// Java shows the elements of an array only inside `CompositeData`.
    fn with_elements(&self) -> String {
        match self {
            Self::Array { elements, .. } => list(elements, Self::with_elements),
            other => other.to_string(),
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const PACKAGE: &str = "javax.management.openmbean";

        match self {
            Self::Null => f.write_str("null"),
            Self::Boolean(flag) => write!(f, "{flag}"),
            Self::Integer(number) => write!(f, "{number}"),
            Self::Float(number) => f.write_str(&java_float(*number)),
            Self::Double(number) => f.write_str(&java_double(*number)),
            Self::Text(text) => f.write_str(text),
            Self::Date(time) => {
                let format = JavaDateFormat::new("EEE MMM dd HH:mm:ss zzz yyyy").expect("the pattern is valid");
                f.write_str(&format.format(&time.with_timezone(&Local)))
            }
            // Java prints an arbitrary identity hash here.
            Self::Array { class, .. } => write!(f, "{class}@{:x}", java_hash(&self.with_elements()) & i32::MAX),
            Self::List(elements) => f.write_str(&list(elements, Self::to_string)),
            Self::Map(entries) => f.write_str(&map(entries, Self::to_string)),
            Self::Composite { open_type, items } => {
                let contents = map(items, Self::with_elements);
                write!(
                    f,
                    "{PACKAGE}.CompositeDataSupport(compositeType={open_type},contents={contents})"
                )
            }
            Self::Table { open_type, rows } => {
                let contents = map(rows, Self::to_string);
                write!(
                    f,
                    "{PACKAGE}.TabularDataSupport(tabularType={open_type},contents={contents})"
                )
            }
        }
    }
}

fn list(elements: &[Value], text: fn(&Value) -> String) -> String {
    let texts: Vec<_> = elements.iter().map(text).collect();
    format!("[{}]", texts.join(", "))
}

fn map(entries: &[(Value, Value)], text: fn(&Value) -> String) -> String {
    let texts: Vec<_> = entries
        .iter()
        .map(|(key, value)| format!("{key}={}", text(value)))
        .collect();
    format!("{{{}}}", texts.join(", "))
}
