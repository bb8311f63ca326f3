//! What a producer reports about records that fail.

use std::io::Write;

use kt_formats::wire::api::ApiKey::Produce;

use super::start_with_input;
use crate::support::network::Network;
use crate::support::user::User;

#[test]
fn invalid_records_are_summarized_with_the_brokers_reason_and_saved() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --config cleanup.policy=compact");
    user.write("input", "a:1\nNULL:2\nNULL:3\n\nb:5\nNULL:6\r\nc:7");

    let network = Network::to(&user.servers);
    let line = format!(
        "kt produce t -K : --null NULL --failed-lines failed -X linger.ms=60000 --map {}",
        network.map
    );
    let said = user.fail(
        &format!("{line} < input"),
        "3 records written, 3 not written, 0 unknown\n  not written: lines 2-3, 6\n",
    );

    assert_eq!(said.matches("cannot accept message without key").count(), 1, "{said}");
    assert_eq!(network.count(Produce), 2);
    assert_eq!(user.succeed("kt consume t"), "1\n5\n7\n");

    user.fail(&format!("{line} < failed"), "failed is not empty");
    assert_eq!(user.succeed("cat failed"), "NULL:2\nNULL:3\nNULL:6\n");
}

#[test]
fn only_records_whose_response_was_lost_are_unknown() {
    let (user, _broker) = User::with_broker("--topic t:1");

    for acks in ["all", "1"] {
        let line = format!("seq 3 | kt produce t -X acks={acks} -X delivery.timeout.ms=3000");

        user.succeed("kt broker-ctl heal && kt broker-ctl drop Produce");
        user.fail(
            &line,
            "0 records written, 0 not written, 3 unknown\n  unknown: lines 1-3\n",
        );

        user.succeed("kt broker-ctl heal && kt broker-ctl fail Produce TOPIC_AUTHORIZATION_FAILED");
        user.fail(
            &line,
            "0 records written, 3 not written, 0 unknown\n  not written: lines 1-3\n",
        );
    }
}

#[test]
fn a_request_timeout_names_the_option_that_helps() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt broker-ctl delay Produce 3s");
    let line = "echo x | kt console-producer t -X retries=1";

    let said = user.fail(
        &format!("{line} --request-timeout-ms 100"),
        "raise it with --request-timeout-ms",
    );

    assert!(!said.contains("delivery.timeout.ms"), "{said}");
}

#[test]
fn a_console_producer_that_cannot_write_does_not_wait_for_more_input() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt broker-ctl fail InitProducerId CLUSTER_AUTHORIZATION_FAILED");
    let (mut producer, mut input) = start_with_input(&user, "kt console-producer t");

    writeln!(input, "first").unwrap();

    producer.wait_for("cannot write any more records");
    assert_eq!(producer.finish().0, 1);
}

#[test]
fn a_missing_topic_is_waited_for_once_and_not_for_each_line() {
    let (user, _broker) = User::with_broker("--override auto.create.topics.enable=false");

    let said = user.fail(
        "seq 5000 | kt produce t -X max.block.ms=500",
        "not written: lines 1-5000\n",
    );

    assert!(said.contains("Create it first"), "{said}");
    assert_eq!(said.lines().count(), 4, "{said}");
}

#[test]
fn kt_produce_retries_more_often_than_the_script_with_any_settings() {
    let (user, _broker) = User::with_broker("--topic t:1");

    for options in ["", "-X acks=1", "--atomic"] {
        user.succeed("kt broker-ctl fail Produce NOT_ENOUGH_REPLICAS times=6");
        user.succeed(&format!("echo x | kt produce t -X retry.backoff.ms=1 {options}"));
    }

    assert_eq!(user.succeed("kt consume t -F -n 3"), "x\nx\nx\n");
}

#[test]
fn a_transaction_that_takes_too_long_names_its_limit() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let expire = "kt consume t -F -n 1 --isolation-level read_uncommitted && kt broker-ctl step 2m \
                  && echo later | kt produce t && kt consume t -F -n 1";

    user.fail(
        &format!("(echo 1; ({expire}) >&2; echo 2) | kt produce t --atomic"),
        "longer than transaction.timeout.ms (60000)",
    );
}

#[test]
fn one_input_does_not_end_up_in_two_clusters() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let (other, _other) = User::with_broker("--topic t:1");
    let network = Network::to(&user.servers);
    let (mut producer, mut input) = start_with_input(&user, &format!("kt produce t --map {}", network.map));
    writeln!(input, "first").unwrap();
    user.succeed("kt consume t -F -n 1");

    network.state().targets[0].clone_from(&other.servers);
    network.cut();
    writeln!(input, "second").unwrap();
    drop(input);

    producer.wait_for("now leads to another cluster");
    assert_eq!(producer.finish().0, 1);
    assert_eq!(other.succeed("kt consume t"), "");
}

