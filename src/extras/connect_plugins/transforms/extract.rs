//! Transforms that pick fields: `ExtractField` and `ValueToKey`.

use super::{Built, REPLACE_NULL, Side, as_map, as_struct, edit, names, no_map, no_struct, replace_null};
use crate::config::{Importance, Key, Type, Valid};
use crate::memo::Memo;
use crate::{Config, ConfigDef, Data, Error, Kind, Map, Result, Schema, SchemaRef, Struct, Value, class};

const SYNTAX: &str = "field.syntax.version";

pub(super) fn field_keys() -> ConfigDef {
    let about = "With V2, dots separate the names of nested fields, and backticks protect a name that has dots.";
    ConfigDef::new([
        Key::new(
            "field",
            Type::String,
            Importance::Medium,
            "The field that replaces the whole.",
        )
        .required(),
        replace_null(),
        Key::new(SYNTAX, Type::String, Importance::High, about)
            .default("V1")
            .valid(Valid::OneOfAnyCase(&["V1", "V2"])),
    ])
}

pub(super) fn field(config: &Config, side: Side) -> Built {
    let (path, or_default) = (
        config.text("field").unwrap_or_default().to_owned(),
        config.flag(REPLACE_NULL),
    );
    let is_nested = config
        .text(SYNTAX)
        .is_some_and(|version| version.eq_ignore_ascii_case("v2"));
    let steps = if is_nested { steps(&path)? } else { vec![path.clone()] };
    let purpose = |step| {
        if step == 0 {
            "field extraction"
        } else {
            "nested field access"
        }
    };
    side.change(move |Data { schema, mut value }| {
        let Some(mut schema) = schema else {
            for (step, name) in steps.iter().enumerate() {
                if !value.is_null() {
                    value = as_map(value, purpose(step))?.remove(name);
                }
            }
            return Ok(Data::schemaless(value));
        };
        for (step, name) in steps.iter().enumerate() {
            let all = (!value.is_null()).then(|| as_struct(value, purpose(step)));
            if schema.kind != Kind::Struct && (step > 0 || all.is_none()) {
                return Err(Error::data("Cannot look up fields on non-struct type"));
            }
            let (all, unknown) = (all.transpose()?, || {
                Error::new(class::ILLEGAL_ARGUMENT, format!("Unknown field: {path}"))
            });
            schema = schema.fields()[schema.position(name).ok_or_else(unknown)?]
                .schema
                .clone();
            value = match all {
                Some(mut all) => all.take(all.position(name)?, or_default || step + 1 < steps.len()),
                None => Value::Null,
            };
        }
        Ok(Data::new(schema, value))
    })
}

/// Splits a path at its dots. A step that starts with a backtick ends at one that is before a dot or the end, and is
/// not escaped.
fn steps(path: &str) -> Result<Vec<String>> {
    let (mut steps, mut rest) = (Vec::new(), Some(path));
    while let Some(text) = rest {
        let Some(quoted) = text.strip_prefix('`') else {
            let (step, after) = text
                .split_once('.')
                .map_or((text, None), |(step, after)| (step, Some(after)));
            steps.push(step.to_owned());
            rest = after;
            continue;
        };
        let closes =
            |at: &usize| !quoted[..*at].ends_with('\\') && matches!(quoted.as_bytes().get(at + 1), None | Some(b'.'));
        let end = quoted.match_indices('`').map(|found| found.0).find(closes).ok_or_else(|| {
            Error::config(format!(
                "Incomplete backtick pair in path: [{path}], consider adding a backslash before backtick at position \
                 {} to escape it",
                path[..path.len() - text.len()].encode_utf16().count()
            ))
        })?;
        steps.push(quoted[..end].replace("\\`.", "`."));
        rest = quoted.get(end + 2..);
    }
    Ok(steps)
}

pub(super) fn key_keys() -> ConfigDef {
    ConfigDef::new([
        names(
            "fields",
            Importance::High,
            true,
            "The fields of the value that make the key.",
        ),
        replace_null(),
    ])
}

pub(super) fn key(config: &Config, _: Side) -> Built {
    const PURPOSE: &str = "copying fields from value to key";
    let (names, or_default) = (config.list("fields").to_vec(), config.flag(REPLACE_NULL));
    let mut schemas = Memo::<SchemaRef>::default();
    edit(move |record| {
        record.key = match (&record.value.schema, &record.value.value) {
            (None, Value::Map(map)) => {
                let mut key = Map::with_buckets(names.len());
                names
                    .iter()
                    .for_each(|name| key.insert(name.as_str(), map.get(name).clone()));
                Data::schemaless(key)
            }
            (Some(_), Value::Struct(all)) => {
                let schema = schemas.get(all.schema(), || {
                    let mut schema = Schema::new(Kind::Struct);
                    for name in &names {
                        let at = all
                            .position(name)
                            .map_err(|_| Error::data(format!("Field does not exist: {name}")))?;
                        schema.add_field(name, all.schema().fields()[at].schema.clone())?;
                    }
                    Ok(schema.into())
                })?;
                let mut key = Struct::new(schema.clone());
                for (at, name) in names.iter().enumerate() {
                    key.set(at, all.get(all.position(name)?, or_default).clone())?;
                }
                Data::new(schema.clone(), key)
            }
            (None, other) => return Err(no_map(other, PURPOSE)),
            (Some(_), other) => return Err(no_struct(other, PURPOSE)),
        };
        Ok(())
    })
}
