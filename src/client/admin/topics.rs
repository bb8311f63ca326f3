//! Lists and describes topics (KIP-4, KIP-516, KIP-966).
//!
//! Topics are described with DescribeTopicPartitions, which returns them in pages. Metadata serves for listing, for a
//! lookup by id, and for brokers that are too old for that request. Responses have only broker ids, which a `View`, the
//! cluster's list of brokers, turns into hosts and ports.

use kt_formats::boxed;
use kt_formats::wire::messages::describe_topic_partitions_request::{Cursor, TopicRequest};
use kt_formats::wire::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponseTopic;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::MetadataResponseTopic;
use kt_formats::wire::messages::{DescribeTopicPartitionsRequest, MetadataRequest};
use uuid::Uuid;

use super::versions::RewordTooOld;
use super::*;
use crate::net::metadata::{Leader, Prefetch, TopicScope};

/// Kafka: `TopicListing`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicListing {
    pub name: String,
    pub topic_id: Uuid,
    pub is_internal: bool,
}

/// Kafka: `TopicDescription`.
#[derive(Clone, Debug)]
pub struct TopicDescription {
    pub name: String,
    /// All zeros from brokers before 2.8.
    pub topic_id: Uuid,
    pub is_internal: bool,
    /// Sorted by partition.
    pub partitions: Vec<TopicPartitionInfo>,
    /// Bit set of `AclOperation`s; `i32::MIN` if not requested.
    pub authorized_operations: i32,
}

/// Kafka: `TopicPartitionInfo`. A node that is down has an empty host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicPartitionInfo {
    pub partition: i32,
    pub leader: Option<NodeInfo>,
    /// -1 if unknown.
    pub leader_epoch: i32,
    pub replicas: Vec<NodeInfo>,
    pub isr: Vec<NodeInfo>,
    pub offline_replicas: Vec<i32>,
    /// Eligible leader replicas; `None` if the API does not return them (Kafka prints `N/A`).
    pub elr: Option<Vec<NodeInfo>>,
    pub last_known_elr: Option<Vec<NodeInfo>>,
}

/// Formats a topic id in Kafka's 22-character form.
pub fn format_topic_id(id: &Uuid) -> String {
    use base64::Engine as _;
    base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(id.as_bytes())
}

/// Parses a topic id in Kafka's 22-character form.
pub fn parse_topic_id(text: &str) -> Option<Uuid> {
    use base64::Engine as _;
    let bytes = base64::engine::general_purpose::URL_SAFE_NO_PAD
        .decode(text.trim_end_matches('='))
        .ok()?;
    Uuid::from_slice(&bytes).ok()
}

/// Maximum number of partitions per response: the default of Kafka's `partitionSizeLimitPerResponse`.
const PARTITION_LIMIT: i32 = 2000;

/// The first version of Metadata that can forbid the auto-creation of the topics that it names.
const FIRST_WITHOUT_AUTO_CREATION: i16 = 4;
/// The first version of Metadata that can return the authorized operations of a topic.
const FIRST_WITH_AUTHORIZED_OPERATIONS: i16 = 8;

impl Admin {
    /// Kafka: `listTopics`. Sorted by name. `list_internal` includes internal topics.
    #[boxed]
    pub async fn list_topics(&self, list_internal: bool) -> Result<Vec<TopicListing>, AdminError> {
        self.brokers_only()?;
        self.view(&self.spec("listTopics", Target::Any)).await?;

        // A command can prefetch the topics with the client's first request, which goes to a bootstrap server. That
        // response is only used if an advertised broker is reachable too, because the cluster would otherwise look
        // usable when it is not.
        let response = match self
            .router
            .cache()
            .take_prefetched(|prefetch| *prefetch == Prefetch::AllTopics)
        {
            Some(prefetched) if self.any_connection().await.is_ok() => prefetched,
            _ => {
                let make = |version| TopicScope::All.request(version);
                self.request("listTopics", Target::Any, make, |_| Verdict::Done).await?
            }
        };

        let listing = |topic: &MetadataResponseTopic| {
            Some(TopicListing {
                name: topic.name.as_ref()?.to_string(),
                topic_id: topic.topic_id,
                is_internal: topic.is_internal,
            })
        };

        let mut topics: Vec<TopicListing> = response.topics.iter().filter_map(listing).collect();
        topics.retain(|topic| list_internal || !topic.is_internal);
        topics.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(topics)
    }

