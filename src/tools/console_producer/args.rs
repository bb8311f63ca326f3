//! The options that `kt produce` and `kt console-producer` share, and the request that they build.

use std::path::PathBuf;
use std::sync::Arc;

use clap::ArgGroup;
use kt_client::java_class;
use kt_frame::args::names;
use kt_frame::args::values::InvalidValue;
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::Format;
use kt_lines::producer::Splitting;

use super::line_syntax::SyntaxArgs;
use super::tuning::Profile;
use super::tuning_args::TuningArgs;
use super::{Behavior, Delivery, LINE_READER, Produce};

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("topics").required(true).multiple(true).args(["names", "topic"])))]
pub(crate) struct ProducingArgs {
    /// Topic to write to.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    names: Vec<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Vec<String>,
    #[command(flatten)]
    tuning: TuningArgs,
    #[command(flatten)]
    syntax: SyntaxArgs,
    /// Stop a partition at its first failure, and save the lines that are left in this file.
    #[arg(long, value_name = "FILE", conflicts_with = "atomic", value_parser = kt_frame::args::output::path())]
    failed_lines: Option<PathBuf>,
    /// Wait for the acknowledgement of each record before sending the next.
    #[arg(long)]
    sync: bool,
    /// Limit the throughput to this many records per second.
    #[arg(long, value_name = "N", value_parser = parse_rate, allow_negative_numbers = true)]
    rate: Option<f64>,
    /// Class that parses input into records.
    #[arg(long, value_name = "CLASS")]
    line_reader: Option<String>,
}

fn parse_rate(text: &str) -> Result<f64, InvalidValue> {
    let rate = text.parse().ok().filter(|rate| (1e-5..=1e9).contains(rate));

    rate.ok_or(InvalidValue::Expected(
        "a number of records per second, such as 100 or 0.5",
    ))
}

impl ProducingArgs {
    /// `confluent` is the format of the line reader, if the command is one of Confluent's. `old_pairs` are the values of
    /// the deprecated `--property`.
    pub fn request(
        self,
        ui: &Ui,
        profile: Profile,
        confluent: Option<Format>,
        old_pairs: &[String],
    ) -> CliResult<Produce> {
        let topic = self.topic()?;
        let line_reader = self.line_reader(confluent)?;
        let delivery = self.delivery();
        let feed = self.syntax.feed();
        let syntax = self.syntax.into_syntax(ui, line_reader, old_pairs)?;

        if self.failed_lines.is_some() && syntax.splitting != Splitting::Lines {
            return Err(CliError::usage(
                "--failed-lines needs an input with one record on each line; --atomic sends all records or none",
            ));
        }

        Ok(Produce {
            topic,
            feed,
            rate: self.rate,
            syntax,
            tuning: self.tuning.with_defaults(profile),
            delivery,
            is_sync: self.sync,
            prints_receipts: false,
            behavior: Behavior::KT,
        })
    }

    fn topic(&self) -> CliResult<String> {
        match (self.names.as_slice(), self.topic.as_slice()) {
            ([topic], []) | ([], [topic]) => Ok(topic.clone()),
            _ => Err(CliError::usage(
                "name one topic; the records come from standard input, from --file, or from --files",
            )),
        }
    }

    /// The format of the line reader. `None` for Kafka's own.
    fn line_reader(&self, confluent: Option<Format>) -> CliResult<Option<Format>> {
        match (confluent, self.line_reader.as_deref()) {
            (_, None) | (None, Some(LINE_READER)) => Ok(confluent),
            (Some(_), Some(_)) => Err(CliError::usage(
                "this command has its own line reader; omit --line-reader",
            )),
            (None, Some(class)) => Format::of_line_reader(class).map(Some).ok_or_else(|| {
                let advice = "Split lines with --reader-property, or convert them for --input-format jsonl.";
                CliError::failed(java_class::cannot_run(class, advice))
            }),
        }
    }

    fn delivery(&self) -> Delivery {
        match &self.failed_lines {
            Some(path) => Delivery::SaveFailedLines {
                path: path.clone(),
                unreachable: Arc::default(),
            },
            None if self.syntax.is_atomic() => Delivery::Atomic,
            None => Delivery::Independent,
        }
    }
}
