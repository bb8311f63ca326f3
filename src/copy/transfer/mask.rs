//! Hides fields of JSON keys and values. All other bytes stay as they are.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use kt_ops::records::members::Members;
use kt_ops::records::path::{Part, Path, Step};
use serde_json::value::RawValue;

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

fn find<'a>(json: &'a RawValue, steps: &[Step], found: &mut Vec<&'a str>) -> serde_json::Result<()> {
    let text = json.get();
    match steps.split_first() {
        None => found.push(text),
        Some((Step::Field(name), rest)) if text.starts_with('{') => {
            for (_, member) in serde_json::from_str::<Members<'_>>(text)?
                .0
                .iter()
                .filter(|(n, _)| n == name)
            {
                find(member, rest, found)?;
            }
        }
        Some((Step::Index(index), rest)) if text.starts_with('[') => {
            let items = serde_json::from_str::<Vec<&RawValue>>(text)?;
            let from = if *index < 0 { items.len() } else { 0 };
            if let Some(item) = from.checked_add_signed(*index).and_then(|at| items.get(at)) {
                find(item, rest, found)?;
            }
        }
        // A path leads through a list even if it does not say so: the field must not slip through.
        Some((step, rest)) if text.starts_with('[') => {
            for item in serde_json::from_str::<Vec<&RawValue>>(text)? {
                find(item, if matches!(step, Step::Each) { rest } else { steps }, found)?;
            }
        }
        Some((Step::Each, rest)) => find(json, rest, found)?,
        Some((Step::Field(_) | Step::Index(_), _)) => {}
    }
    Ok(())
}

/// Of the same type, so that consumers can still read it.
fn stand_in(json: &str) -> &'static str {
    match json.as_bytes().first() {
        Some(b'"') => r#""***""#,
        Some(b'{') => "{}",
        Some(b'[') => "[]",
        Some(b't' | b'f') => "false",
        Some(b'n') => "null",
        _ => "0",
    }
}

impl Mask {
    /// `None` if the field is not there. A schema id may come before the JSON.
    pub(crate) fn apply(&self, bytes: &[u8]) -> serde_json::Result<Option<Vec<u8>>> {
        let json = match bytes {
            [0, _, _, _, _, json @ ..] | [0xef, 0xbb, 0xbf, json @ ..] | json => json,
        };
        let mut found = Vec::new();
        find(serde_json::from_slice(json)?, &self.steps, &mut found)?;
        let place = |field: &str| -> Range<usize> {
            let start = field.as_ptr().addr() - bytes.as_ptr().addr();
            start..start + field.len()
        };
        let (mut masked, mut done) = (Vec::new(), 0);
        for field in &found {
            masked.extend_from_slice(&bytes[done..place(field).start]);
            masked.extend_from_slice(stand_in(field).as_bytes());
            done = place(field).end;
        }
        Ok((!found.is_empty()).then(|| [&masked, &bytes[done..]].concat()))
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
