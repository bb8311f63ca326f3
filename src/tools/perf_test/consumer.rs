//! `kt perf-test consumer`
//!
//! The test of a consumer group (Kafka: `ConsumerPerformance`).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clap::ArgGroup;
use kt_client::admin::{Admin, OffsetSpec};
use kt_client::fetch::FetchSettings;
use kt_client::props::Properties;
use kt_client::{ConnectConfig, topic_name};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::names;
use kt_frame::args::time::parse_duration;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Choice, Session, Target};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::regex::JavaRegex;
use kt_perf::group_reader::{Closed, Group, Reader, columns};
use kt_perf::library::Library;
use kt_perf::limits::Limit;
use kt_perf::metrics::{self, Metrics};
use kt_perf::reading::{Job, Outcome, client_id};
use kt_perf::result::TestResult;
use kt_perf::setup::Setup;
use kt_records::Pattern;
use parking_lot::Mutex;

use super::client::LibraryName;
use super::host::Live;
use super::live_data::{Checks, NewGroup, mark_member};
use super::new_topic::MissingTopic;
use super::reading::{Reading, ReadingArgs, Request};
use super::{
    Defaults, OnSignal, cleanup, extra_output, kafka_text, prints_kafkas_lines, summary, test_failed, values,
    warn_of_debug_build,
};

pub(super) static COMMAND: Command = Command {
    name: "perf-test consumer",
    is_listed_alone: true,
    about: "Measure how fast records can be read\n\n\
            Without --num-records or --duration, the test reads to the end of the topics.",
    purpose: Purpose::Performance,
    examples: &[(
        "kt perf-test consumer load-test",
        "Measure how fast the whole topic can be read",
    )],
    shapes: summary::SHAPES,
    exit_codes: super::EXIT_CODES,
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("source").required(true).args(["name", "topic", "include"])))]
struct Args {
    /// Topic to read.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Option<String>,
    /// Read all topics that match this regular expression.
    #[arg(long, value_name = "REGEX", value_parser = names::parse)]
    include: Option<String>,
    /// Consumer group (a new one by default).
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse)]
    group: Option<String>,
    /// Without a committed offset, start after the latest record.
    #[arg(long)]
    from_latest: bool,
    /// Number of concurrent consumers, in parallel threads. The results are totals.
    #[arg(long, value_name = "N", value_parser = values::clients)]
    clients: Option<u16>,
    /// Read for this long, such as 30s, or until --num-records.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_duration)]
    duration: Option<Duration>,
    /// native (the default), which has the settings of Java's consumer, or librdkafka.
    #[arg(long, value_name = "NAME", hide_possible_values = true, help_heading = "Client")]
    library: Option<LibraryName>,
    #[command(flatten)]
    reading: ReadingArgs,
}

impl Verb for Args {
    type Request = Request<ConsumerTest>;

    fn request(self, ui: &Ui) -> CliResult<Self::Request> {
        warn_of_debug_build(ui)?;

        let mut reading = self.reading.reading(ui, self.clients.unwrap_or(1).into())?;
        reading.test.duration = self.duration;

        let mut defaults = Defaults::default();
        let library = defaults.fill("library", self.library.map(Library::from), Library::Native);
        defaults.print(ui)?;

        let topics = match self.name.or(self.topic) {
            Some(topic) => Topics::One(topic),
            None => Topics::Matching(self.include.unwrap_or_default()),
        };
        Ok(self.reading.into_request(ConsumerTest {
            topics,
            group: self.group,
            is_from_latest: self.from_latest,
            library,
            reading,
        }))
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Self::Request) -> CliResult {
        let cluster = request.choose_cluster(ui, session)?;
        obey_properties(&mut request.test, cluster.overrides());
        check(&request.test)?;

        request.test.reading.judging.prepare()?;

        if request.prints_header && request.test.reading.has_columns(ui) {
            print_header(ui, request.test.reading.test.is_detailed)?;
        }

        run(ui, session, cluster, request.test).await
    }
}

