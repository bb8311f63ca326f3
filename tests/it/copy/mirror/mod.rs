//! `kt mirror`.

mod accidents;
mod java;
mod slips;

use super::{KEEPING, Sides, source};
use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const EXACTLY_ONCE: &str = "b.exactly.once.source.support = enabled\n";

/// A file for the flow from `a` to `b`, which does all its chores every second.
fn properties(a: &User, b: &User, more: &str) -> String {
    let mut text = format!(
        "clusters = a, b\na.bootstrap.servers = {}\nb.bootstrap.servers = {}\na->b.enabled = true\n\
         sync.group.offsets.enabled = true\nreplication.factor = -1\n",
        a.servers, b.servers
    );
    for chore in [
        "refresh.topics",
        "sync.topic.configs",
        "sync.topic.acls",
        "emit.checkpoints",
        "sync.group.offsets",
    ] {
        text += &format!("{chore}.interval.seconds = 1\n");
    }
    for topic in ["checkpoints.topic", "heartbeats.topic", "offset-syncs.topic"] {
        text += &format!("{topic}.replication.factor = -1\n");
    }
    for storage in ["offset", "config", "status"] {
        text += &format!("{storage}.storage.replication.factor = -1\n");
    }
    text + more
}

impl User {
    fn wait_for_output(&self, line: &str, text: &str) {
        wait_until(LIMIT, &format!("'{line}' prints '{text}'"), || {
            self.run(line).out().contains(text)
        });
    }

    /// The number of committed records.
    fn count(&self, topic: &str) -> usize {
        let line = format!("kt consume {topic} --isolation-level read_committed -f '%o\\n'");
        self.run(&line).out().lines().count()
    }
}

impl Sides {
    pub(super) fn configure(&self, more: &str) {
        self.from
            .write("mm2.properties", properties(&self.from, &self.to, more));
    }

    fn mirror(&self) -> Running {
        self.from.start("kt mirror mm2.properties")
    }

    #[track_caller]
    fn wait_until_mirrored(&self) {
        let want = self.from.records("t");
        wait_until(LIMIT, "all records have arrived", || self.to.count("a.t") >= want.len());
        let got = self.to.records("a.t");
        assert!(want == got, "{} records became {}", want.len(), got.len());
    }

    /// Waits until group `g` would go on with the same records on both sides.
    fn wait_until_translated(&self) {
        let want = self.from.next_keys("t");
        assert_eq!(want.lines().count(), 3, "{want}");
        self.to.wait_for_output("kt consumer-groups list", "g\n");
        wait_until(LIMIT, "the group is translated", || self.to.next_keys("a.t") == want);
    }

    fn move_group(&self, offset: i64) {
        let line = format!("kt consumer-groups reset-offsets g --topic t --to-offset {offset} --execute");
        self.from.succeed(&line);
    }
}

#[track_caller]
fn stop(mut mirror: Running) -> String {
    mirror.signal(libc::SIGINT);
    let (code, log) = mirror.finish();
    assert_eq!(code, 130, "{log}");
    log
}

#[kt_needs::time]
#[test]
fn records_arrive_unchanged_and_groups_go_on_with_the_same_record() {
    let old = "--as-version 2.8";
    for (from, to, more) in [(old, "", ""), ("", old, EXACTLY_ONCE), ("", "--nodes 3", EXACTLY_ONCE)] {
        let sides = Sides::new(&format!("{} {from}", source()), &format!("{KEEPING} {to}"));
        sides.from.make_history();
        sides.configure(more);
        let mirror = sides.mirror();
        sides.wait_until_mirrored();
        sides.wait_until_translated();
        assert!(stop(mirror).contains("a->b: mirroring 4 of the source's partitions"));

        // The next process knows the offsets of records that it has not copied itself.
        sides.from.fill(2000..2030, "");
        sides.to.succeed("kt consumer-groups delete g");
        sides.move_group(333);
        let _mirror = sides.mirror();
        sides.wait_until_mirrored();
        sides.wait_until_translated();
    }
}

#[kt_needs::time]
#[test]
fn a_group_is_never_moved_backwards_nor_while_it_is_active() {
    let sides = Sides::new(&source(), &format!("{KEEPING} --topic other"));
    sides.from.fill(0..300, "");
    sides.move_group(50);
    sides.configure("");
    let mut mirror = sides.mirror();
    sides.wait_until_translated();
    let ahead = sides.to.next_keys("a.t");

    let checkpoints = sides.to.count("a.checkpoints.internal");
    sides.move_group(10);
    wait_until(LIMIT, "it has checkpoints", || {
        sides.to.count("a.checkpoints.internal") > checkpoints
    });
    assert_eq!(sides.to.next_keys("a.t"), ahead);

    let _member = sides.to.start("kt consume other -g g");
    sides.to.succeed("kt broker-ctl wait stable g");
    sides.move_group(70);
    mirror.wait_for("group 'g' were not set: it is active in the target");
    assert_eq!(sides.to.next_keys("a.t"), ahead);
}

