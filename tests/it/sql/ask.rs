//! Queries that end.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use super::support::{START_MS, with_registry};
use crate::interop::librdkafka_transactions::open_transaction;
use crate::support::user::User;

#[test]
fn a_topic_is_a_table_in_every_format_of_output() {
    let (user, _broker) = User::with_broker("--topic orders:3 --topic my-csv.v1:1 --topic empty:1");
    user.send_orders(0..30);
    let one = "select * from orders where id = 4";
    assert_eq!(
        user.sql("", one),
        [r#"o4|4|u4|4|{"city":"Köln"}|1|1|2023-11-14T22:00:04Z|{"h":"last"}"#]
    );
    let sums =
        "select USERID, sum(total) as sumTotal, max(ship->city) from Orders where userid < 'u2' group by 1 order by 1";
    user.write("sums.sql", sums);
    let print = |options: &str| user.succeed(&format!("kt sql < sums.sql {options}"));
    assert_eq!(
        print("-o csv"),
        "userId,sumTotal,max(ship.city)\nu0,15,Köln\nu1,21,Köln\n"
    );
    assert_eq!(
        print(""),
        "userId  sumTotal  max(ship.city)\nu0            15  Köln\nu1            21  Köln\n"
    );
    assert_eq!(print("--jq 'map(.sumTotal) | add'"), "36\n");
    assert_eq!(user.rows("kt sql 'select * from empty'").len(), 0);
    assert_eq!(
        user.succeed(r#"kt sql "select '=1+1' as a, null as b, -2 as c" -o csv"#),
        "a,b,c\n'=1+1,,-2\n"
    );

    user.succeed(r#"printf '1,007,"a,b",2\n2,010,c,0.5\n3,,,\n' | kt produce my-csv.v1"#);
    assert_eq!(
        user.sql("", "select c1, c2, c3, c4 from my-csv.v1"),
        ["1|007|a,b|2.0", "2|010|c|0.5", "3|null|null|null"]
    );
    assert_eq!(user.sql("", "describe my-csv.v1")[1..3], ["c1|BIGINT", "c2|VARCHAR"]);
    assert_eq!(
        user.sql("", "show topics"),
        ["empty|1|1", "my-csv.v1|1|1", "orders|3|1"]
    );
    user.sql_fails(
        "",
        "select 1;\nselect * from ordrs",
        "line 2: there is no topic ordrs; did you mean orders?",
    );
    user.sql_fails("", "select totl from orders", "did you mean total?");
    user.sql_fails("", "select * from orders where userId = ‘u1’", "typographic quote");
    assert_eq!(
        user.sql("", "select substring(o.ship.city from o.id) from orders o where id = 2"),
        ["öln"]
    );
    user.sql_fails("", "select * from orders tablesample (1)", "takes no SAMPLE");
    user.sql_fails("", "delete from orders", "a topic only grows");
}

#[test]
fn columns_come_from_all_versions_of_a_schema() {
    let (user, _broker, registry) = with_registry("--topic a:1 --topic p:1 --topic j:1");
    let produce = |line: &str, options: &str| user.succeed(&format!("echo '{line}' | kt produce {options} {registry}"));
    let avro = |fields: &str| {
        user.write(
            "a.avsc",
            format!(r#"{{"type":"record","name":"A","fields":[{fields}]}}"#),
        )
    };
    avro(r#"{"name":"n","type":"int"},{"name":"old","type":{"type":"array","items":"bytes"}}"#);
    produce(
        r#"{"n":1,"old":["ÿ"]}"#,
        "a --value-format avro --avsc a.avsc --avro-json readable",
    );
    avro(
        r#"{"name":"n","type":"long"},{"name":"at","type":["null",{"type":"long","logicalType":"timestamp-micros"}],"default":null},
        {"name":"price","type":["null",{"type":"bytes","logicalType":"decimal","precision":30,"scale":2}],"default":null}"#,
    );
    let big = r#"{"n":9007199254740993,"at":"2026-11-21T09:30:00.000001Z","price":12345678901234567890.25}"#;
    produce(big, "a --value-format avro --avsc a.avsc --avro-json readable");
    assert_eq!(
        user.sql(&registry, "select n, at, cast(price as varchar), old from a"),
        [
            r#"1|null|null|["/w=="]"#,
            "9007199254740993|2026-11-21T09:30:00.000001Z|12345678901234567890.25|null"
        ]
    );

    user.write(
        "p.proto",
        r#"syntax = "proto3"; message Other { int32 x = 1; } message P { uint64 id = 1; map<string, int32> m = 2; }"#,
    );
    produce(
        r#"{"id":"18446744073709551615","m":{"k":2}}"#,
        "p --value-format protobuf --proto p.proto --message P",
    );
    assert_eq!(
        user.sql(&registry, "select cast(id as varchar), m['k'] from p"),
        ["18446744073709551615|2"]
    );
    user.write(
        "j.json",
        r#"{"type":"object","properties":{"a":{"type":"number"},"z":{"type":"string"}}}"#,
    );
    produce(
        r#"{"a":1,"more":true}"#,
        "j --value-format json-schema --json-schema j.json",
    );
    assert_eq!(user.sql(&registry, "select a, z, more from j"), ["1.0|null|true"]);

    let done = user.run("kt sql 'describe a'");
    assert!(
        done.out().contains("BYTES") && done.err().contains("--schema-registry"),
        "{}",
        done.err()
    );
    user.sql_fails(
        "--schema-registry http://127.0.0.1:1 --skip-bad",
        "select n from a",
        "no schema registry responds",
    );
}

#[test]
fn conditions_narrow_what_is_fetched_and_lose_no_row() {
    let (user, _broker) = User::with_broker("--topic t:3");
    let mut random = StdRng::seed_from_u64(35);
    // Timestamps in any order.
    let record =
        |n: i64| json!({"partition": n % 3, "timestamp": START_MS + n + random.random_range(0..40), "value": {"n": n}});
    user.send("t", (0..300).map(record).collect::<Vec<_>>());
    let time = |us: i64| format!("timestamp '2023-11-14 22:00:00.{us:06}'");
    let mut condition = || {
        let op = ["=", "<", "<=", ">", ">=", "<>"][random.random_range(0..6)];
        match random.random_range(0..6) {
            0 => format!("_partition {op} {}", random.random_range(-1..4)),
            1 => format!("_offset {op} {}", random.random_range(-1..110)),
            2 => format!("{} {op} _offset", random.random_range(0..100)),
            3 => format!("_offset in (3, 50, 51, 70, {})", random.random_range(0..100)),
            _ => format!("_timestamp {op} {}", time(random.random_range(0..680) * 500)),
        }
    };
    let conditions = Vec::from_iter((0..40).map(|n| {
        format!(
            "({} {} {}) and {}",
            condition(),
            ["and", "or"][n % 2],
            condition(),
            condition()
        )
    }));
    let fetched = String::from_iter(
        conditions
            .iter()
            .map(|own| format!("select count(*), sum(n) from t where {own};")),
    );
    let all = String::from_iter(
        conditions
            .iter()
            .map(|own| format!("select count(*), sum(n) from 'all.parquet' where {own};")),
    );
    assert_eq!(
        user.sql("", &fetched),
        user.sql("", &format!("copy t to 'all.parquet'; {all}"))
    );

    let plan = |condition: &str| {
        user.sql("", &format!("explain select max(n) from t where {condition}"))
            .concat()
    };
    assert!(
        plan("_partition = 1 and _offset between 10 and 19")
            .contains("10 offsets in 1 partition, columns=[n, _partition, _offset]")
    );
    assert!(plan("_timestamp > now() - interval '1 minute'").contains("0 offsets in 0 partitions"));
}

#[test]
fn bad_records_and_missed_fields_are_never_passed_over() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let value = |n: i32| match n {
        50 => json!("{\"n\": 1, \"list\": [1, 2"),
        51 => json!({"list": [7], "n": 1.5}),
        52 => json!({"n": 1, "list": [3], "in": {"a": 1, "rare": 2}}),
        _ => json!({"n": 1, "list": [1], "in": {"a": 1}}),
    };
    user.send("t", (0..100).map(|n| json!({"value": value(n)})));
    let query = "select sum(n), sum(list[1]), sum(t.in.a) from t";
    user.sql_fails(
        "--sample 10",
        query,
        "offset 50 of partition t-0 cannot be decoded: list: it is not JSON",
    );
    user.sql_fails(
        "--sample 10",
        "select sum(n) from t where _offset > 50",
        "offset 51 of partition t-0 cannot be decoded: n: 1.5 is not of type BIGINT",
    );
    assert_eq!(user.sql("--sample 10 --skip-bad", query), ["98|100|98"]);
    let said = user.run("kt sql -f q.sql --sample 10 --skip-bad").err();
    assert!(
        said.contains("skipped 2 records") && said.contains("offset 52 of partition t-0 has the field in.rare"),
        "{said}"
    );
    assert_eq!(
        user.sql("--sample all --skip-bad", "select sum(n), sum(t.in.rare) from t"),
        ["99.5|2"]
    );
    assert_eq!(
        user.sql("", "select _value from raw(t) where _offset = 50"),
        ["{\"n\": 1, \"list\": [1, 2"]
    );

    user.write("old.parquet", "kept");
    user.sql_fails(
        "--sample 10",
        "copy (select * from t where _offset > 51) to 'old.parquet'",
        "it has the field in.rare",
    );
    assert_eq!(user.succeed("cat old.parquet; ls -A | grep -c parquet"), "kept1\n");
}

#[test]
fn an_empty_topic_says_why_it_has_no_columns() {
    let (user, _broker) = User::with_broker("--topic t:1");
    assert_eq!(user.sql("", "select count(*) from t"), ["0"]);
    user.sql_fails(
        "",
        "select total from t",
        "topic t has no values to infer its columns from",
    );
    let named = "create stream s (id bigint) with (kafka_topic='t', value_format='json'); select total from s";
    user.sql_fails("", named, "the columns are: _key, id");
}

#[test]
fn no_number_wraps_around() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let row = |group: u8, n: i64| json!({"value": {"g": group, "n": n, "i": 70_000}});
    user.send("t", [row(0, i64::MAX), row(0, 1), row(1, i64::MIN), row(1, 3)]);
    let huge = format!("'{}'::decimal(38, 0)", "9".repeat(38));
    for (query, why) in [
        (
            "select n + 1 from t",
            "9223372036854775807 + 1 does not fit BIGINT; cast",
        ),
        ("select n - 1 from t", "-9223372036854775808 - 1 does not fit"),
        ("select -n from t", "does not fit BIGINT"),
        ("select i::int * i::int from t", "70000 * 70000 does not fit INT"),
        ("select 9223372036854775807 * 2", "does not fit BIGINT"),
        ("select count(*) from t where n * 2 > 0", "does not fit BIGINT"),
        ("select count(*) from t group by rollup (n + 1)", "does not fit BIGINT"),
        ("select sum(n) from t where g = 0", "a sum does not fit BIGINT; cast"),
        ("select sum(distinct n) from t group by g", "a sum does not fit"),
        ("select sum(n) over (order by _offset) from t", "a sum does not fit"),
        ("select (select sum(n) from t where g = 0)", "a sum does not fit"),
        (
            &format!("select sum({huge}) from t"),
            "a sum does not fit DECIMAL(38, 0)",
        ),
        ("select n + 1 from t emit changes", "does not fit BIGINT"),
        (
            "create table s as select g, sum(n) from t group by g",
            "a sum does not fit",
        ),
    ] {
        user.sql_fails("--stop-at-end", query, why);
    }
    for (query, rows) in [
        (
            "select rank() over (order by g) - row_number() over (order by _offset) from t order by _offset",
            &["0", "-1", "0", "-1"][..],
        ),
        // Only the result has to fit.
        (
            "select sum(n), arrow_typeof(sum(n)), sum(i + 1) / count(*) from t",
            &["3|Int64|70001"],
        ),
        (
            "select sum(n::decimal(38, 0))::varchar from t where g = 0",
            &["9223372036854775808"],
        ),
        (
            "select case when n between 0 and 9 then n * 2 end from t",
            &["null", "2", "null", "6"],
        ),
        (
            "select -g + 1, sum(i) from t group by rollup (-g + 1) order by 1",
            &["0|140000", "1|140000", "null|280000"],
        ),
        (
            "select sum(n::decimal(38, 0))::varchar, sum(i) from t where g = 0 emit changes",
            &["9223372036854775808|140000"],
        ),
    ] {
        assert_eq!(user.sql("--stop-at-end", query), rows, "{query}");
    }
}

#[test]
fn latest_has_the_last_value_of_each_key() {
    let (user, _broker) = User::with_broker("--topic t:2");
    let record = |(partition, ms, key, n): (i32, i64, Option<&str>, Option<i32>)| json!({"partition": partition, "timestamp": ms, "key": key, "value": n.map(|n| json!({"n": n}))});
    let (a, b, c, d) = (Some("a"), Some("b"), Some("c"), Some("d"));
    let all = [
        (0, 9, a, Some(1)),
        (0, 1, a, Some(2)),
        (0, 1, b, Some(3)),
        (0, 2, b, None),
        (0, 5, c, Some(4)),
        (1, 6, c, Some(5)),
    ];
    user.send(
        "t",
        all.into_iter()
            .chain([(1, 1, d, None), (1, 1, d, Some(6)), (1, 1, None, Some(7))])
            .map(record),
    );
    assert_eq!(
        user.sql("", "select _key, n from latest(t) order by 1"),
        ["a|2", "c|5", "d|6"]
    );
    assert!(user.run("kt sql -f q.sql").err().contains("records without a key"));
    // A condition must not bring back what was replaced.
    assert_eq!(
        user.sql(
            "",
            "select count(*) from latest(t) where n in (1, 3, 4) or (_partition = 0 and _offset = 0)"
        ),
        ["0"]
    );
    let table =
        "create table u (id varchar primary key, N bigint) with (kafka_topic='t'); select n from u where id = 'a'";
    assert_eq!(user.sql("", table), ["2"]);
}

#[test]
fn a_sort_and_a_join_spill() {
    let user = User::of("127.0.0.1:1");
    let rows = "(select value as n, repeat('x', 1000) || value as text from generate_series(1, 100000))";
    let script = format!(
        "select count(*), max(length(a.text) + length(b.text)) from {rows} a join {rows} b using (n);
        select count(*), max(n) from (select n, rank() over (order by text desc) as r from {rows}) where r = 1"
    );
    assert_eq!(user.sql("--memory 64MiB", &script), ["100000|2012", "1|99999"]);
}

#[test]
fn no_statement_overflows_the_stack() {
    let user = User::of("127.0.0.1:1");
    let sum = |terms: usize| format!("select {} from generate_series(1, 1)", vec!["value"; terms].join(" + "));
    assert_eq!(user.sql("", &sum(490)), ["490"]);
    assert_eq!(user.sql("", &vec!["select 1"; 400].join(" union ")), ["1"]);
    user.sql_fails("", &sum(100_000), "an expression may have 1000 tokens");
    user.sql_fails(
        "",
        &vec!["select 1, 2"; 100_000].join(" union "),
        "a statement may have SELECT",
    );
    user.sql_fails("", &format!("select {}1", "(".repeat(100_000)), "nested too deeply");
    let list = Vec::from_iter((0..2000).map(|n| n.to_string())).join(", ");
    assert_eq!(user.sql("", &format!("select 1999 in ({list})")), ["true"]);
}

#[test]
fn a_sick_cluster_gives_no_half_answer() {
    let (user, _broker) = User::with_broker("--nodes 3 --topic orders:3:1");
    user.send_orders(0..30);
    let partitions = user.rows("kt broker-ctl show partitions orders");
    user.succeed(&format!("kt broker-ctl stop {}", partitions[2]["leader"]));
    user.sql_fails("", "select count(*) from orders", "cannot read partition orders-2");
    assert_eq!(
        user.sql("", "select count(id) from orders where _partition < 2"),
        ["20"]
    );
}

#[test]
fn ctrl_c_and_a_closed_pipe_end_a_query() {
    let (user, _broker) = User::with_broker("--topic orders:3");
    user.send_orders(0..3);
    assert_eq!(
        user.succeed("kt sql 'select 1 as n from orders emit changes' -o jsonl | head -1"),
        "{\"n\":1}\n"
    );
    for query in [
        "select * from orders emit changes",
        "select * from generate_series(1, 1000000000000)",
    ] {
        let mut running = user.start(&format!("kt sql '{query}' -o csv"));
        running.wait_for("2");
        running.signal(libc::SIGINT);
        assert_eq!(running.finish().0, 130);
    }
}

#[test]
fn flink_gets_what_kt_refuses() {
    let (user, _broker) = User::with_broker("--topic orders:3");
    user.send_orders(0..3);
    let sessions =
        "select userId, windowstart, count(*) n from orders window session (5 minutes) group by 1 emit changes";
    let join = "create stream pairs as select a.id, b.total::double t, log(b.total) l from orders a join orders b within 1 hour on a.userId = b.userId";
    for query in [
        sessions,
        join,
        "select * from orders a join orders b using (id) emit changes",
    ] {
        user.sql_fails("", query, "Apache Flink");
    }
    user.write("q.sql", format!("{sessions}; {join}"));
    let flink = user.succeed("kt sql -f q.sql --to-flink");
    for part in [
        "`ship` ROW<`city` STRING>",
        "WATERMARK FOR `rowtime`",
        "GROUP BY `userId`, SESSION(`orders`.`rowtime`, INTERVAL '5' MINUTE);",
        "'topic' = 'pairs'",
        "LOG10(`b`.`total`)",
        "`b`.`rowtime` BETWEEN `a`.`rowtime` - INTERVAL '1' HOUR AND `a`.`rowtime` + INTERVAL '1' HOUR;",
    ] {
        assert!(flink.contains(part), "{part} in {flink}");
    }
    assert_eq!(user.succeed("kt topics list"), "orders\n");
}

/// Flink 2.3 takes these types for this schema, and no others.
#[test]
fn flink_gets_the_subjects_own_avro_schema() {
    let (user, _broker, registry) = with_registry("--topic t:1");
    let time = |unit| json!({"type": "long", "logicalType": format!("timestamp-{unit}")});
    let fields = json!([
        {"name": "State", "type": {"type": "enum", "name": "E", "symbols": ["A"]}},
        {"name": "more", "type": ["null", {"type": "map", "values": "E"}]},
        {"name": "sent", "type": time("millis")},
        {"name": "fine", "type": time("micros")},
    ]);
    user.write(
        "t.avsc",
        json!({"type": "record", "name": "shop.T", "fields": fields}).to_string(),
    );
    user.write("t.json", r#"{"State":"A","more":null,"sent":1,"fine":1}"#);
    user.succeed(&format!("kt produce t --avsc t.avsc {registry} < t.json"));
    user.fail(
        &format!("kt sql {registry} --to-flink 'select * from t'"),
        "fine of t has a time that is finer than milliseconds",
    );
    user.write(
        "q.sql",
        "create stream s (state string, more map<string, string>, sent timestamp, fine bigint) \
         with (kafka_topic='t', value_format='avro'); create stream o as select sent from s",
    );
    let flink = user.succeed(&format!("kt sql {registry} -f q.sql --to-flink"));
    for part in [
        "`state` STRING NOT NULL,",
        "`more` MAP<STRING NOT NULL, STRING NOT NULL>,",
        "`sent` TIMESTAMP(3) NOT NULL,",
        "`fine` BIGINT NOT NULL,",
        r#""aliases":["State"]"#,
        "CAST(`sent` AS TIMESTAMP(3))",
    ] {
        assert!(flink.contains(part), "{part} in {flink}");
    }
}

#[test]
fn a_backup_can_be_asked() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed(r#"seq 4 | sed 's/.*/{"n":&}/' | kt produce t && kt delete-records t --before-offset 1 && kt copy --topic t --to ./b"#);
    let asked = user
        .succeed("kt dev --from-backup ./b -- kt sql 'select sum(n) as total, min(_offset) as lowest from t' -o jsonl");
    assert_eq!(asked, "{\"total\":9,\"lowest\":1}\n");
}

#[test]
fn iso_timestamps_compare_and_sort_as_times() {
    let (user, _broker) = User::with_broker("--topic t");
    let times = [
        "2026-03-01T10:30:00+02:00",
        "2026-03-01T09:00:00Z",
        "2026-03-01T09:00:00.500Z",
    ];
    user.send("t", times.map(|at| json!({"value": {"at": at}})));

    for (condition, count) in [
        ("between '2026-03-01 08:00:00' and '2026-03-01 09:00:00'", "2"),
        ("= '2026-03-01 08:30:00'", "1"),
        ("> '2026-03-01T09:00:00Z'", "1"),
        ("like '%Z'", "2"),
        ("in ('2026-03-01 09:00:00', 'n/a')", "1"),
        ("is not distinct from '2026-03-01 09:00:00'", "1"),
        ("= '2026-03-01T09:00:00.000000500Z'", "0"),
        ("< '2026-3-1 24:00:00'", "3"),
    ] {
        assert_eq!(
            user.sql("", &format!("select count(*) from t where at {condition}")),
            [count],
            "{condition}"
        );
    }

    for query in [
        "select at from t order by at",
        "select distinct at from t order by 1",
        "select max(at) over (order by at rows 1 preceding) m from t order by _offset",
        "select unnest(array_agg(at order by at)) from t",
        "select greatest(at, '2026-03-01T11:00:00+09:00') from t",
    ] {
        assert_eq!(user.sql("", query), times, "{query}");
    }
    for ending in ["", "group by _partition", "group by _partition emit changes"] {
        let found = user.sql("--stop-at-end", &format!("select min(at), max(at) from t {ending}"));
        assert_eq!(found, [format!("{}|{}", times[0], times[2])], "{ending}");
    }
}

#[test]
fn set_operations_that_count_rows_are_refused() {
    for operator in ["EXCEPT ALL", "INTERSECT ALL"] {
        let query = format!("select count(*) from (select 1 {operator} select 1)");
        User::of("127.0.0.1:1").sql_fails("", &query, &format!("{operator} is not supported"));
    }
}

#[kt_needs::time]
#[test]
fn an_open_transaction_fails_a_query_only_if_it_hides_committed_records() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("echo before | kt produce t");
    let _producer = open_transaction(&user.servers, "t");
    assert_eq!(user.sql("", "select count(*) from t"), ["1"]);

    user.succeed("echo behind | kt produce t");
    assert_eq!(user.sql("", "select count(*) from t where _offset < 1"), ["1"]);
    user.sql_fails("", "select count(*) from t", "holds back committed records");

    let advice = "SET 'isolation.level' = 'read_uncommitted'; select count(*) from t";
    assert_eq!(user.sql("", advice), ["3"]);
}
