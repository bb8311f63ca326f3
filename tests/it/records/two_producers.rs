//! `kt produce` has kt's own producer, and `kt console-producer` has librdkafka's. A user sees no difference.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::Value;

use crate::support::broker::Broker;
use crate::support::user::User;

const PRODUCERS: [&str; 2] = [
    "kt produce t -K : --null NULL",
    "kt console-producer t --reader-property parse.key=true --reader-property key.separator=: --reader-property null.marker=NULL",
];
const PROPERTIES: [&str; 14] = [
    "acks=1",
    "acks=all",
    "batch.size=0",
    "batch.size=700",
    "buffer.memory=40000",
    "client.id=other",
    "compression.zstd.level=5",
    "enable.idempotence=false",
    "linger.ms=0",
    "linger.ms=200",
    "max.in.flight.requests.per.connection=1",
    "max.request.size=2500",
    "no.such.property=1",
    "request.timeout.ms=20000",
];

#[derive(Debug, PartialEq)]
struct Seen {
    exit: i32,
    /// Sorted, since partitions fail independently.
    said: Vec<String>,
    /// By partition and offset, without their times.
    records: Vec<Value>,
}

/// Runs each producer on a new topic, and returns what both have done.
#[track_caller]
fn both(user: &User, admin: &str, topic: &str, options: &str) -> Seen {
    let [own, librdkafka] = PRODUCERS.map(|producer| {
        user.succeed(&format!("kt topics create t {topic} {admin}"));
        let done = user.run(&format!("{producer} {options} < input"));
        let mut records = user.rows(&format!("kt consume t {admin}"));
        user.succeed(&format!("kt topics delete t --yes {admin}"));
        records.sort_by_key(|record| record["partition"].as_i64());
        records.iter_mut().for_each(|record| record["timestamp"] = Value::Null);
        let text = (done.out() + &done.err()).replace("kt console-producer", "kt produce");
        let mut said = Vec::from_iter(text.lines().map(str::to_owned));
        said.sort();
        Seen {
            exit: done.exit,
            said,
            records,
        }
    });
    assert_eq!(
        (own.exit, &own.said),
        (librdkafka.exit, &librdkafka.said),
        "{topic} {options}"
    );
    assert!(own == librdkafka, "other records: {topic} {options}");
    own
}

fn input(random: &mut StdRng) -> String {
    let end = ["\n", "\r\n"].choose(random).unwrap();
    let mut text = String::new();
    for number in 0..random.random_range(1..600) {
        let key = format!("ü{}", random.random_range(0..50)).repeat(random.random_range(0..4));
        text += &match random.random_range(0..2000) {
            0 => "no separator".to_owned(),
            1..5 => format!(
                "{key}:{}",
                String::from_iter((0..6000).map(|_| random.random_range('!'..'~')))
            ),
            5..50 => format!("{key}:NULL"),
            50..100 => format!("{key}:"),
            _ => format!("{key}:{number}:{}", "€".repeat(random.random_range(0..40))),
        };
        text += end;
    }
    text
}

#[test]
fn both_write_and_say_the_same_for_seeded_input() {
    let (user, _broker) = User::with_broker("");
    let seed = std::env::var("KT_SEED").map_or(1, |seed| seed.parse().unwrap());
    let (mut random, mut exits) = (StdRng::seed_from_u64(seed), Vec::new());
    for property in PROPERTIES.repeat(2) {
        user.write("input", input(&mut random));
        let partitions = [1, 3, 40].choose(&mut random).unwrap();
        let limit = [3000, 1_000_000].choose(&mut random).unwrap();
        let codec = ["none", "gzip", "snappy", "lz4", "zstd"].choose(&mut random).unwrap();
        let topic = format!("-p {partitions} --config max.message.bytes={limit}");
        exits.push(
            both(
                &user,
                "",
                &topic,
                &format!("--compression-codec {codec} --command-property {property}"),
            )
            .exit,
        );
    }
    assert!(exits.contains(&0) && exits.contains(&1), "{exits:?}");
}

