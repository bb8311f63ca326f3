//! A producer of whole batches, with one result for each. Kept for users of earlier releases.

use std::collections::HashMap;

use bytes::Bytes;
use kt_client::ApiError;
use kt_client::admin::{Admin, Delivery, TopicDescription};
pub use kt_client::producer::partition_of;
use kt_client::producer::{self, Identity, Options, Progress};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

type Result<T = ()> = std::result::Result<T, ApiError>;

/// A request takes no further batch once it has reached this size, or `REQUEST_BATCHES` batches.
const REQUEST_BYTES: usize = 2 << 20;
const REQUEST_BATCHES: usize = 500;

/// Whether a broker has rejected a batch because of its records. In that case, none of them was written.
pub fn is_about_the_records(e: &ApiError) -> bool {
    use ErrorCode as E;
    [
        E::MESSAGE_TOO_LARGE,
        E::RECORD_LIST_TOO_LARGE,
        E::INVALID_RECORD,
        E::INVALID_TIMESTAMP,
    ]
    .contains(&e.code)
}

#[derive(Debug)]
pub struct Producer(producer::Producer);

impl Producer {
    pub async fn new(admin: Admin, transactional_id: Option<String>) -> Result<Self> {
        let options = Options {
            identity: transactional_id.map_or(Identity::Own, Identity::Transactional),
            keeps_batches_whole: true,
            ..Options::default()
        };
        Ok(Self(producer::Producer::start(admin, options).await?))
    }

    pub fn is_transactional(&self) -> bool {
        self.0.is_transactional()
    }

    /// Sends batches, and waits for all of them. Returns the offset or the error of each, in the same order.
    pub async fn send(&mut self, batches: &[(TopicPartition, Bytes)]) -> Vec<Result<i64>> {
        // The inner producer gives each batch an id, by which it later reports the outcome.
        let mut index_by_id = HashMap::new();
        for (index, (partition, bytes)) in batches.iter().enumerate() {
            index_by_id.insert(self.0.push(partition, bytes.clone()), index);
        }

        // A batch for which no outcome arrives keeps this error.
        let mut results = vec![Err(ErrorCode::LEADER_NOT_AVAILABLE.into()); batches.len()];
        loop {
            match self.0.next().await {
                Progress::Numbered(_) => {}
                Progress::Done(outcomes) => {
                    for outcome in outcomes {
                        if let Some(index) = index_by_id.get(&outcome.part.batch) {
                            results[*index] = outcome.result.map(|written| written.offset).map_err(Into::into);
                        }
                    }
                }
                Progress::Idle => return results,
            }
        }
    }

    pub async fn commit(&mut self) -> Result {
        Ok(self.0.commit().await?)
    }

    pub async fn commit_with_offsets(&mut self, group: &str, offsets: &[(TopicPartition, i64)]) -> Result {
        Ok(self.0.commit_with_offsets(group, offsets).await?)
    }
}

pub fn leader(topic: &TopicDescription, partition: i32) -> Option<i32> {
    let info = topic.partitions.get(usize::try_from(partition).ok()?)?;
    Some(info.leader.as_ref()?.id)
}

/// Groups batches into requests of a bounded size. Each input is a leader, a label and a batch. Each result is a
/// leader, with the labels and batches of one request.
pub fn requests<T>(routed: impl IntoIterator<Item = (i32, T, Delivery)>) -> Vec<(i32, Vec<T>, Vec<Delivery>)> {
    let mut requests: Vec<(i32, Vec<T>, Vec<Delivery>)> = Vec::new();
    let mut last_request: HashMap<i32, LastRequest> = HashMap::new();

    for (leader, label, batch) in routed {
        let mut request = match last_request.get(&leader) {
            Some(last) if last.bytes < REQUEST_BYTES && last.batches < REQUEST_BATCHES => *last,
            _ => {
                requests.push((leader, Vec::new(), Vec::new()));
                LastRequest {
                    index: requests.len() - 1,
                    bytes: 0,
                    batches: 0,
                }
            }
        };

        let (_partition, _topic_id, encoded_batch) = &batch;
        request.bytes += encoded_batch.len();
        request.batches += 1;
        last_request.insert(leader, request);

        let (_, labels, batches) = &mut requests[request.index];
        labels.push(label);
        batches.push(batch);
    }
    requests
}

/// The request that a leader's next batch is added to, if it has room.
#[derive(Clone, Copy)]
struct LastRequest {
    /// Its position among all requests.
    index: usize,
    bytes: usize,
    batches: usize,
}
