//! Lists and describes transactions and the active producers of partitions, aborts hanging transactions, and fences
//! producers (KIP-664, KIP-360).
//!
//! Most requests go to a transaction coordinator or a partition leader. `drive` looks up those nodes, calls `send` once
//! for each node with its transactional ids or partitions, and retries according to the `Outcome` that `send` returns
//! for each of them.
//! `CallNames` name the call in error messages and wait reports.
//!
//! The error texts and log lines (`logged_by`) are those of Kafka's client, because the scripts print them.

use futures_util::FutureExt;
use kt_formats::boxed;
use kt_formats::wire::messages::describe_producers_request::TopicRequest;
use kt_formats::wire::messages::describe_producers_response::ProducerState as WireProducer;
use kt_formats::wire::messages::describe_transactions_response::TransactionState as WireTransaction;
use kt_formats::wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use kt_formats::wire::messages::{
    DescribeProducersRequest, DescribeTransactionsRequest, InitProducerIdRequest, ListTransactionsRequest,
    ListTransactionsResponse, ProducerId, TransactionalId, WriteTxnMarkersRequest,
};

use super::coordinators::CoordinatorType;
use super::driver::{CallNames, NodeOutcomes, Outcome, fixed_node, leaders};
use super::groups::partitions_of;
use super::versions::RewordTooOld;
use super::*;
use kt_formats::TopicPartition;

/// Kafka: `TransactionListing`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionListing {
    pub transactional_id: String,
    pub producer_id: i64,
    /// As the broker names it: `Ongoing`, `CompleteCommit`, ...
    pub state: String,
}

/// Kafka: `ListTransactionsOptions`. Empty lists do not filter.
#[derive(Clone, Debug, Default)]
pub struct ListTransactionsOptions {
    pub states: Vec<String>,
    pub producer_ids: Vec<i64>,
    /// Only transactions running longer than this, in milliseconds. Needs brokers 3.8 or later.
    pub running_longer_than_ms: Option<i64>,
    /// An RE2 expression that must match the whole id. Needs brokers 4.1 or later.
    pub transactional_id_pattern: Option<String>,
}

/// Kafka: `TransactionDescription`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionDescription {
    pub coordinator_id: i32,
    pub state: String,
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub transaction_timeout_ms: i64,
    /// Milliseconds since 1970; `None` without an ongoing transaction.
    pub start_time_ms: Option<i64>,
    /// Sorted.
    pub partitions: Vec<TopicPartition>,
}

/// Kafka: `ProducerState`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerState {
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub last_sequence: i32,
    pub last_timestamp: i64,
    pub coordinator_epoch: Option<i32>,
    pub current_transaction_start_offset: Option<i64>,
}

/// Kafka: `AbortTransactionSpec`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AbortTransactionSpec {
    pub partition: TopicPartition,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// -1 stands for the epoch that the partition knows.
    pub coordinator_epoch: i32,
}

impl std::fmt::Display for AbortTransactionSpec {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "AbortTransactionSpec(topicPartition={}, producerId={}, producerEpoch={}, coordinatorEpoch={})",
            self.partition, self.producer_id, self.producer_epoch, self.coordinator_epoch
        )
    }
}

/// The first ListTransactions version that can filter by duration.
const FIRST_WITH_DURATION_FILTER: i16 = 1;
/// The first ListTransactions version that can filter by a pattern of transactional ids.
const FIRST_WITH_PATTERN_FILTER: i16 = 2;

impl Admin {
    /// Kafka: `listTransactions`. Collects from every broker the transactions that it coordinates.
    /// The keys of the result are broker ids.
    ///
    /// # Errors
    /// No broker can be found.
    #[boxed]
    pub async fn list_transactions(
        &self,
        options: &ListTransactionsOptions,
    ) -> Result<Items<i32, Vec<TransactionListing>>, AdminError> {
        self.brokers_only()?;
        let spec = self.spec("listTransactions(api=METADATA)", Target::Any);
        let list_at = |node| self.list_transactions_at(node, options);

        let listed = self
            .list_at_all_brokers(&spec, CoordinatorType::Transaction, list_at, |listing| {
                &listing.transactional_id
            })
            .await?;
        Ok(listed.into_iter().map(|(node, found)| (node.id, found)).collect())
    }

