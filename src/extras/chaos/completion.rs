//! Decides when a run is over. Complete output is accepted quickly. Missing output gets much longer, because a slow
//! application must not be accused.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::Result;
use crate::baseline::Baseline;
use crate::driver::Driver;
use crate::observation::Observation;
use crate::run::Run;

const OBSERVE_INTERVAL: Duration = Duration::from_millis(200);

/// Longer than the 5 seconds after which clients commit automatically.
const COMMIT_WAIT: Duration = Duration::from_secs(7);

/// A run ends after this many times `--timeout` without progress in its input, even if output still arrives.
pub const MAX_TIMEOUTS: u32 = 5;

/// A topic that grows by this many records without any result is no chain of retries.
const CIRCLING_RECORDS: i64 = 100;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    Finished,
    CrashLoop,
    NoProgress,
    NeverSettles,
    /// With the topic that grows most.
    Circulates(String),
}

pub struct Ending {
    pub reason: Reason,
    pub observation: Observation,
}

/// Without a baseline, any output counts as complete.
pub async fn wait(run: &mut Run<'_>, baseline: Option<&Baseline>) -> Result<Ending> {
    let mut observation = Observation::default();
    let mut changed_at = Instant::now();
    let mut loops = LoopWatch::new(run);

    loop {
        // The commits are read first, so the output that they stand for is in the observation.
        run.poll().await?;
        let has_caught_up =
            run.has_caught_up() && baseline.is_none_or(|known| run.committing_groups() >= known.committing_groups);

        let now = run.observe().await?;
        if !now.equals(&observation) {
            changed_at = Instant::now();
            loops.note_result(run);
        }
        observation = now;

        let has_all_input = run.driver.as_ref().is_none_or(Driver::is_done);
        let is_complete = has_all_input
            && observation.failure.is_none()
            && match baseline {
                Some(known) => known.expected_of(run).differences(&observation.output).lost.is_empty(),
                None => !observation.output.records.is_empty(),
            };
        let quiet = changed_at.max(run.last_progress).elapsed();

        let state = State {
            has_caught_up,
            is_complete,
            quiet,
        };
        if let Some(reason) = reason_to_end(run, baseline, state).or_else(|| loops.check(run)) {
            return Ok(Ending { reason, observation });
        }

        let was_caught_up = run.has_caught_up();
        run.wait_for(OBSERVE_INTERVAL, |run| run.has_caught_up() != was_caught_up)
            .await?;
    }
}

struct State {
    has_caught_up: bool,
    is_complete: bool,
    /// Since the last new commit or output.
    quiet: Duration,
}

fn reason_to_end(run: &Run<'_>, baseline: Option<&Baseline>, state: State) -> Option<Reason> {
    let options = &run.experiment.options;
    let restart = run.startup.unwrap_or_default() * 2;

    let (required, reason) = match (baseline, state.has_caught_up, state.is_complete) {
        (Some(_), true, true) => (options.settle / 5, Reason::Finished),
        (None, true, true) => (options.settle, Reason::Finished),
        // No commit tells that it has finished. It may confirm a request from an outbox, and retry the send much later.
        (_, true, false) if run.driver.is_some() => (options.timeout, Reason::Finished),
        (_, true, false) => (options.settle * 3 + restart, Reason::Finished),
        // It keeps its offsets elsewhere.
        (Some(known), false, true) if known.committing_groups == 0 => (options.settle + restart, Reason::Finished),
        // Leaving the last records uncommitted is no delivery bug.
        (Some(known), false, true) if !run.probe.has_open_transaction => (
            (COMMIT_WAIT + known.commit_interval + restart).min(options.timeout),
            Reason::Finished,
        ),
        _ => (options.timeout, Reason::NoProgress),
    };

    if run.is_in_crash_loop() && !state.has_caught_up {
        Some(Reason::CrashLoop)
    } else {
        (state.quiet >= required).then_some(reason)
    }
}

/// Notices an application that is never quiet, because it writes without end, or reads what it has written.
struct LoopWatch {
    /// The sum of the input's end offsets. What the application itself adds to that topic is no input.
    input_end: i64,
    input_position: i64,
    input_moved_at: Instant,
    /// The last progress in the input, or change of the output.
    result_at: Instant,
    end_offsets_then: BTreeMap<String, i64>,
}

impl LoopWatch {
    fn new(run: &Run<'_>) -> Self {
        let input_topic = run.experiment.input.topic();
        let input_end = input_topic.and_then(|topic| run.probe.end_offsets.get(topic).copied());

        Self {
            input_end: input_end.unwrap_or(0),
            input_position: 0,
            input_moved_at: Instant::now(),
            result_at: Instant::now(),
            end_offsets_then: run.probe.end_offsets.clone(),
        }
    }

    fn note_result(&mut self, run: &Run<'_>) {
        self.result_at = Instant::now();
        self.end_offsets_then.clone_from(&run.probe.end_offsets);
    }

    fn check(&mut self, run: &Run<'_>) -> Option<Reason> {
        let position = self.position(run);
        if position > self.input_position {
            self.input_position = position;
            self.input_moved_at = Instant::now();
            self.note_result(run);
        }

        let timeout = run.experiment.options.timeout;
        if self.result_at.elapsed() > timeout
            && let Some((growth, topic)) = self.largest_growth(run)
            && growth >= CIRCLING_RECORDS
        {
            return Some(Reason::Circulates(topic.clone()));
        }
        (self.input_moved_at.elapsed() > timeout * MAX_TIMEOUTS).then_some(Reason::NeverSettles)
    }

    /// The sum of the offsets that are committed in the input, or the number of confirmed requests.
    fn position(&self, run: &Run<'_>) -> i64 {
        if let Some(driver) = &run.driver {
            return driver.confirmed.len() as i64;
        }

        let input_topic = run.experiment.input.topic();
        let mut position = 0;
        for group in &run.probe.groups {
            let commits = group
                .committed
                .iter()
                .filter(|(partition, _)| input_topic == Some(&partition.topic));
            position += self.input_end.min(commits.map(|(_, offset)| offset).sum());
        }
        position
    }

    /// Among the topics that the application reads.
    fn largest_growth<'a>(&self, run: &'a Run<'_>) -> Option<(i64, &'a String)> {
        let end = |offsets: &BTreeMap<String, i64>, topic| offsets.get(topic).copied().unwrap_or(0);
        let growth = |topic| {
            (
                end(&run.probe.end_offsets, topic) - end(&self.end_offsets_then, topic),
                topic,
            )
        };

        run.probe.traffic.fetched_topics.iter().map(growth).max()
    }
}
