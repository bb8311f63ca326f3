//! Records for seeded random schemas, read by other libraries.

use kt_schemas::SchemaType;
use prost_reflect::{DescriptorPool, DynamicMessage};
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Map, Value, json};

use super::{model, options};
use crate::{Generator, Model, Options, Random};

const NAMES: [&str; 9] = [
    "id",
    "email",
    "created_at",
    "price",
    "birthday",
    "uuid",
    "age",
    "x",
    "y",
];

fn names(random: &mut Random) -> Vec<&'static str> {
    NAMES.into_iter().filter(|_| random.random_bool(0.4)).collect()
}

fn records(kind: SchemaType, schema: &str, seed: u64) -> Vec<Vec<u8>> {
    // With a count of 0, nothing is checked beforehand.
    let generator = Generator::new(
        Model::Text,
        model(kind, schema),
        Options {
            seed,
            keys: Some(9),
            ..options(0, &[]).unwrap()
        },
    );
    let mut generator = generator.unwrap_or_else(|e| panic!("{e}: {schema}"));
    (0..20)
        .map(|_| {
            generator
                .make()
                .unwrap_or_else(|e| panic!("{e}: {schema}"))
                .value
                .unwrap()
                .to_vec()
        })
        .collect()
}

fn avro_record(random: &mut Random, name: &str, depth: u32) -> Value {
    let fields = Vec::from_iter(
        names(random)
            .iter()
            .map(|name| json!({"name": name, "type": avro_type(random, depth)})),
    );
    json!({"type": "record", "name": name, "fields": fields})
}

fn avro_type(random: &mut Random, depth: u32) -> Value {
    let name = format!("T{}", random.random::<u32>());
    let logical = [
        ("int", "date"),
        ("int", "time-millis"),
        ("long", "timestamp-micros"),
        ("string", "uuid"),
        ("bytes", "big-decimal"),
    ];
    match random.random_range(0..if depth == 0 { 8 } else { 12 }) {
        0 | 1 => json!(["null", "boolean", "int", "long", "float", "double", "bytes", "string"].choose(random)),
        2 => logical
            .choose(random)
            .map(|(base, logical)| json!({"type": base, "logicalType": logical}))
            .unwrap(),
        3 => {
            json!({"type": "bytes", "logicalType": "decimal", "precision": random.random_range(3..30), "scale": random.random_range(0..4)})
        }
        4 => json!({"type": "fixed", "name": name, "size": 2, "logicalType": "decimal", "precision": 4, "scale": 3}),
        5 => json!({"type": "fixed", "name": name, "size": random.random_range(1..20)}),
        6 => json!({"type": "enum", "name": name, "symbols": ["A", "B"]}),
        7 => json!(["null", "Root"]),
        8 => json!({"type": "array", "items": avro_type(random, depth - 1)}),
        9 => json!({"type": "map", "values": avro_type(random, depth - 1)}),
        10 => json!(["int", "null", avro_record(random, &name, depth - 1)]),
        _ => avro_record(random, &name, depth - 1),
    }
}

#[test]
fn apache_avro_reads_all_records() {
    for seed in 0..60 {
        let text = avro_record(&mut Random::seed_from_u64(seed), "Root", 2).to_string();
        let schema = apache_avro::Schema::parse_str(&text).unwrap();
        let reader = apache_avro::reader::datum::GenericDatumReader::builder(&schema)
            .build()
            .unwrap();
        for record in records(SchemaType::Avro, &text, seed) {
            let mut rest = &record[..];
            let read = reader.read_value(&mut rest);
            assert!(read.is_ok() && rest.is_empty(), "{read:?}: {text}");
        }
    }
}

