//! Messages, enums and fields whose types are known.

use crate::protobuf::tree::{EnumValue, Label};

#[derive(Debug, Clone)]
pub struct MessageType {
    /// With the package and the messages around it.
    pub name: String,
    /// In the order of their numbers.
    pub fields: Vec<FieldType>,
    pub oneofs: Vec<String>,
    /// The entry of a map.
    pub is_entry: bool,
    pub well_known: Option<WellKnown>,
}

#[derive(Debug, Clone)]
pub struct EnumType {
    /// With the package and the messages around it.
    pub name: String,
    /// In the order of their numbers.
    pub values: Vec<EnumValue>,
    /// Whether it has no other numbers than those of its values.
    pub is_closed: bool,
}

impl EnumType {
    /// The name of a number: the first, if it has several.
    pub fn value_name(&self, number: i32) -> Option<&str> {
        let place = self.values.partition_point(|value| value.number < number);
        self.values
            .get(place)
            .filter(|value| value.number == number)
            .map(|value| value.name.as_str())
    }

    /// Whether its only value stands for JSON's null.
    pub fn is_null(&self) -> bool {
        self.name == "google.protobuf.NullValue"
    }
}

/// Messages that have a form of their own in JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WellKnown {
    Any,
    Duration,
    FieldMask,
    List,
    Struct,
    Timestamp,
    Value,
    /// Holds one scalar, to tell a missing value from the default.
    Wrapper,
}

impl WellKnown {
    pub(super) fn from_name(name: &str) -> Option<Self> {
        Some(match name.strip_prefix("google.protobuf.")? {
            "Any" => Self::Any,
            "Duration" => Self::Duration,
            "FieldMask" => Self::FieldMask,
            "ListValue" => Self::List,
            "Struct" => Self::Struct,
            "Timestamp" => Self::Timestamp,
            "Value" => Self::Value,
            "BoolValue" | "BytesValue" | "DoubleValue" | "FloatValue" | "Int32Value" | "Int64Value" | "StringValue"
            | "UInt32Value" | "UInt64Value" => Self::Wrapper,
            _ => return None,
        })
    }
}

#[derive(Debug, Clone)]
pub struct FieldType {
    pub name: String,
    pub json_name: String,
    pub number: i32,
    pub kind: Kind,
    pub label: Option<Label>,
    pub is_group: bool,
    /// Whether repeated numbers are encoded together, as one value.
    pub is_packed: bool,
    pub oneof: Option<usize>,
    /// Whether a record says if the field was set.
    pub has_presence: bool,
    /// Whether an `extend` declares it. Both its names are then `[package.name]`.
    pub is_extension: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Scalar(Scalar),
    /// Indexes in the pool.
    Message(usize),
    Enum(usize),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scalar {
    Double,
    Float,
    Int64,
    Uint64,
    Int32,
    Fixed64,
    Fixed32,
    Bool,
    String,
    Bytes,
    Uint32,
    Sfixed32,
    Sfixed64,
    Sint32,
    Sint64,
}

impl Scalar {
    pub fn from_name(name: &str) -> Option<Self> {
        Some(match name {
            "double" => Self::Double,
            "float" => Self::Float,
            "int64" => Self::Int64,
            "uint64" => Self::Uint64,
            "int32" => Self::Int32,
            "fixed64" => Self::Fixed64,
            "fixed32" => Self::Fixed32,
            "bool" => Self::Bool,
            "string" => Self::String,
            "bytes" => Self::Bytes,
            "uint32" => Self::Uint32,
            "sfixed32" => Self::Sfixed32,
            "sfixed64" => Self::Sfixed64,
            "sint32" => Self::Sint32,
            "sint64" => Self::Sint64,
            _ => return None,
        })
    }
}
