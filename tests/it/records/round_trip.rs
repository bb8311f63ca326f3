//! Any records survive `-o jsonl` and `--input-format jsonl` byte for byte.

use std::ops::ControlFlow;

use kt::TopicPartition;
use kt::client::ConnectConfig;
use kt::client::fetch::{FetchSettings, Fetcher, Start};
use kt::client::produce::OutgoingRecord;
use kt::client::producer::stream::{Settings, Stream};
use kt::client::props::Properties;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::Setup;
use crate::support::broker::Broker;

type Bytes = Option<Vec<u8>>;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Sample {
    timestamp: i64,
    key: Bytes,
    value: Bytes,
    headers: Vec<(Vec<u8>, Bytes)>,
}

/// What trips up text formats.
const PIECES: [&[u8]; 16] = [
    b"a",
    b"\n",
    b"\r",
    b"\0",
    b"\"",
    b"\\",
    b"\xff",
    b"\xc3",
    b"\xc3\xa9",
    b"\xef\xbb\xbf",
    b"\xe2\x80\xa8",
    b"null",
    b"{\"value\":1.10}",
    b" ",
    b"\x1b[2J",
    b"\xed\xa0\x80",
];

fn bytes(random: &mut StdRng) -> Bytes {
    let count = random.random_range(0..5);
    let pieces: Vec<&[u8]> = (0..count)
        .map(|_| PIECES[random.random_range(0..PIECES.len())])
        .collect();
    random.random_ratio(5, 6).then(|| pieces.concat())
}

fn sample(random: &mut StdRng) -> Sample {
    let header_count = random.random_range(0..4);
    Sample {
        timestamp: match random.random_ratio(1, 20) {
            true => -1,
            false => random.random_range(1..i64::MAX) >> random.random_range(0..40) | 1,
        },
        key: bytes(random),
        value: bytes(random),
        headers: (0..header_count)
            .map(|_| (bytes(random).unwrap_or_default(), bytes(random)))
            .collect(),
    }
}

fn props(b: &Setup) -> Properties {
    [("bootstrap.servers", b.broker.bootstrap())].into_iter().collect()
}

/// Reads a partition without the console consumer.
async fn read(b: &Setup, partition: TopicPartition, count: usize) -> Vec<Sample> {
    let connect = ConnectConfig::of_client(&props(b));
    let mut fetcher = Fetcher::start(&connect, FetchSettings::default(), vec![(partition, Start::Earliest)]).unwrap();
    let mut found = Vec::new();
    while found.len() < count {
        let own = |bytes: Option<&[u8]>| bytes.map(<[u8]>::to_vec);
        let visited = fetcher.next().await.unwrap().unwrap().visit(|r| {
            found.push(Sample {
                timestamp: r.timestamp,
                key: own(r.key),
                value: own(r.value),
                headers: r.headers.map(|h| (h.key.to_vec(), own(h.value))).collect(),
            });
            ControlFlow::Continue(())
        });
        visited.unwrap();
    }
    found
}

#[tokio::test]
async fn any_records_survive_json_lines() {
    const COUNT: usize = 500;
    let b = Setup::of(Broker::with(&[
        ("log.message.timestamp.after.max.ms", "9223372036854775807"),
        ("log.retention.ms", "-1"),
    ]));
    for (seed, codec) in (0..).zip(["none", "gzip", "snappy", "lz4", "zstd"]) {
        let mut random = StdRng::seed_from_u64(seed);
        let partitions: [Vec<Sample>; 2] = [(); 2].map(|()| (0..COUNT).map(|_| sample(&mut random)).collect());
        let copy = format!("{codec}-copy");
        for topic in [codec, &copy] {
            b.ok(&format!("topics --create --topic {topic} --partitions 2"), "");
        }
        let mut props = props(&b);
        props.set("compression.type", codec);
        let mut producer = Stream::new(Settings::new(&props, &props).unwrap(), codec);
        producer.connect().await.unwrap();
        for (partition, samples) in (0..).zip(&partitions) {
            for s in samples {
                let record = OutgoingRecord {
                    topic: codec,
                    partition: Some(partition),
                    key: s.key.as_deref(),
                    value: s.value.as_deref(),
                    headers: &[],
                    timestamp: Some(s.timestamp),
                };
                producer.send(record, &s.headers, 0).await;
            }
        }
        assert!(producer.flush().await);
        assert!(producer.take_failures().is_empty());
        let saved = b.ok(&format!("console-consumer {codec} --stop-at-end -o jsonl"), "");
        b.ok(&format!("console-producer {copy} --input-format jsonl"), &saved);
        assert_eq!(
            b.ok(&format!("get-offsets --topic {copy}"), ""),
            format!("{copy}:0:{COUNT}\n{copy}:1:{COUNT}\n")
        );
        for (partition, samples) in (0..).zip(&partitions) {
            let copied = read(&b, TopicPartition::new(copy.as_str(), partition), COUNT).await;
            for (copied, sample) in copied.iter().zip(samples) {
                assert_eq!(copied, sample, "seed {seed}");
            }
        }
    }
}

