//! A change holds, does not hold, or is not confirmed.

use crate::support::broker::Broker;
use crate::support::in_parallel;
use crate::support::user::User;

/// Runs `line`, and lets `meanwhile` run while the broker holds its request or response. Returns its exit code and output.
fn race(user: &User, hold: &str, line: &str, meanwhile: &str) -> (i32, String) {
    let api = hold.split(' ').next_back().unwrap();
    user.write("job", "client.id=job");
    user.succeed(&format!("kt broker-ctl hold {hold} client=job"));

    let mut job = user.start(&format!(
        "{line} --bootstrap-server {} --command-config job 2>&1",
        user.servers
    ));
    user.succeed(&format!(
        "kt broker-ctl wait held {api} && {meanwhile} && kt broker-ctl release"
    ));
    job.finish()
}

#[test]
fn a_change_that_is_overwritten_fails_under_kt_and_warns_in_a_script() {
    let cases = [
        (
            "IncrementalAlterConfigs",
            "kt configs set t segment.ms=7000",
            "kt configs set t segment.ms=8000",
            1,
        ),
        (
            "IncrementalAlterConfigs",
            "kafka-configs.sh --alter --topic t --add-config segment.ms=7000",
            "kt configs unset t segment.ms",
            0,
        ),
        ("DeleteTopics", "kt topics delete t", "kt topics create t", 1),
        (
            "CreateTopics",
            "kt topics create new segment.ms=7000",
            "kt configs unset new segment.ms",
            1,
        ),
        (
            "CreateAcls",
            "kt acls add t --allow-principal User:a",
            "kt acls remove t --yes",
            1,
        ),
        (
            "OffsetCommit",
            "kt groups reset g -t t --to-earliest --execute",
            "kt groups delete g",
            1,
        ),
    ];

    in_parallel(&cases, cases.len(), |(api, line, meanwhile, expected)| {
        let (user, _broker) = User::with_broker("--topic t:1");
        user.succeed("kt install-links bin");

        let (code, output) = race(&user, &format!("response {api}"), line, meanwhile);
        assert!(
            code == *expected && output.contains("does not hold"),
            "{line}: {code} {output}"
        );
    });
}

#[test]
fn healthy_changes_are_confirmed() {
    let (user, _broker) = User::with_broker("");

    for (number, line) in (1..).zip([
        "topics create t min.cleanable.dirty.ratio=0.50",
        "topics alter t -p 2",
        "topics alter t preallocate=TRUE",
        "configs unset t preallocate",
        "quotas set --user a producer_byte_rate=9",
        "acls add t --allow-principal User:a",
        "acls remove t --yes",
        "groups reset g -t t --to-earliest --execute",
        "groups delete-offsets g -t t:0",
        "groups delete g",
        "topics delete t",
    ]) {
        let rows = user.rows(&format!("kt {line}"));

        assert_eq!(rows[0]["confirmed"], true, "{line}");
        assert_eq!(rows[0]["change_id"], number, "{line}");
    }
    assert!(!user.succeed("kt topics create csv -o csv").contains("confirmed"));
}

#[test]
fn a_change_that_cannot_be_read_back_is_not_confirmed() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt broker-ctl fail DescribeConfigs TOPIC_AUTHORIZATION_FAILED");

    user.warn(
        "kt configs set t segment.ms=7000",
        "not confirmed: this user is not authorized",
    );
    assert_eq!(user.rows("kt configs set t segment.ms=8000")[0]["confirmed"], false);
}

#[test]
fn a_name_that_is_taken_by_a_topic_in_deletion_is_tried_again() {
    let (user, _broker) = User::with_broker("--as-version 2.6");

    user.succeed("kt broker-ctl fail CreateTopics TOPIC_ALREADY_EXISTS times=3");
    user.succeed("kt topics create t --if-not-exists && kt topics describe t");

    user.succeed("kt broker-ctl fail CreateTopics TOPIC_ALREADY_EXISTS");
    user.fail(
        "kt topics create stuck --if-not-exists -X default.api.timeout.ms=3000 -X request.timeout.ms=3000",
        "It was not created",
    );
}

