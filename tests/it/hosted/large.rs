//! What a command downloads depends on its job, and not on the size of the cluster.

use std::time::Duration;

use kt_formats::wire::api::ApiKey;

use crate::support::network::Network;
use crate::support::user::User;

#[test]
fn one_topic_or_group_does_not_read_the_others() {
    let (user, _broker) = User::with_broker("--topic t:1 --topic a.b:1");
    user.succeed("echo x | kt produce t && kt groups reset g h i --topic t --to-latest --execute");

    // Their names alone take 48 KB.
    user.succeed("kt topics create $(seq -f %0240g 200) -p 1");

    for line in [
        "kt topics describe t",
        "kt configs describe t",
        "kt configs alter t max.message.bytes=2000000",
        "kt undo --yes",
        "kt topics describe a.b",
        "kt lag g",
        "kt groups describe g",
        "kt groups reset g --to-earliest --execute",
        "kt groups delete h i --yes",
    ] {
        let network = Network::to(&user.servers);
        user.succeed(&format!("{line} --map {}", network.map));

        let bytes = network.state().response_bytes;
        assert!(bytes < 48_000, "{line}: {bytes}");
        assert_eq!(network.count(ApiKey::ListGroups), 0, "{line}");
    }
}

#[test]
fn ages_have_a_budget_unless_a_threshold_needs_them() {
    let (user, _broker) = User::with_broker("--topic t:24");
    user.succeed(
        r#"for n in $(seq 0 23); do printf '%0990000d\n' 0 | kt produce t --partition $n; done
        kt groups reset g --topic t --to-earliest --execute"#,
    );

    for (options, ages) in [("", "16\n"), ("--max-lag-time 1d", "24\n")] {
        let outcome = user.run(&format!(
            "kt lag g --partitions {options} --jq 'map(.lag_ms | values) | length'"
        ));

        assert_eq!(outcome.out(), ages, "{}", outcome.err());
        assert_eq!(outcome.err().contains("8 committed offsets"), options.is_empty());
    }
}

#[test]
fn a_reset_takes_fewer_round_trips_than_there_are_groups() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 9 | kt produce t && kt groups reset $(seq -f g%g 150) --topic t --to-offset 2 --execute");

    let network = Network::to(&user.servers);
    network.state().round_trip = Duration::from_millis(50);
    user.succeed(&format!(
        "kt groups reset --all-groups --shift-by 3 --execute --map {}",
        network.map
    ));

    let round_trips = network.state().round_trips;
    assert!(round_trips < 150, "{round_trips}");
    assert_eq!(user.run("kt lag --jq 'map(select(.lag == 4)) | length'").out(), "150\n");
}

/// How many requests a command sends, apart from commits.
fn requests(user: &User, line: &str) -> usize {
    let trace = user.succeed(&format!("{line} -v 2>&1"));
    let sent = trace.lines().filter(|line| line.contains(" > "));

    sent.filter(|line| !line.contains("OffsetCommit")).count()
}

#[test]
fn many_topics_or_groups_share_their_requests() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create $(seq -f t%g 100) -p 1 && seq 9 | kt produce t1");

    for line in [
        "kt configs set $(seq -f t%g 100) retention.ms=30d",
        "kt configs set 't.*' cleanup.policy+=compact --accept unnamed-retention --dry-run",
        "kt configs describe $(seq -f t%g 100)",
        "kt configs get 't.*' retention.ms",
        "kt configs unset 't.*' retention.ms",
        "kt topics list -o json",
        "kt groups reset $(seq -f g%g 100) --topic t1 --to-earliest --execute",
        "kt groups reset --all-groups --shift-by 3 --execute",
        "kt groups reset --all-groups --by-duration 1h",
        "kt groups delete --all-groups --dry-run",
    ] {
        let count = requests(&user, line);
        assert!((1..80).contains(&count), "{line}: {count}");
    }

    assert_eq!(requests(&user, "kt topics list"), 1);
    assert_eq!(user.run("kt lag --jq 'map(select(.lag == 6)) | length'").out(), "100\n");
}
