//! Two runs without faults. They give the expected output, if they agree.
//!
//! The first gets its input at once. The second gets it in stages, as the scenarios do, and one partition after the other.
//! So output that depends on batching or on the order between partitions shows here, and is not blamed on a fault.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use kt_broker::control::Traffic;
use kt_common::words::{count, shell_word};
use kt_formats::wire::api::ApiKey;
use kt_pipeline::expect::delivery::Output;
use rand::SeedableRng;
use rand::rngs::StdRng;

use crate::backlog::{self, Backlog};
use crate::client::Layout;
use crate::completion::{self, Ending, Reason};
use crate::driver::REQUESTS;
use crate::experiment::Experiment;
use crate::observation::Observation;
use crate::run::Run;
use crate::verdict::{Outcome, Verdict};
use crate::{Host, Result, dead_letters, risks};

/// How long the second run waits for the application between two parts of its input, at most.
const STAGE_PAUSE: Duration = Duration::from_millis(150);

pub struct Baseline {
    pub expected: Output,
    /// Whether both runs had the same order within each key.
    pub is_ordered: bool,
    pub traffic: Traffic,
    pub joins_group: bool,
    pub groups: Vec<String>,
    pub committing_groups: usize,
    /// The groups that read without committing.
    laggards: usize,
    /// Whether commits or confirmed requests tell how far the application is.
    pub shows_progress: bool,
    written_topics: BTreeSet<String>,
    pub usual_letters: dead_letters::Counts,
    pub commit_interval: Duration,
    /// From the application's start to its last write or commit.
    pub duration: Duration,
}

impl Baseline {
    pub async fn learn(host: &mut dyn Host, experiment: &Experiment) -> Result<(Outcome, Option<Self>)> {
        let unknown =
            async |run: Run<'_>, reason| Ok((Outcome::new(Verdict::Unknown(reason), run.finish().await), None));

        let mut run = Run::start(host, experiment, Layout::OneNode).await?;
        let before = run.observe().await?;
        let everything: Vec<_> = (0..experiment.input.len()).collect();
        run.feed(&everything).await?;
        run.launch(1)?;

        let ending = completion::wait(&mut run, None).await?;
        if let Some(reason) = unusable(&run, &before, &ending) {
            return unknown(run, reason).await;
        }
        let mut baseline = Self::of(&run, ending.observation.output).await?;

        let mut warnings = risks::warnings(&baseline.traffic);
        match backlog::examine(&mut run).await? {
            Backlog::Drained => {}
            Backlog::Uncommitted => {
                warnings.push("it leaves input uncommitted, so check that the expected output is complete".to_owned())
            }
            Backlog::Silent => {
                let reason = "it is stuck even without faults: it commits nothing, and more input causes no output";
                return unknown(run, reason.to_owned()).await;
            }
            Backlog::Stuck(lag) => {
                let reason = format!(
                    "it is stuck even without faults: group {} stays at offset {} of {} in {}, also after more input",
                    lag.group, lag.committed, lag.end, lag.partition
                );
                return unknown(run, reason).await;
            }
        }
        run.finish().await;

        let mut run = baseline.start_run(host, experiment, Layout::OneNode).await?;
        let before_second = run.observe().await?;
        if before_second.failure.is_none() && baseline.expected.differences(&before_second.output).is_empty() {
            let reason = "--check still shows the results of the first run after --reset".to_owned();
            return unknown(run, reason).await;
        }
        feed_by_partition(&mut run).await?;

        let ending = completion::wait(&mut run, Some(&baseline)).await?;
        let second = &ending.observation.output;
        if let Some(reason) = unusable(&run, &before, &ending).or_else(|| baseline.disagreement(&run, second)) {
            return unknown(run, format!("in the second run, {reason}")).await;
        }

        // A share group promises no order. Nor does a retry topic, even if two runs happen to agree.
        let has_retries = baseline
            .written_topics
            .iter()
            .any(|topic| dead_letters::is_retry_topic(&run, topic));
        let reordered = baseline.expected.reordered(second, experiment.input.ordered_keys());
        baseline.is_ordered = reordered.is_empty() && baseline.traffic.share_fetches == 0 && !has_retries;

        let outcome = Outcome {
            warnings,
            ..Outcome::new(Verdict::Passed(Some(baseline.summary(experiment))), run.finish().await)
        };
        Ok((outcome, Some(baseline)))
    }

