//! Every key of Kafka's clients, with low and high values. tests/kafka/ClientSettings.java writes the table.

use kt::client::librdkafka::{self, DataConfig};
use kt::client::props::Properties;
use kt::client::share::ShareSettings;
use kt::client::{ApiError, ClientConfig, ConnectConfig, config_def};
use rdkafka::client::{Client, DefaultClientContext};
use rdkafka::types::RDKafkaType;

use super::Desk;
use crate::support::tests_dir;
use crate::support::tools::java_program;

fn table() -> String {
    std::fs::read_to_string(tests_dir("fixtures").join("client_settings/accepted.txt")).expect("the table")
}

/// librdkafka compares keys with each other only when it creates a client. Nothing is connected.
fn create(mut config: DataConfig, kind: RDKafkaType) -> Result<(), ApiError> {
    ClientConfig::for_admin(&ConnectConfig::of_client(&config.props))?;
    config.rdkafka.remove("bootstrap.servers").set("log_level", "0");
    let native = config.rdkafka.create_native_config();
    let client = native.and_then(|native| Client::new(&config.rdkafka, native, kind, DefaultClientContext));
    client.map(drop).map_err(|e| ApiError::kafka(e.to_string()))
}

#[test]
fn kt_accepts_exactly_what_java_accepts() {
    let mut wrong = Vec::new();
    let table = table();
    for line in table.lines() {
        let (java, row) = line.split_once('|').expect(line);
        // Java refuses these only because the class does not exist. kt cannot know that, and leaves it out.
        let java = match row {
            "interceptor.classes=a.B" => "APC-",
            "metric.reporters=a.B" => "APCS",
            _ => java,
        };
        let all = format!("bootstrap.servers=127.0.0.1:PORT|group.id=g|{row}").replace("PORT", "9092");
        let props: Properties = all.split('|').map(|pair| pair.split_once('=').expect(line)).collect();
        assert_eq!(config_def::unknown_keys(&props), [""; 0], "{line}");
        let connect = ConnectConfig {
            props: props.clone(),
            ..ConnectConfig::default()
        };
        let ours = [
            ClientConfig::for_admin(&connect).map(drop),
            librdkafka::producer(&props).and_then(|config| create(config, RDKafkaType::RD_KAFKA_PRODUCER)),
            librdkafka::consumer(&props).and_then(|config| create(config, RDKafkaType::RD_KAFKA_CONSUMER)),
            ShareSettings::new(&connect).map(drop),
        ];
        for ((ours, verdict), client) in ours.into_iter().zip(java.chars()).zip("APCS".chars()) {
            if ours.is_ok() != (verdict == client) {
                wrong.push(format!("{line}: {client}: {:?}", ours.map_err(|e| e.to_string())));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(table.lines().count() > 400);
}

#[kt_needs::java]
#[test]
fn the_table_is_what_java_says() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let java = java_program(dir.path(), "ClientSettings.java", &[]);
    assert_eq!(java.out(), table(), "{}", java.err());
}

/// Settings that people have, and the ends of the ranges in which Java's clients still work.
const WORKING: [&str; 3] = [
    "max.poll.interval.ms=30000 reconnect.backoff.ms=5000 transaction.timeout.ms=10000 default.api.timeout.ms=10000 \
     retry.backoff.ms=2000 retries=1 bootstrap.controllers=127.0.0.1:0",
    "auto.commit.interval.ms=0 batch.size=0 buffer.memory=200 connections.max.idle.ms=-1 default.api.timeout.ms=5000 \
     fetch.max.bytes=1 fetch.max.wait.ms=1 fetch.min.bytes=0 linger.ms=0 max.in.flight.requests.per.connection=1 \
     max.partition.fetch.bytes=0 max.poll.interval.ms=5000 max.poll.records=1 max.request.size=200 metadata.max.age.ms=0 \
     receive.buffer.bytes=-1 reconnect.backoff.max.ms=0 retry.backoff.max.ms=0 send.buffer.bytes=-1 \
     socket.connection.setup.timeout.ms=1 transaction.timeout.ms=5000",
    "auto.commit.interval.ms=INT batch.size=10000000 buffer.memory=LONG connections.max.idle.ms=LONG \
     default.api.timeout.ms=INT delivery.timeout.ms=INT fetch.max.bytes=INT linger.ms=LONG max.block.ms=LONG \
     max.partition.fetch.bytes=INT max.poll.interval.ms=INT max.poll.records=INT max.request.size=INT \
     metadata.max.age.ms=LONG metadata.max.idle.ms=LONG metadata.recovery.rebootstrap.trigger.ms=LONG \
     receive.buffer.bytes=INT reconnect.backoff.max.ms=LONG request.timeout.ms=INT retries=INT retry.backoff.max.ms=LONG \
     send.buffer.bytes=INT socket.connection.setup.timeout.max.ms=LONG socket.connection.setup.timeout.ms=LONG \
     transaction.timeout.ms=900000",
];

#[test]
fn every_producer_and_consumer_works_with_low_and_high_values() {
    for settings in WORKING {
        let desk = Desk::new(&["--topic", "t:1"]);
        let file = settings
            .replace("INT", "2147483647")
            .replace("LONG", "9223372036854775807");
        let servers = desk.broker.bootstrap();
        desk.write("c", format!("bootstrap.servers={servers} {file}").replace(' ', "\n"));
        let out = |line: &str, stdin| desk.out(&format!("{line} --topic t --command-config c"), stdin);
        out("kt console-producer", "a\n");
        out("kt console-producer --atomic", "b\n");
        let perf = "--num-records 2 --record-size 1 --throughput -1";
        out(&format!("kt perf-test producer {perf}"), "");
        out("kt verifiable-producer --max-messages 1", "");
        assert_eq!(desk.ends("t"), [6], "with the marker of the transaction; {settings}");

        for how in ["--group g --from-beginning", "--from-beginning --stop-at-end"] {
            let read = out(&format!("kt console-consumer {how} --max-messages 2"), "");
            assert_eq!(read, "a\nb\n", "{settings}");
        }
        out("kt perf-test consumer --num-records 5", "");
        let events = out("kt verifiable-consumer --group-id v --max-messages 1 --verbose", "");
        assert!(events.contains(r#""value":"a""#), "{events}");
        let earliest = "--group s --add-config share.auto.offset.reset=earliest";
        desk.out(&format!("kt configs --alter {earliest}"), "");
        assert_eq!(out("kt console-share-consumer --group s --max-messages 1", ""), "a\n");
    }
}