    async fn list_transactions_at(
        &self,
        node: i32,
        options: &ListTransactionsOptions,
    ) -> Result<Vec<TransactionListing>, ApiError> {
        let has_duration = options.running_longer_than_ms.is_some_and(|ms| ms >= 0);
        let has_pattern = options.transactional_id_pattern.is_some();
        let spec = self
            .spec("listTransactions(api=LIST_TRANSACTIONS)", Target::Node(node))
            .require_version_if(FIRST_WITH_DURATION_FILTER, has_duration)
            .require_version_if(FIRST_WITH_PATTERN_FILTER, has_pattern);

        let make = |_| {
            ListTransactionsRequest::default()
                .with_state_filters(options.states.iter().map(|state| text(state)).collect())
                .with_producer_id_filters(options.producer_ids.iter().map(|&id| ProducerId(id)).collect())
                .with_duration_filter(options.running_longer_than_ms.unwrap_or(-1))
                .with_transactional_id_pattern(options.transactional_id_pattern.as_deref().map(text))
        };
        let judge = |response: &ListTransactionsResponse| match ErrorCode::from(response.error_code) {
            code @ ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => Verdict::Retry(code.into()),
            _ => Verdict::Done,
        };
        let response = self.router.call(spec, make, judge).await;
        let response = reword_unsupported_filter(response, has_duration)?;

        let code = ErrorCode::from(response.error_code);
        if code != ErrorCode::NONE {
            let why = match code {
                ErrorCode::COORDINATOR_NOT_AVAILABLE => "failed because the coordinator is shutting down",
                _ => "failed with an unexpected exception",
            };
            let message = format!("ListTransactions request sent to broker {node} {why}");
            return Err(ApiError::with_text(code, message));
        }

        let states = response.transaction_states.iter();
        Ok(states
            .map(|transaction| TransactionListing {
                transactional_id: transaction.transactional_id.to_string(),
                producer_id: transaction.producer_id.0,
                state: transaction.transaction_state.to_string(),
            })
            .collect())
    }