    /// Returns the names among `names` that [`Self::list_topics`] would list, sorted. It avoids fetching the metadata
    /// of all topics where it can.
    #[doc(hidden)]
    #[boxed]
    pub async fn existing_topics(&self, names: &[&str]) -> Result<Vec<String>, AdminError> {
        // A topic with one of these errors would be missing from a list of all topics.
        const UNLISTED: [ErrorCode; 3] = [
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
            ErrorCode::TOPIC_AUTHORIZATION_FAILED,
            ErrorCode::INVALID_TOPIC_EXCEPTION,
        ];
        self.brokers_only()?;

        // Naming a topic in the request could create it: old versions cannot forbid auto-creation, and brokers before
        // Kafka 2.8 create internal topics regardless. In those cases, the request is for all topics.
        let has_internal = names.iter().any(|name| kt_formats::topic_name::is_internal(name));
        let make = |version| {
            if has_internal || version < FIRST_WITHOUT_AUTO_CREATION {
                return TopicScope::All.request(version);
            }

            let topics = names
                .iter()
                .map(|name| MetadataRequestTopic::default().with_name(Some(topic_name(name))));
            MetadataRequest::default()
                .with_topics(Some(topics.collect()))
                .with_allow_auto_topic_creation(false)
        };
        let response = match self.known_metadata("listTopics", names).await? {
            Some(known) => known,
            None => self.request("listTopics", Target::Any, make, |_| Verdict::Done).await?,
        };

        let listed = response
            .topics
            .iter()
            .filter(|topic| !UNLISTED.contains(&ErrorCode::from(topic.error_code)));
        let mut existing: Vec<String> = listed
            .filter_map(|topic| Some(topic.name.as_ref()?.to_string()))
            .collect();
        existing.retain(|name| names.contains(&name.as_str()));
        existing.sort();
        existing.dedup();
        Ok(existing)
    }

    /// Kafka: `describeTopics`, by name. Uses paged DescribeTopicPartitions, or Metadata with brokers that lack it.
    #[boxed]
    pub async fn describe_topics(
        &self,
        names: &[String],
        authorized_operations: bool,
    ) -> Items<String, TopicDescription> {
        if let Some(known) = self.known_topics(names).await {
            return known;
        }

        self.describe_topics_limited(names, authorized_operations, PARTITION_LIMIT)
            .await
    }

    /// Describes topics without a request, if the command's first response has all of them. That has no eligible leader
    /// replicas.
    #[doc(hidden)]
    #[boxed]
    pub async fn known_topics(&self, names: &[String]) -> Option<Items<String, TopicDescription>> {
        if names.is_empty() || self.uses_controllers() {
            return None;
        }

        let wanted: Vec<&str> = names.iter().map(String::as_str).collect();
        let response = match self.known_metadata("listNodes", &wanted).await {
            Ok(response) => response?,
            Err(e) => return Some(in_request_order(names, Err(e))),
        };

        let view = View::of(&response);
        let described = response.topics.iter().map(|topic| {
            ApiError::check(topic.error_code, None)?;
            Ok(description_of_metadata(topic, &view))
        });
        Some(names.iter().cloned().zip(described).collect())
    }

    /// Like [`Self::describe_topics`], with a limit on partitions per response (`--partition-size-limit-per-response`).
    #[boxed]
    pub async fn describe_topics_limited(
        &self,
        names: &[String],
        authorized_operations: bool,
        partition_limit: i32,
    ) -> Items<String, TopicDescription> {
        let mut unique_names: Vec<String> = names.iter().filter(|name| !name.is_empty()).cloned().collect();
        unique_names.sort();
        unique_names.dedup();
        if unique_names.is_empty() {
            return in_request_order(names, Ok(Vec::new()));
        }

        let paged = match self.brokers_only() {
            Ok(()) => self.describe_by_pages(&unique_names, partition_limit).await,
            Err(e) => Err(e),
        };
        let results = match paged {
            // The broker is too old for DescribeTopicPartitions.
            Err(e) if self.tolerates(&e) => self.describe_by_metadata(&unique_names, authorized_operations).await,
            other => other,
        };

        for (name, described) in results.iter().flatten() {
            self.cache_leaders(name, described.as_ref().ok());
        }
        in_request_order(names, results)
    }

