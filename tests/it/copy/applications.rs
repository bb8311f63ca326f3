//! An application that resumes in a copy may repeat work, but skips none.

use std::io::Write;
use std::process::Stdio;

use super::Sides;
use crate::support::kafka::{self, Kafka};
use crate::support::running::Running;
use crate::support::tests_dir;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const SHUFFLE: &str = "app-by-key-repartition";

impl User {
    /// As Kafka Streams does: commits an offset of the repartition topic, and deletes the records before it.
    fn process_and_purge(&self, offset: i64) {
        self.succeed(&format!(
            "kt groups reset app --topic {SHUFFLE} --to-offset {offset} --execute && \
             kt delete-records {SHUFFLE} --before-offset {offset}"
        ));
    }
}

#[test]
fn offsets_are_not_newer_than_the_records() {
    let sides = Sides::new("--topic t --topic results --topic large", "");
    let user = &sides.from;
    user.succeed("seq 10 | kt produce t && for n in 1 2; do seq 3000 | kt produce large; done");
    user.commit(2);

    let mut backup = user.start("kt backup create ./b --rate 30kB");
    let mut copy = user.start("kt copy --to there --include '.*' --with groups --rate 30kB");
    wait_until(LIMIT, "both have fixed their ends", || {
        user.path("b/manifest.json").exists() && sides.to.run("kt topics describe large").exit == 0
    });
    user.succeed("seq 8 | kt produce results");
    user.commit(10);

    assert_eq!([backup.finish().0, copy.finish().0], [0, 0]);
    assert_eq!(sides.to.committed(), [2]);
    let in_backup = "kt dev --from-backup b -- kt groups describe g --jq '.[].current_offset'";
    assert_eq!(user.succeed(in_backup), "2\n");
}

#[test]
fn an_interrupted_run_keeps_the_offsets_of_the_last_whole_one() {
    let sides = Sides::new("--topic t", "");
    let user = &sides.from;
    user.succeed("seq 10 | kt produce t");
    user.commit(2);
    user.succeed("kt backup create ./b && seq 30000 | kt produce t");
    user.commit(10);

    user.fail(
        "trap '' XFSZ; ulimit -f 20; kt backup create ./b",
        "0 records were copied",
    );
    user.fail("kt backup restore ./b --to there", "cut short");
    assert_eq!(sides.to.committed(), [2]);
}

#[kt_needs::time]
#[test]
fn offsets_wait_for_results_behind_an_open_transaction() {
    let (user, _broker) = User::with_broker("--topic t --topic results");
    user.succeed("seq 10 | kt produce t");
    user.commit(0);

    let mut command = user.command("kt produce results --atomic");
    let mut other = command.stdin(Stdio::piped()).spawn().unwrap();
    writeln!(other.stdin.as_ref().unwrap(), "open").unwrap();
    user.succeed("kt consume results -F -n 1 --isolation-level read_uncommitted");
    user.warn("kt backup create ./b", "not committed yet");

    user.succeed("seq 10 | kt produce results");
    user.commit(10);
    let in_backup = "kt dev --from-backup b -- kt groups describe g --jq '.[].current_offset'";
    user.fail(
        "kt backup create ./b -X default.api.timeout.ms=3000 -X request.timeout.ms=3000",
        "the offsets of groups were not copied",
    );
    assert_eq!(user.succeed(in_backup), "0\n");

    let mut backup = user.start("kt backup create ./b");
    backup.wait_for("waiting for an open transaction");
    assert!(other.wait().unwrap().success());
    assert_eq!(backup.finish().0, 0);
    assert_eq!(user.succeed(in_backup), "10\n");
    assert_eq!(user.rows("kt backup list b --topic results")[0]["records"], 11);
}

#[test]
fn a_purge_is_no_loss_up_to_the_offset_of_its_application() {
    let sides = Sides::new(&format!("--topic {SHUFFLE}"), "");
    let user = &sides.from;
    let nightly = "kt backup create ./b && kt backup create ./plain --with nothing";
    user.succeed(&format!(
        "seq 10 | kt produce {SHUFFLE} && {nightly} && seq 10 | kt produce {SHUFFLE}"
    ));

    user.process_and_purge(15);
    user.succeed(&format!("{nightly} && kt backup verify b && kt backup verify plain"));
    user.succeed("kt backup restore ./b --to there");
    let ahead = sides
        .to
        .succeed(&format!("kt consume {SHUFFLE} -g app --stop-at-end | xargs"));
    assert_eq!(ahead, "6 7 8 9 10\n");

    // Another group does not speak for the application.
    user.succeed(&format!(
        "seq 10 | kt produce {SHUFFLE} && kt groups reset audit --topic {SHUFFLE} --to-latest --execute"
    ));
    user.process_and_purge(22);
    user.succeed(&format!("kt delete-records {SHUFFLE} --before-offset 25"));
    user.fail("kt backup create ./b", "offsets 22 to 24 of partition");
    user.fail("kt backup verify b", "offsets 22 to 24 of partition");
}

/// The words of which the application has written a count.
fn counted_words(user: &User) -> usize {
    let line = "kt consume app-out --isolation-level read_committed -f '%k\\n' | sort -u";
    user.run(line).out().lines().count()
}

fn single_kafka() -> Kafka {
    let settings = [
        "offsets.topic.replication.factor=1",
        "offsets.topic.num.partitions=1",
        "transaction.state.log.replication.factor=1",
        "transaction.state.log.min.isr=1",
        "transaction.state.log.num.partitions=1",
    ];
    Kafka::start(1, &settings.map(str::to_owned))
}

fn start_counter(user: &User, pause_ms: &str) -> Running {
    let mut command = kafka::command();
    command.arg("run").arg(tests_dir("kafka").join("SlowCounter.java"));
    command
        .args([&user.servers, "app"])
        .arg(user.path("state"))
        .arg(pause_ms)
        .arg(user.path("no-purges"));
    Running::start(&mut command, "")
}

/// The counter purges 150 times as often as by default. On a busy machine, that outruns every round of a backup, which
/// then says so, and advises another run. That run gets the pause that an application leaves between its purges.
fn back_up_between_purges(user: &User) {
    let run = user.run("kt backup create ./b --rate 200kB");

    if run.exit != 0 {
        assert!(run.err().contains("keeps purging"), "{}", run.err());
        user.succeed("touch no-purges && kt backup create ./b && rm no-purges");
    }
}

#[kt_needs::java]
#[test]
fn kafka_streams_counts_every_input_after_a_restore() {
    const WORDS: usize = 20_000;

    let old_cluster = single_kafka();
    let old = User::of(&old_cluster.brokers[0]);
    old.succeed(&format!(
        "kt topics create app-in app-out -p 2 && seq {WORDS} | kt produce app-in --partition 0"
    ));

    let counter = start_counter(&old, "5");
    for _night in 0..2 {
        let before = counted_words(&old);
        wait_until(LIMIT, "it has counted more words", || {
            counted_words(&old) > before + 200
        });
        back_up_between_purges(&old);
        old.succeed("kt backup verify b");
    }
    assert!(counted_words(&old) < WORDS, "the application has no backlog");
    drop((counter, old_cluster));

    let new_cluster = single_kafka();
    let new = User::of(&new_cluster.brokers[0]);
    new.succeed(&format!("kt backup restore {}", old.path("b").display()));
    let committed = new.succeed("kt groups describe app --jq 'map(.current_offset // 0) | add'");
    assert_ne!(committed, "0\n", "the application would start over");

    let _counter = start_counter(&new, "0");
    wait_until(LIMIT, "it has counted every word", || counted_words(&new) == WORDS);
}
