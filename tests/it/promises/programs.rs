//! Programs as users of each release wrote them. They may be added to, but not changed.

use kt::client::admin::Admin;
use kt::client::props::Properties;
use kt::client::{Bootstrap, ConnectConfig};

use crate::support::process::run_kt;
use crate::support::tests_dir;

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// The example of the client's documentation in both releases.
async fn topics(servers: &str) -> Result<Vec<String>, kt::client::AdminError> {
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(servers.into()),
        props: Properties::new(),
    };
    let admin = Admin::connect(&connect).await?;
    let topics = admin.list_topics(true).await?;
    Ok(topics.into_iter().map(|topic| topic.name).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_readme_of_703e3dd6() -> Outcome {
    let cluster = kt::broker::Cluster::builder().topic("orders", 3).start().await?;
    let servers = cluster.bootstrap_servers();

    assert_eq!(topics(servers).await?, ["orders"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_readme_of_77549b17() -> Outcome {
    let cluster = kt_broker::Cluster::builder().topic("orders", 3).start().await?;
    let servers = cluster.bootstrap_servers();

    assert_eq!(topics(servers).await?, ["orders"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_page_on_faults_of_77549b17() -> Outcome {
    let cluster = kt_broker::Cluster::builder().nodes(3).start().await?;
    cluster.run("kill 2").await?;

    cluster.run("restart 2").await?;
    Ok(())
}

/// These were subcommands with man pages of their own, so the snapshot of the interface cannot name them.
#[tokio::test(flavor = "multi_thread")]
async fn broker_ctl_of_703e3dd6() -> Outcome {
    let builder = kt::broker::Cluster::builder().config("log.cleanup.policy", "compact,delete");
    let cluster = builder.topic("prices", 1).start().await?;
    let servers = cluster.bootstrap_servers();
    for command in ["compact", "retain"] {
        let done = run_kt(&["broker-ctl", command, "prices", "--bootstrap-server", servers], b"");
        assert_eq!(done.exit, 0, "{command}: {}", done.err());
    }
    Ok(())
}

#[test]
fn jaas_of_703e3dd6() {
    use kt::client::jaas::JaasEntry;
    let entry = JaasEntry::parse(r#"Module required password="old" password="secret";"#).expect("an entry");
    assert_eq!(entry.login_module, "Module");
    assert_eq!(entry.option("password"), Some("secret"));
    assert!(!format!("{entry:?}").contains("secret"));
    let error: kt::client::ApiError = JaasEntry::parse("Module required").expect_err("no semicolon");
    assert_eq!(error.text(), "JAAS config entry not terminated by semi-colon");
}

#[test]
fn tls_of_703e3dd6() -> Outcome {
    use kt::client::tls::TlsMaterial;
    let file = |name: &str| tests_dir("fixtures/tls").join(name).display().to_string();
    let mut props = Properties::new();
    props.set("ssl.truststore.type", "PEM");
    props.set("ssl.truststore.location", file("ca.pem"));
    props.set("ssl.keystore.location", file("client.p12"));
    props.set("ssl.keystore.password", "secret");
    let material = TlsMaterial::from_props(&props)?;
    assert!(material.verifies_hostname());
    assert_eq!(material.trusted_pem(), Some(std::fs::read_to_string(file("ca.pem"))?));

    let (chain, key) = material.identity_pem().expect("a key store");
    let mut inline = Properties::new();
    inline.set("ssl.keystore.type", "PEM");
    inline.set("ssl.keystore.certificate.chain", chain);
    inline.set("ssl.keystore.key", key);
    assert_eq!(
        TlsMaterial::from_props(&inline)?.identity_pem(),
        material.identity_pem()
    );
    assert!(material.client_config()?.client_auth_cert_resolver.has_certs());
    Ok(())
}

#[test]
fn internal_topics_of_703e3dd6() -> Outcome {
    use kt::internal_topic::{control, decode, group, metadata, schema};
    let key = group::decode_key(b"\0\x01\0\x01g\0\x01t\0\0\0\x07")?;
    assert_eq!(key.record_type, group::record_type::OFFSET_COMMIT);
    assert_eq!(
        key.json,
        serde_json::json!({"group": "g", "topic": "t", "partition": 7})
    );
    let value = [&[0, 3][..], &42_i64.to_be_bytes(), &[0; 14]].concat();
    let value = group::decode_value_as_printed(key.record_type, &value)?;
    assert_eq!((value.version, value.json["offset"].as_i64()), (3, Some(42)));

    let marker = decode(&schema::control::END_TXN_MARKER, 0, &control::end_txn_marker(9)[2..])?;
    assert_eq!(marker["coordinatorEpoch"], 9);
    let topic = metadata::schema(metadata::record_type::TOPIC);
    assert_eq!(topic, Some(&schema::metadata::TOPIC_RECORD));
    Ok(())
}

#[test]
fn api_versions_of_703e3dd6() {
    use kt::wire::api::{self, ApiKey};
    assert_eq!(api::api_key(18), Some(ApiKey::ApiVersions));
    assert_eq!(api::request_header_version(ApiKey::ApiVersions, 3), 2);
    assert_eq!(api::response_header_version(ApiKey::ApiVersions, 3), 0);
    let range = api::client_range::<kt::wire::messages::ListOffsetsRequest>();
    assert_eq!((range.max, api::supported_range(ApiKey::ListOffsets).max), (11, 11));
}

/// The example of `kt_ops::records`, after one of `kt_ops::storage`.
#[tokio::test(flavor = "multi_thread")]
async fn reading_and_writing_of_c29ec881() -> Outcome {
    use std::ops::ControlFlow;

    use kt::record::{BatchOptions, RecordBatchBuilder};
    use kt_ops::records::{Event, Partitions, Patience, Range, Reader, Topics};
    use kt_ops::storage::producer::Producer;

    let cluster = kt_broker::Cluster::builder().topic("orders", 1).start().await?;
    let props: Properties = [("bootstrap.servers", cluster.bootstrap_servers())]
        .into_iter()
        .collect();
    let admin = Admin::connect(&ConnectConfig::of_client(&props)).await?;
    let mut producer = Producer::new(admin, Some("till".to_owned())).await?;
    let mut batch = RecordBatchBuilder::new(BatchOptions::default());
    batch.append(1, None, Some(b"apples"));
    let batches = [(kt::TopicPartition::new("orders", 0), batch.build())];
    let written: Vec<Result<i64, kt::client::ApiError>> = producer.send(&batches).await;
    producer.commit().await?;
    assert_eq!(written, [Ok(0)]);

    let partitions = Partitions::find(&props, &Topics::Named("orders".into()), None, Patience::default()).await?;
    let mut reader = Reader::range(partitions, Range::ALL).await?;
    let mut offsets = Vec::new();
    loop {
        match reader.next().await? {
            Event::Records(chunk) => drop(chunk.visit(&mut |record| {
                offsets.push(record.received.offset);
                ControlFlow::Continue(())
            })?),
            Event::Missing(gap) => panic!("{gap}"),
            Event::End => break,
        }
    }
    assert_eq!(offsets, [0]);
    Ok(())
}

/// Kafka 4.4 has renamed these fields, and widened one.
#[test]
fn messages_are_built_and_matched_as_in_c29ec881() {
    use kt::wire::messages::{StreamsGroupHeartbeatResponse, TxnOffsetCommitRequest};

    let TxnOffsetCommitRequest { generation_id, .. } = TxnOffsetCommitRequest::default().with_generation_id(3);
    let built = StreamsGroupHeartbeatResponse {
        acceptable_recovery_lag: generation_id,
        ..Default::default()
    };
    assert_eq!(
        built,
        StreamsGroupHeartbeatResponse::default().with_acceptable_recovery_lag(3_i32)
    );
}
