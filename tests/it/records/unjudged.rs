//! Nothing is written or committed until a filter or `--jq` could judge one record.

use crate::support::user::User;

const CUSTOMERS: &str = r#"printf '{"country":"%s","closed":null}\n' DE FR DE | kt produce t"#;

fn left_for(user: &User, group: &str) -> usize {
    let records = user.succeed(&format!("kt consume t --from-group {group}"));

    records.lines().count()
}

#[test]
fn a_mistyped_filter_copies_nothing() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(CUSTOMERS);

    for filter in [
        "value.contry!=DE",
        "value.contry=FR",
        ".land != \"DE\"",
        "header.country!=DE",
        r#".["contry"] != "DE""#,
        r#".closed == null and .contry != "DE""#,
        r#".country == "FR" or .land != "DE""#,
        r#"(if ."contry" == "DE" then false else true end)"#,
    ] {
        user.fail(
            &format!("kt copy t --to $KT_BOOTSTRAP_SERVER --rename copied --filter '{filter}'"),
            "--accept unmatched-guard",
        );
    }
    assert_eq!(user.succeed("kt topics list"), "t\n");

    user.succeed("kt copy t --to $KT_BOOTSTRAP_SERVER --rename both --filter '.country != null and .closed == null'");

    // A null shows that the name is right.
    user.succeed("kt copy t --to $KT_BOOTSTRAP_SERVER --rename open --filter value.closed=null");

    // The records of a later run may lack the field.
    let copy = "kt copy t --to $KT_BOOTSTRAP_SERVER --rename copied --filter 'value.country!=DE'";
    user.succeed(&format!("{copy} && echo {{}} | kt produce t && {copy}"));
    assert_eq!(user.rows("kt consume copied").len(), 2);
}

#[test]
fn a_group_commits_nothing_by_a_mistyped_filter_or_expression() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(CUSTOMERS);
    user.succeed("kt groups reset g --topic t --to-earliest --execute && echo gone: | kt produce t -K : --null ''");
    let drain =
        "kt consume t -g g --stop-at-end --skip-message-on-error -X max.poll.records=1 -X auto.commit.interval.ms=10";

    user.fail(
        &format!("{drain} --jq .value.country"),
        "--jq has failed on every record",
    );
    user.fail(&format!("{drain} --filter value.contry=FR"), "--accept unmatched-guard");
    for condition in [r#".contry == "FR""#, r#".closed == null and .land != "DE""#] {
        user.fail(
            &format!("{drain} --jq '.value // empty | fromjson | select({condition})'"),
            "--accept unmatched-guard",
        );
    }
    user.fail(&format!("{drain} --key 5 --key-format long"), "no key has the format");
    user.fail(&format!("{drain} --value-format long"), "no record could be decoded");
    assert_eq!(left_for(&user, "g"), 4);

    user.succeed(&format!("{drain} --filter value.contry=FR --accept unmatched-guard"));
    assert_eq!(left_for(&user, "g"), 0);
}

#[test]
fn one_judged_record_lets_a_group_commit_the_partitions_before_it() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed("echo {} | kt produce t -p 0");

    let mut member = user.start("kt consume t -g g -F -n 2 --filter 'value.n!=1'");
    member.wait_for("{}");
    user.succeed(r#"echo '{"n":2}' | kt produce t -p 1"#);

    assert_eq!(member.finish().0, 0);
    assert_eq!(left_for(&user, "g"), 0);
}

#[test]
fn a_record_that_needs_gigabytes_is_named_and_earlier_output_is_kept() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("printf '%s\\n' 1 412345678 | kt produce t");

    let done = user.run("kt consume t --jq '(.value | tonumber) as $id | null | .[$id] = 1 | length'");
    assert_eq!((done.exit, done.out().as_str()), (1, "2\n"));
    assert!(done.err().contains("at offset 1 of t-0"), "{}", done.err());
}

#[test]
fn an_expectation_does_not_pass_by_a_field_that_no_record_has() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(CUSTOMERS);

    user.fail("kt expect t --filter 'value.land!=DE'", "--accept unmatched-guard");
    user.fail(
        r#"kt expect t --count 0 --filter '."contry" == "DE"'"#,
        "--accept unmatched-guard",
    );
    user.succeed("kt expect t --filter 'value.country!=DE' && kt expect t --none --filter 'value.error!=null'");
}

#[test]
fn a_repeated_job_may_get_only_records_without_an_optional_field() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let job = "kt consume t -g g --stop-at-end --filter value.vip=true";

    user.succeed(&format!(r#"echo '{{"vip":true}}' | kt produce t && {job}"#));
    user.succeed(&format!("echo {{}} | kt produce t && {job}"));
    assert_eq!(left_for(&user, "g"), 0);
}

#[test]
fn a_group_commits_by_a_select_whose_fields_exist() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(CUSTOMERS);

    for (index, query) in [
        r#".value | fromjson | select(.country == "IT")"#,
        "select(.offset > 5 or .key != null)",
        r#".value | fromjson | {land: .country} | select(.land == "FR")"#,
        r#".value | fromjson | .land = .country | select(.land == "FR")"#,
        r#".value | capture("(?<land>[A-Z]+)") | select(.land == "FR")"#,
        ".value | fromjson | .nick // .country",
    ]
    .iter()
    .enumerate()
    {
        user.succeed(&format!("kt consume t -g g{index} --stop-at-end --jq '{query}'"));
        assert_eq!(left_for(&user, &format!("g{index}")), 0, "{query}");
    }

    // The topic's older records show that the name is right.
    user.succeed(
        "echo {} | kt produce t && kt consume t -g g0 --stop-at-end --jq '.value | fromjson | select(.country)'",
    );
    assert_eq!(left_for(&user, "g0"), 0);
}
