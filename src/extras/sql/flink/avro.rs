//! Avro as Flink's format `avro-confluent` takes it.
//!
//! A schema that Flink derives from the columns reads no enums, aliases or defaults, and does not fit a subject that exists. So it
//! gets the subject's own. It then insists that the columns have exactly the types that it derives from that.

use std::collections::HashMap;

use kt_schemas::SchemaType;
use kt_schemas::client::ClientError;
use kt_schemas::framing::SchemaId;
use kt_schemas::kind::Kind;
use serde_json::{Value as Json, json};

use super::quoted;
use crate::cluster::Cluster;
use crate::decode::Side;
use crate::error::{Error, Result, refuse};
use crate::topic::layout::{Format, Layout};

const FINE_TIME: &str = "a time that is finer than milliseconds";

/// A schema, and Flink's type for each of its fields.
pub struct Record {
    pub schema: String,
    pub types: Vec<String>,
    /// Whether it is still the subject's, so that writing with it adds no version.
    pub is_registered: bool,
}

fn unfit(layout: &Layout, field: &str, what: &str) -> Error {
    Error::Other(format!(
        "{field} of {} has {what}, which Flink's Avro lacks; omit it in CREATE STREAM, \
         or let a job of kt write the topic as JSON",
        layout.topic
    ))
}

/// The kind of a column as Flink's Avro has it: its timestamps have no zone, and stand for UTC.
pub fn column_kind(layout: &Layout, name: &str, kind: &Kind) -> Result<Kind> {
    let inner = |kind| column_kind(layout, name, kind);
    Ok(match kind {
        Kind::Timestamp { digits: 4.., .. } => return Err(unfit(layout, name, FINE_TIME)),
        Kind::Timestamp { .. } => Kind::Timestamp {
            digits: 3,
            is_local: true,
        },
        Kind::List(item) => Kind::List(Box::new(inner(item)?)),
        Kind::Map(value) => Kind::Map(Box::new(inner(value)?)),
        Kind::Struct(fields) => {
            let fields = fields.iter().map(|(name, kind)| Ok((name.clone(), inner(kind)?)));
            Kind::Struct(fields.collect::<Result<_>>()?)
        }
        other => other.clone(),
    })
}

impl Record {
    /// The latest schema of a topic's values, with just the fields of its layout. `None` if that is no Avro record.
    pub fn of(cluster: &Cluster, layout: &Layout) -> Result<Option<Self>> {
        if layout.value.format != Format::Registry(SchemaType::Avro) {
            return Ok(None);
        }
        let (registry, subject) = (cluster.registry()?, Side::Value.subject(&layout.topic));
        let Some(latest) = ClientError::if_found(registry.version(&subject, "latest"))? else {
            return Ok(None);
        };
        let latest = registry.schema_of(&SchemaId::Id(latest.id), Some(&subject))?;
        let registered: Json = serde_json::from_str(&latest.formatted("resolved")).unwrap_or_default();
        let Some(known) = registered["fields"].as_array() else {
            return Ok(None);
        };
        let namespace = registered["namespace"].as_str().unwrap_or_default();
        let (mut fields, mut types, mut named) = (Vec::new(), Vec::new(), NamedTypes::default());
        for (name, kind) in layout.fields() {
            let Some(mut field) = field_for(known, name, kind) else {
                refuse!("the latest schema of {subject} lacks {name}; for Flink, omit it in CREATE STREAM");
            };
            types.push(
                named
                    .translate(&mut field["type"], namespace)
                    .map_err(|what| unfit(layout, name, what))?,
            );
            fields.push(field);
        }
        let mut schema = registered.clone();
        schema["fields"] = fields.into();
        Ok(Some(Self {
            is_registered: schema == registered,
            schema: schema.to_string(),
            types,
        }))
    }
}

