//! The harms that the gate finds in any plan, and its questions.

use super::Row;
use crate::support::session::Session;
use crate::support::user::User;

/// `old` has a record that is a month old, and `new` has a fresh one. Both keep everything.
const TWO_TOPICS: &str = r#"kt topics create old new --partitions 1 --config retention.ms=-1 --config cleanup.policy=compact,delete
    echo "{\"key\":\"k\",\"value\":\"v\",\"timestamp\":$((($(date +%s) - 2592000) * 1000))}" | kt produce old --input-format jsonl
    echo k:v | kt produce new -K :"#;

pub const ROWS: &[Row] = &[
    Row {
        id: "unnamed-retention",
        broker: "",
        setup: TWO_TOPICS,
        harmful: "kt configs unset --topic new --topic old retention.ms",
        has_dry_run: true,
        state: "kt configs describe --entity-type topics",
        healthy: "kt configs unset new retention.ms && kt undo",
    },
    Row {
        id: "split-keys",
        broker: "--topic plain",
        setup: TWO_TOPICS,
        harmful: "kt topics --alter --topic 'plain|new' --partitions 3",
        has_dry_run: true,
        state: "kt topics describe",
        healthy: "kt topics alter plain --partitions 2 && kt topics alter new --partitions 1",
    },
    Row {
        id: "internal-topic",
        broker: "--topic t",
        setup: "kt groups reset g --topic t --to-latest --execute",
        harmful: "kt topics --alter --topic __consumer_offsets --partitions 60",
        has_dry_run: true,
        state: "kt topics describe __consumer_offsets",
        healthy: "kt topics alter t --partitions 60",
    },
    Row {
        id: "no-undo",
        broker: "--topic t",
        setup: "kt configs set t segment.ms=86400001",
        harmful: "trap '' XFSZ; ulimit -f 0; kt configs set t segment.ms=86400003",
        has_dry_run: true,
        state: "kt configs get t segment.ms",
        healthy: "KT_JOURNAL=/dev/null/journal kt configs set t segment.ms=86400002",
    },
];

#[test]
fn each_harm_is_refused_unless_accepted() {
    super::walk(ROWS);
}

#[test]
fn an_undo_names_no_retention_and_the_advice_does() {
    let (user, _broker) = User::with_broker("");
    user.succeed(TWO_TOPICS);
    user.succeed("kt configs set old cleanup.policy=compact retention.ms=1d");

    let refusal = user.fail(
        "kt undo 2 --dry-run && kt configs unset old cleanup.policy",
        "--accept unnamed-retention",
    );
    let advice = refusal.lines().find_map(|line| line.split_once("name that: "));
    user.warn(advice.unwrap().1, "topic old loses 1 record");

    user.succeed("kt configs set old retention.ms=-1");
    user.fail("kt undo --dry-run", "--accept unnamed-retention");
    user.fail("kt undo --yes --force", "--accept unnamed-retention");
    user.succeed("kt undo --accept unnamed-retention");
}

/// Returns the question, and the exit code.
fn answer(user: &User, line: &str, answer: &str) -> (String, Option<i32>) {
    let mut session = Session::start(user.command(line));
    let question = session.wait_for("[y/N]");
    session.press(answer);

    (question, session.finish())
}

#[test]
fn a_terminal_is_asked_about_harms_and_losses() {
    let (user, _broker) = User::with_broker("");
    user.succeed(TWO_TOPICS);

    let (question, exit) = answer(&user, "kt topics alter new --partitions 2", "y\n");
    assert!(question.contains("Do it anyway?") && exit == Some(0), "{question}");

    let (question, exit) = answer(&user, "echo y | kt topics delete old", "n\n");
    assert!(
        question.contains("topic old loses 1 record") && exit == Some(1),
        "{question}"
    );

    let mut in_ci = Session::start(user.command("CI=true kt topics delete old"));
    assert_eq!(in_ci.finish(), Some(0));
    assert_eq!(user.succeed("kt topics list"), "new\n");
}

#[test]
fn a_protected_cluster_is_named_in_one_question_with_all_changes() {
    let (user, _broker) = User::with_broker("--topic a --topic b");
    user.succeed("kt acls add b --allow-principal User:ann");
    user.succeed(&format!("kt context add prod -b {} --protected", user.servers));
    let state = || user.succeed("kt configs describe --entity-type topics; kt get-offsets; kt acls list");

    for (line, listed) in [
        ("kt configs set a b segment.ms=1d", "segment.ms of topic b"),
        ("kt topics delete a", "- topic a"),
        ("echo x | kt produce b", ""),
        ("kt acls remove b", "User:ann"),
    ] {
        let before = state();
        let (question, exit) = answer(&user, line, "n\n");
        assert!(
            question.contains(listed) && question.contains("cluster 'prod'"),
            "{question}"
        );
        assert_eq!((exit, state()), (Some(1), before.clone()));

        assert_eq!(answer(&user, line, "y\n").1, Some(0));
        assert_ne!(state(), before);
    }
}

