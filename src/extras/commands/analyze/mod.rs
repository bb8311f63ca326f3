//! `kt analyze`: what a topic holds, or which topics nobody uses.

mod print;

use std::time::Duration;

use kt_frame::args::kind::OptionKind;
use kt_frame::args::tool::Purpose;
use kt_frame::args::{names, values};
use kt_frame::cluster::{Access, Choice, Session, connect_deadline};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::records::formats::FormatArgs;
use kt_frame::records::reading::{self, Clients, RangeArgs, Scope};
use kt_frame::ui::edits;
use kt_frame::ui::progress::Work;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::Formats;
use kt_pipeline::Pass;
use kt_pipeline::analyze::{self, unused};
use serde_json::json;

use crate::errors::failed;
use crate::pass;

pub(crate) static COMMAND: Command = Command {
    name: "analyze",
    about: "Find skew, hot keys and waste in a topic, or unused topics",
    purpose: Purpose::Topics,
    aliases: &["analyse"],
    shapes: &[&ANALYSIS, &UNUSED],
    examples: &[
        ("kt analyze orders", "Analyze a topic and recommend changes"),
        (
            "kt analyze orders --from-time '1h ago' --jq '.[].skew'",
            "Print the skew of the last hour",
        ),
        (
            "kt analyze --idle 30d",
            "List the topics that nobody has written or read for 30 days",
        ),
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    /// Topic to read. Without one, this lists the topics that nobody writes or reads.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse, conflicts_with = "name")]
    topic: Option<String>,
    /// Read only about N of the newest records, evenly from all partitions, or those of the last 10m.
    #[arg(short, long, value_name = "N|DURATION", value_parser = values::last)]
    last: Option<values::Last>,
    #[command(flatten)]
    range: RangeArgs,
    /// Without a topic: how long a topic must have been idle.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, default_value = "7d", value_parser = values::duration)]
    #[arg(conflicts_with_all = ["name", "topic"])]
    idle: Duration,
    #[command(flatten)]
    formats: FormatArgs,
}

enum Request {
    Topic(Box<OfTopic>),
    Unused { idle: Duration },
}

struct OfTopic {
    topic: String,
    scope: Scope,
    /// About how many of the newest records are read.
    last: Option<usize>,
    formats: Formats,
}

static ANALYSIS: Shape = Shape {
    action: "--topic",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("records", "committed records that were read"),
        table::number("bytes", "size of their keys, values and headers"),
        table::number("stored_bytes", "size of their batches, on one replica"),
        table::number("first_timestamp", "the oldest, in ms since 1970"),
        table::number("last_timestamp", "the newest"),
        table::list("partitions", "objects with partition, records, bytes and is_complete"),
        table::number(
            "skew",
            "bytes of the largest partition divided by the mean, null if one is not complete",
        ),
        table::object("key_bytes", "min, p50, p90, p99 and max; above 2,047 within 0.1 %"),
        table::object("value_bytes", "likewise"),
        table::object("batch_bytes", "likewise"),
        table::object("batch_records", "likewise"),
        table::number("distinct_keys", "number of different keys"),
        table::list("hottest_keys", "objects with key and records"),
        table::number("records_without_key", "records whose key is null"),
        table::number("tombstones", "records whose value is null"),
        table::number(
            "misplaced_records",
            "records in another partition than Java's partitioner would choose",
        ),
        table::number(
            "compaction_saves_bytes",
            "how much of bytes is tombstones, or has a later record with its key",
        ),
        table::list(
            "codecs",
            "objects with codec, the batches that have it, and stored_bytes if all had it",
        ),
        table::list("schemas", "objects with part, id, version and records"),
        table::number(
            "undecodable_records",
            "records that do not decode, null if the schemas are unavailable",
        ),
        table::list("undecodable_examples", "objects with partition, offset and reason"),
        table::list("estimated", "the names of the fields that are estimates"),
        table::list("gaps", "what could not be read"),
        table::list("notes", "what else was skipped"),
        table::list("advice", "what to do, in a few sentences each"),
    ],
};

