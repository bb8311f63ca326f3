//! Tests of how filters are parsed, and of their results: yes, no, or unknown with a reason.

use super::*;

#[test]
fn filters_work_on_all_fields() {
    let r = Received {
        key: Some(b"k"),
        value: Some(b"error: 1"),
        headers: vec![("h", Some(b"x=y"))],
        ..Received::default()
    };
    for (text, matches) in [
        ("key=k", true),
        ("key!=k", false),
        ("value~^err", true),
        ("value !~ ^err", false),
        ("value!~^err", false),
        ("header.h=x=y", true),
        ("header.other=x", false),
        ("header.other!=x", true),
    ] {
        assert_eq!(Filter::parse(text).unwrap().test(&r), Ok(matches), "{text}");
    }
}

#[test]
fn a_regular_expression_matches_or_fails_with_an_error() {
    let test = |text, value: &str| {
        let value = Some(value.as_bytes());
        Filter::parse(text).unwrap().test(&Received {
            value,
            ..Received::default()
        })
    };
    assert_eq!(
        test("value~(?<!no )error", &("x".repeat(1_000_000) + " error")),
        Ok(true)
    );
    for text in [r"value~(a|a)*\1b", r"value!~(a|a)*\1b"] {
        assert!(
            test(text, &"a".repeat(64)).unwrap_err().contains("too costly"),
            "{text}"
        );
    }
}

#[test]
fn errors_explain_invalid_filters() {
    assert!(Filter::parse("key").unwrap_err().contains("expected =, !=, ~ or !~"));
    assert!(Filter::parse("topic=a").unwrap_err().contains("not 'topic'"));
    assert!(Filter::parse("key~[").is_err());
}