    /// Like [`Self::describe_topics`], for callers that need neither eligible leader replicas nor authorized
    /// operations.
    #[doc(hidden)]
    #[boxed]
    pub async fn describe_leaders(&self, names: &[String]) -> Items<String, TopicDescription> {
        // If the client has prefetched this one topic together with the list of brokers, no request is needed.
        if let [name] = names
            && let Some(response) = self.router.cache().take_prefetched(|prefetch| prefetch.is_for(name))
            && let [topic] = &response.topics[..]
            && topic.error_code == ErrorCode::NONE.code()
        {
            return vec![(name.clone(), Ok(description_of_metadata(topic, &View::of(&response))))];
        }

        let authorized_operations = false;
        self.describe_topics(names, authorized_operations).await
    }

    /// Describes a topic with its authorized operations. If a producer has prefetched it, no request is needed.
    #[doc(hidden)]
    #[boxed]
    pub async fn describe_for_producer(&self, name: &str) -> Option<TopicDescription> {
        let suits = |prefetch: &Prefetch| prefetch.is_of_writer() && prefetch.is_for(name);

        if let Some(response) = self.router.cache().prefetched(suits)
            && let [topic] = &response.topics[..]
            && topic.error_code == ErrorCode::NONE.code()
        {
            return Some(description_of_metadata(topic, &View::of(&response)));
        }

        let authorized_operations = true;
        let (_, described) = self
            .describe_topics(&[name.to_owned()], authorized_operations)
            .await
            .pop()?;
        described.ok()
    }

    /// Updates the metadata cache from a topic's description, or drops the topic if it could not be described.
    fn cache_leaders(&self, name: &str, described: Option<&TopicDescription>) {
        let Some(described) = described.filter(|topic| !topic.partitions.is_empty()) else {
            return self.router.cache().invalidate_topic(name);
        };

        let leader = |partition: &TopicPartitionInfo| {
            Some(Leader {
                broker: partition.leader.as_ref()?.id,
                epoch: partition.leader_epoch,
            })
        };
        let topic = metadata::Topic {
            id: described.topic_id,
            is_internal: described.is_internal,
            leaders: described.partitions.iter().map(leader).collect(),
        };
        self.router.cache().set_topic(name, topic);
    }

    /// Kafka: `describeTopics`, by id.
    #[boxed]
    pub async fn describe_topics_by_id(
        &self,
        topic_ids: &[Uuid],
        authorized_operations: bool,
    ) -> Items<Uuid, TopicDescription> {
        let make = |_| {
            let topic = |id: &Uuid| MetadataRequestTopic::default().with_topic_id(*id).with_name(None);
            MetadataRequest::default()
                .with_topics(Some(topic_ids.iter().filter(|id| !id.is_nil()).map(topic).collect()))
                .with_allow_auto_topic_creation(false)
                .with_include_topic_authorized_operations(authorized_operations)
        };

        const FIRST_WITH_LOOKUP_BY_ID: i16 = 12;
        let spec = self.spec("describeTopicsWithIds", Target::Any);
        let looks_up_by_id = true;
        let spec = spec.require_version_if(FIRST_WITH_LOOKUP_BY_ID, looks_up_by_id);

        // Kafka's client words the error of an older broker in one way before 4.4, and in another since then.
        let too_old_message =
            |version| format!("MetadataRequest version {version} does not support non-zero topic IDs.");
        let response = self
            .router
            .call(spec, make, |_| Verdict::Done)
            .await
            .reword_if_too_old(too_old_message)
            .reword_for_kafka_4_4(|_| ("non-zero topic IDs".to_owned(), FIRST_WITH_LOOKUP_BY_ID));

        topic_ids
            .iter()
            .map(|id| (*id, description_by_id(id, &response)))
            .collect()
    }

