//! `TimestampConverter`.

use super::{Built, REPLACE_NULL, Side, as_map, as_struct, refill, replace_null, reshape};
use crate::config::Importance::{High, Low, Medium};
use crate::config::{Key, Type, Valid};
use crate::date::{self, DAY, JavaDateFormat};
use crate::memo::Memo;
use crate::{Config, ConfigDef, Data, Error, Field, Kind, Logical, Result, Schema, SchemaRef, Value};

const PURPOSE: &str = "converting timestamp formats";

pub(super) fn keys() -> ConfigDef {
    let key = |name, importance, about| Key::new(name, Type::String, importance, about);
    ConfigDef::new([
        key(
            "field",
            High,
            "The field to convert; the whole key or value if it is empty.",
        )
        .default(""),
        key(
            "target.type",
            High,
            "What it becomes: string, unix, Date, Time or Timestamp.",
        )
        .required()
        .valid(Valid::OneOf(&["string", "unix", "Date", "Time", "Timestamp"])),
        key(
            "format",
            Medium,
            "The SimpleDateFormat pattern of the strings that are read or written.",
        )
        .default(""),
        key(
            "unix.precision",
            Low,
            "The unit of the numbers that are read or written.",
        )
        .default("milliseconds")
        .valid(Valid::OneOf(&[
            "nanoseconds",
            "microseconds",
            "milliseconds",
            "seconds",
        ])),
        replace_null(),
    ])
}

/// A way to say a time.
#[derive(Clone, Copy, PartialEq)]
enum Form {
    Text,
    Unix,
    Logical(Logical),
}

struct Conversion {
    target: Form,
    pattern: String,
    format: JavaDateFormat,
    /// So many milliseconds are so many units.
    ratio: (i64, i64),
}

impl Conversion {
    fn schema(&self, old: &Schema) -> SchemaRef {
        let schema = match self.target {
            Form::Text => Schema::new(Kind::String),
            Form::Unix => Schema::new(Kind::Int64),
            Form::Logical(logical) => logical.schema(),
        };
        schema.optional_if(old.optional).into()
    }

    fn convert(&self, schema: Option<&Schema>, value: &Value) -> Result<Value> {
        let form = schema.map(|schema| match (schema.logical(), schema.kind) {
            (Some(logical), _) if logical != Logical::Decimal => Ok(Form::Logical(logical)),
            (_, Kind::String) => Ok(Form::Text),
            (_, Kind::Int64) => Ok(Form::Unix),
            _ => Err(Error::connect(format!(
                "Schema {schema} does not correspond to a known timestamp type format"
            ))),
        });
        let wrong = |what: &str| {
            Err(Error::data(format!(
                "Expected {what}, but found class {}",
                value.class()
            )))
        };
        let millis = match (value, form.transpose()?) {
            (Value::Null, _) => return Ok(Value::Null),
            (Value::String(text), None | Some(Form::Text)) => self.parse(text)?,
            (Value::Int64(units), None | Some(Form::Unix)) => units.saturating_mul(self.ratio.0) / self.ratio.1,
            (Value::Date(millis), None | Some(Form::Logical(_))) => *millis,
            (_, Some(Form::Text)) => return wrong("string timestamp to be a String"),
            (_, Some(Form::Unix)) => return wrong("Unix timestamp to be a Long"),
            (_, Some(Form::Logical(logical))) => return wrong(&format!("{logical:?} to be a java.util.Date")),
            (_, None) => {
                let class = value.class();
                return Err(Error::data(format!(
                    "TimestampConverter does not support class {class} objects as timestamps"
                )));
            }
        };
        Ok(match self.target {
            Form::Text => self.format.format_utc(millis).into(),
            Form::Unix => (millis.saturating_mul(self.ratio.1) / self.ratio.0).into(),
            Form::Logical(Logical::Date) => Value::Date(millis.wrapping_sub(millis.rem_euclid(DAY))),
            Form::Logical(Logical::Time) => Value::Date(millis.rem_euclid(DAY)),
            Form::Logical(_) => Value::Date(millis),
        })
    }

    fn parse(&self, text: &str) -> Result<i64> {
        let pattern = &self.pattern;
        if pattern.is_empty() {
            return Err(
                Error::null_result("SimpleDateFormat.parse(String)", "format").caused_by(Error::config(
                    "TimestampConverter needs the option format to read a string",
                )),
            );
        }
        self.format.parse_utc(text).ok_or_else(|| {
            Error::data(format!(
                "Could not parse timestamp: value ({text}) does not match pattern ({pattern})"
            ))
            .caused_by(Error::new(
                "java.text.ParseException",
                format!("Unparseable date: \"{text}\""),
            ))
        })
    }
}

pub(super) fn build(config: &Config, side: Side) -> Built {
    let text = |name| config.text(name).unwrap_or_default();
    let (name, pattern, or_default) = (
        text("field").to_owned(),
        text("format").to_owned(),
        config.flag(REPLACE_NULL),
    );
    let target = match text("target.type") {
        "string" if pattern.is_empty() => {
            return Err(Error::config(
                "TimestampConverter requires format option to be specified when using string timestamps",
            ));
        }
        "string" => Form::Text,
        "unix" => Form::Unix,
        "Date" => Form::Logical(Logical::Date),
        "Time" => Form::Logical(Logical::Time),
        _ => Form::Logical(Logical::Timestamp),
    };
    let format = date::pattern(&pattern).map_err(|why| {
        Error::config(format!(
            "Invalid value {why} for configuration TimestampConverter requires a SimpleDateFormat-compatible \
             pattern for string timestamps: {pattern}"
        ))
    })?;
    let ratio = match text("unix.precision") {
        "seconds" => (1000, 1),
        "microseconds" => (1, 1000),
        "nanoseconds" => (1, 1_000_000),
        _ => (1, 1),
    };
    let conversion = Conversion {
        target,
        pattern,
        format,
        ratio,
    };
    let mut schemas = Memo::<SchemaRef>::default();
    side.change(move |Data { schema, value }| match schema {
        None if name.is_empty() || value.is_null() => conversion.convert(None, &value).map(Data::schemaless),
        None => {
            let mut map = as_map(value, PURPOSE)?.rehashed();
            map.insert(name.as_str(), conversion.convert(None, map.get(&name))?);
            Ok(Data::schemaless(map))
        }
        Some(old) if name.is_empty() => Ok(Data::new(
            schemas.get(&old, || Ok(conversion.schema(&old)))?.clone(),
            conversion.convert(Some(&old), &value)?,
        )),
        Some(old) => {
            let all = (!value.is_null()).then(|| as_struct(value, PURPOSE)).transpose()?;
            let field = |field: &Field| {
                let schema = if field.name == name {
                    conversion.schema(&field.schema)
                } else {
                    field.schema.clone()
                };
                Ok(Some(Field {
                    name: field.name.clone(),
                    schema,
                }))
            };
            let schema = schemas.get(&old, || Ok(reshape(&old, field)?.optional_if(old.optional).into()))?;
            let one = |field: &Field, value| match field.name == name {
                true => conversion.convert(Some(&field.schema), &value),
                false => Ok(value),
            };
            Ok(Data::new(
                schema.clone(),
                all.map(|all| refill(all, schema, or_default, one)).transpose()?,
            ))
        }
    })
}