#[test]
fn fields_of_json_are_compared() {
    let matches = |filter: &str, value: &str| {
        let record = Received {
            key: Some(br#"{"id":7}"#),
            value: Some(value.as_bytes()),
            ..Received::default()
        };
        Filter::parse(filter).unwrap().test(&record).unwrap()
    };
    let order = r#"{"id":9007199254740993,"total":10.0,"a=b":"x","day":"2026-03-01","zip":"01","items":[{"sku":"a"},{"sku":"b"}]}"#;
    for filter in [
        "value.total=10",
        "value.total>9.5",
        "value.total<=10",
        "value.id>9007199254740992",
        "value.day>=2026-02-28",
        "value.items[].sku=b",
        "value.items[0].sku~^a$",
        r#"value."a=b"=x"#,
        "value.none!=1",
        "key.id=7",
        r#".total > 9 and .zip == "01""#,
    ] {
        assert!(matches(filter, order), "{filter}");
    }
    for filter in [
        "value.total>10",
        "value.zip=1",
        "value.total=null",
        "value.day>1",
        "value.total.x=1",
        ".none",
    ] {
        assert!(!matches(filter, order), "{filter}");
    }
    assert!(!matches("value.total=10", "total=10") && matches("value.total!=10", "total=10"));
    // The last of two fields counts, names may be escaped, and an index may be another field.
    assert!(matches("value.a=2", r#"{"a":1,"a":2}"#) && matches("value.a=1", r#"{"\u0061":1}"#));
    assert!(matches("value.a[.i]=y", r#"{"a":["x","y"],"i":1}"#));
    assert!(Filter::parse("value.a]=1").is_err() && Filter::parse("values=1").is_err());
}

fn sample() -> Received<'static> {
    Received {
        key: Some(b"alice"),
        value: Some(br#"{"n":1,"s":"x","content-type":"K\u00f6ln","eq":"=1","list":[1,2]}"#),
        headers: vec![("env", Some(b"prod")), ("try", Some(b"3"))],
        ..Received::default()
    }
}

#[test]
fn conditions_may_be_spelled_as_elsewhere() {
    let pairs = [
        ("value.n==1", "value.n!==1"),
        ("value.n === 1", "value.n <> 1"),
        ("key = alice", "header.env != prod"),
        (r#"value.s="x""#, "value.s != 'x'"),
        (r#"key =~ "^al""#, r#"value.s !~ "x""#),
        ("value.eq==1", "value.n=2"),
        ("value.none=null", "header.none != null"),
        ("header.try >= 3", "header.try>3"),
        (r#"value.s >= "x""#, "value.s < 'x'"),
        ("value.content-type=Köln", "value!~Köln"),
        ("value.list|length=2", r#"value~"öl""#),
        (r#".s == "x" and "a=b" != .s"#, ".n >= 2"),
    ];
    for (true_one, false_one) in pairs {
        let results = [true_one, false_one].map(|text| Filter::parse(text).unwrap().test(&sample()));
        assert_eq!(results, [Ok(true), Ok(false)], "{true_one}, {false_one}");
    }
}

#[test]
fn what_cannot_be_meant_is_refused() {
    for (text, advice) in [
        (".n = 1", "=="),
        ("(.n=1)", "=="),
        ("value.n=>1", ">="),
        ("value.n=1 and key=alice", "one condition"),
        ("key=a || header.env=b", "one condition"),
        ("value.n!>1", "<="),
    ] {
        let why = Filter::parse(text).unwrap_err();
        assert!(why.split_once("': ").unwrap().1.contains(advice), "{why}");
    }
}

#[test]
fn a_field_that_no_record_had_is_named() {
    let texts = [
        "key=bob",
        "value.n=2",
        "value.m=1",
        "header.evn!=prod",
        ".totl > 1",
        ".n > 1",
    ];
    let filters = texts.map(|text| Filter::parse(text).unwrap());
    assert_eq!(Filter::unseen_fields(&filters).count(), 0);
    assert_eq!(Filter::test_all(&filters, &sample()), Ok(false));
    let expected = [
        "filter 'value.m=1': no record had JSON with the field value.m",
        "filter 'header.evn!=prod': no record had the header evn",
        "filter '.totl > 1': no record had JSON with the field .totl",
    ];
    assert_eq!(Vec::from_iter(Filter::unseen_fields(&filters)), expected);
}

/// The prefilter is the byte search that rejects records without parsing them. Each filter runs with and without it, on
/// each of `records` with each of `values` in the place of `V`.
#[test]
fn the_prefilter_changes_no_result() {
    let values =
        r#""x" "\u0078" "id" "é" "" 17 17.0 1.7e1 -0 "17" 9007199254740993 true null [17] {"id":"x"} nonsense"#;
    let records = [
        r#"{"id":V}"#,
        r#"{ "id" : V }"#,
        r#"{"\u0069d":V}"#,
        r#"{"id":1,"id":V}"#,
        r#"{"id":V,"id":1}"#,
        r#"{"a":{"id":V},"id":2}"#,
        r#"{"a":[{"id":3},{"id":V}]}"#,
        r#"{"b":"\"id\":1","c":"id","id":V}"#,
        r#"{"other":V}"#,
        r#"{"id":V"#,
    ];
    let tests = "=x !=x =17 =17.0 =0 =9007199254740992 =true =null !=null = =é =[17] >16 <=17 >a ~^1 !~x";
    for (path, test) in ["id", "a.id", "a[].id"]
        .iter()
        .flat_map(|path| tests.split(' ').map(move |test| (path, test)))
    {
        let text = format!("value.{path}{test}");
        let prefiltered = Filter::parse(&text).unwrap();
        let mut plain = Filter::parse(&text).unwrap();
        let Field::Inside(_, fields) = &mut plain.condition.field else {
            panic!("{path}")
        };
        assert!(fields.prefilter.take().is_some());
        for json in records
            .iter()
            .flat_map(|record| values.split(' ').map(|value| record.replace('V', value)))
        {
            let record = Received {
                value: Some(json.as_bytes()),
                ..Received::default()
            };
            assert_eq!(prefiltered.test(&record), plain.test(&record), "{path}{test} {json}");
        }
    }
}

/// Evaluates filters for a record whose key and value are both `bytes`.
fn evaluate(texts: &[&str], bytes: &[u8]) -> Truth {
    let filters: Vec<_> = texts.iter().map(|text| Filter::parse(text).unwrap()).collect();
    let record = Received {
        key: Some(bytes),
        value: Some(bytes),
        ..Received::default()
    };

    Filter::evaluate_all(&filters, &record).map_reason(|(_, reason)| reason.to_string())
}

#[test]
fn what_cannot_be_evaluated_is_unknown() {
    let table: &[(&str, &[u8], &str)] = &[
        ("(.a // 0) < 0", br#"{"a":"-5"}"#, "compared with 0"),
        (".a | any(.q < 0)", br#"{"a":[{"q":"-1"}]}"#, "compared with 0"),
        (r#"."a" == "5""#, br#"{"a":5}"#, "compared"),
        (".a == false", br#"{"a":"false"}"#, "compared"),
        (r#".a != "x""#, br#"{"a":{"string":"x"}}"#, "compared"),
        ("value.a=1", b"{'a': 1}", "not a JSON object"),
        ("value~a", b"\x1f\x8b\x08", "value is binary"),
        (".a + 1 > 2", br#"{"a":"x"}"#, "cannot be added"),
        ("value.a+1>2", br#"{"a":"x"}"#, "cannot be added"),
        (".a < 0", br#"{"a":"-5"}"#, "compared with 0"),
        ("(if .a then .a else 0 end < 0)", br#"{"a":"-5"}"#, "compared with 0"),
        (
            "(if .a < 0 then true else false end)",
            br#"{"a":"-5"}"#,
            "compared with 0",
        ),
        ("(reduce .a as $x (0; $x) < 0)", br#"{"a":"-5"}"#, "compared with 0"),
        ("({if: .a} | .if < 0)", br#"{"a":"-5"}"#, "compared with 0"),
        ("value.a<0", br#"{"a":"n/a"}"#, "compared with 0"),
        ("value.a=1700000000", br#"{"a":"1970-01-20T16:13:20Z"}"#, "compared"),
        ("value.a>2026-01-01", br#"{"a":1800000000000}"#, "compared"),
        ("value.a!=x", br#"{"a":{"string":"x"}}"#, "compared"),
        ("value.a=1", br#"{"b":1,"#, "not a JSON object"),
        ("value.a=1", br#""{\"a\":1}""#, "not a JSON object"),
        ("value.a=1", b"\0\0\0\0\x01\x02", "value names a schema"),
        ("key=a", b"\0\0\0\0\x01\x02a", "key names a schema"),
        ("key~^a", b"\0\0\0\0\x01\x02a", "key names a schema"),
        ("key=17", b"\0\0\0\0\0\0\0\x11", "key is binary"),
    ];

    for (filter, bytes, expected) in table {
        let found = evaluate(&[filter], bytes);
        assert!(
            matches!(&found, Truth::Unknown(reason) if reason.contains(expected)),
            "{filter}: {found:?}"
        );
    }
}

#[test]
fn missing_fields_and_guarded_records_are_not_unknown() {
    for filter in [
        "value.b>1",
        "value.b[].c=1",
        "value.n<0",
        ".b > 1",
        "value.a=5",
        "(.a | numbers) > 1",
        r#".a == "y" and .a > 1"#,
        "(if .n then 1 else 0 end > 0)",
    ] {
        assert_eq!(evaluate(&[filter], br#"{"a":"x","n":null}"#), Truth::No, "{filter}");
    }

    assert_eq!(evaluate(&["value.a=1", r"value~^\{"], b"plain text"), Truth::No);
    assert_eq!(
        evaluate(&["value.a=1", r"value!~^\x00"], b"\0\0\0\0\x01\x02"),
        Truth::No
    );
    assert_eq!(evaluate(&["value.a[].b=1"], br#"{"a":[7,{"b":1}]}"#), Truth::Yes);
}

#[test]
fn timestamps_compare_as_times() {
    for filter in [
        "value.at>2026-03-01T10:00:00+02:00",
        "value.at<2026-03-01 18:00:00",
        "value.at>=2026-03-01",
    ] {
        assert_eq!(
            evaluate(&[filter], br#"{"at":"2026-03-01T09:00:00Z"}"#),
            Truth::Yes,
            "{filter}"
        );
    }
}

#[test]
fn a_path_that_runs_into_a_list_or_a_string_is_unknown() {
    let evaluate = |filter: &str, value: &str| {
        let record = Received {
            value: Some(value.as_bytes()),
            ..Received::default()
        };
        Filter::parse(filter).unwrap().evaluate(&record).map_reason(drop)
    };

    for (filter, value, expected) in [
        ("value.items.sku=a", r#"{"items":[{"sku":"a"}]}"#, Truth::Unknown(())),
        ("value.items.sku!=a", r#"{"items": [{"sku":"b"}]}"#, Truth::Unknown(())),
        (
            "value.items.sku=a",
            r#"{"items":"{\"sku\":\"a\"}"}"#,
            Truth::Unknown(()),
        ),
        ("value.items[].sku=a", r#"{"items":"[]"}"#, Truth::Unknown(())),
        (
            "value.items[].sku=a",
            r#"{"items":[[{"sku":"b"}]]}"#,
            Truth::Unknown(()),
        ),
        ("value.sku=a", r#"[{"sku":"b"}]"#, Truth::Unknown(())),
        ("value.items[].sku=a", r#"{"items":[{"sku":"a"},"text"]}"#, Truth::Yes),
        ("value.items[].sku=a", r#"{"items":[{"sku":"b"}]}"#, Truth::No),
        ("value.items[].sku=a", r#"{"items":[]}"#, Truth::No),
        ("value.items.sku=a", r#"{"items":7}"#, Truth::No),
        ("value.items.sku=a", r#"{"other":{"items":[]}}"#, Truth::No),
    ] {
        assert_eq!(evaluate(filter, value), expected, "{filter} on {value}");
    }
}

#[test]
fn a_tombstone_is_null_for_a_jq_condition() {
    let tombstone = Received::default();

    for (text, matches) in [
        (".a != 1", true),
        (". == null", true),
        (".a == 1", false),
        (r#".a | test("x")"#, false),
    ] {
        assert_eq!(Filter::parse(text).unwrap().test(&tombstone), Ok(matches), "{text}");
    }
}
