use crate::avro::{Resolution, Schema};
use crate::record::Dialect;

fn schema(text: &str) -> Schema {
    Schema::parse(text, &[]).unwrap()
}

const HIVE: &str = r#"{"type": "record", "name": "Hive", "namespace": "farm", "fields": [
    {"name": "id", "type": "long"}, {"name": "queen", "type": ["null", "string"]},
    {"name": "frames", "type": {"type": "array", "items": {"type": "record", "name": "Frame", "fields": [
        {"name": "kg", "type": "float"}, {"name": "side", "type": {"type": "enum", "name": "Side", "symbols": ["L", "R"]}}]}}},
    {"name": "best", "type": ["null", "Frame"]}, {"name": "tags", "type": {"type": "map", "values": "int"}},
    {"name": "mark", "type": {"type": "fixed", "name": "Mark", "size": 2}}, {"name": "raw", "type": "bytes"},
    {"name": "open", "type": "boolean"}, {"name": "heat", "type": "double"}]}"#;

#[test]
fn records_become_json_and_records_again() {
    let json = concat!(
        r#"{"id":-7,"queen":{"string":"Bé\n"},"frames":[{"kg":0.5,"side":"R"},{"kg":0.10000000149011612,"side":"L"}],"#,
        r#""best":{"farm.Frame":{"kg":2.0,"side":"L"}},"tags":{"a":300},"mark":"ÿA","raw":"\u0000","open":true,"#,
        r#""heat":1.0E10}"#
    );
    let bytes = [
        [13, 2, 8].as_slice(),
        "Bé\n".as_bytes(),
        &[4, 0, 0, 0, 0x3f, 2, 0xcd, 0xcc, 0xcc, 0x3d, 0, 0],
        &[2, 0, 0, 0, 0x40, 0],
        &[2, 2, b'a', 0xd8, 4, 0],
        &[0xff, b'A', 2, 0, 1],
        &1e10_f64.to_le_bytes(),
    ]
    .concat();
    let hive = schema(HIVE);
    assert_eq!(hive.to_json(&bytes).unwrap(), json);
    assert_eq!(hive.from_json(json).unwrap(), bytes);
}

