//! `kt perf-test run`: producers and consumer groups together, on topics of their own or on an existing one.
//!
//! A `session` creates its `resources`, starts the `groups` and the producers, and takes them through the phases of the
//! test, or of a `search`. Both sides add to the same `measurements`, and an `audit` for each group finds the records
//! that were duplicated or reordered. `session::losses` counts the lost ones.

mod audit;
pub mod files;
mod groups;
mod measurements;
pub mod omb_result;
mod resources;
mod search;
mod session;

use std::sync::Arc;
use std::time::Duration;

use kt_changes::writes::Admission;
use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_formats::boxed;

use self::omb_result::OmbResult;
use self::resources::Resources;
use self::session::Session;
use crate::library::Library;
use crate::payloads::{Payload, Pool};
use crate::records::{KeyChoice, Shape, StampPlace};
use crate::result::TestResult;
use crate::schedule::Stage;
use crate::setup::Setup;
use crate::stamp::Stamp;
use crate::threshold::Threshold;
use crate::{Error, Host, Result, Stop, member};

/// Of producers, and of consumers. Each has threads and connections of its own.
pub const MAX_CLIENTS: usize = 1000;

/// The longest test. One that only has a number of records gets this duration.
pub const MAX_DURATION: Duration = Duration::from_secs(366 * 24 * 3600);

/// The topics, and the clients of each.
#[derive(Clone, Debug)]
pub struct Layout {
    /// The names of the topics and groups begin with this.
    pub prefix: String,
    /// It takes the place of new topics, and is never deleted. `partitions` must be its number of partitions.
    pub existing_topic: Option<String>,
    pub topics: usize,
    pub partitions: usize,
    /// By default that of the brokers.
    pub replication_factor: Option<i16>,
    pub topic_configs: Properties,
    pub producers: usize,
    pub groups: usize,
    /// Of each group.
    pub consumers: usize,
}

impl Layout {
    pub fn all_producers(&self) -> usize {
        self.topics.saturating_mul(self.producers)
    }

    pub fn all_consumers(&self) -> usize {
        self.topics.saturating_mul(self.groups).saturating_mul(self.consumers)
    }
}

/// How fast the producers send, all together.
#[derive(Clone, Debug)]
pub enum Pace {
    Unlimited(Duration),
    /// At least one. The warm-up has the rate at which the first begins.
    Stages(Vec<Stage>),
    /// Looks for the highest rate that is sustained. Each step has the warm-up, and then this duration.
    Search {
        first_rate: f64,
        duration: Duration,
    },
}

/// Before the duration begins, the consumers pause until they are so far behind, and then catch up.
#[derive(Clone, Copy, Debug)]
pub struct Backlog {
    /// Of all groups together.
    pub bytes: u64,
    /// The share of it that they have to drain.
    pub drain_ratio: f64,
}

#[derive(Debug)]
pub struct Values {
    pub payload: Payload,
    /// Whether they are the user's own, which must reach the topic unchanged.
    pub are_kept: bool,
}

#[derive(Clone, Debug)]
pub struct Workload {
    pub name: Option<String>,
    /// The name in the driver's file.
    pub driver: Option<String>,
    pub layout: Layout,
    pub keys: KeyChoice,
    pub seed: Option<i64>,
    pub headers: Vec<(String, Vec<u8>)>,
    pub pace: Pace,
    pub warmup: Duration,
    /// The test ends early once it has sent this many after the warm-up.
    pub records: Option<u64>,
    pub backlog: Option<Backlog>,
    pub library: Library,
}

/// All have `bootstrap.servers`.
#[derive(Clone, Debug)]
pub struct ClientProperties {
    pub admin: Properties,
    pub producer: Properties,
    pub consumer: Properties,
}

/// A test that can be run any number of times.
#[derive(Debug)]
pub struct WorkloadTest {
    admission: Admission,
    workload: Workload,
    props: ClientProperties,
    shape: Shape,
    record_bytes: f64,
    /// Those that a search goes by.
    thresholds: Vec<Threshold>,
}

#[derive(Debug)]
pub struct Outcome {
    pub result: TestResult,
    pub omb: OmbResult,
    /// The error of the first record that has failed.
    pub first_error: Option<kt_client::ApiError>,
    /// False if topics of the test are left, which the host has been told.
    pub is_cleaned_up: bool,
}

