//! Records that are read and written with a schema in a file: with and without ids, of other versions, and checked.

use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;

use super::schemas::Setup;
use crate::support::terminal::{StartedBy, screen};
use crate::support::{Outcome, kt};

/// An empty URL names no registry.
const NO_REGISTRY: &str = "--schema-registry=";

fn record(fields: &[(&str, &str)]) -> String {
    let fields: Vec<_> = fields
        .iter()
        .map(|(name, kind)| json!({"name": name, "type": kind}))
        .collect();
    json!({"type": "record", "name": "Row", "fields": fields}).to_string()
}

impl Setup {
    fn save(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.dir.path().join(name);
        std::fs::create_dir_all(path.parent().expect("a directory")).expect("a directory");
        std::fs::write(path, content).expect("a file");
    }

    /// Creates a topic with one record, whose key and value are these bytes.
    fn put(&self, topic: &str, bytes: &[u8]) {
        self.kt(&format!("topics create {topic} --partitions 1"), "");
        let bytes = STANDARD.encode(bytes);
        let line = json!({"key_base64": bytes, "value_base64": bytes}).to_string();
        self.kt(&format!("console-producer {topic} --input-format jsonl"), &line);
    }

    fn attempt(&self, line: &str, stdin: &str) -> Outcome {
        self.run(kt(), &line.split(' ').collect::<Vec<_>>(), stdin)
    }

    fn read(&self, line: &str) -> String {
        self.kt(&format!("console-consumer --stop-at-end {line}"), "")
    }

    /// Runs `kt`, which must fail, and returns its error.
    fn refused(&self, line: &str, stdin: &str) -> String {
        let done = self.attempt(line, stdin);
        assert_eq!((done.exit, done.out().as_str()), (1, ""), "{line}: {}", done.err());
        done.err()
    }
}

