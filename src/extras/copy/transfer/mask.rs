//! Implements `--mask`: replaces fields of JSON keys and values with placeholders. All other bytes stay as they are,
//! because the JSON is edited in place rather than serialized again.

use std::fmt;
use std::str::FromStr;

use kt_records::Filter;
use kt_records::members::Members;
use kt_records::path::{Part, Path, Step};
use serde_json::value::RawValue;

use crate::hazards::exclusions::is_near_miss;

/// A path such as `value.customer.email` or `value.items[].card`.
#[derive(Clone, Debug)]
pub struct Mask {
    text: String,
    pub(crate) is_key: bool,
    steps: Vec<Step>,
}

impl fmt::Display for Mask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl FromStr for Mask {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let path = Path::from_str(text).map_err(|e| e.to_string())?;
        Ok(Self {
            text: text.to_owned(),
            is_key: path.part == Part::Key,
            steps: path.steps,
        })
    }
}

impl Mask {
    /// Whether a filter may judge a record differently once it is masked.
    pub(crate) fn may_affect(&self, filter: &Filter) -> bool {
        let (field, _) = filter.field_and_condition();
        if filter.is_about_key() && !self.is_key {
            return false;
        }
        if filter.has_code() {
            return true;
        }
        let Ok(path) = Path::from_str(field) else {
            return !field.starts_with("header.");
        };

        let is_same_part = self.is_key == (path.part == Part::Key);
        let mut steps = self.steps.iter().zip(&path.steps);
        is_same_part && !steps.any(|steps| matches!(steps, (Step::Field(a), Step::Field(b)) if a != b))
    }
}

/// Collects the values at the path `steps`, as slices of the JSON text, in the order in which they appear.
fn find<'a>(json: &'a RawValue, steps: &[Step], found: &mut Vec<&'a str>) -> serde_json::Result<()> {
    let text = json.get();
    let Some((step, rest)) = steps.split_first() else {
        found.push(text);
        return Ok(());
    };

    match step {
        // An object may repeat a name, and every occurrence is masked.
        Step::Field(field) if text.starts_with('{') => {
            let members = serde_json::from_str::<Members<'_>>(text)?;
            for (name, member) in &members.0 {
                if name == field {
                    find(member, rest, found)?;
                }
            }
        }
        Step::Index(index) if text.starts_with('[') => {
            let items = serde_json::from_str::<Vec<&RawValue>>(text)?;

            // A negative index counts from the end.
            let origin = if *index < 0 { items.len() } else { 0 };
            if let Some(item) = origin
                .checked_add_signed(*index)
                .and_then(|position| items.get(position))
            {
                find(item, rest, found)?;
            }
        }
        // `[]` visits each item of an array. So does a field name, so that no field escapes the mask: `value.a.b` also
        // finds `b` in `{"a":[{"b":1}]}`.
        Step::Each | Step::Field(_) if text.starts_with('[') => {
            let item_steps = if matches!(step, Step::Each) { rest } else { steps };
            for item in serde_json::from_str::<Vec<&RawValue>>(text)? {
                find(item, item_steps, found)?;
            }
        }
        // For the same reason, `[]` treats any other value as an array of one item.
        Step::Each => find(json, rest, found)?,
        // The value is of another type than the step needs, so the path does not exist here.
        Step::Field(_) | Step::Index(_) => {}
    }
    Ok(())
}

/// Returns a placeholder of the same JSON type, so that consumers can still deserialize the record.
fn placeholder(json: &str) -> &'static str {
    match json.as_bytes().first() {
        Some(b'"') => r#""***""#,
        Some(b'{') => "{}",
        Some(b'[') => "[]",
        Some(b't' | b'f') => "false",
        Some(b'n') => "null",
        _ => "0",
    }
}

/// The JSON may follow a schema id (a zero byte and four more), or a UTF-8 byte order mark.
fn json_of(bytes: &[u8]) -> serde_json::Result<&RawValue> {
    match bytes {
        [0, _, _, _, _, json @ ..] | [0xef, 0xbb, 0xbf, json @ ..] | json => serde_json::from_slice(json),
    }
}

impl Mask {
    /// Returns a field of a key or a value that stands where the path expects one with almost the same name.
    pub(crate) fn similar_field(&self, bytes: &[u8]) -> Option<String> {
        let json = json_of(bytes).ok()?;

        for (depth, step) in self.steps.iter().enumerate() {
            let Step::Field(expected) = step else { continue };

            let mut parents = Vec::new();
            find(json, &[&self.steps[..depth], &[Step::Each]].concat(), &mut parents).ok()?;

            let objects = parents.into_iter().flat_map(serde_json::from_str::<Members<'_>>);
            let names: Vec<_> = objects.flat_map(|members| members.0).map(|(name, _)| name).collect();
            if !names.contains(expected) {
                return names.into_iter().find(|name| is_near_miss(expected, name));
            }
        }
        None
    }

    /// Returns the masked key or value, or `None` if it does not have the field.
    pub(crate) fn apply(&self, bytes: &[u8]) -> serde_json::Result<Option<Vec<u8>>> {
        let mut fields = Vec::new();
        find(json_of(bytes)?, &self.steps, &mut fields)?;
        if fields.is_empty() {
            return Ok(None);
        }

        let mut masked = Vec::new();
        let mut copied_up_to = 0;
        for field in fields {
            // Each field is a slice of `bytes`, so its address gives its position.
            let start = field.as_ptr().addr() - bytes.as_ptr().addr();
            masked.extend_from_slice(&bytes[copied_up_to..start]);
            masked.extend_from_slice(placeholder(field).as_bytes());
            copied_up_to = start + field.len();
        }
        Ok(Some([&masked, &bytes[copied_up_to..]].concat()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked(path: &str, json: &str) -> Option<String> {
        let masked = path.parse::<Mask>().unwrap().apply(json.as_bytes()).unwrap();
        masked.map(|bytes| String::from_utf8(bytes).unwrap())
    }

    #[test]
    fn only_the_field_changes_wherever_it_is() {
        for (path, json, want) in [
            (
                "value.a",
                r#" {"b": 1.10, "a" : "x\"y"} "#,
                r#" {"b": 1.10, "a" : "***"} "#,
            ),
            (
                ".a",
                r#"{"a":1,"\u0061":true,"a":null}"#,
                r#"{"a":0,"\u0061":false,"a":null}"#,
            ),
            (
                "value.a[].b",
                r#"{"a":[{"b":[1]},7,{"b":{"c":2}}]}"#,
                r#"{"a":[{"b":[]},7,{"b":{}}]}"#,
            ),
            ("value.a.b", r#"{"a":[{"b":-3e4}]}"#, r#"{"a":[{"b":0}]}"#),
            ("value.a[].b", r#"{"a":{"b":5}}"#, r#"{"a":{"b":0}}"#),
            (r#"value."a.b"[-1]"#, r#"{"a.b":[1,2]}"#, r#"{"a.b":[1,0]}"#),
            ("key.a", "\0\0\0\0\u{7}{\"a\":5}", "\0\0\0\0\u{7}{\"a\":0}"),
        ] {
            assert_eq!(masked(path, json).as_deref(), Some(want), "{path}");
        }
        assert_eq!(masked("value.a.b", r#"{"a":"b"}"#), None);
    }

    #[test]
    fn bad_paths_and_other_data_are_refused() {
        for path in ["", "value", "email", "value..a", "value.a[x]", "header.a"] {
            assert!(path.parse::<Mask>().is_err(), "{path}");
        }
        assert!("value.a".parse::<Mask>().unwrap().apply(b"a=secret").is_err());
    }
}
