//! `--salvage`, and what an ordinary dump says about damage.

use serde_json::Value;

use super::predictions::predict;
use super::{committed_offsets, user_with};
use crate::support::user::User;

/// Destroys offsets 40 to 89 and 445 to 449 of orders-0, and the markers at offsets 3, 7 and 23 of payments-0.
pub const DAMAGE: &str = "zero $(orders 0) 4096 4096; resize $(orders 340) 10400; \
                          for position in 210 420 1300; do put $(segment payments-0 0) $position X; done";

/// Replaces both damaged partitions with repaired copies.
pub fn repair(user: &User) {
    user.fail(
        "kt dump-log --salvage data/orders-0 data/payments-0 --copy-to repaired",
        "Wrote repaired/payments-0",
    );
    user.succeed("mv data/orders-0 data/payments-0 . && mv repaired/* data");
}

/// Returns the exit code, the offsets of the printed records, and stderr.
fn salvage(user: &User, options: &str) -> (i32, Vec<i64>, String) {
    let done = user.run(&format!("kt dump-log --salvage {options} -o json"));
    let records: Vec<Value> = serde_json::from_str(&done.out()).unwrap_or_else(|_| panic!("{}", done.err()));
    let offsets = records
        .iter()
        .map(|record| record["offset"].as_i64().expect("an offset"));

    (done.exit, offsets.collect(), done.err())
}

#[test]
fn it_resumes_after_damage_and_names_the_lost_offsets() {
    let user = user_with(DAMAGE);

    let (exit, offsets, err) = salvage(&user, "data/orders-0");
    assert_eq!(exit, 1);
    assert_eq!(offsets, (0..40).chain(90..445).collect::<Vec<_>>());
    for text in [
        "Lost offsets 40 to 89 of orders-0",
        "Lost offsets 445 to 449",
        "55 offsets lost",
    ] {
        assert!(err.contains(text), "{err}");
    }

    let (exit, offsets, _) = salvage(&user, "data/orders-0/00000000000000000170.log --from-offset 338");
    assert_eq!((exit, offsets), (0, vec![338, 339]));
}

#[test]
fn aborted_transactions_are_left_out_also_without_their_markers_or_their_index() {
    for damage in ["true", "rm payments-0/*.txnindex", DAMAGE] {
        let (_, offsets, err) = salvage(&user_with(damage), "data/payments-0");

        assert_eq!(offsets, committed_offsets("payments"), "{damage}");
        assert!(err.contains("Left out 6 records of aborted transactions"), "{err}");
    }

    let (exit, offsets, _) = salvage(&user_with("true"), "data/payments-0 --uncommitted");
    assert_eq!((exit, offsets.len()), (0, 18));
}

#[test]
fn a_transaction_is_not_taken_for_committed_without_evidence() {
    let lose_abort = "put $(segment payments-0 0) 420 X";
    let index = "$(segment payments-0 0 txnindex)";

    for damage in [
        format!("{lose_abort}; : > {index}"),
        format!("{lose_abort}; rm {index}"),
        format!("{lose_abort}; zero {index} 0 68"),
        format!("{lose_abort}; crash; rm {index}; resize $(segment payments-0 0) 870"),
    ] {
        let user = user_with(&damage);
        let (_, offsets, err) = salvage(&user, "data/payments-0");
        assert!(offsets.starts_with(&[0, 1, 2, 8]), "{damage}: {offsets:?}");
        assert!(err.contains("records of transactions whose outcome is lost"), "{err}");

        user.fail(
            "kt dump-log --salvage data/payments-0 --copy-to repaired",
            "A new marker at offset 7 aborts it",
        );
        assert_eq!(salvage(&user, "repaired/payments-0").1, offsets);
    }
}

