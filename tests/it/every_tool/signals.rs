//! Ctrl-C and SIGTERM end a tool that waits for a sick cluster, and it says how much was done.

use std::time::Duration;

use super::{Cluster, LINES};
use crate::support::running::Event;

/// Far more than a tool needs to end, but less than its timeouts.
const LIMIT: Duration = Duration::from_secs(25);

#[test]
fn one_signal_ends_every_tool_that_waits() {
    let cluster = Cluster::start(&[]);
    let _registry = cluster.home.prepare(3);
    let lose_quorum = || drop(cluster.control("kill 2 3"));
    let interrupted = std::sync::atomic::AtomicUsize::new(0);
    super::for_all_lines_after(lose_quorum, |line| {
        let signal = if line.command.len() % 2 == 0 {
            libc::SIGINT
        } else {
            libc::SIGTERM
        };
        let mut tool = cluster.home.start(line.command);
        let (event, _) = tool.until(2 * LIMIT, |l| l.starts_with("waiting for "));
        (event == Event::Line).then(|| tool.signal(signal))?;
        let (event, printed) = tool.until(LIMIT, |_| false);
        let printed = printed.join("\n");
        let summaries = [
            "interrupted",
            "Processed a total",
            "records sent",
            "MB.sec",
            "shutdown_complete",
            ", 0, ",
        ];
        match event {
            Event::Exit(code) if code == 128 + signal && summaries.iter().any(|s| printed.contains(s)) => {
                interrupted.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
                None
            }
            // It gave up by itself at that moment.
            Event::Exit(1) => None,
            _ => Some(format!("{printed}\n{event:?}")),
        }
    });
    assert!(interrupted.into_inner() > LINES.len() / 2);
}

#[test]
fn a_producer_says_how_many_records_are_safe() {
    let cluster = Cluster::start(&[]);
    cluster.home.succeed("topics create t --replica-assignment 1,2");
    cluster.control("stop 2");
    let records = [0, 0, 1, 0, 1]
        .map(|p| format!(r#"{{"partition":{p},"value":"x"}}"#))
        .join(" ");
    let stuck = |options: &str| {
        let mut producer = cluster.home.start(&format!(
            "console-producer t --input-format jsonl {options} < {records}"
        ));
        producer.wait_for("waiting for partition t-1: there is no leader");
        producer.signal(libc::SIGINT);
        producer
    };
    let summary = "interrupted: the cluster has acknowledged 3 of 5 records";
    assert_eq!(stuck("").finish(), (130, summary.to_owned()));
    assert_eq!(cluster.home.succeed("get-offsets --topic-partitions t:0"), "t:0:3");

    let (code, printed) = stuck("--atomic").finish();
    assert!(code == 130 && printed.contains("was not committed"), "{printed}");
    let committed = "console-consumer t --partition 0 --stop-at-end --isolation-level read_committed";
    assert!(cluster.home.succeed(committed).contains("total of 3 messages"));
}

#[test]
fn an_interrupted_change_may_still_take_effect() {
    let cluster = Cluster::start(&[]);
    cluster.control("delay CreateTopics 100s");
    let mut tool = cluster.home.start("topics create t");
    tool.wait_for("no response to createTopics");
    tool.signal(libc::SIGTERM);
    let summary =
        "the cluster has responded to 0 requests for changes; 1 request without a response may still take effect";
    assert_eq!(tool.finish(), (143, format!("interrupted: {summary}")));
}

#[test]
fn the_second_ctrl_c_does_not_wait_for_the_cluster() {
    let cluster = Cluster::start(&["--topic", "t:1:3"]);
    cluster.home.succeed("console-producer t < one");
    let mut producer = cluster.home.start(
        "perf-test producer --topic t --num-records 99999999 --record-size 9 --throughput 99 --reporting-interval 100",
    );
    producer.wait_for("records sent");
    cluster.control("delay Produce 100s");
    cluster.control("delay ListOffsets 100s");
    producer.wait_for("waiting for broker");
    // Like a person, presses again and again. After only the first, the result would be printed.
    let mut printed = Vec::new();
    let code = loop {
        producer.signal(libc::SIGINT);
        let (event, lines) = producer.until(Duration::from_millis(150), |_| false);
        printed.extend(lines);
        if let Event::Exit(code) = event {
            break code;
        }
    };
    assert_eq!(code, 130);
    assert!(
        printed
            .iter()
            .any(|l| l.starts_with("interrupted: the cluster has acknowledged")),
        "{printed:?}"
    );
}
