//! Fetches from every replica in rounds, and compares what they return.

use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{Admin, Items};
use kt_client::fetch::replica::{ReplicaBatches, ReplicaFetchLimits, ReplicaPosition, fetch_from_replica};
use kt_formats::TopicPartition;
use tokio::time::Instant;

use super::partition::Fetched;
use super::{Difference, Partition, Replicas};

#[derive(Clone, Copy, Debug)]
pub struct Options {
    pub limits: ReplicaFetchLimits,
    /// Whether to end at the offsets that the partitions had at the start. Otherwise, the rounds never end.
    pub stop_at_end: bool,
}

#[derive(Debug)]
pub struct Verification {
    admin: Admin,
    replicas: Replicas,
    options: Options,
    /// Set after a round in which no partition has advanced.
    next_round_at: Option<Instant>,
}

/// What a broker has returned for all of its replicas.
struct Response {
    broker: i32,
    result: Result<Items<TopicPartition, ReplicaBatches>, ApiError>,
}

impl Verification {
    pub fn new(admin: Admin, replicas: Replicas, options: Options) -> Self {
        Self {
            admin,
            replicas,
            options,
            next_round_at: None,
        }
    }

    pub fn partitions(&self) -> &[Partition] {
        &self.replicas.partitions
    }

    /// The partition with the largest lag. Of several, it is the first, as in Kafka's tool.
    pub fn most_lagging(&self) -> Option<&Partition> {
        self.partitions()
            .iter()
            .min_by_key(|partition| std::cmp::Reverse(partition.lag()))
    }

    /// Fetches once from every broker, and returns the differences. Returns `None` once everything is compared.
    pub async fn next_round(&mut self) -> Option<Vec<Difference>> {
        let options = self.options;
        if options.stop_at_end && self.partitions().iter().all(Partition::is_done) {
            return None;
        }
        if let Some(time) = self.next_round_at.take() {
            tokio::time::sleep_until(time).await;
        }

        let started = Instant::now();
        let fetches = self.replicas.brokers.iter().map(|broker| self.fetch(*broker));
        let responses = futures_util::future::join_all(fetches).await;

        let mut differences = Vec::new();
        let mut has_advanced = false;
        for partition in self.replicas.partitions.iter_mut().filter(|p| options.compares(p)) {
            let fetched: Vec<Fetched> = responses
                .iter()
                .filter_map(|response| response.part(partition))
                .collect();

            let before = partition.position.offset;
            differences.extend(partition.compare(&fetched));
            has_advanced |= partition.position.offset > before;
        }

        if !has_advanced {
            // A fetch that fails does not wait for new records, so the next round would follow at once.
            let wait_ms = u64::try_from(options.limits.max_wait_ms).unwrap_or(0);
            self.next_round_at = Some(started + Duration::from_millis(wait_ms));
        }
        Some(differences)
    }

    async fn fetch(&self, broker: i32) -> Response {
        let mut positions: Vec<ReplicaPosition> = self
            .partitions()
            .iter()
            .filter(|partition| self.options.compares(partition) && partition.replicas.contains(&broker))
            .map(|partition| partition.position.clone())
            .collect();
        // One topic's partitions share an entry in the request.
        positions.sort_by(|a, b| a.partition.cmp(&b.partition));

        let result = if positions.is_empty() {
            Ok(Vec::new())
        } else {
            fetch_from_replica(&self.admin, broker, &positions, self.options.limits).await
        };
        Response { broker, result }
    }
}

impl Options {
    fn compares(&self, partition: &Partition) -> bool {
        !(self.stop_at_end && partition.is_done())
    }
}

impl Response {
    /// What the broker has returned for its replica of a partition, if it has one.
    fn part(&self, partition: &Partition) -> Option<Fetched> {
        if !partition.replicas.contains(&self.broker) {
            return None;
        }

        let found = match &self.result {
            Ok(items) => {
                let (_, found) = items.iter().find(|(name, _)| *name == partition.position.partition)?;
                found.clone()
            }
            // The broker may come back.
            Err(_) => Ok(ReplicaBatches::default()),
        };
        Some((self.broker, found))
    }
}