    /// Describes topics with DescribeTopicPartitions. Its responses have only broker ids, so the nodes are fetched
    /// concurrently.
    async fn describe_by_pages(
        &self,
        names: &[String],
        partition_limit: i32,
    ) -> Result<Items<String, TopicDescription>, AdminError> {
        // Waiting for metadata first makes the timeout of an unreachable cluster name the call `listNodes`, as in
        // Kafka.
        self.view(&self.spec("listNodes", Target::Any)).await?;

        let (cluster, pages) = tokio::join!(
            self.describe_cluster(DescribeClusterOptions::default()),
            self.fetch_pages(names, partition_limit)
        );
        let view = View {
            nodes: cluster?.nodes.into_iter().map(|node| (node.id, node)).collect(),
            ..View::default()
        };

        let mut merged = Pages::new();
        for topic in pages? {
            merge_page(&mut merged, &topic, &view);
        }
        Ok(merged.into_iter().collect())
    }

    /// Follows the cursor through all pages. `names` must be sorted. Each page gets a new deadline.
    async fn fetch_pages(
        &self,
        names: &[String],
        partition_limit: i32,
    ) -> Result<Vec<DescribeTopicPartitionsResponseTopic>, AdminError> {
        let mut spec = self.spec("describeTopicPartitions", Target::Any);
        let mut topics = Vec::new();
        let mut page_start: Option<PageStart> = None;

        loop {
            let make = |_| page_request(names, page_start.as_ref(), partition_limit);
            let response = self.router.call(spec, make, |_| Verdict::Done).await?;
            topics.extend(response.topics);

            let Some(cursor) = response.next_cursor else {
                return Ok(topics);
            };
            let next_start = Some(PageStart {
                topic: cursor.topic_name.to_string(),
                partition: cursor.partition_index,
            });
            if next_start == page_start {
                return Err(ApiError::kafka(
                    "DescribeTopicPartitions makes no progress: the broker returned the cursor it was sent.",
                ));
            }

            page_start = next_start;
            spec.deadline = Instant::now() + self.timeout;
        }
    }

    async fn describe_by_metadata(
        &self,
        names: &[String],
        authorized_operations: bool,
    ) -> Result<Items<String, TopicDescription>, AdminError> {
        let make = |version| {
            let topic = |name: &String| MetadataRequestTopic::default().with_name(Some(topic_name(name)));

            // Older versions cannot forbid auto-creation, and can only be encoded with the default, which is true.
            MetadataRequest::default()
                .with_topics(Some(names.iter().map(topic).collect()))
                .with_allow_auto_topic_creation(version < FIRST_WITHOUT_AUTO_CREATION)
                .with_include_topic_authorized_operations(
                    authorized_operations && version >= FIRST_WITH_AUTHORIZED_OPERATIONS,
                )
        };
        let response = self
            .request("describeTopics", Target::Any, make, |_| Verdict::Done)
            .await?;

        let view = View::of(&response);
        let named = response
            .topics
            .iter()
            .filter_map(|topic| Some((topic.name.as_ref()?.as_str(), topic)));
        let by_name: HashMap<&str, &MetadataResponseTopic> = named.collect();
        let item = |name: &String| {
            let not_found = || {
                ApiError::with_text(
                    ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                    format!("Topic {name} not found."),
                )
            };
            let topic = by_name.get(name.as_str()).ok_or_else(not_found)?;
            ApiError::check(topic.error_code, None)?;
            Ok(description_of_metadata(topic, &view))
        };
        Ok(names.iter().map(|name| (name.clone(), item(name))).collect())
    }
}

