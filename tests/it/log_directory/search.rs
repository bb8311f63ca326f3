//! Finding records in a partition's directory.

use super::user_with;
use crate::support::terminal::{StartedBy, screen};
use crate::support::user::User;

/// Fails if there is a warning.
fn offsets(user: &User, arguments: &str) -> Vec<i64> {
    let printed = user.succeed(&format!("kt dump-log {arguments} --jq .offset 2>&1"));

    printed.lines().map(|line| line.parse().expect(line)).collect()
}

#[test]
fn a_search_finds_what_a_whole_dump_has_whatever_the_indexes_say() {
    for damage in ["crash", "rm orders-0/*index", r"put $(orders 170 index) 6 '\x3c\x20'"] {
        let user = user_with(damage);
        let all = user.rows("kt dump-log data/orders-0/*.log --print-data-log");

        for (from, to) in [(0, 3), (168, 172), (222, 264), (449, 450)] {
            let found = offsets(&user, &format!("data/orders-0 --from-offset {from} --to-offset {to}"));
            assert_eq!(found, (from..to).collect::<Vec<_>>(), "{damage}");

            let since = all[from as usize]["timestamp"].as_i64().unwrap();
            let later = all.iter().filter(|row| row["timestamp"].as_i64() >= Some(since));
            assert_eq!(
                offsets(&user, &format!("data/orders-0 --from-time {since}")).len(),
                later.count(),
                "{damage}"
            );
        }
    }
}

#[test]
fn the_index_saves_reading_the_rest() {
    let user = user_with("zero $(orders 170) 0 100");

    assert_eq!(offsets(&user, "data/orders-0 --from-offset 330 --to-offset 331"), [330]);
}

#[test]
fn producers_and_decoded_records_can_be_selected() {
    let user = user_with("true");
    let id = &user.rows("kt dump-log data/payments-0/*.log")[0]["producer_id"];

    assert_eq!(offsets(&user, &format!("data/payments-0 --producer-id {id}")).len(), 24);
    assert!(offsets(&user, "data/payments-0 --producer-id 987654").is_empty());

    let topics = "data/__cluster_metadata-0 --cluster-metadata-decoder --filter value.data.name=refunds";
    assert_eq!(offsets(&user, topics).len(), 1);
}

#[test]
fn deleted_and_preallocated_files_are_read_without_a_warning() {
    let user = user_with("crash; resize $(orders 340) 100000; mv $(orders 0) $(orders 0).deleted");

    assert_eq!(
        offsets(&user, "data/orders-0/*.deleted data/orders-0 --deep-iteration").len(),
        450
    );
    assert_eq!(user.run("kt dump-log data/refunds-0/*index").err(), "");
}

#[test]
fn a_count_limits_every_output() {
    let user = user_with("true");

    // The second segment begins at offset 170.
    assert_eq!(offsets(&user, "data/orders-0 -O 168 -n 4"), [168, 169, 170, 171]);
    assert_eq!(offsets(&user, "data/orders-0 --offset 3 --until-offset 5 -n 9"), [3, 4]);
    assert_eq!(user.rows("kt dump-log --salvage data/orders-0 -n 3").len(), 3);
    assert_eq!(user.succeed("kt dump-log data/orders-0 -n 0 -o json"), "[]\n");

    let formatted = user.succeed(r"kt dump-log data/orders-0 -O 169 -n 2 -f '%t %p %o\n'");
    assert_eq!(formatted, "orders 0 169\norders 0 170\n");

    let text = user.succeed("kt dump-log data/orders-0 -n 2 > out && cat out");
    assert!(
        user.succeed("kt dump-log data/orders-0 --print-data-log")
            .starts_with(&text)
    );
    assert_eq!(text.matches("| offset: ").count(), 2, "{text}");

    user.fail("kt dump-log data/orders-0/*.index -n 1", "has none");
    user.fail("kt dump-log data/orders-0 -O -3", "a number from 0");
}

#[test]
fn a_format_prints_only_what_consumers_get() {
    let user = user_with("true");

    let dump = user.run(r"kt dump-log data/payments-0 -f '%o\n'");
    assert_eq!(
        dump.out(),
        user.succeed("kt dump-log --salvage data/payments-0 --jq .offset")
    );
    assert!(dump.err().contains("Left out 6 uncommitted records"), "{}", dump.err());
}

#[test]
fn a_terminal_gets_a_table_with_labels() {
    let user = user_with("true");
    let on_terminal = |line: &str| screen(user.command(line), (80, 1000), StartedBy::Script);

    let table = on_terminal("kt dump-log data/payments-0/*.log");
    assert!(table.contains("OFFSET") && !table.contains("baseOffset"), "{table}");
    assert_eq!(table.matches("(uncommitted)").count(), 6, "{table}");
    assert!(table.contains("(ABORT of producer "), "{table}");

    let kafkas = on_terminal("kt dump-log data/payments-0/*.log -o kafka");
    assert!(kafkas.contains("baseOffset"), "{kafkas}");
}

#[test]
fn an_expression_gets_each_record_in_order() {
    let user = user_with("true");
    user.succeed(r#"(seq 5000 | sed 's/.*/{"n":&}/'; echo junk) > lines"#);
    user.succeed("kt dev --data-dir new --topic t -- kt produce t --file lines");

    let dump = |options: &str| user.succeed(&format!("kt dump-log new/t-0 {options}"));
    let numbers = user.succeed("seq 5000");
    assert_eq!(dump("--to-offset 5000 --jq '.value | fromjson | .n'"), numbers);
    assert_eq!(dump("--to-offset 5000 --jq '.offset + 1'"), numbers);
    assert_eq!(
        dump("-n 2 --jq '.value | fromjson | select(.n > 4000) | .n'"),
        "4001\n4002\n"
    );

    let failed = user.run("kt dump-log new/t-0 --print-data-log --jq '.value | fromjson | .n'");
    assert_eq!(failed.out(), numbers);
    assert!(failed.err().contains("at offset 5000 of"), "{}", failed.err());
}
