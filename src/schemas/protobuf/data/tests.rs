use crate::protobuf::{Schema, Style};

const RECORDS: &str = r#"syntax = "proto3"; package p; import "google/protobuf/timestamp.proto";
    import "google/protobuf/duration.proto"; import "google/protobuf/struct.proto"; import "google/protobuf/wrappers.proto";
    import "google/protobuf/field_mask.proto"; import "google/protobuf/any.proto";
    message Other { message All {
      int32 some_int = 1; int64 long = 2; sint32 zig = 3; fixed64 fixed = 4; float single = 5; double wide = 6; bool yes = 7;
      string text = 8; bytes raw = 9; Size size = 10; repeated int32 many = 11; map<int32, All> by_id = 12;
      oneof pick { string left = 13; int32 right = 14; } optional int32 maybe = 15; All inside = 16;
      google.protobuf.Timestamp at = 20; google.protobuf.Duration took = 21; google.protobuf.Value any_json = 22;
      google.protobuf.Int64Value wrapped = 23; google.protobuf.FieldMask mask = 24; google.protobuf.Any any = 25;
    } }
    enum Size { SMALL = 0; LARGE = 1; }"#;

#[test]
fn records_become_json_and_back() {
    let schema = Schema::parse(RECORDS, &[]).unwrap();
    let message = schema.find_message("p.Other.All").unwrap();
    assert_eq!(message, [0, 0]);
    let style = Style {
        schema_names: true,
        defaults: false,
    };
    for json in [
        r#"{}"#,
        r#"{"some_int":-5,"long":"-9007199254740993","zig":-3,"fixed":"18446744073709551615","single":0.1,"wide":1.0E10}"#,
        r#"{"yes":true,"text":"\u003cü\"\n","raw":"//79AA==","size":"LARGE","many":[1,0,300],"right":0,"maybe":0}"#,
        r#"{"size":7,"by_id":{"5":{},"-1":{"left":""}},"inside":{"inside":{"some_int":1}}}"#,
        r#"{"single":"NaN","wide":"-Infinity"}"#,
        r#"{"at":"2024-02-29T23:59:59.500Z","took":"-1.000001s","wrapped":"0","mask":"someInt,inside.text"}"#,
        r#"{"at":"0001-01-01T00:00:00Z","any_json":{"a":[null,1.5,"x",true,{}]}}"#,
        r#"{"any_json":null,"any":{"@type":"type.googleapis.com/google.protobuf.Duration","value":"3s"}}"#,
        r#"{"any":{"@type":"x/p.Other.All","text":"y"}}"#,
    ] {
        let record = schema
            .from_json(&message, json)
            .unwrap_or_else(|e| panic!("{json}: {e}"));
        assert_eq!(schema.to_json(&message, &record, style).unwrap(), json);
    }
    let record = schema
        .from_json(&message, r#"{"someInt":"1e2","size":1,"raw":"_w","text":null}"#)
        .unwrap();
    let plain = Style {
        schema_names: false,
        defaults: false,
    };
    assert_eq!(
        schema.to_json(&message, &record, plain).unwrap(),
        r#"{"someInt":100,"raw":"/w==","size":"LARGE"}"#
    );
    assert_eq!(
        schema.to_json(&message, &[], Style::CONSOLE).unwrap(),
        r#"{"some_int":0,"long":"0","zig":0,"fixed":"0","single":0.0,"wide":0.0,"yes":false,"text":"","raw":"","size":"SMALL","many":[],"by_id":{}}"#
    );
}

#[test]
fn errors_name_the_field() {
    let schema = Schema::parse(RECORDS, &[]).unwrap();
    let message = schema.find_message("Other.All").unwrap();
    for (json, why) in [
        (r#"{"inside":{"nope":1}}"#, "inside.nope: p.Other.All has no such field"),
        (r#"{"many":[1,"x"]}"#, "many.1: expected int32 but found \"x\""),
        (
            r#"{"by_id":{"7":{"long":1.5}}}"#,
            "by_id.7.long: expected int64 but found 1.5",
        ),
        (
            r#"{"left":"","right":1}"#,
            "right: only one field of pick can be set, and left is already set",
        ),
        (
            r#"{"text":"a","text":{}}"#,
            "text: expected a string but found an object",
        ),
        (r#"{"someInt":1,"some_int":1}"#, "some_int: the field is given twice"),
        (
            r#"{"at":"2023-02-29T00:00:00Z"}"#,
            "at: expected a time like \"2006-01-02T15:04:05Z\" but found \"2023-02-29T00:00:00Z\"",
        ),
        ("[]", "expected an object but found a list"),
    ] {
        assert_eq!(schema.from_json(&message, json).unwrap_err().0, why);
    }
    let cut_off = schema.to_json(&message, &[0x82, 1, 3, 0x42, 5, b'x'], Style::CONSOLE);
    assert_eq!(
        cut_off.unwrap_err().0,
        "inside: the record ends in the middle of a field"
    );
}

#[test]
fn no_record_panics() {
    let schema = Schema::parse(RECORDS, &[]).unwrap();
    let message = schema.find_message("Other.All").unwrap();
    // Messages nested too deeply for any stack.
    let mut deep = Vec::new();
    for _ in 0..5_000 {
        let length = deep.len();
        deep.splice(
            0..0,
            [
                0x82,
                1,
                (length & 0x7f) as u8 | 0x80,
                (length >> 7 & 0x7f) as u8 | 0x80,
                (length >> 14) as u8,
            ],
        );
    }
    assert!(schema.to_json(&message, &deep, Style::CONSOLE).is_err());
    let record = schema
        .from_json(
            &message,
            r#"{"by_id":{"5":{"many":[1,2]}},"at":"2024-01-01T00:00:00Z","any_json":[1],"wide":2}"#,
        )
        .unwrap();
    for place in 0..record.len() {
        for byte in (0..=255).step_by(15) {
            let mut broken = record.clone();
            broken[place] = byte;
            let _ = schema.to_json(&message, &broken, Style::CONSOLE);
            let _ = schema.to_json(&message, &broken[..place], Style::CONSOLE);
        }
    }
}

#[test]
fn indexes_may_count_the_entries_of_maps() {
    let text = "syntax = \"proto3\"; message A { map<int32, B> all = 1; message B { int32 x = 1; } }";
    let schema = Schema::parse(text, &[]).unwrap();
    for indexes in [[0, 0], [0, 1]] {
        assert_eq!(schema.to_json(&indexes, &[8, 5], Style::CONSOLE).unwrap(), r#"{"x":5}"#);
    }
    assert!(schema.to_json(&[0, 2], &[8, 5], Style::CONSOLE).is_err());
}

fn hex(bytes: &[u8]) -> String {
    bytes
        .iter()
        .fold(String::new(), |text, byte| text + &format!("{byte:02x}"))
}

/// The bytes are those of protobuf for Python.
#[test]
fn editions_choose_the_encoding() {
    for (text, json, bytes) in [
        (
            "message A { int32 a = 1; repeated int32 b = 2; }",
            r#"{"a":0,"b":[1,2]}"#,
            "080012020102",
        ),
        (
            "option features = { field_presence: IMPLICIT repeated_field_encoding: EXPANDED };
             message A { int32 a = 1; repeated int32 b = 2; int32 c = 3 [features.field_presence = EXPLICIT]; }",
            r#"{"a":0,"b":[1,2],"c":0}"#,
            "100110021800",
        ),
        (
            "option features.message_encoding = DELIMITED; message A { B a = 1; map<int32, B> b = 2; } message B { int32 c = 1; }",
            r#"{"a":{"c":1},"b":{"7":{"c":2}}}"#,
            "0b08010c1206080712020802",
        ),
    ] {
        let schema = Schema::parse(&format!("edition = \"2023\"; {text}"), &[]).unwrap();
        let record = schema.from_json(&[0], json).unwrap();
        assert_eq!(hex(&record), bytes, "{text}");
        assert_eq!(schema.to_json(&[0], &record, Style::CONSOLE).unwrap(), json);
    }
    let text = "edition = '2024'; enum E { option features.enum_type = CLOSED; ONE = 1; }
                message A { E e = 1 [features.field_presence = LEGACY_REQUIRED]; }";
    let schema = Schema::parse(text, &[]).unwrap();
    assert_eq!(schema.from_json(&[0], "{}").unwrap_err().0, "e: the field is required");
    assert_eq!(
        schema.from_json(&[0], r#"{"e":2}"#).unwrap_err().0,
        "e: expected a value of E but found 2"
    );
}

#[test]
fn numbers_are_exact_or_refused() {
    let text = "syntax = 'proto3'; message A { float f = 1; double d = 2; uint64 u = 3; }";
    let schema = Schema::parse(text, &[]).unwrap();
    let bytes = |json| schema.from_json(&[0], json).ok().map(|record| hex(&record));
    for (json, expected) in [
        (r#"{"f":3.4028235E38}"#, Some("0dffff7f7f")),
        (r#"{"f":3.5E38}"#, None),
        (r#"{"f":-0.0}"#, Some("0d00000080")),
        (r#"{"d":1e400}"#, None),
        (r#"{"u":9007199254740993.0}"#, Some("188180808080808010")),
        (r#"{"u":1.8446744073709551615e19}"#, Some("18ffffffffffffffffff01")),
        (r#"{"u":1.0000000000000000001}"#, None),
        (r#"{"u":0.0e7}"#, Some("")),
        (r#"{"u":1e999999999}"#, None),
    ] {
        assert_eq!(bytes(json).as_deref(), expected, "{json}");
    }
}

#[test]
fn extensions_are_shown_and_unknown_fields_named() {
    let text = "package post; message Parcel { optional int32 id = 1; extensions 100 to 199; }
                extend Parcel { optional string note = 100; repeated int32 stamps = 101; }";
    let schema = Schema::parse(text, &[]).unwrap();
    let show = |record: &[u8]| schema.to_json(&[0], record, Style::CONSOLE).unwrap();
    let (record, json) = ([8, 1, 0xa2, 6, 1, b'x'], r#"{"id":1,"[post.note]":"x"}"#);
    assert_eq!((show(&record).as_str(), schema.take_warning()), (json, None));
    assert_eq!(schema.from_json(&[0], json).unwrap(), record);
    for is_first in [true, false] {
        // The first field has another encoding than in the schema.
        assert_eq!(show(&[10, 0, 56, 1]), "{}");
        let named = schema
            .take_warning()
            .map(|text| text.contains("field 1 of post.Parcel, field 7 of post.Parcel"));
        assert_eq!(named, is_first.then_some(true));
    }
}