impl WorkloadTest {
    /// # Errors
    /// The properties are not valid for a producer or for a consumer.
    pub fn new(
        admission: Admission,
        workload: Workload,
        values: Values,
        props: ClientProperties,
        thresholds: &[Threshold],
    ) -> Result<Self> {
        workload.library.check_producer(&props.producer)?;
        member::check(&props.consumer)?;

        let record_bytes = values.payload.mean_bytes().unwrap_or(0.0);
        let stamp = match values.are_kept || record_bytes < Stamp::BYTES as f64 {
            true => StampPlace::Header,
            false => StampPlace::Value,
        };
        let shape = Shape {
            pool: Pool::new(values.payload, u64::MAX),
            keys: workload.keys.clone(),
            seed: workload.seed,
            test_id: if workload.layout.existing_topic.is_some() {
                rand::random()
            } else {
                0
            },
            headers: workload.headers.clone(),
            stamp: (workload.layout.groups > 0).then_some(stamp),
        };

        Ok(Self {
            admission,
            workload,
            props,
            shape,
            record_bytes,
            thresholds: thresholds
                .iter()
                .filter(|threshold| threshold.guides_search())
                .cloned()
                .collect(),
        })
    }

    /// Creates topics, runs the test, and removes what it has created.
    ///
    /// # Errors
    /// The topics cannot be created, written or read.
    #[boxed(?Send)]
    pub async fn run<'a>(&'a self, stop: Stop, host: &'a Arc<dyn Host>) -> Result<Outcome> {
        let admin = Admin::connect(&ConnectConfig::of_client(&self.props.admin)).await?;
        admin.cluster().await?;

        let mut resources = Resources::new(admin, &self.workload.layout);
        let mut session = Session::new(self, &resources, stop.clone(), host);

        // A signal does not cancel this, because it would then be unknown which topics there are.
        session.begin_phase("creating topics");
        let outcome = match resources.create_topics().await {
            Ok(()) => session.run(&resources).await,
            Err(e) => Err(Error::CreateTopics(e)),
        };

        session.close().await;
        session.begin_phase("removing its topics and groups");
        let is_cleaned_up = resources.delete(outcome.is_ok(), stop, &**host).await;
        host.report_progress(Box::new(|| "the test is over".to_owned()));

        outcome.map(|outcome| Outcome {
            is_cleaned_up,
            ..outcome
        })
    }

    async fn describe(&self, resources: &Resources) -> Setup {
        let Workload { layout, .. } = &self.workload;
        let mut setup = Setup::find(true, self.workload.library, &self.props.producer, &resources.topics).await;

        // The names differ in every run, which is no difference between the runs.
        setup.topic = layout
            .existing_topic
            .clone()
            .or_else(|| Some(format!("{}-*", layout.prefix)));

        let consumers_own = self
            .props
            .consumer
            .iter()
            .filter(|(key, value)| self.props.producer.get(key) != Some(value));
        setup.add_properties("consumer.", &consumers_own.collect());
        for (key, value) in layout.topic_configs.iter() {
            setup.set_option(format!("topic.{key}"), Some(value));
        }

        for (option, value) in self.workload.options(self.record_bytes) {
            setup.set_option(option, Some(value));
        }
        setup
    }
}

impl Workload {
    /// What shapes the load, under the names of the options.
    fn options(&self, record_bytes: f64) -> Vec<(&'static str, String)> {
        let layout = &self.layout;
        let mut options = vec![
            ("topics", layout.topics.to_string()),
            ("partitions", layout.partitions.to_string()),
            ("producers", layout.producers.to_string()),
            ("groups", layout.groups.to_string()),
            ("consumers", layout.consumers.to_string()),
            ("record-size", record_bytes.round().to_string()),
        ];

        let duration = match &self.pace {
            Pace::Unlimited(duration) => {
                options.push(("rate", "max".to_owned()));
                *duration
            }
            Pace::Stages(stages) => {
                options.push(("rate", describe_rates(stages)));
                stages.iter().map(|stage| stage.duration).sum()
            }
            Pace::Search { duration, .. } => {
                options.push(("find-max", true.to_string()));
                *duration
            }
        };
        if duration < MAX_DURATION {
            options.push(("duration", humantime::format_duration(duration).to_string()));
        }
        options.extend(self.records.map(|records| ("num-records", records.to_string())));
        options.push(("warmup", humantime::format_duration(self.warmup).to_string()));

        if !matches!(self.keys, KeyChoice::None) {
            options.push(("key-distribution", self.keys.to_string()));
        }
        options.extend(
            self.keys
                .kafkas_range()
                .map(|count| ("record-key-range", count.to_string())),
        );
        options.extend(self.seed.map(|seed| ("random-seed", seed.to_string())));
        options.extend(self.backlog.map(|backlog| ("backlog", backlog.bytes.to_string())));

        if !self.headers.is_empty() {
            let bytes: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
            options.push(("headers", format!("{} of {bytes} bytes in all", self.headers.len())));
        }
        options
    }
}

pub fn describe_rates(stages: &[Stage]) -> String {
    let rates = stages.iter().map(|stage| {
        let [from, to] = [stage.from, stage.to].map(|rate| (rate * 100.0).round() / 100.0);
        if from == to {
            to.to_string()
        } else {
            format!("{from}..{to}")
        }
    });

    Vec::from_iter(rates).join(",")
}
