//! The command line. The doc comments are help text.

use std::path::PathBuf;
use std::time::Duration;

use clap::ArgGroup;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use kt_chaos::{InputFile, Options, Scenario};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::time::parse_duration;
use kt_frame::server;
use kt_frame::{CliError, CliResult};
use kt_pipeline::expect::Ignored;

use super::schemas::SchemaArgs;

const MAX_WAIT: Duration = Duration::from_secs(24 * 3600);

#[derive(Debug, clap::Args)]
#[group(skip)]
#[command(group(ArgGroup::new("work").required(true).args(["input", "drive"])))]
#[command(group(ArgGroup::new("results").required(true).multiple(true).args(["observe", "check"])))]
pub struct Args {
    /// Write these JSON lines, as 'kt produce --input-format jsonl' reads them, to a topic. Repeatable: the faults strike
    /// during the last input, and the others are written before the application starts.
    #[arg(long, value_name = "TOPIC=FILE", value_parser = parse_input)]
    input: Vec<InputFile>,
    /// For an application that only produces: a shell command that makes one request of it with the number in
    /// $KT_CHAOS_REQUEST. If the command succeeds, a record with that number must be in the output.
    #[arg(long, value_name = "COMMAND", conflicts_with_all = kt_frame::definition::option_ids::<SchemaArgs>())]
    drive: Option<String>,
    /// A topic that the application writes to. Repeatable.
    #[arg(long, value_name = "TOPIC", value_parser = kt_frame::args::names::parse)]
    observe: Vec<String>,
    /// For output outside Kafka: a shell command that prints it, one line for each row, or fails if it is wrong.
    #[arg(long, value_name = "COMMAND", requires = "reset")]
    check: Option<String>,
    /// A shell command that clears the application's database or state before each run.
    #[arg(long, value_name = "COMMAND")]
    reset: Option<String>,
    /// What the application promises. Duplicates violate only exactly-once.
    #[arg(long, value_enum, default_value = "at-least-once")]
    guarantee: Guarantee,
    /// A field that differs between runs, such as value.created_at or header.traceparent. Repeatable.
    #[arg(long, value_name = "FIELD")]
    ignore: Vec<Ignored>,
    /// Compare only the last record of each key, for aggregations whose intermediate results vary.
    #[arg(long)]
    latest: bool,
    /// Run only these scenarios, separated by commas.
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = scenario_parser())]
    scenario: Vec<Scenario>,
    /// Do not run these scenarios.
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = scenario_parser(), hide_possible_values = true)]
    skip: Vec<Scenario>,
    /// Chooses where in the input the faults strike. By default random.
    #[arg(long, value_name = "N")]
    pub(super) seed: Option<u32>,
    /// Repeat each scenario with this many consecutive seeds, until it fails. Finds bugs that depend on timing.
    #[arg(long, value_name = "N", default_value = "1", value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) seeds: u32,
    /// How long the application may make no progress before it counts as stuck.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, default_value = "60s", value_parser = parse_duration)]
    timeout: Duration,
    /// How long output may still arrive after the application has committed all input.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, default_value = "1s", value_parser = parse_duration)]
    settle: Duration,
    /// Also write the results as JUnit XML.
    #[arg(long, value_name = "FILE", add = OptionKind::Output)]
    pub(super) junit: Option<PathBuf>,
    /// The application, with its arguments. It gets the variables of 'kt dev', such as BOOTSTRAP_SERVERS.
    #[arg(last = true, required = true)]
    command: Vec<String>,
    #[command(flatten)]
    schemas: SchemaArgs,
    #[command(flatten, next_help_heading = "Cluster options")]
    pub(super) broker: server::options::Args,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Guarantee {
    AtLeastOnce,
    ExactlyOnce,
}

fn parse_input(text: &str) -> Result<InputFile, &'static str> {
    let (topic, file) = text
        .split_once('=')
        .ok_or("write it as TOPIC=FILE, such as orders=orders.jsonl")?;
    Ok(InputFile {
        topic: topic.to_owned(),
        file: file.into(),
        encoding: Vec::new(),
    })
}

fn scenario_parser() -> impl TypedValueParser<Value = Scenario> {
    let names = Scenario::ALL.iter().map(|scenario| scenario.name());
    PossibleValuesParser::new(names).try_map(|name| Scenario::by_name(&name).ok_or("there is no such scenario"))
}

impl Args {
    pub(super) fn options(&self, seed: u32) -> Options {
        let guarantee = match self.guarantee {
            Guarantee::AtLeastOnce => kt_chaos::Guarantee::AtLeastOnce,
            Guarantee::ExactlyOnce => kt_chaos::Guarantee::ExactlyOnce,
        };

        let mut scenarios = Scenario::ALL.to_vec();
        scenarios.retain(|scenario| self.selects(*scenario));

        Options {
            command: self.command.clone(),
            input: self.encoded_input(),
            drive: self.drive.clone(),
            observe: self.observe.clone(),
            check: self.check.clone(),
            reset: self.reset.clone(),
            guarantee,
            ignore: self.ignore.clone(),
            latest: self.latest,
            scenarios,
            seed,
            seeds: self.seeds,
            timeout: self.timeout,
            settle: self.settle,
        }
    }

    fn encoded_input(&self) -> Vec<InputFile> {
        let topics: Vec<_> = self.input.iter().map(|input| &*input.topic).collect();
        let encoded = |input: &InputFile| InputFile {
            encoding: self.schemas.encoding(&input.topic, &topics),
            ..input.clone()
        };

        self.input.iter().map(encoded).collect()
    }

    fn selects(&self, scenario: Scenario) -> bool {
        (self.scenario.is_empty() || self.scenario.contains(&scenario)) && !self.skip.contains(&scenario)
    }

    pub(super) fn validate(&self) -> CliResult {
        if cfg!(windows) {
            return Err(CliError::failed(
                "kt chaos needs Unix signals; on Windows, run it in WSL",
            ));
        }
        if self.broker.keeps_data()? {
            return Err(CliError::usage(
                "each scenario needs an empty cluster; remove --data-dir and log.dirs",
            ));
        }
        if self.timeout <= self.settle || self.timeout > MAX_WAIT {
            return Err(CliError::usage(
                "--timeout must be longer than --settle, and at most a day",
            ));
        }
        if let Some(input) = self.input.iter().find(|input| self.observe.contains(&input.topic)) {
            return Err(CliError::usage(format!(
                "{} is an input; --observe names a topic that the application writes to",
                input.topic
            )));
        }
        Ok(())
    }
}
