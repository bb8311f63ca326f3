//! Defaults of fields.

use std::collections::HashMap;

use super::model::{Shape, Type, TypeId, Types};
use crate::InvalidSchema;
use crate::value::{Numbers, Value};

/// Finds defaults that do not fit their fields.
///
/// A value may fit a recursive union in exponentially many ways, so results are cached by the value's address.
#[derive(Default)]
pub struct Defaults {
    known: HashMap<(TypeId, *const Value), bool>,
}

impl Defaults {
    /// Checks the types from `first` on. If `is_lenient`, a default that does not fit fails only the records that need it.
    pub fn check(&mut self, types: &mut Types, first: TypeId, is_lenient: bool) -> Result<(), InvalidSchema> {
        for id in first..types.len() {
            parse_numeric_strings(types, id, is_lenient)?;
        }
        if is_lenient {
            return Ok(());
        }
        for Type { shape, .. } in &types[first..] {
            let Shape::Record(record) = shape else { continue };
            for field in &record.fields {
                if let Some(default) = field
                    .default
                    .as_ref()
                    .filter(|default| !self.fits(types, field.schema, default))
                {
                    let (default, name) = (default.text(Numbers::Doubles), &field.name);
                    let expected = types[field.schema].shape.branch_name();
                    return Err(InvalidSchema(format!(
                        "Invalid default for field {name}: {default} not a {expected}"
                    )));
                }
            }
        }
        Ok(())
    }

    fn fits(&mut self, types: &Types, id: TypeId, value: &Value) -> bool {
        match &types[id].shape {
            Shape::String | Shape::Bytes | Shape::Enum(_) | Shape::Fixed(_) => matches!(value, Value::String(_)),
            Shape::Int => integer(value).is_some_and(|number| i32::try_from(number).is_ok()),
            Shape::Long => integer(value).is_some(),
            Shape::Float | Shape::Double => matches!(value, Value::Number(_)),
            Shape::Boolean => matches!(value, Value::Bool(_)),
            Shape::Null => matches!(value, Value::Null),
            Shape::Array(inner) => match value {
                Value::Array(items) => items.iter().all(|item| self.fits(types, *inner, item)),
                _ => false,
            },
            Shape::Map(inner) => match value {
                Value::Object(object) => object.iter().all(|(_, item)| self.fits(types, *inner, item)),
                _ => false,
            },
            Shape::Union(branches) => {
                let key = (id, std::ptr::from_ref(value));
                if let Some(&known) = self.known.get(&key) {
                    return known;
                }
                let fits = branches.iter().any(|&branch| self.fits(types, branch, value));
                self.known.insert(key, fits);
                fits
            }
            Shape::Record(record) => match value {
                Value::Object(object) => record.fields.iter().all(|field| match object.get(&field.name) {
                    Some(value) => self.fits(types, field.schema, value),
                    None => field.default.is_some(),
                }),
                _ => false,
            },
        }
    }
}

fn integer(value: &Value) -> Option<i64> {
    value
        .as_number()
        .filter(|number| number.integer().is_some())
        .and_then(crate::value::Number::as_i64)
}

/// The default of a `float` or `double` may be a string with a number.
fn parse_numeric_strings(types: &mut Types, id: TypeId, is_lenient: bool) -> Result<(), InvalidSchema> {
    let Shape::Record(record) = &types[id].shape else {
        return Ok(());
    };
    let mut changes = Vec::new();
    for (index, field) in record.fields.iter().enumerate() {
        if let (Shape::Float | Shape::Double, Some(Value::String(text))) = (&types[field.schema].shape, &field.default)
        {
            let number = text.trim().parse::<f64>().ok();
            let Some(number) = number else {
                if is_lenient {
                    continue;
                }
                return Err(InvalidSchema(format!(
                    "Invalid default for field {}: {text} is not a number",
                    field.name
                )));
            };
            changes.push((index, Value::from(number)));
        }
    }
    if let Shape::Record(record) = &mut types[id].shape {
        changes
            .into_iter()
            .for_each(|(index, default)| record.fields[index].default = Some(default));
    }
    Ok(())
}
