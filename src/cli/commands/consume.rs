//! `kt consume`: prints records, with short options. Unless told otherwise, it prints what a topic has, and ends.

use std::str::FromStr;

use clap::ArgGroup;
use indexmap::IndexSet;
use kt_ops::records::Range;

use super::definition::{Command, Effect, Verb};
use crate::args::names;
use crate::args::tool::Purpose;
use crate::args::values::{self, InvalidValue};
use crate::cluster::Session;
use crate::records::consuming::{ConsumingArgs, HEADING};
use crate::records::json_record::RECORD;
use crate::records::reading::RangeArgs;
pub use crate::released::console_consumer::consume::{TOOL, opt};
use crate::tools::console_consumer::client::{Client, ClientSettings};
use crate::tools::console_consumer::{Consume, Consumer, Extent, Reading, Start, Subscription};
use crate::ui::Format;
use crate::{CliError, CliResult, Ui};

pub(crate) static COMMAND: Command = Command {
    name: "consume",
    about: "Print a topic's records, with short options",
    purpose: Purpose::Records,
    shapes: &[&RECORD],
    examples: &[
        ("kt consume orders", "Print all records and exit"),
        (
            "kt consume orders -l 10 -K :",
            "Print the ten newest records with their keys",
        ),
        (
            "kt consume orders -p 1 -O 2 -n 1",
            "Print the record at offset 2 of partition 1",
        ),
        ("kt consume orders --jq .offset", "Print a field of each record"),
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("topics").required(true).multiple(true).args(["names", "topic", "include"])))]
#[command(mut_arg("isolation_level", |arg| {
    arg.help("read_committed, or read_uncommitted to see open and aborted transactions too.")
}))]
struct Args {
    /// Topics to read.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    names: Vec<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Vec<String>,
    /// Exit after this many records.
    #[arg(short = 'n', long, value_name = "N", value_parser = parse_count, allow_negative_numbers = true)]
    count: Option<u64>,
    /// Print the newest N records of all partitions together, or those of the last 10m.
    #[arg(short, long, value_name = "N|DURATION", value_parser = values::last)]
    #[arg(conflicts_with_all = ["offset", "from_time", "until_time"])]
    last: Option<usize>,
    /// Keep running and wait for new records.
    #[arg(short = 'F', long, conflicts_with = "until_time")]
    follow: bool,
    /// Where to start: an offset of the partition, start, or end, which waits for new records. -10 is --last 10.
    #[arg(
        short = 'O',
        long,
        value_name = "OFFSET",
        allow_negative_numbers = true,
        conflicts_with = "from_time"
    )]
    offset: Option<Offset>,
    /// Only records before this offset of the partition.
    #[arg(long, value_name = "OFFSET", value_parser = values::whole_number::<i64>, requires = "partition")]
    #[arg(conflicts_with_all = ["follow", "last", "group"])]
    until_offset: Option<i64>,
    /// Read only these partitions, comma-separated.
    #[arg(short, long, value_name = "N", value_delimiter = ',', value_parser = values::whole_number::<i32>, allow_negative_numbers = true)]
    partition: Vec<i32>,
    /// Only records from this time on: ISO-8601, '2h ago', or ms since 1970.
    #[arg(long, value_name = "TIME", value_parser = values::time_ms, allow_hyphen_values = true)]
    from_time: Option<i64>,
    /// Only records before this time.
    #[arg(long, value_name = "TIME", value_parser = values::time_ms, allow_hyphen_values = true)]
    until_time: Option<i64>,
    /// Join this group, resume from its committed offsets, and wait for new records.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse)]
    #[arg(conflicts_with_all = ["partition", "offset", "last", "from_time", "until_time"])]
    group: Option<String>,
    /// With --group: read up to the current end, commit, and exit.
    #[arg(long, conflicts_with = "follow")]
    stop_at_end: bool,
    #[command(flatten)]
    consuming: ConsumingArgs,
    /// Read all topics that match this regular expression.
    #[arg(long, value_name = "REGEX", conflicts_with_all = ["names", "topic", "partition"], help_heading = HEADING)]
    include: Option<String>,
    /// Start at the oldest record. That is the default, unless a group has committed offsets.
    #[arg(long, conflicts_with_all = ["offset", "last", "from_time"], help_heading = HEADING)]
    from_beginning: bool,
}

