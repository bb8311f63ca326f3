//! How the JSON of a registry's schema corresponds to Connect's values.

use serde_json::Value as Json;

use super::{Setup, invalid, scalars};
use crate::converters::json::node::Node;
use crate::converters::json::read::schemaless;
use crate::converters::json::write::{comma, key};
use crate::{Data, Error, Kind, Map, Result, Schema, SchemaRef, Struct, Value};

#[derive(Debug)]
pub(super) struct Layout {
    pub(super) schema: SchemaRef,
    pub(super) form: Form,
}

#[derive(Debug)]
pub(super) enum Form {
    Scalar,
    /// Any JSON, which Connect has no schema for. It is a string that holds the JSON, or a value without a schema
    /// if it is the whole record.
    Any,
    Array(Box<Layout>),
    /// A map as an object.
    Object(Box<[Layout; 2]>),
    /// A map as a list of objects with a `key` and a `value`.
    Entries(Box<[Layout; 2]>),
    /// A layout for each field of the schema.
    Record(Vec<Layout>),
    /// A Protobuf `oneof`: a struct whose fields are among those of the message around it.
    Inline(Vec<Layout>),
    /// A property that JSON Schema does not require. It is left out if it is null.
    Omissible(Box<Layout>),
    /// An Avro union of one type, and maybe null: an object with this key.
    Wrapped(String, Box<Layout>),
    /// An Avro union of several: a struct with a field for each, of which one is set.
    Union(Vec<(String, Layout)>),
}

/// Bounds a schema, which can contain itself, or use one type so often that it becomes huge.
#[derive(Default)]
pub(super) struct Budget(usize);

impl Budget {
    pub(super) fn spend(&mut self, depth: usize) -> Result<()> {
        self.0 += 1;
        match depth > 100 || self.0 > 100_000 {
            true => Err(invalid(
                "the schema contains itself, or has more than 100 levels or 100,000 parts",
            )),
            false => Ok(()),
        }
    }
}

/// The schema of a scalar that has none.
pub(super) fn inferred(value: &Value) -> Option<SchemaRef> {
    value
        .kind()
        .filter(|kind| *kind as u8 <= Kind::Bytes as u8)
        .map(Schema::of)
}

impl Layout {
    pub(super) fn new(schema: Schema, form: Form) -> Self {
        Self {
            schema: schema.into(),
            form,
        }
    }

    pub(super) fn array(items: Self) -> Self {
        Self::new(
            Schema::collection(Kind::Array, None, Some(items.schema.clone())),
            Form::Array(items.into()),
        )
    }

    pub(super) fn map(keys: Self, values: Self, form: fn(Box<[Self; 2]>) -> Form) -> Self {
        let schema = Schema::collection(Kind::Map, Some(keys.schema.clone()), Some(values.schema.clone()));
        Self::new(schema, form([keys, values].into()))
    }

    pub(super) fn record(
        name: Option<&str>,
        fields: Vec<(&str, Self)>,
        form: impl FnOnce(Vec<Self>) -> Form,
    ) -> Result<Self> {
        let mut schema = Schema::new(Kind::Struct);
        schema.name = name.map(str::to_owned);
        fields
            .iter()
            .try_for_each(|(name, field)| schema.add_field(name, field.schema.clone()))?;
        Ok(Self::new(
            schema,
            form(fields.into_iter().map(|field| field.1).collect()),
        ))
    }

    pub(super) fn edit(&mut self) -> &mut Schema {
        SchemaRef::make_mut(&mut self.schema)
    }

    pub(super) fn optional(mut self) -> Self {
        self.edit().optional = true;
        self
    }

    /// Takes the version and parameters that a converter has left in a schema.
    pub(super) fn describe(&mut self, json: &Json) {
        let schema = self.edit();
        schema.version = json["connect.version"]
            .as_i64()
            .map(|version| version as i32)
            .or(schema.version);
        for (name, value) in json["connect.parameters"].as_object().into_iter().flatten() {
            schema.parameters.insert(
                name.clone(),
                value.as_str().map_or_else(|| value.to_string(), str::to_owned),
            );
        }
    }

