//! kt against `protoc`.

use std::path::Path;

use crate::protobuf::{Schema, Sources};
use crate::{Dependency, InvalidSchema};

/// What `protoc` 35.1 says of some files. Each line has the verdict, then `a.proto`, `b.proto` and `c.proto` with ` | `
/// between them. The first word of a file stands for its [`beginning`].
const VERDICTS: &str = include_str!("verdicts.txt");

fn beginning(word: &str) -> &'static str {
    match word {
        "2" => r#"syntax = "proto2";"#,
        "3" => r#"syntax = "proto3";"#,
        "23" => r#"edition = "2023";"#,
        "24" => r#"edition = "2024";"#,
        "O" => {
            r#"syntax = "proto2"; import "google/protobuf/descriptor.proto"; enum E { Z = 0; }
            message O {
              optional int32 a = 1; optional string b = 2; repeated O c = 3; repeated double d = 4; optional E e = 5;
              optional O one = 6; map<string, int32> m = 7; optional bool yes = 8; extensions 9;
            }
            extend O { optional int32 more = 9; }
            extend google.protobuf.FileOptions { optional O o = 5000; }"#
        }
        _ => "",
    }
}

fn load(line: &str) -> Result<Sources, InvalidSchema> {
    let file = |(name, text): (&str, &str)| {
        let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
        Dependency {
            name: name.to_owned(),
            text: format!("{}\n{rest}", beginning(word)),
        }
    };
    let files: Vec<_> = ["a.proto", "b.proto", "c.proto"]
        .into_iter()
        .zip(line.split(" | "))
        .map(file)
        .collect();
    Sources::load(Path::new("a.proto"), &[], &files, &|_| Ok(files[0].text.clone()))
}

fn check(line: &str) -> Result<(), String> {
    load(line).and_then(|sources| sources.check()).map_err(|e| e.0)
}

#[test]
fn files_get_the_verdict_of_protoc() {
    let differing: Vec<_> = VERDICTS
        .lines()
        .map(|line| (line, check(&line[8..])))
        .filter(|(line, checked)| line.starts_with("valid") != checked.is_ok())
        .collect();
    assert!(differing.is_empty(), "{differing:#?}");
}

#[test]
fn a_registry_reads_every_valid_file_alike() {
    for line in VERDICTS.lines().filter_map(|line| line.strip_prefix("valid   ")) {
        let sources = load(line).unwrap();
        let local = sources.schema().unwrap_or_else(|e| panic!("{line}: {e}"));
        let dependencies: Vec<_> = sources
            .references()
            .map(|source| Dependency {
                name: source.name().to_owned(),
                text: source.registry_text(),
            })
            .collect();
        let parse = |text: &str| Schema::parse(text, &dependencies).unwrap_or_else(|e| panic!("{line}: {e}"));
        let stored = parse(&sources.root().registry_text());
        assert_eq!(parse(&stored.text()).text(), stored.text(), "{line}");
        let types = |schema: &Schema| {
            let fields = schema
                .pool
                .messages
                .iter()
                .flat_map(|message| message.fields.iter().map(move |field| (message, field)));
            let mut all: Vec<_> = fields
                .map(|(message, f)| {
                    (
                        message.name.clone(),
                        f.number,
                        f.json_name.clone(),
                        f.is_group,
                        f.is_packed,
                        f.has_presence,
                    )
                })
                .collect();
            all.sort();
            all
        };
        assert_eq!(types(&stored), types(&local), "{line}");
        assert_eq!(types(&parse(&stored.formatted("serialized"))), types(&local), "{line}");
    }
}

#[test]
fn errors_say_where_and_why() {
    for (line, why) in [
        (
            "3 message A {\n  int32 a = 1\n}",
            "a.proto:4:1: expected ';' but found '}'",
        ),
        (
            "3 package p;\nmessage A {\n  int32 a = 1;\n  int32 b = 1;\n}",
            "a.proto:5: p.A.b: the number 1 is already used by a",
        ),
        (
            r#"3 import "b.proto"; | 3 enum E { A = 1; }"#,
            "b.proto:2: E: the first value of an open enum must be 0",
        ),
        (
            r#"3 import "b.proto"; message A { C c = 1; } | 3 import "c.proto"; | 3 message C {}"#,
            "a.proto:2: A.c: C is defined in c.proto, which is not imported",
        ),
        (
            r#"3 import "b.proto"; | 3 import "c.proto"; | 3 import "b.proto";"#,
            "c.proto: a file imports itself: b.proto -> c.proto -> b.proto",
        ),
    ] {
        assert_eq!(check(line).unwrap_err(), why);
    }
}

#[test]
fn records_need_no_declared_options() {
    let sources = load(r#"3 message A { int32 a = 1 [(gone).part = "x"]; }"#).unwrap();
    assert!(sources.check().is_err());
    assert_eq!(sources.schema().unwrap().from_json(&[0], r#"{"a":1}"#).unwrap(), [8, 1]);
    assert!(
        load("3 message A { int32 a = 1; int32 b = 1; }")
            .unwrap()
            .schema()
            .is_err()
    );
}

#[test]
fn a_file_that_is_not_imported_hides_no_type() {
    let files = r#"3 package p.q; import "b.proto"; message A { T t = 1; } | 3 package p; import "c.proto"; message T { int32 near = 1; } | 3 package p.q; message T { int32 far = 1; }"#;
    let schema = load(files).unwrap().schema().unwrap();
    assert_eq!(schema.from_json(&[0], r#"{"t":{"near":1}}"#).unwrap(), [10, 2, 8, 1]);
}

#[test]
fn nesting_is_limited() {
    let nested =
        |open: &str, depth: usize| format!("2 message A {{ {}{} }}", open.repeat(depth - 1), "}".repeat(depth - 1));
    for open in ["message A {", "optional group A = 1 {"] {
        assert_eq!(check(&nested(open, 31)), Ok(()));
        for depth in [32, 50_000] {
            assert!(
                check(&nested(open, depth))
                    .unwrap_err()
                    .contains("nested more than 31 levels")
            );
        }
    }
    for open in ["{ a ", "{ a: [", "{ a < b "] {
        let why = check(&format!("2 option (a) = {}", open.repeat(50_000))).unwrap_err();
        assert!(why.contains("nested more than 100 levels"), "{why}");
    }
    let link = |number: usize| Dependency {
        name: format!("{number}"),
        text: format!("import \"{}\";", number + 1),
    };
    let chain: Vec<_> = (0..1000).map(link).collect();
    let why = Sources::load(Path::new("a"), &[], &chain, &|_| Ok(chain[0].text.clone())).unwrap_err();
    assert!(why.0.contains("nested more than 100 files"), "{why}");
}

#[test]
fn no_part_of_a_file_panics() {
    for line in VERDICTS.lines().filter_map(|line| line.strip_prefix("valid   ")) {
        for (end, _) in line.char_indices() {
            if let Err(why) = super::parse(&line[end..]).and(super::parse(&line[line.find(' ').unwrap().min(end)..end]))
            {
                assert!(why.starts_with("1:"), "{why}");
            }
        }
    }
}