/// Kafka's script overrides these two properties with its options, even if those are not given.
fn obey_properties(test: &mut ConsumerTest, typed: &Properties) {
    if test.group.is_none() {
        test.group = typed.get("group.id").map(str::to_owned);
    }

    test.is_from_latest |= typed.get("auto.offset.reset") == Some("latest") && has_own_end(test);
}

fn has_own_end(test: &ConsumerTest) -> bool {
    test.reading.test.records.is_some() || test.reading.test.duration.is_some()
}

fn check(test: &ConsumerTest) -> CliResult {
    // Such a test would begin at the end of the topics, which is also where it stops.
    if test.is_from_latest && !has_own_end(test) {
        return Err(CliError::usage("--from-latest needs --num-records or --duration"));
    }

    if test.group.is_some() && test.reading.judging.repeat > 1 {
        return Err(CliError::usage("--repeat needs a new group for each run; omit --group"));
    }
    Ok(())
}

/// The names of the columns after the first two.
const COLUMNS: &str = "data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, \
                       fetch.MB.sec, fetch.nMsg.sec";

/// Without a number of records or a duration, the test reads to the end of the topics.
#[derive(Debug)]
pub(crate) struct ConsumerTest {
    pub topics: Topics,
    /// `None` means a new group.
    pub group: Option<String>,
    pub is_from_latest: bool,
    pub library: Library,
    pub reading: Reading,
}

#[derive(Debug)]
pub(crate) enum Topics {
    One(String),
    /// Those that match this regular expression when the test begins.
    Matching(String),
}

impl Topics {
    async fn find(&self, props: &Properties) -> CliResult<Vec<String>> {
        match self {
            Self::One(topic) => Ok(vec![topic.clone()]),
            Self::Matching(pattern) => matching_topics(props, pattern).await,
        }
    }
}

/// Prints the names of the columns. Kafka does so before it reads the properties, so this is not a part of [`run`].
pub(crate) fn print_header(ui: &mut Ui, is_detailed: bool) -> CliResult {
    let first = if is_detailed {
        "time, threadId"
    } else {
        "start.time, end.time"
    };

    if kafka_text(ui) {
        writeln!(ui.out(), "{first}, {COLUMNS}")?;
    }
    Ok(())
}

pub(crate) async fn run(ui: &mut Ui, session: &Session, cluster: Choice, request: ConsumerTest) -> CliResult {
    let access = Access::of_consumer(cluster.props());
    let cluster = cluster.also_reading(|key| request.library.has_own_property(key));
    let target = cluster.limiting_all_waits().open(ui, session, access)?;

    // A made-up group would later count as a stopped consumer. Kafka's script leaves it.
    let cleans_up = request.group.is_none() && ui.dialect().has_safeguards();
    let made_up = Mutex::new(Vec::new());

    let props = properties(&target, &request, request.group.as_deref().unwrap_or("a new group"));
    target.typed.report_overridden(ui, &props)?;

    // A file's group is probably that of an application, whose offsets a test must not move.
    if let Some(group) = target.connect.props.get("group.id").filter(|_| cleans_up) {
        ui.warn(&format!(
            "note: the test does not use group.id={group} of the properties; --group chooses a group"
        ))?;
    }

    let commits = access == Access::Change;
    let (missing, new_group) = check_target(ui, &props, &request, commits).await?;

    let run_once = async |ui: &mut Ui| {
        let group = group_id(&request, cleans_up);
        let props = properties(&target, &request, &group);
        if cleans_up {
            let admin = Admin::connect(&ConnectConfig::of_client(&props)).await?;
            made_up.lock().push((admin, group));
        }
        read(ui, props, &request).await
    };
    let end = request.reading.judging.run(ui, run_once).await;

    let mut end = end.and(ui.flush());
    end = end.and(MissingTopic::report_if_created(missing, ui).await);
    if let Some(group) = new_group.filter(|_| commits) {
        group.mark().await;
    }
    for (admin, group) in made_up.into_inner() {
        if let Err(why) = cleanup::delete_group(&admin, &group).await {
            let warning = format!("warning: cannot delete the test's group {group}, so 'kt lag' may report it: {why}");
            end = end.and(ui.print_err(&warning));
        }
    }
    end
}

