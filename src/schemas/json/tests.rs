use super::{Schema, Validator};
use crate::record::Dialect;
use crate::value::read_exact;
use crate::{Dependency, Direction};

fn parse(text: &str) -> Schema {
    Schema::parse(text, &[]).unwrap_or_else(|e| panic!("{text}: {e}"))
}

#[test]
fn texts_keep_their_order() {
    let schema = parse(r#"{"type": "object", "maxProperties": 1, "const": [1e2, 1.0], "maxProperties": 2}"#);
    assert_eq!(
        schema.text(),
        r#"{"type":"object","maxProperties":2,"const":[1E+2,1.0]}"#
    );
    assert_eq!(
        schema.normalized(),
        r#"{"const":[1E+2,1.0],"maxProperties":2,"type":"object"}"#
    );
}

#[test]
fn wrong_keywords_are_refused() {
    for text in [
        r#""string""#,
        "[]",
        r#"{"type": "text"}"#,
        r#"{"type": 1}"#,
        r#"{"properties": {"a": 1}}"#,
        r#"{"required": "a"}"#,
        r#"{"maxLength": "1"}"#,
        r#"{"maxLength": 1.5}"#,
        r#"{"multipleOf": 0}"#,
        r#"{"pattern": "("}"#,
        r#"{"exclusiveMinimum": true}"#,
        r#"{"$schema": "http://json-schema.org/draft-04/schema#", "exclusiveMinimum": 1}"#,
        r##"{"$ref": "#/definitions/none"}"##,
        r#"{"$ref": "none.json"}"#,
    ] {
        assert!(Schema::parse(text, &[]).is_err(), "{text}");
    }
    // A definition that nothing refers to is not checked.
    parse(r#"{"definitions": {"a": {"type": "text"}}}"#);
}

#[test]
fn references_lead_to_dependencies() {
    let library = |name: &str, text: &str| {
        [Dependency {
            name: name.to_owned(),
            text: text.to_owned(),
        }]
    };
    for (name, library_text, text) in [
        ("egg.json", r#"{"type": "string"}"#, r#"{"$ref": "egg.json"}"#),
        (
            "egg.json",
            r#"{"$defs": {"a/b": {"type": "string"}}}"#,
            r#"{"$ref": "egg.json#/$defs/a~1b"}"#,
        ),
        (
            "egg.json",
            r#"{"type": "string"}"#,
            r#"{"$id": "http://farm.test/hen.json", "$ref": "egg.json"}"#,
        ),
        (
            "http://farm.test/egg.json",
            r#"{"type": "string"}"#,
            r#"{"$id": "http://farm.test/hen.json", "items": {"$ref": "egg.json"}}"#,
        ),
        (
            "any",
            r#"{"$id": "http://farm.test/egg.json"}"#,
            r#"{"$ref": "http://farm.test/egg.json#"}"#,
        ),
    ] {
        Schema::parse(text, &library(name, library_text)).unwrap_or_else(|e| panic!("{text}: {e}"));
    }
}

/// The types of the faults, and where they are.
fn faults(old: &str, new: &str) -> String {
    let faults = parse(new).faults(&parse(old), Direction::Backward);
    let short = faults.iter().map(|fault| {
        let kind = fault.split('"').nth(1).unwrap_or(fault);
        let path = fault.split('\'').nth(1).unwrap_or_default();
        format!("{kind} {path}")
    });
    short.collect::<Vec<_>>().join(", ")
}

#[test]
fn new_schemas_may_be_wider() {
    let closed = |properties: &str| format!(r#"{{"properties": {{{properties}}}, "additionalProperties": false}}"#);
    let (closed_a, closed_none) = (closed(r#""a": {"type": "string"}"#), closed(""));
    for (old, new) in [
        (r#"{"type": "integer"}"#, r#"{"type": "number"}"#),
        (r#"{"type": "string"}"#, "{}"),
        (r#"{"type": "string", "maxLength": 1}"#, r#"{"type": "string"}"#),
        (r#"{"type": "string", "enum": ["a"]}"#, r#"{"type": "string"}"#),
        (r#"{"enum": ["a"]}"#, r#"{"enum": ["b", "a"]}"#),
        (r#"{"type": "string"}"#, r#"{"type": ["null", "string"]}"#),
        (
            r#"{"oneOf": [{"type": "string"}]}"#,
            r#"{"oneOf": [{"type": "null"}, {"type": "string"}]}"#,
        ),
        (
            r#"{"oneOf": [{"type": "string"}, {"type": "null"}]}"#,
            r#"{"anyOf": [{"type": "null"}, {"type": "string"}]}"#,
        ),
        (r#"{"properties": {"a": {}}}"#, r#"{"type": "object"}"#),
        (&closed_none, &closed_a),
        (r#"{"not": {"type": "string"}}"#, r#"{"not": {"type": "string"}}"#),
        (r#"{"if": {"type": "string"}}"#, r#"{"if": {"type": "null"}}"#),
    ] {
        assert_eq!(faults(old, new), "", "{old} {new}");
        assert_eq!(faults(old, old), "", "{old}");
    }
}

#[test]
fn new_schemas_may_not_be_narrower() {
    for (old, new, expected) in [
        (r#"{"type": "number"}"#, r#"{"type": "integer"}"#, "TYPE_NARROWED #/"),
        (r#"{"type": "string"}"#, r#"{"type": "null"}"#, "TYPE_CHANGED #/"),
        (
            r#"{"maximum": 2}"#,
            r#"{"maximum": 1, "minimum": 0}"#,
            "MINIMUM_ADDED #/minimum, MAXIMUM_DECREASED #/maximum",
        ),
        (
            r#"{"items": {"pattern": "a"}}"#,
            r#"{"items": {"pattern": "b"}}"#,
            "PATTERN_CHANGED #/items/pattern",
        ),
        (
            r#"{"enum": [1, 2]}"#,
            r#"{"enum": [2, 3]}"#,
            "ENUM_ARRAY_CHANGED #/enum",
        ),
        (
            r#"{"oneOf": [{"type": "string"}, {"type": "null"}]}"#,
            r#"{"oneOf": [{"type": "string"}, {"type": "object"}]}"#,
            "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/",
        ),
        (
            r#"{"anyOf": [{"type": "string"}, {"type": "null"}, {"type": "object"}]}"#,
            r#"{"anyOf": [{"type": "string"}, {"type": "null"}]}"#,
            "SUM_TYPE_NARROWED #/",
        ),
        (
            r#"{"properties": {"a": {}}}"#,
            r#"{"properties": {"a": {}}, "additionalProperties": false}"#,
            "ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties",
        ),
        (
            r#"{"additionalProperties": {"type": "string"}}"#,
            r#"{"properties": {"a": {"type": "null"}}, "additionalProperties": {"type": "string"}}"#,
            "TYPE_CHANGED #/properties/a, PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a",
        ),
        (
            r#"{"items": [{}], "additionalItems": false}"#,
            r#"{"items": [], "additionalItems": false}"#,
            "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/0",
        ),
        (
            r#"{"type": "array"}"#,
            r#"{"type": "array", "uniqueItems": true}"#,
            "UNIQUE_ITEMS_ADDED #/uniqueItems",
        ),
    ] {
        assert_eq!(faults(old, new), expected, "{old} {new}");
    }
}

#[test]
fn recursive_schemas_are_compared() {
    let list_of = |kind: &str| format!(r##"{{"properties": {{"v": {{"type": "{kind}"}}, "next": {{"$ref": "#"}}}}}}"##);
    let expected = ["v", "next/properties/v", "next/properties/next/properties/v"];
    let found = faults(&list_of("null"), &list_of("string"));
    assert!(
        expected
            .iter()
            .all(|path| found.contains(&format!("TYPE_CHANGED #/properties/{path}"))),
        "{found}"
    );
    assert_eq!(found.split(", ").count(), 3);
    for endless in [
        r##"{"anyOf": [{"$ref": "#"}, {"type": "string"}]}"##,
        r##"{"$ref": "#"}"##,
    ] {
        assert_eq!(faults(endless, endless), "", "{endless}");
    }
}

const NINETEEN: &str = r#""$schema": "https://json-schema.org/draft/2019-09/schema""#;

fn check(schema: &Schema, record: &str, dialect: Dialect) -> Result<(), String> {
    let validator = Validator::new(schema, dialect).map_err(|e| e.0)?;
    validator.check(&read_exact(record).unwrap()).map_err(|e| e.0)
}

#[test]
fn schemas_of_all_drafts_check_records() {
    let bundled = r##"{"properties": {"to": {"$ref": "urn:address"}}, "$defs": {"zip": {"type": "integer"},
        "address": {"$id": "urn:address", "items": {"$ref": "#/$defs/zip"}, "$defs": {"zip": {"type": "string"}}}}}"##;
    let four = r#"{"$schema": "https://json-schema.org/draft-04/schema", "minimum": 1, "exclusiveMinimum": true, "required": []}"#;
    for (text, good, bad) in [
        (bundled, r#"{"to": ["a"]}"#, r#"{"to": [1]}"#),
        (four, "2", "1"),
        (
            &format!(r#"{{{NINETEEN}, "items": [{{"type": "number"}}], "additionalItems": false}}"#),
            "[1]",
            "[1, 2]",
        ),
        (
            r#"{"$schema": "http://json-schema.org/schema#", "exclusiveMinimum": 1}"#,
            "2",
            "1",
        ),
        (r#"{"prefixItems": [{"type": "null"}]}"#, "[null, 1]", "[1]"),
        (r#"{"items": [{"type": "null"}]}"#, "[null, 1]", "[1]"),
        (
            r#"{"minLength": 2.0, "maxLength": 9007199254740991}"#,
            r#""ab""#,
            r#""a""#,
        ),
        (
            r#"{"maximum": 9007199254740992}"#,
            "9007199254740992",
            "9007199254740993",
        ),
        (
            r#"{"pattern": "^[\\w-.]+\\@\\_\\p{Alpha}{2}\\Z"}"#,
            r#""a-.@_xy""#,
            r#""a,@_xy""#,
        ),
        (r#"{"pattern": "^{[^]*}[^]]$"}"#, r#""{a}b""#, r#""{a}]""#),
        (
            r#"{"patternProperties": {"^[.-\\d]\\é": {"const": {"id": "a b"}}}}"#,
            r#"{"-é": {"id": "a b"}}"#,
            r#"{"-é": 1}"#,
        ),
        (
            r##"{"$id": "my list", "items": {"$ref": "#/definitions/A<B>"}, "definitions": {"A<B>": {"type": "null"}}}"##,
            "[null]",
            "[1]",
        ),
        (r#"{"multipleOf": 0.01}"#, "19.99", "19.999"),
        (r#"{"type": "integer"}"#, "123456789012345678901234567890", "1.5"),
        (r#"{"type": "string", "format": "date"}"#, r#""soon""#, "1"),
    ] {
        assert_eq!(check(&parse(text), good, Dialect::Exact), Ok(()), "{text}");
        assert!(check(&parse(text), bad, Dialect::Exact).is_err(), "{text}");
    }
    assert!(check(&parse(r#"{"format": "date"}"#), r#""soon""#, Dialect::Confluent).is_err());
    let wrong = Schema::parse_lenient(r#"{"minimum": "1"}"#, &[]).unwrap();
    assert_eq!(
        check(&wrong, "1", Dialect::Exact).unwrap_err(),
        "minimum must be a number, not a string"
    );
    let error = check(&parse(bundled), r#"{"to": [1]}"#, Dialect::Exact).unwrap_err();
    assert_eq!(error, r#"/to/0: 1 is not of type "string""#);
}

#[test]
fn a_pointer_starts_at_the_nearest_id() {
    let schema = |inner: &str| {
        format!(
            r##"{{"items": {{"$id": "a/b.json", "items": {{"$ref": "#/definitions/x"}}, "definitions": {{{inner}}}}},
                "definitions": {{"x": {{"type": "null"}}}}}}"##
        )
    };
    let of = |kind: &str| format!(r#"{{"items": {{"items": {{"type": "{kind}"}}}}}}"#);
    assert_eq!(faults(&of("string"), &schema(r#""x": {"type": "string"}"#)), "");
    assert_eq!(faults(&of("null"), &schema("")), "", "or else at the file");
}

#[test]
fn references_lead_only_to_dependencies() {
    let dependency = |name: &str, text: &str| Dependency {
        name: name.to_owned(),
        text: text.to_owned(),
    };
    let dependencies = [
        dependency(
            "../b.json",
            r#"{"$schema": "http://json-schema.org/draft-04/schema#", "maximum": 1, "exclusiveMaximum": true}"#,
        ),
        dependency("b.json", r#"{"items": {"$ref": "../b.json"}}"#),
    ];
    for id in ["", r#""$id": "https://farm.test/x/a.json","#] {
        let schema = Schema::parse(&format!(r#"{{{id} "items": {{"$ref": "b.json"}}}}"#), &dependencies).unwrap();
        assert_eq!(check(&schema, "[[0]]", Dialect::Exact), Ok(()));
        assert!(check(&schema, "[[1]]", Dialect::Exact).is_err());
    }
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let remote = format!(r#"{{"$ref": "http://{}/a.json"}}"#, listener.local_addr().unwrap());
    let error = check(&Schema::parse_lenient(&remote, &[]).unwrap(), "1", Dialect::Exact).unwrap_err();
    assert!(
        error.contains("neither a reference in the registry nor a file"),
        "{error}"
    );
    assert!(listener.accept().is_err(), "nothing is fetched");
}
