use crate::protobuf::Schema;
use crate::{Dependency, Direction};

fn parse(text: &str) -> Schema {
    Schema::parse(text, &[]).unwrap_or_else(|e| panic!("{text}: {e}"))
}

/// The types of the faults, first of the new schema reading the old one's records, then the other way around.
fn faults(old: &str, new: &str) -> [Vec<String>; 2] {
    let (old, new) = (
        parse(&format!("syntax = \"proto2\"; {old}")),
        parse(&format!("syntax = \"proto2\"; {new}")),
    );
    let kinds = |faults: Vec<String>| faults.iter().map(|f| f.split('"').nth(1).unwrap().to_owned()).collect();
    [
        kinds(new.faults(&old, Direction::Backward)),
        kinds(old.faults(&new, Direction::Forward)),
    ]
}

#[test]
fn compatibility_depends_on_the_wire_format() {
    let inside =
        |fields: &str| format!("message A {{ {fields} }} message B {{}} message C {{}} enum E {{ NONE = 0; }}");
    for (old, new, backward, forward) in [
        (
            "optional int32 x = 1;",
            "optional uint64 renamed = 1; optional E other = 2;",
            &[][..],
            &[][..],
        ),
        (
            "required int32 x = 1;",
            "optional int32 x = 1;",
            &["FIELD_NUMERIC_LABEL_CHANGED"],
            &["FIELD_NUMERIC_LABEL_CHANGED"],
        ),
        ("optional string x = 1;", "repeated string x = 1;", &[], &[]),
        (
            "map<int32, int32> x = 1;",
            "repeated XEntry x = 1; message XEntry { option map_entry = true; optional int32 key = 1; optional int32 value = 2; }",
            &[],
            &[],
        ),
        (
            "oneof o { B x = 1; } optional B y = 2;",
            "oneof o { B x = 1; B y = 2; }",
            &["FIELD_MOVED_TO_EXISTING_ONEOF"],
            &[],
        ),
        ("optional E x = 1;", "optional bool x = 1;", &[], &[]),
        ("optional bytes x = 1;", "optional string x = 1;", &[], &[]),
        (
            "optional int32 x = 1;",
            "optional sint32 x = 1;",
            &["FIELD_SCALAR_KIND_CHANGED"],
            &["FIELD_SCALAR_KIND_CHANGED"],
        ),
        (
            "optional B x = 1;",
            "optional C x = 1;",
            &["FIELD_NAMED_TYPE_CHANGED"],
            &["FIELD_NAMED_TYPE_CHANGED"],
        ),
        (
            "optional B x = 1;",
            "optional bytes x = 1;",
            &["FIELD_KIND_CHANGED"],
            &["FIELD_KIND_CHANGED"],
        ),
        (
            "map<int32, B> x = 1;",
            "map<int32, C> x = 1;",
            &["FIELD_NAMED_TYPE_CHANGED"],
            &["FIELD_NAMED_TYPE_CHANGED"],
        ),
        (
            "",
            "required B x = 1;",
            &["REQUIRED_FIELD_ADDED"],
            &["REQUIRED_FIELD_REMOVED"],
        ),
        ("", "message In {}", &[], &["MESSAGE_REMOVED"]),
        (
            "oneof o { B x = 1; }",
            "oneof o { B x = 1; B y = 2; }",
            &[],
            &["ONEOF_FIELD_REMOVED"],
        ),
        (
            "optional B x = 1; optional B y = 2;",
            "oneof o { B x = 1; B y = 2; }",
            &["MULTIPLE_FIELDS_MOVED_TO_ONEOF"],
            &[],
        ),
        ("optional B x = 1;", "oneof o { B x = 1; }", &[], &[]),
    ] {
        let found = faults(&inside(old), &inside(new));
        assert_eq!(found, [backward, forward], "{old} -> {new}");
    }
    assert_eq!(
        faults("package a; message A {}", "package b; message A {}")[0],
        ["PACKAGE_CHANGED"]
    );
}

#[test]
fn faults_have_a_path() {
    let old = parse("message A { message B { optional int32 x = 3; } }");
    let new = parse("message A { message B { optional float x = 3; } }");
    let fault = |reader, writer| {
        format!(
            "{{errorType:\"FIELD_SCALAR_KIND_CHANGED\", description:\"The kind of a SCALAR field at path '#/A/B/3' in the \
             {reader} schema does not match its kind in the {writer} schema\"}}"
        )
    };
    assert_eq!(new.faults(&old, Direction::Backward), [fault("new", "old")]);
    assert_eq!(old.faults(&new, Direction::Forward), [fault("old", "new")]);
}

#[test]
fn imported_messages_are_compared_as_well() {
    let with = |kind: &str| {
        let text = format!("message Part {{ optional {kind} size = 1; optional Part next = 2; }}");
        let part = Dependency {
            name: "part.proto".to_owned(),
            text,
        };
        Schema::parse("import \"part.proto\"; message A { optional Part part = 7; }", &[part]).unwrap()
    };
    assert!(with("int32").faults(&with("int64"), Direction::Backward).is_empty());
    let faults = with("int32").faults(&with("string"), Direction::Backward);
    assert_eq!(faults.len(), 2);
    assert!(faults[0].contains("SCALAR field at path '#/Part/1'"), "{faults:?}");
    assert!(faults[1].contains("MESSAGE field at path '#/A/7'"), "{faults:?}");
}
