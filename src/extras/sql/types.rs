//! The types of columns: as a [`Kind`], in Arrow, and by name.

use std::sync::Arc;

use datafusion::arrow::datatypes::{DataType, Field, FieldRef, Fields, TimeUnit};
use kt_schemas::kind::Kind;

/// The zone of all timestamps that have one.
pub const UTC: &str = "+00:00";
/// That of records.
pub const TIMESTAMP: Kind = Kind::Timestamp {
    digits: 3,
    is_local: false,
};

pub fn arrow(kind: &Kind) -> DataType {
    match kind {
        Kind::Bool => DataType::Boolean,
        Kind::Int => DataType::Int32,
        Kind::Long => DataType::Int64,
        Kind::Float => DataType::Float32,
        Kind::Double => DataType::Float64,
        Kind::Decimal { precision, scale } => DataType::Decimal128(*precision, scale.cast_signed()),
        Kind::Null | Kind::Text | Kind::Any => DataType::Utf8,
        Kind::Bytes => DataType::Binary,
        Kind::Date => DataType::Date32,
        Kind::Time => DataType::Time64(TimeUnit::Microsecond),
        Kind::Timestamp { digits, is_local } => {
            let unit = match digits {
                ..=3 => TimeUnit::Millisecond,
                4..=6 => TimeUnit::Microsecond,
                _ => TimeUnit::Nanosecond,
            };
            DataType::Timestamp(unit, (!is_local).then(|| UTC.into()))
        }
        Kind::List(item) => DataType::new_list(arrow(item), true),
        Kind::Map(value) => DataType::Map(entries(value), false),
        Kind::Struct(fields) => DataType::Struct(fields.iter().map(|(name, kind)| field(name, kind)).collect()),
    }
}

pub fn field(name: &str, kind: &Kind) -> Field {
    Field::new(name, arrow(kind), true)
}

pub fn entry_fields(value: &Kind) -> Fields {
    vec![Field::new("key", DataType::Utf8, false), field("value", value)].into()
}

pub fn entries(value: &Kind) -> FieldRef {
    Arc::new(Field::new("entries", DataType::Struct(entry_fields(value)), false))
}

/// The kind that holds the values of a result.
pub fn kind(of: &DataType) -> Kind {
    use DataType as T;
    match of {
        T::Null => Kind::Null,
        T::Boolean => Kind::Bool,
        T::Int8 | T::Int16 | T::Int32 | T::UInt8 | T::UInt16 => Kind::Int,
        T::Int64 | T::UInt32 | T::UInt64 => Kind::Long,
        T::Float16 | T::Float32 => Kind::Float,
        T::Float64 => Kind::Double,
        T::Decimal32(precision, scale @ 0..)
        | T::Decimal64(precision, scale @ 0..)
        | T::Decimal128(precision, scale @ 0..) => Kind::Decimal {
            precision: *precision,
            scale: scale.cast_unsigned(),
        },
        T::Binary | T::LargeBinary | T::BinaryView | T::FixedSizeBinary(_) => Kind::Bytes,
        T::Date32 => Kind::Date,
        T::Time32(_) | T::Time64(_) => Kind::Time,
        T::Timestamp(unit, zone) => Kind::Timestamp {
            digits: match unit {
                TimeUnit::Second | TimeUnit::Millisecond => 3,
                TimeUnit::Microsecond => 6,
                TimeUnit::Nanosecond => 9,
            },
            is_local: zone.is_none(),
        },
        T::List(item) | T::LargeList(item) | T::FixedSizeList(item, _) => Kind::List(Box::new(kind(item.data_type()))),
        T::Map(entry, _) => match kind(entry.data_type()) {
            Kind::Struct(mut both) => Kind::Map(Box::new(both.pop().map_or(Kind::Any, |(_, value)| value))),
            _ => Kind::Any,
        },
        T::Struct(fields) => Kind::Struct(fields.iter().map(|f| (f.name().clone(), kind(f.data_type()))).collect()),
        T::Dictionary(_, values) => kind(values),
        _ => Kind::Text,
    }
}

/// Whether Kafka has a serializer for it.
pub fn is_plain(kind: &Kind) -> bool {
    matches!(kind, Kind::Int | Kind::Long | Kind::Double | Kind::Text | Kind::Bytes)
}

/// As in `CREATE STREAM`.
pub fn name(kind: &Kind) -> String {
    match kind {
        Kind::Bool => "BOOLEAN",
        Kind::Int => "INT",
        Kind::Long => "BIGINT",
        Kind::Float => "FLOAT",
        Kind::Double => "DOUBLE",
        Kind::Null | Kind::Text | Kind::Any => "VARCHAR",
        Kind::Bytes => "BYTES",
        Kind::Date => "DATE",
        Kind::Time => "TIME",
        Kind::Timestamp { .. } => "TIMESTAMP",
        Kind::Decimal { precision, scale } => return format!("DECIMAL({precision}, {scale})"),
        Kind::List(item) => return format!("ARRAY<{}>", name(item)),
        Kind::Map(value) => return format!("MAP<VARCHAR, {}>", name(value)),
        Kind::Struct(fields) => {
            return format!(
                "STRUCT<{}>",
                Vec::from_iter(fields.iter().map(|(field, kind)| format!("{field} {}", name(kind)))).join(", ")
            );
        }
    }
    .to_owned()
}

/// Adds the names of all fields, at any depth.
pub fn add_names(field: &Field, names: &mut Vec<String>) {
    names.push(field.name().clone());
    match field.data_type() {
        DataType::Struct(fields) => fields.iter().for_each(|field| add_names(field, names)),
        DataType::List(item) | DataType::Map(item, _) => add_names(item, names),
        _ => {}
    }
}
