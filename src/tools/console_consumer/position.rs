//! The options of `kt consume` and `kt console-consumer` that say where reading starts and where it stops.
//!
//! Both commands take the same options. They differ in what happens without them: see [`Defaults`].

use std::str::FromStr;

use indexmap::IndexSet;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::names;
use kt_frame::args::values::{self, InvalidValue, Last};
use kt_frame::records::reading::times;
use kt_frame::{CliError, CliResult};
use kt_records::{Range, Times};

use super::{Extent, Start};

/// What a command reads if no option says otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Defaults {
    /// As Kafka's script: it starts at the end, and waits for new records.
    NewRecords,
    /// It starts at the oldest record, and stops at the end.
    ExistingRecords,
}

impl Defaults {
    fn start(self) -> Start {
        match self {
            Self::NewRecords => Start::Latest,
            Self::ExistingRecords => Start::Earliest,
        }
    }
}

#[derive(Debug, clap::Args)]
pub(crate) struct PositionArgs {
    /// Without a committed offset, start at the oldest record.
    #[arg(long, conflicts_with_all = ["offset", "last"])]
    pub from_beginning: bool,
    /// Join this group, resume from its committed offsets, and wait for new records.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse)]
    #[arg(conflicts_with_all = ["partition", "offset", "last", "from_time", "until_time"])]
    pub group: Option<String>,
    /// Start at this group's committed offsets, without joining it or committing.
    #[arg(long, value_name = "GROUP", value_parser = names::parse)]
    #[arg(conflicts_with_all = ["group", "offset", "from_beginning"])]
    pub from_group: Option<String>,
    /// Print the current value of each key, sorted by key, and exit. Deleted keys are left out.
    #[arg(long, conflicts_with_all = ["group", "follow"])]
    latest: bool,
    /// Exit after this many records.
    #[arg(short = 'n', long, value_name = "N", value_parser = parse_count, allow_negative_numbers = true)]
    count: Option<i64>,
    /// Print the newest N records of all partitions together, or those of the last 10m.
    #[arg(short, long, value_name = "N|DURATION", value_parser = values::last)]
    #[arg(conflicts_with = "offset")]
    last: Option<Last>,
    /// With --last N, print the newest N records of each partition.
    #[arg(long)]
    pub per_partition: bool,
    /// Keep running and wait for new records.
    #[arg(short = 'F', long, conflicts_with = "until_time")]
    follow: bool,
    /// Exit at the end (EOF): the offsets that the partitions had at the start.
    #[arg(long, conflicts_with = "follow")]
    stop_at_end: bool,
    /// Read only these partitions, comma-separated.
    #[arg(short, long, value_name = "N", value_delimiter = ',', allow_negative_numbers = true)]
    #[arg(value_parser = values::whole_number::<i32>)]
    partition: Vec<i32>,
    /// Where to start: an offset of the partition, start, or end, which waits for new records. -10 is --last 10.
    #[arg(short = 'O', long, value_name = "OFFSET", allow_negative_numbers = true)]
    offset: Option<Offset>,
    /// Only records before this offset of the partition.
    #[arg(long, value_name = "OFFSET", value_parser = values::whole_number::<i64>, requires = "partition")]
    #[arg(conflicts_with_all = ["follow", "last", "group"])]
    until_offset: Option<i64>,
    /// Only records from this time on: ISO-8601, '2h ago', or ms since 1970.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, value_parser = values::time_ms, allow_hyphen_values = true)]
    from_time: Option<i64>,
    /// Only records before this time. Implies --stop-at-end.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, value_parser = values::time_ms, allow_hyphen_values = true)]
    until_time: Option<i64>,
}

fn parse_count(text: &str) -> Result<i64, InvalidValue> {
    let count: u64 = text.parse().map_err(|_| InvalidValue::Expected("a number from 0"))?;

    Ok(i64::try_from(count).unwrap_or(i64::MAX))
}

/// The value of `--offset`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Offset {
    From(Start),
    /// So many records before the end.
    BeforeEnd(usize),
}

impl FromStr for Offset {
    type Err = InvalidValue;

    fn from_str(text: &str) -> Result<Self, InvalidValue> {
        match (text.to_ascii_lowercase().as_str(), text.parse::<i64>()) {
            ("start" | "beginning" | "earliest" | "oldest", _) => Ok(Self::From(Start::Earliest)),
            ("end" | "latest" | "newest", _) => Ok(Self::From(Start::Latest)),
            (_, Ok(offset @ 0..)) => Ok(Self::From(Start::Offset(offset))),
            (_, Ok(negative)) => Ok(Self::BeforeEnd(
                usize::try_from(negative.unsigned_abs()).unwrap_or(usize::MAX),
            )),
            (_, Err(_)) => Err(InvalidValue::Expected("a number, start or end")),
        }
    }
}

