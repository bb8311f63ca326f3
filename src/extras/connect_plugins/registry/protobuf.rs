//! Between Connect's schemas and Protobuf's.

use std::collections::{BTreeSet, HashSet};

use indexmap::IndexMap;
use kt_schemas::protobuf::outline::{Content, Field, Message};

use super::layout::{Form, Layout};
use super::scalars::part;
use super::{Budget, Setup, invalid};
use crate::{Kind, Logical, Result, Schema};

/// Each with its message and file.
const LOGICAL: [(Logical, &str, &str); 4] = [
    (
        Logical::Decimal,
        "confluent.type.Decimal",
        "confluent/type/decimal.proto",
    ),
    (Logical::Date, "google.type.Date", "google/type/date.proto"),
    (Logical::Time, "google.type.TimeOfDay", "google/type/timeofday.proto"),
    (
        Logical::Timestamp,
        "google.protobuf.Timestamp",
        "google/protobuf/timestamp.proto",
    ),
];
/// Each with its keyword and the message that wraps it.
const SCALARS: [(Kind, &str, &str); 9] = [
    (Kind::Int8, "int32", "Int32Value"),
    (Kind::Int16, "int32", "Int32Value"),
    (Kind::Int32, "int32", "Int32Value"),
    (Kind::Int64, "int64", "Int64Value"),
    (Kind::Float32, "float", "FloatValue"),
    (Kind::Float64, "double", "DoubleValue"),
    (Kind::Boolean, "bool", "BoolValue"),
    (Kind::String, "string", "StringValue"),
    (Kind::Bytes, "bytes", "BytesValue"),
];
const UNNAMED: &str = "ConnectDefault";

pub(super) fn text(schema: &Schema, setup: &Setup) -> Result<String> {
    let mut writer = Writer {
        has_optional: setup.config.flag("optional.for.nullables"),
        imports: BTreeSet::new(),
        unnamed: 0,
    };
    let (package, message) = match SCALARS.get(schema.kind as usize).filter(|_| schema.logical().is_none()) {
        Some((_, word, wrapper)) => (
            Some("google.protobuf"),
            format!("message {wrapper} {{ {word} value = 1; }}"),
        ),
        None if schema.kind == Kind::Struct => {
            let name = writer.name(schema);
            (
                schema.name.as_ref().and_then(|name| Some(name.rsplit_once('.')?.0)),
                writer.message(&name, schema)?,
            )
        }
        None => {
            return Err(invalid(format!(
                "a whole record cannot be a {schema}; HoistField puts it into a struct"
            )));
        }
    };
    let package = package
        .map(|package| format!("package {package};\n"))
        .unwrap_or_default();
    let imports: Vec<_> = writer
        .imports
        .iter()
        .map(|file| format!("import \"{file}\";\n"))
        .collect();
    Ok(format!(
        "syntax = \"proto3\";\n{package}{}{message}\n",
        imports.concat()
    ))
}

struct Writer {
    has_optional: bool,
    imports: BTreeSet<&'static str>,
    unnamed: usize,
}

impl Writer {
    fn name(&mut self, schema: &Schema) -> String {
        schema
            .name
            .as_ref()
            .and_then(|name| name.rsplit('.').next())
            .map(str::to_owned)
            .unwrap_or_else(|| {
                self.unnamed += 1;
                format!("{UNNAMED}{}", self.unnamed)
            })
    }

    fn message(&mut self, name: &str, schema: &Schema) -> Result<String> {
        let (mut fields, mut nested) = (String::new(), IndexMap::new());
        for (field, number) in schema.fields().iter().zip(1..) {
            let inner = &field.schema;
            let declared = match inner.kind {
                Kind::Array => format!("repeated {}", self.single(part(&inner.values)?, &mut nested)?),
                Kind::Map => {
                    let keys = self.single(part(&inner.keys)?, &mut nested)?;
                    format!("map<{keys}, {}>", self.single(part(&inner.values)?, &mut nested)?)
                }
                _ if self.has_optional && inner.optional => format!("optional {}", self.single(inner, &mut nested)?),
                _ => self.single(inner, &mut nested)?,
            };
            fields += &format!("{declared} {} = {number};\n", field.name);
        }
        Ok(format!(
            "message {name} {{\n{fields}{}}}\n",
            nested.into_values().collect::<String>()
        ))
    }

