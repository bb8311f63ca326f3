//! The keywords of JSON Schema, and which values they take.

use std::collections::BTreeSet;

use super::documents::each_object;
use super::model::Limits;
use super::pattern::check_pattern;
use crate::InvalidSchema;
use crate::value::{Number, Object, Value};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Draft {
    Four,
    Six,
    Seven,
    /// 2019-09
    Nineteen,
    /// 2020-12
    Twenty,
}

/// The values of `type`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    String,
    Number,
    Integer,
    Object,
    Array,
    Boolean,
    Null,
}

type Checked<T> = Result<T, InvalidSchema>;

pub fn invalid<T>(reason: impl Into<String>) -> Checked<T> {
    Err(InvalidSchema(reason.into()))
}

impl Draft {
    /// The draft of a whole schema.
    pub fn of(json: &Value) -> Checked<Self> {
        if let Some(object) = json.as_object() {
            string(object, "$schema")?;
        }
        Ok(Self::named(json).unwrap_or(Self::Seven))
    }

    /// The draft that a schema names in `$schema`.
    pub fn named(json: &Value) -> Option<Self> {
        let address = json.as_object()?.get("$schema")?.as_str()?;
        let has = |part| address.contains(part);
        Some(match address {
            _ if has("json-schema.org/draft-04") => Self::Four,
            // It means the latest draft, which was 4 for years.
            _ if has("json-schema.org/schema") && !has_exclusive_number(json) => Self::Four,
            _ if has("json-schema.org/draft-06") => Self::Six,
            _ if has("json-schema.org/draft/2019") => Self::Nineteen,
            _ if has("json-schema.org/draft/20") => Self::Twenty,
            _ => Self::Seven,
        })
    }

    pub fn is_newer(self) -> bool {
        self > Self::Seven
    }
}

/// Whether an exclusive limit is a number, as it is after draft 4.
fn has_exclusive_number(json: &Value) -> bool {
    let mut is_found = false;
    each_object(json, &mut |object| {
        let is_number = |key| matches!(object.get(key), Some(Value::Number(_)));
        is_found |= is_number("exclusiveMinimum") || is_number("exclusiveMaximum");
    });
    is_found
}

impl Kind {
    fn of(name: &str) -> Checked<Self> {
        Ok(match name {
            "string" => Self::String,
            "number" => Self::Number,
            "integer" => Self::Integer,
            "object" => Self::Object,
            "array" => Self::Array,
            "boolean" => Self::Boolean,
            "null" => Self::Null,
            _ => return invalid(format!("Unknown type: {name}")),
        })
    }

    /// The keywords that imply this type in a schema without `type`.
    pub fn keywords(self, draft: Draft) -> impl Iterator<Item = &'static str> {
        let (always, older, newer): (&[_], &[_], &[_]) = match self {
            Self::String => (&["minLength", "maxLength", "pattern", "format"], &[], &[]),
            Self::Number => (
                &[
                    "minimum",
                    "maximum",
                    "exclusiveMinimum",
                    "exclusiveMaximum",
                    "multipleOf",
                ],
                &[],
                &[],
            ),
            Self::Object => (
                &[
                    "properties",
                    "required",
                    "minProperties",
                    "maxProperties",
                    "patternProperties",
                    "additionalProperties",
                    "propertyNames",
                ],
                &["dependencies"],
                &["dependentRequired", "dependentSchemas"],
            ),
            Self::Array => (
                &["items", "minItems", "maxItems", "uniqueItems", "contains"],
                &["additionalItems"],
                &["prefixItems"],
            ),
            Self::Integer | Self::Boolean | Self::Null => (&[], &[], &[]),
        };
        let others = if draft.is_newer() { newer } else { older };
        let is_known = move |keyword: &&str| draft > Draft::Four || !["propertyNames", "contains"].contains(keyword);
        always.iter().chain(others).copied().filter(is_known)
    }
}

/// What `type` says: nothing, one type or several.
pub fn kinds(object: &Object) -> Checked<Vec<Kind>> {
    match object.get("type") {
        None => Ok(Vec::new()),
        Some(Value::String(name)) => Ok(vec![Kind::of(name)?]),
        Some(Value::Array(names)) => names
            .iter()
            .map(|name| Kind::of(name.as_str().unwrap_or_default()))
            .collect(),
        Some(other) => invalid(format!("type must be a name or a list of names, not {}", other.kind())),
    }
}

