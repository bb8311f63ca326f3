//! The thread that finds out whether batches in doubt were written, with the inquiry of kt's own producer.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use kt_formats::TopicPartition;

use super::Doubts;
use super::partition::Retry;
use crate::ConnectConfig;
use crate::admin::Admin;
use crate::error::ApiError;
use crate::producer::inquiry::{self, Finding, Query};
use crate::props::Properties;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long an inconclusive inquiry is repeated. Consumers cannot read a batch until all in-sync replicas have it.
const INCONCLUSIVE_LIMIT: Duration = Duration::from_secs(3);

struct Inquirer {
    doubts: Arc<Doubts>,
    props: Properties,
    /// It connects for the first inquiry.
    admin: Option<Admin>,
    inconclusive_since: HashMap<i32, Instant>,
}

impl Doubts {
    /// Starts the thread, which runs until [`Self::detach`].
    pub fn start_inquiries(self: &Arc<Self>, props: &Properties) -> std::io::Result<()> {
        let inquirer = Inquirer {
            doubts: self.clone(),
            props: props.clone(),
            admin: None,
            inconclusive_since: HashMap::new(),
        };

        // The caller's runtime does not run while the producer blocks.
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let thread = std::thread::Builder::new().name("kt-inquiries".to_owned());
        thread.spawn(move || runtime.block_on(inquirer.run()))?;
        Ok(())
    }

    /// Resumes the partitions that no longer have to pause. Returns false once the producer is closing.
    fn resume_partitions(&self) -> bool {
        let Some(before) = self.pauses.lock().as_ref().map(|pauses| pauses.paused.clone()) else {
            return false;
        };
        for number in &before {
            self.update_pause(*number);
        }

        // Resuming does not wake the thread of the partition's leader, but a flush does.
        if let Some(pauses) = self.pauses.lock().as_ref()
            && !before.is_subset(&pauses.paused)
        {
            // SAFETY: the client is alive until `detach`, which needs the lock that is held here.
            unsafe { rdkafka_sys::rd_kafka_flush(pauses.client.0, 0) };
        }
        true
    }

    /// Returns a query for each batch that awaits an inquiry, with the number of its partition's attempts.
    fn queries(&self) -> Vec<(Query, u64)> {
        let mut queries = Vec::new();
        let Some(topic) = self.topic.get() else { return queries };

        for (number, partition) in &self.state.lock().partitions {
            let Some(doubt) = &partition.doubt else { continue };
            if partition.is_in_flight || !matches!(doubt.retry, Retry::AwaitsInquiry) {
                continue;
            }

            let query = Query {
                partition: TopicPartition::new(topic.as_str(), *number),
                first_sequence: doubt.attempt.sequence,
                last_sequence: doubt.attempt.sequence,
                first_record_count: i32::try_from(doubt.attempt.ids.count).unwrap_or(i32::MAX),
                timestamp_ms: self.oldest_timestamp_ms.load(Ordering::Acquire),
                acknowledged_end: Some(partition.end_offset).filter(|offset| *offset > 0),
                // Even a leader that remembers the producer now may restart before librdkafka retries.
                can_retry: false,
            };
            queries.push((query, partition.attempts));
        }
        queries
    }

    /// Applies the result of an inquiry, unless the partition has had more than `attempts` by now.
    fn conclude(&self, number: i32, attempts: u64, retry: Retry) {
        if let Some(partition) = self.state.lock().partitions.get_mut(&number)
            && partition.attempts == attempts
            && let Some(doubt) = &mut partition.doubt
        {
            doubt.retry = retry;
        }
    }
}

impl Inquirer {
    async fn run(mut self) {
        while self.doubts.resume_partitions() {
            tokio::time::sleep(POLL_INTERVAL).await;

            let (queries, attempts): (Vec<_>, Vec<_>) = self.doubts.queries().into_iter().unzip();
            if queries.is_empty() {
                self.inconclusive_since.clear();
                continue;
            }

            // After a failure to connect, the next round tries again, until the delivery timeout ends the producer.
            if self.admin.is_none() {
                self.admin = Admin::connect(&ConnectConfig::of_client(&self.props)).await.ok();
            }
            let Some(admin) = &self.admin else { continue };

            let mut findings = inquiry::investigate(admin, &queries).await;
            for (query, attempts) in queries.iter().zip(attempts) {
                let finding = findings.remove(&query.partition);

                if let Some(retry) = finding.and_then(|finding| self.decide(query, finding)) {
                    self.doubts.conclude(query.partition.partition, attempts, retry);
                }
            }
        }
    }

    /// Returns `None` if the inquiry is to be repeated.
    fn decide(&mut self, query: &Query, finding: Finding) -> Option<Retry> {
        match finding {
            Finding::RetryIsSafe | Finding::Absent(_) => Some(Retry::Allowed),
            Finding::Stored(batches) => Some(Retry::Needless(batches.first()?.written.offset)),
            Finding::RetriableError(_) => None,
            Finding::Inconclusive(cause) | Finding::ProducerExpired(cause) => {
                let since = self.inconclusive_since.entry(query.partition.partition);
                if since.or_insert_with(Instant::now).elapsed() < INCONCLUSIVE_LIMIT {
                    return None;
                }

                Some(Retry::Unsafe(ApiError::kafka(format!(
                    "a response was lost, a retry could write the records twice, and kt cannot tell whether the \
                     partition has them: {}",
                    cause.text()
                ))))
            }
        }
    }
}
