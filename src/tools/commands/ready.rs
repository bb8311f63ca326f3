//! `kt ready`: waits for a cluster to be up. The exit code is the result, and the error says what each server answered.

use std::collections::BTreeMap;
use std::time::Duration;

use kt_client::acked::AckedProducer;
use kt_client::admin::{Admin, NewTopic, NodeInfo};
use kt_client::consume::{Consumer, Event, Position};
use kt_client::diagnostics::dependencies;
use kt_client::net::route::Route;
use kt_client::probe::{Finding, Servers};
use kt_client::produce::OutgoingRecord;
use kt_client::{ApiError, ConnectConfig, wording};
use kt_common::liveness::{self, Quorum};
use kt_formats::TopicPartition;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::time::parse_duration;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::connect_deadline::{self, MAX_LIMIT};
use kt_frame::cluster::{Access, Session, Target};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::ui::count;
use kt_frame::ui::progress::Work;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use tokio::time::Instant;

pub(crate) static COMMAND: Command = Command {
    name: "ready",
    about: "Check that a cluster is up (exit code 0 or 1)",
    purpose: Purpose::Cluster,
    examples: &[
        ("kt ready --timeout 60s", "Wait until the cluster is up"),
        ("kt ready --round-trip", "Also write and read a record"),
    ],
    shapes: &[&READY],
    exit_codes: ["The cluster is up.", "It was not up in time."],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// How long to wait for the cluster, e.g. 30s or 2m. --wait means the same.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, default_value = "30s", value_parser = parse_duration)]
    timeout: Duration,
    /// Number of brokers to wait for.
    #[arg(long, value_name = "N", default_value_t = 1)]
    brokers: usize,
    /// Also send a record to a temporary topic and read it back.
    #[arg(long)]
    round_trip: bool,
}

pub static READY: Shape = Shape {
    action: "",
    columns: &[
        table::number("brokers", "number of brokers that are up"),
        table::boolean("round_trip", "whether a record was also sent and read back"),
        table::duration("elapsed_ms", "how long it took, in ms"),
    ],
};

/// Waits for the cluster, for at most `--timeout`.
///
/// # Errors
/// The cluster is not ready in time, or a request failed. The text says what each server answered.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    let started = Instant::now();
    let choice = session.choose(ui)?.observing();
    let deadline = started + connect_deadline::given(&ui.common)?.unwrap_or(args.timeout.min(MAX_LIMIT));
    let failed = |why: &str| {
        let seconds = started.elapsed().as_secs_f64();
        CliError::failed(format!("not ready after {seconds:.1} s: {why}"))
    };
    let servers = choice.servers()?;
    let target = choice.clone().waiting_by_itself().open(ui, session, Access::Read)?;
    let spinner = ui.progress(Work::Waiting("waiting for the cluster"));
    let brokers = wait_for_brokers(ui, &servers, &target, args.brokers, deadline)
        .await
        .map_err(|why| failed(&why))?;
    if args.round_trip {
        let target = choice.open(ui, session, Access::Change)?;
        round_trip(
            &target.connect,
            target.bootstrap_servers(),
            deadline,
            ShutdownSignal::listen()?,
        )
        .await
        .map_err(|e| failed(e.text()))?;
    }
    drop(spinner);
    let ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
    if ui.wants_data() {
        let mut sheet = Sheet::new(&READY);
        sheet.push(vec![brokers.into(), args.round_trip.into(), ms.into()]);
        return sheet.print(ui);
    }
    let trip = if args.round_trip { ", round trip successful" } else { "" };
    writeln!(ui.out(), "ready: {}{trip}, {ms} ms", count(brokers, "broker"))?;
    Ok(())
}

