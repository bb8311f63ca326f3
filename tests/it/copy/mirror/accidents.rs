//! Kills, dead brokers, and several processes.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::support::load::Load;

/// The group need not wait for a member that was killed: its successor takes its place.
const STATIC_MEMBER: &str = "b.group.instance.id = only\n";
const SHORT_SESSIONS: &str = "b.session.timeout.ms = 6000\nb.heartbeat.interval.ms = 200\n";

/// Stops the load even if the test fails.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

fn under_load<T>(sides: &Sides, work: impl FnOnce() -> T) -> T {
    let load = Load {
        bootstrap: &sides.from.servers,
        topic: "t",
        partitions: 3,
        pace: Duration::from_millis(10),
    };
    let stop = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| load.write(&stop));
        let _stop = Stop(&stop);
        work()
    })
}

fn wait_for_more(sides: &Sides) {
    let arrived = || sides.to.run("kt get-offsets --topic a.t").out();
    let before = arrived();
    wait_until(LIMIT, "more records arrive", || arrived() != before);
}

/// Without exactly-once, a record may arrive twice.
fn wait_until_none_is_missing(sides: &Sides) {
    let first_copies = |user: &User, topic| {
        let (mut records, mut seen) = (user.records(topic), BTreeSet::new());
        records.retain(|record| seen.insert(record.to_string()));
        records
    };
    let want = first_copies(&sides.from, "t");
    wait_until(LIMIT, "all records have arrived", || {
        first_copies(&sides.to, "a.t").len() >= want.len()
    });
    assert!(first_copies(&sides.to, "a.t") == want);
}

fn kill_again_and_again(more: &str) -> (Sides, Running) {
    let sides = Sides::new(&source(), KEEPING);
    sides.from.fill(0..3000, "");
    sides.configure(&format!("{STATIC_MEMBER}topics = t\n{more}"));
    let mut random = StdRng::seed_from_u64(32);
    under_load(&sides, || {
        for _ in 0..if crate::support::is_nightly() { 100 } else { 8 } {
            let mut mirror = sides.mirror();
            mirror.wait_for("mirroring");
            // The moment is the subject here: before, during or after a commit.
            std::thread::sleep(Duration::from_millis(random.random_range(0..400)));
            mirror.signal(libc::SIGKILL);
            assert_eq!(mirror.finish().0, 128 + libc::SIGKILL);
        }
    });
    let mirror = sides.mirror();
    (sides, mirror)
}

#[kt_needs::time]
#[test]
fn kills_neither_lose_nor_double_a_record_with_exactly_once() {
    let (sides, _mirror) = kill_again_and_again(EXACTLY_ONCE);
    sides.wait_until_mirrored();
    // Each partition had 1000 records before the kills. How many came since depends on the machine.
    let last = sides
        .from
        .succeed("kt get-offsets --topic t --jq '[.[].offset] | min - 1'");
    let last: i64 = last.trim().parse().unwrap();
    for tenths in [1, 5, 9] {
        sides.move_group(1000 + (last - 1000) * tenths / 10);
        sides.wait_until_translated();
    }
}

#[kt_needs::time]
#[test]
fn kills_lose_no_record() {
    let (sides, _mirror) = kill_again_and_again("");
    wait_until_none_is_missing(&sides);
}

#[kt_needs::time]
#[test]
fn it_copies_through_dead_leaders_on_both_sides() {
    for more in ["", EXACTLY_ONCE] {
        let three = format!("{KEEPING} --nodes 3 --override default.replication.factor=3");
        let sides = Sides::new(&three, &three);
        sides.from.succeed("kt topics create t -p 3");
        sides.from.fill(0..300, "");
        sides.move_group(40);
        sides.configure(more);
        let _mirror = sides.mirror();
        sides.wait_until_mirrored();
        under_load(&sides, || {
            for (user, topic) in [(&sides.from, "t"), (&sides.to, "a.t")] {
                user.succeed(&format!("kt broker-ctl kill 2 && kt broker-ctl wait leader {topic}"));
                wait_for_more(&sides);
            }
        });
        sides.from.fill(300..330, "");
        match more {
            EXACTLY_ONCE => sides.wait_until_mirrored(),
            _ => wait_until_none_is_missing(&sides),
        }
        sides.move_group(105);
        sides.wait_until_translated();
    }
}

/// The number in the next line `mirroring N of the source's partitions`.
fn share(mirror: &mut Running) -> usize {
    let (_, lines) = mirror.until(LIMIT, |line| line.contains("mirroring"));
    let words = lines
        .last()
        .expect("a line")
        .split(' ')
        .skip_while(|word| *word != "mirroring");
    words.filter_map(|word| word.parse().ok()).next().expect("a number")
}

#[kt_needs::time]
#[test]
fn processes_share_the_partitions_and_take_over_from_each_other() {
    for more in ["", EXACTLY_ONCE] {
        let sides = Sides::new(&format!("{} --topic wide:20", source()), KEEPING);
        sides.from.fill(0..300, "");
        sides.configure(&format!(
            "{SHORT_SESSIONS}heartbeats.replication.enabled = false\ntopics = t, wide\n{more}"
        ));
        let _last = under_load(&sides, || {
            let mut first = sides.mirror();
            assert_eq!(share(&mut first), 23);
            let mut second = sides.mirror();
            let shares = [share(&mut first), share(&mut second)];
            assert!(shares[0] + shares[1] == 23 && !shares.contains(&0), "{shares:?}");
            wait_for_more(&sides);
            match more {
                // It stands still until the other has taken over, and then tries to go on.
                EXACTLY_ONCE => first.signal(libc::SIGSTOP),
                _ => first.signal(libc::SIGTERM),
            }
            assert_eq!(share(&mut second), 23);
            first.signal(libc::SIGCONT);
            wait_for_more(&sides);
            (first, second)
        });
        sides.wait_until_mirrored();
    }
}
