//! The options of `kt expect`.

use std::path::Path;
use std::time::Duration;

use kt_frame::args::kind::OptionKind;
use kt_frame::args::{names, values};
use kt_frame::records::formats::FormatArgs;
use kt_frame::records::reading::{FilterArgs, RangeArgs};
use kt_frame::{CliError, CliResult};
use kt_pipeline::expect::{Amount, Expectation, Expected, Timing, Where};

use super::{Request, Task};

const DEFAULT_WITHIN: Duration = Duration::from_secs(10);
const COMPARING: &str = "Comparing with a file";

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Topics to check. They may be created while this waits.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    names: Vec<String>,
    /// A topic, as an option. Repeatable.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Vec<String>,
    #[command(flatten)]
    filters: FilterArgs,
    /// Expect exactly this many records.
    #[arg(short = 'n', long, value_name = "N", value_parser = values::whole_number::<usize>, allow_negative_numbers = true)]
    count: Option<usize>,
    /// Expect this many records or more. The default is one.
    #[arg(long, value_name = "N", value_parser = values::whole_number::<usize>, allow_negative_numbers = true)]
    #[arg(conflicts_with = "count")]
    at_least: Option<usize>,
    /// Expect no record.
    #[arg(long, conflicts_with_all = ["count", "at_least", "like", "ignore", "any_order", "strict", "update"])]
    none: bool,
    /// Expect that every record fits its schema.
    #[arg(long)]
    valid: bool,
    /// Expect that every record has a unique key.
    #[arg(long)]
    unique_keys: bool,
    /// Expect that this group commits up to the end of its topics. Records are evaluated after that.
    #[arg(long, value_name = "GROUP", value_parser = names::parse)]
    caught_up: Vec<String>,
    /// How long to wait for what is missing, 10s by default. With '-- COMMAND', from its end.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = values::duration)]
    within: Option<Duration>,
    /// Once the expectation is met, keep watching this long for a record that violates it.
    #[arg(long = "for", value_name = "DURATION", add = OptionKind::Duration, value_parser = values::duration)]
    hold: Option<Duration>,
    /// Also write the result as JUnit's XML.
    #[arg(long, value_name = "FILE", add = OptionKind::Output)]
    pub junit: Option<String>,
    #[command(flatten)]
    range: RangeArgs,
    /// Expect exactly the records of this file of JSON lines. Only the fields that it has count.
    #[arg(long, value_name = "FILE", help_heading = COMPARING)]
    like: Option<String>,
    /// Ignore a field: value.created_at, header.trace, key. Repeatable.
    #[arg(long, value_name = "FIELD", requires = "like", help_heading = COMPARING)]
    ignore: Vec<String>,
    /// The records of one key need not be in the file's order.
    #[arg(long, requires = "like", help_heading = COMPARING)]
    any_order: bool,
    /// Reject a record that has more fields than its line.
    #[arg(long, requires = "like", help_heading = COMPARING)]
    strict: bool,
    /// Write the file instead of comparing. --count or --for decides when all records have arrived.
    #[arg(long, requires = "like", help_heading = COMPARING)]
    update: bool,
    #[command(flatten)]
    formats: FormatArgs,
    /// A command to run. Only the records that arrive after its start count.
    #[arg(last = true, value_name = "COMMAND")]
    pub command: Vec<String>,
}

impl Args {
    pub fn topics(&self) -> Vec<String> {
        let mut topics = [&self.names[..], &self.topic[..]].concat();
        topics.sort();
        topics.dedup();

        topics
    }

    /// `is_trial` tells that `kt batch` only checks the line.
    pub fn into_request(self) -> CliResult<Request> {
        let topics = self.topics();
        let scope = self.range.scope()?;
        let filters = self.filters.parse()?;
        let expectation = self.expectation(topics.len(), !filters.is_empty())?;

        let task = Task {
            place: Where {
                topics,
                partition: scope.partition,
                times: scope.times,
                are_new: !self.command.is_empty(),
            },
            groups: self.caught_up,
            timing: Timing {
                within: self.within.unwrap_or(DEFAULT_WITHIN),
                hold: self.hold.unwrap_or_default(),
            },
            command: self.command,
        };
        Ok(Request {
            task,
            expectation,
            formats: self.formats.read()?,
            filters,
            compared_file: self.like.clone().filter(|_| !self.update),
            updated_file: self.like.filter(|_| self.update),
            junit_file: self.junit,
        })
    }

    fn expectation(&self, topic_count: usize, has_filters: bool) -> CliResult<Expectation> {
        let compares_with_file = self.like.is_some() && !self.update;

        // With only `--caught-up`, no record has to arrive.
        let is_about_records =
            self.caught_up.is_empty() || has_filters || self.valid || self.unique_keys || self.update;
        let amount = match (self.count, self.at_least) {
            _ if self.none => Some(Amount::Exactly(0)),
            (Some(count), _) => Some(Amount::Exactly(count)),
            (_, Some(least)) => Some(Amount::AtLeast(least)),
            _ => (is_about_records && !compares_with_file).then_some(Amount::AtLeast(1)),
        };

        if topic_count == 0 && (amount.is_some() || compares_with_file) {
            return Err(CliError::usage("name a topic"));
        }

        let waits_for_nothing = amount == Some(Amount::Exactly(0)) && self.hold.is_none() && self.caught_up.is_empty();
        if waits_for_nothing && self.within.is_some() {
            return Err(CliError::usage(
                "no record is missing, so --within would not wait; use --for to set how long no record may arrive",
            ));
        }

        let ignored = self.ignore.iter().map(|field| field.parse()).collect::<Result<_, _>>();
        Ok(Expectation {
            amount,
            is_any_order: self.any_order,
            is_strict: self.strict,
            ignored: ignored.map_err(|why| CliError::usage(format!("--ignore: {why}")))?,
            are_valid: self.valid,
            have_unique_keys: self.unique_keys,
            are_kept: self.update,
            have_several_topics: topic_count > 1,
            ..Expectation::default()
        })
    }
}

pub(super) fn read_expected(file: &str) -> CliResult<Expected> {
    let path = Path::new(file);
    if !path.exists() && !kt_formats::text::stdin::is_named_by(path) {
        return Err(CliError::failed(format!("there is no file {file}; --update writes it")));
    }

    Expected::parse(file, &kt_formats::text::read_file(file)?).map_err(CliError::failed)
}
