//! A schema of any type.

use std::fmt;
use std::str::FromStr;

use crate::{avro, json, protobuf};

/// The types of schemas. Their names are case-sensitive: `avro` is not one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum SchemaType {
    #[default]
    Avro,
    Json,
    Protobuf,
}

impl fmt::Display for SchemaType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Avro => "AVRO",
            Self::Json => "JSON",
            Self::Protobuf => "PROTOBUF",
        })
    }
}

impl FromStr for SchemaType {
    type Err = InvalidSchema;

    fn from_str(name: &str) -> Result<Self, InvalidSchema> {
        match name {
            "AVRO" => Ok(Self::Avro),
            "JSON" => Ok(Self::Json),
            "PROTOBUF" => Ok(Self::Protobuf),
            _ => Err(InvalidSchema(format!("Invalid schema type {name}"))),
        }
    }
}

/// A schema that another one refers to, by the name it has there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dependency {
    pub name: String,
    pub text: String,
}

/// Why a text is not a schema.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidSchema(pub String);

/// Which of two compared schemas is the new one, for the registry's messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// The new schema reads records of the old one.
    Backward,
    /// The old schema reads records of the new one.
    Forward,
}

impl Direction {
    /// What messages call the schema that reads.
    pub fn reader(self) -> &'static str {
        if self == Self::Backward { "new" } else { "old" }
    }

    /// What messages call the schema that the records were written with.
    pub fn writer(self) -> &'static str {
        if self == Self::Backward { "old" } else { "new" }
    }
}

/// Why a record does not fit its schema.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidData(pub String);

#[derive(Debug, Clone)]
pub enum Schema {
    Avro(avro::Schema),
    Json(json::Schema),
    Protobuf(protobuf::Schema),
}

impl Schema {
    /// Reads a schema. `dependencies` are all schemas that it refers to, directly or not, each after its own
    /// dependencies.
    pub fn parse(kind: SchemaType, text: &str, dependencies: &[Dependency]) -> Result<Self, InvalidSchema> {
        match kind {
            SchemaType::Avro => avro::Schema::parse(text, dependencies).map(Self::Avro),
            SchemaType::Json => json::Schema::parse(text, dependencies).map(Self::Json),
            SchemaType::Protobuf => protobuf::Schema::parse(text, dependencies).map(Self::Protobuf),
        }
    }

    /// Reads a schema to read or write records with. It may have faults that do not affect them, and that
    /// [`Schema::parse`] refuses: registries differ in what they store.
    pub fn parse_lenient(kind: SchemaType, text: &str, dependencies: &[Dependency]) -> Result<Self, InvalidSchema> {
        match kind {
            SchemaType::Avro => avro::Schema::parse_lenient(text, dependencies).map(Self::Avro),
            SchemaType::Json => json::Schema::parse_lenient(text, dependencies).map(Self::Json),
            SchemaType::Protobuf => Self::parse(kind, text, dependencies),
        }
    }

    pub fn schema_type(&self) -> SchemaType {
        match self {
            Self::Avro(_) => SchemaType::Avro,
            Self::Json(_) => SchemaType::Json,
            Self::Protobuf(_) => SchemaType::Protobuf,
        }
    }

    /// The text that the registry stores.
    pub fn text(&self) -> String {
        match self {
            Self::Avro(schema) => schema.text(),
            Self::Json(schema) => schema.text(),
            Self::Protobuf(schema) => schema.text(),
        }
    }

    /// The text with `normalize=true`: equal for schemas that differ only in an order that does not matter.
    pub fn normalized(&self) -> String {
        match self {
            Self::Avro(schema) => schema.normalized(),
            Self::Json(schema) => schema.normalized(),
            Self::Protobuf(schema) => schema.normalized(),
        }
    }

    /// The text with `format=...`. Unknown formats are ignored.
    pub fn formatted(&self, format: &str) -> String {
        match self {
            Self::Avro(schema) => schema.formatted(format),
            Self::Json(schema) => schema.formatted(format),
            Self::Protobuf(schema) => schema.formatted(format),
        }
    }

    /// Why records written with `writer` cannot be read with this schema: the registry's messages, none if they can.
    pub fn faults(&self, writer: &Self, direction: Direction) -> Vec<String> {
        match (self, writer) {
            (Self::Avro(reader), Self::Avro(writer)) => reader.faults(writer, direction),
            (Self::Json(reader), Self::Json(writer)) => reader.faults(writer, direction),
            (Self::Protobuf(reader), Self::Protobuf(writer)) => reader.faults(writer, direction),
            _ => vec!["Incompatible because of different schema type".to_owned()],
        }
    }
}