    async fn of(run: &Run<'_>, expected: Output) -> Result<Self> {
        Ok(Self {
            expected,
            is_ordered: false,
            traffic: run.probe.traffic.clone(),
            joins_group: run.has_had_members,
            groups: run.probe.groups.iter().map(|group| group.name.clone()).collect(),
            committing_groups: run.committing_groups(),
            laggards: run.laggards(),
            shows_progress: run.committing_groups() > 0 || run.driver.is_some(),
            written_topics: run.written_topics(),
            usual_letters: dead_letters::usual(run).await?,
            commit_interval: run.commit_interval,
            duration: run.last_change.max(run.last_progress) - run.started,
        })
    }

    fn summary(&self, experiment: &Experiment) -> String {
        let outputs = count(self.expected.records.len(), "record");
        let mut summary = format!("{outputs} expected for {}", experiment.input.describe());

        for topic in &experiment.options.observe {
            if !self.has_written(topic) {
                summary += &format!("; none in {topic}");
            }
        }
        if !self.is_ordered {
            summary += "; their order can vary, and is not checked";
        }
        summary
    }

    /// Starts a later run.
    pub async fn start_run<'a>(
        &self,
        host: &mut dyn Host,
        experiment: &'a Experiment,
        layout: Layout,
    ) -> Result<Run<'a>> {
        let mut run = Run::start(host, experiment, layout).await?;
        run.tolerated_laggards = self.laggards;
        Ok(run)
    }

    /// With `--drive`, each run has its own requests.
    pub fn expected_of(&self, run: &Run<'_>) -> Cow<'_, Output> {
        match &run.driver {
            Some(driver) => Cow::Owned(driver.expected(self.expected.records.len().div_ceil(REQUESTS))),
            None => Cow::Borrowed(&self.expected),
        }
    }

    pub fn has_written(&self, topic: &str) -> bool {
        self.written_topics.contains(topic)
    }

    /// The observed topics that get results, and not dead letters.
    pub fn result_topics<'a>(&self, experiment: &'a Experiment) -> impl Iterator<Item = &'a String> {
        let observed = experiment.options.observe.iter();

        observed.filter(|topic| self.has_written(topic) && !dead_letters::is_named_for_failures(topic))
    }

    /// The request with which the application stores its progress, outside transactions.
    pub fn commit_api(&self) -> Option<ApiKey> {
        if self.traffic.offset_commits > 0 {
            Some(ApiKey::OffsetCommit)
        } else if self.traffic.share_acknowledgements > 0 {
            Some(ApiKey::ShareAcknowledge)
        } else {
            None
        }
    }

    /// Runs without faults once more. A field such as the current minute can agree in two runs, and differ in later ones.
    pub async fn has_drifted(&self, host: &mut dyn Host, experiment: &Experiment) -> Result<Option<String>> {
        let mut run = self.start_run(host, experiment, Layout::OneNode).await?;
        feed_by_partition(&mut run).await?;

        let ending = completion::wait(&mut run, Some(self)).await?;
        let reason = self.disagreement(&run, &ending.observation.output);
        run.finish().await;
        Ok(reason)
    }

    fn disagreement(&self, run: &Run<'_>, output: &Output) -> Option<String> {
        let reason = disagreement(&self.expected_of(run), output)?;

        Some(match run.driver {
            Some(_) => "some confirmed requests have fewer records than others; late output needs --settle".to_owned(),
            None => reason,
        })
    }
}

