//! Transforms that edit the fields at the top: `InsertField`, `MaskField`, `ReplaceField` and `SetSchemaMetadata`.

use std::collections::HashMap;

use indexmap::IndexMap;
use kt_java::hash::hash_map_order;
use kt_java::lang::split;

use super::{Built, REPLACE_NULL, Side, as_map, as_struct, edit, names, refill, replace_null, reshape, shown};
use crate::config::Importance::{High, Low, Medium};
use crate::config::{ConfigError, Key, Setting, Type, Valid};
use crate::memo::Memo;
use crate::{
    Config, ConfigDef, Data, Decimal, Error, Field, Kind, Logical, Map, Record, Result, Schema, SchemaRef, Struct,
    Value, class,
};

/// What `InsertField` can insert.
#[derive(Clone, Copy, PartialEq)]
enum Source {
    Topic,
    Partition,
    Offset,
    Timestamp,
    Static,
}

const SOURCES: [(Source, &str, &str); 5] = [
    (
        Source::Topic,
        "topic.field",
        "The field for the topic. A ! after the name makes it required.",
    ),
    (
        Source::Partition,
        "partition.field",
        "The field for the partition. A ! after the name makes it required.",
    ),
    (
        Source::Offset,
        "offset.field",
        "The field for the offset, in sinks. A ! after the name makes it required.",
    ),
    (
        Source::Timestamp,
        "timestamp.field",
        "The field for the timestamp. A ! after the name makes it required.",
    ),
    (
        Source::Static,
        "static.field",
        "The field for static.value. A ! after the name makes it required.",
    ),
];

impl Source {
    fn schema(self) -> Schema {
        match self {
            Self::Topic | Self::Static => Schema::new(Kind::String),
            Self::Partition => Schema::new(Kind::Int32),
            Self::Offset => Schema::new(Kind::Int64),
            Self::Timestamp => Logical::Timestamp.schema(),
        }
    }

    fn value(self, record: &Record, fixed: Option<&str>, has_schema: bool) -> Result<Value> {
        Ok(match self {
            Self::Topic => (&*record.topic).into(),
            Self::Partition => record.partition.into(),
            Self::Offset => record.offset.map(Value::from).ok_or_else(|| {
                Error::data(
                    "Only SinkRecord supported for [field insertion], found: \
                     org.apache.kafka.connect.source.SourceRecord",
                )
            })?,
            Self::Timestamp if has_schema => record.timestamp.map(Value::Date).into(),
            Self::Timestamp => record.timestamp.into(),
            Self::Static => fixed.into(),
        })
    }
}

pub(super) fn insert_keys() -> ConfigDef {
    let fields = SOURCES.map(|(_, name, about)| Key::new(name, Type::String, Medium, about));
    let value = Key::new("static.value", Type::String, Medium, "The value of static.field.");
    ConfigDef::new(fields.into_iter().chain([value, replace_null()]))
}

pub(super) fn insert(config: &Config, side: Side) -> Built {
    const PURPOSE: &str = "field insertion";
    let added = |(source, key, _): (Source, &str, &str)| {
        let spec = config.text(key)?;
        let name = spec.strip_suffix(['?', '!']).unwrap_or(spec).to_owned();
        Some((
            source,
            Field {
                name,
                schema: source.schema().optional_if(!spec.ends_with('!')).into(),
            },
        ))
    };
    let added: Vec<_> = SOURCES.into_iter().filter_map(added).collect();
    let (fixed, or_default) = (
        config.text("static.value").map(str::to_owned),
        config.flag(REPLACE_NULL),
    );
    match added.last() {
        None => return Err(Error::config("No field insertion configured")),
        Some((Source::Static, field)) if fixed.is_none() => {
            let why = format!("No value specified for static field: {}", field.name);
            return Err(ConfigError::invalid("static.value", "null", why).into());
        }
        Some(_) => {}
    }
    let mut schemas = Memo::<SchemaRef>::default();
    edit(move |record| {
        if side.of(record).value.is_null() {
            return Ok(());
        }
        let Data { schema, value } = std::mem::take(side.of(record));
        let fill = |put: &mut dyn FnMut(&str, Value) -> Result<()>| {
            added.iter().try_for_each(|(source, field)| {
                match source.value(record, fixed.as_deref(), schema.is_some())? {
                    Value::Null => Ok(()),
                    value => put(&field.name, value),
                }
            })
        };
        *side.of(record) = if schema.is_some() {
            let old = as_struct(value, PURPOSE)?;
            let schema = schemas.get(old.schema(), || {
                let mut schema = reshape(old.schema(), |field| Ok(Some(field.clone())))?;
                added
                    .iter()
                    .try_for_each(|(_, field)| schema.add_field(&field.name, field.schema.clone()))?;
                Ok(schema.into())
            })?;
            let mut all = refill(old, schema, or_default, |_, value| Ok(value))?;
            fill(&mut |name, value| all.put(name, value))?;
            Data::new(schema.clone(), all)
        } else {
            let mut map = as_map(value, PURPOSE)?.rehashed();
            fill(&mut |name, value| {
                map.insert(name, value);
                Ok(())
            })?;
            Data::schemaless(map)
        };
        Ok(())
    })
}