#[test]
fn a_bare_undo_stops_at_a_command_without_an_entry() {
    let (user, _broker) = User::with_broker("--topic t");

    for (number, attempt) in [
        (1, "kt configs set t retention.ms=soon"),
        (3, "kt configs set t --no-such-option"),
        (5, "kt configs set t segment.ms=1d"),
        (7, "kt confgs set t flush.ms=5"),
        (9, "kt configs sett t flush.ms=5"),
        (11, "kt apply missing.yaml --prun"),
        (13, "kt batch missing"),
        (15, "kt features upgrade --no-such-option"),
        (
            17,
            "(trap '' XFSZ; ulimit -f 0; kt configs set t flush.ms=5 --accept no-undo)",
        ),
    ] {
        user.succeed("kt configs set t segment.ms=1d");
        user.run(attempt);

        user.fail("kt undo", &format!("run 'kt undo {number}'"));
        user.succeed(&format!("kt undo {number}"));
    }

    user.succeed("kt configs set t segment.ms=1d && kt configs set t segment.ms=2d");
    user.run("kt topics describe typo; kt configs set t retention.ms=soon --dry-run");
    assert_eq!(
        user.succeed("kt undo >&2 && kt undo >&2 && kt configs get t segment.ms"),
        "604800000\n"
    );
}

#[test]
fn a_change_is_refused_if_its_old_state_cannot_be_read() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt broker-ctl fail DescribeConfigs UNKNOWN_SERVER_ERROR");
    user.fail("kt configs set t segment.ms=1d", "--accept no-undo");

    user.write("quick", "default.api.timeout.ms=1000\nrequest.timeout.ms=1000\n");
    user.succeed("kt broker-ctl drop DescribeClientQuotas");

    user.fail(
        "kt quotas alter --client-id c producer_byte_rate=5 --command-config quick",
        "--accept no-undo",
    );
    assert_eq!(user.succeed("kt broker-ctl heal >&2; kt quotas list -o jsonl"), "");
}

#[test]
fn advice_acts_on_the_cluster_of_the_refused_command() {
    let (user, _default) = User::with_broker("--topic t");
    let (other, _broker) = User::with_broker("--topic t --topic u");
    user.write("old", r#"{"value":"v","timestamp":1600000000000}"#);
    user.write("batch", "produce u --input-format jsonl --file old");

    for (topic, line) in [("t", "produce t --input-format jsonl --file old"), ("u", "batch batch")] {
        let refusal = user.fail(&format!("kt {line} -b {}", other.servers), "expired-records");
        let advice = refusal.lines().find_map(|line| line.split_once("keep them: "));
        user.succeed(advice.unwrap().1);

        assert_eq!(other.succeed(&format!("kt configs get {topic} retention.ms")), "-1\n");
    }
    assert_ne!(user.succeed("kt configs get t retention.ms"), "-1\n");
}

#[test]
fn a_batch_stops_at_the_line_that_is_refused() {
    let (user, _broker) = User::with_broker("--topic t:1:1:cleanup.policy=compact");
    user.succeed("echo k:v | kt produce t -K :");

    user.write(
        "harmful",
        "topics create first\nconfigs set first segment.ms=1d\ntopics alter t --partitions 2",
    );
    let said = user.fail("kt batch harmful", "--accept split-keys");
    assert!(
        said.contains("line 3: the command failed; 2 before it succeeded"),
        "{said}"
    );
    assert_eq!(user.succeed("kt topics list"), "first\nt\n");

    user.write(
        "healthy",
        "configs set t cleanup.policy=delete\ntopics alter t --partitions 2",
    );
    user.succeed("kt batch healthy");

    user.succeed("kt configs set t cleanup.policy=compact");
    user.write("accepted", "topics create second\ntopics alter t --partitions 3");
    user.succeed("kt batch accepted --accept split-keys");
}

#[test]
fn an_acl_in_the_notation_of_another_tool_gets_the_form_to_write() {
    let (user, _broker) = User::with_broker("");
    let deny = "kt acls add t --dry-run --deny-principal";

    user.fail(&format!("{deny} User:/C=US/CN=a"), "Write 'User:CN=a,C=US'");
    user.fail(&format!("{deny} User:a --deny-host '[::1]'"), "Write 0:0:0:0:0:0:0:1");

    // LDAP directories name users like this, and so does a mapping rule that ends in `/L`.
    user.succeed(&format!("{deny} User:cn=a,ou=b"));
}
