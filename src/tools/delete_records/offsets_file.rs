//! The JSON of `--offset-json-file` (Kafka: `DeleteRecordsCommand.parseOffsetJsonStringWithoutDedup`).

use std::collections::HashMap;

use kt_changes::delete_records::changes::DeleteRecords;
use kt_formats::TopicPartition;
use kt_frame::CliError;
use kt_java::hash::hash_map_order;
use kt_java::jackson;
use serde_json::Value;

/// What is wrong with the file, in Kafka's words.
#[derive(Debug, thiserror::Error)]
pub(crate) enum InvalidFile {
    #[error("The input string is not a valid JSON")]
    NotJson,
    #[error("Expected {expected}, received {received}")]
    WrongType { expected: &'static str, received: String },
    #[error("Not supported version field value {0}")]
    UnknownVersion(i32),
    #[error("Missing partitions field")]
    NoPartitions,
    #[error("No such field exists: `{0}`")]
    MissingField(&'static str),
    #[error("Offset json file contains duplicate topic partitions: {}", .0.join(","))]
    Duplicates(Vec<String>),
}

impl From<InvalidFile> for CliError {
    fn from(e: InvalidFile) -> Self {
        Self::failed(e.to_string())
    }
}

pub(crate) fn parse(text: &str) -> Result<Vec<DeleteRecords>, InvalidFile> {
    let document = jackson::parse(text).map_err(|_| InvalidFile::NotJson)?;
    let document = document.ok_or_else(|| wrong_type("JSON object", ""))?;
    let object = document
        .as_object()
        .ok_or_else(|| wrong_type("JSON object", &document))?;

    let version = object.get("version").map(integer).transpose()?.unwrap_or(1);
    if version != 1 {
        return Err(InvalidFile::UnknownVersion(version));
    }

    let entries = object.get("partitions").ok_or(InvalidFile::NoPartitions)?;
    let entries = entries.as_array().ok_or_else(|| wrong_type("JSON array", entries))?;
    let changes = entries.iter().map(parse_entry).collect::<Result<Vec<_>, _>>()?;

    check_duplicates(&changes)?;
    Ok(changes)
}

fn parse_entry(entry: &Value) -> Result<DeleteRecords, InvalidFile> {
    let topic = field(entry, "topic")?;
    let topic = topic.as_str().ok_or_else(|| wrong_type("`String` value", topic))?;
    let partition = integer(field(entry, "partition")?)?;
    let offset = field(entry, "offset")?;

    Ok(DeleteRecords {
        partition: TopicPartition::new(topic, partition),
        before: offset.as_i64().ok_or_else(|| wrong_type("`Long` value", offset))?,
    })
}

fn check_duplicates(changes: &[DeleteRecords]) -> Result<(), InvalidFile> {
    let mut counts: HashMap<&TopicPartition, usize> = HashMap::new();
    for change in changes {
        *counts.entry(&change.partition).or_default() += 1;
    }

    // Removing the count names each partition once, where it first appears.
    let mut duplicates = Vec::new();
    for change in changes {
        if counts.remove(&change.partition).is_some_and(|count| count > 1) {
            duplicates.push(change.partition.clone());
        }
    }
    if duplicates.is_empty() {
        return Ok(());
    }

    let duplicates = hash_map_order(duplicates, |partition| partition);
    Err(InvalidFile::Duplicates(
        duplicates.iter().map(ToString::to_string).collect(),
    ))
}

fn field<'a>(entry: &'a Value, name: &'static str) -> Result<&'a Value, InvalidFile> {
    let object = entry.as_object().ok_or_else(|| wrong_type("JSON object", entry))?;

    object.get(name).ok_or(InvalidFile::MissingField(name))
}

fn integer(value: &Value) -> Result<i32, InvalidFile> {
    let number = value.as_i64().and_then(|number| i32::try_from(number).ok());

    number.ok_or_else(|| wrong_type("`Integer` value", value))
}

fn wrong_type(expected: &'static str, received: impl std::fmt::Display) -> InvalidFile {
    InvalidFile::WrongType {
        expected,
        received: received.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn offsets_are_parsed() {
        let text = r#"{"partitions": [{"topic": "del", "partition": 0, "offset": 3}, {"topic": "del", "partition": 1, "offset": -1}], "version": 1} x"#;
        let read: Vec<String> = parse(text)
            .unwrap()
            .iter()
            .map(|change| format!("{} {}", change.partition, change.before))
            .collect();
        assert_eq!(read, ["del-0 3", "del-1 -1"]);
    }

    #[test]
    fn errors_match_kafkas() {
        let duplicates = r#"{"partitions": [{"topic": "d", "partition": 0, "offset": 4}, {"topic": "d", "partition": 0, "offset": 5}]}"#;
        for (text, error) in [
            ("{\"partitions\": [ oops", "The input string is not a valid JSON"),
            (
                "{\"version\": 2, \"partitions\": []}",
                "Not supported version field value 2",
            ),
            ("{}", "Missing partitions field"),
            (duplicates, "Offset json file contains duplicate topic partitions: d-0"),
            ("[]", "Expected JSON object, received []"),
            (
                "{\"partitions\": [{\"partition\": 0}]}",
                "No such field exists: `topic`",
            ),
        ] {
            assert_eq!(parse(text).unwrap_err().to_string(), error, "{text}");
        }
    }
}