static UNUSED: Shape = Shape {
    action: "without a topic",
    columns: &[
        table::text("topic", "name of the topic"),
        table::text("state", "unused, not written, not read, or unknown"),
        table::boolean("is_written", "whether it has a record within --idle, null if not known").headed("WRITTEN"),
        table::boolean(
            "is_read",
            "whether a group has a member on it or has committed such a record, null if not known",
        )
        .headed("READ"),
        table::number("records", "how many offsets its logs span"),
        table::number("disk_bytes", "size of all replicas, null unless each is known"),
        table::number("replicas", "number of the replicas of all partitions"),
        table::list("groups", "the groups that have offsets in it").below_if_narrow(),
    ],
};

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let formats = self.formats.read()?;

        if let Some(topic) = self.name.or(self.topic) {
            let from_time = values::Last::start_ms(self.last, self.range.from_time)?;

            return Ok(Request::Topic(Box::new(OfTopic {
                topic,
                scope: RangeArgs {
                    from_time,
                    ..self.range
                }
                .scope()?,
                last: self.last.and_then(values::Last::records),
                formats,
            })));
        }

        let of_a_topic = [
            ("--partition", self.range.partition.is_some()),
            ("--from-time", self.range.from_time.is_some()),
            ("--until-time", self.range.until_time.is_some()),
            ("--last", self.last.is_some()),
        ];
        if let Some((option, _)) = of_a_topic.iter().find(|(_, is_given)| *is_given) {
            return Err(CliError::usage(format!("{option} needs a topic")));
        }
        if formats != Formats::default() {
            ui.warn("warning: the options for schemas have no effect without a topic")?;
        }
        Ok(Request::Unused { idle: self.idle })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let choice = session.choose(ui)?;

        match request {
            Request::Topic(request) => analyze_topic(ui, session, choice, &request).await,
            Request::Unused { idle } => list_unused(ui, session, choice, idle).await,
        }
    }
}

async fn analyze_topic(ui: &mut Ui, session: &Session, choice: Choice, request: &OfTopic) -> CliResult {
    let selection = reading::selection(ui, &request.formats, choice.props())?;
    let clients = Clients::open(ui, session, choice, Access::Read).await?;
    let source = pass::source(ui, &clients, &request.topic, request.scope).await?;

    let mut pass = Pass::over(&source).await.map_err(failed)?;
    let is_cut = request.last.is_some_and(|last| pass.keep_newest(last as u64));

    let bar = ui.progress(Work::Described(0));
    let mut found = analyze::topic(&source, pass, &selection, &pass::shown_in(&bar))
        .await
        .map_err(failed)?;
    drop(bar);

    if is_cut {
        found.notes.push("older records were skipped".to_owned());
    }
    #[cfg(feature = "schemas")]
    if let Some(registry) = kt_frame::records::formats::setup(&request.formats, &source.props).known_registry()? {
        found.name_versions(&registry);
    }

    if ui.wants_data() {
        Sheet::of(&ANALYSIS, [json!(found)]).print(ui)?;
    } else {
        found.notes.iter().try_for_each(|note| ui.print_err(note))?;
        ui.paged(|ui| print::analysis(ui, &found))?;
    }
    edits::fail_with(found.gaps, "the figures lack these records")
}

async fn list_unused(ui: &mut Ui, session: &Session, choice: Choice, idle: Duration) -> CliResult {
    let Clients { admin, props } = Clients::open(ui, session, choice, Access::Read).await?;
    let admin = admin.with_timeout(connect_deadline::limit(&ui.common, &props)?);
    let survey = ui
        .waiting("asking the brokers", unused::survey(&admin, idle))
        .await
        .map_err(failed)?;

    Sheet::of(&UNUSED, survey.topics.iter().map(|topic| json!(topic))).print(ui)?;
    ui.print_err(&survey.summary())?;
    survey.notes.iter().try_for_each(|note| ui.print_err(note))?;
    edits::fail_with(survey.gaps, "so the list may be incomplete")
}