#[test]
fn topics_partitions_configs_and_acls_follow() {
    let sides = Sides::new(&source(), KEEPING);
    sides.configure("topics = t, new.*\ntopics.exclude = newest");
    sides.from.succeed(
        "kt configs alter --topic t --add-config segment.ms=9999999,min.insync.replicas=7,segment.jitter.ms=5 && \
         kt acls add --topic t --allow-principal User:writer --operation Write && \
         kt acls add --topic t --allow-principal User:boss --operation All",
    );
    let listed = sides.from.rows("kt mirror mm2.properties --dry-run");
    let want = serde_json::json!({"flow": "a->b", "topic": "t", "partitions": 3, "remote_topic": "a.t", "remote_partitions": null});
    assert_eq!(listed, [want]);
    assert_eq!(sides.to.succeed("kt topics list").trim(), "");

    let _mirror = sides.mirror();
    let acls = r#"kt acls list --jq '.[] | "\(.principal) \(.operation)"'"#;
    sides.to.wait_for_output(acls, "boss");
    assert_eq!(sides.to.succeed(acls).trim(), "User:boss READ");
    let configs = r#"kt configs describe --topic a.t --jq '[.[].name] | sort | join(" ")'"#;
    assert_eq!(sides.to.succeed(configs).trim(), "segment.jitter.ms segment.ms");

    sides.from.succeed(
        "kt configs alter --topic t --delete-config min.insync.replicas,segment.jitter.ms --add-config retention.bytes=99999999 && \
         kt topics alter t --partitions 4 && kt topics create newest && kt topics create other && kt topics create newer && \
         echo late | kt produce t -p 3 && echo hello | kt produce newer",
    );
    sides.to.wait_for_output(configs, "retention.bytes segment.ms\n");
    sides.to.wait_for_output("kt consume a.t -p 3", "late");
    sides.to.wait_for_output("kt consume a.newer", "hello");
    let topics = sides.to.succeed("kt topics list | grep '^a\\.' | grep -v checkpoints");
    assert_eq!(topics, "a.heartbeats\na.newer\na.t\n");
}

#[test]
fn both_directions_make_no_loop() {
    let sides = Sides::new(&source(), &source());
    sides.from.fill(0..30, "");
    sides.to.fill(100..160, "");
    sides.configure("b->a.enabled = true");
    let _mirror = sides.mirror();
    sides.wait_until_mirrored();
    wait_until(LIMIT, "records come back", || sides.from.count("b.t") == 60);
    // Once these have arrived, both flows have looked for topics since the copies exist.
    for (here, there, name) in [(&sides.from, &sides.to, "a.late"), (&sides.to, &sides.from, "b.late")] {
        here.succeed("kt topics create late && echo x | kt produce late");
        there.wait_for_output(&format!("kt consume {name}"), "x");
    }
    let list = "kt topics list | grep -v '^__\\|internal$' | paste -sd' '";
    assert_eq!(sides.from.succeed(list), "b.heartbeats b.late b.t heartbeats late t\n");
    assert_eq!(sides.to.succeed(list), "a.heartbeats a.late a.t heartbeats late t\n");
}

#[test]
fn a_topic_that_is_created_again_is_copied_from_its_start() {
    let sides = Sides::new(&source(), KEEPING);
    sides.from.fill(0..30, "");
    sides.configure(
        "refresh.topics.interval.seconds = 600\nsync.topic.configs.enabled = false\nsync.topic.acls.enabled = false",
    );
    let mut mirror = sides.mirror();
    sides.wait_until_mirrored();
    sides.from.succeed("kt topics delete t && kt topics create t -p 3");
    sides.from.fill(100..400, "");
    mirror.wait_for("from its start: the topic was deleted and created again");
    wait_until(LIMIT, "all records have arrived", || sides.to.count("a.t") == 330);
    sides.move_group(5);
    sides.wait_until_translated();
}

