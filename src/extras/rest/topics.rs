//! The partitions of a topic, with their replicas.

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::router::{Target, Verdict};
use kt_formats::topic_name;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::MetadataResponsePartition;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;

use crate::failure::{Failure, NO_TOPIC, Result};

#[derive(Debug)]
pub struct Topic {
    name: String,
    /// In the order of their numbers.
    pub partitions: Vec<MetadataResponsePartition>,
}

impl Topic {
    pub fn partition(&self, number: i32) -> Result<&MetadataResponsePartition> {
        let found = usize::try_from(number).ok().and_then(|at| self.partitions.get(at));
        found.ok_or_else(|| Failure::no_partition(&self.name, number))
    }

    pub async fn find(admin: &Admin, name: &str) -> Result<Self> {
        topic_name::validate(name).map_err(|why| Failure::new(NO_TOPIC, why))?;
        let make = |_| {
            let name = TopicName(StrBytes::from_string(name.to_owned()));
            MetadataRequest::default()
                .with_topics(Some(vec![MetadataRequestTopic::default().with_name(Some(name))]))
                .with_allow_auto_topic_creation(false)
        };
        let judge = |response: &MetadataResponse| match response.topics.first().map(|t| ErrorCode::from(t.error_code)) {
            Some(code @ ErrorCode::LEADER_NOT_AVAILABLE) => Verdict::Retry(code.into()),
            _ => Verdict::Done,
        };
        let response = admin.request("metadata", Target::Any, make, judge).await?;
        let is_known = |code| ErrorCode::from(code) != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
        let Some(mut found) = response.topics.into_iter().find(|topic| is_known(topic.error_code)) else {
            return Err(Failure::no_topic(name));
        };
        ApiError::check(found.error_code, None)?;
        if found.partitions.is_empty() {
            return Err(Failure::no_topic(name));
        }
        found.partitions.sort_by_key(|partition| partition.partition_index);
        Ok(Self {
            name: name.to_owned(),
            partitions: found.partitions,
        })
    }
}
