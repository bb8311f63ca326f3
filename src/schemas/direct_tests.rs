//! Whatever is encoded without a tree must have the bytes that the tree gives.

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use crate::record::{Dialect, Encoder};
use crate::{Schema, SchemaType};

const AVRO: &str = r#"{"type":"record","name":"R","fields":[{"name":"i","type":"int"},{"name":"l","type":"long","default":7},
    {"name":"d","type":"double"},{"name":"f","type":"float"},{"name":"s","type":"string","default":""},{"name":"b","type":"boolean"},
    {"name":"e","type":{"type":"enum","name":"E","symbols":["A","B"]}},{"name":"t","type":{"type":"long","logicalType":"timestamp-millis"}},
    {"name":"u","type":["null","string"]},{"name":"m","type":{"type":"map","values":"int"}},{"name":"r","type":{"type":"array","items":"R"}}]}"#;
const PROTO3: &str = r#"syntax = "proto3"; enum E { A = 0; B = 1; }
    message R { int32 i = 1; int64 l = 2; double d = 3; float f = 4; string s = 5; optional bool b = 6; E e = 7;
                oneof one { uint64 t = 8; U u = 9; } map<string, int32> m = 10; repeated R r = 11; }
    message U { string string = 1; }"#;
const PROTO2: &str = r#"syntax = "proto2"; enum E { A = 0; B = 1; }
    message R { required uint32 i = 11; optional sint64 l = 2; optional double d = 3; optional string f = 4; optional string s = 5;
                optional bool b = 6; optional E e = 7; optional int64 t = 8; optional group U = 9 { optional string string = 1; }
                map<string, int32> m = 10; repeated R r = 1; }"#;
const ODD: &str = r#"0 -0 -0.0 0.0 -1 01 1. .5 +1 - 1e3 1.0 1E-2 2147483648 9223372036854775807 9223372036854775808 0.1234567890123456789
    999999999999999999999999999999999999999 1e999 1x "" "7" "+7" "NaN" "A" "é\n" "\ud83d" null nul nullx false truex [] [1,] {} {"null":null}
    {"string":"x"} {"string":"x","string":"y"} {"a":1,"a":2} "2026-01-01T00:00:00Z""#;

fn object(random: &mut StdRng, depth: usize) -> String {
    let inner = Vec::from_iter((0..random.random_range(0..=depth)).map(|_| object(random, depth - 1)));
    let (inner, odd) = (format!("[{}]", inner.join(",")), Vec::from_iter(ODD.split_whitespace()));
    let values = [
        "5",
        "-300",
        "12.25",
        "0.1",
        "\"some text\"",
        "true",
        "\"B\"",
        "1000",
        "null",
        r#"{"a":1}"#,
        &inner,
    ];
    let mut fields = Vec::from_iter("ildfsbetumr".chars().zip(values));
    let at = random.random_range(0..fields.len());
    match random.random_range(0..10) {
        0..4 => fields[at].1 = odd.choose(random).unwrap(),
        4 => fields.push((fields[at].0, ["null", fields[at].1].choose(random).unwrap())),
        5 => fields[at] = fields[0],
        6 => drop(fields.remove(at)),
        _ => {}
    }
    if random.random_bool(0.3) {
        fields.shuffle(random);
    }
    let space = ["", "", " "].choose(random).unwrap();
    let fields = Vec::from_iter(
        fields
            .iter()
            .map(|(name, value)| format!("{space}\"{name}\"{space}:{space}{value}{space}")),
    );
    format!("{{{}}}", fields.join(","))
}

#[test]
fn the_direct_way_agrees_with_the_tree() {
    let avro = [Dialect::Exact, Dialect::Readable, Dialect::Confluent].map(|dialect| (SchemaType::Avro, AVRO, dialect));
    let protobuf = [PROTO3, PROTO2].map(|text| (SchemaType::Protobuf, text, Dialect::Exact));
    for (kind, text, dialect) in avro.into_iter().chain(protobuf) {
        let encoder = Encoder::new(Schema::parse(kind, text, &[]).unwrap(), None, None)
            .unwrap()
            .with_dialect(dialect);
        let (mut random, mut taken) = (StdRng::seed_from_u64(57), 0);
        for round in 0..10_000 {
            let mut json = object(&mut random, round % 3);
            if round % 10 == 0 && json.is_ascii() {
                let at = random.random_range(0..json.len());
                json.replace_range(at..=at, ["", ",", "}", "\"", "\t", "} x"].choose(&mut random).unwrap());
            }
            let by_tree = match encoder.schema() {
                Schema::Avro(schema) => schema.encode(&json, dialect),
                Schema::Protobuf(schema) => schema.from_json(&[0], &json),
                Schema::Json(_) => unreachable!(),
            };
            let mut out = vec![0xff];
            if encoder.encode_directly(&json, &mut out) {
                assert_eq!(by_tree, Ok(out.split_off(1)), "{json}");
                taken += 1;
            }
            assert_eq!(out, [0xff]);
        }
        assert!(taken > 1500, "{kind} {dialect:?}: {taken}");
    }
}
