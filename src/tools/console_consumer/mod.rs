//! Prints the records of topics, for `kt consume`, `kt console-consumer` and `kafka-console-consumer.sh`.
//!
//! A front opens a [`Client`], and describes in a [`Consume`] what to read and how to print it.

pub(crate) mod args;
mod backlog;
pub(crate) mod client;
pub(crate) mod command;
pub mod consume;
pub mod coordinator;
pub(crate) mod deprecated_options;
mod drafts;
pub mod formatter;
pub mod json_record;
mod json_text;
mod key;
mod layout;
mod new_topics;
mod no_records;
pub(crate) mod position;
pub(crate) mod printer;
mod read;
mod safe_text;
pub mod script;
mod source;
mod template;
mod terminal;
mod unread;

use std::io::ErrorKind;
use std::time::Duration;

use kt_client::consumer::Policy;
use kt_frame::records::reading;
use kt_frame::ui::count;
use kt_frame::{CliError, CliResult, Ui};
use kt_records::Range;

use self::client::Client;
use self::key::Key;
use self::new_topics::await_topics;
use self::printer::{Printer, Printing};
use self::read::{End, Outcome, Session, unknown_error};
use self::source::Source;

/// A request to print records.
#[derive(Debug)]
pub(crate) struct Consume {
    pub reading: Reading,
    pub printing: Printing,
}

/// Which records are read, and what ends the run.
#[derive(Debug)]
pub(crate) struct Reading {
    pub subscription: Subscription,
    /// Empty means all.
    pub partitions: Vec<i32>,
    pub extent: Extent,
    /// A range starts no earlier than the committed offsets of this group.
    pub from_group: Option<String>,
    /// Only the records of this key are printed.
    pub key: Option<Key>,
    /// Whether [`Extent::Last`] counts the records of each partition.
    pub counts_last_per_partition: bool,
    pub max_messages: Option<u64>,
    /// How long to wait for the next record.
    pub timeout: Option<Duration>,
    /// Whether the run goes on after a record that cannot be decoded.
    pub skips_undecodable: bool,
    /// Whether the number of records is printed at the end.
    pub reports_total: bool,
    /// Whether the end is announced on stdout, for Kafka's system tests.
    pub prints_systest_events: bool,
    pub behavior: Behavior,
}

#[derive(Debug)]
pub(crate) enum Subscription {
    Topics(Vec<String>),
    /// A regular expression in Java's dialect.
    Pattern(String),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Extent {
    /// As Kafka's consumer reads: in a group, or the named partitions from this start. It never ends by itself.
    Live(Start),
    /// Without a group. The command fails unless it has read every record of the range.
    Range { range: Range, until_offset: Option<i64> },
    /// The current value of each key of a range that has an end.
    Latest { range: Range, until_offset: Option<i64> },
    /// In a group, up to the ends that the partitions have now.
    Backlog,
    /// The newest records within these times, of all partitions together, without a group.
    Last {
        count: usize,
        times: kt_records::Times,
        follows: bool,
    },
}

/// Where to start in the partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    Earliest,
    Latest,
    Offset(i64),
}

/// The ways in which Kafka's script and `kt` read differently.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Behavior {
    /// Whether a missing topic or partition is an error. Kafka's consumer has the topic created, or waits for it.
    requires_topic: bool,
    /// Where to start in a partition that appears during the run.
    policy: Policy,
    /// Whether a record that could not be printed stays uncommitted, and a failed commit fails the command.
    commits_exactly: bool,
    /// Whether a closed stdout ends the command without a message.
    is_quiet_at_closed_pipe: bool,
    /// Whether the timeout starts only when the group has assigned partitions.
    awaits_assignment: bool,
    /// Whether the timeout is a success only if the leaders confirm that all records have been read.
    proves_end: bool,
}

impl Behavior {
    pub const KAFKA: Self = Self {
        requires_topic: false,
        policy: Policy::AsKafka,
        commits_exactly: false,
        is_quiet_at_closed_pipe: false,
        awaits_assignment: false,
        proves_end: false,
    };

    pub const KT: Self = Self {
        requires_topic: true,
        policy: Policy::SkipNothing,
        commits_exactly: true,
        is_quiet_at_closed_pipe: true,
        awaits_assignment: true,
        proves_end: true,
    };
}

impl Extent {
    /// Whether each record has to be read for the command to succeed. Otherwise `auto.offset.reset` decides.
    pub fn is_range(self) -> bool {
        !matches!(self, Self::Live(_) | Self::Backlog)
    }

    fn has_end(self) -> bool {
        match self {
            Self::Live(_) => false,
            Self::Range { range, .. } => range.stop_at_end,
            Self::Last { follows, .. } => !follows,
            Self::Latest { .. } | Self::Backlog => true,
        }
    }
}

