//! What each scenario does.
//!
//! An application can finish a hundred records before any timer fires. So the input comes in three stages: the first gets
//! the application working, the second runs into the fault, and the third shows that it has recovered.

mod bad_input;
mod brokers;
mod crashes;
mod groups;
mod sends;

use std::collections::VecDeque;
use std::time::Duration;

use kt_formats::wire::api::ApiKey;
use rand::SeedableRng;
use rand::rngs::StdRng;

use crate::baseline::Baseline;
use crate::input::Stage;
use crate::run::Run;
use crate::scenario::Scenario;
use crate::{Error, Result, Verdict};

/// Writes are held for the application's commit interval and this much more.
const HOLD_MARGIN: Duration = Duration::from_secs(1);

/// What differs between the attempts at a scenario.
#[derive(Clone, Copy, Debug, Default)]
pub struct Approach {
    pub seed: u32,
    /// The later input may cause no Produce request. So faults of that API are set before the application starts, and the
    /// other faults strike at another request.
    pub produces_rarely: bool,
    /// The bad record arrives when no other does, so that it cannot take a batch with it.
    pub isolates_bad_input: bool,
    /// Which of the [`Baseline::result_topics`] rejects a record.
    pub rejected_topic: usize,
}

/// Why a scenario has not come about.
#[derive(Debug)]
pub enum Miss {
    NeverFired,
    /// The fault was set for a Produce request, and none came.
    NeverProduced,
    Inapplicable(&'static str),
    Failed(Error),
}

impl From<Error> for Miss {
    fn from(error: Error) -> Self {
        Self::Failed(error)
    }
}

impl From<Miss> for Verdict {
    fn from(miss: Miss) -> Self {
        match miss {
            Miss::NeverFired | Miss::NeverProduced => {
                Self::Unknown("the fault never fired; the later input must cause output, too".to_owned())
            }
            Miss::Inapplicable(reason) => Self::Skipped(reason),
            Miss::Failed(error) => Self::Aborted(error),
        }
    }
}

type Step<T = ()> = Result<T, Miss>;

/// A fault of one API.
struct Fault {
    api: ApiKey,
    /// For `kt broker-ctl`.
    command: String,
    /// For the timeline.
    event: String,
}

impl Fault {
    fn hold_request(api: ApiKey) -> Self {
        Self {
            api,
            command: format!("hold request {api:?}"),
            event: format!("held its {api:?} requests before they took effect"),
        }
    }

    fn hold_response(api: ApiKey) -> Self {
        Self {
            api,
            command: format!("hold response {api:?}"),
            event: format!("executed one {api:?} request, and held the response"),
        }
    }
}

/// A fault that is set.
struct Armed {
    fault: Fault,
    /// Its place among the cluster's faults.
    index: usize,
}

impl Armed {
    fn has_fired(&self, run: &Run<'_>) -> bool {
        let counts = run.client.sandbox.cluster().api_faults().counts();
        let count = &counts[self.index];

        // A hold has fired a moment before it has the request.
        if self.fault.command.starts_with("hold") {
            count.held > 0
        } else {
            count.fired > 0
        }
    }
}

struct Script<'run, 'a> {
    run: &'run mut Run<'a>,
    baseline: &'run Baseline,
    approach: Approach,
    /// Those that are not written yet.
    stages: VecDeque<Stage>,
}

/// Starts the application, injects the fault, and writes all input.
pub async fn inject(run: &mut Run<'_>, baseline: &Baseline, scenario: Scenario, approach: Approach) -> Step {
    let experiment = run.experiment;
    let mut random = StdRng::seed_from_u64((u64::from(approach.seed) << 8) | scenario as u64);
    let mut script = Script {
        run,
        baseline,
        approach,
        stages: experiment.input.stages(&mut random).into(),
    };

    script.feed_stage().await?;
    script.perform(scenario).await?;

    script.run.control("release").await?;
    while !script.stages.is_empty() {
        script.feed_stage().await?;
    }
    Ok(())
}

impl Script<'_, '_> {
    async fn perform(&mut self, scenario: Scenario) -> Step {
        let commit = self.baseline.commit_api().unwrap_or(ApiKey::OffsetCommit);

        match scenario {
            Scenario::KillBeforeCommit => self.kill_at(Fault::hold_request(commit)).await,
            Scenario::KillAfterCommit => self.kill_at(Fault::hold_response(commit)).await,
            Scenario::KillBeforeTransactionEnd => self.kill_at(Fault::hold_request(ApiKey::EndTxn)).await,
            Scenario::KillAfterTransactionEnd => self.kill_at(Fault::hold_response(ApiKey::EndTxn)).await,
            Scenario::KillDuringWrites => self.kill_during_writes().await,
            Scenario::KillAfterOutput => self.kill_after_output().await,
            Scenario::KillUnderLoad => self.kill_under_load().await,
            Scenario::Sigterm => self.terminate().await,

            Scenario::Rebalance => self.rebalance().await,
            Scenario::SecondInstance => self.add_instance().await,
            Scenario::FrozenInstance => self.freeze().await,

            Scenario::ProduceErrors => self.fail_sends().await,
            Scenario::RejectedRecord => self.reject_send().await,
            Scenario::ProduceOutage => self.interrupt_sends().await,
            Scenario::LostResponse => self.lose_response().await,

            Scenario::LeaderChange => self.move_leaders().await,
            Scenario::LeaderLoss => self.lose_leader().await,
            Scenario::CoordinatorChange => self.move_coordinators().await,
            Scenario::ClusterRestart => self.restart_cluster().await,

            Scenario::TruncatedRecord
            | Scenario::EmptyRecord
            | Scenario::Tombstone
            | Scenario::AbortedTransaction
            | Scenario::LargeAbortedTransaction => self.write_bad_input(scenario).await,
        }
    }