    /// Takes a default, if it is a scalar that fits.
    pub(super) fn with_default(mut self, json: &Json, setup: &Setup) -> Self {
        let plain = if let Form::Wrapped(_, inner) = &self.form {
            inner
        } else {
            &self
        };
        if matches!(plain.form, Form::Scalar)
            && let Ok(value) =
                Node::parse(json.to_string().as_bytes()).and_then(|node| scalars::read(&plain.schema, node, setup))
        {
            self.edit().default = value;
        }
        self
    }

    pub(super) fn read_whole(&self, node: Node, setup: &Setup) -> Result<Data> {
        match self.form {
            Form::Any => Ok(Data::schemaless(schemaless(node))),
            _ => Ok(Data::new(self.schema.clone(), self.read(node, setup)?)),
        }
    }

    fn read(&self, node: Node, setup: &Setup) -> Result<Value> {
        let mut map = Map::default();
        match (&self.form, node) {
            (_, Node::Null) => return setup.style.value(Some(&self.schema), Node::Null),
            (Form::Omissible(inner), node) => return inner.read(node, setup),
            (Form::Scalar, node) => return scalars::read(&self.schema, node, setup),
            (Form::Any, node) => return Ok(node.text().into()),
            (Form::Array(layout), Node::Array(items)) => {
                return items
                    .into_iter()
                    .map(|item| layout.read(item, setup))
                    .collect::<Result<_>>()
                    .map(Value::Array);
            }
            (Form::Object(parts), Node::Object(entries)) => {
                for (key, value) in entries {
                    map.insert(parts[0].read(Node::String(key), setup)?, parts[1].read(value, setup)?);
                }
            }
            (Form::Entries(parts), Node::Array(entries)) => {
                for mut entry in entries {
                    let [key, value] = ["key", "value"].map(|name| entry.take(name).unwrap_or(Node::Null));
                    map.insert(parts[0].read(key, setup)?, parts[1].read(value, setup)?);
                }
            }
            (Form::Wrapped(name, inner), mut wrapper) => {
                return inner.read(wrapper.take(name).unwrap_or(Node::Null), setup);
            }
            (Form::Union(branches), mut wrapper) => {
                let mut all = Struct::new(self.schema.clone());
                for (at, (name, layout)) in branches.iter().enumerate() {
                    all.set(
                        at,
                        wrapper
                            .take(name)
                            .map(|node| layout.read(node, setup))
                            .transpose()?
                            .into(),
                    )?;
                }
                return Ok(all.into());
            }
            (Form::Record(fields), mut object @ Node::Object(_)) => {
                return self.read_fields(fields, &mut object, setup).map(Value::from);
            }
            (_, node) => return Err(scalars::unexpected(&self.schema, node.kind())),
        }
        Ok(map.into())
    }

    fn read_fields(&self, layouts: &[Self], object: &mut Node, setup: &Setup) -> Result<Struct> {
        let mut all = Struct::new(self.schema.clone());
        for (at, (field, layout)) in self.schema.fields().iter().zip(layouts).enumerate() {
            let value = match &layout.form {
                Form::Inline(members) => layout.read_fields(members, object, setup).map(|members| {
                    members
                        .values()
                        .iter()
                        .any(|value| !value.is_null())
                        .then_some(members)
                        .into()
                }),
                _ => layout.read(object.take(&field.name).unwrap_or(Node::Null), setup),
            };
            all.set(at, value.map_err(|error| inside(&field.name, error))?)?;
        }
        Ok(all)
    }

    pub(super) fn write_whole(&self, data: &Data, setup: &Setup) -> Result<String> {
        let mut json = String::new();
        match self.form {
            Form::Any => setup.style.write(&mut json, data.schema.as_deref(), &data.value)?,
            _ => self.write(&mut json, &data.value, setup)?,
        }
        Ok(json)
    }

