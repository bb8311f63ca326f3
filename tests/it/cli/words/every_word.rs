//! Under `kt`, every word is used or refused, and all names are checked before the first change. The unit tests of
//! `dispatch` walk all commands; these show that nothing happens to the cluster.

use crate::support::broker::Broker;
use crate::support::terminal::{StartedBy, screen};
use crate::support::user::User;

#[test]
fn a_second_verb_deletes_no_topic() {
    let (user, _broker) = User::with_broker("--topic orders:1");
    user.succeed("kt topics alter orders --set retention.ms=30d");

    user.succeed("kt topics alter orders --delete retention.ms --if-exists");
    user.fail("kt topics describe orders --delete", "second action");
    user.fail("kt topics delete orders --delete-config a.b", "it is for 'alter'");
    user.fail(
        "kt topics --topic orders --delete retention.ms --if-exists",
        "unexpected argument",
    );
    user.fail(
        "kt topics delete orders retention.ms=1 --if-exists",
        "unexpected argument",
    );
    user.fail("kt topics delete orders --dry-run=false", "takes no value");

    let configs = user.succeed("kt topics describe orders");
    assert!(!configs.contains("retention.ms"), "{configs}");
}

#[test]
fn all_topics_are_checked_before_the_first_change() {
    let (user, _broker) = User::with_broker("--topic ev:1 --topic ev-1:1");
    user.succeed("echo kept | kt produce ev");

    user.fail("kt topics purge ev,typo", "'typo' does not exist");
    user.fail("kt topics delete 'ev|typo'", "'typo' does not exist");
    user.fail("kt topics purge 'ev-*'", "write 'ev-.*'");
    user.fail("kt topics delete ev ''", "the name is empty");
    user.fail("kt topics create new ev", "no topic was created");

    assert_eq!(user.succeed("kt topics list"), "ev\nev-1\n");
    assert_eq!(user.succeed("kt consume ev"), "kept\n");
}

#[test]
fn kafkas_pattern_needs_only_one_of_its_alternatives() {
    let (user, _broker) = User::with_broker("--topic a:1");

    user.warn("kt topics --delete --topic 'a|gone'", "skipping 'gone'");
    assert_eq!(user.succeed("kt topics list"), "\n");
}

#[test]
fn a_topic_with_more_partitions_stops_the_growth_of_the_others() {
    let (user, _broker) = User::with_broker("--topic a:3 --topic b:1");

    user.fail(
        "kt topics alter a b --partitions 2",
        "the 3 of topic a; nothing was changed",
    );
    assert_eq!(user.rows("kt topics describe b").len(), 1);
}

#[test]
fn a_stray_word_grants_and_revokes_nothing() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt acls add orders --allow-principal User:a --operation Read");

    for line in [
        "remove orders User:a --yes",
        "--add --topic orders --allow-principal User:b --operation Read Write",
        "--add --cluster kafka-cluster --allow-principal User:b",
    ] {
        user.fail(&format!("kt acls {line}"), "unexpected argument");
    }
    assert_eq!(user.rows("kt acls list").len(), 1);
}

#[test]
fn a_change_that_did_nothing_says_so() {
    let (user, _broker) = User::with_broker("--topic orders:1");

    user.warn("kt topics create orders -p 9 --if-not-exists", "was not changed");
    user.warn("kt topics delete gone --if-exists", "nothing was deleted");
    user.warn("kt topics alter gone -p 2 --if-exists", "nothing was changed");
}

#[test]
fn a_topic_that_an_acl_hides_is_not_absent() {
    let (user, _broker) = User::with_broker(
        "--topic hidden:1 --override allow.everyone.if.no.acl.found=true --override super.users=User:admin",
    );
    user.succeed("kt acls add hidden --allow-principal User:other --operation All");

    for verb in ["delete", "purge", "describe", "alter -p 2"] {
        user.fail(&format!("kt topics {verb} hidden --if-exists"), "not authorized");
    }
}

