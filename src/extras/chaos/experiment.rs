//! The order of the runs: first the baseline, then each scenario.

use std::time::Instant;

use crate::baseline::Baseline;
use crate::input::Input;
use crate::script::{Approach, Miss};
use crate::trial::Trial;
use crate::{Host, Kind, Options, Outcome, Result, Scenario, Verdict, judge};

/// What all runs share.
pub struct Experiment {
    pub options: Options,
    pub input: Input,
}

/// Runs the baseline and the scenarios, and hands each outcome to `host`. No scenario runs if the baseline gives nothing
/// to compare with.
///
/// Dropping the future kills the application's processes and deletes their files.
///
/// # Errors
/// The input cannot be loaded, a cluster does not start, or a run without faults cannot be made.
pub async fn run(options: Options, host: &mut dyn Host) -> Result {
    let input = Input::load(host, &options).await?;
    let experiment = Experiment { options, input };

    host.scenario_started(None);
    let started = Instant::now();
    let (outcome, baseline) = Baseline::learn(host, &experiment).await?;
    host.scenario_finished(None, outcome, started.elapsed())?;

    let Some(baseline) = baseline else { return Ok(()) };
    let mut scenarios = Scenarios {
        host,
        experiment: &experiment,
        baseline: &baseline,
        approach: Approach::default(),
    };

    for &scenario in &experiment.options.scenarios {
        scenarios.host.scenario_started(Some(scenario));
        let started = Instant::now();
        let outcome = scenarios.evaluate_seeds(scenario).await?;
        scenarios
            .host
            .scenario_finished(Some(scenario), outcome, started.elapsed())?;
    }
    Ok(())
}

struct Scenarios<'a> {
    host: &'a mut dyn Host,
    experiment: &'a Experiment,
    baseline: &'a Baseline,
    approach: Approach,
}

impl Scenarios<'_> {
    /// Returns the first outcome that is no pass, or else that of the first seed.
    async fn evaluate_seeds(&mut self, scenario: Scenario) -> Result<Outcome> {
        let options = &self.experiment.options;

        self.approach.seed = options.seed;
        let first = self.evaluate(scenario).await?;
        if !matches!(first.verdict, Verdict::Passed(_)) {
            return Ok(first);
        }

        for step in 1..options.seeds {
            self.approach.seed = options.seed.wrapping_add(step);
            let mut outcome = self.evaluate(scenario).await?;

            if !matches!(outcome.verdict, Verdict::Passed(_)) {
                outcome.later_seed = Some(self.approach.seed);
                return Ok(outcome);
            }
        }
        Ok(first)
    }

    async fn evaluate(&mut self, scenario: Scenario) -> Result<Outcome> {
        if let Some(reason) = scenario.inapplicable(self.experiment, self.baseline) {
            return Ok(Outcome::new(Verdict::Skipped(reason), Default::default()));
        }

        let mut outcome = self.attempt(scenario).await?;

        if scenario == Scenario::RejectedRecord && matches!(outcome.verdict, Verdict::Passed(_)) {
            outcome = self.reject_in_other_topics().await?.unwrap_or(outcome);
        }

        // librdkafka itself sometimes hangs after a lost connection. An application that is at fault hangs again.
        if scenario == Scenario::LostResponse && outcome.has(Kind::Stuck) {
            outcome = self.attempt(scenario).await?;
            if let Verdict::Passed(remark) = &mut outcome.verdict {
                *remark = Some("it got stuck in the first of two attempts".to_owned());
            }
        }

        if outcome.has(Kind::Unexpected)
            && let Some(reason) = self.baseline.has_drifted(self.host, self.experiment).await?
        {
            outcome.verdict = Verdict::Unknown(format!("even without faults, {reason}"));
        }
        Ok(outcome)
    }

    /// Each topic gets its own run, because a crash after one failed send would repeat another that was ignored. Returns
    /// the first outcome that is no pass.
    async fn reject_in_other_topics(&mut self) -> Result<Option<Outcome>> {
        let usual = self.approach;

        for index in 1..self.baseline.result_topics(self.experiment).count() {
            self.approach.rejected_topic = index;
            let outcome = self.attempt(Scenario::RejectedRecord).await?;
            self.approach = usual;

            if !matches!(outcome.verdict, Verdict::Passed(_)) {
                return Ok(Some(outcome));
            }
        }
        Ok(None)
    }

    async fn attempt(&mut self, scenario: Scenario) -> Result<Outcome> {
        let mut trial = self.trial(scenario, self.approach).await?;

        if matches!(trial.evidence, Err(Miss::NeverProduced)) && !self.approach.produces_rarely {
            self.approach.produces_rarely = true;
            trial = self.trial(scenario, self.approach).await?;
        }

        // One scenario that cannot be judged does not hide the findings of the others.
        let verdict = match trial.evidence {
            Err(miss) => miss.into(),
            Ok(evidence) if judge::needs_control(self.experiment, scenario, &evidence) => {
                let isolating = Approach {
                    isolates_bad_input: true,
                    ..self.approach
                };

                match self.trial(scenario, isolating).await?.evidence {
                    Ok(control) => judge::against_control(scenario, &evidence, &control),
                    Err(miss) => miss.into(),
                }
            }
            Ok(evidence) => judge::against_baseline(self.experiment, self.baseline, scenario, &evidence),
        };
        Ok(Outcome::new(verdict, trial.story))
    }

    async fn trial(&mut self, scenario: Scenario, approach: Approach) -> Result<Trial> {
        Trial::make(self.host, self.experiment, self.baseline, scenario, approach).await
    }
}