fn proto(random: &mut Random) -> String {
    const TYPES: [&str; 14] = [
        "double",
        "float",
        "int32",
        "uint32",
        "sint64",
        "fixed64",
        "bool",
        "string",
        "bytes",
        "E",
        "A",
        "B",
        "google.protobuf.Timestamp",
        "google.protobuf.Int32Value",
    ];
    let mut text = r#"syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto"; enum E { NONE = 0; SOME = 5; }"#.to_owned();
    for message in ["A", "B"] {
        text += &format!("message {message} {{");
        for (name, number) in names(random).into_iter().zip(1..) {
            let kind = TYPES.choose(random).unwrap();
            text += &match random.random_range(0..5) {
                0 => format!(
                    "map<{}, {kind}> {name} = {number};",
                    ["string", "uint32", "bool"].choose(random).unwrap()
                ),
                1 => format!("oneof o{number} {{ {kind} {name} = {number}; bool b{number} = 10{number}; }}"),
                _ => format!(
                    "{} {kind} {name} = {number};",
                    ["", "optional", "repeated"].choose(random).unwrap()
                ),
            };
        }
        text += "}";
    }
    text
}

#[test]
fn prost_reads_all_records() {
    for seed in 0..60 {
        let (text, mut pool) = (proto(&mut Random::seed_from_u64(seed)), DescriptorPool::global());
        pool.add_file_descriptor_proto(protox::file::File::from_source("a.proto", &text).unwrap().into())
            .unwrap();
        for record in records(SchemaType::Protobuf, &text, seed) {
            let read = DynamicMessage::decode(pool.get_message_by_name("A").unwrap(), &record[..]);
            assert_eq!(read.map(|message| message.unknown_fields().count()), Ok(0), "{text}");
        }
    }
}

fn json_object(random: &mut Random, depth: u32) -> Value {
    let properties = Map::from_iter(
        names(random)
            .into_iter()
            .map(|name| (name.to_owned(), json_type(random, depth))),
    );
    let required = Vec::from_iter(properties.keys().filter(|_| random.random()));
    json!({"type": "object", "properties": properties, "required": required, "additionalProperties": random.random::<bool>()})
}

fn json_type(random: &mut Random, depth: u32) -> Value {
    let (low, size) = (random.random_range(-2000..2000), random.random_range(0..4));
    let formats = [
        "date-time",
        "date",
        "time",
        "duration",
        "email",
        "hostname",
        "ipv4",
        "ipv6",
        "uri",
        "uuid",
        "json-pointer",
        "other",
    ];
    match random.random_range(0..if depth == 0 { 11 } else { 15 }) {
        0 => json!({"type": "integer", "exclusiveMinimum": low, "maximum": low + 7 + size, "multipleOf": 7}),
        1 => json!({"type": ["number", "null"], "exclusiveMinimum": low, "exclusiveMaximum": f64::from(low) + 0.001}),
        2 => json!({"type": "string", "minLength": size * 9, "maxLength": size * 10}),
        3 | 4 => json!({"type": "string", "format": formats.choose(random)}),
        5 => {
            json!({"type": "string", "pattern": ([r"^[A-Z]{2}-\d{3,5}$", r"\w+@\S+", "^(a|b)*[^a-z]$"].choose(random)), "minLength": size})
        }
        6 => json!({"type": "string", "enum": ["a", 1, "b"]}),
        7 => json!({"allOf": [{"minimum": low}, {"type": "integer"}, {"multipleOf": 2.5}]}),
        8 => json!({"anyOf": [{"$ref": "#"}, {"const": size}]}),
        9 => json!({"type": (["string", "integer", "number", "boolean", "array", "object"].choose(random))}),
        10 => json!({"oneOf": [{"type": "boolean"}, {"type": "integer", "not": {"const": 3}}]}),
        11 => json!({"type": "array", "items": json_type(random, depth - 1), "minItems": size, "maxItems": size + 1}),
        12 => json!({"type": "array", "prefixItems": [json_type(random, depth - 1)], "items": false}),
        13 => json!({"type": "object", "additionalProperties": json_type(random, depth - 1)}),
        _ => json_object(random, depth - 1),
    }
}

#[test]
fn all_records_pass_a_validator_that_checks_formats_too() {
    for seed in 0..100 {
        let schema = json_object(&mut Random::seed_from_u64(seed), 2);
        let validator = jsonschema::draft202012::options()
            .should_validate_formats(true)
            .build(&schema)
            .unwrap();
        for record in records(SchemaType::Json, &schema.to_string(), seed) {
            let record = serde_json::from_slice(&record).unwrap();
            assert_eq!(
                validator.validate(&record).map_err(|e| e.to_string()),
                Ok(()),
                "{schema}"
            );
        }
    }
}
