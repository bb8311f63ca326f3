//! The registry's observed behavior, with schemas of our own.

use super::{Schema, is_descriptor};
use crate::Dependency;

fn parse(text: &str) -> Schema {
    Schema::parse(text, &[]).unwrap_or_else(|e| panic!("{text}: {e}"))
}

#[test]
fn the_text_is_reformatted() {
    let schema = parse(
        r#"// A comment
        syntax = 'proto3'; package shop; import 'google/protobuf/any.proto'; option java_package = "org.shop";
        service Till { rpc Pay (stream Order) returns (Order) { option deprecated = true; } rpc Void (Order) returns (Order); }
        enum Size { SMALL = 0; LARGE = 0x10; }
        message Order {
          reserved 9, 20 to max; reserved "old"; option deprecated = true;
          message Line { enum Kind { NONE = 0; } Kind kind = 1; }
          oneof payment { string card = 2; int32 cash = 3; } /* another */
          map < string, Line > lines = 1 [json_name = "l", deprecated = true]; google.protobuf.Any any = 4 [packed = false];
        }"#,
    );
    let expected = r#"syntax = "proto3";
package shop;

import "google/protobuf/any.proto";

option java_package = "org.shop";

message Order {
  reserved 9, 20 to max;
  reserved "old";

  option deprecated = true;

  map<string, Line> lines = 1 [
    deprecated = true,
    json_name = "l"
  ];
  google.protobuf.Any any = 4 [packed = false];

  oneof payment {
    string card = 2;
    int32 cash = 3;
  }

  message Line {
    Kind kind = 1;
  
    enum Kind {
      NONE = 0;
    }
  }
}
enum Size {
  SMALL = 0;
  LARGE = 16;
}

service Till {
  rpc Pay (stream Order) returns (Order) {
    option deprecated = true;
  };
  rpc Void (Order) returns (Order);
}
"#;
    assert_eq!(schema.text(), expected);
    assert_eq!(parse(expected).text(), expected);
}

#[test]
fn some_schemas_are_refused() {
    for (text, why) in [
        (
            "enum",
            "Could not parse Protobuf - Syntax error in :1:5: unexpected end of file",
        ),
        (
            "message A {}\nmessage A {}",
            "Could not parse Protobuf - A (:2:1) is already defined at :1:1",
        ),
        (
            "message A { int32 x = 1; }",
            "Could not parse Protobuf - Syntax error in :1:13: unexpected label: int32",
        ),
        ("message A { optional Gone x = 1; }", "Could not resolve type: Gone"),
        (
            "message A { optional google.protobuf.Any x = 1; }",
            "Could not resolve type: google.protobuf.Any",
        ),
    ] {
        assert_eq!(Schema::parse(text, &[]).unwrap_err().0, why);
    }
    // Neither field numbers nor unknown options are checked.
    parse("syntax = \"proto3\"; message A { int32 x = 0; string y = 0 [(other.option).part = { a: [1] }]; }");
}

#[test]
fn nothing_exhausts_the_stack() {
    for (start, open) in [
        ("", "message A {"),
        ("syntax = \"proto3\"; message A { ", "map<int32, "),
        ("option a = ", "["),
        ("option a = ", "{ b: "),
        ("package ", "a."),
    ] {
        let text = format!("{start}{}a; message A {{}}", open.repeat(50_000));
        assert!(Schema::parse(&text, &[]).is_err(), "{start}{open}");
    }
}

#[test]
fn types_come_from_all_dependencies() {
    let dependencies = [
        Dependency {
            name: "c.proto".to_owned(),
            text: "package x; message C { message In {} }".to_owned(),
        },
        Dependency {
            name: "b.proto".to_owned(),
            text: "import \"c.proto\"; enum B { NONE = 0; }".to_owned(),
        },
    ];
    let text = r#"syntax = "proto3"; package x.y; import "b.proto"; message A { C c = 1; x.C.In in = 2; B b = 3; }"#;
    let schema = Schema::parse(text, &dependencies).unwrap();
    assert!(
        schema
            .normalized()
            .contains(".x.C c = 1;\n  .x.C.In in = 2;\n  .B b = 3;"),
        "{}",
        schema.normalized()
    );
}

