//! Values, which print, compare and hash as Java's objects do.

use std::fmt;
use std::hash::{Hash, Hasher};

use bytes::Bytes;
use kt_java::hash::JavaHash;

use super::{Decimal, Kind, Map, Schema, SchemaRef, push_double, push_float};
use crate::{Error, Result};

/// A key, a value, or a part of one. It prints as Java's `toString()` does.
#[derive(Debug, Clone, Default)]
pub enum Value {
    #[default]
    Null,
    Boolean(bool),
    Int8(i8),
    Int16(i16),
    Int32(i32),
    Int64(i64),
    Float32(f32),
    Float64(f64),
    String(String),
    Bytes(Bytes),
    Decimal(Box<Decimal>),
    /// A date, time or timestamp, in milliseconds since 1970.
    Date(i64),
    Array(Vec<Value>),
    Map(Box<Map>),
    Struct(Struct),
}

impl Value {
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    pub fn as_str(&self) -> Option<&str> {
        match self {
            Self::String(text) => Some(text),
            _ => None,
        }
    }

    /// The type that it has without a schema. Null, decimals and dates have none.
    pub fn kind(&self) -> Option<Kind> {
        Some(match self {
            Self::Null | Self::Decimal(_) | Self::Date(_) => return None,
            Self::Boolean(_) => Kind::Boolean,
            Self::Int8(_) => Kind::Int8,
            Self::Int16(_) => Kind::Int16,
            Self::Int32(_) => Kind::Int32,
            Self::Int64(_) => Kind::Int64,
            Self::Float32(_) => Kind::Float32,
            Self::Float64(_) => Kind::Float64,
            Self::String(_) => Kind::String,
            Self::Bytes(_) => Kind::Bytes,
            Self::Array(_) => Kind::Array,
            Self::Map(_) => Kind::Map,
            Self::Struct(_) => Kind::Struct,
        })
    }

    /// The name of its Java class, or `null`.
    pub fn class(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean(_) => "java.lang.Boolean",
            Self::Int8(_) => "java.lang.Byte",
            Self::Int16(_) => "java.lang.Short",
            Self::Int32(_) => "java.lang.Integer",
            Self::Int64(_) => "java.lang.Long",
            Self::Float32(_) => "java.lang.Float",
            Self::Float64(_) => "java.lang.Double",
            Self::String(_) => "java.lang.String",
            Self::Bytes(_) => "[B",
            Self::Decimal(_) => "java.math.BigDecimal",
            Self::Date(_) => "java.util.Date",
            Self::Array(_) => "java.util.ArrayList",
            Self::Map(map) => map.class(),
            Self::Struct(_) => "org.apache.kafka.connect.data.Struct",
        }
    }

    /// An integer of any width.
    pub(crate) fn as_integer(&self) -> Option<i64> {
        Some(match *self {
            Self::Int8(n) => n.into(),
            Self::Int16(n) => n.into(),
            Self::Int32(n) => n.into(),
            Self::Int64(n) => n,
            _ => return None,
        })
    }

    /// A number as another type of number, as Java's casts make it: integers wrap, fractions are cut off.
    pub(crate) fn to_number(&self, kind: Kind) -> Option<Self> {
        let (long, int, float, double) = match *self {
            Self::Float32(n) => (n as i64, n as i32, n, n.into()),
            Self::Float64(n) => (n as i64, n as i32, n as f32, n),
            Self::Decimal(ref n) => (n.to_i64(), n.to_i64() as i32, n.to_float(), n.to_float()),
            _ => self.as_integer().map(|n| (n, n as i32, n as f32, n as f64))?,
        };
        Some(match kind {
            Kind::Int8 => Self::Int8(int as i8),
            Kind::Int16 => Self::Int16(int as i16),
            Kind::Int32 => Self::Int32(int),
            Kind::Int64 => Self::Int64(long),
            Kind::Float32 => Self::Float32(float),
            Kind::Float64 => Self::Float64(double),
            _ => return None,
        })
    }
}

macro_rules! value_from {
    ($($from:ty => $variant:ident),*) => {$(
        impl From<$from> for Value {
            fn from(value: $from) -> Self {
                Self::$variant(value.into())
            }
        }
    )*};
}
value_from!(bool => Boolean, i32 => Int32, i64 => Int64, String => String, &str => String, Bytes => Bytes);
value_from!(Decimal => Decimal, Vec<Value> => Array, Map => Map, Struct => Struct);

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}

impl PartialEq for Value {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Null, Self::Null) => true,
            (Self::Boolean(a), Self::Boolean(b)) => a == b,
            (Self::Float32(a), Self::Float32(b)) => a.to_bits() == b.to_bits(),
            (Self::Float64(a), Self::Float64(b)) => a.to_bits() == b.to_bits(),
            (Self::String(a), Self::String(b)) => a == b,
            (Self::Bytes(a), Self::Bytes(b)) => a == b,
            (Self::Decimal(a), Self::Decimal(b)) => a == b,
            (Self::Date(a), Self::Date(b)) => a == b,
            (Self::Array(a), Self::Array(b)) => a == b,
            (Self::Map(a), Self::Map(b)) => a == b,
            (Self::Struct(a), Self::Struct(b)) => a == b,
            _ => self.kind() == other.kind() && self.as_integer().is_some_and(|n| Some(n) == other.as_integer()),
        }
    }
}

impl Eq for Value {}

