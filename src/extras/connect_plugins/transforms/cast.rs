//! `Cast`.

use std::num::IntErrorKind;

use indexmap::IndexMap;
use kt_java::hash::hash_map_order;
use kt_java::lang::{parse_double, split, trim};

use super::{Built, REPLACE_NULL, Side, as_map, as_struct, refill, replace_null, reshape, shown};
use crate::config::{ConfigError, Importance, Key, Setting, Type};
use crate::converters::header::to_text;
use crate::memo::Memo;
use crate::{Config, ConfigDef, Data, Error, Field, Kind, Logical, Result, Schema, SchemaRef, Value, class};

const PURPOSE: &str = "cast types";
const TARGETS: &str = "INT8, INT16, INT32, INT64, FLOAT32, FLOAT64, BOOLEAN, STRING";

pub(super) fn keys() -> ConfigDef {
    let about = "A type for the whole key or value, or FIELD:TYPE,... The types are int8, int16, int32, int64, \
                 float32, float64, boolean and string.";
    let spec = Key::new("spec", Type::List, Importance::High, about)
        .required()
        .check(|_, value| match value {
            Setting::List(items) if !items.is_empty() => Spec::parse(items).map(drop),
            _ => Err(ConfigError("Must specify at least one field to cast.".into())),
        });
    ConfigDef::new([spec, replace_null()])
}

#[derive(Default)]
struct Spec {
    whole: Option<Kind>,
    /// In Java's order, which decides where the fields that a map lacks are added.
    fields: IndexMap<String, Kind>,
}

impl Spec {
    fn parse(items: &[String]) -> Result<Self, ConfigError> {
        let mut spec = Self::default();
        for item in items {
            match split(item, ':')[..] {
                [kind] => spec.whole = Some(target(kind)?),
                [name, kind] => drop(spec.fields.insert(trim(name).to_owned(), target(kind)?)),
                _ => {
                    return Err(ConfigError::invalid(
                        "renames",
                        shown(items),
                        format!("Invalid rename mapping: {item}"),
                    ));
                }
            }
        }
        if spec.whole.is_some() && items.len() > 1 {
            return Err(ConfigError(
                "Cast transformations that specify a type to cast the entire value to may only specify a single \
                 cast in their spec"
                    .into(),
            ));
        }
        spec.fields = hash_map_order(spec.fields.into_iter().collect(), |field| &field.0)
            .into_iter()
            .collect();
        Ok(spec)
    }

    fn schema(&self, schema: &Schema) -> Result<SchemaRef> {
        let like = |mut new: Schema, old: &Schema| {
            new.optional = old.optional;
            if !old.default.is_null() {
                new.set_default(cast(Some(old), old.default.clone(), new.kind)?)?;
            }
            Ok(SchemaRef::new(new))
        };
        let field = |field: &Field| {
            let kind = self.fields.get(&field.name);
            let schema = kind.map_or_else(
                || Ok(field.schema.clone()),
                |kind| like(Schema::new(*kind), &field.schema),
            )?;
            Ok(Some(Field {
                name: field.name.clone(),
                schema,
            }))
        };
        like(
            self.whole
                .map_or_else(|| reshape(schema, field), |kind| Ok(schema.basics(kind)))?,
            schema,
        )
    }
}

fn target(word: &str) -> Result<Kind, ConfigError> {
    let word = trim(word);
    match Kind::ALL
        .into_iter()
        .find(|kind| kind.to_string() == word.to_uppercase())
    {
        Some(kind) if kind as u8 <= Kind::String as u8 => Ok(kind),
        Some(kind) => Err(ConfigError(format!(
            "Cast transformation does not support casting to {kind}; supported types are [{TARGETS}]"
        ))),
        // Kafka passes the cause where the value belongs.
        None => Err(ConfigError(format!(
            "Invalid value {}: No enum constant org.apache.kafka.connect.data.Schema.Type.{} for configuration Invalid \
             type found in casting spec: {word}",
            class::ILLEGAL_ARGUMENT,
            word.to_uppercase()
        ))),
    }
}

