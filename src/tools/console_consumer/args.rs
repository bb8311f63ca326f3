//! The options that `kt consume` and `kt console-consumer` share: which records to print, and how.

use std::time::Duration;

use clap::{ArgGroup, ValueEnum};
use indexmap::IndexSet;
use kt_changes::topics::{Term, is_pattern};
use kt_client::props::Properties;
use kt_frame::args::{escapes, key_values, names, values};
use kt_frame::cluster::properties_file;
use kt_frame::records::formats::FormatArgs;
use kt_frame::records::reading::FilterArgs;
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Dialect, Ui};
use kt_lines::format;

use super::client::ClientSettings;
use super::key::Key;
use super::position::{Defaults, PositionArgs};
use super::printer::{Formatter, Printing};
use super::{Behavior, Extent, Reading, Subscription};

pub(crate) const HEADING: &str = "Reading";
const FORMATTER: &str = "Formatter";

const FORMATTER_PROPERTIES: &[&str] = &[
    "headers.deserializer",
    "headers.separator",
    "key.deserializer",
    "key.separator",
    "line.separator",
    "null.literal",
    "print.delivery",
    "print.epoch",
    "print.headers",
    "print.key",
    "print.offset",
    "print.partition",
    "print.timestamp",
    "print.value",
    "value.deserializer",
];

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("topics").required(true).multiple(true).args(["names", "topic", "include"])))]
pub(crate) struct ConsumingArgs {
    /// Names, or regular expressions.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    names: Vec<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Vec<String>,
    #[command(flatten)]
    position: PositionArgs,
    /// Only the records of this key, written as --key-format says.
    #[arg(short, long, value_name = "KEY", allow_negative_numbers = true)]
    key: Option<String>,
    #[command(flatten)]
    filters: FilterArgs,
    /// Print each key, and this text after it. \t is a tab.
    #[arg(short = 'K', long, value_name = "TEXT", conflicts_with = "format")]
    key_separator: Option<String>,
    /// Print the headers first, as name:value,name:value.
    #[arg(short = 'H', long, conflicts_with = "format")]
    headers: bool,
    /// Print records as in kcat: %t topic, %p partition, %o offset, %T timestamp, %d its date and time, %k key, %s value,
    /// %h headers, %K and %S sizes, %%, \n, \t, \xHH.
    #[arg(short, long, value_name = "FORMAT", allow_hyphen_values = true, conflicts_with_all = ["output", "jq"])]
    format: Option<String>,
    /// In JSON output, embed values that are JSON objects or arrays, instead of quoting them.
    #[arg(long)]
    embed_json: bool,
    /// Exit if no record arrives for this long: milliseconds, or a duration such as 5s.
    #[arg(long, value_name = "MS", value_parser = values::millis::<i64>, allow_negative_numbers = true)]
    timeout_ms: Option<i64>,
    /// Read all topics that match this regular expression.
    #[arg(long, value_name = "REGEX", conflicts_with_all = ["names", "topic", "partition"], help_heading = HEADING)]
    include: Option<String>,
    #[arg(long, value_name = "LEVEL", ignore_case = true, hide_possible_values = true, help_heading = HEADING)]
    isolation_level: Option<IsolationLevel>,
    /// Skip records that cannot be decoded, or on which --jq fails.
    #[arg(long, help_heading = HEADING)]
    skip_message_on_error: bool,
    #[command(flatten)]
    formatter: FormatterArgs,
    #[command(flatten)]
    formats: FormatArgs,
}

#[derive(Debug, clap::Args)]
struct FormatterArgs {
    /// How to print records: print.timestamp, print.key, print.offset, print.epoch, print.partition, print.headers,
    /// print.value (true or false), key.separator, line.separator, headers.separator, null.literal, key.deserializer,
    /// value.deserializer, headers.deserializer. Repeatable.
    #[arg(long, value_name = "KEY=VALUE", help_heading = FORMATTER)]
    formatter_property: Vec<String>,
    /// File with formatter properties. --formatter-property overrides it.
    #[arg(long, value_name = "FILE", help_heading = FORMATTER)]
    formatter_config: Option<String>,
    /// Class that formats records.
    #[arg(long, value_name = "CLASS", conflicts_with = "format", help_heading = FORMATTER)]
    formatter: Option<String>,
    /// Class that deserializes keys.
    #[arg(long, value_name = "CLASS", help_heading = FORMATTER)]
    key_deserializer: Option<String>,
    /// Class that deserializes values.
    #[arg(long, value_name = "CLASS", help_heading = FORMATTER)]
    value_deserializer: Option<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
#[value(rename_all = "snake_case")]
enum IsolationLevel {
    ReadCommitted,
    ReadUncommitted,
}

impl ConsumingArgs {
    pub fn reading(&self, defaults: Defaults) -> CliResult<Reading> {
        // As in Kafka, a negative timeout means none.
        let timeout_ms = self.timeout_ms.and_then(|ms| u64::try_from(ms).ok());

        Ok(Reading {
            subscription: self.subscription(),
            partitions: self.position.partitions(),
            extent: self.position.extent(defaults)?,
            from_group: self.position.from_group.clone(),
            key: self.key.as_deref().map(Key::new),
            counts_last_per_partition: self.position.per_partition,
            max_messages: self.position.max_messages(),
            timeout: timeout_ms.map(Duration::from_millis),
            skips_undecodable: self.skip_message_on_error,
            reports_total: false,
            prints_systest_events: false,
            behavior: Behavior::KT,
        })
    }