#[test]
fn undo_does_not_pass_over_a_newer_change_on_another_cluster() {
    let (user, _prod) = User::with_broker("--topic t:1");
    let staging = Broker::with_args(&["--topic", "t:1"]);
    user.succeed(&format!("kt context add staging -b {}", staging.bootstrap()));
    let is_set = |options: &str| {
        user.succeed(&format!("kt topics describe t {options}"))
            .contains("retention.ms")
    };

    user.succeed("kt topics alter t retention.ms=90d");
    user.succeed("kt topics alter t retention.ms=30d --context staging");

    let refusal = user.fail("kt undo", "to revert it, run 'kt undo 2'");
    assert!(refusal.contains("run 'kt undo 1'"), "{refusal}");
    assert!(is_set("") && is_set("--context staging"));

    user.warn("kt undo 2", "on context 'staging'");
    assert!(is_set("") && !is_set("--context staging"));
}

#[test]
fn a_piped_config_serves_every_line_of_a_batch() {
    let (user, _default) = User::with_broker("");
    let other = Broker::with_args(&[]);
    user.write("lines", "topics create a\ntopics create b\n");

    let config = format!("--command-config <(echo bootstrap.servers={})", other.bootstrap());
    user.succeed(&format!("kt batch lines {config} && kt undo --dry-run {config}"));

    assert_eq!(user.succeed("kt topics list"), "\n");
    assert_eq!(user.succeed(&format!("kt topics list {config}")), "a\nb\n");
}

#[test]
fn a_terminal_shows_an_incomplete_command_completed() {
    let user = User::of("");
    let on_terminal = |line: &str| screen(user.command(&format!("{line} 2>&1")), (100, 50), StartedBy::Script);

    let shown = on_terminal("kt topics create -p 3 --context prod");
    assert!(
        shown.contains("For example: kt topics create -p 3 --context prod TOPIC\n"),
        "{shown}"
    );

    let shown = on_terminal("kt topics alter orders");
    assert!(
        shown.contains("For example: kt topics alter orders --config "),
        "{shown}"
    );
}

#[test]
fn the_help_of_a_verb_has_only_its_options() {
    let help = User::of("").succeed("kt topics create --help");

    assert!(help.lines().count() <= 30, "{help}");
    assert!(
        help.contains("--if-not-exists") && !help.contains("--if-exists"),
        "{help}"
    );
}

#[test]
fn an_empty_name_is_refused_even_by_a_verb_that_only_reads() {
    let user = User::of("127.0.0.1:1");

    for line in [
        "topics list --topic ''",
        "configs describe --entity-type users --entity-name ''",
    ] {
        user.fail(&format!("kt {line}"), "is a variable not set?");
    }
}

#[test]
fn a_mistyped_property_is_named() {
    let (user, _broker) = User::with_broker("--topic t:1");

    user.fail(
        "echo x | kt console-producer t --reader-property parse.keys=true",
        "Did you mean parse.key?",
    );
    user.fail(
        "kt console-consumer t --last 1 --formatter-property print.header=true",
        "did you mean print.headers?",
    );
}

#[test]
fn a_refused_expectation_replaces_the_report_of_an_earlier_run() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt expect t --none --junit report.xml");
    let passed = user.succeed("cat report.xml");

    user.fail("kt expect t --none --count 3 --junit report.xml", "cannot be used with");

    let replaced = user.succeed("cat report.xml");
    assert!(replaced.contains("<error") && !passed.contains("<error"), "{replaced}");
}

#[test]
fn a_cluster_that_another_overrides_gets_a_warning() {
    let (user, broker) = User::with_broker("");
    let servers = broker.bootstrap();
    user.warn(
        &format!("kt topics list -X bootstrap.servers=127.0.0.1:1 -b {servers}"),
        "bootstrap.servers=127.0.0.1:1 has no effect",
    );
}