pub(super) fn build(config: &Config, side: Side) -> Built {
    let (spec, or_default) = (Spec::parse(config.list("spec"))?, config.flag(REPLACE_NULL));
    let mut schemas = Memo::default();
    side.change(move |Data { schema, value }| {
        if value.is_null() {
            return Ok(Data { schema, value });
        }
        let new = schema
            .as_ref()
            .map(|schema| schemas.get(schema, || spec.schema(schema)).cloned())
            .transpose()?;
        let value = match (spec.whole, &new) {
            (Some(kind), _) => cast(schema.as_deref(), value, kind)?,
            (None, Some(new)) => {
                let one = |field: &Field, value| match spec.fields.get(&field.name) {
                    Some(kind) => cast(Some(&field.schema), value, *kind),
                    None => Ok(value),
                };
                refill(as_struct(value, PURPOSE)?, new, or_default, one)?.into()
            }
            (None, None) => {
                let mut map = as_map(value, PURPOSE)?.rehashed();
                for (name, kind) in &spec.fields {
                    map.insert(name.as_str(), cast(None, map.get(name).clone(), *kind)?);
                }
                map.into()
            }
        };
        Ok(Data { schema: new, value })
    })
}

fn cast(schema: Option<&Schema>, value: Value, to: Kind) -> Result<Value> {
    let found = value.class();
    match schema.map(|schema| schema.kind).or(value.kind()) {
        _ if value.is_null() => return Ok(value),
        None => {
            return Err(Error::data(format!(
                "Cast transformation was passed a value of type class {found} which is not supported by \
                 Connect's data API"
            )));
        }
        Some(from @ (Kind::Array | Kind::Map | Kind::Struct)) => {
            return Err(Error::data(format!(
                "Cast transformation does not support casting from {from}; supported types are [{TARGETS}, BYTES]"
            )));
        }
        Some(_) if to == Kind::String => return Ok(to_text(&value).into()),
        Some(_) => {}
    }
    let number = match (
        value,
        schema
            .and_then(Schema::logical)
            .filter(|logical| *logical != Logical::Decimal),
    ) {
        (Value::Date(millis), Some(logical)) => logical.number_of(millis)?.into(),
        (_, Some(_)) => return Err(Error::class_cast(found, "java.util.Date")),
        (Value::String(text), _) => {
            return parse(&text, to).map_err(|why| {
                Error::data(format!("Value ({text}) was out of range for requested data type"))
                    .caused_by(Error::new(class::NUMBER_FORMAT, why))
            });
        }
        (Value::Boolean(flag), _) => Value::Int8(flag.into()),
        (other, _) => other,
    };
    let cast = match to {
        Kind::Boolean => number
            .to_number(Kind::Int64)
            .map(|long| (long != Value::Int64(0)).into()),
        _ => number.to_number(to),
    };
    cast.ok_or_else(|| Error::data(format!("Unexpected type in Cast transformation: class {found}")))
}

fn parse(text: &str, to: Kind) -> Result<Value, String> {
    let no_number = || format!("For input string: \"{text}\"");
    let narrow = |error: std::num::ParseIntError| match error.kind() {
        IntErrorKind::PosOverflow | IntErrorKind::NegOverflow => {
            format!("Value out of range. Value:\"{text}\" Radix:10")
        }
        _ => no_number(),
    };
    match to {
        Kind::Int8 => text.parse().map(Value::Int8).map_err(narrow),
        Kind::Int16 => text.parse().map(Value::Int16).map_err(narrow),
        Kind::Int32 => text.parse().map(Value::Int32).map_err(|_| no_number()),
        Kind::Int64 => text.parse().map(Value::Int64).map_err(|_| no_number()),
        Kind::Float64 => parse_double(text).map(Value::Float64).ok_or_else(no_number),
        // Parsed again, because rounding twice can be off by one.
        Kind::Float32 => parse_double(text)
            .map(|double| {
                trim(text)
                    .trim_end_matches(['d', 'D', 'f', 'F'])
                    .parse()
                    .unwrap_or(double as f32)
            })
            .map(Value::Float32)
            .ok_or_else(no_number),
        _ => Ok(text.eq_ignore_ascii_case("true").into()),
    }
}