#[test]
fn a_leading_zero_is_not_taken_for_a_schema_id() {
    let s = Setup::new();
    s.save("row.avsc", record(&[("level", "int"), ("text", "string")]));
    // After five bytes, the text begins like a record of its own.
    s.put("t", b"\0\x0eabc\x02\x02xy");
    let row = r#"{"level":0,"text":"abc\u0002\u0002xy"}"#;
    let log = s.broker.data_dir().join("t-0/00000000000000000000.log");
    for options in [
        "--key-schema row.avsc --avsc row.avsc",
        "--key-schema row.avsc --avsc row.avsc --schema-registry=",
    ] {
        assert_eq!(s.read(&format!("t {options} -f %k%s")), row.repeat(2));
        let dump = s.kt(&format!("dump-log {options} -o jsonl {}", log.display()), "");
        assert!(dump.contains(&format!(r#""key":{row},"value":{row}"#)), "{dump}");
    }
    let error = s.refused("console-consumer t --stop-at-end --avsc order.avsc", "");
    assert!(error.contains("offset 0 of t-0: it does not fit order.avsc"), "{error}");
}

#[test]
fn a_record_that_fits_both_ways_needs_a_choice() {
    let s = Setup::new();
    s.save("short.avsc", record(&[("n", "int")]));
    s.save(
        "long.avsc",
        record(&["a", "b", "c", "d", "e", "n"].map(|name| (name, "int"))),
    );
    s.put("t", &[0, 0, 0, 0, 1, 14]);
    let bare = "{\"a\":0,\"b\":0,\"c\":0,\"d\":0,\"e\":-1,\"n\":7}\n";
    assert_eq!(s.read("t --avsc long.avsc"), bare, "the registry has no schema 1");
    let error = s.refused("console-consumer t --stop-at-end --avsc short.avsc", "");
    assert!(error.contains("schema 1, which the registry does not know"), "{error}");

    assert_eq!(s.kt("schema register t-value short.avsc", ""), "1\n");
    let error = s.refused("console-consumer t --stop-at-end --avsc long.avsc", "");
    assert!(
        error.contains("'--framing registry'") && error.contains("'--framing none'"),
        "{error}"
    );
    assert_eq!(s.read("t --avsc long.avsc --framing none"), bare);
    assert_eq!(s.read("t --avsc short.avsc --framing registry"), "{\"n\":7}\n");
    let assumed = s.attempt(
        &format!("console-consumer t --stop-at-end --avsc short.avsc {NO_REGISTRY}"),
        "",
    );
    assert_eq!(assumed.out(), "{\"n\":7}\n");
    assert!(
        assumed.err().contains("assuming that short.avsc is schema 1"),
        "{}",
        assumed.err()
    );

    // A number that begins like a record of schema 1.
    s.put("number", &(1_i64 << 24).to_be_bytes());
    assert_eq!(s.read("number --key-format auto -f %k"), "\0\0\0\0\x01\0\0\0");

    s.kt("topics create w --partitions 1", "");
    s.kt("console-producer w --avsc short.avsc --framing none", r#"{"n":7}"#);
    assert_eq!(s.read("w -f %s"), "\x0e");
    let error = s.refused(
        "console-consumer w --stop-at-end --avsc short.avsc --framing registry",
        "",
    );
    assert!(error.contains("it has no schema id"), "{error}");
}

#[test]
fn records_of_another_version_keep_their_values() {
    let s = Setup::new();
    s.save("old.avsc", record(&[("id", "int"), ("qty", "int"), ("price", "int")]));
    s.save("new.avsc", record(&[("price", "long"), ("id", "int")]));
    s.kt("topics create t", "");
    s.kt("console-producer t --avsc old.avsc", r#"{"id":1,"qty":2,"price":300}"#);
    assert_eq!(s.read("t --avsc new.avsc"), "{\"price\":300,\"id\":1}\n");
    let error = s.refused(
        &format!("console-consumer t --stop-at-end --avsc new.avsc {NO_REGISTRY}"),
        "",
    );
    assert!(error.contains("--schema-registry"), "{error}");
    let error = s.refused("console-consumer t --stop-at-end --proto order.proto", "");
    assert!(error.contains("is of type AVRO, not PROTOBUF"), "{error}");

    let reordered =
        "syntax = \"proto3\"; package shop; message Order { int32 id = 1; } message Bill { int32 due = 1; }";
    s.save("new.proto", reordered);
    s.kt("topics create p", "");
    s.kt("console-producer p --proto order.proto --message Order", r#"{"id":5}"#);
    assert_eq!(s.read("p --proto new.proto"), "{\"id\":5}\n");
}

#[test]
fn avro_is_readable_on_a_terminal_or_on_request() {
    let s = Setup::new();
    s.save(
        "sale.avsc",
        r#"{"type": "record", "name": "Sale", "fields": [{"name": "day", "type": {"type": "int", "logicalType": "date"}},
            {"name": "note", "type": ["string", "null"], "default": "none"}]}"#,
    );
    s.kt("topics create t", "");
    let typed = r#"{"day":"2024-02-29"}"#;
    let error = s.refused("console-producer t --avsc sale.avsc", typed);
    assert!(error.contains("'--avro-json readable'"), "{error}");
    s.kt("console-producer t --avsc sale.avsc --avro-json readable", typed);
    assert_eq!(
        s.read("t --value-format avro"),
        "{\"day\":19782,\"note\":{\"string\":\"none\"}}\n"
    );
    assert_eq!(
        s.read("t --value-format avro --avro-json readable"),
        "{\"day\":\"2024-02-29\",\"note\":\"none\"}\n"
    );
    let mut command = Command::new(kt());
    command
        .args([
            "console-consumer",
            "t",
            "--stop-at-end",
            "--schema-registry",
            &s.registry,
        ])
        .args(["--bootstrap-server", s.broker.bootstrap()])
        .env("KT_CONFIG", s.dir.path().join("none"));
    let shown = screen(command, (200, 50), StartedBy::Person);
    assert!(shown.contains("2024-02-29") && !shown.contains("string"), "{shown}");
}

#[test]
fn json_is_checked_with_the_files_that_its_schema_refers_to() {
    let s = Setup::new();
    s.save(
        "sale.json",
        r#"{"properties": {"a": {"$ref": "unit.json"}, "total": {"$ref": "parts/money.json"}}}"#,
    );
    s.save(
        "parts/money.json",
        r#"{"allOf": [{"$ref": "../number.json"}, {"$ref": "unit.json"}]}"#,
    );
    s.save("unit.json", r#"{"type": "null"}"#);
    s.save("parts/unit.json", r#"{"type": "number"}"#);
    s.save("number.json", r#"{"type": "number"}"#);
    let good = r#"{"total":0.123456789012345678}"#;
    for (topic, registry) in [("bare", NO_REGISTRY), ("framed", "--framing=registry")] {
        s.kt(&format!("topics create {topic}"), "");
        let write = format!("console-producer {topic} --json-schema sale.json {registry}");
        let error = s.refused(&write, r#"{"total":"1"}"#);
        assert!(error.contains(r#"/total: "1" is not of type "number""#), "{error}");
        assert!(s.refused(&write, r#"{"total":1"#).contains("Invalid JSON"));
        s.kt(&write, good);
        assert_eq!(s.read(&format!("{topic} --json-schema sale.json")), format!("{good}\n"));
    }
    let latest = "console-producer framed --value-format json-schema";
    s.refused(latest, r#"{"total":null}"#);
    s.kt(
        &format!("{latest} --reader-property json.fail.invalid.schema=false"),
        r#"{"total":null}"#,
    );
    let shown = s.attempt("console-consumer framed --stop-at-end --json-schema sale.json", "");
    assert_eq!((shown.exit, shown.out().lines().count()), (0, 2));
    assert!(
        shown.err().contains("it violates its schema: /total"),
        "{}",
        shown.err()
    );
}

#[test]
fn every_tool_names_the_registry_settings_that_it_ignores() {
    let s = Setup::new();
    s.save(
        "client.properties",
        "schema.registry.ssl.cipher.suites=TLS_AES_256_GCM_SHA384",
    );
    s.kt("topics create t", "");
    for tool in [
        "console-producer t --avsc order.avsc",
        "console-consumer t --stop-at-end --value-format auto",
        "schema list",
    ] {
        let done = s.attempt(&format!("{tool} --command-config client.properties"), "");
        let warnings = done
            .err()
            .matches("schema.registry.ssl.cipher.suites is ignored")
            .count();
        assert_eq!((done.exit, warnings), (0, 1), "{tool}: {}", done.err());
    }
}

#[test]
fn a_schema_is_the_same_however_it_was_saved() {
    let s = Setup::new();
    s.put("t", &[14]);
    let text = record(&[("größe", "int")]).replace(',', ",\r\n");
    let utf16: Vec<u8> = format!("\u{feff}{text}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    for bytes in [format!("\u{feff}{text}").into_bytes(), utf16] {
        s.save("row.avsc", bytes);
        assert_eq!(s.read("t --avsc row.avsc"), "{\"größe\":7}\n");
    }
    s.save("row.avsc", "{\"type\":\n\"int\",\n}");
    let error = s.refused("console-consumer t --stop-at-end --avsc row.avsc", "");
    assert!(error.contains("row.avsc: line 2") && error.contains("comma"), "{error}");
}
