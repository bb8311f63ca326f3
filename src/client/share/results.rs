//! Reports the results of acknowledgements (Kafka: `AcknowledgementCommitCallbackHandler`).

use std::collections::BTreeMap;

use kt_formats::wire::messages::ShareFetchResponse;
use kt_formats::wire::messages::share_acknowledge_response::ShareAcknowledgeTopicResponse;
use tokio::sync::mpsc;
use uuid::Uuid;

use super::{AcquiredOffsets, OffsetRange, TopicIdPartition};
use crate::error::ApiError;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// The result of acknowledging records of one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acknowledged {
    pub partition: TopicPartition,
    /// The acknowledged offsets.
    pub ranges: Vec<OffsetRange>,
    /// Records whose acknowledgement failed are delivered again.
    pub result: Result<(), ApiError>,
}

/// The offsets that one request acknowledges, by partition.
pub(super) type Sent = BTreeMap<TopicIdPartition, Vec<OffsetRange>>;

/// Error codes by topic id and partition.
pub(super) type Codes = BTreeMap<(Uuid, i32), i16>;

/// Collects acknowledgements until they are sent, and reports their results. Does nothing if nobody listens.
#[derive(Debug)]
pub(super) struct Results {
    listener: Option<mpsc::UnboundedSender<Acknowledged>>,
    /// What the next request will acknowledge. It stays empty if there is no listener.
    unsent: Sent,
}

impl Results {
    pub fn new(listener: Option<mpsc::UnboundedSender<Acknowledged>>) -> Self {
        Self {
            listener,
            unsent: Sent::new(),
        }
    }

    pub fn add(&mut self, acquired: &AcquiredOffsets) {
        if self.listener.is_some() {
            self.unsent
                .entry(acquired.topic_partition.clone())
                .or_default()
                .extend(&acquired.ranges);
        }
    }

    /// Takes the acknowledgements that the next request contains.
    pub fn take(&mut self) -> Sent {
        std::mem::take(&mut self.unsent)
    }

    /// Reports the same error for all partitions.
    pub fn fail(&self, sent: Sent, e: &ApiError) {
        self.report(sent, |_| Err(e.clone()));
    }

    /// Reports the result of each partition in a response.
    pub fn report_codes(&self, sent: Sent, codes: &Codes) {
        self.report(sent, |topic_partition| {
            match codes.get(&(topic_partition.topic_id, topic_partition.partition.partition)) {
                Some(code) => ApiError::check(*code, None),
                None => {
                    let text = "Acknowledgement not successful due to invalid response from broker";
                    Err(ApiError::with_text(ErrorCode::INVALID_RECORD_STATE, text))
                }
            }
        });
    }

    fn report(&self, sent: Sent, result: impl Fn(&TopicIdPartition) -> Result<(), ApiError>) {
        let Some(listener) = &self.listener else { return };
        for (topic_partition, ranges) in sent {
            let result = result(&topic_partition);
            // Fails only if the receiver has been dropped.
            let _ = listener.send(Acknowledged {
                partition: topic_partition.partition,
                ranges,
                result,
            });
        }
    }
}

/// The results of the acknowledgements in a ShareFetch.
pub(super) fn codes_of_fetch(response: &ShareFetchResponse) -> Codes {
    let mut codes = Codes::new();

    for topic in &response.responses {
        for partition in &topic.partitions {
            codes.insert(
                (topic.topic_id, partition.partition_index),
                partition.acknowledge_error_code,
            );
        }
    }
    codes
}

/// The results in a ShareAcknowledge response.
pub(super) fn codes_of_acknowledge(topics: &[ShareAcknowledgeTopicResponse]) -> Codes {
    let mut codes = Codes::new();

    for topic in topics {
        for partition in &topic.partitions {
            codes.insert((topic.topic_id, partition.partition_index), partition.error_code);
        }
    }
    codes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_partition_has_its_own_result() {
        let (listener, mut received) = mpsc::unbounded_channel();
        let mut results = Results::new(Some(listener));
        let acquired = |partition: i32| AcquiredOffsets {
            leader: 1,
            topic_partition: TopicIdPartition {
                topic_id: Uuid::from_u128(7),
                partition: TopicPartition::new("t", partition),
            },
            ranges: vec![(0, 4)],
        };
        (0..3).for_each(|p| results.add(&acquired(p)));
        let codes = [
            ((Uuid::from_u128(7), 0), 0),
            ((Uuid::from_u128(7), 1), ErrorCode::INVALID_RECORD_STATE.code()),
        ];
        let sent = results.take();
        results.report_codes(sent, &codes.into_iter().collect());
        let mut next = || received.try_recv().unwrap().result.map_err(|e| e.text().to_owned());
        assert_eq!(next(), Ok(()));
        assert_eq!(next(), Err(ErrorCode::INVALID_RECORD_STATE.message().to_owned()));
        assert!(next().unwrap_err().starts_with("Acknowledgement not successful"));
        assert!(results.take().is_empty(), "reported only once");
    }
}
