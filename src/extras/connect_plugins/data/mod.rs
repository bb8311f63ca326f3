//! Connect's data model: records, schemas and values.

mod decimal;
mod float;
mod map;
mod schema;
mod value;

use std::sync::Arc;

pub use decimal::Decimal;
use float::{push_double, push_float};
pub use map::Map;
pub use schema::{Field, Kind, Logical, Schema, SchemaRef};
pub use value::{Struct, Value};

/// A value and its schema, if it has one (Kafka: `SchemaAndValue`). The default is null.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Data {
    pub schema: Option<SchemaRef>,
    pub value: Value,
}

impl Data {
    pub const NULL: Self = Self {
        schema: None,
        value: Value::Null,
    };

    pub fn new(schema: SchemaRef, value: impl Into<Value>) -> Self {
        Self {
            schema: Some(schema),
            value: value.into(),
        }
    }

    pub fn schemaless(value: impl Into<Value>) -> Self {
        Self {
            schema: None,
            value: value.into(),
        }
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct Header {
    pub key: String,
    pub data: Data,
}

/// A record on its way between a connector and Kafka.
#[derive(Debug, Clone, PartialEq)]
pub struct Record {
    pub topic: Arc<str>,
    pub partition: Option<i32>,
    /// Only the records of sinks have one.
    pub offset: Option<i64>,
    pub timestamp: Option<i64>,
    pub key: Data,
    pub value: Data,
    pub headers: Vec<Header>,
}

impl Record {
    /// A record with nothing but a topic and a value.
    pub fn new(topic: Arc<str>, value: Data) -> Self {
        Self {
            topic,
            partition: None,
            offset: None,
            timestamp: None,
            key: Data::NULL,
            value,
            headers: Vec::new(),
        }
    }
}