/// Refuses a misspelled topic and an application's group. Returns the topic and the group if they are new.
async fn check_target(
    ui: &Ui,
    props: &Properties,
    request: &ConsumerTest,
    commits: bool,
) -> CliResult<(Option<MissingTopic>, Option<NewGroup>)> {
    let Some(checks) = Checks::connect(ui, props).await? else {
        return Ok((None, None));
    };

    let missing = match &request.topics {
        Topics::One(topic) => checks.before_reading(topic).await?,
        Topics::Matching(_) => None,
    };
    let new_group = match &request.group {
        Some(group) => {
            let topics = request.topics.find(props).await?;
            checks.before_joining(group, &topics, commits).await?
        }
        None => None,
    };
    Ok((missing, new_group))
}

fn group_id(request: &ConsumerTest, must_be_unique: bool) -> String {
    match &request.group {
        Some(group) => group.clone(),
        None if must_be_unique => format!("perf-consumer-{}", rand::random::<u64>()),
        None => format!("perf-consumer-{}", rand::random_range(0..100_000)),
    }
}

async fn read(ui: &mut Ui, mut props: Properties, request: &ConsumerTest) -> CliResult<TestResult> {
    let reading = &request.reading;
    let test = &reading.test;

    let topics = request.topics.find(&props).await?;
    check_names(&props, &request.topics)?;

    let ends = match (test.records, test.duration) {
        (None, None) => Some(Mutex::new(end_offsets(ui, &props, &topics).await?)),
        _ => None,
    };

    let mut setup = Setup::find(reading.judging.needs_setup(ui), request.library, &props, &topics).await;
    setup.set_option("num-records", test.records);
    setup.set_option("duration", test.duration.map(humantime::format_duration));

    mark_member(ui, &mut props);
    let group = Arc::new(Group {
        library: request.library,
        topics,
        counted: (reading.clients > 1).then(Mutex::default),
        ends,
    });
    let live = Live::start(ui, reading.prints_lines(ui));
    let job = Job {
        tool: "consumer",
        test: test.clone(),
        props: &props,
        clients: reading.clients,
        host: live.host.clone(),
    };

    let stop = OnSignal::PrintResult.stop();
    let mut outcome = job
        .run(ui.out(), stop, |props| join(props, group.clone()))
        .await
        .map_err(test_failed)?;
    drop(live);

    let join_times = outcome.clients.iter().map(|(_, closed)| closed.join);
    let join_time = join_times.max().unwrap_or_default();
    outcome.result.summary.rebalance_ms = u64::try_from(join_time.as_millis()).ok();
    outcome.result.setup = setup;

    let statistics = outcome
        .clients
        .iter()
        .filter_map(|(_, closed)| closed.fetches.statistics);
    let throttle_ms = statistics.map(|fetches| fetches.throttle_ms.sum).sum::<f64>() as u64;
    if throttle_ms > 0 {
        outcome
            .result
            .details
            .limits
            .push(Limit::ConsumersThrottled { throttle_ms });
    }

    if let Some(name) = &request.group
        && group.ends.is_some()
        && outcome.total().records == 0
        && outcome.result.details.early_end.is_none()
    {
        ui.print_err(&format!(
            "group {name} has already read to the end; omit --group to read everything again"
        ))?;
    }

    reading.warn_of_timeout(ui, &outcome)?;
    if !test.is_detailed && prints_kafkas_lines(ui) {
        let total = outcome.total();
        let columns = columns(total, total, outcome.elapsed, join_time);
        writeln!(ui.out(), "{}, {columns}", outcome.times)?;
    }
    if reading.prints_metrics {
        print_metrics(ui, &outcome, &props)?;
    }

    Ok(outcome.result)
}

