use super::with_registry;
use crate::support::user::User;

const INVOICES: &str = r#"a:{"order":16,"total":9.50,"at":1}
b:{"order":71,"total":20,"at":2}
a:{"order":30,"total":1,"at":3}
"#;

/// Returns what a failed expectation has printed.
#[track_caller]
fn failure(user: &User, line: &str) -> String {
    let done = user.run(line);
    assert_eq!(done.exit, 1, "{line}: {}{}", done.out(), done.err());
    done.out() + &done.err()
}

#[test]
fn counts_and_filters() {
    let (user, _broker) = User::with_broker("--topic t:3 --topic empty:2");
    user.write("in", INVOICES);
    user.succeed("kt produce t -K : --file in");
    for holding in [
        "t --filter value.order=71 --within 1h",
        "t --count 3 --within 1h",
        "t empty --at-least 2 --within 0",
        "empty --none --for 100ms",
        "t --filter key=b --unique-keys",
    ] {
        assert!(user.succeed(&format!("kt expect {holding}")).starts_with("ok "));
    }
    for (line, text) in [
        (
            "t --filter value.order=17 --filter key=a --within 0",
            "- value.order  expected  17\n    +              found     16\n      key          is        a",
        ),
        ("t --count 2 --within 1h", "expected exactly 2 records, but found 3"),
        ("t --count 4 --within 100ms", "looked at 3 records of t"),
        ("t --none --for 1h", "is one too many"),
        ("t --unique-keys", "has the key of t-"),
        (
            "t --filter value.ordr=1 --within 0",
            "no record had JSON with the field value.ordr",
        ),
        ("emty --none", "did you mean 'empty'?"),
        ("empty --none --within 5s", "say with --for"),
        ("empty --none --for 5", "add a unit"),
    ] {
        let printed = failure(&user, &format!("kt expect {line}"));
        assert!(printed.contains(text), "{line}: {printed}");
    }
}

#[test]
fn a_file_is_compared_and_written() {
    let (user, _broker) = User::with_broker("--topic t:3");
    user.write("in", INVOICES);
    user.succeed("kt produce t -K : --file in && kt consume t -o jsonl > saved && kt expect t --like saved");
    user.succeed("kt expect t --like f --ignore value.at --update --count 3");
    let file = std::fs::read_to_string(user.path("f")).unwrap();
    assert_eq!(
        file.lines().next(),
        Some(r#"{"key":"a","value":{"order":16,"total":9.50}}"#)
    );
    let windows = format!("\u{feff}{}", file.replace('\n', "\r\n").replace("9.50", "9.5"));
    user.write(
        "windows",
        Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes)),
    );
    user.succeed("kt expect t --like windows");
    user.write("reversed", Vec::from_iter(file.lines().rev()).join("\n"));
    assert!(failure(&user, "kt expect t --like reversed").contains("in another order"));
    user.succeed("kt expect t --like reversed --any-order");
    user.write("wrong", file.replace(":20", r#":"<20>""#));
    assert!(
        failure(&user, "kt expect t --like wrong --junit out/r.xml").contains("line 3 did not come; nearest is t-")
    );
    let report = std::fs::read_to_string(user.path("out/r.xml")).unwrap();
    assert!(
        report.contains(r#"failures="1""#) && report.contains("value.total  expected  &quot;&lt;20&gt;&quot;"),
        "{report}"
    );
    failure(&user, "kt expect t --like f --update --count 2");
    assert_eq!(std::fs::read_to_string(user.path("f")).unwrap(), file);
    user.write("typo", "{\"key\":\"a\"}\n{\"key\":\"a\",\"vaule\":1}");
    user.fail(
        "kt expect t --like typo",
        r#"typo: line 2: a record has no field "vaule""#,
    );
}

#[test]
fn only_what_a_command_writes_counts() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("echo old | kt produce t");
    let around = |options: &str, script: &str| format!("kt expect {options} -- sh -c '{script}'");
    user.succeed(&around("t --count 1", "echo new | kt produce t"));
    user.succeed(&around("later --count 2", "seq 2 | kt produce later"));
    for (script, text) in [
        (
            "kt topics alter t --partitions 2; echo x | kt produce t -p 1",
            "t-1 at offset 0",
        ),
        ("exit 3", "sh ended with exit code 3"),
        ("kt topics delete t && kt topics create t", "was deleted meanwhile"),
    ] {
        let printed = failure(&user, &around("t --none", script));
        assert!(printed.contains(text), "{printed}");
    }
}

#[test]
fn what_cannot_be_read_is_no_pass() {
    let (user, _broker, registry) = with_registry("--nodes 3 --topic t:1:3 --topic thin:3:1");
    user.succeed(&format!(
        "kt datagen t --avsc person.avsc {registry} && kt expect t --valid --count 10 {registry}"
    ));
    user.fail("kt expect t --none --filter value.id=1", "was not decoded");
    user.succeed("echo plain | kt produce t");
    assert!(failure(&user, &format!("kt expect t --valid {registry}")).contains("t-0 at offset 10 names no schema"));
    user.succeed("kt expect thin --none --junit r.xml && kt broker-ctl kill 3");
    failure(&user, "kt expect thin --none --wait 1s --junit r.xml");
    assert!(
        std::fs::read_to_string(user.path("r.xml"))
            .unwrap()
            .contains(r#"errors="1""#)
    );
}

#[test]
fn a_group_has_caught_up_before_the_marker_of_a_transaction() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed("seq 3 | kt produce t -p 0 --atomic");
    assert!(failure(&user, "kt expect --caught-up g --within 0").contains("no committed offsets"));
    user.succeed("kt consumer-groups reset-offsets g --topic t:0 --to-offset 2 --execute");
    assert!(failure(&user, "kt expect t --caught-up g --within 0").contains("found     2"));
    let mut waiting = user.start("kt expect --caught-up g --within 1h");
    user.succeed("kt consumer-groups reset-offsets g --topic t:0 --to-offset 3 --execute");
    assert_eq!(waiting.finish().0, 0);
}
