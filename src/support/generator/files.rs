//! Which message belongs in which file.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use crate::definition::Message;
use crate::jar::json_files;
use crate::rust::{Modules, snake_case};

/// Everything in them is generated.
pub const DIRECTORIES: [&str; 2] = ["api", "record"];

/// The topics whose records are messages: file, description, and the jar with the definitions.
const TOPICS: [(&str, &str, &str); 5] = [
    ("group", "Records of `__consumer_offsets`", "kafka-group-coordinator"),
    (
        "txn",
        "Records of `__transaction_state`",
        "kafka-transaction-coordinator",
    ),
    ("share", "Records of `__share_group_state`", "kafka-share-coordinator"),
    ("metadata", "Records of `__cluster_metadata`", "kafka-metadata"),
    ("remote_log", "Records of `__remote_log_metadata`", "kafka-storage"),
];

const CONTROL_RECORDS: [&str; 6] = [
    "EndTxnMarker",
    "KRaftVersionRecord",
    "LeaderChangeMessage",
    "SnapshotFooterRecord",
    "SnapshotHeaderRecord",
    "VotersRecord",
];

/// Parts of requests, responses and records that have definitions of their own.
const DATA: [&str; 5] = [
    "ConsumerProtocolAssignment",
    "ConsumerProtocolSubscription",
    "DefaultPrincipalData",
    "RequestHeader",
    "ResponseHeader",
];

pub fn all(jars: &Path) -> Vec<(PathBuf, String)> {
    let clients = messages(jars, "kafka-clients");
    let mut modules = Modules::default();
    let mut files = apis(&clients, &mut modules);
    files.push(file(
        &mut modules,
        "api/data",
        "Headers, and what requests and records carry as bytes",
        &pick(&clients, &DATA),
    ));
    files.push(file(
        &mut modules,
        "record/control",
        "Values of control records",
        &pick(&clients, &CONTROL_RECORDS),
    ));
    let mut topics = vec!["control"];
    for (name, about, jar) in TOPICS {
        let messages = messages(jars, jar);
        let records: Vec<&Message> = messages.iter().filter(|message| message.key.is_some()).collect();
        let (path, text) = file(&mut modules, &format!("record/{name}"), about, &records);
        files.push((path, text + "\n" + &record_types(&records)));
        topics.push(name);
    }
    topics.sort_unstable();
    let topics: String = topics.iter().map(|topic| format!("pub mod {topic};\n")).collect();
    files.push((
        "record/mod.rs".into(),
        format!("//! Records of Kafka's own topics. Generated, see `generator`.\n\n{topics}"),
    ));
    files
}

/// Reads the definitions in a jar, sorted by name.
fn messages(jars: &Path, name: &str) -> Vec<Message> {
    let is_version = |text: &str| text.starts_with(|c: char| c.is_ascii_digit());
    let jar = fs::read_dir(jars)
        .expect("a directory of jars")
        .map(|entry| entry.expect("a jar").path());
    let jar = jar.into_iter().find(|path| {
        let file = path.file_name().unwrap_or_default().to_string_lossy();
        file.strip_prefix(name)
            .and_then(|rest| rest.strip_prefix('-'))
            .is_some_and(is_version)
    });
    let jar = fs::read(jar.unwrap_or_else(|| panic!("no {name} in {jars:?}"))).expect("a jar");
    let mut messages: Vec<Message> = json_files(&jar)
        .iter()
        .filter_map(|text| Message::parse(text))
        .collect();
    messages.sort_by(|a, b| a.name.cmp(&b.name));
    messages
}

fn pick<'a>(messages: &'a [Message], names: &[&str]) -> Vec<&'a Message> {
    let picked: Vec<_> = messages
        .iter()
        .filter(|message| names.contains(&message.name.as_str()))
        .collect();
    assert_eq!(picked.len(), names.len(), "some of {names:?} are missing");
    picked
}

/// Returns `api/X.rs`, whose modules are re-exported by `api`, or `record/X.rs`, whose modules are not.
fn file(modules: &mut Modules, path: &str, about: &str, messages: &[&Message]) -> (PathBuf, String) {
    let parent = match path.strip_prefix("record/") {
        Some(topic) => format!("crate::record::{topic}"),
        None => "crate::api".to_owned(),
    };
    let text: Vec<String> = messages.iter().map(|message| modules.add(&parent, message)).collect();
    let text = format!("//! {about}. Generated, see `generator`.\n\n{}", text.join("\n"));
    (format!("{path}.rs").into(), text)
}

/// One file for the request and response of each API, and `mod.rs`.
fn apis(messages: &[Message], written: &mut Modules) -> Vec<(PathBuf, String)> {
    let mut by_key: BTreeMap<i16, Vec<&Message>> = BTreeMap::new();
    for message in messages {
        by_key.entry(message.key.unwrap_or(-1)).or_default().push(message);
    }
    by_key.remove(&-1);
    let mut files = Vec::new();
    let (mut modules, mut uses, mut table) = (vec!["data".to_owned()], String::new(), String::new());
    for (key, messages) in by_key {
        let api = messages[0]
            .name
            .strip_suffix("Request")
            .expect("a request before its response");
        let path = snake_case(api);
        files.push(file(
            written,
            &format!("api/{path}"),
            &format!("{api}, API key {key}"),
            &messages,
        ));
        let _ = writeln!(table, "    {api} = {key}: {api}Request, {api}Response;");
        modules.push(path);
    }
    modules.sort_unstable();
    for module in &modules {
        let _ = writeln!(uses, "pub use {module}::*;");
    }
    let modules: String = modules.iter().map(|module| format!("mod {module};\n")).collect();
    let text =
        format!("//! Requests and responses. Generated, see `generator`.\n\n{modules}\n{uses}\napis! {{\n{table}}}\n");
    files.push(("api/mod.rs".into(), text));
    files
}

/// The record types of a topic by their numbers.
fn record_types(records: &[&Message]) -> String {
    let mut lines: Vec<(i16, String)> = Vec::new();
    for value in records.iter().filter(|record| !record.name.ends_with("Key")) {
        let key = records
            .iter()
            .find(|key| key.key == value.key && key.name.ends_with("Key"));
        let stem = value.name.trim_end_matches("Value").trim_end_matches("Record");
        let key = key.map_or(String::new(), |key| format!(", key {}", key.name));
        let number = value.key.expect("a record type");
        let constant = snake_case(stem).to_uppercase();
        lines.push((number, format!("    {constant} = {number}: {}{key};\n", value.name)));
    }
    lines.sort_unstable();
    let lines: String = lines.into_iter().map(|(_, line)| line).collect();
    format!("records! {{\n{lines}}}\n")
}
