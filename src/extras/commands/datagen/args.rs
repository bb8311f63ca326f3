//! The options of `kt datagen`.

use std::ops::RangeInclusive;
use std::time::Duration;

use kt_datagen::{Clock, Options, Setting};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::names;
use kt_frame::args::values::{self, InvalidValue};
use kt_frame::records::formats::{FormatArgs, FormatName};
use kt_frame::{CliError, CliResult};

use super::{Request, inputs};
use crate::errors::failed;

const DEFAULT_COUNT: u64 = 10;
/// It gives a step of 1 ms between the timestamps of two records.
const DEFAULT_CLOCK_RATE: f64 = 1000.0;

const SET_HELP: &str = "The values of a field, or of the key: seq[:FIRST], MIN..MAX, choice:A,B, time[:FROM..UNTIL], key, \
                        keys:TOPIC, pattern:REGEX, like:NAME, null, or a constant. Repeatable.";

const KEYS: &str = "Keys";
const TIMES: &str = "Times and anomalies";

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Topic to write to. Its schemas in the registry are the default. Without one, the records are printed.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse, conflicts_with = "name")]
    topic: Option<String>,
    /// Generate plain JSON that resembles this one value.
    #[arg(long, value_name = "FILE|JSON", conflicts_with_all = ["avsc", "proto", "json_schema", "value_format"])]
    sample: Option<String>,
    /// Number of records. The default is 10, or unlimited with --rate.
    #[arg(short = 'n', long, value_name = "N", value_parser = values::whole_number::<u64>, allow_negative_numbers = true)]
    count: Option<u64>,
    /// Records per second. By default as many as possible.
    #[arg(long, value_name = "N", value_parser = parse_rate, allow_negative_numbers = true)]
    rate: Option<f64>,
    #[arg(long, value_name = "FIELD=RULE", help = SET_HELP)]
    set: Vec<String>,
    /// Add a header. The rules are those of --set. Repeatable.
    #[arg(short = 'H', long, value_name = "NAME=RULE")]
    header: Vec<String>,
    /// The same seed gives the same keys and values. Times in fields then begin at 2026-01-01.
    #[arg(long, value_name = "N", value_parser = values::whole_number::<u64>)]
    seed: Option<u64>,
    /// Print JSON lines, and write nothing.
    #[arg(long)]
    print: bool,
    /// Use this many distinct keys, or 0 for none. By default each record has its own: 1, 2, 3.
    #[arg(long, value_name = "N", value_parser = values::whole_number::<u64>, help_heading = KEYS)]
    keys: Option<u64>,
    /// Take the key from this field of the value, such as customer.id.
    #[arg(long, value_name = "FIELD", conflicts_with = "tombstones", help_heading = KEYS)]
    key_field: Option<String>,
    /// Favour the first of --keys, by Zipf's law: 0 is even, 1 is usual, 2 is extreme.
    #[arg(long, value_name = "EXPONENT", value_parser = parse_skew, requires = "keys", help_heading = KEYS)]
    skew: Option<f64>,
    /// The share of records without a value: 5% or 0.05.
    #[arg(long, value_name = "SHARE", value_parser = parse_share, help_heading = TIMES)]
    tombstones: Option<f64>,
    /// The share of records that repeat the one before.
    #[arg(long, value_name = "SHARE", value_parser = parse_share, help_heading = TIMES)]
    duplicates: Option<f64>,
    /// The share of records with a late timestamp.
    #[arg(long, value_name = "SHARE", value_parser = parse_share, help_heading = TIMES)]
    late: Option<f64>,
    /// Maximum delay of late records. The minimum is half of it.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, default_value = "10m", value_parser = values::duration)]
    #[arg(requires = "late", help_heading = TIMES)]
    late_by: Duration,
    /// The timestamp of the first record. By default each has the present time.
    #[arg(long, value_name = "TIME", value_parser = values::time_ms, allow_hyphen_values = true, help_heading = TIMES)]
    #[arg(add = OptionKind::Time)]
    start_time: Option<i64>,
    /// With --start-time or --seed, the time between two records: by default that of --rate, or 1ms.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = values::duration, help_heading = TIMES)]
    time_step: Option<Duration>,
    #[command(flatten)]
    formats: FormatArgs,
}

fn parse_rate(text: &str) -> Result<f64, InvalidValue> {
    number_in(1e-5..=1e12, text).ok_or(InvalidValue::Expected("a number above 0"))
}

fn parse_skew(text: &str) -> Result<f64, InvalidValue> {
    number_in(0.0..=10.0, text).ok_or(InvalidValue::Expected("a number from 0 to 10"))
}

fn parse_share(text: &str) -> Result<f64, InvalidValue> {
    number_in(0.0..=1.0, text).ok_or(InvalidValue::Expected("a share such as 5% or 0.05"))
}

fn number_in(range: RangeInclusive<f64>, text: &str) -> Option<f64> {
    let number = match text.strip_suffix('%') {
        Some(percent) => percent.trim().parse::<f64>().ok()? / 100.0,
        None => text.trim_end_matches("/s").parse().ok()?,
    };

    range.contains(&number).then_some(number)
}

impl Args {
    pub fn into_request(mut self) -> CliResult<Request> {
        let options = self.options()?;
        let topic = self.name.or(self.topic);

        // The topic's schema in the registry may be one of Protobuf, so `--message` needs no other option here.
        if topic.is_some() && self.sample.is_none() && self.formats.message.is_some() {
            self.formats.value_format.get_or_insert(FormatName::Protobuf);
        }

        Ok(Request {
            prints: self.print || topic.is_none(),
            prints_timestamps: self.start_time.is_some() || self.late.is_some(),
            topic,
            sample: self.sample.as_deref().map(inputs::read_sample).transpose()?,
            formats: self.formats.read()?,
            options,
            rate: self.rate,
        })
    }

    fn options(&self) -> CliResult<Options> {
        if self.key_field.is_some() && self.keys.is_some() {
            return Err(CliError::usage(
                "--key-field cannot be used with --keys; limit the field instead, as in --set customer=1..100",
            ));
        }

        let settings = self
            .set
            .iter()
            .map(|text| text.parse::<Setting>())
            .collect::<Result<_, _>>();
        Ok(Options {
            seed: self.seed.unwrap_or_else(rand::random),
            count: self.count.or(self.rate.is_none().then_some(DEFAULT_COUNT)),
            keys: self.keys,
            skew: self.skew.unwrap_or_default(),
            tombstones: self.tombstones.unwrap_or_default(),
            duplicates: self.duplicates.unwrap_or_default(),
            late: self.late.unwrap_or_default(),
            late_by: self.late_by,
            clock: self.clock()?,
            settings: settings.map_err(|e| CliError::usage(e.to_string()))?,
            headers: self
                .header
                .iter()
                .map(|text| text.parse())
                .collect::<Result<_, _>>()
                .map_err(failed)?,
            key_field: self.key_field.as_deref().map(str::parse).transpose().map_err(failed)?,
        })
    }

    fn clock(&self) -> CliResult<Clock> {
        let step_of_rate = Duration::from_secs_f64(1.0 / self.rate.unwrap_or(DEFAULT_CLOCK_RATE));

        match self.start_time.or(self.seed.map(|_| Clock::SEEDED_START_MS)) {
            Some(start_ms) => Ok(Clock::Steps {
                start_ms,
                step: self.time_step.unwrap_or(step_of_rate),
                sets_timestamps: self.start_time.is_some(),
            }),
            None if self.time_step.is_some() => Err(CliError::usage("--time-step needs --start-time or --seed")),
            None => Ok(Clock::Wall),
        }
    }
}
