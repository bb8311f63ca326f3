//! The shape of a record as a JSON object, which loses nothing. Bytes become text if they are UTF-8, and base64 under
//! `*_base64` otherwise.
//!
//! ```json
//! {"topic":"t","partition":0,"offset":7,"timestamp":1700000000000,"timestamp_type":"create",
//!  "key":"k","value_base64":"/w==","headers":[{"key":"h","value":"v"}]}
//! ```
//! A key or value that was read with a schema can be any JSON. A null key or value is `null`. [`RECORD`] describes all
//! fields. `kt_lines::json_record` reads them back, and also the records of `kt dump-log` and `kcat -J`.

use kt_frame::ui::table::{self, Shape};

pub static RECORD: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("offset", "offset of the record"),
        table::number("timestamp", "timestamp in ms since 1970"),
        table::text("timestamp_type", "create or log_append"),
        table::any(
            "key",
            "the key, null if it has none: a string, or any JSON if it was read by a schema",
        ),
        table::text("key_base64", "instead of key, if it is not UTF-8"),
        table::any(
            "value",
            "the value, null for a tombstone: a string, or any JSON if it was read by a schema",
        ),
        table::text("value_base64", "instead of value, if it is not UTF-8"),
        table::list("headers", "objects with key or key_base64, and value or value_base64"),
        table::any("key_schema_id", "id of the schema that the key was read by"),
        table::any("value_schema_id", "id of the schema that the value was read by"),
        table::number("delivery_count", "how often the record was delivered, in a share group"),
        table::text("key_format", "like value_format"),
        table::text("key_schema_fingerprint", "like value_schema_fingerprint"),
        table::text("key_message", "like value_message"),
        table::text(
            "value_format",
            "how it was decoded: avro, avro-readable, protobuf, json-schema, hex, base64, short, int, long or display",
        ),
        table::text("value_schema_fingerprint", "identifies its schema in any registry"),
        table::text("value_message", "full name of its Protobuf message"),
        table::text("headers_format", "display, if a deserializer has decoded the headers"),
    ],
};

#[cfg(test)]
mod tests {
    use kt_lines::json_record::{ByteHeaders, parse, parse_line};
    use kt_records::json::write;
    use kt_records::{Decoded, Received, Timestamp};
    use serde_json::{Value, json};

    use super::*;

    fn to_json(r: &Received<'_>) -> Value {
        let mut line = Vec::new();
        write(&r.clone().into(), r, &mut line);
        serde_json::from_slice(&line).unwrap()
    }

    #[test]
    fn the_parser_knows_all_fields() {
        let names = Vec::from_iter(RECORD.columns.iter().map(|column| column.name));

        assert_eq!(names, kt_lines::json_record::CONSUMER_FIELDS);
    }

    #[test]
    fn a_record_survives_a_round_trip() {
        let r = Received {
            topic: "t",
            partition: 2,
            offset: 9,
            timestamp: Timestamp::Create(1_700_000_000_000),
            key: Some(b"\xff\x00"),
            value: None,
            headers: vec![("a", Some(b"1")), ("a", None), ("b", Some(b"\xfe"))],
            delivery_count: Some(1),
            ..Received::default()
        };
        assert_eq!(RECORD.check(&to_json(&r)), Ok(()));
        let back = parse(&to_json(&r).to_string(), (false, false)).unwrap();
        assert_eq!(
            (back.key.as_deref(), back.value.as_deref(), back.partition),
            (r.key, r.value, Some(2))
        );
        assert_eq!(back.timestamp, Some(1_700_000_000_000));
        let headers: Vec<_> = back.headers.iter().map(|(k, v)| (k.as_str(), v.as_deref())).collect();
        assert_eq!(headers, r.headers);
    }