#[test]
fn text_survives_jq_csv_and_other_partition_counts() {
    let (user, _broker) = crate::support::user::User::with_broker(
        "--topic source:3 --topic jq:3 --topic csv:3 --topic wide:7 --topic narrow:2",
    );
    let mut random = StdRng::seed_from_u64(5);

    let texts = std::iter::repeat_with(|| bytes(&mut random)).filter_map(|bytes| String::from_utf8(bytes?).ok());
    let lines = texts.take(200).enumerate().map(|(n, value)| {
        let key = format!("key{n}");
        serde_json::json!({"key": key, "value": value}).to_string() + "\n"
    });
    user.write("input", lines.collect::<String>());
    user.succeed("kt produce source --input-format jsonl --file input && kt consume source -o jsonl > export");

    let content = |topic: &str, pair: &str| user.succeed(&format!("kt consume {topic} --jq '{pair} | tojson' | sort"));
    let expected = content("source", "[.key, .value]");

    user.succeed("kt consume source --jq '{key, value}' | kt produce jq --input-format jsonl");
    assert_eq!(content("jq", "[.key, .value]"), expected);

    user.succeed(
        "{ echo key,value; kt consume source --jq '[.key, .value] | @csv'; } | kt produce csv --input-format csv --key-column key",
    );
    // jq's @csv writes a NUL as `\0`.
    assert_eq!(
        content("csv", "[.key, (.value | fromjson).value]"),
        expected.replace(r"\u0000", r"\\0")
    );

    let import = |topic: &str| format!("kt produce {topic} --input-format jsonl --file export");
    user.warn(&import("wide"), "their keys place them");
    user.succeed("kt produce wide --input-format jsonl --file input");
    let places = user.succeed(r"kt consume wide -f '%k %p\n' | sort -u");
    assert_eq!(places.lines().count(), 200, "each key is in one partition");

    user.fail(&import("narrow"), "by their keys; no record was sent");

    user.succeed(&(import("narrow") + " --ignore-partitions"));
    assert_eq!(content("narrow", "[.key, .value]"), expected);
    assert_eq!(user.run(&import("jq")).err(), "");
}

#[test]
fn a_file_with_too_many_partitions_is_refused_before_its_first_record() {
    let (user, _broker) = crate::support::user::User::with_broker("--topic narrow:2");
    let line = |partition: i32| format!("{{\"partition\":{partition},\"value\":\"{}\"}}\n", "x".repeat(1000));
    user.write("export", line(0).repeat(5000) + &line(2));

    let import = |topic: &str| format!("kt produce {topic} --input-format jsonl --file export");
    user.fail(&import("narrow"), "by their keys; no record was sent");
    user.warn(&import("created"), "created with 3 partitions");
}

#[test]
fn binary_parts_survive_jq_that_names_both_fields() {
    let (user, _broker) = crate::support::user::User::with_broker("--topic source:1 --topic copy:1");
    user.write(
        "input",
        r#"{"key":"k","value_base64":"/w==","headers":[{"key":"h","value_base64":"/w=="}]}"#,
    );
    user.succeed("kt produce source --input-format jsonl --file input");

    let parts = "--jq '{key, value, key_base64, value_base64}'";
    user.succeed(&format!(
        "kt consume source {parts} | kt produce copy --input-format jsonl"
    ));
    assert_eq!(user.succeed("kt consume copy --jq '.key + .value_base64'"), "k/w==\n");

    user.fail("kt consume source --jq '.headers | from_entries'", "a header's value");
}
