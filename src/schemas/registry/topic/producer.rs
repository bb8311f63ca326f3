//! Writes batches to the topic, with the guarantees of Kafka's idempotent producer.

use std::time::Duration;

use bytes::Bytes;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;
use uuid::Uuid;

use super::TOPIC;

/// How long to wait before a leader is looked up again (`retry.backoff.ms`).
const BACKOFF: Duration = Duration::from_millis(100);

/// Sends batches to the partition's leader.
#[derive(Debug)]
pub(super) struct Producer {
    pub admin: Admin,
    /// The leader's id, and the topic's.
    leader: Option<(i32, Uuid)>,
}

impl Producer {
    pub fn new(admin: Admin) -> Self {
        Self { admin, leader: None }
    }

    /// Writes a batch, and returns its offset once all in-sync replicas have it. A batch that is sent twice, because
    /// the connection was lost or the leader moved, is written once.
    ///
    /// # Errors
    /// The broker refuses the batch, or does not answer in time. The batch may have been written.
    pub async fn write(&mut self, batch: &Bytes) -> Result<i64, ApiError> {
        let deadline = Instant::now() + self.admin.timeout();
        loop {
            match self.send(batch).await {
                Err(e) if e.is_retriable() && Instant::now() < deadline => {
                    self.leader = None;
                    tokio::time::sleep(BACKOFF).await;
                }
                ended => return ended,
            }
        }
    }

    async fn send(&mut self, batch: &Bytes) -> Result<i64, ApiError> {
        let (leader, topic_id) = self.leader().await?;
        let batches = [(TopicPartition::new(TOPIC, 0), topic_id, batch.clone())];
        self.admin.produce(leader, &batches).await.remove(0)
    }

    async fn leader(&mut self) -> Result<(i32, Uuid), ApiError> {
        if let Some(leader) = self.leader {
            return Ok(leader);
        }
        let described = self.admin.describe_topics(&[TOPIC.to_owned()], false).await;
        let missing = || ApiError::from(ErrorCode::LEADER_NOT_AVAILABLE);
        let topic = described.into_iter().next().ok_or_else(missing)?.1?;
        let leader = topic.partitions.first().and_then(|partition| partition.leader.as_ref());
        let found = (leader.ok_or_else(missing)?.id, topic.topic_id);
        self.leader = Some(found);
        Ok(found)
    }
}