/// The field that reads a column. `None` if the schema lacks it, and its type is not a simple one.
fn field_for(known: &[Json], name: &str, kind: &Kind) -> Option<Json> {
    let simple = match kind {
        Kind::Bool => Some("boolean"),
        Kind::Int => Some("int"),
        Kind::Long => Some("long"),
        Kind::Float => Some("float"),
        Kind::Double => Some("double"),
        Kind::Text => Some("string"),
        Kind::Bytes => Some("bytes"),
        _ => None,
    };
    let is_alike = |field: &&Json| field["name"].as_str().is_some_and(|own| own.eq_ignore_ascii_case(name));
    let found = known
        .iter()
        .find(|field| field["name"] == name)
        .or(known.iter().find(is_alike));
    let Some(mut field) = found.cloned() else {
        return Some(json!({"name": name, "type": ["null", simple?], "default": null}));
    };
    if field["name"] != name {
        let mut aliases = field["aliases"].as_array().cloned().unwrap_or_default();
        aliases.push(std::mem::replace(&mut field["name"], name.into()));
        field["aliases"] = aliases.into();
    }
    // A statement may have declared a wider number, or a number for a time.
    if matches!(kind, Kind::Long | Kind::Double) {
        let branches = match &mut field["type"] {
            Json::Array(branches) => &mut branches[..],
            only => std::slice::from_mut(only),
        };
        for branch in branches.iter_mut().filter(|branch| **branch != "null") {
            if branch["type"].as_str() != simple || branch.get("logicalType").is_some() {
                *branch = simple.into();
            }
        }
    }
    Some(field)
}

/// Flink's types for the full names that a schema has defined so far.
#[derive(Default)]
struct NamedTypes(HashMap<String, String>);

/// Flink's type, or what it lacks.
type Translated = std::result::Result<String, &'static str>;

impl NamedTypes {
    fn translate(&mut self, avro: &mut Json, namespace: &str) -> Translated {
        match avro.as_array_mut().map(Vec::as_mut_slice) {
            None => Ok(self.translate_branch(avro, namespace)? + " NOT NULL"),
            Some([only]) => self.translate(only, namespace),
            Some([null, other] | [other, null]) if *null == "null" => self.translate_branch(other, namespace),
            Some(_) => Err("a union of several types"),
        }
    }

    fn translate_branch(&mut self, avro: &mut Json, namespace: &str) -> Translated {
        if avro["logicalType"] == "local-timestamp-millis" {
            avro["logicalType"] = "timestamp-millis".into();
        }
        let namespace = &avro["namespace"].as_str().unwrap_or(namespace).to_owned();
        let full = |name: &str| {
            if name.contains('.') {
                name.to_owned()
            } else {
                format!("{namespace}.{name}")
            }
        };
        let base = avro.as_str().or(avro["type"].as_str()).unwrap_or_default();
        let translated = match (base, avro["logicalType"].as_str().unwrap_or_default()) {
            ("bytes" | "fixed", "decimal") => format!(
                "DECIMAL({}, {})",
                avro["precision"],
                avro["scale"].as_u64().unwrap_or(0)
            ),
            ("int", "date") => "DATE".to_owned(),
            ("int", "time-millis") => "TIME(3)".to_owned(),
            ("long", "timestamp-millis") => "TIMESTAMP(3)".to_owned(),
            ("long", logical) if logical.ends_with("-micros") || logical.ends_with("-nanos") => return Err(FINE_TIME),
            ("long", _) => "BIGINT".to_owned(),
            ("boolean" | "int" | "float" | "double" | "string" | "bytes", _) => base.to_uppercase(),
            ("enum", _) => "STRING".to_owned(),
            ("fixed", _) => format!("VARBINARY({})", avro["size"]),
            ("array", _) => format!("ARRAY<{}>", self.translate(&mut avro["items"], namespace)?),
            ("map", _) => format!(
                "MAP<STRING NOT NULL, {}>",
                self.translate(&mut avro["values"], namespace)?
            ),
            ("record", _) => {
                let mut columns = Vec::new();
                for field in avro["fields"].as_array_mut().into_iter().flatten() {
                    let name = quoted(field["name"].as_str().unwrap_or_default());
                    columns.push(format!("{name} {}", self.translate(&mut field["type"], namespace)?));
                }
                format!("ROW<{}>", columns.join(", "))
            }
            ("null", _) => return Err("the type null"),
            (name, _) => self
                .0
                .get(&full(name))
                .ok_or("a type that contains itself or that no earlier column defines")?
                .clone(),
        };
        if let Some(name) = avro["name"].as_str() {
            self.0.insert(full(name), translated.clone());
        }
        Ok(translated)
    }
}
