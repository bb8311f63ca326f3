//! ksqlDB's functions and statements.

use serde_json::json;

use super::support::START_MS;
use crate::support::user::User;

const END: &str = "--stop-at-end";

#[rustfmt::skip] // a table
const CALLS: &[(&str, &str)] = &[
    ("FROM_UNIXTIME(1767227400000)", "2026-01-01T00:30:00Z"),
    ("TIMESTAMPTOSTRING(ROWTIME, 'yyyy-MM-dd''T''HH:mm:ss.SSSXXX z', 'Europe/Berlin')", "2023-11-14T23:00:00.000+01:00 CET"),
    ("FORMAT_TIMESTAMP(FROM_UNIXTIME(ROWTIME + 60000), 'EEE, d MMM yy h:mm a')", "Tue, 14 Nov 23 10:01 PM"),
    ("PARSE_TIMESTAMP('2026-03-29 02:30', 'yyyy-MM-dd HH:mm[:ss]', 'Europe/Berlin')", "2026-03-29T01:30:00Z"),
    ("STRINGTOTIMESTAMP('19700101 13.25+0100', 'yyyyMMdd HH.SSZ')", "43200250"),
    ("FORMAT_DATE(DATEADD(DAYS, 2, PARSE_DATE('28.2.96', 'd.M.yy')), 'yyyy/MM/dd')", "2096/03/01"),
    ("FORMAT_TIME(TIMESUB(HOURS, 2, PARSE_TIME('01:15', 'HH:mm')), 'HHmm')", "2315"),
    ("DATETOSTRING(STRINGTODATE('1970-01-03', 'yyyy-MM-dd') + UNIX_DATE(FROM_DAYS(1)), 'd')", "4"),
    ("UNIX_TIMESTAMP(CONVERT_TZ(TIMESTAMPSUB(MINUTES, 1, ROWTIME), 'UTC', '+02:00')) - ROWTIME", "7140000"),
    ("ROWTIME BETWEEN 1699999200000 AND 1699999200001", "true"),
    (r"REGEXP_REPLACE('a12', '(\d)', '$1x\$')", "a1x$2x$"),
    (r"REGEXP_EXTRACT('(\w)=(\d)', 'a=1 b=2', 2)", "1"),
    (r"REGEXP_SPLIT_TO_ARRAY('a1b22', '\d+')", r#"["a","b",""]"#),
    ("SPLIT('a..b', '.')", r#"["a","","b"]"#),
    ("SUBSTRING('Köln', -3, 2)", "öl"),
    ("MASK_KEEP_RIGHT('Ab 1234', 2) || MASK_LEFT('Ab1', 2, NULL, '*', NULL, NULL)", "Xx-nn34A*1"),
    ("INITCAP(TRIM('\tjean-LUC p '))", "Jean-luc P"),
    ("ARRAY[LPAD('7', 3, '0'), RPAD('7', -1, '0'), LPAD('7', 3, '')]", r#"["007",null,null]"#),
    ("ARRAY[ROUND(-2.5), ROUND(2.5), ROUND(1.005, 2), LOG(100), SIGN(-4)]", "[-2.0,3.0,1.01,2.0,-1.0]"),
    ("ROUND(GEO_DISTANCE(0, 0, 0, 1))", "111.0"),
    ("ARRAY_JOIN(ARRAY_SORT(ARRAY_REMOVE(ARRAY[3, NULL, 1, 2, 1], 1)))", "2,3,null"),
    ("SLICE(GENERATE_SERIES(4, 1), 2, 3)", "[3,2]"),
    ("STRUCT(big := id > 1, m := MAP('k' := id), n := AS_MAP(ARRAY['a'], ARRAY[1]))", r#"{"big":false,"m":{"k":0},"n":{"a":1}}"#),
    (r#"EXTRACTJSONFIELD('{"a":[1.000000000000000001]}', '$.a[0]')"#, "1.000000000000000001"),
    (r#"EXTRACTJSONFIELD('{"a.b":{"c":[7]}}', '$["a.b"].c.0')"#, "7"),
    ("userId + '-' + CAST(id + 1 AS STRING)", "u0-1"),
    ("ARRAY[CAST('tRUE' AS BOOLEAN), CAST('yes' AS BOOLEAN), CAST(userId AS BOOLEAN), CAST(1 AS BOOLEAN)]", "[true,false,false,true]"),
    ("ARRAY[INSTR('öbaba', 'ba'), INSTR('öbaba', 'ba', 3), INSTR('öbaba', 'ba', -1, 2), INSTR('öbaba', 'ba', 1, 3)]", "[2,4,2,0]"),
    ("ARRAY[TRUNC(4.35, 2), TRUNC(-1.9), TRUNC(1299, -2), TRUNC(1.59e-7, 8), CEIL(id + 0.5), FLOOR(id + 3)]", "[4.35,-1.0,1200.0,1.5e-7,1.0,3.0]"),
    ("CAST(TRUNC(CAST('-12.789' AS DECIMAL(5, 3)), 1) AS STRING)", "-12.700"),
    ("ARRAY_INTERSECT(ARRAY[2, 1, 2, 9], ARRAY[1, 2, 3, 4, 5])", "[2,1]"),
    ("ARRAY[LEN('ö'), LEN(X'C3B6FF')]", "[1,3]"),
    ("IFNULL(ARRAY[id], ARRAY[5])[1]", "0"),
    ("IFNULL(ROWTIME, FROM_UNIXTIME(0)) + 1", "1699999200001"),
];

#[test]
fn functions_mean_what_they_do_in_ksqldb() {
    let (user, _broker) = User::with_broker("--topic orders:3");
    user.send_orders(0..1);
    let script = String::from_iter(
        CALLS
            .iter()
            .map(|(call, _)| format!("SELECT {call} FROM orders EMIT CHANGES;\n")),
    );
    assert_eq!(
        user.sql(END, &script),
        Vec::from_iter(CALLS.iter().map(|(_, result)| *result))
    );
    assert_eq!(
        user.sql("", "select regexp_replace('12', '.', 'x'), log(100.0)"),
        ["x2|2.0"]
    );
    for (call, why) in [
        ("FLOOR(id + 9007199254740993)", "would lose digits"),
        ("LPAD(X'00', 2, 'a')", "no BYTES"),
    ] {
        user.sql_fails(END, &format!("SELECT {call} FROM orders EMIT CHANGES"), why);
    }
    user.sql_fails("", "select topk(id, 2) from orders", "does not have ksqlDB's TOPK");
    user.sql_fails(
        "",
        "select parse_date('2026-02-30', 'yyyy-MM-dd')",
        "does not match the time pattern",
    );
}

#[test]
fn structs_are_written_exploded_put_into_windows_and_printed() {
    let (user, _broker) = User::with_broker("");
    let stream = "CREATE STREAM s (at VARCHAR, items ARRAY<STRUCT<sku VARCHAR, n INT>>)
        WITH (KAFKA_TOPIC='t', PARTITIONS=1, VALUE_FORMAT='JSON', TIMESTAMP='at', TIMESTAMP_FORMAT='dd.MM.yyyy HH:mm');";
    let run = |statement: &str| user.sql(END, &format!("{stream} {statement}"));
    run("INSERT INTO s VALUES ('02.01.2026 10:07', ARRAY[STRUCT(N := 2, SKU := 'a'), STRUCT(N := 3, SKU := 'b')])");
    assert_eq!(
        run("SELECT EXPLODE(items)->sku, EXPLODE(ARRAY[1, 2, 3]) FROM s EMIT CHANGES"),
        ["a|1", "b|2", "null|3"]
    );
    assert_eq!(
        run(
            "SELECT TIMESTAMPTOSTRING(WINDOWSTART, 'HH:mm'), count(*) FROM s WINDOW HOPPING (SIZE 12 MINUTES, ADVANCE BY 5 MINUTES) EMIT CHANGES"
        ),
        ["10:00|1", "10:05|1"]
    );
    user.succeed("seq 9 | kt produce t");
    assert_eq!(
        user.succeed("kt sql \"PRINT 't' FROM BEGINNING INTERVAL 3 LIMIT 3\" -o jsonl | jq ._offset"),
        "0\n3\n6\n"
    );
    assert!(run("PRINT t").is_empty());
}

/// Promise 2: in version 1, these functions store no offsets, and the group null has the empty key.
#[test]
fn the_first_format_of_state_is_migrated() {
    let (user, _broker) = User::with_broker("--topic t:2 --topic o:1 --topic _kt-sql-o-state:1");
    let query =
        "select g , latest_by_offset ( n ) l , earliest_by_offset ( n ) e , collect_list ( n ) c from t group by g";
    let types = ["VARCHAR", "BIGINT", "BOOLEAN", "BIGINT", "BOOLEAN", "ARRAY<BIGINT>"];
    let header = json!({"version": 1, "query": query, "source": "t", "types": types, "watermark": null, "offsets": {}});
    let group = json!({"state": {"s0": 2, "s1": true, "s2": 1, "s3": true, "s4": [1, 2]}, "is_shown": true});
    user.send(
        "_kt-sql-o-state",
        [
            json!({"key": r#"{"k0":null}"#, "value": group}),
            json!({"key": "job", "value": header}),
        ],
    );
    user.send(
        "o",
        [json!({"key": "", "value": {"g": null, "l": 2, "e": 1, "c": [1, 2]}})],
    );
    let record = |partition: i32, n: i64| json!({"partition": partition, "timestamp": START_MS + n, "value": {"g": null, "n": n}});
    for (records, row) in [
        ([record(1, 3), record(1, 4)], "4|1|[1,2,3,4]"),
        ([record(0, 6), record(1, 5)], "6|1|[1,2,3,4,5,6]"),
    ] {
        user.send("t", records);
        assert_eq!(
            user.sql(END, &format!("create table o as {query}; select l, e, c from o")),
            [row]
        );
    }
}