    #[test]
    fn any_record_survives_byte_for_byte() {
        use rand::seq::IndexedRandom;
        use rand::{RngExt, SeedableRng, rngs::StdRng};
        fn bytes(random: &mut StdRng) -> Vec<u8> {
            let pieces: [&[u8]; 12] = [
                b"a",
                b"\0",
                b"\r",
                b"\n",
                b"\"",
                b"\\",
                b"\xff",
                b"\xed\xa0\x80",
                b"\xef\xbb\xbf",
                b"null",
                b" 1.10",
                br#"{"base64":"YQ=="}"#,
            ];
            let count = random.random_range(0..4);
            (0..count)
                .flat_map(|_| pieces.choose(random).unwrap().to_vec())
                .collect()
        }
        let maybe = |random: &mut StdRng| random.random_bool(0.8).then(|| bytes(random));
        let random = &mut StdRng::seed_from_u64(28);
        for _ in 0..3000 {
            let (key, value) = (maybe(random), maybe(random));
            let count = random.random_range(0..4);
            let headers: ByteHeaders = (0..count).map(|_| (bytes(random), maybe(random))).collect();
            let ms = random.random::<i64>() >> random.random_range(0..64);
            let received = Received {
                timestamp: [Timestamp::Create(ms), Timestamp::LogAppend(ms), Timestamp::None]
                    [random.random_range(0..3)],
                key: key.as_deref(),
                value: value.as_deref(),
                ..Received::default()
            };
            let borrowed = headers.iter().map(|(name, value)| (&name[..], value.as_deref()));
            let (mut line, timestamp) = (Vec::new(), received.timestamp.ms());
            kt_records::Record::with_headers(received, borrowed, |r| write(&r, &r.received, &mut line));
            let line = String::from_utf8(line).unwrap();
            let back = parse_line(&line, (false, false)).unwrap().unwrap();
            assert_eq!(back.record.timestamp, timestamp, "{line}");
            assert_eq!(
                (back.record.key, back.record.value, back.headers),
                (key, value, headers),
                "{line}"
            );
        }
    }

    #[test]
    fn what_a_schema_describes_stays_json() {
        let r = Received {
            key: Some(b"a"),
            value: Some(br#"{"n":1}"#),
            value_decoded: Decoded {
                schema: Some(&5),
                is_json: true,
            },
            ..Received::default()
        };
        let json = to_json(&r);
        assert_eq!(RECORD.check(&json), Ok(()));
        assert_eq!((&json["value"]["n"], &json["value_schema_id"]), (&json!(1), &json!(5)));
        let back = parse(&json.to_string(), (true, true)).unwrap();
        assert_eq!(
            (back.key.as_deref(), back.value.as_deref()),
            (Some(&br#""a""#[..]), r.value)
        );
    }

    #[test]
    fn bytes_do_not_become_null_where_a_schema_expects_json() {
        for name in ["key_base64", "value_base64"] {
            let error = parse(&format!(r#"{{"{name}":"/w=="}}"#), (true, true)).unwrap_err();
            assert_eq!(error, format!("{name}: bytes cannot be written with a schema"));
        }
    }

    #[test]
    fn records_of_dump_log_can_be_read() {
        let line = r#"{"file":"0.log","offset":3,"key":{"base64":"/w=="},"value":"v","headers":[]}"#;
        let record = parse(line, (false, false)).unwrap();
        assert_eq!(
            (record.key.as_deref(), record.value.as_deref()),
            (Some(&b"\xff"[..]), Some(&b"v"[..]))
        );
    }

    #[test]
    fn errors_name_the_field() {
        for (line, why) in [
            ("{", "not JSON: column 2: "),
            ("[]", "not a JSON object"),
            (
                r#"{"value":"","headers":{"a":1}}"#,
                "headers: a: neither a string nor null",
            ),
            (r#"{"key_base64":"?"}"#, "key_base64: "),
            (r#"{"value":"","partition":-1}"#, "partition: -1 is out of range"),
            (r#"{"value":"","headers":[{}]}"#, "headers: a header without a key"),
        ] {
            assert!(parse(line, (false, false)).unwrap_err().starts_with(why), "{line}");
        }
    }
}
