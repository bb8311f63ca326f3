//! The scenarios that end the application's process.

use std::time::{Duration, Instant};

use kt_formats::wire::api::ApiKey;

use super::{Fault, HOLD_MARGIN, Script, Step, fired_if};
use crate::Result;
use crate::run::Run;

/// Kubernetes' default `terminationGracePeriodSeconds`.
const TERMINATION_GRACE: Duration = Duration::from_secs(30);

/// Steady input comes in up to this many parts.
const STEADY_PARTS: usize = 100;

impl Script<'_, '_> {
    async fn kill(&mut self) -> Step {
        self.run.kill().await?;
        Ok(self.run.control("discard").await?)
    }

    pub(super) async fn kill_at(&mut self, hold: Fault) -> Step {
        self.strike(hold).await?;
        self.kill().await
    }

    pub(super) async fn kill_during_writes(&mut self) -> Step {
        self.strike(Fault::hold_request(ApiKey::Produce)).await?;

        // An application that does not wait for its writes commits in this time.
        self.run
            .wait_for(self.baseline.commit_interval + HOLD_MARGIN, Run::has_caught_up)
            .await?;
        self.kill().await
    }

    /// Needs no request of the application, so it also reaches one that keeps its offsets and its output elsewhere.
    pub(super) async fn kill_after_output(&mut self) -> Step {
        self.warm_up().await?;

        let mut has_output = false;
        for limit in [self.patience(), self.timeout()] {
            self.feed_stage().await?;
            has_output = self.wait_for_output(limit).await?;
            if has_output {
                break;
            }
        }
        fired_if(has_output)?;

        self.run.note_with_positions("saw output");
        self.kill().await
    }

    async fn wait_for_output(&mut self, limit: Duration) -> Result<bool> {
        let started = Instant::now();

        while started.elapsed() < limit && !self.run.is_in_crash_loop() {
            let observation = self.run.observe().await?;
            // A check that prints nothing tells only by succeeding.
            let is_silent_success = self.baseline.expected.records.is_empty() && observation.failure.is_none();

            if is_silent_success || !observation.output.records.is_empty() {
                return Ok(true);
            }
            self.run.poll().await?;
        }
        Ok(false)
    }

    /// With input that never pauses, a commit by a timer finds records that are read but not done.
    pub(super) async fn kill_under_load(&mut self) -> Step {
        self.warm_up().await?;

        let stage = self.take_stage();
        let mut parts: Vec<_> = stage.chunks(stage.len().div_ceil(STEADY_PARTS)).collect();
        let pause = (self.baseline.commit_interval * 2).max(HOLD_MARGIN) / parts.len() as u32;

        // The application has work in progress before any commit is held.
        for part in parts.drain(..parts.len() / 10) {
            self.run.feed(part).await?;
            self.run.wait_for(pause, |_| false).await?;
        }

        let commit = self.baseline.commit_api().unwrap_or(ApiKey::EndTxn);
        let armed = self.set(Fault::hold_response(commit)).await?;
        let mut parts = parts.into_iter();
        for part in parts.by_ref() {
            self.run.feed(part).await?;
            if self.run.wait_for(pause, |run| armed.has_fired(run)).await? {
                break;
            }
        }

        self.run.note("wrote the input steadily");
        self.stages.push_front(parts.flatten().copied().collect());
        if armed.has_fired(self.run) {
            self.run.note_with_positions(&armed.fault.event);
        } else {
            self.provoke(&armed).await?;
        }
        self.kill().await
    }

    pub(super) async fn terminate(&mut self) -> Step {
        self.catch_at_work().await?;

        let exits = self.run.exits;
        self.run.terminate()?;
        self.run.note("sent SIGTERM, and released the requests");
        self.run.control("release").await?;

        if !self.run.wait_for(TERMINATION_GRACE, |run| run.exits > exits).await? {
            self.run.kill().await?;
        }
        Ok(())
    }
}