pub(super) fn mask_keys() -> ConfigDef {
    let about = "What numbers and strings become, instead of 0 or an empty string.";
    ConfigDef::new([
        names("fields", High, true, "The fields to mask."),
        Key::new("replacement", Type::String, Low, about).valid(Valid::NonEmpty),
        replace_null(),
    ])
}

pub(super) fn mask(config: &Config, side: Side) -> Built {
    const PURPOSE: &str = "mask fields";
    let names = hash_map_order(config.list("fields").to_vec(), |name| name);
    let (replacement, or_default) = (config.text("replacement").map(str::to_owned), config.flag(REPLACE_NULL));
    side.change(move |Data { schema, value }| {
        let mask = |value: &Value| match &replacement {
            _ if value.is_null() => Ok(Value::Null),
            Some(text) => replaced(value, text),
            None => blank(value),
        };
        if schema.is_none() {
            let mut map = as_map(value, PURPOSE)?.rehashed();
            for name in &names {
                map.insert(name.as_str(), mask(map.get(name))?);
            }
            return Ok(Data::schemaless(map));
        }
        let all = as_struct(value, PURPOSE)?;
        let one = |field: &Field, value| {
            if names.contains(&field.name) {
                mask(&value)
            } else {
                Ok(value)
            }
        };
        let own = all.schema().clone();
        Ok(Data {
            schema,
            value: refill(all, &own, or_default, one)?.into(),
        })
    })
}

fn blank(value: &Value) -> Result<Value> {
    Ok(match value {
        Value::Boolean(_) => false.into(),
        Value::String(_) => "".into(),
        Value::Decimal(_) => Decimal::default().into(),
        Value::Date(_) => Value::Date(0),
        Value::Array(_) => Vec::new().into(),
        Value::Map(_) => Map::default().into(),
        _ => (value.kind().and_then(|kind| Value::Int8(0).to_number(kind)))
            .ok_or_else(|| Error::data(format!("Cannot mask value of type: class {}", value.class())))?,
    })
}

fn replaced(value: &Value, text: &str) -> Result<Value> {
    let number = || Decimal::parse(text).map(Value::from);
    let (replaced, wanted) = match (value, value.kind()) {
        (Value::String(_), _) => return Ok(text.into()),
        (Value::Decimal(_), _) => (number(), "number"),
        (_, Some(Kind::Float32)) => (
            number().and_then(|n| n.to_number(Kind::Float64)?.to_number(Kind::Float32)),
            "a number",
        ),
        (_, Some(kind)) if kind.is_number() => (number().and_then(|number| number.to_number(kind)), "a number"),
        _ => {
            return Err(Error::data(format!(
                "Cannot mask value of type class {} with custom replacement.",
                value.class()
            )));
        }
    };
    replaced.ok_or_else(|| {
        Error::data(format!("Unable to convert {text} (class java.lang.String) to {wanted}")).caused_by(Error::new(
            class::NUMBER_FORMAT,
            format!("For input string: \"{text}\""),
        ))
    })
}

