//! Ends a read at `--timeout-ms`.
//!
//! A time without records does not prove that there are none: a broker may be down. So `kt` asks the leaders for their
//! end offsets, and succeeds only if it has read up to them.

use std::collections::BTreeMap;
use std::time::Duration;

use kt_client::consumer::Consumer;
use kt_client::wording;
use kt_formats::TopicPartition;
use kt_frame::{CliError, Ui};
use kt_records::Gap;
use tokio::time::Instant;

use super::{End, Session, TERMINATING, log_exception};

/// How long `--stop-at-end` in a group waits by default. A crashed member keeps its partitions for 45 seconds.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(60);

/// The wait for offsets that exist, but have not arrived within the timeout.
#[derive(Debug)]
pub(super) struct CatchUp {
    ends: Vec<(TopicPartition, i64)>,
    deadline: Instant,
}

impl CatchUp {
    pub fn next_check(&self, consumer: &Consumer) -> Instant {
        if self.behind(consumer).is_empty() {
            Instant::now()
        } else {
            self.deadline
        }
    }

    fn behind(&self, consumer: &Consumer) -> Vec<TopicPartition> {
        let behind = self
            .ends
            .iter()
            .filter(|(partition, end)| consumer.is_behind(partition, *end));

        behind.map(|(partition, _)| partition.clone()).collect()
    }
}

impl Session<'_> {
    fn lacks_assignment(&self, consumer: &Consumer) -> bool {
        self.source.reading.behavior.awaits_assignment && consumer.is_member() && self.assigned.is_empty()
    }

    pub(super) fn timeout(&self, consumer: &Consumer) -> Option<Duration> {
        let timeout = self
            .source
            .reading
            .timeout
            .or(self.backlog.as_ref().map(|_| BACKLOG_TIMEOUT))?;

        Some(if self.lacks_assignment(consumer) {
            timeout.max(self.source.leader_timeouts.silent)
        } else {
            timeout
        })
    }

    /// Returns `None` if records are still to come.
    pub(super) async fn time_out(&mut self, consumer: &mut Consumer) -> Option<End> {
        // A pattern may match no topic.
        if self.lacks_assignment(consumer) && !consumer.topics().is_empty() {
            return Some(End::Fatal(CliError::failed(
                "the group has assigned no partitions in time: its coordinator is down, it is still rebalancing, or other \
                 members have them all; --wait 60s waits longer",
            )));
        }
        if let Some(backlog) = self.backlog.take() {
            self.incomplete.extend(backlog.left);
            self.lacks_only_deleted = false;
            return Some(End::TimedOut);
        }

        let reading = &self.source.reading;
        let gaps = if reading.extent.has_end() || !reading.behavior.proves_end {
            consumer.give_up("no record came within --timeout-ms")
        } else {
            match self.find_unread(consumer).await {
                Ok(gaps) => gaps?,
                Err(end) => return Some(end),
            }
        };

        for gap in &gaps {
            self.incomplete.extend(gap.partitions().iter().cloned());

            if let Err(e) = self.report(gap) {
                return Some(End::Fatal(e));
            }
        }

        self.has_given_up = !gaps.is_empty();
        Some(if self.has_given_up {
            End::TimedOut
        } else {
            timed_out(self.ui)
        })
    }

    /// Returns the partitions that may have unread records, or `None` if it is worth waiting for them.
    async fn find_unread(&mut self, consumer: &Consumer) -> Result<Option<Vec<Gap>>, End> {
        let observer = self.source.client.props.observer();
        let limit = self.source.leader_timeouts.silent + observer.time_to_connect();

        if let Some(catch_up) = &mut self.catch_up {
            let all = catch_up.behind(consumer);
            if all.is_empty() {
                return Ok(Some(Vec::new()));
            }

            let after_throttling = observer.throttled_until().map(|end| Instant::from_std(end) + limit);
            if let Some(deadline) = after_throttling.filter(|deadline| *deadline > catch_up.deadline) {
                catch_up.deadline = deadline;
                return Ok(None);
            }

            let why = "it has more records, but its leader does not deliver them".to_owned();
            return Ok(Some(vec![Gap::Partitions { all, why }]));
        }

        // Only the cluster can tell that a pattern still matches no topic.
        if consumer.topics().is_empty() && !matches!(tokio::time::timeout(limit, consumer.refresh()).await, Ok(Ok(())))
        {
            self.has_given_up = true;
            return Err(End::Fatal(CliError::failed("the cluster does not list its topics")));
        }

        let mut ends = Vec::new();
        let mut unavailable: BTreeMap<String, Vec<TopicPartition>> = BTreeMap::new();
        for (partition, end) in consumer.end_offsets(limit).await {
            match end {
                Ok(end) => ends.push((partition, end)),
                Err(e) => unavailable.entry(wording::obstacle(&e)).or_default().push(partition),
            }
        }

        if unavailable.is_empty() {
            let deadline = Instant::now() + limit;
            self.catch_up = Some(CatchUp { ends, deadline });
            return Ok(None);
        }

        let gaps = unavailable.into_iter().map(|(why, all)| Gap::Partitions { all, why });
        Ok(Some(gaps.collect()))
    }
}

fn timed_out(ui: &mut Ui) -> End {
    let exception = ui.worded(
        "org.apache.kafka.common.errors.TimeoutException: null",
        "no more records within --timeout-ms",
    );
    match log_exception(ui, TERMINATING, exception) {
        Ok(()) => End::TimedOut,
        Err(e) => End::Fatal(e),
    }
}
