//! Between Connect's schemas and JSON Schema.

use serde_json::{Value as Json, json};

use super::layout::{Form, Layout};
use super::scalars::{annotate, default, part};
use super::{Budget, Setup, invalid};
use crate::{Kind, Result, Schema};

/// What has no schema gets one that allows anything.
pub(super) fn text(schema: Option<&Schema>, setup: &Setup) -> Result<String> {
    schema
        .map_or(Ok(json!({})), |schema| required(schema, setup))
        .map(|json| json.to_string())
}

fn any(schema: &Schema, setup: &Setup) -> Result<Json> {
    required(schema, setup).map(|json| {
        if schema.optional {
            json!({"oneOf": [{"type": "null"}, json]})
        } else {
            json
        }
    })
}

fn required(schema: &Schema, setup: &Setup) -> Result<Json> {
    let typed = |word| json!({"type": word, "connect.type": schema.kind.to_string().to_lowercase()});
    let mut json = match schema.kind {
        Kind::Boolean => json!({"type": "boolean"}),
        Kind::String => json!({"type": "string"}),
        Kind::Bytes if schema.logical().is_some() && setup.style.has_numeric_decimals => typed("number"),
        Kind::Bytes => typed("string"),
        Kind::Float32 | Kind::Float64 => typed("number"),
        Kind::Int8 | Kind::Int16 | Kind::Int32 | Kind::Int64 => typed("integer"),
        Kind::Array => json!({"type": "array", "items": any(part(&schema.values)?, setup)?}),
        Kind::Map => match (part(&schema.keys)?, any(part(&schema.values)?, setup)?) {
            (keys, values) if keys.kind == Kind::String && !keys.optional => {
                json!({"type": "object", "connect.type": "map", "additionalProperties": values})
            }
            (keys, values) => {
                let entry = json!({"type": "object", "properties": {"key": any(keys, setup)?, "value": values}});
                json!({"type": "array", "connect.type": "map", "items": entry})
            }
        },
        Kind::Struct => {
            let mut json = json!({"type": "object", "properties": {}});
            for (at, field) in schema.fields().iter().enumerate() {
                json["properties"][&field.name] = any(&field.schema, setup)?;
                json["properties"][&field.name]["connect.index"] = at.into();
            }
            if !setup.config.flag("object.additional.properties") {
                json["additionalProperties"] = false.into();
            }
            json
        }
    };
    schema.name.iter().for_each(|name| json["title"] = name.as_str().into());
    schema
        .doc
        .iter()
        .for_each(|doc| json["description"] = doc.as_str().into());
    default(schema, setup)
        .into_iter()
        .for_each(|default| json["default"] = default);
    annotate(&mut json, schema);
    Ok(json)
}

pub(super) fn layout(text: &str, setup: &Setup) -> Result<Layout> {
    let root: Json = serde_json::from_str(text).map_err(invalid)?;
    Reader {
        root: &root,
        setup,
        budget: Budget::default(),
    }
    .any(&root, 0)
}

struct Reader<'a> {
    root: &'a Json,
    setup: &'a Setup,
    budget: Budget,
}

impl Reader<'_> {
    fn any(&mut self, json: &Json, depth: usize) -> Result<Layout> {
        self.budget.spend(depth)?;
        if let Some(target) = json["$ref"]
            .as_str()
            .and_then(|path| self.root.pointer(path.strip_prefix('#')?))
        {
            return self.any(target, depth + 1);
        }
        let choices = json["oneOf"]
            .as_array()
            .or(json["anyOf"].as_array())
            .filter(|_| json["type"].is_null());
        let choices = choices
            .or(json["type"].as_array())
            .map_or(std::slice::from_ref(&json["type"]), Vec::as_slice);
        let others: Vec<_> = choices
            .iter()
            .filter(|choice| **choice != "null" && choice["type"] != "null")
            .collect();
        let mut layout = match others[..] {
            [Json::String(word)] => self.typed(word, json, depth + 1)?,
            [inner @ Json::Object(_)] => self.any(inner, depth + 1)?,
            _ if json["enum"]
                .as_array()
                .is_some_and(|all| all.iter().all(Json::is_string)) =>
            {
                scalar(Kind::String)
            }
            _ => anything(),
        };
        layout.describe(json);
        let schema = layout.edit();
        schema.optional |= others.len() < choices.len();
        schema.name = json["title"].as_str().map(str::to_owned).or(schema.name.take());
        schema.doc = json["description"].as_str().map(str::to_owned).or(schema.doc.take());
        Ok(layout.with_default(&json["default"], self.setup))
    }

    fn typed(&mut self, word: &str, json: &Json, depth: usize) -> Result<Layout> {
        let said = Kind::ALL
            .into_iter()
            .find(|kind| json["connect.type"] == kind.to_string().to_lowercase());
        Ok(match (word, said) {
            ("array", Some(Kind::Map)) => {
                let entry = &json["items"]["properties"];
                Layout::map(
                    self.any(&entry["key"], depth)?,
                    self.any(&entry["value"], depth)?,
                    Form::Entries,
                )
            }
            ("array", _) => Layout::array(self.any(&json["items"], depth)?),
            ("object", _) => match json["properties"].as_object() {
                Some(properties) => {
                    let mut properties: Vec<_> = properties.iter().collect();
                    properties.sort_by_key(|(_, property)| property["connect.index"].as_u64().unwrap_or(u64::MAX));
                    let mut fields = Vec::new();
                    for (name, property) in properties {
                        // A converter lists no field as required, but says of each whether it may be null.
                        let is_listed = json["required"]
                            .as_array()
                            .is_some_and(|all| all.iter().any(|one| one == name));
                        let layout = self.any(property, depth)?;
                        let is_required = is_listed || property["connect.index"].is_u64();
                        fields.push((
                            name.as_str(),
                            if is_required {
                                layout
                            } else {
                                omissible(layout.optional())
                            },
                        ));
                    }
                    Layout::record(None, fields, Form::Record)?
                }
                None if json["additionalProperties"].is_object() => Layout::map(
                    scalar(Kind::String),
                    self.any(&json["additionalProperties"], depth)?,
                    Form::Object,
                ),
                None => anything(),
            },
            (_, Some(kind)) if kind as u8 <= Kind::Bytes as u8 => scalar(kind),
            ("boolean", _) => scalar(Kind::Boolean),
            ("integer", _) => scalar(Kind::Int64),
            ("number", _) => scalar(Kind::Float64),
            ("string", _) => scalar(Kind::String),
            _ => anything(),
        })
    }
}

fn omissible(inner: Layout) -> Layout {
    Layout {
        schema: inner.schema.clone(),
        form: Form::Omissible(inner.into()),
    }
}

fn scalar(kind: Kind) -> Layout {
    Layout::new(Schema::new(kind), Form::Scalar)
}

fn anything() -> Layout {
    Layout {
        schema: Schema::optional(Kind::String),
        form: Form::Any,
    }
}