fn print_metrics(ui: &mut Ui, outcome: &Outcome<Closed>, props: &Properties) -> CliResult {
    for (index, (_, closed)) in outcome.clients.iter().enumerate() {
        let id = client_id(props, outcome.clients.len(), index);
        let mut table = Metrics::new(&id, outcome.elapsed);

        metrics::consumer(&mut table, &closed.fetches);
        table.print(extra_output(ui))?;
    }
    Ok(())
}

async fn join(props: Properties, group: Arc<Group>) -> Result<Reader, kt_perf::Error> {
    Reader::join(&props, group)
}

fn properties(target: &Target, request: &ConsumerTest, group: &str) -> Properties {
    let reset = if request.is_from_latest { "latest" } else { "earliest" };

    let mut props = request
        .reading
        .properties(target, request.library, "max.partition.fetch.bytes");
    props.set("group.id", group);
    props.set("auto.offset.reset", reset);
    props.set_default("client.id", kt_java::perf_clients::CONSUMER);

    // The test looks up the ends of the topics for the same isolation level.
    if request.library == Library::Librdkafka {
        props.set_default("isolation.level", "read_committed");
    }
    props
}

/// Where the partitions end that have records now.
async fn end_offsets(ui: &Ui, props: &Properties, topics: &[String]) -> CliResult<BTreeMap<TopicPartition, i64>> {
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;

    let mut partitions = Vec::new();
    for (topic, described) in admin.describe_topics(topics, false).await {
        let described = described.map_err(|e| match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => CliError::failed(format!(
                "there is no topic {topic}; '{}' shows those that exist",
                ui.suggestion("topics list")
            )),
            _ => e.into(),
        })?;
        partitions.extend(
            described
                .partitions
                .iter()
                .map(|p| TopicPartition::new(&*topic, p.partition)),
        );
    }

    let starts = list_offsets(&admin, props, &partitions, OffsetSpec::Earliest).await?;
    let mut ends = list_offsets(&admin, props, &partitions, OffsetSpec::Latest).await?;
    ends.retain(|partition, end| starts.get(partition).is_none_or(|start| start < end));

    match topics.first() {
        None => Err(CliError::failed("no topic matches --include")),
        Some(topic) if ends.is_empty() => Err(CliError::failed(format!(
            "there are no records in {}; write some with '{}', or wait for them with --num-records",
            topics.join(", "),
            ui.suggestion(&format!("perf-test producer {topic}"))
        ))),
        Some(_) => Ok(ends),
    }
}

async fn list_offsets(
    admin: &Admin,
    props: &Properties,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
) -> CliResult<BTreeMap<TopicPartition, i64>> {
    let requested: Vec<_> = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let found = admin
        .list_offsets(&requested, FetchSettings::from_props(props).isolation)
        .await;

    found
        .into_iter()
        .map(|(partition, at)| Ok((partition, at?.offset)))
        .collect()
}

async fn matching_topics(props: &Properties, pattern: &str) -> CliResult<Vec<String>> {
    let invalid = |why| CliError::failed(format!("--include '{pattern}' is not a regular expression: {why}"));
    let regex = JavaRegex::new(pattern).map_err(invalid)?;
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
    Ok(Pattern::new(move |name| regex.try_matches(name))
        .find(&admin, props)
        .await?)
}

/// Returns the errors of Java's consumer for an empty group id and for illegal topic names.
fn check_names(props: &Properties, topics: &Topics) -> CliResult {
    if props.get("group.id").is_some_and(|group| group.trim().is_empty()) {
        let why = "The configured group.id should not be an empty string or whitespace.";
        return Err(CliError::failed(format!(
            "Failed to construct kafka consumer\nCaused by: org.apache.kafka.common.errors.InvalidGroupIdException: {why}"
        )));
    }

    match topics {
        Topics::One(topic) if topic.trim().is_empty() => Err(CliError::failed(
            "Topic collection to subscribe to cannot contain null or empty topic",
        )),
        Topics::One(topic) if !topic_name::is_legal(topic) => {
            Err(CliError::failed(format!("Invalid topics: [{topic}]")))
        }
        _ => Ok(()),
    }
}