/// Finds the topic with this id in a Metadata response. If the request has failed, its error is the topic's.
fn description_by_id(id: &Uuid, response: &Result<MetadataResponse, ApiError>) -> Result<TopicDescription, ApiError> {
    let id_text = format_topic_id(id);
    if id.is_nil() {
        let text = format!("The given topic id '{id_text}' cannot be represented in a request.");
        return Err(ApiError::with_text(ErrorCode::INVALID_TOPIC_EXCEPTION, text));
    }

    let response = response.as_ref().map_err(Clone::clone)?;
    let found = response
        .topics
        .iter()
        .find(|topic| topic.topic_id == *id && topic.name.is_some());
    let Some(topic) = found else {
        let text = format!("TopicId {id_text} not found.");
        return Err(ApiError::with_text(ErrorCode::UNKNOWN_TOPIC_ID, text));
    };

    ApiError::check(topic.error_code, None)?;
    Ok(description_of_metadata(topic, &View::of(response)))
}

/// The first partition of the next page of DescribeTopicPartitions.
#[derive(Debug, PartialEq, Eq)]
struct PageStart {
    topic: String,
    partition: i32,
}

/// Builds the request for one page. `names` must be sorted, and `start` is `None` for the first page.
fn page_request(names: &[String], start: Option<&PageStart>, partition_limit: i32) -> DescribeTopicPartitionsRequest {
    // The broker returns topics in sorted order, so the names before the start of the page are already complete.
    let complete_count = match start {
        Some(start) => names.partition_point(|name| *name < start.topic),
        None => 0,
    };
    let topics = names[complete_count..]
        .iter()
        .map(|name| TopicRequest::default().with_name(topic_name(name)));

    let cursor = start.map(|start| {
        Cursor::default()
            .with_topic_name(topic_name(&start.topic))
            .with_partition_index(start.partition)
    });

    DescribeTopicPartitionsRequest::default()
        .with_topics(topics.collect())
        .with_response_partition_limit(partition_limit)
        .with_cursor(cursor)
}

/// Returns the results in request order. An outer error becomes the error of every topic.
pub(super) fn in_request_order<V>(names: &[String], results: Result<Items<String, V>, ApiError>) -> Items<String, V> {
    let mut results = results.map(ResultsByKey::new);

    let item = |name: &String| {
        if let Some(error) = empty_name_error(name) {
            return (name.clone(), Err(error));
        }
        match &mut results {
            Ok(results) => results.take(name),
            Err(error) => (name.clone(), Err(error.clone())),
        }
    };
    names.iter().map(item).collect()
}

/// Returns the error for an empty topic name.
fn empty_name_error(name: &str) -> Option<ApiError> {
    let text = || format!("The given topic name '{name}' cannot be represented in a request.");
    name.is_empty()
        .then(|| ApiError::with_text(ErrorCode::INVALID_TOPIC_EXCEPTION, text()))
}

/// The topics of all pages so far.
type Pages = indexmap::IndexMap<String, Result<TopicDescription, ApiError>>;

/// Adds a topic from a response page to the earlier pages.
///
/// The topic may continue any earlier topic, not just the last, because brokers end each page with the topics that the
/// client is not authorized to see. An error replaces the partitions collected so far, which would otherwise look like
/// the whole topic.
fn merge_page(merged: &mut Pages, topic: &DescribeTopicPartitionsResponseTopic, view: &View) {
    let Some(name) = topic.name.as_ref().map(|name| name.to_string()) else {
        return;
    };
    if let Err(e) = ApiError::check(topic.error_code, None) {
        merged.insert(name, Err(e));
        return;
    }
    let nodes = |ids: &[BrokerId]| ids.iter().map(|id| view.node_or_placeholder(id.0)).collect::<Vec<_>>();
    let partitions = topic.partitions.iter().map(|partition| TopicPartitionInfo {
        partition: partition.partition_index,
        leader: view.nodes.get(&partition.leader_id.0).cloned(),
        leader_epoch: partition.leader_epoch,
        replicas: nodes(&partition.replica_nodes),
        isr: nodes(&partition.isr_nodes),
        offline_replicas: ids(&partition.offline_replicas),
        elr: Some(nodes(partition.eligible_leader_replicas.as_deref().unwrap_or_default())),
        last_known_elr: Some(nodes(partition.last_known_elr.as_deref().unwrap_or_default())),
    });

    if let Some(earlier) = merged.get_mut(&name) {
        // If an earlier page has reported an error for the topic, that error stays.
        if let Ok(description) = earlier {
            description.partitions.extend(partitions);
        }
        return;
    }

    let description = TopicDescription {
        name: name.clone(),
        topic_id: topic.topic_id,
        is_internal: topic.is_internal,
        partitions: partitions.collect(),
        authorized_operations: topic.topic_authorized_operations,
    };
    merged.insert(name, Ok(description));
}

