//! Records with schemas, written and read by `kt` under its own name and those of Confluent's tools, and `kt schema`.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::broker::Broker;
use crate::support::process::Process;
use crate::support::{Outcome, free_ports, kt};

const AVRO: &str = r#"{"type":"record","name":"Order","namespace":"shop","fields":[
    {"name":"id","type":"int"},{"name":"note","type":["null","string"],"default":null}]}"#;
const PROTO: &str = "syntax = \"proto3\";\npackage shop;\nmessage Other { string a = 1; }\n\
                     message Order { int32 id = 1; string note = 2; }\n";
const JSON: &str = r#"{"type":"object","title":"Order","properties":{"id":{"type":"integer"}}}"#;

pub(super) struct Setup {
    pub broker: Broker,
    pub registry: String,
    pub dir: tempfile::TempDir,
}

impl Setup {
    /// Starts a broker with a registry, and writes the schemas to files.
    pub fn new() -> Self {
        let port = free_ports(1)[0];
        let setup = Self {
            broker: Broker::with_args(&[&format!("--schema-registry={port}")]),
            registry: format!("http://127.0.0.1:{port}"),
            dir: tempfile::tempdir().expect("a temp dir"),
        };
        for (name, text) in [("order.avsc", AVRO), ("order.proto", PROTO), ("order.json", JSON)] {
            std::fs::write(setup.dir.path().join(name), text).expect("a file");
        }
        setup
    }

    pub fn run(&self, program: &Path, words: &[&str], stdin: &str) -> Outcome {
        let mut command = Command::new(program);
        command
            .args(words)
            .current_dir(self.dir.path())
            .env("KT_CONFIG", self.dir.path().join("none"))
            .env("KT_BOOTSTRAP_SERVER", self.broker.bootstrap())
            .env("SCHEMA_REGISTRY_URL", &self.registry);
        Process::start(&mut command, stdin.as_bytes()).wait(Duration::from_secs(60))
    }

    /// Runs `kt`, which must succeed.
    pub fn kt(&self, line: &str, stdin: &str) -> String {
        let words: Vec<&str> = line.split(' ').collect();
        let done = self.run(kt(), &words, stdin);
        assert_eq!(done.exit, 0, "{line}: {}{}", done.out(), done.err());
        done.out()
    }

    /// Runs one of Confluent's tools, which must succeed.
    pub fn confluent(&self, name: &str, words: &[&str], stdin: &str) -> String {
        let link = self.dir.path().join(name);
        if !link.exists() {
            symlink(kt(), &link).expect("a link");
        }
        let registry = format!("schema.registry.url={}", self.registry);
        let all = [
            &["--bootstrap-server", self.broker.bootstrap(), "--property", &registry],
            words,
        ]
        .concat();
        let done = self.run(&link, &all, stdin);
        assert_eq!(done.exit, 0, "{name} {words:?}: {}{}", done.out(), done.err());
        done.out()
    }
}

fn lines(text: &str) -> Vec<Value> {
    let read = |line| serde_json::from_str(line).unwrap_or_else(|e| panic!("{line}: {e}"));
    text.lines().map(read).collect()
}

