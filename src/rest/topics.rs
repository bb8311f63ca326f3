//! The partitions of topics and their leaders, remembered for a moment.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::router::{Target, Verdict};
use kt_formats::topic_name;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::MetadataResponsePartition;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;
use uuid::Uuid;

use crate::failure::{Failure, NO_TOPIC, Result};

/// How long writes go on without seeing new partitions.
const MAX_AGE: Duration = Duration::from_secs(2);
/// A broker answers the same whether or not it has begun to create a topic. This is how long it gets for that.
const CREATION_TIME: Duration = Duration::from_secs(2);
const CREATION_PAUSE: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub struct Topic {
    pub name: Arc<str>,
    pub id: Uuid,
    /// In the order of their numbers.
    pub partitions: Vec<MetadataResponsePartition>,
    seen: Instant,
}

impl Topic {
    pub fn partition(&self, number: i32) -> Result<&MetadataResponsePartition> {
        let found = usize::try_from(number).ok().and_then(|at| self.partitions.get(at));
        found.ok_or_else(|| Failure::no_partition(&self.name, number))
    }
}

#[derive(Debug)]
pub struct Topics {
    admin: Admin,
    known: Mutex<HashMap<Arc<str>, Arc<Topic>>>,
}

impl Topics {
    pub fn new(admin: Admin) -> Self {
        let known = Mutex::default();
        Self { admin, known }
    }

    /// Asks the cluster.
    pub async fn current(&self, name: &str) -> Result<Arc<Topic>> {
        self.ask(name, false).await?.ok_or_else(|| Failure::no_topic(name))
    }

    /// A topic to write to. If it is missing, and `partition` is not named, brokers with `auto.create.topics.enable`
    /// create it, as for any producer.
    pub async fn for_writing(&self, name: &str, partition: Option<i32>) -> Result<Arc<Topic>> {
        let is_good =
            |topic: &&Arc<Topic>| topic.seen.elapsed() < MAX_AGE && topic.partition(partition.unwrap_or(0)).is_ok();
        if let Some(topic) = self.known.lock().get(name).filter(is_good) {
            return Ok(topic.clone());
        }
        let start = Instant::now();
        loop {
            match self.ask(name, partition.is_none()).await? {
                Some(topic) => return Ok(topic),
                None if partition.is_some() || start.elapsed() > CREATION_TIME => return Err(Failure::no_topic(name)),
                None => tokio::time::sleep(start.elapsed().max(CREATION_PAUSE) / 2).await,
            }
        }
    }

    /// Makes the next write ask the cluster.
    pub fn forget(&self, name: &str) {
        self.known.lock().remove(name);
    }

    async fn ask(&self, name: &str, may_create: bool) -> Result<Option<Arc<Topic>>> {
        topic_name::validate(name).map_err(|why| Failure::new(NO_TOPIC, why))?;
        let make = |_| {
            let name = TopicName(StrBytes::from_string(name.to_owned()));
            MetadataRequest::default()
                .with_topics(Some(vec![MetadataRequestTopic::default().with_name(Some(name))]))
                .with_allow_auto_topic_creation(may_create)
        };
        let judge = |response: &MetadataResponse| match response.topics.first().map(|t| ErrorCode::from(t.error_code)) {
            Some(code @ ErrorCode::LEADER_NOT_AVAILABLE) => Verdict::Retry(code.into()),
            _ => Verdict::Done,
        };
        let response = self.admin.request("metadata", Target::Any, make, judge).await?;
        let mut known = self.known.lock();
        known.retain(|other, topic| **other != *name && topic.seen.elapsed() < MAX_AGE);
        let is_known = |code| ErrorCode::from(code) != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
        let Some(mut found) = response.topics.into_iter().find(|topic| is_known(topic.error_code)) else {
            return Ok(None);
        };
        ApiError::check(found.error_code, None)?;
        if found.partitions.is_empty() {
            return Ok(None);
        }
        found.partitions.sort_by_key(|partition| partition.partition_index);
        let topic = Arc::new(Topic {
            name: name.into(),
            id: found.topic_id,
            partitions: found.partitions,
            seen: Instant::now(),
        });
        known.insert(topic.name.clone(), topic.clone());
        Ok(Some(topic))
    }
}