fn description_of_metadata(topic: &MetadataResponseTopic, view: &View) -> TopicDescription {
    let nodes = |ids: &[BrokerId]| ids.iter().map(|id| view.node_or_placeholder(id.0)).collect::<Vec<_>>();
    let mut partitions: Vec<TopicPartitionInfo> = topic
        .partitions
        .iter()
        .map(|partition| TopicPartitionInfo {
            partition: partition.partition_index,
            leader: view.nodes.get(&partition.leader_id.0).cloned(),
            leader_epoch: partition.leader_epoch,
            replicas: nodes(&partition.replica_nodes),
            isr: nodes(&partition.isr_nodes),
            offline_replicas: ids(&partition.offline_replicas),
            elr: None,
            last_known_elr: None,
        })
        .collect();
    partitions.sort_by_key(|partition| partition.partition);
    TopicDescription {
        name: topic.name.as_ref().map(|name| name.to_string()).unwrap_or_default(),
        topic_id: topic.topic_id,
        is_internal: topic.is_internal,
        partitions,
        authorized_operations: topic.topic_authorized_operations,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topic_ids_have_kafkas_22_characters() {
        let id = Uuid::from_u128(0x0123_4567_89ab_cdef_0123_4567_89ab_cdef);
        let text = format_topic_id(&id);
        assert_eq!(text, "ASNFZ4mrze8BI0VniavN7w");
        assert_eq!(parse_topic_id(&text), Some(id));
        assert_eq!(parse_topic_id("nope"), None);
    }

    #[tokio::test]
    async fn a_topic_can_be_created_described_and_deleted() {
        let Some(admin) = live::admin().await else { return };
        let name = format!("client-{}", uuid::Uuid::new_v4());
        let topic = NewTopic {
            name: name.clone(),
            partitions: Some(5),
            ..NewTopic::default()
        };
        let items = admin.create_topics(&[topic.clone(), NewTopic::default()], false).await;
        assert_eq!(items[0].1.as_ref().unwrap().partitions, Some(5));
        assert_eq!(
            items[1].1.as_ref().unwrap_err().text(),
            "The given topic name '' cannot be represented in a request."
        );
        let again = admin.create_topics(&[topic], false).await;
        assert_eq!(
            again[0].1.as_ref().unwrap_err().text(),
            format!("Topic '{name}' already exists.")
        );

        let wider = NewPartitions {
            total_count: 7,
            assignments: None,
        };
        admin
            .create_partitions(&[(name.clone(), wider)], false)
            .await
            .remove(0)
            .1
            .unwrap();
        let names = [name.clone(), "no-such-topic".to_string()];
        for limit in [2000, 2] {
            let topic_id = live::eventually(async || {
                let items = admin.describe_topics_limited(&names, false, limit).await;
                assert_eq!(
                    items[1].1.as_ref().unwrap_err().code,
                    ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
                );
                let described = items[0].1.as_ref().ok()?;
                let numbers: Vec<i32> = described.partitions.iter().map(|p| p.partition).collect();
                (numbers == [0, 1, 2, 3, 4, 5, 6]).then_some(described.topic_id)
            })
            .await;
            let by_id = admin.describe_topics_by_id(&[topic_id], false).await;
            assert_eq!(by_id[0].1.as_ref().unwrap().name, name);
        }
        assert!(admin.list_topics(true).await.unwrap().iter().any(|t| t.name == name));
        admin
            .delete_topics(std::slice::from_ref(&name))
            .await
            .remove(0)
            .1
            .unwrap();
    }
}