#[test]
fn schemas_that_differ_in_order_are_the_same_normalized() {
    let one = r#"syntax = "proto3"; package p; import "google/protobuf/empty.proto"; import "google/protobuf/any.proto";
        option b = 1; option a = 2; message M { reserved 8, 9; M m = 2; google.protobuf.Any x = 1; } enum E { B = 1; A = 0; }"#;
    let other = r#"syntax = "proto3"; package p; import "google/protobuf/any.proto"; import "google/protobuf/empty.proto";
        option a = 2; option b = 1; message M { .google.protobuf.Any x = 1; p.M m = 2; reserved 8; reserved 9; }
        enum E { A = 0; B = 1; }"#;
    assert_eq!(parse(one).normalized(), parse(other).normalized());
    assert_ne!(parse(one).text(), parse(other).text());
}

#[test]
fn extensions_can_be_ignored() {
    let text = r#"syntax = "proto2"; import "google/protobuf/descriptor.proto";
        extend google.protobuf.FieldOptions { optional string hint = 50001; }
        message A { optional int32 x = 1 [(hint) = "y", deprecated = true]; extend A { optional int32 z = 100; } }"#;
    let expected = "syntax = \"proto2\";\n\nimport \"google/protobuf/descriptor.proto\";\n\n\
                    message A {\n  optional int32 x = 1 [deprecated = true];\n}\n";
    assert_eq!(parse(text).formatted("ignore_extensions"), expected);
    assert_eq!(parse(text).formatted("other"), parse(text).text());
}

#[test]
fn descriptors_are_read_as_they_are_written() {
    let text = r#"syntax = "proto3"; package p; option java_multiple_files = true;
        message M {
          reserved 100 to max; reserved "old";
          map<string, .p.M> all = 1; optional int32 maybe = 2; repeated .p.E es = 3 [packed = false];
          oneof o { string s = 4 [json_name = "other"]; .p.M.In in = 5; }
          message In { double d = 1; }
        }
        enum E { option allow_alias = true; A = 0; B = 0; }
        service S { rpc R (.p.M) returns (stream .p.M); }"#;
    let descriptor = parse(text).formatted("serialized");
    assert!(is_descriptor(&descriptor) && !is_descriptor(text) && !is_descriptor("message"));
    assert_eq!(parse(&descriptor).text(), parse(text).text());
    // The bytes that the registry returns.
    let small = parse("syntax = \"proto3\"; message A { int32 x = 1; }").formatted("serialized");
    assert_eq!(small, "CgdkZWZhdWx0IgwKAUESBwoBeBgBKAViBnByb3RvMw==");
}

#[test]
fn files_import_others() {
    let directory = std::env::temp_dir().join(format!("kt-protobuf-{}", std::process::id()));
    std::fs::create_dir_all(directory.join("shop/parts")).unwrap();
    let write = |name: &str, text: &str| std::fs::write(directory.join(name), text).unwrap();
    write(
        "shop/order.proto",
        "import \"shop/parts/line.proto\"; message Order { optional Line line = 1; }",
    );
    write(
        "shop/parts/line.proto",
        "message Line { optional int32 a = 1; /* one */ optional int32 b = 2; }",
    );
    let read = || Schema::read(&directory.join("shop/order.proto"), &[]);
    let schema = read().unwrap();
    assert_eq!(schema.from_json(&[0], r#"{"line":{"b":3}}"#).unwrap(), [10, 2, 16, 3]);
    write("shop/parts/line.proto", "import \"gone.proto\"; message Line {}");
    let error = read().unwrap_err().0;
    assert!(
        error.contains("line.proto imports gone.proto, which is in none of its directories"),
        "{error}"
    );
    std::fs::remove_dir_all(&directory).unwrap();
}
