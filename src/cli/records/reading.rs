//! The options of `kt consume` that other commands share: the cluster, the range, decoders and filters.

use std::str::FromStr;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_ops::records::{Filter, Selection};
use kt_pipeline::Source;

use super::record_format::Reader;
use crate::args::key_values;
use crate::args::time::parse_duration;
use crate::cluster::{Access, Choice, ConnectionOptions};
use crate::commands::consume::opt;
use crate::scripts::console_consumer::source;
use crate::ui::progress::Progress;
use crate::{CliError, CliResult, Opt, Parsed, Ui};

/// Like [`crate::options`], with the options for the cluster before these, and those for formats after them.
macro_rules! record_options {
    ($($name:ident = $opt:expr),* $(,)?) => {
        $crate::options! {
            BOOTSTRAP_SERVER = *$crate::commands::consume::opt::BOOTSTRAP_SERVER,
            COMMAND_CONFIG = $crate::commands::consume::opt::COMMAND_CONFIG.help("File with client properties."),
            COMMAND_PROPERTY = $crate::commands::consume::opt::COMMAND_PROPERTY.help("Client property, key=value. Repeatable."),
            HELP = *$crate::commands::consume::opt::HELP,
            $($name = $opt,)*
            KEY_FORMAT = *$crate::commands::consume::opt::KEY_FORMAT,
            VALUE_FORMAT = $crate::commands::consume::opt::VALUE_FORMAT
                .help("How values are written: avro, protobuf, json-schema, or auto, which is the default if a registry is known."),
            SCHEMA_REGISTRY = *$crate::commands::consume::opt::SCHEMA_REGISTRY,
            AVSC = *$crate::commands::consume::opt::AVSC,
            PROTO = *$crate::commands::consume::opt::PROTO,
            PROTO_PATH = *$crate::commands::consume::opt::PROTO_PATH,
            MESSAGE = *$crate::commands::consume::opt::MESSAGE,
            JSON_SCHEMA = *$crate::commands::consume::opt::JSON_SCHEMA,
            KEY_SCHEMA = *$crate::commands::consume::opt::KEY_SCHEMA,
            FRAMING = *$crate::commands::consume::opt::FRAMING,
        }
    };
}
pub(crate) use record_options;

pub const FILTER: Opt = opt::FILTER.help(
    "Only records that match this filter, as in 'kt consume': key=a, value.total>=10, header.trace~^x. Repeatable.",
);
pub const FROM_TIME: Opt = opt::FROM_TIME.help("Only records from this time on: ISO-8601, '2h ago', or ms since 1970.");
pub const UNTIL_TIME: Opt = opt::UNTIL_TIME.help("Only records before this time.");
pub const AVRO_JSON: Opt =
    opt::AVRO_JSON.help("How Avro is represented as JSON: readable, which is the default, or standard.");

/// Longer ones do not fit into a deadline.
const MAX_DURATION: Duration = Duration::from_secs(100 * 365 * 86_400);

pub fn choose(ui: &Ui, options: &Parsed) -> CliResult<Choice> {
    Choice::new(
        ui,
        ConnectionOptions {
            overrides: key_values::parse(options.values(opt::COMMAND_PROPERTY)),
            ..ConnectionOptions::of(options)?
        },
    )
}

pub fn selection(ui: &Ui, options: &Parsed, props: &Properties) -> CliResult<Selection> {
    Ok(Selection {
        decoders: Vec::from_iter(Reader::as_for_people(ui, options, props)?.into_decoder()),
        filters: options
            .values(opt::FILTER)
            .map(Filter::parse)
            .collect::<Result<_, _>>()
            .map_err(CliError::usage)?,
    })
}

/// An open cluster.
#[derive(Debug)]
pub struct Clients {
    pub admin: Admin,
    /// Of a consumer of committed records.
    pub props: Properties,
}

impl Clients {
    pub async fn open(ui: &Ui, choice: Choice, access: Access) -> CliResult<Self> {
        let target = choice.open_for_admin(ui, access)?;
        let mut props = target.connect.props.clone();
        props.set("bootstrap.servers", target.bootstrap_servers());
        props.set("isolation.level", "read_committed");
        props.set("allow.auto.create.topics", "false");
        Ok(Self {
            admin: target.admin_without_warnings().await?,
            props,
        })
    }

    /// # Errors
    /// There is no such topic or partition.
    pub async fn source(&self, ui: &Ui, options: &Parsed, topic: &str) -> CliResult<Source> {
        let (partition, times) = (options.parsed(opt::PARTITION)?, source::times(options)?);
        source::ensure_exists(&self.props, topic, partition).await?;
        Ok(Source {
            admin: self.admin.clone(),
            props: self.props.clone(),
            topic: topic.to_owned(),
            partition,
            times,
            patience: source::patience_of(&ui.common, &self.props)?,
        })
    }
}

/// Lets a bar show a pass over a topic.
pub fn shown_in(bar: &Progress) -> impl Fn(u64, u64) + Sync {
    |done, total| bar.describe(done, total, format!("{done} of {total} offsets"))
}

pub fn duration(options: &Parsed, option: &Opt) -> CliResult<Option<Duration>> {
    let parse = |text: &str| match parse_duration(text) {
        // Kafka would mean milliseconds, and most people seconds.
        Ok(length) if !length.is_zero() && text.parse::<u64>().is_ok() => Err(format!("add a unit, as in {text}s")),
        length => length.map(|length| length.min(MAX_DURATION)),
    };
    options
        .value(option)?
        .map(parse)
        .transpose()
        .map_err(|why| CliError::usage(format!("--{option}: {why}")))
}

pub fn whole_number<T: FromStr>(options: &Parsed, option: &Opt) -> CliResult<Option<T>> {
    let parse = |text: &str| {
        text.parse()
            .map_err(|_| CliError::usage(format!("--{option} takes a whole number from 0, not '{text}'")))
    };
    options.value(option)?.map(parse).transpose()
}