/// Asks the servers until the cluster works. Returns the number of brokers, or what was wrong last.
async fn wait_for_brokers(
    ui: &mut Ui,
    servers: &Servers,
    target: &Target,
    min_brokers: usize,
    deadline: Instant,
) -> Result<usize, String> {
    /// Without a back-off, because whoever waits for this wants to start at once.
    const POLL_INTERVAL: Duration = Duration::from_millis(50);
    /// How long the command is silent, and how often it says that something else is wrong.
    const SILENCE: Duration = Duration::from_secs(3);
    let route = Route::of(&target.connect.props).map_err(|e| e.text().to_owned())?;
    let (mut said, mut said_at) = (String::new(), Instant::now());
    loop {
        let finding = servers.survey_by(&route, deadline).await;
        let why = match &finding {
            Finding::Up(view) if view.nodes.len() >= min_brokers => {
                let brokers: Vec<NodeInfo> = view.nodes.values().cloned().collect();
                match working_brokers(target, &brokers, min_brokers, deadline).await {
                    Ok(working) => return Ok(working),
                    Err(why) => why,
                }
            }
            Finding::Up(view) => format!("{} of {min_brokers} brokers", view.nodes.len()),
            Finding::BrokersUnreachable { server, view, .. } => {
                format!(
                    "{}; {}",
                    finding.lines().join("; "),
                    kt_common::connect_deadline::way_to_brokers(server, view)
                )
            }
            _ => finding.lines().join("; "),
        };
        if finding.is_final() || Instant::now() + POLL_INTERVAL >= deadline {
            return Err(why);
        }
        if why != said && said_at.elapsed() >= SILENCE {
            // The result does not depend on stderr.
            let _ = ui.print_err(&format!("not ready yet: {why}"));
            (said, said_at) = (why, Instant::now());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns how many of the brokers answer, if these are enough and the controllers have a quorum.
async fn working_brokers(
    target: &Target,
    brokers: &[NodeInfo],
    min_brokers: usize,
    deadline: Instant,
) -> Result<usize, String> {
    /// The last attempt still has this long.
    const SHORTEST_LIMIT: Duration = Duration::from_secs(1);
    let left = deadline.saturating_duration_since(Instant::now());
    let admin = target.admin_without_warnings().await.map_err(|e| e.text().to_owned())?;
    let admin = admin.with_timeout(left.clamp(SHORTEST_LIMIT, liveness::ANSWER_LIMIT));
    let silent = liveness::silent_brokers(&admin, brokers).await;
    let working = brokers.len() - silent.len();
    let why = match working >= min_brokers {
        false => format!("{working} of {min_brokers} brokers"),
        true if liveness::quorum(&admin).await == Quorum::Lost => "the controllers have no quorum".to_owned(),
        true => return Ok(working),
    };
    let silent = silent
        .iter()
        .map(|(node, why)| format!("{}: {why}", wording::broker(node)));
    Err(std::iter::once(why).chain(silent).collect::<Vec<_>>().join("; "))
}

/// Sends a record to a temporary topic and reads it back. Deletes the topic even if the time is up, or after a signal.
async fn round_trip(
    connect: &ConnectConfig,
    servers: &str,
    deadline: Instant,
    mut stop: ShutdownSignal,
) -> Result<(), ApiError> {
    /// How long the deletion may take.
    const DELETE_LIMIT: Duration = Duration::from_secs(5);
    let admin = Admin::connect(connect).await?;
    let topic = format!("kt-ready-{}", uuid::Uuid::new_v4().simple());
    let trip = async {
        create(&admin, &topic).await?;
        send_and_read(connect, servers, &topic).await
    };
    let left = format!("the topic {topic} may not have been deleted");
    shutdown::report_progress(move || left.clone());
    let done = tokio::select! {
        done = tokio::time::timeout_at(deadline, trip) => done,
        _ = stop.requested() => Ok(Err(ApiError::kafka("interrupted before the test record came back"))),
    };
    let deleted = admin.with_timeout(DELETE_LIMIT).delete_topics(&[topic]).await;
    done.unwrap_or_else(|_| Err(ApiError::timeout("the test record did not come back in time")))?;
    deleted.into_iter().try_for_each(|(_, deleted)| deleted)
}

async fn create(admin: &Admin, topic: &str) -> Result<(), ApiError> {
    let new = NewTopic {
        name: topic.to_owned(),
        partitions: Some(1),
        replication_factor: None,
        assignments: BTreeMap::new(),
        configs: Vec::new(),
    };
    for (_, created) in admin.create_topics(&[new], false).await {
        created?;
    }
    Ok(())
}

#[expect(clippy::disallowed_methods, reason = "it writes its own probe")]
async fn send_and_read(connect: &ConnectConfig, servers: &str, topic: &str) -> Result<(), ApiError> {
    let mut props = connect.props.clone();
    props.set("bootstrap.servers", servers);
    props.set("linger.ms", "0");
    // librdkafka waits half a second before it asks for a producer id, and before it looks up the earliest offset.
    props.set("enable.idempotence", "false");
    dependencies::add_writes(&props, topic);
    let (producer, mut reports) = AckedProducer::new(&props)?;
    let record = OutgoingRecord {
        topic,
        value: Some(topic.as_bytes()),
        ..OutgoingRecord::default()
    };
    producer.send(record, 0);
    if let Some(report) = reports.recv().await {
        report.result?;
    }
    drop(producer);
    props.set_default("group.id", topic);
    props.set("enable.auto.commit", "false");
    // Otherwise a metadata request of the consumer could re-create the deleted topic.
    props.set("allow.auto.create.topics", "false");
    let consumer = Consumer::new(&props, false)?;
    consumer.assign(&[(TopicPartition::new(topic, 0), Position::Offset(0))])?;
    loop {
        if let Event::Record(r) = consumer.recv().await? {
            return match r.value() == Some(topic.as_bytes()) {
                true => Ok(()),
                false => Err(ApiError::kafka(format!("read an unexpected record from {topic}"))),
            };
        }
    }
}