    fn subscription(&self) -> Subscription {
        if let Some(pattern) = &self.include {
            return Subscription::Pattern(pattern.clone());
        }

        let topics: IndexSet<_> = self.topic.iter().chain(&self.names).cloned().collect();
        if !topics.iter().any(|topic| is_pattern(topic)) {
            return Subscription::Topics(topics.into_iter().collect());
        }

        let terms = topics.iter().flat_map(|topic| Term::list(topic));
        let alternatives: Vec<_> = terms.map(|term| term.regex()).collect();
        Subscription::Pattern(alternatives.join("|"))
    }

    pub fn client_settings(&self, ui: &Ui, defaults: Defaults, reading: &Reading) -> ClientSettings {
        // The properties may name a group as well. A range is read without it, so its offsets must stay as they are.
        let is_member = !reading.extent.is_range();

        // An import would make aborted records committed ones. Kafka's script has none of these options, so no script
        // relies on its isolation level with them.
        let is_export = !matches!(reading.extent, Extent::Live(_))
            || matches!(ui.format(), Format::Json | Format::Jsonl | Format::Csv)
            || self.format.is_some();

        ClientSettings {
            group: self.position.group.clone(),
            has_partition: !reading.partitions.is_empty(),
            from_beginning: self.position.from_beginning && is_member,
            isolation_level: self.isolation_level(),
            prefers_earliest: defaults == Defaults::ExistingRecords,
            prefers_committed: defaults == Defaults::ExistingRecords || is_export,
            may_commit: is_member,
        }
    }

    /// `confluent` is the format of the formatter, if the command is one of Confluent's. `old_pairs` are the values of
    /// the deprecated `--property`.
    pub fn printing(
        self,
        ui: &Ui,
        subscription: &Subscription,
        confluent: Option<format::Format>,
        old_pairs: &[String],
    ) -> CliResult<Printing> {
        let formatter = self.formatter.class(confluent)?;
        let template = self.format.as_deref().map(|text| Printing::template(ui, text));

        if self.embed_json && !matches!(ui.format(), Format::Json | Format::Jsonl) {
            return Err(CliError::usage("--embed-json needs '-o jsonl', '-o json' or --jq"));
        }

        let mut props = self.formatter.props(old_pairs)?;
        props.override_with(&self.columns(ui)?);

        // A misspelt `print.key` would give an export without keys.
        if let Some((typed, meant)) = key_values::find_typo(&props, FORMATTER_PROPERTIES) {
            return Err(CliError::usage(format!(
                "there is no formatter property {typed}; did you mean {meant}?"
            )));
        }

        Ok(Printing {
            formatter,
            props,
            template: template.transpose()?,
            filters: self.filters.parse()?,
            formats: self.formats.read()?,
            shows_topic: !matches!(subscription, Subscription::Topics(topics) if topics.len() == 1),
            deserializes_like_kafka: false,
            suggests_registry: true,
            embeds_json: self.embed_json,
        })
    }

    /// `-K` and `-H` are short for properties of Kafka's formatter.
    fn columns(&self, ui: &Ui) -> CliResult<Properties> {
        let mut props = Properties::new();

        if let Some(separator) = &self.key_separator {
            props.set("print.key", "true");
            props.set("key.separator", escapes::separator(separator, "key-separator")?);
        }
        if self.headers {
            props.set("print.headers", "true");
        }

        if !props.is_empty() && !matches!(ui.format(), Format::Kafka | Format::Table) {
            ui.warn("warning: --key-separator and --headers have no effect on JSON and CSV")?;
        }
        Ok(props)
    }

    /// The value of the property `isolation.level`.
    fn isolation_level(&self) -> Option<String> {
        Some(self.isolation_level?.to_possible_value()?.get_name().to_owned())
    }
}

impl FormatterArgs {
    fn class(&self, confluent: Option<format::Format>) -> CliResult<Option<Formatter>> {
        match (confluent, &self.formatter) {
            (Some(_), Some(_)) => Err(CliError::usage("this command has its own formatter; omit --formatter")),
            (Some(format), None) => Ok(Some(Formatter::Confluent(format))),
            (None, class) => class.as_deref().map(Formatter::by_class).transpose(),
        }
    }

    fn props(&self, old_pairs: &[String]) -> CliResult<Properties> {
        let file = match &self.formatter_config {
            Some(path) => properties_file::read(Dialect::Kt, path).map_err(|e| CliError::usage(e.text()))?,
            None => Properties::new(),
        };
        let deserializers = [self.key_deserializer.as_deref(), self.value_deserializer.as_deref()];
        let pairs = old_pairs.iter().chain(&self.formatter_property);

        Ok(Printing::formatter_props(
            file,
            deserializers,
            &key_values::parse(pairs.map(String::as_str)),
        ))
    }
}