#[test]
fn both_fail_alike() {
    let (user, _broker) = User::with_broker("");
    user.write("input", "NULL:1\n");

    // librdkafka does not pass on the broker's record_errors, so only the summaries agree.
    user.succeed("kt topics create t --config cleanup.policy=compact");
    for producer in PRODUCERS {
        user.fail(
            &format!("{producer} < input"),
            "0 records written, 1 not written, 0 unknown",
        );
    }
    user.succeed("kt expect t --none && kt topics delete t");

    for (topic, options) in [
        ("--config max.message.bytes=10", ""),
        ("", "--command-property linger.ms=soon"),
        ("", "--command-property acks=2"),
        ("", "--command-property buffer.memory=10"),
        ("", "--command-property delivery.timeout.ms=1"),
    ] {
        let seen = both(&user, "", topic, options);
        assert_eq!((seen.exit, seen.records.len()), (1, 0), "{topic} {options}");
    }
}

/// With librdkafka it takes those along that happen to share its batch.
#[test]
fn a_record_that_the_topic_refuses_costs_kt_produce_no_other() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --config cleanup.policy=compact");
    user.write("input", "a:1\nNULL:2\nb:3\n");
    let said = user.fail(&format!("{} < input", PRODUCERS[0]), "without key");
    assert_eq!(said.matches("not written: line 2\n").count(), 1);
    assert_eq!(user.succeed("kt consume t"), "1\n3\n");
}

#[test]
fn both_log_in_alike_and_need_the_same_rights() {
    let mut user = User::of("");
    let file = user.path("ann").display().to_string();
    let broker = Broker::with_args(&[
        "--tls",
        "--acls",
        "--sasl",
        "plain:ann:secret",
        "--sasl",
        "plain:bob:secret",
        "--client-config",
        &file,
    ]);
    user.servers = broker.bootstrap().to_owned();
    user.write("input", "a:1\nb:2\n");
    user.succeed(r#"sed 's/"ann"/"bob"/' ann > bob; sed 's/secret/wrong/' ann > wrong"#);
    let run = |login| {
        let seen = both(
            &user,
            "--command-config ann",
            "-p 2",
            &format!("--command-config {login}"),
        );
        (seen.exit, seen.records.len())
    };
    assert_eq!(["ann", "wrong", "bob"].map(run), [(0, 2), (1, 0), (1, 0)]);
    for (right, expected) in [
        ("Describe --topic t", (1, 0)),
        ("Write --topic other", (1, 0)),
        ("Write --topic t", (0, 2)),
    ] {
        user.succeed(&format!(
            "kt acls --add --allow-principal User:bob --operation {right} --command-config ann"
        ));
        assert_eq!(run("bob"), expected, "{right}");
    }
}

#[test]
fn both_follow_a_topic_that_grows_or_is_recreated_while_they_wait() {
    let (user, _broker) = User::with_broker("--override auto.create.topics.enable=false");
    for (change, exit) in [
        ("kt topics alter t --partitions 3", 0),
        ("kt topics delete t --yes; kt topics create t -p 3", 1),
    ] {
        let [own, librdkafka] = PRODUCERS.map(|producer| {
            user.succeed("kt topics create t -p 1");
            let first = "echo a:1; kt console-consumer t --partition 0 --offset 0 --max-messages 1 >&2";
            // Nothing shows when the metadata has aged.
            let input = format!("{first}; ({change}) >&2; sleep 3; seq 30 | sed 's/$/:2/'");
            let done = user.run(&format!(
                "({input}) | {producer} --command-property metadata.max.age.ms=100"
            ));
            assert_eq!(done.exit, exit, "{change}: {}", done.err());

            user.succeed("kt get-offsets --topic t && kt topics delete t --yes >&2")
        });
        assert!(
            own == librdkafka && !own.contains(":0\n"),
            "{change}: {own} {librdkafka}"
        );
    }
}

/// librdkafka's producer gets a larger buffer.
#[test]
fn a_topic_with_many_partitions_gets_the_same_records() {
    let (user, _broker) = User::with_broker("");
    user.succeed("seq 300 | sed 's/.*/&:&/' > input");

    let seen = both(&user, "", "--partitions 1400", "");
    assert_eq!((seen.exit, seen.records.len()), (0, 300));
}
