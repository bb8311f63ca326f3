//! Splits a line into the fields of a JSON object, and parses only those that are asked for.

use kt_formats::text::json;
use kt_records::members::{self, Name};
use serde_json::Value;
use serde_json::value::RawValue;

pub(crate) struct Object<'a> {
    line: &'a str,
    fields: Vec<(Name<'a>, &'a RawValue)>,
}

/// Below this many fields, comparing each pair of names is quicker than the hash set of [`json::check`].
const FEW_FIELDS: usize = 40;

impl<'a> Object<'a> {
    /// # Errors
    /// The line is not one JSON object, or has a key twice.
    pub fn read(line: &'a str) -> Result<Self, String> {
        let fields = members::split(line).ok_or_else(|| why_not(line))?;

        let is_valid = if fields.len() < FEW_FIELDS {
            !has_repeated_name(&fields) && fields.iter().all(|(_, value)| is_valid_inside(value.get()))
        } else {
            json::check(line).is_ok()
        };

        if !is_valid {
            return Err(why_not(line));
        }
        Ok(Self { line, fields })
    }

    /// The names, and the values as they are written.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &'a str)> {
        self.fields.iter().map(|(name, value)| (&*name.0, value.get()))
    }

    /// A value as it is written. A parsed one has lost digits of long numbers.
    #[inline]
    pub fn text(&self, name: &str) -> Option<&'a str> {
        self.iter().find(|(field, _)| *field == name).map(|(_, text)| text)
    }

    #[inline]
    pub fn has(&self, name: &str) -> bool {
        self.text(name).is_some()
    }

    #[inline]
    pub fn get(&self, name: &str) -> Result<Option<Value>, String> {
        self.text(name).map(|text| self.parse(text)).transpose()
    }

    /// Parses the text of one of its values.
    pub fn parse(&self, text: &str) -> Result<Value, String> {
        serde_json::from_str(text).map_err(|_| why_not(self.line))
    }
}

fn has_repeated_name(fields: &[(Name<'_>, &RawValue)]) -> bool {
    fields
        .iter()
        .enumerate()
        .any(|(index, (name, _))| fields[..index].iter().any(|(earlier, _)| earlier.0 == name.0))
}

/// Splitting a line does not check the objects and arrays in it for repeated keys, or for their depth.
fn is_valid_inside(value: &str) -> bool {
    let has_content = value.starts_with(['{', '[']) && !matches!(value, "{}" | "[]");

    !has_content || json::check(value).is_ok()
}

#[cold]
fn why_not(line: &str) -> String {
    const ONE_PER_LINE: &str =
        "each record must be an object on a line of its own, as jq -c prints it, or jq -c '.[]' for an array";

    match json::check(line) {
        Ok(()) => format!("not a JSON object; {ONE_PER_LINE}"),
        Err(e) if e.cause.contains("ends too early") => {
            format!("not JSON: column {}: {}; {ONE_PER_LINE}", e.column, e.cause)
        }
        Err(e) => format!("not JSON: column {}: {}", e.column, e.cause),
    }
}