#[test]
fn records_for_a_deleted_topic_do_not_enter_one_with_other_partitions() {
    let (user, _broker) = User::with_broker("--topic t:1 --override auto.create.topics.enable=false");
    let (mut producer, mut input) = start_with_input(&user, "kt produce t -K : -X metadata.max.age.ms=600000");
    writeln!(input, "key:first").unwrap();
    user.succeed("kt consume t -F -n 1 && kt topics delete t && kt topics create t --partitions 7");

    writeln!(input, "key:second").unwrap();
    drop(input);

    producer.wait_for("was deleted and created again");
    assert_eq!(producer.finish().0, 1);
    assert_eq!(user.succeed("kt consume t"), "");
}

#[test]
fn a_run_says_that_its_first_records_went_with_their_topic() {
    let (user, _broker) = User::with_broker("--topic t:1 --override auto.create.topics.enable=false");

    // The second one is on librdkafka.
    for line in ["kt produce t", "kt console-producer t"] {
        user.succeed("kt topics delete t && kt topics create t");
        let (mut producer, mut input) = start_with_input(&user, line);
        writeln!(input, "first").unwrap();
        user.succeed("kt consume t -F -n 1 && kt topics delete t && kt topics create t");

        writeln!(input, "second").unwrap();
        drop(input);

        producer.wait_for("it lacks the records from before");
        assert_eq!(producer.finish().0, 1);
        assert_eq!(user.succeed("kt consume t"), "second\n");
    }
}

#[test]
fn errors_that_pass_lose_nothing() {
    let (user, _broker) = User::with_broker("--topic t:1");

    user.succeed("kt broker-ctl fail Produce DUPLICATE_SEQUENCE_NUMBER times=2 && echo x | kt produce t");
    user.succeed("kt broker-ctl fail Fetch UNKNOWN_SERVER_ERROR times=2");

    assert_eq!(user.succeed("kt consume t"), "x\n");
}

#[test]
fn a_run_that_never_reaches_its_cluster_saves_all_of_its_input() {
    let user = User::of("127.0.0.1:1");

    user.fail("seq 3 | kt produce t --failed-lines failed --wait 100ms", "127.0.0.1:1");

    assert_eq!(user.succeed("cat failed"), "1\n2\n3\n");
}

#[test]
fn records_that_are_missing_after_acks_0_fail_the_command() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --config cleanup.policy=compact");

    user.fail("echo keyless | kt produce t -X acks=0", "only 0 of the 1 records");
}

#[test]
fn kt_produce_obeys_or_refuses_its_settings() {
    let (user, _broker) = User::with_broker("--topic t:3");
    let round_robin = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";

    user.fail(
        "echo x | kt produce t -z lz4 -X compression.lz4.level=17",
        "is not supported",
    );
    user.fail("echo x | kt produce t -X transactional.id=mine", "needs --atomic");
    user.fail(
        "echo x | kt produce t --atomic -X transaction.timeout.ms=99999999",
        "transaction.max.timeout.ms",
    );
    user.succeed(&format!("seq 6 | kt produce t -k same -X {round_robin}"));

    assert_eq!(user.succeed("kt get-offsets t"), "t:0:2\nt:1:2\nt:2:2\n");
}

#[test]
fn kt_produce_obeys_or_refuses_the_settings_of_librdkafka() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let consumers_keys = "group.id=app\nauto.offset.reset=smallest\nenable.partition.eof=true\nfetch.wait.max.ms=5";
    let with_file = |settings: &str| {
        user.write("kcat.conf", format!("{consumers_keys}\n{settings}"));
        "seq -f %0200g 10 | kt produce t --command-config kcat.conf"
    };

    let special_values = "queue.buffering.max.ms=0.5\nmessage.timeout.ms=0\nmax.in.flight=1000000";
    user.succeed(with_file(special_values));
    user.succeed(with_file("linger.ms=0.5\nenable.idempotence=1"));
    user.succeed(with_file("acks=1\nenable.idempotence=0"));

    for (settings, complaint) in [
        ("acks=1\nenable.idempotence=1", "Must set acks to all"),
        ("message.max.bytes=100", "max.request.size"),
        ("compression.codec=lz4\ncompression.level=3", "compression.level=3"),
        ("compression.codec=gzip\ncompression.level=12", "compression.gzip.level"),
        ("enable.gapless.guarantee=true", "enable.gapless.guarantee=true"),
        ("batch.num.messages=many", "batch.num.messages"),
        ("partitioner=crc", "consistent_random"),
    ] {
        user.fail(with_file(settings), complaint);
    }

    // A request has one batch of a partition. Without a limit, that would have all ten records.
    for limit in ["batch.num.messages=3", "queue.buffering.max.messages=3"] {
        let network = Network::to(&user.servers);
        user.succeed(&format!("seq 10 | kt produce t -X {limit} --map {}", network.map));

        assert!(network.count(Produce) >= 4, "{limit}");
    }
}
