//! What a script of jobs needs beyond its single statements.

use serde_json::json;

use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const END: &str = "--stop-at-end";

#[test]
fn a_join_waits_for_the_jobs_that_fill_its_table() {
    let (user, _broker) = User::with_broker("--topic signups:2 --topic purchases");
    user.send(
        "signups",
        (0..5000).map(|n| json!({"value": {"u": n, "name": format!("n{n}")}})),
    );
    user.send("purchases", (0..50).map(|n| json!({"value": {"u": n * 100 + 99}})));
    user.write(
        "jobs.sql",
        "CREATE STREAM clean AS SELECT u, name FROM signups;
         CREATE TABLE people AS SELECT u, latest_by_offset(name) name FROM clean GROUP BY u;
         CREATE STREAM named AS SELECT p.name FROM purchases b JOIN people p ON b.u = p.u",
    );

    let mut jobs = user.start("kt sql -f jobs.sql");
    jobs.wait_for("job named waits until job people has filled people");
    wait_until(LIMIT, "the purchases are processed", || {
        user.run("kt groups describe kt-sql-named --jq '.[].lag'").out() == "0\n"
    });
    assert_eq!(user.sql("", "select count(*) from named"), ["50"]);

    user.fail(
        "kt sql --stop-at-end 'CREATE STREAM early AS SELECT p.name FROM purchases b JOIN latest(people) p ON b.u = p.u;
         INSERT INTO people SELECT u, name FROM signups WHERE u = 1 PARTITION BY u'",
        "the statement in line 2 fills people only later",
    );
    assert!(!user.succeed("kt topics list").contains("early"));
}