#[test]
fn what_cannot_be_mirrored_ends_it_with_the_reason() {
    let sides = Sides::new(&source(), KEEPING);
    sides.from.fill(0..30, "");
    let fail = |more: &str, why: &str| {
        sides.configure(more);
        sides.from.fail("kt mirror mm2.properties", why);
    };
    fail(
        "replication.policy.class = com.example.Policy",
        "com.example.Policy is a Java class",
    );
    assert_eq!(sides.to.succeed("kt topics list").trim(), "");
    fail(
        "offset.storage.replication.factor = 3",
        "lower offset.storage.replication.factor",
    );
    assert!(!sides.to.succeed("kt topics list").contains("a."));
    fail("replication.factor = 2", "lower replication.factor");

    sides
        .from
        .succeed("head -c 5000 /dev/zero | tr '\\0' x | kt produce t -p 0");
    sides
        .to
        .succeed("kt topics create a.t -p 3 --config max.message.bytes=2000");
    fail("sync.topic.configs.enabled = false", "of partition t-0: it takes 50");
    // Nothing is lost or doubled by that.
    sides
        .to
        .succeed("kt configs alter --topic a.t --delete-config max.message.bytes");
    let _mirror = sides.mirror();
    sides.wait_until_mirrored();
}

#[test]
fn the_script_has_kafkas_exit_codes_and_kt_reads_a_file_of_windows() {
    let sides = Sides::new(&source(), KEEPING);
    let script = |words: &str| {
        let line = format!("ln -sf \"$(command -v kt)\" connect-mirror-maker.sh && ./connect-mirror-maker.sh {words}");
        sides.from.run(&line)
    };
    sides.configure("clusters = a");
    let exits = ["", "--help", "missing", "mm2.properties --dry-run", "mm2.properties"].map(|words| script(words).exit);
    assert_eq!(exits, [255, 255, 255, 255, 2]);
    assert!(
        script("")
            .err()
            .ends_with("connect-mirror-maker: error: too few arguments\n")
    );
    sides.from.fail("kt mirror missing", "missing: No such file");

    let text = properties(&sides.from, &sides.to, "topic = x\n").replace('\n', "\r\n");
    let utf16 = "\u{feff}".encode_utf16().chain(text.encode_utf16());
    sides
        .from
        .write("mm2.properties", Vec::from_iter(utf16.flat_map(u16::to_le_bytes)));
    let done = sides.from.run("kt mirror mm2.properties --dry-run");
    assert!(
        done.out().contains("a.t") && done.err().contains("no effect: topic\n"),
        "{}",
        done.err()
    );
}

#[kt_needs::time]
#[test]
fn a_healthy_mirror_is_verified_while_it_works() {
    let sides = Sides::new("--nodes 3 --topic t:2:3", "--nodes 3");
    let user = &sides.from;
    user.succeed("seq 10 | kt produce t -p 0 && kt groups reset console-consumer-1 --topic t --to-latest --execute");
    user.succeed("kt groups reset g --topic t --to-latest --execute");
    sides.configure("replication.factor = 2\nsync.group.offsets.enabled = false");

    let mirror = sides.mirror();
    let _writer =
        user.start("kt perf-test producer t -n 1000000 --record-size 10 --throughput 200 --accept test-on-live-data");
    wait_until(LIMIT, "it has checkpoints", || {
        sides.to.count("a.checkpoints.internal") > 0
    });
    let verify = "kt copy --to there --include '.*' --rename 'a.*' --verify";
    user.warn(verify, "no difference in records, configs, groups");

    stop(mirror);
    user.succeed("echo more | kt produce t");
    user.fail(verify, "not in the target, or not in that order");
}

#[cfg(feature = "schemas")]
#[test]
fn a_backup_takes_no_record_of_a_mirror_for_one_with_a_schema() {
    let (sides, _) = Sides::with_registries("--topic t");
    sides.from.succeed("echo v | kt produce t");
    sides.configure("");

    let _mirror = sides.mirror();
    for topic in ["heartbeats", "mm2-offset-syncs.b.internal"] {
        wait_until(LIMIT, "the mirror has written its records", || {
            sides.from.count(topic) > 0
        });
    }

    let output = sides.from.succeed("kt backup create b 2>&1");
    assert!(!output.contains("schema id"), "{output}");
}

#[test]
fn a_glob_among_the_exclusions_lets_no_topic_through() {
    let sides = Sides::new("--topic t --topic pii-cards", "");
    sides.configure("topics.exclude = tmp, pii*");
    sides
        .from
        .fail("kt mirror mm2.properties", "write 'pii.*' in place of 'pii*'");

    // A mirror that is already at work goes on with its other topics.
    sides.to.succeed("kt topics create a.t");
    let listed = sides.from.succeed("kt mirror mm2.properties --dry-run");
    assert!(listed.contains("a.t") && !listed.contains("pii"), "{listed}");
}
