//! Finds out why a run without faults has left input uncommitted.
//!
//! An application that commits every so many records leaves its last ones uncommitted, and so does one that is stuck.
//! More input tells them apart: only the first commits again.

use std::collections::BTreeMap;

use kt_formats::TopicPartition;

use crate::Result;
use crate::completion::MAX_TIMEOUTS;
use crate::run::Run;

/// An application is expected to commit at least once in this many records of a partition.
const COMMIT_BATCH: usize = 1000;
const MAX_RECORDS: usize = 20_000;

pub enum Backlog {
    Drained,
    /// The commits are missing or trail the work, so they do not show whether all input is processed.
    Uncommitted,
    Stuck(Lag),
    /// It has committed nothing, and further input causes no output.
    Silent,
}

pub struct Lag {
    pub group: String,
    pub partition: TopicPartition,
    pub committed: i64,
    pub end: i64,
}

/// May write the input again, so the run's output is of no use afterwards.
pub async fn examine(run: &mut Run<'_>) -> Result<Backlog> {
    let before = lags(run);
    if run.driver.is_some() || run.has_caught_up() || (before.is_empty() && run.laggards() == 0) {
        return Ok(Backlog::Drained);
    }
    let Some(smallest) = before.iter().map(|lag| lag.end.unsigned_abs() as usize).min() else {
        return examine_output(run).await;
    };

    let rounds = COMMIT_BATCH
        .div_ceil(smallest)
        .min(MAX_RECORDS.div_ceil(run.experiment.input.len()));
    repeat_input(run, rounds).await?;

    // A slow application gets more time for as long as it writes.
    let timeout = run.experiment.options.timeout;
    let has_moved = |run: &Run<'_>| before.iter().all(|lag| lag.end_if_unmoved(run).is_none());
    run.wait_for(timeout * MAX_TIMEOUTS, |run| {
        has_moved(run) || run.last_change.elapsed() > timeout
    })
    .await?;

    // A partition that got no new records proves nothing.
    let stuck = before
        .into_iter()
        .find(|lag| lag.end_if_unmoved(run).is_some_and(|end| end > lag.end));
    Ok(stuck.map_or(Backlog::Uncommitted, Backlog::Stuck))
}

async fn examine_output(run: &mut Run<'_>) -> Result<Backlog> {
    let options = &run.experiment.options;
    let written = |run: &Run<'_>| -> i64 {
        options
            .observe
            .iter()
            .filter_map(|topic| run.probe.end_offsets.get(topic))
            .sum()
    };

    // Repeated input need not change a database.
    let before = written(run);
    if before == 0 || options.check.is_some() || run.committing_groups() > 0 {
        return Ok(Backlog::Uncommitted);
    }

    repeat_input(run, 1).await?;
    let is_alive = run
        .wait_for(options.timeout, |run| {
            written(run) > before || run.committing_groups() > 0
        })
        .await?;
    Ok(if is_alive {
        Backlog::Uncommitted
    } else {
        Backlog::Silent
    })
}

async fn repeat_input(run: &mut Run<'_>, rounds: usize) -> Result {
    let everything: Vec<_> = (0..run.experiment.input.len()).collect();

    run.note("wrote the input again, because some of it was not committed");
    run.feed(&everything.repeat(rounds)).await
}

impl Lag {
    /// The partition's current end, if the group's commit is still the same.
    fn end_if_unmoved(&self, run: &Run<'_>) -> Option<i64> {
        let now = lags(run)
            .into_iter()
            .find(|now| now.group == self.group && now.partition == self.partition)?;

        (now.committed == self.committed).then_some(now.end)
    }
}

/// Covers all partitions of the topics in which a group has committed anything.
fn lags(run: &Run<'_>) -> Vec<Lag> {
    let mut ends = BTreeMap::new();
    for state in run.client.sandbox.cluster().state().partitions {
        ends.insert(
            TopicPartition::new(state.topic.as_str(), state.partition),
            state.high_watermark.unwrap_or(0),
        );
    }

    let mut lags = Vec::new();
    for group in run.probe.groups.iter().filter(|group| !group.has_caught_up) {
        for (partition, &end) in &ends {
            let is_read = group.committed.keys().any(|other| other.topic == partition.topic);
            let committed = group.committed.get(partition).copied().unwrap_or(0);

            if is_read && committed < end {
                lags.push(Lag {
                    group: group.name.clone(),
                    partition: partition.clone(),
                    committed,
                    end,
                });
            }
        }
    }
    lags
}
