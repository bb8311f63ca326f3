//! The JSON that users paste into the connector form.

use kt_apply::connect::Config;
use kt_apply::connect::secrets::Secrets;
use kt_apply::files::pasted_connector;
use kt_common::words::HIDDEN;
use kt_formats::text::json;
use serde_json::Value;

use super::connectors::{Entered, Setting};
use crate::page::Failure;

pub fn is_json(text: &str) -> bool {
    text.trim_start().starts_with(['{', '['])
}

/// Accepts a request of Connect's REST API, or only its config. A setting that is `null` is to be removed.
pub fn parse(text: &str) -> Result<Entered, Failure> {
    // The parser's own message can quote a secret.
    let mut document = json::parse(text).map_err(|e| {
        Failure::invalid(format!(
            "The settings are not valid JSON at line {}, column {}.",
            e.line, e.column
        ))
    })?;

    let is_request = document["config"].is_object();
    let nulls = take_nulls(if is_request {
        &mut document["config"]
    } else {
        &mut document
    });

    // Only the original text still has any duplicate keys.
    let text = if nulls.is_empty() {
        text.to_owned()
    } else {
        document.to_string()
    };
    let request = if is_request {
        text
    } else {
        format!("{{\"config\": {text}}}")
    };
    let (name, spec) =
        pasted_connector(&request).map_err(|fault| Failure::invalid(format!("The settings are invalid: {fault}.")))?;

    let values = spec
        .definition
        .config
        .into_iter()
        .map(|(key, value)| (key, Setting::Value(value)));
    let removals = nulls.into_iter().map(|key| (key, Setting::Removed));
    Ok(Entered {
        name,
        target: spec.definition.target,
        settings: values.chain(removals).collect(),
    })
}

/// Removes the members that are `null`, and returns their keys.
fn take_nulls(config: &mut Value) -> Vec<String> {
    let Some(members) = config.as_object_mut() else {
        return Vec::new();
    };

    let nulls = members.iter().filter(|(_, value)| value.is_null());
    let keys = nulls.map(|(key, _)| key.clone()).collect();
    members.retain(|_, value| !value.is_null());
    keys
}

/// A piece of a text that need not be valid JSON.
#[derive(Debug)]
enum Token<'a> {
    /// Punctuation, white space or a key.
    Structure(&'a str),
    Value {
        text: &'a str,
        key: String,
        value: String,
    },
    Malformed,
}

fn tokens(mut rest: &str) -> Vec<Token<'_>> {
    let is_structure = |c: char| c.is_whitespace() || "{}[]:,".contains(c);
    let mut tokens = Vec::new();
    let mut last_key = None;

    loop {
        let start = rest.trim_start_matches(is_structure);
        tokens.push(Token::Structure(&rest[..rest.len() - start.len()]));

        let mut scalars = serde_json::Deserializer::from_str(start).into_iter::<Value>();
        let value = match scalars.next() {
            None => return tokens,
            Some(Ok(Value::String(value))) => value,
            Some(Ok(other)) => other.to_string(),
            Some(Err(_)) => {
                tokens.push(Token::Malformed);
                last_key = None;
                rest = start.trim_start_matches(|c| c != '\n');
                continue;
            }
        };

        let text = &start[..scalars.byte_offset()];
        rest = &start[text.len()..];

        if rest.trim_start().starts_with(':') {
            tokens.push(Token::Structure(text));
            last_key = Some(value);
        } else {
            tokens.push(
                last_key
                    .take()
                    .map_or(Token::Malformed, |key| Token::Value { text, key, value }),
            );
        }
    }
}

/// The settings that can be recognized, even if the JSON is malformed.
pub fn recognizable(text: &str) -> Config {
    let setting = |token| match token {
        Token::Value { key, value, .. } => Some((key, value)),
        _ => None,
    };
    tokens(text).into_iter().filter_map(setting).collect()
}

/// Hides the secrets, and any malformed part, because that could be one.
pub fn redact(text: &str, secrets: &Secrets) -> String {
    let show = |token| match token {
        Token::Structure(text) => text.to_owned(),
        Token::Value { text, key, value } if secrets.shown(&key, &value) == value => text.to_owned(),
        Token::Value { key, value, .. } => Value::from(secrets.shown(&key, &value)).to_string(),
        Token::Malformed => HIDDEN.to_owned(),
    };
    tokens(text).into_iter().map(show).collect()
}

#[test]
fn malformed_json_keeps_everything_but_its_secrets() {
    for secret in [
        r#": "hunter2""#,
        ": hunter2",
        r#" "hunter2""#,
        r#": "a"hunter2""#,
        r#": "hunter2"#,
    ] {
        let text = format!("{{\"a\": 1,\n\"password\"{secret},\n\"b\": \"é\",}}");
        let shown = redact(&text, &Secrets::default());

        assert!(!shown.contains("hunter2"), "{shown}");
        assert!(
            shown.starts_with("{\"a\": 1,") && shown.ends_with("\"b\": \"é\",}"),
            "{shown}"
        );
    }
}