#[test]
fn a_lost_commit_is_not_replaced_by_the_next_abort() {
    // The commit at offset 15, and the records of the aborted transaction after it.
    let user = user_with("zero $(segment payments-0 0) 796 205");

    let (_, offsets, err) = salvage(&user, "data/payments-0");
    assert_eq!(offsets, committed_offsets("payments"), "{err}");
    assert!(err.contains("Took 3 records for committed"), "{err}");

    user.fail(
        "kt dump-log --salvage data/payments-0 --copy-to repaired",
        "A new marker at offset 15 commits",
    );
    assert_eq!(salvage(&user, "repaired/payments-0").1, offsets);
}

#[test]
fn an_open_transaction_is_left_out() {
    let user = user_with("resize $(segment payments-0 0) 1230; rm payments-0/*.snapshot; rm *-checkpoint");

    let (exit, offsets, err) = salvage(&user, "data/payments-0");
    assert_eq!((exit, offsets.last()), (0, Some(&14)));
    assert!(err.contains("Left out 3 records of unfinished transactions"), "{err}");
}

#[test]
fn an_interrupted_compaction_gives_each_record_once() {
    for state in [
        "cat $(orders 0) $(orders 170) > $(orders 0 log.swap)",
        "cat $(orders 0) $(orders 170) > $(orders 0 log.swap); rm $(orders 0)",
        ": > $(orders 170 log.swap)",
    ] {
        let (exit, offsets, _) = salvage(&user_with(state), "data/orders-0");
        assert_eq!((exit, offsets), (0, committed_offsets("orders")), "{state}");
    }
}

#[test]
fn a_copy_is_whole_and_leaves_the_original_alone() {
    let user = user_with(DAMAGE);
    let before = user.succeed("cd data && cksum orders-0/* payments-0/*");

    repair(&user);
    assert_eq!(user.succeed("cksum orders-0/* payments-0/*"), before);
    assert_eq!(predict(&user), "serves everything");

    let (exit, offsets, _) = salvage(&user, "data/payments-0");
    assert_eq!((exit, offsets), (0, committed_offsets("payments")));
}

#[test]
fn a_copy_is_refused_where_it_would_do_harm() {
    let user = user_with("true");

    user.fail("kt dump-log --salvage data/orders-0 --copy-to data", "exists already");
    user.fail(
        "kt dump-log --salvage data/orders-0 --copy-to data/new",
        "inside a log directory",
    );
    user.fail(
        "mkdir second && cp data/meta.properties second && kt dump-log --salvage data/orders-0 --copy-to second",
        "inside a log directory",
    );
    assert_eq!(user.succeed("ls second"), "meta.properties\n");
    user.fail(
        "cd data/orders-0 && kt dump-log --salvage . --copy-to ../new",
        "inside a log directory",
    );
    user.fail(
        "kt dump-log --salvage data/orders-0/*170.log --copy-to new",
        "not a single segment",
    );
    user.fail(
        "kt dump-log --salvage data/__cluster_metadata-0 --copy-to new",
        "cannot have gaps",
    );
    user.fail(
        "kt dump-log --salvage data --copy-to new",
        "neither a segment nor a partition",
    );
    assert!(!user.path("new").exists() && !user.path("data/new").exists());
}

#[test]
fn an_ordinary_dump_marks_damaged_records_and_a_producer_refuses_them() {
    let user = user_with("put $(segment refunds-0 0) 75 9");
    let (producer, _broker) = User::with_broker("--topic refunds");

    let done = user.run("kt dump-log data/refunds-0/*.log --print-data-log -o jsonl");
    assert!(
        done.exit == 1 && done.err().contains("1 bad checksum"),
        "{}",
        done.err()
    );
    let marked: Vec<bool> = done
        .out()
        .lines()
        .map(|line| line.contains(r#""is_valid":false"#))
        .collect();
    assert_eq!(marked, [true, false, false, false]);

    producer.write("dump", done.out());
    producer.fail("kt produce refunds --input-format jsonl < dump", "bad checksum");
}

#[test]
fn an_empty_segment_within_the_offsets_of_another_is_no_loss() {
    let (exit, offsets, err) = salvage(&user_with(": > $(orders 200)"), "data/orders-0");

    assert_eq!((exit, offsets.len()), (0, 450), "{err}");
}