    fn take_stage(&mut self) -> Stage {
        self.stages.pop_front().unwrap_or_default()
    }

    async fn feed_stage(&mut self) -> Result {
        let stage = self.take_stage();
        self.run.feed(&stage).await
    }

    /// How long the application gets for a step that it may never take, as with a batch that is not full yet.
    fn patience(&self) -> Duration {
        self.baseline.duration * 2 + Duration::from_secs(1)
    }

    fn timeout(&self) -> Duration {
        self.run.experiment.options.timeout
    }

    /// The request during which the application has records in progress.
    fn working_api(&self) -> ApiKey {
        let traffic = &self.baseline.traffic;

        if traffic.produces > 0 && !self.approach.produces_rarely {
            ApiKey::Produce
        } else if let Some(commit) = self.baseline.commit_api() {
            commit
        } else if traffic.share_fetches > 0 {
            ApiKey::ShareFetch
        } else {
            ApiKey::Fetch
        }
    }

    /// Starts the application. Returns when it is past its start, where it may commit offsets without having read anything.
    async fn warm_up(&mut self) -> Result {
        self.run.launch(1)?;
        self.run.wait_for(self.timeout(), |run| run.startup.is_some()).await?;

        if !self.baseline.shows_progress {
            return Ok(());
        }

        let has_long_interval = self.baseline.commit_interval > HOLD_MARGIN;
        let is_warm = |run: &Run<'_>| run.has_caught_up() || (has_long_interval && run.probe.traffic.produces > 0);
        self.run.wait_for(self.patience(), is_warm).await.map(drop)
    }

    async fn set(&self, fault: Fault) -> Result<Armed> {
        let index = self.run.client.sandbox.cluster().api_faults().counts().len();

        self.run.control(&fault.command).await?;
        Ok(Armed { fault, index })
    }

    /// Starts the application, and sets the fault.
    async fn arm(&mut self, fault: Fault) -> Result<Armed> {
        if fault.api == ApiKey::Produce && self.approach.produces_rarely {
            let armed = self.set(fault).await?;
            self.run.launch(1)?;
            return Ok(armed);
        }

        self.warm_up().await?;
        self.set(fault).await
    }

    /// Writes input until the fault fires.
    async fn provoke(&mut self, armed: &Armed) -> Step {
        // A Produce request that has not come by the time that all input is done gets another attempt.
        let is_first_attempt = armed.fault.api == ApiKey::Produce && !self.approach.produces_rarely;
        let settle = self.run.experiment.options.settle;
        let is_idle = |run: &Run<'_>| run.has_caught_up() && run.last_change.max(run.last_progress).elapsed() > settle;
        let is_over = |run: &Run<'_>| armed.has_fired(run) || (is_first_attempt && is_idle(run));

        for limit in [self.patience(), self.timeout()] {
            self.feed_stage().await?;
            self.run.wait_for(limit, is_over).await?;

            if armed.has_fired(self.run) {
                self.run.note_with_positions(&armed.fault.event);
                return Ok(());
            }
        }

        Err(if armed.fault.api == ApiKey::Produce {
            Miss::NeverProduced
        } else {
            Miss::NeverFired
        })
    }

    /// Starts the application, and returns when the fault has fired.
    async fn strike(&mut self, fault: Fault) -> Step {
        let armed = self.arm(fault).await?;
        self.provoke(&armed).await
    }

    /// Starts the application, and returns when it is held with records in progress.
    async fn catch_at_work(&mut self) -> Step {
        self.strike(Fault::hold_request(self.working_api())).await
    }
}

fn fired_if(has_fired: bool) -> Step {
    if has_fired { Ok(()) } else { Err(Miss::NeverFired) }
}