async fn feed_by_partition(run: &mut Run<'_>) -> Result {
    let experiment = run.experiment;
    let [before, mut during, after] = experiment
        .input
        .stages(&mut StdRng::seed_from_u64(experiment.options.seed.into()));
    run.feed(&before).await?;
    run.launch(1)?;
    run.wait_for(experiment.options.timeout, |run| run.startup.is_some())
        .await?;

    if let Some(staged) = &experiment.input.staged {
        during.sort_by_key(|at| Reverse(staged.records[*at].partition));
    }
    for part in during.chunks(during.len().div_ceil(3)).chain([&after[..]]) {
        run.wait_for(STAGE_PAUSE, Run::has_caught_up).await?;
        run.feed(part).await?;
    }
    Ok(())
}

/// Why a run without faults gives nothing to compare with.
fn unusable(run: &Run<'_>, before: &Observation, ending: &Ending) -> Option<String> {
    let Experiment { options, input } = run.experiment;
    let traffic = &run.probe.traffic;

    if let Some(driver) = &run.driver
        && !driver.is_done()
        && !run.is_in_crash_loop()
    {
        let failure = driver.last_failure.as_deref().unwrap_or("--drive does not end");
        return Some(format!("the requests do not succeed: {failure}"));
    }
    match &ending.reason {
        Reason::CrashLoop if traffic.requests == 0 => {
            return Some("the application keeps exiting, and never connected; see the end of its output".to_owned());
        }
        _ if traffic.requests == 0 => {
            return Some(
                "the application never connected; it must read BOOTSTRAP_SERVERS, and start within --timeout"
                    .to_owned(),
            );
        }
        Reason::CrashLoop => return Some("the application keeps exiting, even without faults".to_owned()),
        Reason::Circulates(topic) => {
            return Some(format!(
                "records go round in circles, and {topic} keeps growing, even without faults"
            ));
        }
        Reason::NeverSettles => {
            return Some("the output never stops changing; observe only what results from the input".to_owned());
        }
        Reason::Finished | Reason::NoProgress => {}
    }
    if let Some(topic) = input.topic()
        && !traffic.fetched_topics.contains(topic)
    {
        return Some(format!(
            "the application did not read {topic}; check its subscription, credentials and ACLs"
        ));
    }
    if let Some(missing) = options
        .observe
        .iter()
        .find(|topic| run.client.partitions(topic).is_empty())
    {
        return Some(format!(
            "there is no topic {missing} to observe; correct its name, or add --topic {missing}"
        ));
    }

    let observation = &ending.observation;
    observation
        .failure
        .clone()
        .or_else(|| observation.equals(before).then(|| why_no_output(run).to_owned()))
}

fn why_no_output(run: &Run<'_>) -> &'static str {
    let observed = &run.experiment.options.observe;
    let has_written = run.written_topics().iter().any(|topic| observed.contains(topic));

    if run.probe.traffic.produces > 0 && !observed.is_empty() && !has_written {
        "there is no output, although it sends Produce requests; check --observe, and that its ACLs let it write there"
    } else if run.driver.is_some() {
        "no record has the number of a request; let --drive send $KT_CHAOS_REQUEST in a field that reaches the record"
    } else if run.probe.traffic.share_fetches > 0 {
        "there is no output; a share group starts at the end, so add --reset 'kt configs alter --group GROUP share.auto.offset.reset=earliest'"
    } else {
        "there is no output; check --observe or --check, and set auto.offset.reset=earliest"
    }
}

fn disagreement(first: &Output, second: &Output) -> Option<String> {
    let differences = first.differences(second);
    if differences.is_empty() {
        return None;
    }

    let options: Vec<_> = differences
        .varying_fields()
        .iter()
        .map(|field| format!("--ignore {}", shell_word(field)))
        .collect();
    Some(if first.records.len() == second.records.len() && !options.is_empty() {
        format!(
            "some fields have other values; if that is expected, add {}",
            options.join(" ")
        )
    } else {
        format!(
            "the output differs: {} after {}; an aggregation may need --latest, late output --settle, and stored state --reset",
            count(second.records.len(), "record"),
            first.records.len()
        )
    })
}