/// A string hashes as `str` does, so that a map can be asked for one without a copy.
impl Hash for Value {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Self::String(text) => text.hash(state),
            other => other.java_hash().hash(state),
        }
    }
}

/// Where Java's hash is an address, as for bytes and the type of a struct's schema, it is made from the content.
impl JavaHash for Value {
    fn java_hash(&self) -> i32 {
        fn of_list(hashes: impl Iterator<Item = i32>) -> i32 {
            hashes.fold(1, |all, one| all.wrapping_mul(31).wrapping_add(one))
        }
        match self {
            Self::Null => 0,
            Self::Boolean(true) => 1231,
            Self::Boolean(false) => 1237,
            Self::Int8(n) => (*n).into(),
            Self::Int16(n) => (*n).into(),
            Self::Int32(n) => *n,
            Self::Int64(n) | Self::Date(n) => n.java_hash(),
            Self::Float32(n) => n.to_bits().cast_signed(),
            Self::Float64(n) => n.to_bits().cast_signed().java_hash(),
            Self::String(text) => text.java_hash(),
            Self::Bytes(bytes) => of_list(bytes.iter().map(|byte| i32::from(*byte))),
            Self::Decimal(decimal) => decimal.java_hash(),
            Self::Array(values) | Self::Struct(Struct { values, .. }) => of_list(values.iter().map(Self::java_hash)),
            Self::Map(map) => (map.unordered()).fold(0, |all, (key, value)| {
                all.wrapping_add(key.java_hash() ^ value.java_hash())
            }),
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("null"),
            Self::Boolean(flag) => flag.fmt(f),
            Self::Int8(n) => n.fmt(f),
            Self::Int16(n) => n.fmt(f),
            Self::Int32(n) => n.fmt(f),
            Self::Int64(n) => n.fmt(f),
            Self::Float32(n) => push_float(f, *n),
            Self::Float64(n) => push_double(f, *n),
            Self::String(text) => f.write_str(text),
            Self::Bytes(_) => write!(f, "[B@{:x}", self.java_hash() & i32::MAX),
            Self::Decimal(decimal) => decimal.fmt(f),
            Self::Date(millis) => f.write_str(&crate::date::to_string(*millis)),
            Self::Array(items) => list(f, ["[", ", ", "]"], items.iter().map(|item| (None::<&str>, item))),
            Self::Map(map) => list(f, ["{", ", ", "}"], map.iter().map(|(key, value)| (Some(key), value))),
            Self::Struct(inner) => {
                let fields = inner.schema.fields().iter().map(|field| Some(&field.name));
                list(
                    f,
                    ["Struct{", ",", "}"],
                    fields.zip(&inner.values).filter(|(_, value)| !value.is_null()),
                )
            }
        }
    }
}

fn list<'a>(
    f: &mut fmt::Formatter<'_>,
    [open, between, close]: [&str; 3],
    entries: impl Iterator<Item = (Option<impl fmt::Display>, &'a Value)>,
) -> fmt::Result {
    f.write_str(open)?;
    for (at, (key, value)) in entries.enumerate() {
        f.write_str(if at > 0 { between } else { "" })?;
        if let Some(key) = key {
            key.fmt(f)?;
            f.write_str("=")?;
        }
        fmt::Display::fmt(value, f)?;
    }
    f.write_str(close)
}

/// A value for each field of a schema.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Struct {
    schema: SchemaRef,
    values: Vec<Value>,
}

impl Struct {
    /// One whose fields are all null.
    pub fn new(schema: SchemaRef) -> Self {
        Self {
            values: vec![Value::Null; schema.fields().len()],
            schema,
        }
    }

    pub fn schema(&self) -> &SchemaRef {
        &self.schema
    }

    /// In the order of the fields, and without their defaults.
    pub fn values(&self) -> &[Value] {
        &self.values
    }

    /// Sets a field.
    ///
    /// # Errors
    /// There is no such field, or the value does not fit.
    pub fn put(&mut self, name: &str, value: impl Into<Value>) -> Result<()> {
        self.set(self.position(name)?, value.into())
    }

    pub(crate) fn position(&self, name: &str) -> Result<usize> {
        (self.schema.position(name)).ok_or_else(|| Error::data(format!("{name} is not a valid field name")))
    }

    pub(crate) fn set(&mut self, at: usize, value: Value) -> Result<()> {
        self.schema.fields()[at].check(&value)?;
        self.values[at] = value;
        Ok(())
    }

    /// A field, or with `or_default` its default if it is null.
    pub(crate) fn get(&self, at: usize, or_default: bool) -> &Value {
        match &self.values[at] {
            Value::Null if or_default => &self.schema.fields()[at].schema.default,
            value => value,
        }
    }

    /// Like [`Self::get`], but leaves null behind.
    pub(crate) fn take(&mut self, at: usize, or_default: bool) -> Value {
        match std::mem::take(&mut self.values[at]) {
            Value::Null => self.get(at, or_default).clone(),
            value => value,
        }
    }

    pub(crate) fn has_schema(&self, schema: &Schema) -> bool {
        std::ptr::eq(&*self.schema, schema) || *self.schema == *schema
    }

    /// Whether the required fields are there. The others were checked when they were set.
    pub(super) fn check(&self) -> Result<()> {
        let fields = self.schema.fields().iter().zip(&self.values);
        let mut unset = fields.filter(|(field, value)| value.is_null() && field.schema.default.is_null());
        unset.try_for_each(|(field, value)| field.check(value))
    }
}