impl PositionArgs {
    /// Each partition once. Empty means all.
    pub fn partitions(&self) -> Vec<i32> {
        let distinct: IndexSet<i32> = self.partition.iter().copied().collect();

        distinct.into_iter().collect()
    }

    /// As in Kafka, a negative number means no limit.
    pub fn max_messages(&self) -> Option<u64> {
        self.count.and_then(|count| u64::try_from(count).ok())
    }

    pub fn extent(&self, defaults: Defaults) -> CliResult<Extent> {
        let times = times(Last::start_ms(self.last, self.from_time)?, self.until_time)?;
        let newest = self.last.and_then(Last::records);

        if self.per_partition && newest.is_none() && !matches!(self.offset, Some(Offset::BeforeEnd(_))) {
            return Err(CliError::usage("--per-partition needs --last with a number of records"));
        }

        if self.latest {
            return self.current_values(times);
        }

        let start = match self.offset {
            Some(Offset::From(start)) => start,
            Some(Offset::BeforeEnd(count)) => return self.newest_by_offset(count, times, self.follow),
            None if self.from_beginning => Start::Earliest,
            None => defaults.start(),
        };

        if let Some(count) = newest {
            return Ok(Extent::Last {
                count,
                times,
                follows: self.follow,
            });
        }

        let has_start = times.from.is_some() || self.from_group.is_some();
        match (&self.group, defaults) {
            (Some(_), _) if self.stop_at_end => Ok(Extent::Backlog),
            // A member starts at the group's offsets, or as `auto.offset.reset` says.
            (Some(_), _) => Ok(Extent::Live(start)),
            (None, Defaults::NewRecords) if !self.has_end() && !has_start => Ok(Extent::Live(start)),
            (None, Defaults::NewRecords) if self.offset == Some(Offset::From(Start::Latest)) && self.has_end() => {
                self.newest_by_offset(0, times, false)
            }
            // Starting at the end would print nothing, so a range without an offset begins at the oldest record.
            (None, Defaults::NewRecords) => self.range(start.offset(), times, self.has_end()),
            (None, Defaults::ExistingRecords) if start == Start::Latest => {
                self.newest_by_offset(0, times, !self.stop_at_end)
            }
            (None, Defaults::ExistingRecords) => self.range(start.offset(), times, !self.follow),
        }
    }

    fn has_end(&self) -> bool {
        let ends_now = self.last.is_some() && !self.follow;

        ends_now || self.stop_at_end || self.until_time.is_some() || self.until_offset.is_some()
    }

    /// The extent of `--latest`.
    fn current_values(&self, times: Times) -> CliResult<Extent> {
        const FROM_THE_END: &str = "--latest prints the current value of each key, so it cannot count records from \
                                    the end; limit it with -n, or with a duration as in --last 10m";

        let offset = match self.offset {
            _ if self.last.and_then(Last::records).is_some() => return Err(CliError::usage(FROM_THE_END)),
            Some(Offset::BeforeEnd(_) | Offset::From(Start::Latest)) => return Err(CliError::usage(FROM_THE_END)),
            Some(Offset::From(start)) => start.offset(),
            None => None,
        };
        self.check_offsets(offset)?;

        Ok(Extent::Latest {
            range: Range {
                offset,
                times,
                stop_at_end: true,
            },
            until_offset: self.until_offset,
        })
    }

    /// The extent for an `--offset` that counts back from the end.
    fn newest_by_offset(&self, count: usize, times: Times, follows: bool) -> CliResult<Extent> {
        if self.until_offset.is_some() {
            return Err(CliError::usage(
                "--until-offset needs an --offset that counts from the start",
            ));
        }
        if self.until_time.is_some() {
            return Err(CliError::usage("--offset cannot be used with --until-time"));
        }

        Ok(Extent::Last { count, times, follows })
    }

    fn check_offsets(&self, offset: Option<i64>) -> CliResult {
        if offset.is_some() && self.partition.is_empty() {
            return Err(CliError::usage(
                "each partition has its own offsets; choose one with --partition",
            ));
        }
        if let (Some(from), Some(until)) = (offset, self.until_offset)
            && from >= until
        {
            return Err(CliError::usage(
                "--until-offset must be after --offset, and is itself left out",
            ));
        }
        Ok(())
    }

    /// Without an `offset`, the range starts at the oldest record.
    fn range(&self, offset: Option<i64>, times: Times, stop_at_end: bool) -> CliResult<Extent> {
        self.check_offsets(offset)?;

        Ok(Extent::Range {
            range: Range {
                offset,
                times,
                stop_at_end,
            },
            until_offset: self.until_offset,
        })
    }
}