#[test]
fn a_new_target_keeps_what_its_source_keeps() {
    let (user, _broker) = User::with_broker("--topic plain");
    user.succeed(
        "kt topics create archive -p 2 --config retention.ms=-1 --config retention.bytes=500 --config max.message.bytes=5000000 &&
         kt topics create compacted --config cleanup.policy=compact",
    );
    for topic in ["plain", "compacted"] {
        user.send(topic, [json!({"key": "k", "value": {"n": 1}})]);
    }
    user.write("large", json!({"n": 1, "text": "x".repeat(2_000_000)}).to_string());
    user.succeed("kt produce archive -X max.request.size=5000000 < large");

    user.sql(
        END,
        "CREATE STREAM a WITH (PARTITIONS=1) AS SELECT * FROM archive;
         CREATE STREAM b AS SELECT * FROM compacted;
         CREATE STREAM c AS SELECT * FROM plain;
         CREATE STREAM d WITH (RETENTION_MS=5000000) AS SELECT * FROM compacted;
         CREATE STREAM events (n BIGINT) WITH (KAFKA_TOPIC='plain', VALUE_FORMAT='JSON', TIMESTAMP='n');
         CREATE STREAM old AS SELECT * FROM events;
         CREATE TABLE e WITH (RETENTION_MS=86400000) AS SELECT count(*) n FROM plain WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY n",
    );
    let configs = |topic: &str| {
        let line =
            format!(r#"kt configs describe --topic {topic} --jq '[.[] | "\(.name)=\(.value)"] | sort | join(" ")'"#);
        user.succeed(&line).trim().to_owned()
    };
    assert_eq!(
        ["a", "b", "c", "d", "old", "e"].map(configs),
        [
            "max.message.bytes=5000000 retention.bytes=1000 retention.ms=-1",
            "retention.bytes=-1 retention.ms=-1",
            "",
            "retention.bytes=-1 retention.ms=5000000",
            "retention.ms=-1",
            "cleanup.policy=compact,delete retention.ms=86400000",
        ]
    );

    user.warn(
        "kt sql --stop-at-end 'CREATE STREAM d WITH (RETENTION_MS=1) AS SELECT * FROM compacted'",
        "RETENTION_MS has no effect",
    );
    let table = "CREATE TABLE f WITH (RETENTION_MS=1) AS SELECT n, count(*) c FROM plain GROUP BY n";
    user.sql_fails(END, table, "needs a stream or a windowed table");
}

#[test]
fn a_row_on_which_the_query_fails_is_named_or_skipped() {
    let (user, _broker) = User::with_broker("--topic t");
    let record = |(key, a, b)| json!({"key": key, "value": {"k": key, "a": a, "b": b}});
    user.send("t", [("x", 6, 2), ("x", 6, 0), ("y", 9, 3), ("z", 1, 0)].map(record));

    for (job, place, query, expected) in [
        (
            "STREAM s AS SELECT a / b r FROM t",
            "offset 1 of partition t-0",
            "s",
            "3 3",
        ),
        (
            "TABLE g AS SELECT k, sum(a / b) r FROM t GROUP BY k",
            "offset 1 of",
            "latest(g)",
            "3 3",
        ),
        (
            "TABLE h AS SELECT k, sum(a) / sum(b) r FROM t GROUP BY k",
            "group \"z\"",
            "latest(h)",
            "3 6",
        ),
        (
            "TABLE l AS SELECT a / b r FROM latest(t)",
            "offset 1 of",
            "latest(l)",
            "3 3",
        ),
        (
            "STREAM j AS SELECT u.r FROM t JOIN (SELECT k, a / b r FROM latest(t)) u ON t.k = u.k",
            "offset 1 of",
            "j",
            "3 3 3",
        ),
    ] {
        user.sql_fails(END, &format!("CREATE {job}"), &format!("the query fails on {place}"));

        let script = format!("CREATE {job}; SELECT r FROM {query} ORDER BY r");
        assert_eq!(
            user.sql("--stop-at-end --skip-bad", &script).join(" "),
            expected,
            "{job}"
        );
    }
}

#[test]
fn the_state_of_a_group_may_be_larger_than_a_record() {
    let (user, _broker) = User::with_broker("--topic views");
    let job =
        "CREATE TABLE visitors AS SELECT page, count_distinct(who) n FROM views GROUP BY page; SELECT n FROM visitors";
    let visit = |numbers: std::ops::Range<i32>| {
        user.send(
            "views",
            numbers.map(|n| json!({"value": {"page": "home", "who": format!("{n:0500}")}})),
        );
        user.sql(END, job).pop()
    };

    assert_eq!(visit(0..10).unwrap(), "10");
    assert_eq!(visit(0..3000).unwrap(), "3000");
    let parts = || user.succeed("kt consume _kt-sql-visitors-state --jq .key | grep -c '^part '");
    let before: usize = parts().trim().parse().unwrap();

    assert_eq!(visit(2990..3010).unwrap(), "3010");
    assert!(before > 10 && parts().trim().parse::<usize>().unwrap() <= before + 2);
}

#[test]
fn a_time_is_converted_although_a_step_has_dropped_its_zone() {
    let (user, _broker) = User::with_broker("--topic t");
    user.send(
        "t",
        [json!({"value": {"utc": "2026-10-23T00:08:00Z", "local": "2026-10-23 09:00:00"}})],
    );
    let hour = |time: &str, rest: &str| {
        let query = format!("SELECT extract(hour FROM {time} AT TIME ZONE 'America/New_York') FROM {rest}");
        user.sql("", &query).remove(0)
    };

    for (time, rest, expected) in [
        ("date_trunc('hour', utc)", "t GROUP BY date_trunc('hour', utc)", "20"),
        ("CAST(utc AS TIMESTAMP)", "t", "20"),
        ("x", "(SELECT max(utc::timestamp) + interval '1 hour' x FROM t)", "21"),
        ("CAST(utc AS TIMESTAMP) AT TIME ZONE 'UTC'", "t", "20"),
        ("CAST(local AS TIMESTAMP)", "t", "9"),
        ("TIMESTAMP '2026-10-23 09:00:00'", "t", "9"),
        (
            "date_trunc('day', utc::timestamptz AT TIME ZONE 'America/New_York')",
            "t",
            "0",
        ),
    ] {
        assert_eq!(hour(time, rest), expected, "{time}");
    }
}

#[test]
fn a_tombstone_gets_a_new_key_only_from_its_old_one() {
    let (user, _broker) = User::with_broker("--topic t");
    user.send(
        "t",
        [
            json!({"key": "a", "value": {"city": "Bonn"}}),
            json!({"key": "a", "value": null}),
        ],
    );
    user.sql(
        END,
        "CREATE STREAM by_city AS SELECT * FROM t PARTITION BY coalesce(city, 'none');
         CREATE STREAM upper AS SELECT * FROM t PARTITION BY UCASE(_key)",
    );

    let records = |topic: &str| user.succeed(&format!(r#"kt consume {topic} --jq '"\(.key) \(.value == null)"'"#));
    assert_eq!(records("by_city"), "Bonn false\n");
    assert_eq!(records("upper"), "A false\nA true\n");
}

#[test]
fn the_recipe_for_removing_duplicates_keeps_the_first_of_each() {
    let (user, _broker) = User::with_broker("--topic clicks");
    let click = |url| json!({"timestamp": 1_700_000_000_000_i64, "value": {"url": url}});
    user.send("clicks", ["a", "a", "b", "a", "c", "b"].map(click));

    let script = "SET 'cache.max.bytes.buffering' = '0';
        CREATE STREAM c (url VARCHAR) WITH (KAFKA_TOPIC='clicks', FORMAT='JSON');
        CREATE TABLE counted AS SELECT url, count(*) n FROM c WINDOW TUMBLING (SIZE 1 SECOND) GROUP BY url;
        CREATE STREAM updates (url VARCHAR, n BIGINT) WITH (KAFKA_TOPIC='counted', FORMAT='JSON');
        CREATE STREAM firsts WITH (FORMAT='JSON') AS SELECT url FROM updates WHERE n = 1;
        CREATE STREAM copied WITH (FORMAT='JSON') AS SELECT url FROM c;
        SELECT url FROM firsts;
        SELECT n, WINDOWSTART, WINDOWEND FROM counted WHERE url = 'a' AND WINDOWSTART > '2001-01-01'";
    assert_eq!(
        user.sql(END, script),
        ["a", "b", "c", "3|2023-11-14T22:13:20Z|2023-11-14T22:13:21Z"]
    );

    user.sql_fails("", "SELECT windowstart FROM counted", "add WINDOWSTART to the SELECT");
}

#[test]
fn a_condition_guards_a_division() {
    let (user, _broker) = User::with_broker("--topic z");
    user.send("z", [1, 0, 2, 0, 1].map(|y| json!({"value": {"x": 4, "y": y}})));

    user.sql(END, "CREATE STREAM good AS SELECT y FROM z WHERE y <> 0 AND x / y > 0");
    assert_eq!(user.sql("", "select count(*) from good"), ["3"]);
}

#[test]
fn a_join_stops_if_its_table_is_created_again_and_loses_nothing() {
    let (user, _broker) = User::with_broker("--topic signups --topic purchases");
    let purchase = || user.send("purchases", [json!({"value": {"u": 1}})]);
    user.send("signups", [json!({"value": {"u": 1, "name": "a"}})]);
    purchase();
    user.write(
        "jobs.sql",
        "CREATE TABLE people AS SELECT u, latest_by_offset(name) name FROM signups GROUP BY u;
         CREATE STREAM named AS SELECT p.name FROM purchases b JOIN people p ON b.u = p.u",
    );

    let mut jobs = user.start("kt sql -f jobs.sql");
    jobs.wait_for("job named waits until");
    user.succeed("kt console-consumer named --from-beginning -n 1 --isolation-level read_committed");
    user.succeed("kt topics delete people --yes && kt topics create people --config cleanup.policy=compact");
    purchase();
    jobs.wait_for("start job people again to fill it");

    user.succeed("kt sql --stop-at-end -f jobs.sql");
    assert_eq!(user.sql("", "select count(*) from named"), ["2"]);
}

#[test]
fn a_join_stops_when_its_table_is_recreated() {
    let (user, _broker) = User::with_broker("--topic people --topic purchases");
    user.send("people", [json!({"key": "a", "value": {"u": 1}})]);
    user.send("purchases", [json!({"value": {"u": 1}})]);

    let mut job =
        user.start("kt sql 'CREATE STREAM named AS SELECT p.u FROM purchases b JOIN latest(people) p ON b.u = p.u'");
    user.succeed("kt expect named --within 60s && kt topics delete people && kt topics create people");
    user.send("purchases", [json!({"value": {"u": 1}})]);

    let (exit, log) = job.finish();
    assert!(exit == 1 && log.contains("--accept unfilled-table"), "{log}");
    assert_eq!(user.succeed("kt groups describe kt-sql-named --jq '.[].lag'"), "1\n");
}
