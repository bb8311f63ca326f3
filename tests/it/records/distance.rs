//! What commands cost far from their cluster, and on a slow link. `tests/benches/distance.rs` has the times.

use std::time::Duration;

use kt_formats::wire::api::ApiKey::{
    ApiVersions, Fetch, FindCoordinator, InitProducerId, ListOffsets, Metadata, Produce,
};

use crate::support::network::Network;
use crate::support::user::User;

fn distant(user: &User, round_trip_ms: u64) -> Network {
    let network = Network::to(&user.servers);
    network.state().round_trip = Duration::from_millis(round_trip_ms);
    network
}

#[test]
fn short_commands_send_no_request_twice_and_share_one_connection() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("echo first | kt produce t");

    let reading = [ApiVersions, Metadata, ListOffsets, ListOffsets, ListOffsets, Fetch];
    for (line, requests) in [
        ("kt topics list", &[ApiVersions, Metadata][..]),
        (
            "echo x | kt produce t",
            &[ApiVersions, Metadata, InitProducerId, Produce],
        ),
        ("kt consume t", &reading),
        ("kt consume t -l 10", &reading),
    ] {
        let network = Network::to(&user.servers);
        user.succeed(&format!("{line} --map {}", network.map));

        assert_eq!(network.state().requests[0], requests, "{line}");
    }
}

#[test]
fn keys_cost_no_round_trip_unless_the_topic_is_compacted() {
    let (user, _broker) = User::with_broker("--topic t:3");
    user.succeed("echo k:v | kt produce t -K :");

    let round_trips = |options: &str| {
        let network = distant(&user, 100);
        user.succeed(&format!("echo k:v | kt produce t {options} --map {}", network.map));

        assert_eq!(network.count(Fetch), 0);
        network.state().round_trips
    };

    assert_eq!(round_trips("-K :"), round_trips(""));
}

#[test]
fn fetches_grow_at_a_distance_unless_their_size_is_set() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq -f %09999g 1600 | tee input | kt produce t");

    let fetches = |options: &str| {
        let network = distant(&user, 10);
        user.succeed(&format!("kt consume t --map {} {options} | cmp - input", network.map));
        network.count(Fetch)
    };

    assert!(fetches("-X max.partition.fetch.bytes=1048576") >= 16);
    assert!(fetches("") <= 8);
}

#[test]
fn a_copy_to_a_distant_cluster_joins_small_compressed_batches() {
    let (source, _source) = User::with_broker("--topic t:1");
    let (target, _target) = User::with_broker("");
    let input = source.succeed("seq 200 | tee input");
    source.succeed("kt produce t -z lz4 -X batch.size=1 < input");

    let network = distant(&target, 10);
    target.succeed(&format!(
        "kt copy --from {} --topic t --map {}",
        source.servers, network.map
    ));

    assert_eq!(network.count(Produce), 1);
    assert_eq!(target.succeed("kt consume t"), input);
}

#[test]
fn lag_and_status_take_fewer_round_trips_than_there_are_groups() {
    const GROUPS: usize = 60;

    let (user, _broker) = User::with_broker("--topic t:1");
    let record = |n: usize| format!("{{\"value\": \"v\", \"timestamp\": {}}}\n", (n + 1) * 3_600_000);
    user.write("input", (0..GROUPS).map(record).collect::<String>());
    user.succeed("kt produce t --input-format jsonl --accept expired-records -X batch.size=300 < input");

    let commit = |n| format!("consumer-groups reset-offsets g{n} --topic t --to-offset {n} --execute\n");
    user.write("commits", (0..GROUPS).map(commit).collect::<String>());
    user.succeed("kt batch commits");

    for command in ["status", "lag"] {
        let network = distant(&user, 100);
        let output = user
            .run(&format!("kt {command} --wait 60s -o json --map {}", network.map))
            .out();

        let round_trips = network.state().round_trips;
        assert!(output.contains("g0"), "{output}");
        assert!(round_trips < GROUPS / 2, "{command}: {round_trips}");
        assert_eq!(
            network.count(FindCoordinator),
            0,
            "the list of groups shows their coordinators"
        );
        assert!(
            network.count(Fetch) <= GROUPS / 2,
            "groups in the same batch share a fetch"
        );
    }

    // Each group has the age of its own next record, which is an hour younger than the one before.
    let ages =
        user.run("kt lag --jq 'sort_by(.lag) | .[0].lag_ms as $least | .[] | (.lag_ms - $least) / 3600000 | round'");
    assert_eq!(ages.out(), super::lines(0..GROUPS as i64));
}

