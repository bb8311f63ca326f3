//! Takes a record's key from a field of its JSON value, for `--key-field`.

use std::borrow::Cow;
use std::str::FromStr;

use kt_records::json::put_compact;
use kt_records::members;
use kt_records::path::{Part, Path, Step};
use serde_json::value::RawValue;

#[derive(Clone, Debug)]
pub struct KeyField {
    /// As the user has written it.
    name: String,
    steps: Vec<Step>,
}

#[derive(Debug, thiserror::Error)]
#[error("it must name one field of the value, such as id, customer.id or items[0].sku")]
pub struct NoKeyField;

impl FromStr for KeyField {
    type Err = NoKeyField;

    /// Unlike other paths, this one can only lead into the value, and so need not begin with that word.
    fn from_str(text: &str) -> Result<Self, NoKeyField> {
        let full = text.parse::<Path>().ok().filter(|path| path.part == Part::Value);
        let path = full.or_else(|| format!(".{text}").parse().ok()).ok_or(NoKeyField)?;
        if path.steps.contains(&Step::Each) {
            return Err(NoKeyField);
        }

        Ok(Self {
            name: text.to_owned(),
            steps: path.steps,
        })
    }
}

impl KeyField {
    /// A string loses its quotes, unless the key `has_schema` and so is JSON itself. A number keeps its digits.
    pub(super) fn key_of<'a>(&self, value: Option<&'a str>, has_schema: bool) -> Result<Cow<'a, str>, String> {
        let name = &self.name;
        let value =
            value.ok_or_else(|| format!("--key-field: the value is null or binary, and has no field {name}"))?;

        let field = match self.steps.iter().try_fold(value, descend) {
            Some("null") => return Err(format!("--key-field: {name} is null, so the record would have no key")),
            Some(field) => field,
            None => match serde_json::from_str::<&RawValue>(value) {
                Ok(_) => return Err(format!("--key-field: the value has no field {name}")),
                Err(e) => return Err(format!("--key-field: the value is not JSON: {e}")),
            },
        };

        match field.as_bytes() {
            [b'"', ..] if !has_schema => match serde_json::from_str::<members::Name<'a>>(field) {
                Ok(text) => Ok(text.0),
                Err(e) => Err(format!("--key-field: {name} is not valid text: {e}")),
            },
            // The same key must have the same bytes, however its line is spaced.
            [b'{' | b'[', ..] => {
                let mut compact = Vec::new();
                put_compact(&mut compact, field);
                Ok(String::from_utf8_lossy(&compact).into_owned().into())
            }
            _ => Ok(field.into()),
        }
    }
}

fn descend<'a>(json: &'a str, step: &Step) -> Option<&'a str> {
    let child = match step {
        // Of a name that occurs twice, parsers keep the last.
        Step::Field(name) => members::split(json)?.into_iter().rfind(|(own, _)| own.0 == *name)?.1,
        Step::Index(index) => {
            let items: Vec<&RawValue> = serde_json::from_str(json).ok()?;
            let from_start = usize::try_from(*index).ok();

            *items.get(from_start.or(items.len().checked_add_signed(*index))?)?
        }
        Step::Each => return None,
    };

    Some(child.get())
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALUE: &str = r#"{"id": 1.10, "key": {"a": "x\ny"}, "value": 7, "items": [{"n": 1}, {"n": 2}], "no": null}"#;

    fn key(path: &str, value: &str) -> Result<String, String> {
        let field: KeyField = path.parse().unwrap();

        field.key_of(Some(value), false).map(Cow::into_owned)
    }

    #[test]
    fn a_path_needs_no_prefix() {
        for (path, expected) in [
            ("id", "1.10"),
            (".id", "1.10"),
            ("value.id", "1.10"),
            ("value", "7"),
            ("key.a", "x\ny"),
            ("items[-1].n", "2"),
            ("items[0]", r#"{"n":1}"#),
        ] {
            assert_eq!(key(path, VALUE).as_deref(), Ok(expected), "{path}");
        }
        assert!("items[].n".parse::<KeyField>().is_err());
    }

    #[test]
    fn no_record_goes_without_its_key() {
        for (path, value, why) in [
            ("no", VALUE, "is null"),
            ("id.more", VALUE, "has no field id.more"),
            ("items[2]", VALUE, "has no field"),
            ("id", r#"{"id": 1"#, "not JSON"),
        ] {
            assert!(key(path, value).unwrap_err().contains(why), "{path}");
        }
    }
}