    fn write(&self, out: &mut String, value: &Value, setup: &Setup) -> Result<()> {
        let value = setup.style.or_default(Some(&self.schema), value)?;
        match (&self.form, value) {
            (_, Value::Null) => out.push_str("null"),
            (Form::Omissible(inner), _) => inner.write(out, value, setup)?,
            (Form::Scalar, _) => scalars::write(out, &self.schema, value, setup)?,
            (Form::Any, Value::String(json)) if serde_json::from_str::<Json>(json).is_ok() => out.push_str(json),
            (Form::Any, Value::Struct(all)) => setup.style.write(out, Some(all.schema()), value)?,
            (Form::Any, _) => setup.style.write(out, None, value)?,
            (Form::Array(layout), Value::Array(items)) => {
                enclose(out, ['[', ']'], |out| {
                    items.iter().try_for_each(|item| layout.write(comma(out), item, setup))
                })?;
            }
            (Form::Object(parts), Value::Map(map)) => enclose(out, ['{', '}'], |out| {
                map.iter()
                    .try_for_each(|(name, value)| parts[1].write(key(out, &name.to_string()), value, setup))
            })?,
            (Form::Entries(parts), Value::Map(map)) => enclose(out, ['[', ']'], |out| {
                map.iter().try_for_each(|(name, value)| {
                    enclose(comma(out), ['{', '}'], |out| {
                        parts[0].write(key(out, "key"), name, setup)?;
                        parts[1].write(key(out, "value"), value, setup)
                    })
                })
            })?,
            (Form::Wrapped(name, inner), _) => {
                enclose(out, ['{', '}'], |out| inner.write(key(out, name), value, setup))?
            }
            (Form::Union(branches), Value::Struct(all)) => {
                let chosen = self.schema.fields().iter().zip(branches).find_map(|(field, branch)| {
                    Some((branch, all.get(all.position(&field.name).ok()?, false))).filter(|found| !found.1.is_null())
                });
                let ((name, layout), value) = chosen.ok_or_else(|| invalid("no branch of the union is set"))?;
                enclose(out, ['{', '}'], |out| layout.write(key(out, name), value, setup))?;
            }
            (Form::Record(fields), Value::Struct(all)) => {
                enclose(out, ['{', '}'], |out| self.write_fields(out, fields, all, setup))?
            }
            _ => return Err(scalars::unexpected(&self.schema, value.class())),
        }
        Ok(())
    }

    fn write_fields(&self, out: &mut String, layouts: &[Self], all: &Struct, setup: &Setup) -> Result<()> {
        let mut given = all.schema().fields().iter().zip(all.values());
        if let Some((field, _)) =
            given.find(|(field, value)| !value.is_null() && self.schema.position(&field.name).is_none())
        {
            return Err(invalid(format!(
                "the schema in the registry has no field {}",
                field.name
            )));
        }
        for (field, layout) in self.schema.fields().iter().zip(layouts) {
            let at = all.schema().position(&field.name);
            let written = match (
                &layout.form,
                at.map_or(&field.schema.default, |at| all.get(at, setup.style.replaces_null)),
            ) {
                (Form::Inline(members), Value::Struct(inner)) => layout.write_fields(out, members, inner, setup),
                // Avro needs each field; the others leave out what is not there.
                (_, Value::Null) if setup.format == kt_schemas::SchemaType::Protobuf => Ok(()),
                (Form::Omissible(_), Value::Null) => Ok(()),
                (_, value) => layout.write(key(out, &field.name), value, setup),
            };
            written.map_err(|error| inside(&field.name, error))?;
        }
        Ok(())
    }
}

fn enclose(out: &mut String, [open, close]: [char; 2], inner: impl FnOnce(&mut String) -> Result<()>) -> Result<()> {
    out.push(open);
    inner(out).map(|()| out.push(close))
}

fn inside(field: &str, error: Error) -> Error {
    Error {
        message: error.message.map(|message| format!("{field}: {message}")),
        ..error
    }
}