impl Start {
    /// Reads `earliest`, `latest` or an offset.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        match text.to_ascii_lowercase().as_str() {
            "earliest" => Some(Self::Earliest),
            "latest" => Some(Self::Latest),
            number => number.parse().ok().filter(|offset| *offset >= 0).map(Self::Offset),
        }
    }

    pub(crate) fn offset(self) -> Option<i64> {
        match self {
            Self::Offset(offset) => Some(offset),
            Self::Earliest | Self::Latest => None,
        }
    }
}

/// A request that has passed its checks, and has not read anything yet.
pub(crate) struct Consumer {
    source: Source,
    printer: Printer,
}

impl Consumer {
    pub async fn new(ui: &mut Ui, mut client: Client, request: Consume) -> CliResult<Self> {
        let Consume { mut reading, printing } = request;

        let decoded_key = match &mut reading.key {
            Some(key) => key.read_as(&printing)?,
            None => None,
        };
        let mut printer = Printer::new(ui, printing, &client.props)?;
        printer.selection.decoders.extend(decoded_key);

        if let Some(group) = client.typed.get("group.id")
            && reading.extent.is_range()
        {
            ui.warn(&format!(
                "warning: group.id={group} has no effect, because this reads without a group; --group reads in one"
            ))?;
        }

        if reading.behavior.requires_topic {
            let creation = client.props.get("allow.auto.create.topics");
            if creation.is_some_and(|value| value.eq_ignore_ascii_case("true")) {
                ui.warn("warning: allow.auto.create.topics=true has no effect; this command creates no topic")?;
            }
            client.props.set("allow.auto.create.topics", "false");

            await_topics(&mut client, &mut reading).await?;
            if let Subscription::Topics(topics) = &reading.subscription {
                for topic in topics {
                    reading::ensure_exists(&client.props, topic, reading.partitions.iter().max().copied()).await?;
                }
            }
        }

        let source = Source {
            leader_timeouts: reading::leader_timeouts(ui, &client.props)?,
            client,
            reading,
        };
        Ok(Self { source, printer })
    }

    pub async fn run(mut self, ui: &mut Ui) -> CliResult {
        ui.stop_at_closed_pipe();

        let outcome = Session::new(ui, &mut self.printer, &self.source).run().await;

        self.conclude(ui, outcome)
    }

    /// Ends as Kafka's consumer does after an exception that comes before its first record.
    pub fn fail(self, ui: &mut Ui, class: &str, message: &str) -> CliResult {
        let outcome = Outcome {
            end: End::Fatal(unknown_error(ui, message, class)?),
            records: 0,
            incomplete_partitions: 0,
            lacks_only_deleted: false,
            has_explained_emptiness: false,
        };

        self.conclude(ui, outcome)
    }

    fn conclude(mut self, ui: &mut Ui, outcome: Outcome) -> CliResult {
        let reading = &self.source.reading;
        let finished = self.printer.finish(ui);

        let is_pipe_closed = matches!(&outcome.end, End::Fatal(CliError::Io(e)) if e.kind() == ErrorKind::BrokenPipe);
        if !is_pipe_closed {
            finished?;
            ui.flush()?;
        } else if reading.behavior.is_quiet_at_closed_pipe {
            return Ok(());
        } else {
            writeln!(ui.err(), "Unable to write to standard out, closing consumer.")?;
        }

        if reading.reports_total {
            writeln!(ui.err(), "Processed a total of {} messages", outcome.records)?;
        }
        let is_empty = outcome.records == 0 && matches!(outcome.end, End::Done | End::TimedOut);
        if is_empty && !outcome.has_explained_emptiness && ui.out_is_for_people() {
            ui.note(no_records::at_end(reading, &self.source.client))?;
        }
        if reading.prints_systest_events && !is_pipe_closed {
            ui.print_notice("shutdown_complete")?;
        }

        let limit = match outcome.end {
            End::TimedOut if reading.extent.has_end() => "--timeout-ms",
            _ => "--wait",
        };
        match outcome.end {
            End::Done | End::TimedOut if outcome.incomplete_partitions > 0 && outcome.lacks_only_deleted => {
                Err(CliError::failed(format!(
                    "{} could not be read completely, because records have been deleted",
                    count(outcome.incomplete_partitions, "partition")
                )))
            }
            End::Done | End::TimedOut if outcome.incomplete_partitions > 0 => Err(CliError::failed(format!(
                "{} could not be read completely; if a broker is down or slow, see '{}', or wait longer with {limit}",
                count(outcome.incomplete_partitions, "partition"),
                ui.suggestion("status")
            ))),
            End::Done => Ok(()),
            End::TimedOut if reading.max_messages.is_none() => Ok(()),
            End::TimedOut | End::Failed => Err(CliError::reported_with_exit_zero()),
            End::Fatal(e) => Err(e),
        }
    }
}