#[test]
fn a_distant_broker_is_not_reported_while_it_connects() {
    let mut user = User::of("");
    let mut broker = user.start("kt broker --port 0 --client-config client --sasl scram-sha-256:ann:secret");
    user.servers = broker.value_of("bootstrap.servers");

    // The first response on each further connection takes over three seconds, after which a nearby broker is reported.
    let network = distant(&user, 700);
    let outcome = user.run(&format!("kt status --command-config client --map {}", network.map));

    assert!(outcome.out().contains("All is well"), "{}", outcome.err());
    for alarm in ["waiting for", "no connection"] {
        assert!(!outcome.err().contains(alarm), "{}", outcome.err());
    }
}

#[test]
fn a_copy_takes_fewer_round_trips_than_there_are_groups() {
    const GROUPS: usize = 200;

    let (source, _source) = User::with_broker("--topic t:1");
    let (target, _target) = User::with_broker("");
    source.succeed(&format!(
        "seq 10 | kt produce t && kt consumer-groups --reset-offsets $(seq -f '--group g%g' {GROUPS}) --topic t \
         --to-offset 5 --execute"
    ));

    let network = distant(&target, 50);
    target.succeed(&format!(
        "kt copy --from {} --topic t --with groups --map {}",
        source.servers, network.map
    ));

    assert!(
        network.state().round_trips < GROUPS / 2,
        "{}",
        network.state().round_trips
    );
    assert_eq!(target.rows("kt consumer-groups list").len(), GROUPS);
}

#[test]
fn the_script_sends_one_request_for_each_partition_unless_a_batch_size_is_set() {
    let (user, _broker) = User::with_broker("--topic t:4 --topic single:1");
    user.succeed("kt install-links bin && seq -f %0199g 2000 | nl -w1 > input");

    // The broker counts the requests. Behind a relay, a busy one would look distant, and get kt's own producer.
    let requests = |options: &str| -> usize {
        user.succeed("kt broker-ctl heal && kt broker-ctl delay Produce 1ms");
        user.succeed(&format!(
            "kafka-console-producer.sh --bootstrap-server {} --timeout 60000 --request-timeout-ms 30000 \
             --reader-property parse.key=true {options} < input",
            user.servers
        ));

        let fired = user.succeed("kt broker-ctl show fired | grep Produce | tail -1");
        fired.split_whitespace().nth(3).unwrap().parse().unwrap()
    };

    assert_eq!(requests("--topic t"), 4);
    assert!(requests("--topic t --batch-size 16384") >= 24);
    assert!(requests("--topic single") >= 24, "Java's batches suit one partition");
}

#[test]
fn requests_do_not_time_out_while_a_slow_link_makes_progress() {
    let (user, _broker) = User::with_broker("--topic t:24");
    user.succeed("seq -f %099g 15000 > input");

    // The input takes five seconds each way.
    let network = Network::to(&user.servers);
    network.state().bytes_per_second = Some(300_000);
    let options = format!("-X request.timeout.ms=3000 --map {}", network.map);

    user.succeed(&format!("kt produce t {options} < input"));
    user.succeed(&format!("kt consume t {options} | sort | cmp - input"));

    for api in [Produce, Fetch] {
        let connections = network
            .state()
            .requests
            .iter()
            .filter(|keys| keys.contains(&api))
            .count();
        assert_eq!(connections, 1, "{api:?}");
    }
}

#[test]
fn records_without_acknowledgements_leave_the_tunnel_before_the_command_ends() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let network = Network::to(&user.servers);
    network.state().bytes_per_second = Some(500_000);

    user.succeed(&format!(
        "seq -f %0999g 1000 | kt produce t -X acks=0 --map {}",
        network.map
    ));
    network.cut();

    assert_eq!(user.succeed("kt get-offsets --topic t"), "t:0:1000\n");
}

#[test]
fn a_compressed_batch_is_split_for_a_slow_link() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.write(
        "input",
        (0..20_000)
            .map(|_| uuid::Uuid::new_v4().to_string() + "\n")
            .collect::<String>(),
    );

    // As one request, the input would take longer than the timeout.
    let network = Network::to(&user.servers);
    network.state().bytes_per_second = Some(150_000);
    network.state().round_trip = Duration::from_millis(20);

    user.succeed(&format!(
        "kt produce t -z lz4 -X request.timeout.ms=3000 --map {} < input",
        network.map
    ));
    user.succeed("kt consume t | cmp - input");
}

#[test]
fn a_quota_that_blocks_a_consumer_is_reported() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq -f %099g 5000 | kt produce t");
    user.succeed("kt configs --alter --entity-type clients --entity-default --add-config consumer_byte_rate=1000");

    user.start("kt consume t > /dev/null")
        .wait_for("the broker throttles this client");
}
