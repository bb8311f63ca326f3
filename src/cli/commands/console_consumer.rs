//! `kt console-consumer`: prints records with the options and defaults of Kafka's console consumer.

use std::str::FromStr;

use clap::ArgGroup;
use kt_lines::format;
use kt_ops::records::Range;

use super::definition::{Command, Effect, Verb};
use crate::args::names;
use crate::args::tool::Purpose;
use crate::args::values::{self, InvalidValue};
use crate::cluster::Session;
use crate::records::consuming::{ConsumingArgs, HEADING};
use crate::records::json_record::RECORD;
use crate::records::old_names::{OldClientOptions, warn_deprecated};
use crate::records::reading::RangeArgs;
use crate::tools::console_consumer::client::{Client, ClientSettings};
use crate::tools::console_consumer::{Consume, Consumer, Extent, Reading, Start, Subscription};
use crate::ui::Format;
use crate::ui::table::Shape;
use crate::{CliResult, Ui};

pub(crate) static COMMAND: Command = Command {
    name: "console-consumer",
    about: "Read records\n\n\
            Like Kafka's script, it joins a group, starts at the end and waits for new records. Without --group, --last, \
            --stop-at-end, --from-time and --until-time read the partitions directly.",
    purpose: Purpose::Records,
    shapes: SHAPES,
    examples: &[
        ("kt console-consumer orders --last 10", "Read the ten newest records"),
        (
            "kt console-consumer orders --from-time '1h ago' --stop-at-end",
            "Read the records of the last hour",
        ),
        (
            "kt console-consumer orders --from-beginning --stop-at-end -o jsonl",
            "Save records as JSON lines",
        ),
        (
            r"kt console-consumer orders --last 10 -f '%p %o %k %s\n'",
            "Print partition, offset, key and value",
        ),
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

pub(super) const SHAPES: &[&Shape] = &[&RECORD];

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("topics").required(true).args(["name", "topic", "include"])))]
#[command(mut_arg("isolation_level", |arg| {
    arg.help("read_uncommitted, or read_committed to hide open and aborted transactions.")
}))]
#[command(mut_arg("until_time", |arg| arg.help("Print only records before this time. Implies --stop-at-end.")))]
pub(super) struct Args {
    /// Topic to read.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Option<String>,
    /// Without a committed offset, start at the earliest record instead of the end.
    #[arg(long, conflicts_with = "offset")]
    from_beginning: bool,
    /// Consumer group to join.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse)]
    #[arg(conflicts_with_all = ["partition", "last", "from_time", "until_time"])]
    group: Option<String>,
    /// Exit after this many records.
    #[arg(long, value_name = "N", value_parser = parse_max_messages, allow_negative_numbers = true)]
    max_messages: Option<i64>,
    /// Print the newest N records of all partitions together, or those of the last 10m, and stop.
    #[arg(long, value_name = "N|DURATION", value_parser = values::last)]
    #[arg(conflicts_with_all = ["from_beginning", "offset", "from_time", "until_time"])]
    last: Option<usize>,
    /// After --last, continue with new records.
    #[arg(long, conflicts_with_all = ["stop_at_end", "until_time"])]
    follow: bool,
    /// Stop at the end offsets that the partitions had at the start.
    #[arg(long)]
    stop_at_end: bool,
    #[command(flatten)]
    range: RangeArgs,
    /// Where in the partition to start: a number, earliest or latest (the default).
    #[arg(long, value_name = "OFFSET", requires = "partition", allow_negative_numbers = true)]
    #[arg(conflicts_with_all = ["group", "include"])]
    offset: Option<Offset>,
    #[command(flatten)]
    consuming: ConsumingArgs,
    /// Read all topics that match this regular expression.
    #[arg(long, value_name = "REGEX", conflicts_with = "partition", help_heading = HEADING)]
    include: Option<String>,
    /// Also print the consumer's lifecycle events.
    #[arg(long, help_heading = HEADING)]
    enable_systest_events: bool,
    /// The deprecated name of --command-config.
    #[arg(
        long = "consumer.config",
        value_name = "FILE",
        hide = true,
        conflicts_with = "command_config"
    )]
    consumer_config: Option<String>,
    /// The deprecated name of --command-property.
    #[arg(long, value_name = "KEY=VALUE", hide = true, conflicts_with = "command_property")]
    consumer_property: Vec<String>,
    /// The deprecated name of --formatter-property.
    #[arg(long, value_name = "KEY=VALUE", hide = true)]
    property: Vec<String>,
}

