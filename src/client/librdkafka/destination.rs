//! Before its first record, a producer waits until the topic exists, and looks up its partition count and size limit.

use std::time::Duration;

use kt_formats::boxed;
use kt_formats::wire::messages::InitProducerIdRequest;

use super::{DataConfig, record_size};
use crate::ConnectConfig;
use crate::admin::{Admin, ConfigEntry};
use crate::diagnostics::dependencies;
use crate::error::ApiError;
use crate::net::metadata::is_other_topic;
use crate::net::router::Target;
use crate::producer::batch_limit;
use crate::producer::record::{KAFKAS_BATCH_BYTES, OutgoingRecord};
pub use crate::producer::topic_wait::max_block;
use crate::producer::topic_wait::{await_topic, find_or_create, request_topic};
use crate::props::Properties;

/// How long a producer that has finished waits to learn whether its topic is still the same.
const IDENTITY_TIMEOUT: Duration = Duration::from_secs(2);

/// The bit of `AclOperation.WRITE` in a topic's authorized operations.
const WRITE: i32 = 1 << 4;

/// Waits up to `max_block` until the cluster knows the topic, which a broker may create. Returns the partitions that
/// have a leader (Kafka: `KafkaProducer.waitOnMetadata`).
///
/// # Errors
/// Java's `TimeoutException: Topic T not present in metadata after N ms.`, an authorization or authentication error, or
/// an invalid name.
#[boxed]
pub async fn wait_on_metadata(props: &Properties, topic: &str, max_block: Duration) -> Result<Vec<i32>, ApiError> {
    dependencies::add_writes(props, topic);
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
    let found = await_topic(&admin.with_timeout(max_block), topic).await?;
    let with_leader = found.partitions.iter().filter(|p| p.leader_id.0 >= 0);
    Ok(with_leader.map(|p| p.partition_index).collect())
}

/// A topic that exists, with what a producer has to know about it.
#[derive(Clone, Copy, Debug)]
pub struct Destination {
    /// The largest batch that the topic accepts. `None` if its configs could not be read.
    max_batch_bytes: Option<usize>,
    is_compacted: bool,
    partitions: usize,
    is_new: bool,
    may_write: bool,
    /// Whether the brokers have KIP-360. Older ones forget a producer together with its records.
    remembers_producers: bool,
    is_near: bool,
}

impl Destination {
    /// Waits like [`wait_on_metadata`], for `max.block.ms`.
    ///
    /// # Errors
    /// Those of [`wait_on_metadata`].
    #[boxed]
    pub async fn find(props: &Properties, topic: &str) -> Result<Self, ApiError> {
        let (destination, _) = Self::find_with_identity(props, topic).await?;
        Ok(destination)
    }

    /// Like [`Self::find`], and also returns what notices that the topic is created again.
    ///
    /// # Errors
    /// Those of [`wait_on_metadata`].
    #[doc(hidden)]
    #[boxed]
    pub async fn find_with_identity(props: &Properties, topic: &str) -> Result<(Self, TopicIdentity), ApiError> {
        dependencies::add_writes(props, topic);
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
        let (found, is_new) = find_or_create(&admin.with_timeout(max_block(props)), topic).await?;

        let operations = found.topic_authorized_operations;
        let configs = batch_limit::configs_of(&admin, topic, operations).await;
        let is_compacting = |entry: &ConfigEntry| {
            entry.name == "cleanup.policy" && entry.value.as_ref().is_some_and(|policy| policy.contains("compact"))
        };

        let destination = Self {
            max_batch_bytes: batch_limit::limit_in(&configs),
            is_compacted: configs.iter().any(is_compacting),
            partitions: found.partitions.len(),
            is_new,
            may_write: operations == i32::MIN || operations & WRITE != 0,
            remembers_producers: has_kip_360(&admin).await,
            is_near: admin.is_near() || is_on_this_machine(&admin).await,
        };
        let identity = TopicIdentity {
            admin: admin.with_timeout(IDENTITY_TIMEOUT),
            name: topic.to_owned(),
            id: found.topic_id,
        };
        Ok((destination, identity))
    }

    /// Whether librdkafka can write to the topic both exactly and fast.
    ///
    /// It loses track of all partitions when a broker rejects a batch, so kt has to know what the topic accepts. And it
    /// is exact only with one request in flight, which is slow on a long way.
    #[doc(hidden)]
    pub fn suits_librdkafka(&self) -> bool {
        self.max_batch_bytes.is_some() && self.may_write && self.remembers_producers && self.is_near
    }

    /// Whether the topic may reject a record, by its configs.
    #[doc(hidden)]
    pub fn may_reject(&self, record: &OutgoingRecord<'_>, headers: &[(Vec<u8>, Option<Vec<u8>>)]) -> bool {
        let lacks_key = self.is_compacted && record.key.is_none();

        lacks_key || Some(record_size::with_headers(record, headers)) > self.max_batch_bytes
    }

    /// Keeps batches within the topic's limit, and returns their size. Java's producer splits a batch that the broker
    /// rejects as too large, but librdkafka fails all its records.
    pub(super) fn fit_batches(&self, config: &mut DataConfig) -> usize {
        let bytes = batch_bytes(config)
            .min(self.max_batch_bytes.unwrap_or(usize::MAX))
            .max(1);

        config.rdkafka.set("batch.size", bytes.to_string());
        bytes
    }

    /// Limits batches to the default of `batch.size` in Java's producer, unless the topic's limit is lower.
    #[doc(hidden)]
    #[must_use]
    pub fn with_default_batch_size(self) -> Self {
        let limit = self.max_batch_bytes.unwrap_or(usize::MAX);
        Self {
            max_batch_bytes: Some(limit.min(KAFKAS_BATCH_BYTES)),
            ..self
        }
    }

    /// Whether the broker has created the topic for this producer.
    #[doc(hidden)]
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    /// How many partitions the topic has.
    pub fn partitions(&self) -> usize {
        self.partitions
    }
}

pub(super) fn batch_bytes(config: &DataConfig) -> usize {
    let given = config.rdkafka.get("batch.size").and_then(|bytes| bytes.parse().ok());

    given.unwrap_or(KAFKAS_BATCH_BYTES)
}

/// Such a cluster responds slowly only because it is busy, and more requests in flight would not help.
async fn is_on_this_machine(admin: &Admin) -> bool {
    let Ok(cluster) = admin.cluster().await else {
        return false;
    };
    let are_loopback = cluster.nodes.values().all(|node| node.address().is_loopback());

    are_loopback && admin.observer().route().is_direct()
}

async fn has_kip_360(admin: &Admin) -> bool {
    const FIRST_VERSION: i16 = 3;

    let spec = admin.spec("apiVersions", Target::Any);
    let Ok(conn) = admin.router.connection_to(&spec).await else {
        return false;
    };

    let version = conn.version_of::<InitProducerIdRequest>();
    version.is_ok_and(|version| version >= FIRST_VERSION)
}

/// The topic that a producer has found. librdkafka writes on to a topic that was created again, and does not report it.
#[derive(Clone, Debug)]
pub struct TopicIdentity {
    admin: Admin,
    name: String,
    id: uuid::Uuid,
}

impl TopicIdentity {
    /// Whether the name is known to belong to another topic by now.
    #[boxed]
    pub async fn was_recreated(&self) -> bool {
        let may_create = false;
        let current = request_topic(&self.admin, &self.name, may_create).await;

        current.is_ok_and(|current| is_other_topic(self.id, current.topic_id))
    }
}
