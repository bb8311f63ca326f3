//! Schemas that nest as deeply as JSON may. Tests have two megabytes of stack, like the threads of a server.

use crate::record::Encoder;
use crate::value::MAX_DEPTH;
use crate::{Direction, Schema, SchemaType};

fn nested(open: &str, inner: &str, close: &str, depth: usize) -> String {
    open.repeat(depth) + inner + &close.repeat(depth)
}

fn check(kind: SchemaType, text: &str) {
    let schema = Schema::parse(kind, text, &[]).unwrap();
    assert_eq!(schema.text(), text);
    assert_eq!(schema.normalized().len(), text.len());
    assert_eq!(schema.faults(&schema, Direction::Backward), [""; 0]);
}

#[test]
fn nested_schemas_fit_on_the_stack() {
    check(
        SchemaType::Avro,
        &nested(r#"{"type":"array","items":"#, r#""int""#, "}", MAX_DEPTH),
    );
    check(SchemaType::Json, &nested(r#"{"items":"#, "true", "}", MAX_DEPTH));
    check(SchemaType::Json, &nested(r#"{"not":"#, "true", "}", MAX_DEPTH));
    check(SchemaType::Json, &nested(r#"{"oneOf":["#, "true", "]}", MAX_DEPTH / 2));
    check(
        SchemaType::Json,
        &nested(r#"{"properties":{"a":"#, "true", "}}", MAX_DEPTH / 2),
    );
}

#[test]
fn records_that_contain_each_other_are_limited() {
    let record = |number: usize, field: &str| {
        format!(r#"{{"type": "record", "name": "R{number}", "fields": [{{"name": "r", "type": {field}}}]}}"#)
    };
    let chain = |length: usize| {
        let mut records: Vec<_> = (0..length)
            .map(|number| record(number, &format!("\"R{}\"", number + 1)))
            .collect();
        records.push(record(length, "\"int\""));
        format!("[{}]", records.join(","))
    };
    let parse = |length| Schema::parse(SchemaType::Avro, &chain(length), &[]);
    let schema = parse(150).unwrap();
    assert_eq!(schema.faults(&schema, Direction::Backward), [""; 0]);
    assert!(parse(5000).is_err());
}

#[test]
fn records_are_checked_or_refused_at_any_depth() {
    let encode = |text: &str, record: &str| {
        let schema = Schema::parse(SchemaType::Json, text, &[]).unwrap();
        let encoder = Encoder::new(schema, None, None).unwrap().validating().unwrap();
        encoder.encode(record).map(drop).map_err(|e| e.0)
    };
    let deep = nested("[", "1", "]", MAX_DEPTH - 1);
    assert_eq!(encode(&nested(r#"{"items":"#, "true", "}", MAX_DEPTH), &deep), Ok(()));
    assert!(encode(&nested(r#"{"items":"#, "false", "}", MAX_DEPTH - 1), &deep).is_err());
    assert!(
        encode(
            r##"{"anyOf":[{"type":"array","items":{"$ref":"#"}},{"type":"null"}]}"##,
            &deep
        )
        .is_err()
    );
    assert_eq!(encode(r##"{"allOf":[{"$ref":"#"}]}"##, &deep), Ok(()));

    // Each level of the record goes through all references.
    let link = |n: usize| format!(r##""{n}":{{"allOf":[{{"$ref":"#/definitions/{}"}}]}},"##, n + 1);
    let links: String = (0..2000).map(link).collect();
    let chain = format!(r##"{{"$ref":"#/definitions/0","definitions":{{{links}"2000":{{"items":{{"$ref":"#"}}}}}}}}"##);
    assert_eq!(encode(&chain, &nested("[", "1", "]", 20)), Ok(()));
    assert!(encode(&chain, &deep).unwrap_err().contains("nested too deeply"));
}
