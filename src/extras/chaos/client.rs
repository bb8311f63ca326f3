//! A fresh cluster, with a client that faults spare.

use std::ops::ControlFlow;

use kt_broker::ClusterBuilder;
use kt_broker::control::CLIENT_ID;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::producer::{Identity, Options, Outgoing, Producer};
use kt_client::props::Properties;
use kt_client::{Bootstrap, ConnectConfig};
use kt_formats::TopicPartition;
use kt_pipeline::Error;
use kt_records::Received;
use kt_records::storage::{self, Extent};

use crate::input::InputRecord;
use crate::{Host, Result, Sandbox};

const SETTINGS: [(&str, &str); 5] = [
    // The input may have old timestamps, and scenarios step the clock.
    ("log.retention.ms", "-1"),
    // Members of the newer protocols learn of a new assignment only from a heartbeat.
    ("group.consumer.heartbeat.interval.ms", "200"),
    ("group.consumer.min.heartbeat.interval.ms", "200"),
    ("group.share.heartbeat.interval.ms", "200"),
    ("group.share.min.heartbeat.interval.ms", "200"),
];

/// The cluster that a run needs at least.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    OneNode,
    SeveralNodes,
    /// It survives the loss of a node.
    Replicated,
}

pub struct Client {
    pub sandbox: Box<dyn Sandbox>,
    pub props: Properties,
    admin: Admin,
}

fn with_settings(builder: ClusterBuilder) -> ClusterBuilder {
    SETTINGS
        .into_iter()
        .fold(builder, |builder, (key, value)| builder.config(key, value))
}

/// A busy machine must not add faults of its own.
fn without_failover(builder: ClusterBuilder) -> ClusterBuilder {
    with_settings(builder).config("broker.session.timeout.ms", "600000")
}

fn with_failover(builder: ClusterBuilder) -> ClusterBuilder {
    with_settings(builder)
        .config("broker.session.timeout.ms", "2000")
        .config("default.replication.factor", "3")
}

impl Client {
    pub async fn start(host: &mut dyn Host, layout: Layout) -> Result<Self> {
        let sandbox = match layout {
            Layout::OneNode => host.start_cluster(1, without_failover).await?,
            Layout::SeveralNodes => host.start_cluster(3, without_failover).await?,
            Layout::Replicated => host.start_cluster(3, with_failover).await?,
        };

        let mut props = Properties::parse(sandbox.client_config().as_bytes())?;
        props.set("client.id", CLIENT_ID);
        let admin = Admin::connect(&ConnectConfig {
            bootstrap: Bootstrap::FromProps,
            props: props.clone(),
        })
        .await?;

        Ok(Self { sandbox, props, admin })
    }

    /// Empty if the topic does not exist.
    pub fn partitions(&self, topic: &str) -> Vec<TopicPartition> {
        let image = self.sandbox.cluster().node().image();
        let count = image.topic(topic).map_or(0, |topic| topic.partitions.len());
        (0..)
            .take(count)
            .map(|index| TopicPartition::new(topic, index))
            .collect()
    }

    /// Up to the first open transaction.
    pub async fn extents(&self, topic: &str) -> Result<Vec<Extent>, Error> {
        let partitions = self.partitions(topic);
        let offsets = |spec| storage::offsets(&self.admin, partitions.clone(), spec, IsolationLevel::ReadCommitted);
        let starts = offsets(OffsetSpec::Earliest).await?;
        let ends = offsets(OffsetSpec::Latest).await?;

        let extent = |partition| Extent {
            offsets: starts[&partition]..ends[&partition],
            partition,
        };
        Ok(partitions.into_iter().map(extent).collect())
    }

    pub async fn read(&self, mut extents: Vec<Extent>, mut each: impl FnMut(&Received<'_>)) -> Result<(), Error> {
        extents.retain(|extent| !extent.offsets.is_empty());

        let visit = |record: &Received<'_>| {
            each(record);
            ControlFlow::Continue(())
        };
        Ok(storage::read_committed(&self.props, extents, visit).await?)
    }

    pub async fn write(&self, topic: &str, records: &[InputRecord]) -> Result {
        Ok(self.write_with(Options::default(), topic, records).await?)
    }

    #[expect(clippy::disallowed_methods, reason = "chaos writes its own records")]
    pub async fn write_and_abort(&self, topic: &str, records: &[InputRecord]) -> Result {
        let options = Options {
            identity: Identity::Transactional("kt-chaos".to_owned()),
            ..Options::default()
        };
        self.write_with(options.clone(), topic, records).await?;

        // A new producer with the same id aborts the open transaction.
        Producer::start(self.admin.clone(), options)
            .await
            .map_err(Error::from)?;
        Ok(())
    }

    #[expect(clippy::disallowed_methods, reason = "chaos writes its own records")]
    async fn write_with(&self, options: Options, topic: &str, records: &[InputRecord]) -> Result<(), Error> {
        let mut producer = Producer::start(self.admin.clone(), options).await?;
        let destination = producer.destination(&topic.into(), None).await?;
        let mut outbox = producer.outbox();

        for record in records {
            let headers: Vec<_> = record
                .headers
                .iter()
                .map(|(name, value)| (name.as_str(), value.as_deref()))
                .collect();
            let outgoing = Outgoing {
                partition: Some(record.partition),
                timestamp: record.timestamp_ms,
                headers: &headers,
                ..Outgoing::new(record.key.as_deref(), record.value.as_deref())
            };
            outbox.add(&destination, &outgoing)?;
        }
        Ok(producer.write_all(outbox).await?)
    }
}
