//! The path syntax with which all of kt names a field of a JSON key or value: `value.items[].card`, `key.id`,
//! `value."a.b"[0]`.

use std::fmt::Write;
use std::str::FromStr;

use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Key,
    Value,
}

impl Part {
    pub fn name(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Value => "value",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    Field(String),
    /// `[]`: every item of a list.
    Each,
    /// A list index. A negative index counts from the end.
    Index(isize),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    pub part: Part,
    /// A path has at least one step.
    pub steps: Vec<Step>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a path; write one like value.email, value.items[].card or key.id")]
pub struct NoPath(String);

impl FromStr for Path {
    type Err = NoPath;

    fn from_str(text: &str) -> Result<Self, NoPath> {
        Self::parse(text).ok_or_else(|| NoPath(text.to_owned()))
    }
}

impl Path {
    /// Whether `json` has the path, even with a null there.
    pub fn is_in(&self, json: &Value) -> bool {
        has_steps(json, &self.steps)
    }

    fn parse(text: &str) -> Option<Self> {
        let (part, mut rest) = match (text.strip_prefix("key"), text.strip_prefix("value")) {
            (Some(rest), _) => (Part::Key, rest),
            (_, Some(rest)) => (Part::Value, rest),
            // As in jq, a leading dot stands for the value.
            _ => (Part::Value, text),
        };

        // The loop runs at least once, so that `value` alone is refused.
        let mut steps = Vec::new();
        while steps.is_empty() || !rest.is_empty() {
            let (step, after) = first_step(rest)?;
            steps.push(step);
            rest = after;
        }
        Some(Self { part, steps })
    }
}

/// Parses the first step of a path, and returns it with the remaining text.
fn first_step(text: &str) -> Option<(Step, &str)> {
    if let Some(inside) = text.strip_prefix('[').or(text.strip_prefix(".[")) {
        if let Some((name, after)) = quoted(inside) {
            return Some((Step::Field(name), after.strip_prefix(']')?));
        }

        let (index, after) = inside.split_once(']')?;
        let step = match index {
            "" | "*" => Step::Each,
            _ => Step::Index(index.parse().ok()?),
        };
        return Some((step, after));
    }

    let text = text.strip_prefix('.')?;
    if let Some((name, after)) = quoted(text) {
        return Some((Step::Field(name), after));
    }
    let (name, after) = text.split_at(text.find(['.', '[', ']', '"']).unwrap_or(text.len()));
    (!name.is_empty()).then(|| (Step::Field(name.to_owned()), after))
}

/// The JSON string that a text begins with, and what follows it.
pub(super) fn quoted(text: &str) -> Option<(String, &str)> {
    let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
    let string = strings.next()?.ok()?;
    Some((string, &text[strings.byte_offset()..]))
}

/// Writes the steps as a jq expression.
pub(super) fn as_jq(steps: &[Step]) -> String {
    let mut code = ".".to_owned();
    for step in steps {
        // Writing to a `String` cannot fail.
        let _ = match step {
            Step::Field(name) => write!(code, "[{}]", serde_json::json!(name)),
            Step::Each => write!(code, "[]"),
            Step::Index(index) => write!(code, "[{index}]"),
        };
    }
    code
}

/// Any item of a list will do for an index, because the list may be longer in the record that a filter looks for.
fn has_steps(json: &Value, steps: &[Step]) -> bool {
    let Some((step, rest)) = steps.split_first() else {
        return true;
    };

    match (step, json) {
        (Step::Field(name), _) => json.get(name).is_some_and(|value| has_steps(value, rest)),
        (_, Value::Array(items)) => rest.is_empty() || items.iter().any(|item| has_steps(item, rest)),
        (Step::Each, Value::Object(fields)) => rest.is_empty() || fields.values().any(|value| has_steps(value, rest)),
        _ => rest.is_empty() && json.is_null(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_may_be_bare_or_quoted() {
        for (text, part, jq) in [
            ("key.id", Part::Key, r#".["id"]"#),
            (".content-type", Part::Value, r#".["content-type"]"#),
            ("value[].größe[-1]", Part::Value, r#".[]["größe"][-1]"#),
            (r#"value."a.b".["c]"]["d"][*]"#, Part::Value, r#".["a.b"]["c]"]["d"][]"#),
        ] {
            let path: Path = text.parse().unwrap();
            assert_eq!((path.part, as_jq(&path.steps).as_str()), (part, jq));
        }
    }

    #[test]
    fn other_texts_are_refused() {
        for text in [
            "",
            "value",
            "values.a",
            "email",
            "value..a",
            "value.a[x]",
            "value.a[",
            "value.\"a",
            "header.a",
        ] {
            assert!(text.parse::<Path>().is_err(), "{text}");
        }
    }
}