/// The value of `--offset`.
#[derive(Clone, Copy, Debug)]
struct Offset(Start);

impl FromStr for Offset {
    type Err = InvalidValue;

    fn from_str(text: &str) -> Result<Self, InvalidValue> {
        Start::parse(text)
            .map(Self)
            .ok_or(InvalidValue::Expected("earliest, latest or a number from 0"))
    }
}

/// As in Kafka, a negative number means no limit.
fn parse_max_messages(text: &str) -> Result<i64, InvalidValue> {
    text.parse().map_err(|_| InvalidValue::Expected("a whole number"))
}

pub(super) struct Request {
    old_options: OldClientOptions,
    settings: ClientSettings,
    consume: Consume,
}

impl Verb for Args {
    type Request = Request;

    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        self.request_with(ui, None)
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let choice = request.old_options.choose_cluster(ui, session)?;
        let client = Client::open(ui, session, choice, &request.settings)?;

        Consumer::new(ui, client, request.consume).await?.run(ui).await
    }
}

impl Args {
    /// `confluent` is the format of the formatter, if the command is one of Confluent's.
    pub(super) fn request_with(self, ui: &Ui, confluent: Option<format::Format>) -> CliResult<Request> {
        if self.consumer_config.is_some() {
            warn_deprecated(ui, "consumer.config", "command-config")?;
        }
        if !self.consumer_property.is_empty() {
            warn_deprecated(ui, "consumer-property", "command-property")?;
        }
        // All of Confluent's documentation uses `--property`.
        if !self.property.is_empty() && confluent.is_none() {
            warn_deprecated(ui, "property", "formatter-property")?;
        }

        let extent = self.extent()?;
        let subscription = match self.name.or(self.topic) {
            Some(topic) => Subscription::Topics(vec![topic]),
            None => Subscription::Pattern(self.include.unwrap_or_default()),
        };

        let reading = Reading {
            partitions: Vec::from_iter(self.range.partition),
            max_messages: self.max_messages.and_then(|max| u64::try_from(max).ok()),
            reports_total: true,
            prints_systest_events: self.enable_systest_events,
            ..self.consuming.reading(subscription, extent)
        };
        let isolation_level = self.consuming.isolation_level();
        let printing = self
            .consuming
            .printing(ui, &reading.subscription, confluent, &self.property)?;

        Ok(Request {
            old_options: OldClientOptions {
                config_file: self.consumer_config,
                properties: self.consumer_property,
            },
            settings: ClientSettings {
                group: self.group,
                has_partition: !reading.partitions.is_empty(),
                from_beginning: self.from_beginning,
                isolation_level,
                prefers_committed_history: false,
                may_commit: !extent.is_range(),
            },
            consume: Consume { reading, printing },
        })
    }

    fn extent(&self) -> CliResult<Extent> {
        if self.group.is_some() && self.stop_at_end {
            return Ok(Extent::Backlog);
        }
        if let Some(count) = self.last {
            return Ok(Extent::Last {
                count,
                follows: self.follow,
            });
        }

        let times = self.range.scope()?.times;
        let start = match self.offset {
            Some(Offset(start)) => start,
            None if self.from_beginning => Start::Earliest,
            None => Start::Latest,
        };
        let stop_at_end = self.stop_at_end || times.until.is_some();
        if !stop_at_end && times.from.is_none() {
            return Ok(Extent::Live(start));
        }

        // Starting at the end would print nothing, so a range without an offset begins at the oldest record.
        let range = Range {
            offset: start.offset(),
            times,
            stop_at_end,
        };
        Ok(Extent::Range {
            range,
            until_offset: None,
        })
    }
}
