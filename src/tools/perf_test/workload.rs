//! The test of producers and consumer groups together.

use std::time::Duration;

use humantime::format_duration;
use kt_changes::writes::Admission;
use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::{Access, Choice, Session};
use kt_frame::process::system;
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::display::{self, plural};
use kt_perf::workload::files::Driver;
use kt_perf::workload::{ClientProperties, MAX_DURATION, Pace, Values, Workload, WorkloadTest};

use super::host::Live;
use super::live_data::{admit, record_mark};
use super::verdict::{self, Judging};
use super::{OnSignal, Tuning, producer_properties, test_failed};

const SERVERS: &str = "bootstrap.servers";

#[derive(Debug)]
pub(crate) struct WorkloadRequest {
    pub workload: Workload,
    pub values: Values,
    /// Empty without `--driver`.
    pub driver: Driver,
    pub tuning: Tuning,
    pub judging: Judging,
    /// The file for the result in the format of OpenMessaging Benchmark.
    pub omb_result: Option<String>,
}

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, session: &Session, cluster: Choice, mut request: WorkloadRequest) -> CliResult {
    let library = request.workload.library;
    let cluster = cluster.also_reading(|key| library.has_own_property(key));
    let typed = cluster.overrides().clone();
    let target = cluster.limiting_all_waits().open(ui, session, Access::Change)?;

    let mut props = properties(producer_properties(ui, &target), &request.driver)?;
    request.tuning.apply(ui, &typed, &mut props.producer)?;

    if let Some(group) = props.consumer.get("group.id") {
        ui.note(&format!(
            "note: the test has groups of its own, and does not use group.id={group}"
        ))?;
    }
    let mut fixed = Properties::new();
    fixed.set("auto.offset.reset", "earliest");
    fixed.set("allow.auto.create.topics", "false");
    fixed.set("enable.auto.commit", "true");
    target.typed.report_overridden(ui, &fixed)?;

    let layout = &mut request.workload.layout;
    if let Some(topic) = &layout.existing_topic {
        layout.partitions = count_partitions(&props.admin, topic).await?;
    }

    let has_keys = request.workload.keys.count().is_some();
    let (admission, _) = match &request.workload.layout.existing_topic {
        Some(topic) => admit(ui, &props.admin, topic, has_keys).await?,
        None => (Admission::of_own_topics(), None),
    };

    let description = describe(&request.workload, &request.values, target.bootstrap_servers());

    // With consumers, each record has a stamp, which shows whose it is.
    if request.workload.layout.groups == 0 {
        let mark = record_mark(ui, &request.values.payload);
        request.workload.headers.extend(mark);
    }

    let thresholds = &request.judging.thresholds;
    let test =
        WorkloadTest::new(admission, request.workload, request.values, props, thresholds).map_err(test_failed)?;
    ui.print_err(&description)?;

    system::raise_open_files_limit();
    let stop = OnSignal::PrintResult.stop();
    let mut omb_results = Vec::new();
    let mut is_cleaned_up = true;

    let run_once = async |ui: &mut Ui| {
        let live = Live::start(ui, false);
        let outcome = test.run(stop.clone(), &live.host).await.map_err(explain)?;
        drop(live);

        if let Some(e) = &outcome.first_error {
            ui.print_err(&format!("the first record that failed: {e}"))?;
        }
        is_cleaned_up &= outcome.is_cleaned_up;
        omb_results.push((outcome.result.summary.records_per_sec, outcome.omb));
        Ok(outcome.result)
    };
    let verdict = request.judging.run(ui, run_once).await;

    // Of several runs, that with the median rate stands for all.
    omb_results.sort_by(|a, b| a.0.total_cmp(&b.0));
    if let Some((file, (_, result))) = request.omb_result.as_ref().zip(omb_results.get(omb_results.len() / 2)) {
        let json = serde_json::to_string_pretty(result).map_err(|e| CliError::Io(e.into()))?;
        verdict::save(ui, file, &(json + "\n"))?;
    }

    verdict?;
    if is_cleaned_up {
        Ok(())
    } else {
        Err(CliError::reported())
    }
}

async fn count_partitions(props: &Properties, topic: &str) -> CliResult<usize> {
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
    let mut partitions = 0;

    for (_, described) in admin.describe_topics(&[topic.to_owned()], false).await {
        let described = described.map_err(|e| match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                CliError::failed(format!("--topic {topic}: there is no such topic"))
            }
            _ => CliError::failed(format!("--topic {topic}: {}", e.text())),
        })?;
        partitions += described.partitions.len();
    }
    Ok(partitions)
}

fn explain(e: kt_perf::Error) -> CliError {
    if !e.is_authorization() {
        return test_failed(e);
    }

    CliError::failed(format!(
        "{e}\nThe test needs Create, Delete, Write and Read on its topics, and Read and Delete on its groups. --prefix \
         sets how their names begin. --topic uses an existing topic, which needs neither Create nor Delete."
    ))
}

/// What the user has set wins over the driver's file, in which the settings of a role win over the common ones.
fn properties(mut common: Properties, driver: &Driver) -> CliResult<ClientProperties> {
    for (key, value) in driver.common.iter() {
        common.set_default(key, value);
    }

    let [producer, consumer] = [&driver.producer, &driver.consumer].map(|of_role| {
        let mut props = common.clone();
        for (key, value) in of_role.iter() {
            // The cluster has been chosen, and its protection checked.
            if key != SERVERS && common.get(key) == driver.common.get(key) {
                props.set(key, value);
            }
        }
        props
    });

    if producer.contains_key("transactional.id") {
        return Err(CliError::usage(
            "a workload cannot use transactions; 'kt perf-test producer' can",
        ));
    }

    Ok(ClientProperties {
        admin: common,
        producer,
        consumer,
    })
}

/// A result means little without the values that were not typed.
fn describe(workload: &Workload, values: &Values, servers: &str) -> String {
    let layout = &workload.layout;
    let count = |number: usize, noun| plural(number as u64, noun);
    let groups = match layout.groups {
        0 => "no consumers".to_owned(),
        groups => format!("{} of {}", count(groups, "group"), count(layout.consumers, "consumer")),
    };

    let for_time = |duration: Duration| match duration {
        MAX_DURATION => String::new(),
        _ => format!(" for {}", format_duration(duration)),
    };
    let pace = match &workload.pace {
        Pace::Unlimited(duration) => format!("as fast as possible{}", for_time(*duration)),
        Pace::Search { duration, .. } => format!("in steps of {}", format_duration(*duration)),
        Pace::Stages(stages) => {
            let time = for_time(stages.iter().map(|stage| stage.duration).sum());
            match &stages[..] {
                [only] if only.from == only.to => format!("at {} records/s{time}", display::rate(only.to)),
                _ => format!("in {}{time}", count(stages.len(), "stage")),
            }
        }
    };
    let records = workload.records.map_or("records".to_owned(), display::records);

    format!(
        "using {} on {servers}, with {}, {} and {groups}{}\nsending {records} of {} {pace}, after a warm-up of {}",
        layout
            .existing_topic
            .as_ref()
            .map_or_else(|| count(layout.topics, "topic"), |name| format!("the topic {name}")),
        count(layout.partitions, "partition"),
        count(layout.producers, "producer"),
        if layout.topics > 1 { " each" } else { "" },
        plural(values.payload.mean_bytes().unwrap_or(0.0).round() as u64, "byte"),
        format_duration(workload.warmup)
    )
}
