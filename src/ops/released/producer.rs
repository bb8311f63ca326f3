//! A producer of whole batches, with one result for each.

use std::collections::HashMap;

use bytes::Bytes;
use kt_client::ApiError;
use kt_client::admin::{Admin, Delivery, TopicDescription};
pub use kt_client::producer::partition_of;
use kt_client::producer::{self, Identity, Options, Progress};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

type Result<T = ()> = std::result::Result<T, ApiError>;

const REQUEST_BYTES: usize = 2 << 20;
const REQUEST_BATCHES: usize = 500;

/// Whether a broker has refused a batch for what is in it. Then nothing of it was written.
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

    pub async fn send(&mut self, batches: &[(TopicPartition, Bytes)]) -> Vec<Result<i64>> {
        let mut indexes = HashMap::new();
        for (index, (partition, bytes)) in batches.iter().enumerate() {
            indexes.insert(self.0.push(partition, bytes.clone()), index);
        }
        let mut results = vec![Err(ErrorCode::LEADER_NOT_AVAILABLE.into()); batches.len()];
        loop {
            match self.0.next().await {
                Progress::Numbered(_) => {}
                Progress::Done(outcomes) => {
                    for outcome in outcomes {
                        if let Some(index) = indexes.get(&outcome.part.batch) {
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
    Some(
        topic
            .partitions
            .get(usize::try_from(partition).ok()?)?
            .leader
            .as_ref()?
            .id,
    )
}

/// Puts batches, each with its leader and a label, into requests of a bounded size.
pub fn requests<T>(routed: impl IntoIterator<Item = (i32, T, Delivery)>) -> Vec<(i32, Vec<T>, Vec<Delivery>)> {
    let mut all: Vec<(i32, Vec<T>, Vec<Delivery>)> = Vec::new();
    // The last request of each leader, and its size.
    let mut open: HashMap<i32, (usize, usize)> = HashMap::new();
    for (leader, label, batch) in routed {
        let has_room = |(n, bytes): &(usize, usize)| *bytes < REQUEST_BYTES && all[*n].2.len() < REQUEST_BATCHES;
        let (n, bytes) = open.get(&leader).copied().filter(has_room).unwrap_or((all.len(), 0));
        if n == all.len() {
            all.push((leader, Vec::new(), Vec::new()));
        }
        open.insert(leader, (n, bytes + batch.2.len()));
        all[n].1.push(label);
        all[n].2.push(batch);
    }
    all
}