#[test]
fn records_of_every_format_are_written_and_read() {
    let s = Setup::new();
    for (topic, file, format) in [
        ("a", "--avsc order.avsc", "avro"),
        ("p", "--proto order.proto --message Order", "protobuf"),
        ("j", "--json-schema order.json", "json-schema"),
    ] {
        s.kt(&format!("topics create {topic}"), "");
        let note = if topic == "a" { r#","note":{"string":"x"}"# } else { "" };
        s.kt(
            &format!("console-producer {topic} {file}"),
            &format!("{{\"id\":1{note}}}\n"),
        );
        let read = format!("console-consumer {topic} --stop-at-end --value-format");
        let found = lines(&s.kt(&format!("{read} {format} -o jsonl"), ""));
        assert_eq!(found[0]["value"]["id"], json!(1), "{found:?}");
        let id = &found[0]["value_schema_id"];
        assert!(id.as_u64() > Some(0), "{found:?}");

        // The records of one topic can be copied, with the latest schema.
        let copy = s.kt(&format!("{read} auto -o jsonl"), "");
        let message = if format == "protobuf" { " --message Order" } else { "" };
        let write = format!("console-producer {topic} --value-format {format}{message} --input-format jsonl");
        s.kt(&write, &copy);
        let found = lines(&s.kt(&format!("{read} auto -o jsonl --filter value~\"id\":1"), ""));
        assert_eq!(found.len(), 2, "{found:?}");
        let copied = (&found[1]["value"], &found[1]["value_schema_id"]);
        assert_eq!(copied, (&found[0]["value"], id));
    }
}

#[test]
fn auto_shows_other_records_as_they_are() {
    let s = Setup::new();
    s.kt("topics create mixed", "");
    s.kt("console-producer mixed", "plain\n");
    s.kt(
        "console-producer mixed --input-format jsonl",
        r#"{"value_base64":"AAAAAAk="}"#,
    );
    s.kt("console-producer mixed --avsc order.avsc", r#"{"id":7,"note":null}"#);
    let shown = s.kt("console-consumer mixed --stop-at-end --value-format auto -f %s|", "");
    assert_eq!(shown, "plain|\0\0\0\0\t|{\"id\":7,\"note\":null}|");
    let words = ["console-consumer", "mixed", "--stop-at-end", "--value-format", "avro"];
    let refused = s.run(kt(), &words, "");
    assert_eq!(refused.exit, 1);
    assert!(refused.err().contains("offset 0 of mixed-0"), "{}", refused.err());
}

#[test]
fn a_file_is_enough_to_read_records() {
    let s = Setup::new();
    s.kt("topics create a", "");
    s.kt("console-producer a --avsc order.avsc", r#"{"id":7,"note":null}"#);
    let log = s.broker.data_dir().join("a-0/00000000000000000000.log");
    let dump = format!("dump-log --avsc order.avsc -o jsonl {}", log.display());
    assert_eq!(lines(&s.kt(&dump, ""))[0]["value"], json!({"id": 7, "note": null}));
    let without = ["--schema-registry", "http://127.0.0.1:1", "--avsc", "order.avsc"];
    let words = [&["console-consumer", "a", "--stop-at-end"], &without[..]].concat();
    let shown = s.run(kt(), &words, "");
    assert_eq!(shown.out(), "{\"id\":7,\"note\":null}\n", "{}", shown.err());
}

#[test]
fn confluents_tools_work_by_their_names() {
    let s = Setup::new();
    s.kt("topics create a", "");
    let written = s.confluent(
        "kafka-avro-console-producer",
        &[
            "--topic",
            "a",
            "--property",
            &format!("value.schema={AVRO}"),
            "--property",
            "parse.key=true",
            "--property",
            r#"key.schema={"type":"string"}"#,
        ],
        "\"k\"\t{\"id\":1,\"note\":{\"string\":\"x\"}}\n",
    );
    assert_eq!(written, "", "no warning about --property");
    let read = [
        "--topic",
        "a",
        "--from-beginning",
        "--max-messages",
        "1",
        "--property",
        "print.key=true",
    ];
    let shown = s.confluent("kafka-avro-console-consumer", &read, "");
    assert_eq!(shown, "\"k\"\t{\"id\":1,\"note\":{\"string\":\"x\"}}\n");
    let ids = [&read[..], &["--property", "print.schema.ids=true"]].concat();
    let shown = s.confluent("kafka-avro-console-consumer", &ids, "");
    let id = |subject: &str| lines(&s.kt(&format!("schema get {subject} -o jsonl"), ""))[0]["id"].clone();
    let expected = format!(
        "\"k\"\t{}\t{{\"id\":1,\"note\":{{\"string\":\"x\"}}}}\t{}\n",
        id("a-key"),
        id("a-value")
    );
    assert_eq!(shown, expected);

    for (name, schema, record) in [
        ("protobuf", PROTO, r#"{"a":"b"}"#),
        ("json-schema", JSON, r#"{"id":1}"#),
    ] {
        s.kt(&format!("topics create {name}"), "");
        let schema = format!("value.schema={schema}");
        let words = ["--topic", name, "--property", &schema];
        s.confluent(
            &format!("kafka-{name}-console-producer"),
            &words,
            &format!("{record}\n"),
        );
        let words = ["--topic", name, "--from-beginning", "--max-messages", "1"];
        let shown = s.confluent(&format!("kafka-{name}-console-consumer"), &words, "");
        assert_eq!(shown, format!("{record}\n"));
    }
}

#[test]
fn producers_choose_subjects_and_versions() {
    let s = Setup::new();
    s.kt("topics create t --partitions 1", "");
    let write = |properties: &[&str]| {
        let words = properties.iter().flat_map(|p| ["--reader-property", p]);
        let words: Vec<&str> = ["--topic", "t"].into_iter().chain(words).collect();
        s.confluent("kafka-avro-console-producer", &words, "{\"id\":1,\"note\":null}\n");
    };
    let subjects = || -> Vec<Value> {
        let found = lines(&s.kt("schema list -o jsonl", ""));
        found.iter().map(|found| found["subject"].clone()).collect()
    };
    let file = "value.schema.file=order.avsc";
    write(&[file, "value.subject.name.strategy=RecordNameStrategy"]);
    assert_eq!(subjects(), ["shop.Order"]);
    let strategy = "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";
    write(&[file, &format!("value.subject.name.strategy={strategy}")]);
    assert_eq!(subjects(), ["shop.Order", "t-shop.Order"]);
    write(&["value.schema.id=1"]);
    let schema = format!("value.schema={AVRO}");
    let unknown = [
        "--topic",
        "t",
        "--reader-property",
        &schema,
        "--reader-property",
        "auto.register=false",
    ];
    let server = ["--bootstrap-server", s.broker.bootstrap()];
    let tool = s.dir.path().join("kafka-avro-console-producer");
    let refused = s.run(&tool, &[&server[..], &unknown].concat(), "{}\n");
    assert_eq!(refused.exit, 1);
    assert!(refused.err().contains("'t-value' not found"), "{}", refused.err());
    assert_eq!(subjects().len(), 2, "nothing was registered");
}

#[test]
fn protobuf_schemas_may_import_others() {
    let s = Setup::new();
    let main = "syntax = \"proto3\"; import \"order.proto\"; message Box { shop.Order order = 1; }";
    std::fs::write(s.dir.path().join("box.proto"), main).expect("a file");
    s.kt("topics create p", "");
    s.kt("schema register order order.proto", "");
    s.kt("schema register p-value box.proto --reference order.proto=order:1", "");
    let record = r#"{"order":{"id":1,"note":"x"}}"#;
    s.kt("console-producer p --value-format protobuf", record);
    assert_eq!(
        s.kt("console-consumer p --stop-at-end --value-format auto", ""),
        format!("{record}\n")
    );
    assert_eq!(
        s.kt("console-consumer p --stop-at-end --proto box.proto", ""),
        format!("{record}\n")
    );
}

#[test]
fn records_outlive_the_subjects_that_their_schema_refers_to() {
    let s = Setup::new();
    let pair = r#"{"type":"object","properties":{"a":{"$ref":"a.json"},"b":{"$ref":"b.json"}}}"#;
    std::fs::write(s.dir.path().join("pair.json"), pair).expect("a file");
    s.kt("topics create j", "");
    s.kt("schema register order order.json", "");
    // One version may have several names.
    let references = "--reference a.json=order:1 --reference b.json=order:1";
    s.kt(&format!("schema register j-value pair.json {references}"), "");
    let record = r#"{"a":{"id":1},"b":{"id":2}}"#;
    s.kt("console-producer j --value-format json-schema", record);
    s.kt("schema delete j-value", "");
    s.kt("schema delete order", "");
    assert_eq!(
        s.kt("console-consumer j --stop-at-end --value-format json-schema", ""),
        format!("{record}\n")
    );
}

#[test]
fn schemas_are_managed_in_a_registry() {
    let s = Setup::new();
    let id = s.kt("schema register orders-value order.avsc", "");
    assert_eq!(s.kt("schema register orders-value order.avsc", ""), id);
    let found = lines(&s.kt("schema list -o jsonl", ""));
    assert_eq!(found[0]["subject"], json!("orders-value"));
    assert_eq!(found[0]["id"].to_string(), id.trim());
    let text = s.kt("schema get orders-value", "");
    assert_eq!(text, s.kt(&format!("schema get --id {}", id.trim()), ""));
    assert!(text.starts_with(r#"{"type":"record","name":"Order""#), "{text}");

    assert_eq!(s.kt("schema config orders-value --set full", ""), "FULL\n");
    assert_eq!(s.kt("schema config orders-value", ""), "FULL\n");
    assert_eq!(s.kt("schema config orders-value --unset", ""), "BACKWARD\n");
    assert_eq!(s.kt("schema mode", ""), "READWRITE\n");
    assert_eq!(lines(&s.kt("schema contexts -o jsonl", "")), [json!({"context": "."})]);

    std::fs::write(s.dir.path().join("other.avsc"), AVRO.replace("\"id\"", "\"number\"")).expect("a file");
    let refused = s.run(
        kt(),
        &["schema", "check", "other.avsc", "--subject", "orders-value"],
        "",
    );
    assert_eq!(refused.exit, 1);
    assert!(
        refused.out().starts_with("orders-value version 1: "),
        "{}",
        refused.out()
    );
    assert_eq!(s.kt("schema check order.avsc --subject orders-value", ""), "");

    let gone = lines(&s.kt("schema delete orders-value -o jsonl", ""));
    assert_eq!(gone, [json!({"subject": "orders-value", "version": 1})]);
    let missing = s.run(kt(), &["schema", "get", "orders-value"], "");
    assert!(missing.err().contains(&s.registry), "{}", missing.err());
}

#[test]
fn schemas_are_checked_without_a_registry() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let with = |fields: &str| format!(r#"{{"type":"record","name":"A","fields":[{fields}]}}"#);
    let (a, b) = (
        r#"{"name":"a","type":"int"}"#,
        r#"{"name":"b","type":"int","default":0}"#,
    );
    for (name, fields) in [("1", a.to_owned()), ("2", format!("{a},{b}")), ("3", b.to_owned())] {
        std::fs::write(dir.path().join(name).with_extension("avsc"), with(&fields)).expect("a file");
    }
    let check = |line: &str| {
        let mut command = Command::new(kt());
        command
            .args(["schema", "check"])
            .args(line.split(' '))
            .current_dir(dir.path());
        let done = Process::start(&mut command, b"").wait(Duration::from_secs(60));
        (done.exit, done.out())
    };
    assert_eq!(
        check("2.avsc --against 1.avsc --level FULL_TRANSITIVE"),
        (0, String::new())
    );
    let (exit, found) = check("3.avsc --against 1.avsc 2.avsc --level FULL_TRANSITIVE");
    assert_eq!(
        (exit, found.lines().count()),
        (1, 2),
        "a reader of each old schema misses 'a': {found}"
    );
    assert!(found.starts_with("1.avsc: ") && found.contains("'a'"), "{found}");
    assert_eq!(check("3.avsc --against 1.avsc 2.avsc").0, 0, "new readers need no 'a'");
}

impl Setup {
    /// Writes `shop/cart.proto`, which imports two files from `lib`, as an editor on Windows saves them.
    fn write_cart(&self, cents: &str) {
        let money = format!("import 'unit.proto';\nmessage Money {{ {cents} cents = 010; Unit unit = 1; }}");
        for (name, text) in [
            (
                "shop/cart.proto",
                "import 'common/money.proto';\nmessage Cart { Money total = 1; }",
            ),
            ("lib/common/money.proto", &money),
            ("lib/unit.proto", "enum Unit { EUR = 0; }"),
        ] {
            let path = self.dir.path().join(name);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
            std::fs::write(path, format!("\u{feff}edition = '2023';\n{text}").replace('\n', "\r\n")).expect("a file");
        }
    }
}

#[test]
fn imported_files_become_references() {
    let setup = Setup::new();
    setup.write_cart("int32");
    let check = [
        "schema",
        "check",
        "shop/cart.proto",
        "--subject",
        "carts-value",
        "-I",
        "lib",
    ];
    assert_eq!(setup.run(kt(), &check, "").exit, 0);
    assert!(
        !setup.kt("schema list", "").contains("money"),
        "a check registers nothing"
    );

    let json = "{\"total\":{\"cents\":3}}\n";
    setup.kt(
        "console-producer --topic carts --proto shop/cart.proto --proto-path lib",
        json,
    );
    let read = "console-consumer --topic carts --from-beginning --max-messages 1";
    assert_eq!(setup.kt(&format!("{read} --value-format protobuf"), ""), json);
    assert_eq!(
        setup.kt(&format!("{read} --proto shop/cart.proto --proto-path lib"), ""),
        json
    );
    assert!(setup.kt("schema get common/money.proto", "").contains("cents = 8;"));
    assert_eq!(
        setup.kt("schema register carts-value shop/cart.proto --proto-path lib", ""),
        "3\n"
    );
    assert_eq!(setup.run(kt(), &check, "").exit, 0);

    setup.write_cart("string");
    let changed = setup.run(kt(), &check, "");
    assert_eq!(
        (changed.exit, changed.out().contains("'#/Money/8'")),
        (1, true),
        "{}",
        changed.err()
    );
    let missing = setup.run(kt(), &check[..5], "");
    assert_eq!((missing.exit, missing.err().contains("--proto-path")), (1, true));
}

#[test]
fn what_protoc_refuses_fails_a_check_but_can_be_registered() {
    let setup = Setup::new();
    let text = PROTO.replace("note = 2", "note = 1");
    std::fs::write(setup.dir.path().join("twice.proto"), text).expect("a file");
    let why = "twice.proto:4: shop.Order.note: the number 1 is already used by id";
    for (words, exit) in [
        (&["schema", "check", "twice.proto", "--against", "order.proto"][..], 1),
        (&["schema", "check", "twice.proto", "--subject", "s"], 1),
        (&["schema", "register", "s", "twice.proto"], 0),
    ] {
        let done = setup.run(kt(), words, "");
        assert_eq!((done.exit, done.err().contains(why)), (exit, true), "{}", done.err());
    }
}

#[test]
fn unknown_fields_are_named() {
    let setup = Setup::new();
    setup.kt("console-producer --topic raw", "\u{8}\u{5}\u{38}\u{1}\n");
    let read = "console-consumer --topic raw --from-beginning --max-messages 1 --proto order.proto --message Order";
    let done = setup.run(kt(), &read.split(' ').collect::<Vec<_>>(), "");
    assert_eq!(done.out(), "{\"id\":5,\"note\":\"\"}\n");
    assert!(done.err().contains("field 7 of shop.Order"), "{}", done.err());
}
