//! `--jq` means what jq does, and keeps the meaning of records.

use crate::support::user::User;
use crate::support::{in_parallel, tests_dir};

#[kt_needs::reference_jq]
#[test]
fn expressions_have_the_results_of_jq() {
    let corpus = std::fs::read_to_string(tests_dir("fixtures/jq.txt")).unwrap();
    let lines: Vec<_> = corpus.lines().filter(|line| !line.starts_with('#')).collect();
    let (input, expressions) = lines.split_first().unwrap();

    let (user, _broker) = User::with_broker("--topic t:1");
    user.write("input.json", input);
    user.succeed("kt produce t --file input.json");

    let results = |line: &str, expression: &str| {
        let mut command = user.command(line);
        command.env("EXPRESSION", expression);
        command.env("KT_JQ_TEST", "set").env("TZ", "UTC");

        let output = command.output().unwrap();
        (output.status.success(), String::from_utf8(output.stdout).unwrap())
    };
    let differences = in_parallel(expressions, 4, |expression| {
        let expected = results(r#"jq-1.8 -rc "$EXPRESSION" input.json"#, expression);

        let found = [
            results(r#"kt consume t --jq ".value | fromjson | $EXPRESSION""#, expression),
            results(r#"kt consume t --embed-json --jq ".value | $EXPRESSION""#, expression),
        ];
        let other = found.iter().find(|found| **found != expected);
        other.map(|other| format!("{expression}\n  jq: {expected:?}\n  kt: {other:?}\n"))
    });

    assert_eq!(results("jq-1.8 .id input.json", ""), (true, "7\n".to_owned()));
    let differences: Vec<_> = differences.into_iter().flatten().collect();
    assert!(differences.is_empty(), "{}", differences.concat());
}

#[test]
fn a_record_on_which_the_expression_fails_can_be_skipped() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(r#"{ seq 300; echo '{"id":'; seq 301 600; echo '{'; } | kt produce t"#);
    let consume = "kt consume t --jq '.value | fromjson'";

    user.fail(consume, "at offset 300 of t-0");

    let skipping = user.run(&format!("{consume} --skip-message-on-error"));
    assert_eq!((skipping.exit, skipping.out()), (0, user.succeed("seq 600")));
    assert!(skipping.err().contains("at offset 300 of t-0"), "{}", skipping.err());
    assert!(skipping.err().contains("skipped 2 records"), "{}", skipping.err());
}

#[test]
fn the_limit_counts_the_records_with_a_result() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 5000 | kt produce t");
    let consume = "kt consume t -g g --jq '.value | fromjson | select(. % 700 == 0)'";

    assert_eq!(user.succeed(&format!("{consume} -n 3")), "700\n1400\n2100\n");
    assert_eq!(user.succeed("kt consume t -g g -n 1"), "2101\n");
}

#[test]
fn the_users_library_of_jq_is_not_loaded() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.write(".jq", "def length: 7;");

    assert_eq!(user.succeed("HOME=$PWD kt topics list --jq length"), "1\n");
}

#[test]
fn a_binary_part_does_not_pass_for_null() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(r"printf 'a:6f6b\nb:08c801\n' | kt produce t -K : --value-format hex");

    for options in [
        "--jq '{key, value}'",
        "--jq '.value? // 0'",
        "-o json --jq 'map(.value)'",
    ] {
        user.fail(&format!("kt consume t {options}"), "the value at offset 1 is not text");
    }

    assert_eq!(
        user.succeed("kt consume t --jq '.value // .value_base64'"),
        "ok\nCMgB\n"
    );
    assert_eq!(
        user.succeed(r#"kt consume t --jq 'select(.key == "a") | .value'"#),
        "ok\n"
    );
}

#[test]
fn a_comparison_of_unlike_types_gets_a_warning() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(r#"echo '{"name": {"string": "Bo"}, "n": "5"}' | kt produce t"#);
    let select = |condition| format!("kt consume t --embed-json --jq '.value | select({condition})'");

    user.warn(&select(r#".name == "Bo""#), "--avro-json readable");
    user.warn(&select(".n > 7"), "tonumber");
    assert_eq!(user.run(&select(r#".n == 5 or .n == "5""#)).err(), "");
}

#[test]
fn a_group_commits_an_array_only_after_its_output() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed("{ seq 5; echo broken; seq 5; } | kt produce t");
    let drain = "kt consume t -g g --stop-at-end -X auto.commit.interval.ms=1 -o json --jq";

    user.fail(&format!("{drain} 'map(.value | fromjson)'"), "commits none");
    if cfg!(target_os = "linux") {
        user.fail(&format!("{drain} length > /dev/full"), "commits none");
    }

    assert_eq!(user.succeed(&format!("{drain} length")), "11\n");
    assert_eq!(user.succeed(&format!("{drain} length")), "0\n");
}