fn parse_count(text: &str) -> Result<u64, InvalidValue> {
    text.parse().map_err(|_| InvalidValue::Expected("a number from 0"))
}

/// The value of `--offset`.
#[derive(Clone, Copy, Debug)]
enum Offset {
    Start,
    End,
    At(i64),
    /// So many records before the end.
    BeforeEnd(usize),
}

impl FromStr for Offset {
    type Err = InvalidValue;

    fn from_str(text: &str) -> Result<Self, InvalidValue> {
        match (text, text.parse::<i64>()) {
            ("start" | "beginning" | "earliest" | "oldest", _) => Ok(Self::Start),
            ("end" | "latest" | "newest", _) => Ok(Self::End),
            (_, Ok(offset @ 0..)) => Ok(Self::At(offset)),
            (_, Ok(back)) => Ok(Self::BeforeEnd(
                usize::try_from(back.unsigned_abs()).unwrap_or(usize::MAX),
            )),
            (_, Err(_)) => Err(InvalidValue::Expected("a number, start or end")),
        }
    }
}

impl Verb for Args {
    type Request = (ClientSettings, Consume);

    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(self, ui: &Ui) -> CliResult<Self::Request> {
        let reading = Reading {
            partitions: self.partition.clone(),
            max_messages: self.count,
            ..self.consuming.reading(self.subscription(), self.extent()?)
        };
        let isolation_level = self.consuming.isolation_level();
        let printing = self.consuming.printing(ui, &reading.subscription, None, &[])?;

        // The properties may name a group as well. Without `--group`, its offsets must stay as they are.
        let has_group = self.group.is_some();
        let settings = ClientSettings {
            group: self.group,
            has_partition: !reading.partitions.is_empty(),
            from_beginning: self.from_beginning && has_group,
            isolation_level,
            prefers_committed_history: true,
            may_commit: has_group,
        };
        Ok((settings, Consume { reading, printing }))
    }

    async fn run(ui: &mut Ui, session: &Session, (settings, request): Self::Request) -> CliResult {
        let client = Client::open(ui, session, session.choose(ui)?, &settings)?;

        Consumer::new(ui, client, request).await?.run(ui).await
    }
}

impl Args {
    fn subscription(&self) -> Subscription {
        if let Some(pattern) = &self.include {
            return Subscription::Pattern(pattern.clone());
        }

        let topics: IndexSet<_> = self.topic.iter().chain(&self.names).cloned().collect();
        Subscription::Topics(topics.into_iter().collect())
    }

    fn extent(&self) -> CliResult<Extent> {
        if self.group.is_some() {
            // A member starts at the group's offsets, or as `auto.offset.reset` says.
            return Ok(if self.stop_at_end {
                Extent::Backlog
            } else {
                Extent::Live(Start::Earliest)
            });
        }

        match (self.offset, self.until_offset) {
            (Some(Offset::At(from)), Some(until)) if from >= until => {
                return Err(CliError::usage(
                    "--until-offset must be after --offset, and is itself left out",
                ));
            }
            (Some(Offset::End | Offset::BeforeEnd(_)), Some(_)) => {
                return Err(CliError::usage(
                    "--until-offset needs an --offset that counts from the start",
                ));
            }
            _ => {}
        }

        let range = RangeArgs {
            partition: self.partition.first().copied(),
            from_time: self.from_time,
            until_time: self.until_time,
        };
        let scope = range.scope()?;
        let from_offset = |offset| Extent::Range {
            until_offset: self.until_offset,
            range: Range {
                offset,
                times: scope.times,
                stop_at_end: !self.follow,
            },
        };
        let extent = match (self.offset, self.last) {
            (Some(Offset::BeforeEnd(count)), _) | (_, Some(count)) => Extent::Last {
                count,
                follows: self.follow,
            },
            (Some(Offset::End), _) => Extent::Last {
                count: 0,
                follows: !self.stop_at_end,
            },
            (Some(Offset::At(_)), _) if scope.partition.is_none() => {
                return Err(CliError::usage(
                    "each partition has its own offsets; choose one with --partition",
                ));
            }
            (Some(Offset::At(offset)), _) => from_offset(Some(offset)),
            (Some(Offset::Start) | None, _) => from_offset(None),
        };

        if matches!(extent, Extent::Last { .. }) && scope.times.until.is_some() {
            return Err(CliError::usage("--offset cannot be used with --until-time"));
        }
        Ok(extent)
    }
}
