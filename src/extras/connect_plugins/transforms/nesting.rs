//! `HoistField` adds a level, and `Flatten` removes all but one.

use super::{Built, Side, as_map, as_struct};
use crate::config::{Importance, Key, Type};
use crate::memo::Memo;
use crate::{Config, ConfigDef, Data, Error, Kind, Map, Result, Schema, SchemaRef, Struct, Value};

pub(super) fn hoist_keys() -> ConfigDef {
    ConfigDef::new([Key::new(
        "field",
        Type::String,
        Importance::Medium,
        "The only field of the result.",
    )
    .required()])
}

pub(super) fn hoist(config: &Config, side: Side) -> Built {
    let name = config.text("field").unwrap_or_default().to_owned();
    let mut schemas = Memo::<SchemaRef>::default();
    side.change(move |Data { schema, value }| {
        let Some(inner) = schema else {
            let mut map = Map::default();
            map.insert(name.as_str(), value);
            return Ok(Data::schemaless(map));
        };
        let schema = schemas.get(&inner, || {
            let mut schema = Schema::new(Kind::Struct);
            schema.add_field(&name, inner.clone()).map(|()| schema.into())
        })?;
        let mut all = Struct::new(schema.clone());
        all.set(0, value)?;
        Ok(Data::new(schema.clone(), all))
    })
}

pub(super) fn flatten_keys() -> ConfigDef {
    let about = "What joins the names of nested fields.";
    ConfigDef::new([Key::new("delimiter", Type::String, Importance::Medium, about).default(".")])
}

pub(super) fn flatten(config: &Config, side: Side) -> Built {
    const PURPOSE: &str = "flattening";
    let flatten = Flatten(config.text("delimiter").unwrap_or_default().to_owned());
    let mut schemas = Memo::<SchemaRef>::default();
    side.change(move |Data { schema, value }| match schema {
        _ if value.is_null() => Ok(Data { schema, value }),
        None => {
            let mut flat = Map::linked();
            flatten.map(as_map(value, PURPOSE)?, "", &mut flat)?;
            Ok(Data::schemaless(flat))
        }
        Some(nested) => {
            let all = as_struct(value, PURPOSE)?;
            let schema = schemas.get(&nested, || {
                let mut flat = nested.basics(Kind::Struct);
                flatten
                    .schema(&nested, "", nested.optional, &nested.default, &mut flat)
                    .map(|()| flat.into())
            })?;
            let mut flat = Struct::new(schema.clone());
            flatten.fields(all, "", &mut flat)?;
            Ok(Data::new(schema.clone(), flat))
        }
    })
}

/// Has the delimiter.
struct Flatten(String);

impl Flatten {
    fn name(&self, prefix: &str, name: &str) -> String {
        if prefix.is_empty() {
            name.to_owned()
        } else {
            [prefix, &self.0, name].concat()
        }
    }

    fn map(&self, nested: Map, prefix: &str, flat: &mut Map) -> Result<()> {
        for (key, value) in nested.into_entries() {
            let name = self.name(
                prefix,
                key.as_str()
                    .ok_or_else(|| Error::class_cast(key.class(), "java.lang.String"))?,
            );
            match value {
                Value::Map(inner) => self.map(*inner, &name, flat)?,
                _ => flat.insert(name, value),
            }
        }
        Ok(())
    }

    /// Fields are optional inside an optional struct, and take their defaults from that of the struct.
    fn schema(
        &self,
        nested: &Schema,
        prefix: &str,
        is_optional: bool,
        defaults: &Value,
        flat: &mut Schema,
    ) -> Result<()> {
        for (at, field) in nested.fields().iter().enumerate() {
            let (name, schema) = (self.name(prefix, &field.name), &field.schema);
            let is_optional = is_optional || schema.optional;
            let default = match defaults {
                Value::Struct(all) if schema.default.is_null() => all.get(at, true),
                _ => &schema.default,
            };
            match schema.kind {
                Kind::Struct => self.schema(schema, &name, is_optional, default, flat)?,
                Kind::Map => {
                    return Err(Error::data(format!(
                        "Flatten transformation does not support MAP for record with schemas (for field {name})."
                    )));
                }
                _ => {
                    let mut leaf = Schema::clone(schema).optional_if(is_optional);
                    leaf.default = default.clone();
                    flat.add_field(&name, leaf.into())?;
                }
            }
        }
        Ok(())
    }

    fn fields(&self, mut nested: Struct, prefix: &str, flat: &mut Struct) -> Result<()> {
        for (at, field) in nested.schema().clone().fields().iter().enumerate() {
            let (name, is_struct) = (self.name(prefix, &field.name), field.schema.kind == Kind::Struct);
            match nested.take(at, !is_struct) {
                Value::Struct(inner) => self.fields(inner, &name, flat)?,
                _ if is_struct => {}
                value => flat.put(&name, value)?,
            }
        }
        Ok(())
    }
}
