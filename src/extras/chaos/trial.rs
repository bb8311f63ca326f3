//! One run under a fault, and the evidence that it leaves.

use kt_broker::control::Traffic;
use kt_pipeline::expect::delivery::Output;

use crate::baseline::Baseline;
use crate::completion::{self, Ending};
use crate::dead_letters::DeadLetters;
use crate::experiment::Experiment;
use crate::run::{Run, Story};
use crate::script::{self, Approach, Miss};
use crate::{Host, Result, Scenario};

pub struct Trial {
    pub evidence: Result<Evidence, Miss>,
    pub story: Story,
}

pub struct Evidence {
    pub expected: Output,
    pub ending: Ending,
    pub traffic: Traffic,
    pub dead_letters: DeadLetters,
}

impl Trial {
    pub async fn make(
        host: &mut dyn Host,
        experiment: &Experiment,
        baseline: &Baseline,
        scenario: Scenario,
        approach: Approach,
    ) -> Result<Self> {
        let mut run = baseline.start_run(host, experiment, scenario.layout()).await?;
        let evidence = gather(&mut run, baseline, scenario, approach).await;

        Ok(Self {
            evidence,
            story: run.finish().await,
        })
    }
}

async fn gather(
    run: &mut Run<'_>,
    baseline: &Baseline,
    scenario: Scenario,
    approach: Approach,
) -> Result<Evidence, Miss> {
    script::inject(run, baseline, scenario, approach).await?;

    let ending = completion::wait(run, Some(baseline)).await?;
    if run.startup.is_none() {
        return Err(Miss::NeverFired);
    }

    let dead_letters = if scenario.fails_sends() {
        DeadLetters::find(run, baseline).await?
    } else {
        DeadLetters::default()
    };

    Ok(Evidence {
        expected: baseline.expected_of(run).into_owned(),
        ending,
        traffic: run.probe.traffic.clone(),
        dead_letters,
    })
}