#[test]
fn strings_are_escaped_as_in_java() {
    let bytes = ["\u{10}".as_bytes(), "a🐝\"é".as_bytes()].concat();
    assert_eq!(schema(r#""string""#).to_json(&bytes).unwrap(), r#""a\uD83D\uDC1D\"é""#);
}

#[test]
fn blocks_may_state_their_size() {
    assert_eq!(
        schema(r#"{"type": "array", "items": "int"}"#)
            .to_json(&[3, 4, 2, 4, 2, 6, 0])
            .unwrap(),
        "[1,2,3]"
    );
}

#[test]
fn broken_records_are_refused() {
    for (text, bytes, reason) in [
        (
            HIVE,
            &[13, 4][..],
            "queen: union index 2 is not below the number of types, 2",
        ),
        (HIVE, &[13, 0, 2, 0, 0], "frames[0].kg: the record ends too early"),
        (r#""int""#, &[0xff; 5], "the record ends too early"),
        (
            r#""int""#,
            &[0xfe, 0xff, 0xff, 0xff, 0x7f],
            "17179869183 does not fit into an int",
        ),
        (r#""long""#, &[0xff; 11], "a number has more than 64 bits"),
        (r#""string""#, &[1], "a length is negative: -1"),
        (
            r#"{"type": "enum", "name": "E", "symbols": ["A"]}"#,
            &[2],
            "enum index 1 is not below the number of symbols, 1",
        ),
    ] {
        assert_eq!(schema(text).to_json(bytes).unwrap_err().to_string(), reason, "{text}");
    }
}

#[test]
fn a_few_bytes_cannot_become_endless_json() {
    let nulls = schema(r#"{"type": "array", "items": "null"}"#);
    assert!(
        nulls
            .to_json(&[254, 255, 255, 255, 255, 255, 255, 255, 255, 1])
            .is_err()
    );
    let endless = schema(r#"{"type": "record", "name": "R", "fields": [{"name": "r", "type": "R"}]}"#);
    assert!(endless.to_json(&[]).is_err());
}

#[test]
fn json_that_does_not_fit_is_refused() {
    for (text, json, reason) in [
        (HIVE, r#"{"id": 1}"#, "the field queen is missing"),
        (
            r#"["null", "string"]"#,
            r#""Bo""#,
            r#"expected null or {"string": ...}, not a string"#,
        ),
        (
            r#"["null", "string"]"#,
            r#"{"int": 1}"#,
            r#"expected null or {"string": ...}, not {"int": ...}"#,
        ),
        (r#""int""#, "3000000000", "expected an int, not 3000000000"),
        (r#""int""#, "1.5", "expected an int, not 1.5"),
        (r#""bytes""#, r#""€""#, "expected characters up to U+00FF, not €"),
        (
            r#"{"type": "array", "items": "int"}"#,
            r#"[1, "2"]"#,
            "[1]: expected an int, not a string",
        ),
        (
            r#"{"type": "fixed", "name": "F", "size": 2}"#,
            r#""a""#,
            "expected 2 bytes, not 1",
        ),
        (
            r#"{"type": "enum", "name": "E", "symbols": ["A"]}"#,
            r#""B""#,
            "expected one of A, not B",
        ),
        (
            r#"{"type": "record", "name": "R", "fields": []}"#,
            r#"{"a": 1}"#,
            "there is no field a",
        ),
    ] {
        assert_eq!(schema(text).from_json(json).unwrap_err().to_string(), reason, "{json}");
    }
}

fn record(fields: &str) -> String {
    format!(r#"{{"type": "record", "name": "R", "fields": [{fields}]}}"#)
}

fn logical(kind: &str, name: &str) -> String {
    format!(r#"{{"type": "{kind}", "logicalType": "{name}"}}"#)
}

const MONEY: &str = r#"{"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}"#;
const CENTS: &str =
    r#"{"type": "fixed", "name": "C", "size": 3, "logicalType": "decimal", "precision": 5, "scale": 2}"#;
const ID: &str = r#"{"type": "fixed", "name": "U", "size": 16, "logicalType": "uuid"}"#;
const EVENTS: &str = r#"[
    {"type": "record", "name": "Made", "fields": [{"name": "id", "type": "int"}]},
    {"type": "record", "name": "Gone", "fields": [{"name": "id", "type": "int"}]},
    {"type": "record", "name": "Sold", "fields": [{"name": "id", "type": "int"}, {"name": "kg", "type": "int", "default": 1}]}]"#;

#[test]
fn flaws_that_java_lets_pass_are_named() {
    for (text, bytes, json, flaw) in [
        (
            r#""int""#,
            &[2, 0, 0][..],
            "1",
            Some("2 bytes are left after the last value"),
        ),
        (r#""boolean""#, &[2], "false", Some("a boolean is neither 0 nor 1")),
        (r#""string""#, &[2, 0xff], "\"\u{fffd}\"", Some("a string is not UTF-8")),
        (r#""string""#, &[6, 0xef, 0xbf, 0xbd], "\"\u{fffd}\"", None),
    ] {
        let read = schema(text).decode(bytes, Dialect::Exact).unwrap();
        assert_eq!((read.json.as_str(), read.flaw.as_deref()), (json, flaw));
    }
}

#[test]
fn a_long_list_of_nulls_is_no_attack() {
    let list = schema(r#"{"type": "array", "items": ["null", "int"]}"#);
    let json = format!("[{}null]", "null,".repeat(200_000));
    assert_eq!(list.to_json(&list.from_json(&json).unwrap()).unwrap(), json);
}

#[test]
fn readable_json_means_what_avros_json_means() {
    for (text, readable, standard) in [
        (MONEY.to_owned(), "12.34", r#""\u0004Ò""#),
        (MONEY.to_owned(), "-0.01", r#""ÿ""#),
        (MONEY.to_owned(), "1.28", "\"\\u0000\u{80}\""),
        (
            MONEY.to_owned(),
            "184467440737095516.17",
            r#""\u0001\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0001""#,
        ),
        (CENTS.to_owned(), "-0.02", r#""ÿÿþ""#),
        (logical("bytes", "big-decimal"), "6.5", r#""\u0002A\u0002""#),
        (logical("int", "date"), r#""2024-02-29""#, "19782"),
        (logical("int", "date"), r#""1969-12-31""#, "-1"),
        (logical("int", "date"), r#""+10000-01-01""#, "2932897"),
        (logical("int", "date"), "2147483647", "2147483647"),
        (logical("int", "time-millis"), r#""01:00:00.001""#, "3600001"),
        (logical("int", "time-millis"), "86400000", "86400000"),
        (logical("long", "time-micros"), r#""23:59:59.999999""#, "86399999999"),
        (
            logical("long", "timestamp-millis"),
            r#""1969-12-31T23:59:59.999Z""#,
            "-1",
        ),
        (
            logical("long", "timestamp-micros"),
            r#""2023-11-14T22:13:20.000001Z""#,
            "1700000000000001",
        ),
        (
            logical("long", "timestamp-nanos"),
            r#""1677-09-21T00:12:43.145224192Z""#,
            "-9223372036854775808",
        ),
        (
            logical("long", "local-timestamp-millis"),
            r#""1970-01-02T00:00:00.000""#,
            "86400000",
        ),
        (
            ID.to_owned(),
            r#""61626364-6566-6768-696a-6b6c6d6e6f70""#,
            r#""abcdefghijklmnop""#,
        ),
        (logical("string", "date"), r#""soon""#, r#""soon""#),
        (r#""float""#.to_owned(), "0.1", "0.10000000149011612"),
        (r#""string""#.to_owned(), r#""🐝""#, r#""\uD83D\uDC1D""#),
        (r#"["null", "string"]"#.to_owned(), r#""Bo""#, r#"{"string":"Bo"}"#),
        (r#"["null", "string"]"#.to_owned(), "null", "null"),
        (
            r#"["double", "int", "long"]"#.to_owned(),
            "3000000000",
            r#"{"long":3000000000}"#,
        ),
        (
            r#"["float", "double"]"#.to_owned(),
            "0.123456789012",
            r#"{"double":0.123456789012}"#,
        ),
        (
            r#"["string", {"type": "map", "values": "string"}]"#.to_owned(),
            r#"{"string":"a"}"#,
            r#"{"map":{"string":"a"}}"#,
        ),
        (EVENTS.to_owned(), r#"{"Gone":{"id":1}}"#, r#"{"Gone":{"id":1}}"#),
        (EVENTS.to_owned(), r#"{"id":1,"kg":2}"#, r#"{"Sold":{"id":1,"kg":2}}"#),
    ] {
        let schema = schema(&text);
        let bytes = schema.from_json(standard).unwrap();
        assert_eq!(schema.decode(&bytes, Dialect::Readable).unwrap().json, readable);
        assert_eq!(schema.encode(readable, Dialect::Readable).unwrap(), bytes, "{readable}");
    }
}

#[test]
fn readable_json_may_be_typed_in_other_ways() {
    let defaults = record(&format!(
        r#"{{"name": "a", "type": ["null", "int"], "default": null}}, {{"name": "b", "type": {MONEY}, "default": "d"}},
           {{"name": "c", "type": {{"type": "record", "name": "C", "fields": [{{"name": "d", "type": "int", "default": 4}}]}},
            "default": {{}}}}"#
    ));
    let instant = logical("long", "timestamp-millis");
    for (text, typed, shown) in [
        (MONEY, r#""12.3""#, "12.30"),
        (MONEY, "1e3", "1000.00"),
        (MONEY, "1.2300", "1.23"),
        (&instant, r#""2026-11-21 10:30+01:00""#, r#""2026-11-21T09:30:00.000Z""#),
        (
            &instant,
            r#""2026-11-21 09:30:00.5 UTC""#,
            r#""2026-11-21T09:30:00.500Z""#,
        ),
        (&instant, "1000", r#""1970-01-01T00:00:01.000Z""#),
        (r#"["null", "int"]"#, r#"{"int": 1}"#, "1"),
        (&defaults, "{}", r#"{"a":null,"b":1.00,"c":{"d":4}}"#),
    ] {
        let schema = schema(text);
        let bytes = schema.encode(typed, Dialect::Readable).unwrap();
        assert_eq!(schema.decode(&bytes, Dialect::Readable).unwrap().json, shown);
    }
}

#[test]
fn readable_json_is_neither_rounded_nor_guessed() {
    let (date, instant) = (logical("int", "date"), logical("long", "timestamp-millis"));
    for (text, json, reason) in [
        (MONEY, "1.234", "1.234 has more than 2 digits after the point"),
        (CENTS, "1000", "1000 has more than 3 digits before the point"),
        (MONEY, "1e99999999999999999999", "before the point"),
        (MONEY, r#""1,5""#, "expected a decimal"),
        (&date, r#""2023-02-29""#, "expected a date"),
        (&date, r#""21-11-26""#, "expected a date"),
        (&date, "20261121", "expected a date"),
        (&instant, r#""2026-11-21T09:30:00""#, "expected a time with its zone"),
        (
            &instant,
            r#""2026-11-21T09:30:00.0001Z""#,
            "more than 3 digits after the point",
        ),
        (&instant, r#""2016-12-31T23:59:60Z""#, "expected a time"),
        (
            &logical("long", "local-timestamp-millis"),
            r#""2026-11-21T09:30:00Z""#,
            "without a zone",
        ),
        (
            &logical("long", "timestamp-nanos"),
            r#""2300-01-01T00:00:00Z""#,
            "too far from 1970",
        ),
        (&logical("string", "uuid"), r#""7""#, "expected a UUID"),
        (r#""float""#, "1e39", "expected a float, not 1e39"),
        (r#"["null", "int"]"#, r#""1""#, "expected null or int, not a string"),
        (
            EVENTS,
            r#"{"id": 1}"#,
            r#"fits several types; write {"Made": ...} or {"Gone": ...}"#,
        ),
        (
            &record(r#"{"name": "a", "type": ["null", "int"]}"#),
            "{}",
            "the field a is missing",
        ),
        (
            &record(r#"{"name": "a", "type": "int", "default": 1}"#),
            r#"{"A": 2}"#,
            "there is no field A",
        ),
        (
            &record(r#"{"name": "a", "type": "int"}"#),
            r#"{"a": 1, "a": 2}"#,
            "the key \"a\" twice",
        ),
        (
            &record(r#"{"name": "r", "type": "R", "default": {}}"#),
            "{}",
            "nested too deeply",
        ),
    ] {
        let error = schema(text).encode(json, Dialect::Readable).unwrap_err();
        assert!(error.0.contains(reason), "{json}: {error}");
    }
}

#[test]
fn branches_are_not_tried_without_end() {
    let twins = r#"{"type": "record", "name": "A", "fields": [{"name": "n", "type": ["null", "A",
        {"type": "record", "name": "B", "fields": [{"name": "n", "type": ["null", "A", "B"]}]}]}]}"#;
    for depth in [60, 499] {
        let json = r#"{"n":"#.repeat(depth) + "1" + &"}".repeat(depth);
        let error = schema(twins).encode(&json, Dialect::Readable).unwrap_err();
        assert!(error.0.contains("too many values"), "{error}");
    }
}

/// Writes JSON with one schema, and reads it with another.
fn resolved(writer: &str, json: &str, reader: &str, dialect: Dialect) -> Result<String, String> {
    let writer = schema(writer);
    let read = Resolution::new(&writer, &schema(reader), dialect).decode(&writer.from_json(json).unwrap());
    read.map(|read| read.json).map_err(|e| e.0)
}

#[test]
fn records_of_one_schema_are_read_with_another() {
    let int = |name: &str| format!(r#"{{"name": "{name}", "type": "int"}}"#);
    let abc = record(&[int("a"), int("b"), int("c")].join(","));
    let values = r#"{"a":1,"b":2,"c":3}"#;
    let symbols = |rest: &str| format!(r#"{{"type": "enum", "name": "E", "symbols": {rest}}}"#);
    let list = |kind: &str| {
        record(&format!(
            r#"{{"name": "v", "type": "{kind}"}}, {{"name": "n", "type": ["null", "R"]}}"#
        ))
    };
    let renamed = r#"{"type": "record", "name": "n.S", "aliases": ["R"], "fields": [{"name": "b", "type": "int"}]}"#;
    let cases: [(&str, &str, &str, Result<&str, &str>); 20] = [
        (
            &abc,
            values,
            &record(&[int("c"), int("a")].join(",")),
            Ok(r#"{"c":3,"a":1}"#),
        ),
        (
            &abc,
            values,
            &record(r#"{"name": "x", "type": "int", "aliases": ["y", "b"]}"#),
            Ok(r#"{"x":2}"#),
        ),
        (
            &abc,
            values,
            &record(r#"{"name": "a", "type": "int", "aliases": ["b"]}"#),
            Ok(r#"{"a":1}"#),
        ),
        (
            &abc,
            values,
            &record(r#"{"name": "x", "type": ["string", "null"], "default": "d"}"#),
            Ok(r#"{"x":{"string":"d"}}"#),
        ),
        (&abc, values, renamed, Ok(r#"{"b":2}"#)),
        (
            &abc,
            values,
            &record(&int("x")),
            Err("the field x was not written, and has no default"),
        ),
        (
            &abc,
            values,
            &record(r#"{"name": "b", "type": "string"}"#),
            Err("b: int cannot be read as string"),
        ),
        (
            &abc,
            values,
            &abc.replace("\"R\"", "\"S\""),
            Err("R cannot be read as S"),
        ),
        (r#""int""#, "16777217", r#""float""#, Ok("1.6777216E7")),
        (r#""long""#, "1", r#""int""#, Err("long cannot be read as int")),
        (r#""string""#, r#""é""#, r#""bytes""#, Ok(r#""Ã©""#)),
        (r#""int""#, "1", r#"["double", "int"]"#, Ok(r#"{"int":1}"#)),
        (
            r#"["null", "int"]"#,
            r#"{"int":1}"#,
            r#"["long", "null"]"#,
            Ok(r#"{"long":1}"#),
        ),
        (r#"["null", "int"]"#, r#"{"int":1}"#, r#""int""#, Ok("1")),
        (
            r#"["null", "int"]"#,
            "null",
            r#""int""#,
            Err("null cannot be read as int"),
        ),
        (
            &symbols(r#"["A", "B"]"#),
            r#""B""#,
            &symbols(r#"["B", "A"]"#),
            Ok(r#""B""#),
        ),
        (
            &symbols(r#"["A", "B"]"#),
            r#""B""#,
            &symbols(r#"["A", "X"], "default": "X""#),
            Ok(r#""X""#),
        ),
        (
            &symbols(r#"["A", "B"]"#),
            r#""B""#,
            &symbols(r#"["A"]"#),
            Err("E has neither the symbol B nor a default"),
        ),
        (
            r#"{"type": "map", "values": "int"}"#,
            r#"{"k":1}"#,
            r#"{"type": "map", "values": "double"}"#,
            Ok(r#"{"k":1.0}"#),
        ),
        (
            &list("int"),
            r#"{"v":1,"n":{"R":{"v":2,"n":null}}}"#,
            &list("double"),
            Ok(r#"{"v":1.0,"n":{"R":{"v":2.0,"n":null}}}"#),
        ),
    ];
    for (writer, json, reader, expected) in cases {
        let read = resolved(writer, json, reader, Dialect::Exact);
        assert_eq!(read.as_deref().map_err(String::as_str), expected, "{reader}");
    }
}

#[test]
fn a_value_keeps_the_unit_it_was_written_in() {
    let (millis, micros) = (logical("long", "timestamp-millis"), logical("long", "timestamp-micros"));
    let read = |dialect| resolved(&millis, "1", &micros, dialect);
    assert_eq!(read(Dialect::Readable).unwrap(), r#""1970-01-01T00:00:00.001Z""#);
    assert!(
        read(Dialect::Exact)
            .unwrap_err()
            .contains("another logical type or scale")
    );
}

#[test]
fn deep_records_are_refused_in_every_way_of_reading() {
    let list = schema(&record(r#"{"name": "n", "type": ["null", "R"]}"#));
    for dialect in [Dialect::Exact, Dialect::Readable] {
        let resolution = Resolution::new(&list, &list, dialect);
        let nested = |depth| [vec![2; depth], vec![0]].concat();
        let shown = list.decode(&nested(240), dialect).unwrap();
        assert_eq!(resolution.decode(&nested(240)).unwrap(), shown);
        assert_eq!(list.encode(&shown.json, dialect).unwrap(), nested(240));
        assert!(list.decode(&nested(100_000), dialect).is_err() && resolution.decode(&nested(100_000)).is_err());
    }
}

#[test]
fn schemas_of_lenient_registries_read_records() {
    let inner = r#"{"type": "record", "name": "I", "fields": [{"name": "n", "type": "int"}]}"#;
    for (text, bytes, json) in [
        (
            record(r#"{"name": "1st \"a\"", "type": "int"}"#).replace("\"R\"", "\"shop-db.R$1\""),
            &[2][..],
            r#"{"1st \"a\"":1}"#,
        ),
        (
            record(r#"{"name": "a", "type": "int", "default": null, "order": "up", "aliases": null}"#),
            &[2],
            r#"{"a":1}"#,
        ),
        (
            record(r#"{"name": "a", "type": {"type": ["null", "int"]}}"#),
            &[0],
            r#"{"a":null}"#,
        ),
        (
            record(&format!(
                r#"{{"name": "a", "type": {inner}}}, {{"name": "b", "type": {inner}}}"#
            )),
            &[2, 4],
            r#"{"a":{"n":1},"b":{"n":2}}"#,
        ),
        (
            r#"{"type": "enum", "name": "E", "symbols": ["a-b"], "default": "c"}"#.to_owned(),
            &[0],
            r#""a-b""#,
        ),
        (r#"["int", "int"]"#.to_owned(), &[0, 2], r#"{"int":1}"#),
    ] {
        assert!(Schema::parse(&text, &[]).is_err(), "{text}");
        let lenient = Schema::parse_lenient(&text, &[]).unwrap();
        assert_eq!(lenient.to_json(bytes).unwrap(), json);
        assert_eq!(lenient.from_json(json).unwrap(), bytes);
    }
    let unfit = Schema::parse_lenient(&record(r#"{"name": "a", "type": "int", "default": null}"#), &[]).unwrap();
    let error = unfit.encode("{}", Dialect::Readable).unwrap_err();
    assert_eq!(
        error.0,
        "a: the default in the schema does not fit its field: expected an int, not null"
    );
    let other = record(&format!(
        r#"{{"name": "a", "type": {inner}}}, {{"name": "b", "type": {}}}"#,
        inner.replace("int", "long")
    ));
    assert!(Schema::parse_lenient(&other, &[]).is_err());
}
