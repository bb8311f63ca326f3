//! Each result is written once, whatever is killed.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::support::broker::Broker;
use crate::support::kafka::Kafka;
use crate::support::user::{LIMIT, User};
use crate::support::{SetOnDrop, is_nightly, wait_until};

/// As a static member, a job takes the place of the killed one at once.
const JOBS: &str = "SET 'group.instance.id' = 'one';
    CREATE STREAM ids AS SELECT id FROM orders WHERE total <> 3 PARTITION BY userId;
    CREATE TABLE sums AS SELECT userId, count(*) n, sum(id) s FROM orders GROUP BY userId";

/// The orders are from 2023. Kafka would delete them 30 s after its start, and `kt broker` after 5 minutes.
const KEEP: &str = "log.retention.ms=-1";

fn with_broker(options: &str) -> (User, Broker) {
    User::with_broker(&format!("{options} --override {KEEP}"))
}

/// Runs `trouble` while orders arrive, and checks the results.
fn check(user: &User, trouble: impl FnOnce()) {
    user.write("jobs.sql", JOBS);
    user.send_orders(0..200);
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for first in (200..).step_by(200).take_while(|_| !is_over.load(Ordering::Acquire)) {
                user.send_orders(first..first + 200);
            }
        });
        let _ends = SetOnDrop(&is_over);
        trouble();
    });
    user.succeed("kt sql -f jobs.sql --stop-at-end");
    let ids = "select count(*), count(distinct id), sum(id) from";
    assert_eq!(
        user.sql("", &format!("{ids} ids")),
        user.sql("", &format!("{ids} orders where total <> 3"))
    );
    let whole = user.sql("", "select userId, count(*), sum(id) from orders group by 1 order by 1");
    assert_eq!(user.sql("", "select userId, n, s from latest(sums) order by 1"), whole);
    let repeats = "select count(*) from (select n <= lag(n) over (partition by _key order by _offset) as again from sums) where again";
    assert_eq!(user.sql("", repeats), ["0"]);
}

/// Also counts records of transactions that are open or aborted.
fn written(user: &User, topic: &str) -> String {
    user.run(&format!("kt get-offsets --topic {topic}")).out()
}

fn kill_jobs(user: &User, times: usize) {
    let mut random = StdRng::seed_from_u64(9);
    check(user, || {
        for n in 0..times {
            let (topic, mut jobs) = (["ids", "sums"][n % 2], user.start("kt sql -f jobs.sql"));
            jobs.wait_for("job sums reads");
            let before = written(user, topic);
            // One in four is killed while it starts.
            wait_until(LIMIT, "output", || n % 4 == 3 || written(user, topic) != before);
            std::thread::sleep(Duration::from_micros(random.random_range(0..30_000)));
            jobs.signal(libc::SIGKILL);
        }
    });
}

#[test]
fn jobs_are_killed() {
    let (user, _broker) = with_broker("--topic orders:3");
    kill_jobs(&user, if is_nightly() { 100 } else { 8 });
}

#[test]
fn jobs_are_killed_on_the_first_kafka_with_static_members() {
    let (user, _broker) = with_broker("--topic orders:3 --as-version 2.3");
    kill_jobs(&user, 2);
}

#[kt_needs::java]
#[test]
fn jobs_are_killed_on_apache_kafka() {
    let settings = [
        KEEP,
        // So that a test which forgets about retention fails each time.
        "log.initial.task.delay.ms=0",
        "log.retention.check.interval.ms=1000",
        "group.initial.rebalance.delay.ms=0",
        "offsets.topic.num.partitions=2",
        "offsets.topic.replication.factor=1",
        "transaction.state.log.num.partitions=2",
        "transaction.state.log.replication.factor=1",
        "transaction.state.log.min.isr=1",
    ];
    let kafka = Kafka::start(1, &settings.map(str::to_owned));
    let user = User::of(&kafka.brokers[0]);
    user.succeed("kt topics create orders --partitions 3");
    kill_jobs(&user, if is_nightly() { 100 } else { 3 });
}

#[test]
fn brokers_are_killed() {
    let (user, _broker) = with_broker("--nodes 3 --topic orders:3:3");
    check(&user, || {
        let mut jobs = user.start("kt sql -f jobs.sql");
        jobs.wait_for("job sums reads");
        for command in ["kill 1", "restart 1", "kill 2", "restart 2"] {
            let count = || {
                user.run("kt sql 'select count(*) from ids union all select count(*) from sums' -o csv")
                    .out()
            };
            let rows = |text: String| Vec::from_iter(text.lines().filter_map(|line| line.parse::<u64>().ok()));
            user.succeed(&format!("kt broker-ctl {command}"));
            let mut first = Vec::new();
            wait_until(LIMIT, "more output of both jobs", || {
                let mut now = rows(count());
                now.sort_unstable();
                if first.len() < 2 {
                    first.clone_from(&now);
                }
                now.len() == 2 && now.iter().zip(&first).all(|(now, first)| now > first)
            });
        }
        jobs.signal(libc::SIGINT);
        assert_eq!(jobs.finish().0, 130);
    });
}