    /// Kafka: `describeTransactions`, by transactional id.
    #[boxed]
    pub async fn describe_transactions(&self, transactional_ids: &[String]) -> Items<String, TransactionDescription> {
        let names = CallNames {
            lookup: "describeTransactions(api=FIND_COORDINATOR)",
            request: "describeTransactions(api=DESCRIBE_TRANSACTIONS)",
        };
        let send = |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move {
                let make = |_| {
                    let ids = keys.iter().map(|id| TransactionalId(text(id))).collect();
                    DescribeTransactionsRequest::default().with_transactional_ids(ids)
                };
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;
                let coordinator = if let Target::Node(id) = spec.target { id } else { -1 };

                let transactions = response.transaction_states.iter();
                Ok(transactions
                    .map(|transaction| transaction_outcome(transaction, coordinator))
                    .collect())
            }
            .boxed()
        };
        self.drive(names, transactional_ids, transaction_coordinators, send)
            .await
    }

    /// Kafka: `describeProducers`. Returns the active producers known to `broker`, or to each partition's leader.
    #[boxed]
    pub async fn describe_producers(
        &self,
        partitions: &[TopicPartition],
        broker: Option<i32>,
    ) -> Items<TopicPartition, Vec<ProducerState>> {
        let names = CallNames {
            lookup: "describeProducers(api=METADATA)",
            request: "describeProducers(api=DESCRIBE_PRODUCERS)",
        };
        let send = move |admin: Admin, spec: CallSpec, keys: Vec<TopicPartition>| {
            async move { admin.describe_producers_at(spec, &keys, broker).await }.boxed()
        };
        match broker {
            Some(node) => {
                let lookup = move |_: Admin, _: CallSpec, keys| fixed_node(node, keys);
                self.drive(names, partitions, lookup, send).await
            }
            None => self.drive(names, partitions, leaders, send).await,
        }
    }

    /// Sends one DescribeProducers request. `chosen_broker` is set if the caller has named the broker.
    async fn describe_producers_at(
        &self,
        spec: CallSpec,
        partitions: &[TopicPartition],
        chosen_broker: Option<i32>,
    ) -> NodeOutcomes<TopicPartition, Vec<ProducerState>> {
        let make = |_| {
            let topic = |(name, indexes): (&str, Vec<i32>)| {
                TopicRequest::default()
                    .with_name(topic_name(name))
                    .with_partition_indexes(indexes)
            };
            DescribeProducersRequest::default().with_topics(by_topic(partitions).into_iter().map(topic).collect())
        };
        let response = self.router.call(spec, make, |_| Verdict::Done).await?;

        let mut outcomes = Vec::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
                let states = || partition.active_producers.iter().map(producer_state).collect();
                let outcome = producers_outcome(&tp, partition.error_code.into(), chosen_broker, states);
                outcomes.push((tp, outcome));
            }
        }
        Ok(outcomes)
    }

    /// Kafka: `abortTransaction`. Ends a hanging transaction: writes an abort marker without involving the coordinator.
    ///
    /// # Errors
    /// The partition's error.
    #[boxed]
    pub async fn abort_transaction(&self, abort: &AbortTransactionSpec) -> Result<(), AdminError> {
        let names = CallNames {
            lookup: "abortTransaction(api=METADATA)",
            request: "abortTransaction(api=WRITE_TXN_MARKERS)",
        };
        let send = |admin: Admin, spec: CallSpec, keys: Vec<TopicPartition>| {
            async move {
                let make = |_| abort_request(abort);
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;

                // The request names one partition, so the response has at most one result.
                let topics = response.markers.iter().flat_map(|marker| &marker.topics);
                let result = topics.flat_map(|topic| &topic.partitions).next();
                let code = result.map(|partition| ErrorCode::from(partition.error_code));
                Ok(vec![(keys[0].clone(), abort_outcome(abort, code))])
            }
            .boxed()
        };

        let partitions = std::slice::from_ref(&abort.partition);
        only_result(self.drive(names, partitions, leaders, send).await)
    }

    /// Kafka: `fenceProducers`. Gives each transactional id a new epoch, which aborts its ongoing transaction. Returns
    /// producer ids and epochs.
    #[boxed]
    pub async fn fence_producers(&self, transactional_ids: &[String]) -> Items<String, (i64, i16)> {
        let names = CallNames {
            lookup: "fenceProducer(api=FIND_COORDINATOR)",
            request: "fenceProducer(api=INIT_PRODUCER_ID)",
        };
        let send = |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move {
                let requests = keys.iter().map(|id| admin.fence_producer(spec, id));
                join_all(requests).await.into_iter().collect()
            }
            .boxed()
        };
        self.drive(names, transactional_ids, transaction_coordinators, send)
            .await
    }

    /// Sends InitProducerId for one transactional id to its coordinator.
    async fn fence_producer(&self, spec: CallSpec, id: &str) -> Result<(String, Outcome<(i64, i16)>), ApiError> {
        // A transactional producer also gets its id through this method, and may have set `transaction.timeout.ms`. An
        // admin client has no such property, and uses its request timeout.
        let configured_ms = self.property("transaction.timeout.ms").and_then(|ms| ms.parse().ok());
        let request_timeout_ms = i32::try_from(self.request_timeout().as_millis()).unwrap_or(i32::MAX);
        let timeout_ms = configured_ms.unwrap_or(request_timeout_ms);

        let make = |_| {
            InitProducerIdRequest::default()
                .with_transactional_id(Some(TransactionalId(text(id))))
                .with_transaction_timeout_ms(timeout_ms)
                .with_producer_id(ProducerId(-1))
                .with_producer_epoch(-1)
        };
        let response = self.router.call(spec, make, |_| Verdict::Done).await?;

        let id_and_epoch = || (response.producer_id.0, response.producer_epoch);
        let outcome = match ErrorCode::from(response.error_code) {
            code @ ErrorCode::CONCURRENT_TRANSACTIONS => Outcome::Retry(code.into()),
            _ => Outcome::from_coordinator_code(response.error_code, None, id_and_epoch),
        };
        let outcome = outcome.with_error_text(|code| {
            let why = match code {
                ErrorCode::CLUSTER_AUTHORIZATION_FAILED => "cluster authorization failure",
                ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => "transactional ID authorization failure",
                _ => "unexpected error",
            };
            format!("InitProducerId request for transactionalId `{id}` failed due to {why}")
        });
        Ok((id.to_owned(), outcome))
    }
}

