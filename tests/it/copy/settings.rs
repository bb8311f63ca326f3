//! The replicas and configs of a topic in the target.

use super::Sides;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

impl User {
    /// The configs that are set on a topic, in one line.
    fn overrides(&self, topic: &str) -> String {
        let line = format!(r#"kt configs describe --topic {topic} --jq '.[] | "\(.name)=\(.value)"' | sort | xargs"#);
        self.succeed(&line).trim().to_owned()
    }

    fn replica_count(&self, topic: &str) -> usize {
        self.rows(&format!("kt topics describe {topic}"))[0]["replicas"]
            .as_array()
            .unwrap()
            .len()
    }
}

#[test]
fn replicas_come_back_where_the_target_has_the_brokers() {
    let single = "--nodes 3 --override default.replication.factor=1 --override min.insync.replicas=1";
    let sides = Sides::new("--nodes 3 --override min.insync.replicas=2 --topic t:1:3", single);
    let user = &sides.from;
    user.succeed("seq 3 | kt produce t && kt backup create ./b && kt backup restore ./b --to there");
    assert_eq!(sides.to.replica_count("t"), 3);
    assert_eq!(sides.to.overrides("t"), "min.insync.replicas=2");

    let chosen = "kt backup restore ./b --to there --rename one --replication-factor 1 --config segment.ms=1h";
    user.warn(chosen, "min.insync.replicas=1 in place of 2");
    assert_eq!(sides.to.replica_count("one"), 1);
    assert_eq!(sides.to.overrides("one"), "min.insync.replicas=1 segment.ms=3600000");
    user.succeed(&format!("{chosen} --verify"));

    user.warn(
        "kt dev -- kt backup restore ./b",
        "replication factor of 1 in place of 3",
    );
    user.fail(
        "kt backup restore ./b --to there --rename four --replication-factor 4",
        "refuses",
    );
}

#[test]
fn the_retention_of_an_existing_topic_is_shortened_only_if_asked() {
    let sides = Sides::new("--override log.retention.check.interval.ms=3600000", "");
    let user = &sides.from;
    user.succeed("kt topics create t --config retention.ms=1h --config cleanup.policy=delete");
    user.write_aged("old", 7200);
    user.succeed("kt backup create ./b");
    let restore = "kt backup restore ./b --to there";

    user.warn(restore, "topic t gets retention.ms=-1");
    user.warn(restore, "keeps retention.ms=-1");
    user.succeed(&format!("{restore} --verify"));
    sides.to.succeed("kt broker-ctl retain t");
    assert_eq!(sides.to.values("t"), "old");

    user.warn(&format!("{restore} --config retention.ms=1h"), "warning: ");
    assert_eq!(sides.to.overrides("t"), "cleanup.policy=delete retention.ms=3600000");

    sides
        .to
        .succeed("kt topics create table --config cleanup.policy=compact");
    user.fail(&format!("{restore} --rename table"), "keeps cleanup.policy=compact");
}

#[test]
fn a_new_topic_keeps_records_as_its_source_does() {
    let sides = Sides::new("--override log.retention.ms=-1 --topic t", "");
    let user = &sides.from;
    user.succeed("kt topics create users --config cleanup.policy=compact && kt backup create b");

    sides.copy("--topic t,users");
    user.succeed("kt backup restore b --to there --rename 'restored.*'");

    for prefix in ["", "restored."] {
        assert_eq!(sides.to.overrides(&format!("{prefix}t")), "retention.ms=-1");
        assert_eq!(sides.to.overrides(&format!("{prefix}users")), "cleanup.policy=compact");
    }
}

#[test]
fn a_mirror_keeps_records_as_its_source_does() {
    let sides = Sides::new(
        "--override log.retention.ms=-1 --topic t --topic older",
        "--topic a.older",
    );
    let factors = [
        "",
        "offset.storage.",
        "checkpoints.topic.",
        "heartbeats.topic.",
        "offset-syncs.topic.",
    ];
    let factors = factors.map(|prefix| format!("{prefix}replication.factor=1\n")).concat();
    sides.from.write(
        "mm2",
        format!(
            "clusters=a,b\na.bootstrap.servers={}\nb.bootstrap.servers={}\na->b.enabled=true\n{factors}",
            sides.from.servers, sides.to.servers
        ),
    );

    let _mirror = sides.from.start("kt mirror mm2");
    wait_until(LIMIT, "the topic that existed is synced", || {
        sides.to.overrides("a.older") == "retention.ms=-1"
    });
    assert_eq!(sides.to.overrides("a.t"), "retention.ms=-1");
}

#[test]
fn append_times_are_kept_and_the_topic_assigns_them_again() {
    let sides = Sides::new("", "");
    let user = &sides.from;
    user.succeed("kt topics create t --config message.timestamp.type=LogAppendTime");

    for _night in 0..2 {
        user.succeed("seq 3 | kt produce t && kt backup create ./b && kt backup restore ./b --to there");
        assert_eq!(sides.to.overrides("t"), "message.timestamp.type=LogAppendTime");
    }
    let timestamps = |user: &User| user.succeed("kt consume t --jq .timestamp");
    assert_eq!(timestamps(&sides.to), timestamps(user));
}

/// A topic with records that its present configs would reject: one from the future, and one without a key.
fn with_outdated_records() -> Sides {
    let sides = Sides::new("", "");
    let user = &sides.from;

    user.succeed("kt topics create t --config message.timestamp.after.max.ms=7d");
    user.write_aged("future", -2 * 86_400);
    user.succeed("for n in 1 2 3; do seq -f $n:%g 2000 | kt produce t -K :; done");
    user.succeed(
        "kt configs alter --topic t --add-config cleanup.policy=compact --delete-config message.timestamp.after.max.ms",
    );
    user.commit(2);
    user.succeed("kt backup create ./b");
    sides
}

#[test]
fn records_that_the_present_configs_reject_are_restored() {
    let sides = with_outdated_records();
    let user = &sides.from;

    user.succeed("kt backup restore ./b --to there --dry-run && kt backup restore ./b --to there");
    sides.assert_equal("t");
    assert_eq!(sides.to.committed(), [2]);
    assert_eq!(sides.to.overrides("t"), "cleanup.policy=compact");
}

#[test]
fn a_killed_restore_sets_the_real_configs_when_it_resumes() {
    let sides = with_outdated_records();
    let user = &sides.from;

    let mut restore = user.start("kt backup restore ./b --to there --rate 100");
    wait_until(LIMIT, "a record arrives", || {
        sides.to.run("kt consume t -n 1").out() == "future\n"
    });
    restore.signal(libc::SIGKILL);
    restore.finish();
    assert!(sides.to.overrides("t").contains("cleanup.policy=delete"));

    // What somebody sets meanwhile stays.
    sides.to.succeed("kt configs set t retention.bytes=1000000000");
    user.succeed("kt backup restore ./b --to there");
    sides.assert_equal("t");
    assert_eq!(
        sides.to.overrides("t"),
        "cleanup.policy=compact retention.bytes=1000000000"
    );
}

#[test]
fn compaction_stays_on_for_records_of_a_topic_that_was_never_compacted() {
    let sides = Sides::new("--topic t", "");
    sides.from.succeed("echo no-key | kt produce t");
    sides.to.succeed("kt topics create t --config cleanup.policy=compact");

    sides
        .from
        .fail("kt copy --to there --topic t --dry-run", "it has no key");
    sides.from.fail("kt copy --to there --topic t", "refuses a record");
    assert_eq!(sides.to.overrides("t"), "cleanup.policy=compact");
}

#[test]
fn a_topic_that_cannot_be_relaxed_does_not_stop_the_others() {
    let sides = Sides::new(
        "--topic t",
        "--override super.users=User:nobody --override allow.everyone.if.no.acl.found=true",
    );
    let user = &sides.from;
    user.succeed("kt topics create later --config message.timestamp.after.max.ms=7d && seq 20000 | kt produce t");
    let in_two_days = chrono::Utc::now().timestamp_millis() + 2 * 86_400_000;
    user.succeed(&format!(
        r#"echo '{{"value":"v","timestamp":{in_two_days}}}' | kt produce later --input-format jsonl"#
    ));
    user.commit(2);
    sides.to.succeed(
        "kt acls add --topic later --allow-principal User:ANONYMOUS --operation Create --operation Write \
         --operation DescribeConfigs",
    );

    user.fail(
        "kt copy --to there --topic later,t --with groups --accept open-topic",
        "needs AlterConfigs",
    );
    sides.assert_equal("t");
    assert_eq!(sides.to.committed(), [2]);
}
