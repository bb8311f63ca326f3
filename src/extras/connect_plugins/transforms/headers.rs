//! `DropHeaders`, `HeaderFrom`, `InsertHeader` and the predicate `HasHeaderKey`.

use super::{Built, REPLACE_NULL, Side, as_map, as_struct, edit, names, replace_null, reshape, test};
use crate::config::Importance::{High, Medium};
use crate::config::{ConfigError, Key, Setting, Type, Valid};
use crate::memo::Memo;
use crate::{Config, ConfigDef, Data, Error, Header, Predicate, Result, SchemaRef, Struct};

pub(super) fn drop_keys() -> ConfigDef {
    ConfigDef::new([names("headers", High, true, "The headers to remove.")])
}

pub(super) fn drop(config: &Config, _: Side) -> Built {
    let names = config.list("headers").to_vec();
    edit(move |record| {
        record.headers.retain(|header| !names.contains(&header.key));
        Ok(())
    })
}

pub(super) fn insert_keys() -> ConfigDef {
    let key = |name, about| {
        Key::new(name, Type::String, High, about)
            .required()
            .check(|name, value| match value {
                Setting::Null => Err(ConfigError::invalid(name, "null", "entry must be non null")),
                _ => Ok(()),
            })
    };
    ConfigDef::new([
        key("header", "The header to add."),
        key("value.literal", "Its value, whose type is guessed."),
    ])
}

pub(super) fn insert(config: &Config, _: Side) -> Built {
    let data = crate::converters::header::parse(config.text("value.literal").unwrap_or_default());
    let header = Header {
        key: config.text("header").unwrap_or_default().to_owned(),
        data,
    };
    edit(move |record| {
        record.headers.push(header.clone());
        Ok(())
    })
}

pub(super) fn from_keys() -> ConfigDef {
    let list = |name, about| {
        Key::new(name, Type::List, High, about)
            .required()
            .check(|name, value| match value {
                Setting::List(items) if !items.is_empty() => Ok(()),
                Setting::List(_) => Err(ConfigError::invalid(name, "[]", "Empty list")),
                _ => Err(ConfigError::invalid(name, "null", "Empty list")),
            })
    };
    let operation = Key::new(
        "operation",
        Type::String,
        High,
        "Whether to move or to copy the fields.",
    );
    ConfigDef::new([
        list("fields", "The fields that become headers."),
        list("headers", "A header for each of the fields."),
        operation.required().valid(Valid::OneOf(&["move", "copy"])),
        replace_null(),
    ])
}

pub(super) fn from(config: &Config, side: Side) -> Built {
    let (fields, headers) = (config.list("fields").to_vec(), config.list("headers").to_vec());
    if fields.len() != headers.len() {
        return Err(Error::config(
            "'fields' config must have the same number of elements as 'headers' config.",
        ));
    }
    let (moves, or_default) = (config.text("operation") == Some("move"), config.flag(REPLACE_NULL));
    let purpose = if moves { "header move" } else { "header copy" };
    let mut schemas = Memo::<SchemaRef>::default();
    edit(move |record| {
        let Data { schema, value } = std::mem::take(side.of(record));
        let Some(mut schema) = schema else {
            let mut map = as_map(value, purpose)?.rehashed();
            for (field, key) in fields.iter().zip(&headers) {
                record.headers.push(Header {
                    key: key.clone(),
                    data: Data::schemaless(map.get(field).clone()),
                });
            }
            fields
                .iter()
                .filter(|_| moves)
                .for_each(|field| std::mem::drop(map.remove(field)));
            *side.of(record) = Data::schemaless(map);
            return Ok(());
        };
        let mut all = as_struct(value, purpose)?;
        for (field, key) in fields.iter().zip(&headers) {
            let at = all
                .position(field)
                .map_err(|_| Error::null_result("Field.schema()", &format!("Schema.field({field})")))?;
            let (schema, value) = (&all.schema().fields()[at].schema, all.get(at, or_default));
            if value.is_null() && !schema.optional {
                return Err(Error::data(format!(
                    "A null value requires an optional schema but was {schema}"
                )));
            }
            record.headers.push(Header {
                key: key.clone(),
                data: Data::new(schema.clone(), value.clone()),
            });
        }
        if moves {
            let rest = || {
                reshape(&schema, |field| {
                    Ok((!fields.contains(&field.name)).then(|| field.clone()))
                })
            };
            schema = schemas.get(&schema, || Ok(rest()?.into()))?.clone();
            let mut old = std::mem::replace(&mut all, Struct::new(schema.clone()));
            for (at, field) in schema.fields().iter().enumerate() {
                all.set(at, old.take(old.position(&field.name)?, or_default))?;
            }
        }
        *side.of(record) = Data::new(schema, all);
        Ok(())
    })
}

pub(super) fn has_keys() -> ConfigDef {
    ConfigDef::new([Key::new("name", Type::String, Medium, "The header to look for.")
        .required()
        .valid(Valid::NonEmpty)])
}

pub(super) fn has(config: &Config) -> Result<Box<dyn Predicate>> {
    let name = config.text("name").unwrap_or_default().to_owned();
    test(move |record| Ok(record.headers.iter().any(|header| header.key == name)))
}