pub fn limits(object: &Object, kind: Kind, draft: Draft) -> Checked<Limits> {
    let keywords: &[&'static str] = match kind {
        Kind::String => &["minLength", "maxLength"],
        Kind::Object => &["minProperties", "maxProperties"],
        Kind::Array => &["minItems", "maxItems"],
        Kind::Number | Kind::Integer if draft == Draft::Four => {
            boolean(object, "exclusiveMinimum")?;
            boolean(object, "exclusiveMaximum")?;
            &["minimum", "maximum"]
        }
        Kind::Number | Kind::Integer => &["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"],
        Kind::Boolean | Kind::Null => &[],
    };
    let mut limits = Limits::new();
    for &keyword in keywords {
        let Some(limit) = number(object, keyword)? else {
            continue;
        };
        if !matches!(kind, Kind::Number | Kind::Integer) && limit.fract() != 0.0 {
            return invalid(format!("{keyword} must be an integer"));
        }
        limits.push((keyword, limit));
    }
    Ok(limits)
}

/// Checks annotations, such as `title`.
pub fn check_annotations(object: &Object, draft: Draft) -> Checked<()> {
    let id = match draft {
        Draft::Four => "id",
        Draft::Six | Draft::Seven => "$id",
        Draft::Nineteen | Draft::Twenty => "title",
    };
    for keyword in [id, "title", "description"] {
        string(object, keyword)?;
    }
    if draft >= Draft::Seven {
        boolean(object, "readOnly")?;
        boolean(object, "writeOnly")?;
    }
    Ok(())
}

/// The value of `$ref` or `$dynamicRef`. References to the drafts' own schemas are left out, as if those allowed
/// anything.
pub fn reference(object: &Object) -> Checked<Option<&str>> {
    let reference = string(object, "$ref")?.or(string(object, "$dynamicRef")?);
    Ok(reference.filter(|reference| !reference.contains("://json-schema.org/")))
}

/// The regular expression for strings. Their `format` is checked but not used.
pub fn pattern(object: &Object) -> Checked<Option<String>> {
    string(object, "format")?;
    let pattern = string(object, "pattern")?;
    pattern
        .map(|pattern| check_pattern(pattern).map(|()| pattern.to_owned()))
        .transpose()
}

fn value<'a, T>(
    object: &'a Object,
    keyword: &str,
    expected: &str,
    read: impl FnOnce(&'a Value) -> Option<T>,
) -> Checked<Option<T>> {
    let Some(value) = object.get(keyword) else {
        return Ok(None);
    };
    match read(value) {
        Some(read) => Ok(Some(read)),
        None => invalid(format!("{keyword} must be {expected}, not {}", value.kind())),
    }
}

pub fn string<'a>(object: &'a Object, keyword: &str) -> Checked<Option<&'a str>> {
    value(object, keyword, "a string", Value::as_str)
}

pub fn boolean(object: &Object, keyword: &str) -> Checked<Option<bool>> {
    value(object, keyword, "a boolean", Value::as_bool)
}

pub fn number(object: &Object, keyword: &str) -> Checked<Option<f64>> {
    value(object, keyword, "a number", |value| {
        value.as_number().map(Number::as_f64)
    })
}

pub fn list<'a>(object: &'a Object, keyword: &str) -> Checked<Option<&'a [Value]>> {
    value(object, keyword, "a list", Value::as_array)
}

pub fn object<'a>(object: &'a Object, keyword: &str) -> Checked<Option<&'a Object>> {
    value(object, keyword, "an object", Value::as_object)
}

pub fn names(object: &Object, keyword: &str) -> Checked<BTreeSet<String>> {
    strings(list(object, keyword)?.unwrap_or_default(), keyword)
}

pub fn strings(names: &[Value], keyword: &str) -> Checked<BTreeSet<String>> {
    let names: Option<_> = names.iter().map(|name| name.as_str().map(str::to_owned)).collect();
    names.ok_or_else(|| InvalidSchema(format!("{keyword} must be a list of names")))
}