/// If a broker is too old for a filter, names that filter in the error. Kafka's client changed the wording in 4.4, so
/// both forms are supplied: the second replaces the first if kt reproduces the output of that release.
fn reword_unsupported_filter(
    response: Result<ListTransactionsResponse, ApiError>,
    has_duration: bool,
) -> Result<ListTransactionsResponse, ApiError> {
    let lacks_duration_filter = |broker_version: i16| has_duration && broker_version < FIRST_WITH_DURATION_FILTER;

    let message_before_4_4 = |broker_version| {
        let (filter, since, advice) = if lacks_duration_filter(broker_version) {
            (
                "Duration",
                FIRST_WITH_DURATION_FILTER,
                "duration filter or set duration filter to -1",
            )
        } else {
            (
                "Transactional ID pattern",
                FIRST_WITH_PATTERN_FILTER,
                "the pattern filter",
            )
        };
        format!(
            "{filter} filter can be set only when using API version {since} or higher. If client is connected to an \
             older broker, do not specify {advice}."
        )
    };
    let missing_field_since_4_4 = |broker_version| {
        if lacks_duration_filter(broker_version) {
            ("DurationFilter".to_owned(), FIRST_WITH_DURATION_FILTER)
        } else {
            ("TransactionalIdPattern".to_owned(), FIRST_WITH_PATTERN_FILTER)
        }
    };

    response
        .reword_if_too_old(message_before_4_4)
        .reword_for_kafka_4_4(missing_field_since_4_4)
}

/// Looks up transaction coordinators for [`Admin::drive`].
pub(super) fn transaction_coordinators<'a>(
    admin: Admin,
    spec: CallSpec,
    keys: Vec<String>,
) -> futures_util::future::BoxFuture<'a, Result<super::driver::Lookup<String>, ApiError>> {
    async move { admin.find_coordinators(spec, CoordinatorType::Transaction, &keys).await }.boxed()
}

/// Interprets one entry of a DescribeTransactions response, and returns it with its transactional id.
fn transaction_outcome(transaction: &WireTransaction, coordinator: i32) -> (String, Outcome<TransactionDescription>) {
    let id = transaction.transactional_id.to_string();
    let describe = || transaction_description(transaction, coordinator);

    let outcome = Outcome::from_coordinator_code(transaction.error_code, None, describe).with_error_text(|code| {
        let why = match code {
            ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => "due to authorization failure",
            ErrorCode::TRANSACTIONAL_ID_NOT_FOUND => "because the ID could not be found",
            _ => "due to unexpected error",
        };
        format!("DescribeTransactions request for transactionalId `{id}` failed {why}")
    });
    (id, outcome)
}

fn transaction_description(transaction: &WireTransaction, coordinator_id: i32) -> TransactionDescription {
    let topics = transaction.topics.iter();
    let partitions = partitions_of(topics.map(|topic| (topic.topic.as_str(), topic.partitions.as_slice())));

    TransactionDescription {
        coordinator_id,
        state: transaction.transaction_state.to_string(),
        producer_id: transaction.producer_id.0,
        producer_epoch: i32::from(transaction.producer_epoch),
        transaction_timeout_ms: i64::from(transaction.transaction_timeout_ms),
        start_time_ms: Some(transaction.transaction_start_time_ms).filter(|&ms| ms >= 0),
        partitions,
    }
}

fn producer_state(producer: &WireProducer) -> ProducerState {
    ProducerState {
        producer_id: producer.producer_id.0,
        producer_epoch: producer.producer_epoch,
        last_sequence: producer.last_sequence,
        last_timestamp: producer.last_timestamp,
        coordinator_epoch: Some(producer.coordinator_epoch).filter(|&epoch| epoch >= 0),
        current_transaction_start_offset: Some(producer.current_txn_start_offset).filter(|&offset| offset >= 0),
    }
}

/// Interprets a partition's error code in a DescribeProducers response. `broker` is the node that the caller chose.
fn producers_outcome(
    partition: &TopicPartition,
    code: ErrorCode,
    broker: Option<i32>,
    states: impl FnOnce() -> Vec<ProducerState>,
) -> Outcome<Vec<ProducerState>> {
    let failed = "Failed to describe active producers for partition";
    let in_response = "in `DescribeProducers` response for partition";

    let (log_line, text) = match (code, broker) {
        (ErrorCode::NONE, _) => return Outcome::Done(Ok(states())),
        (ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, _) => return Outcome::Retry(code.into()),
        (ErrorCode::NOT_LEADER_OR_FOLLOWER, None) => return Outcome::Relocate(code.into()),
        (ErrorCode::NOT_LEADER_OR_FOLLOWER, Some(broker)) => (
            format!("Not leader error {in_response} {partition} for brokerId {broker} set in options"),
            format!("{failed} {partition} on brokerId {broker}"),
        ),
        (ErrorCode::INVALID_TOPIC_EXCEPTION, _) => {
            let why = code.message();
            (
                format!("Invalid topic {in_response} {partition}"),
                format!("Failed to fetch metadata for partition {partition} due to invalid topic error: {why}"),
            )
        }
        (ErrorCode::TOPIC_AUTHORIZATION_FAILED, _) => {
            let topic = &partition.topic;
            (
                format!("Authorization failed {in_response} {partition}"),
                format!("{failed} {partition} due to authorization failure on topic `{topic}`"),
            )
        }
        _ => (
            format!("Unexpected error {in_response} {partition}"),
            format!("{failed} {partition} due to unexpected error"),
        ),
    };
    let class = "org.apache.kafka.clients.admin.internals.DescribeProducersHandler";
    Outcome::Done(Err(ApiError::with_text(code, text).logged_by(class, log_line)))
}