/// A broker that forwards a request to a new controller sends it twice, which looks the same to the client.
#[test]
fn a_topic_that_appears_during_its_creation_counts_only_if_it_is_as_requested() {
    let (user, _broker) = User::with_broker("");

    for (request, other_request, expected) in [
        ("same -p 2", "same -p 2", 0),
        ("plain", "plain", 0),
        ("other -p 2", "other -p 3", 1),
        ("wider", "wider -p 3", 1),
        ("table", "table cleanup.policy=compact", 1),
    ] {
        let (code, output) = race(
            &user,
            "request CreateTopics",
            &format!("kt topics create {request}"),
            &format!("kt topics create {other_request}"),
        );

        assert_eq!(code, expected, "{request}: {output}");
    }
}

#[test]
fn a_topic_that_another_job_has_just_deleted_satisfies_if_exists() {
    let (user, _broker) = User::with_broker("--topic a:1 --topic b:1");

    let (code, output) = race(
        &user,
        "request DeleteTopics",
        "kt topics delete a b --if-exists",
        "kt topics delete a",
    );

    assert_eq!(code, 0, "{output}");
    assert_eq!(user.succeed("kt topics list"), "\n");
}

#[test]
fn parallel_jobs_keep_each_others_items_of_a_list_that_was_not_set() {
    let (user, _broker) = User::with_broker("--topic t:2");
    let key = "leader.replication.throttled.replicas";

    let (code, output) = race(
        &user,
        "request IncrementalAlterConfigs",
        &format!("kt configs set t {key}+=0:1"),
        &format!("kt configs set t {key}+=1:1"),
    );

    assert_eq!(code, 0, "{output}");
    assert_eq!(user.succeed(&format!("kt configs get t {key}")), "1:1,0:1\n");
}

#[test]
fn a_pattern_spares_internal_topics() {
    let (user, _broker) = User::with_broker("--topic t:1 --topic _schemas:1");
    user.succeed("kt groups reset g -t t --to-earliest --execute");

    user.fail("kt topics alter '_.*' -p 99", "does not select internal topics");
    user.warn("kt topics delete '.*'", "skipping __consumer_offsets, _schemas");
    user.succeed("kt topics delete _schemas --accept internal-topic");

    assert_eq!(user.succeed("kt topics list"), "__consumer_offsets\n");
}

#[test]
fn older_and_vendors_clusters_judge_the_scripts_configs() {
    for (cluster, config) in [
        ("--as-version 2.8", "segment.bytes=1000"),
        ("--vendor-configs", "confluent.tier.enable=true"),
    ] {
        let (user, _broker) = User::with_broker(cluster);
        let create = "kafka-topics.sh --bootstrap-server $KT_BOOTSTRAP_SERVER --create --if-not-exists";
        user.succeed("kt install-links bin");

        for _ in 0..2 {
            user.succeed(&format!("{create} --topic t --config {config}"));
        }
        assert!(user.succeed("kt topics describe t").contains(config));
        user.fail(&format!("{create} --topic other --config no.such=1"), "no.such");
    }
}

#[test]
fn a_denied_removal_of_acls_names_the_cause_and_is_not_journalled() {
    let broker = Broker::with_args(&["--acls", "--sasl=plain:admin:secret", "--sasl=plain:reader:secret"]);
    let user = User::of(broker.bootstrap());
    for name in ["admin", "reader"] {
        user.write(
            name,
            format!(
                "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n\
                 sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                 username=\"{name}\" password=\"secret\";\n"
            ),
        );
    }
    user.succeed("kt acls add --cluster --operation Describe --allow-principal User:reader --command-config admin");
    user.succeed("kt acls add --topic t --operation Read --allow-principal User:shop --command-config admin");

    let error = user.fail("kt acls remove --topic t --yes --command-config reader", "uthoriz");

    assert!(!error.contains("does not hold"), "{error}");
    assert!(!user.succeed("kt log").contains("acls remove"));
}

#[test]
fn a_change_that_reaches_no_broker_is_not_journalled() {
    let (user, _broker) = User::with_broker("--nodes 3");
    let impatient = "-X default.api.timeout.ms=1000 -X request.timeout.ms=1000";
    user.succeed("kt configs set --broker 3 log.retention.ms=30d && kt broker-ctl stop 3");
    let journal = user.succeed("kt log");

    user.fail(
        "kt configs set --broker 3 log.retention.ms=1d --wait 100ms",
        "does not list broker 3",
    );
    user.fail(
        &format!("kt undo 1 --force {impatient}"),
        "timed out waiting for a broker",
    );

    assert_eq!(user.succeed("kt log"), journal);
}
