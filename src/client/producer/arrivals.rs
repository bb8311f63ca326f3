//! Waits until the records that were sent with `acks=0` have arrived in their topic.
//!
//! Such a record counts as sent once the socket has it. If the cluster responds anyway, as some hosted services do,
//! closing the socket resets the connection, and the cluster drops what it has not read. So the producers stay open
//! until the end offsets show their records.

use std::time::{Duration, Instant};

use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};

use crate::admin::{Admin, IsolationLevel, OffsetSpec};
use crate::props::Properties;
use crate::{ApiError, ConnectConfig};

/// The wait ends once no record has arrived for this long.
const QUIET_LIMIT: Duration = Duration::from_secs(3);

#[derive(Debug, thiserror::Error)]
#[error("the topic's end offsets show only {arrived} of the {sent} records that were sent with acks=0")]
pub struct Shortfall {
    sent: u64,
    arrived: u64,
}

/// Counts the records that arrive in a topic, by the growth of its end offsets.
#[derive(Debug)]
pub struct Arrivals {
    admin: Admin,
    topic: String,
    /// The sum of the topic's end offsets before the first record was sent.
    offsets_before: i64,
}

impl Arrivals {
    /// Notes the topic's end offsets. Returns `None` unless `acks` is 0, or if the offsets cannot be read.
    #[boxed]
    pub async fn start(props: &Properties, topic: &str) -> Option<Self> {
        if props.get("acks").map(str::trim) != Some("0") {
            return None;
        }

        let admin = Admin::connect(&ConnectConfig::of_client(props)).await.ok()?;
        let admin = admin.with_timeout(QUIET_LIMIT + admin.time_to_connect());
        let offsets_before = sum_of_end_offsets(&admin, topic).await?;

        Some(Self {
            admin,
            topic: topic.to_owned(),
            offsets_before,
        })
    }

    /// Waits until the topic has grown by `sent` records, and returns the shortfall if it stops growing before that.
    /// The records of other producers count too.
    #[boxed]
    pub async fn wait_for(&self, sent: u64) -> Option<Shortfall> {
        let mut backoff = self.admin.backoff().for_polling();
        let mut arrived = 0;
        let mut last_arrival = Instant::now();

        while last_arrival.elapsed() < QUIET_LIMIT {
            let sum = sum_of_end_offsets(&self.admin, &self.topic).await;
            let growth = sum
                .and_then(|sum| u64::try_from(sum - self.offsets_before).ok())
                .unwrap_or(0);
            if growth >= sent {
                return None;
            }

            if growth > arrived {
                arrived = growth;
                last_arrival = Instant::now();
            }
            backoff.wait().await;
        }

        Some(Shortfall { sent, arrived })
    }
}

/// Returns 0 for a topic that does not exist yet, and `None` if the offsets cannot be read.
async fn sum_of_end_offsets(admin: &Admin, topic: &str) -> Option<i64> {
    match end_offsets(admin, topic).await {
        Ok(ends) => Some(ends.iter().map(|(_, end)| end).sum()),
        // The first record may create the topic.
        Err(e) => (e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION).then_some(0),
    }
}

/// Returns the end offset of each partition of a topic.
///
/// # Errors
/// The topic cannot be described, or a leader does not respond.
#[boxed]
pub async fn end_offsets(admin: &Admin, topic: &str) -> Result<Vec<(TopicPartition, i64)>, ApiError> {
    let mut lookups = Vec::new();
    for (_, described) in admin.describe_topics(&[topic.to_owned()], false).await {
        for info in described?.partitions {
            lookups.push((TopicPartition::new(topic, info.partition), OffsetSpec::Latest));
        }
    }

    let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    found
        .into_iter()
        .map(|(partition, end)| Ok((partition, end?.offset)))
        .collect()
}
