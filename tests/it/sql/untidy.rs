//! A value is never changed to fit a type, and what is left out is said.

use serde_json::json;

use super::support::with_registry;
use crate::support::user::User;

fn stream(columns: &str) -> String {
    format!("create stream s ({columns}) with (kafka_topic='t', value_format='json');")
}

#[test]
fn a_column_widens_exactly_or_the_query_stops() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let usual = r#"{"quoted":9,"id":1.5,"huge":20000000000000000000,"mixed":9,"empty":null,"zip":1}"#;
    let odd = r#"{"quoted":"100","id":9007199254740993,"huge":0.75,"mixed":"n/a","empty":100,"zip":"007"}"#;
    user.send("t", [usual, odd, usual].map(|value| json!({"value": value})));
    assert_eq!(
        user.sql(
            "",
            "select max(quoted), max(id)::varchar, min(huge)::varchar, max(try_cast(mixed as int)) from t"
        ),
        ["100|9007199254740993.0|0.75|9"]
    );
    for query in ["select max(mixed) from t", "select mixed as m from t order by m"] {
        user.sql_fails("--skip-bad", query, "offset 0 of partition t-0 has a number in mixed");
    }
    for (field, advice) in [
        ("id", "DECIMAL"),
        ("huge", "DECIMAL(38, 2)"),
        ("empty", "BIGINT"),
        ("zip", "VARCHAR"),
    ] {
        let said = user.sql_fails(
            "--sample 2",
            &format!("select {field} from t"),
            &format!("offset 1 of partition t-0 cannot be decoded: {field}"),
        );
        assert!(said.contains(&format!("declare it {advice}")), "{said}");
    }
    user.sql_fails(
        "",
        &(stream("huge decimal(38, 1)") + "select * from s"),
        "0.75 is not of type DECIMAL(38, 1)",
    );
    user.sql_fails(
        "",
        &(stream("n int") + "insert into s values (1.5)"),
        "1.5 would become 1",
    );
    user.write("ids.csv", "id\n1.5\n9007199254740993\n");
    assert_eq!(
        user.sql("", "select max(id)::varchar from 'ids.csv'"),
        ["9007199254740993.0"]
    );
}

#[test]
fn fields_that_differ_in_case_are_not_confused() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.send(
        "t",
        [r#"{"ID":1,"id":2}"#, r#"{"id":2,"ID":1}"#, r#"{"ID":3}"#].map(|value| json!({"value": value})),
    );
    assert_eq!(user.sql("", &(stream("id int") + "select id from s")), ["2", "2", "3"]);
    user.sql_fails("", &(stream("Id int") + "select id from s"), "both match the column Id");
    user.sql_fails("", "select Id from t", "ID and id differ only in case");
}

#[test]
fn old_avro_records_have_the_aliases_and_defaults_of_the_latest_schema() {
    let (user, _broker, registry) = with_registry("--topic t:1");
    let old = vec![json!({"name": "cost", "type": "int"})];
    let new = vec![
        json!({"name": "price", "type": "long", "aliases": ["cost"]}),
        json!({"name": "unit", "type": "string", "default": "EUR"}),
    ];
    for (mut fields, values) in [(old, r#""cost":5"#), (new, r#""price":7,"unit":"USD""#)] {
        fields.push(json!({"name": "part", "type": {"type": "record", "name": "P", "fields": fields}}));
        user.write(
            "r.avsc",
            json!({"type": "record", "name": "R", "fields": fields}).to_string(),
        );
        user.succeed(&format!(
            r#"echo '{{{values},"part":{{{values}}}}}' | kt produce t --avsc r.avsc {registry}"#
        ));
    }
    assert_eq!(
        user.sql(&registry, "select price, unit, cost, part.price, part.unit from t"),
        ["5|EUR|5|5|EUR", "7|USD|null|7|USD"]
    );
}

#[test]
fn what_is_left_out_is_said() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.send("t", [json!({"value": {"at": "2026-01-01T00:00:00.000001Z"}})]);
    for (script, text) in [
        (
            "select count(*) from t window tumbling (size 1 hour) emit final",
            "1 row whose window is still open",
        ),
        ("set 'commit.interval.ms' = '1'", "has no effect"),
        ("set timezone = 'Europe/Berlin'", "always UTC"),
        (&(stream("at timestamp") + "select * from s"), "TIMESTAMP(9)"),
        ("select from_unixtime(1)", "takes seconds here"),
    ] {
        user.write("q.sql", script);
        let said = user.run("kt sql -f q.sql --stop-at-end").err();
        assert!(said.contains(text), "{script}: {said}");
    }
}

#[test]
fn a_copy_to_csv_has_no_formulas_unless_it_is_told_to() {
    let user = User::of("127.0.0.1:1");
    for (options, text) in [
        ("", "'=a,n\n'=1+1,-2\n"),
        ("options (escape_formulas false)", "=a,n\n=1+1,-2\n"),
    ] {
        user.sql(
            "",
            &format!(r#"copy (select '=1+1' as "=a", -2 as n) to 'o.csv' {options}"#),
        );
        assert_eq!(user.succeed("cat o.csv"), text);
    }
}

#[test]
fn the_numbers_of_a_json_file_keep_their_digits() {
    let (user, _broker) = User::with_broker("");
    user.write("a.json", r#"[{"id":1.5,"quoted":9,"o":{"l":[0.25]},"odd":1}, {"id":9007199254740993,"quoted":"100","o":{"l":[20000000000000000001]},"odd":"n/a"}]"#);
    assert_eq!(
        user.sql(
            "",
            "select max(id)::varchar, max(quoted), max(o['l'][1])::varchar from 'a.json'"
        ),
        ["9007199254740993.0|100|20000000000000000001.00"]
    );
    user.sql_fails("", "select max(odd) from 'a.json'", "odd");
}