pub(super) fn replace_keys() -> ConfigDef {
    let renames = Key::new("renames", Type::List, Medium, "New names for fields, as OLD:NEW,...").default("");
    ConfigDef::new([
        names(
            "exclude",
            Medium,
            false,
            "The fields to drop, even if include has them.",
        ),
        names("include", Medium, false, "The fields to keep; all if it is empty."),
        renames.check(|_, value| {
            if let Setting::List(items) = value {
                pairs(items).map(drop)
            } else {
                Ok(())
            }
        }),
        replace_null(),
    ])
}

fn pairs(items: &[String]) -> Result<IndexMap<String, String>, ConfigError> {
    let pair = |item: &String| match split(item, ':')[..] {
        [old, new] => Ok((old.to_owned(), new.to_owned())),
        _ => Err(ConfigError::invalid(
            "renames",
            shown(items),
            format!("Invalid rename mapping: {item}"),
        )),
    };
    items.iter().map(pair).collect()
}

pub(super) fn replace(config: &Config, side: Side) -> Built {
    const PURPOSE: &str = "field replacement";
    let (exclude, include) = (config.list("exclude").to_vec(), config.list("include").to_vec());
    let (renames, or_default) = (pairs(config.list("renames"))?, config.flag(REPLACE_NULL));
    let in_order = hash_map_order(renames.iter().collect(), |pair| pair.0);
    let old_names: HashMap<_, _> = in_order
        .into_iter()
        .map(|(old, new)| (new.clone(), old.clone()))
        .collect();
    let mut schemas = Memo::<SchemaRef>::default();
    side.change(move |Data { schema, value }| {
        let new_name = |name: String| {
            let is_kept = !exclude.contains(&name) && (include.is_empty() || include.contains(&name));
            is_kept.then(|| renames.get(&name).cloned().unwrap_or(name))
        };
        if value.is_null() {
            return Ok(Data { schema, value });
        }
        if schema.is_none() {
            let old = as_map(value, PURPOSE)?;
            let mut map = Map::with_buckets(old.len());
            for (key, value) in old.into_entries() {
                let Value::String(name) = key else {
                    return Err(Error::class_cast(key.class(), "java.lang.String"));
                };
                if let Some(name) = new_name(name) {
                    map.insert(name, value);
                }
            }
            return Ok(Data::schemaless(map));
        }
        let old = as_struct(value, PURPOSE)?;
        let renamed = |field: &Field| {
            Ok(new_name(field.name.clone()).map(|name| Field {
                name,
                schema: field.schema.clone(),
            }))
        };
        let schema = schemas.get(old.schema(), || Ok(reshape(old.schema(), renamed)?.into()))?;
        let mut all = Struct::new(schema.clone());
        for (at, Field { name, .. }) in schema.fields().iter().enumerate() {
            all.set(
                at,
                old.get(old.position(old_names.get(name).unwrap_or(name))?, or_default)
                    .clone(),
            )?;
        }
        Ok(Data::new(schema.clone(), all))
    })
}

pub(super) fn metadata_keys() -> ConfigDef {
    ConfigDef::new([
        Key::new("schema.name", Type::String, High, "The new name of the schema."),
        Key::new("schema.version", Type::Int, High, "The new version of the schema."),
        replace_null(),
    ])
}

pub(super) fn metadata(config: &Config, side: Side) -> Built {
    let (name, or_default) = (config.text("schema.name").map(str::to_owned), config.flag(REPLACE_NULL));
    let version = config.number("schema.version").map(|version| version as i32);
    if name.is_none() && version.is_none() {
        return Err(Error::config("Neither schema name nor version configured"));
    }
    let mut schemas = Memo::<SchemaRef>::default();
    side.change(move |Data { schema, value }| {
        let old = match schema {
            Some(schema) => schema,
            None if value.is_null() => return Ok(Data::NULL),
            None => return Err(Error::data("Schema required for [updating schema metadata]")),
        };
        // Kafka asks any schema for its fields, so only structs get through.
        old.struct_fields()?;
        let schema = schemas.get(&old, || {
            let mut schema = Schema::clone(&old);
            (schema.name, schema.version) = (name.clone().or(schema.name), version.or(schema.version));
            Ok(schema.into())
        })?;
        Ok(match value {
            Value::Struct(all) => Data::new(schema.clone(), refill(all, schema, or_default, |_, value| Ok(value))?),
            other => Data::new(schema.clone(), other),
        })
    })
}