fn abort_request(abort: &AbortTransactionSpec) -> WriteTxnMarkersRequest {
    let topic = WritableTxnMarkerTopic::default()
        .with_name(topic_name(&abort.partition.topic))
        .with_partition_indexes(vec![abort.partition.partition]);
    let marker = WritableTxnMarker::default()
        .with_producer_id(ProducerId(abort.producer_id))
        .with_producer_epoch(abort.producer_epoch)
        .with_coordinator_epoch(abort.coordinator_epoch)
        .with_transaction_result(false)
        .with_topics(vec![topic]);
    WriteTxnMarkersRequest::default().with_markers(vec![marker])
}

/// Interprets the partition's error code in a WriteTxnMarkers response, with the log line and message of Kafka's
/// client. `code` is `None` if the response lacks the partition.
fn abort_outcome(abort: &AbortTransactionSpec, code: Option<ErrorCode>) -> Outcome<()> {
    let Some(code) = code else {
        let error = ApiError::kafka("WriteTxnMarkers response did not contain the partition");
        return Outcome::Done(Err(error));
    };

    // The log line and the error message give the same reason in different words.
    let (logged_reason, message_reason) = match code {
        ErrorCode::NONE => return Outcome::Done(Ok(())),
        ErrorCode::NOT_LEADER_OR_FOLLOWER
        | ErrorCode::REPLICA_NOT_AVAILABLE
        | ErrorCode::BROKER_NOT_AVAILABLE
        | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Outcome::Relocate(code.into()),
        ErrorCode::CLUSTER_AUTHORIZATION_FAILED => (
            "cluster authorization".to_string(),
            "due to cluster authorization error".to_string(),
        ),
        ErrorCode::INVALID_PRODUCER_EPOCH => (
            "due to an invalid producer epoch".to_string(),
            "due an invalid producer epoch".to_string(),
        ),
        ErrorCode::TRANSACTION_COORDINATOR_FENCED => (
            "because the coordinator epoch is fenced".to_string(),
            format!(
                "since the provided coordinator epoch {} has been fenced by the active coordinator",
                abort.coordinator_epoch
            ),
        ),
        _ => (
            format!("due to an unexpected error {code}"),
            format!("due to unexpected error: {}", code.message()),
        ),
    };

    let error = ApiError::with_text(
        code,
        format!("WriteTxnMarkers request with {abort} failed {message_reason}"),
    );
    let class = "org.apache.kafka.clients.admin.internals.AbortTransactionHandler";
    let log_line = format!("WriteTxnMarkers request for abort spec {abort} failed {logged_reason}");
    Outcome::Done(Err(error.logged_by(class, log_line)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_fenced_transactional_id_is_listed_and_described() {
        let Some(admin) = live::admin().await else { return };
        let fenced = admin.fence_producers(&["client-fenced".into()]).await;
        assert!(fenced[0].1.as_ref().unwrap().0 >= 0);
        let described = admin
            .describe_transactions(&["client-fenced".into(), "client-unknown".into()])
            .await;
        assert_eq!(described[0].1.as_ref().unwrap().state, "Empty");
        assert_eq!(
            described[1].1.as_ref().unwrap_err().code,
            ErrorCode::TRANSACTIONAL_ID_NOT_FOUND
        );
        let listed = admin
            .list_transactions(&ListTransactionsOptions::default())
            .await
            .unwrap();
        assert!(
            listed
                .iter()
                .flat_map(|(_, r)| r.as_ref().unwrap())
                .any(|t| t.transactional_id == "client-fenced")
        );
        let partition = TopicPartition::new("__transaction_state", 0);
        assert!(
            admin.describe_producers(std::slice::from_ref(&partition), None).await[0]
                .1
                .is_ok()
        );
    }
}
