//! Checks the offsets that a user gives a Mirror connector.

use kt_connect_plugins::{Error, Result};
use serde_json::Value as Json;

use crate::connectors::Offset;

/// As Java prints what Jackson has read.
fn show(json: &Json) -> String {
    match json {
        Json::String(text) => text.clone(),
        Json::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(show)).join(", ")),
        Json::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| format!("{key}={}", show(value)));
            format!("{{{}}}", Vec::from_iter(fields).join(", "))
        }
        other => other.to_string(),
    }
}

/// `subject` names the object in an error. Only `partition` and `offset` are numbers.
fn check_field(subject: &str, object: &Json, key: &str, must_be_zero: bool) -> Result<()> {
    let missing = || Error::connect(format!("{subject} is missing the '{key}' key, which is required"));
    let value = object.get(key).ok_or_else(missing)?;
    let why = match (key, value.as_i64()) {
        ("partition" | "offset", None) => "must be an integer",
        ("offset", Some(n)) if must_be_zero && n != 0 => "must be 0",
        ("partition" | "offset", Some(..0)) => "cannot be negative",
        ("partition" | "offset", Some(_)) => return Ok(()),
        _ if value.is_string() => return Ok(()),
        _ => "must be a string",
    };
    let value = show(value);
    Err(Error::connect(format!(
        "{subject} has an invalid value {value} for the '{key}' key, which {why}"
    )))
}

/// `fields` are those of the connector's partitions. Any offset may be deleted.
pub(super) fn check(offsets: &[Offset], fields: &[&str]) -> Result<()> {
    for Offset { partition, offset } in offsets.iter().filter(|given| !given.offset.is_null()) {
        if partition.is_null() {
            return Err(Error::connect("Source partitions may not be null"));
        }
        let subject = format!("Source partition {}", show(partition));
        fields
            .iter()
            .try_for_each(|key| check_field(&subject, partition, key, false))?;
        // Only the source connector has positions.
        let subject = format!(
            "Source offset {} for source partition {}",
            show(offset),
            show(partition)
        );
        check_field(&subject, offset, "offset", !fields.contains(&"cluster"))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_position_needs_its_fields() {
        let why = |partition, offset| {
            let refused = check(&[Offset { partition, offset }], &["cluster", "partition"]).err();
            refused.and_then(|e| e.message).unwrap_or_default()
        };
        let partition = json!({"cluster": "a", "partition": 0});
        assert_eq!(why(partition.clone(), json!({"offset": 4})), "");
        assert_eq!(why(json!({"x": 1}), Json::Null), "");
        assert_eq!(
            why(json!({"cluster": "a"}), json!({"offset": 4})),
            "Source partition {cluster=a} is missing the 'partition' key, which is required"
        );
        assert!(why(partition, json!({"offset": -1})).ends_with("-1 for the 'offset' key, which cannot be negative"));
    }
}