    /// The type of one value. Adds the message of a struct to those that are declared `nested` in the current one.
    fn single(&mut self, schema: &Schema, nested: &mut IndexMap<String, String>) -> Result<String> {
        if let Some((_, message, file)) = LOGICAL.iter().find(|known| Some(known.0) == schema.logical()) {
            self.imports.insert(file);
            return Ok(format!(".{message}"));
        }
        if let Some((_, word, _)) = SCALARS.get(schema.kind as usize) {
            return Ok((*word).to_owned());
        }
        if schema.kind != Kind::Struct {
            return Err(invalid("Protobuf has no lists or maps directly inside lists or maps"));
        }
        let name = self.name(schema);
        let message = self.message(&name, schema)?;
        match *nested.entry(name.clone()).or_insert_with(|| message.clone()) == message {
            true => Ok(name),
            false => Err(invalid(format!("two different structs are named {name}"))),
        }
    }
}

pub(super) fn layout(schema: &kt_schemas::protobuf::Schema, indexes: &[usize]) -> Result<Layout> {
    message(
        Message::at(schema, indexes).map_err(invalid)?,
        &mut Budget::default(),
        0,
    )
}

fn message(of: Message<'_>, budget: &mut Budget, depth: usize) -> Result<Layout> {
    if let Some((logical, ..)) = LOGICAL.iter().find(|known| known.1 == of.name()) {
        let schema = if *logical == Logical::Decimal {
            Schema::decimal(0)
        } else {
            logical.schema()
        };
        return Ok(Layout::new(schema, Form::Scalar));
    }
    // These have forms of their own in JSON.
    match (of.name().strip_prefix("google.protobuf."), of.fields().next()) {
        (Some("Any" | "Struct" | "Value" | "ListValue"), _) => {
            return Ok(Layout::new(Schema::new(Kind::String), Form::Any));
        }
        (Some("Duration" | "FieldMask"), _) => return Ok(Layout::new(Schema::new(Kind::String), Form::Scalar)),
        (Some(name), Some(value)) if name.ends_with("Value") && value.name == "value" => {
            return single(&value, budget, depth);
        }
        _ => {}
    }
    let (mut fields, mut oneofs) = (Vec::new(), HashSet::new());
    for field in of.fields() {
        match field.oneof {
            None => fields.push((field.name.to_owned(), any(&field, budget, depth)?)),
            Some(oneof) if oneofs.insert(oneof) => {
                let members = of.fields().filter(|member| member.oneof == Some(oneof));
                let members = members
                    .map(|member| Ok((member.name, any(&member, budget, depth)?)))
                    .collect::<Result<_>>()?;
                fields.push((
                    format!("{oneof}_{}", oneofs.len() - 1),
                    Layout::record(None, members, Form::Inline)?.optional(),
                ));
            }
            Some(_) => {}
        }
    }
    let (names, layouts): (Vec<_>, Vec<_>) = fields.into_iter().unzip();
    let name = Some(of.name()).filter(|name| !name.rsplit('.').next().unwrap_or_default().starts_with(UNNAMED));
    Layout::record(
        name,
        names.iter().map(String::as_str).zip(layouts).collect(),
        Form::Record,
    )
}

fn any(field: &Field<'_>, budget: &mut Budget, depth: usize) -> Result<Layout> {
    let layout = match &field.content {
        Content::Message(entry) if entry.is_entry() => match &entry.fields().collect::<Vec<_>>()[..] {
            [key, value] => Layout::map(single(key, budget, depth)?, single(value, budget, depth)?, Form::Object),
            _ => return Err(invalid(format!("{} needs a key and a value", entry.name()))),
        },
        _ if field.is_repeated => Layout::array(single(field, budget, depth)?),
        _ => single(field, budget, depth)?,
    };
    Ok(layout.optional())
}

fn single(field: &Field<'_>, budget: &mut Budget, depth: usize) -> Result<Layout> {
    budget.spend(depth)?;
    let kind = match &field.content {
        Content::Message(inner) => return message(*inner, budget, depth + 1),
        Content::Enum => Kind::String,
        Content::Scalar(word) if matches!(word.as_str(), "sint32" | "sfixed32") => Kind::Int32,
        Content::Scalar(word) => SCALARS
            .iter()
            .rfind(|known| known.1 == word)
            .map_or(Kind::Int64, |known| known.0),
    };
    Ok(Layout::new(Schema::new(kind), Form::Scalar))
}
