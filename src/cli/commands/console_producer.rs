//! `kt console-producer`: writes records with the options and defaults of Kafka's console producer.

use clap::ArgGroup;
use kt_client::java_class;
use kt_lines::format::Format;

use super::definition::{Command, Effect, Verb};
use crate::args::tool::Purpose;
use crate::args::{byte_size, names, values};
use crate::cluster::{Access, Session};
use crate::records::old_names::{OldClientOptions, warn_deprecated};
use crate::records::producing::{self, ProducingArgs};
use crate::tools::console_producer::tuning::{Profile, Tuning};
use crate::tools::console_producer::{self, Behavior, LINE_READER, Produce};
use crate::{CliError, CliResult, Ui};

pub(crate) static COMMAND: Command = Command {
    name: "console-producer",
    about: "Write records\n\nEach line of standard input becomes a record.",
    purpose: Purpose::Records,
    examples: &[
        ("echo hello | kt console-producer orders", "Write a record"),
        (
            "echo k:v | kt console-producer orders --reader-property parse.key=true --reader-property key.separator=:",
            "Write a record with a key",
        ),
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

const TUNING: &str = "Producer";

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("topics").required(true).args(["name", "topic"])))]
pub(super) struct Args {
    /// Topic to write to.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Option<String>,
    #[command(flatten)]
    producing: ProducingArgs,
    /// Wait for the acknowledgement of each record before sending the next.
    #[arg(long)]
    sync: bool,
    /// Class that parses input into records.
    #[arg(long, value_name = "CLASS")]
    line_reader: Option<String>,
    #[command(flatten)]
    tuning: TuningArgs,
    /// The deprecated name of --command-config.
    #[arg(
        long = "producer.config",
        value_name = "FILE",
        hide = true,
        conflicts_with = "command_config"
    )]
    producer_config: Option<String>,
    /// The deprecated name of --command-property.
    #[arg(long, value_name = "KEY=VALUE", hide = true, conflicts_with = "command_property")]
    producer_property: Vec<String>,
    /// The deprecated name of --reader-property.
    #[arg(long, value_name = "KEY=VALUE", hide = true)]
    property: Vec<String>,
}

#[derive(Debug, clap::Args)]
struct TuningArgs {
    /// none, gzip, snappy, lz4 or zstd. Without a value: gzip.
    #[arg(long, value_name = "CODEC", value_parser = producing::codec, help_heading = TUNING)]
    #[arg(num_args = 0..=1, default_missing_value = "gzip")]
    compression_codec: Option<String>,
    /// How many replicas must acknowledge a record (acks): 0, 1, or all by default.
    #[arg(long, value_name = "ACKS", allow_negative_numbers = true, help_heading = TUNING)]
    request_required_acks: Option<String>,
    /// Maximum size of a partition's batch (batch.size), such as 64KiB.
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<i32>, allow_negative_numbers = true, help_heading = TUNING)]
    batch_size: Option<i32>,
    /// How long to wait for more records to fill a batch (linger.ms); 1s by default.
    #[arg(long, value_name = "MS", value_parser = values::millis::<i64>, allow_negative_numbers = true, help_heading = TUNING)]
    timeout: Option<i64>,
    /// How long to wait for a response; 1.5s by default.
    #[arg(long, value_name = "MS", value_parser = values::millis::<i32>, allow_negative_numbers = true, help_heading = TUNING)]
    request_timeout_ms: Option<i32>,
    /// How often to retry a failed send (retries); 3 by default.
    #[arg(long, value_name = "N", value_parser = values::whole_number::<i32>, allow_negative_numbers = true, help_heading = TUNING)]
    message_send_max_retries: Option<i32>,
    /// How long to wait before a retry; 100ms by default.
    #[arg(long, value_name = "MS", value_parser = values::millis::<i64>, allow_negative_numbers = true, help_heading = TUNING)]
    retry_backoff_ms: Option<i64>,
    /// How long a send waits for the topic's metadata; 1m by default.
    #[arg(long, value_name = "MS", value_parser = values::millis::<i64>, allow_negative_numbers = true, help_heading = TUNING)]
    max_block_ms: Option<i64>,
    /// How often to refresh metadata (metadata.max.age.ms); 5m by default.
    #[arg(long, value_name = "MS", value_parser = values::millis::<i64>, allow_negative_numbers = true, help_heading = TUNING)]
    metadata_expiry_ms: Option<i64>,
    /// Memory for unsent records (buffer.memory).
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<i64>, allow_negative_numbers = true, help_heading = TUNING)]
    max_memory_bytes: Option<i64>,
    /// Size of the socket's send buffer (send.buffer.bytes).
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<i32>, allow_negative_numbers = true, help_heading = TUNING)]
    socket_buffer_size: Option<i32>,
    /// The deprecated name of --batch-size.
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<i32>, hide = true)]
    max_partition_memory_bytes: Option<i32>,
}

pub(super) struct Request {
    old_options: OldClientOptions,
    produce: Produce,
}

impl Verb for Args {
    type Request = Request;

    const PRINTS_JSON: bool = false;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        self.request_with(ui, None)
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let choice = request.old_options.choose_cluster(ui, session)?;
        let target = choice.open_in(ui, session, Access::Change)?;

        console_producer::run(ui, &target, request.produce).await
    }
}

impl Args {
    /// `confluent` is the format of the line reader, if the command is one of Confluent's.
    pub(super) fn request_with(self, ui: &Ui, confluent: Option<Format>) -> CliResult<Request> {
        self.warn_of_old_names(ui, confluent.is_some())?;

        let line_reader = self.line_reader(confluent)?;
        let file = self.producing.file();
        let delivery = self.producing.delivery();
        let syntax = self.producing.into_syntax(ui, line_reader, &self.property)?;

        Ok(Request {
            old_options: OldClientOptions {
                config_file: self.producer_config,
                properties: self.producer_property,
            },
            produce: Produce {
                topic: self.name.or(self.topic).unwrap_or_default(),
                file,
                syntax,
                tuning: self.tuning.into(),
                delivery,
                is_sync: self.sync,
                prints_receipts: false,
                behavior: Behavior::KT,
            },
        })
    }

    fn warn_of_old_names(&self, ui: &Ui, is_confluent: bool) -> CliResult {
        if self.producer_config.is_some() {
            warn_deprecated(ui, "producer.config", "command-config")?;
        }
        if !self.producer_property.is_empty() {
            warn_deprecated(ui, "producer-property", "command-property")?;
        }
        if self.tuning.max_partition_memory_bytes.is_some() {
            warn_deprecated(ui, "max-partition-memory-bytes", "batch-size")?;
        }
        // All of Confluent's documentation uses `--property`.
        if !self.property.is_empty() && !is_confluent {
            warn_deprecated(ui, "property", "reader-property")?;
        }

        Ok(())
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
}

impl From<TuningArgs> for Tuning {
    fn from(args: TuningArgs) -> Self {
        Self {
            profile: Profile::Bulk,
            compression_type: args.compression_codec,
            linger_ms: args.timeout,
            acks: args.request_required_acks,
            request_timeout_ms: args.request_timeout_ms,
            retries: args.message_send_max_retries,
            retry_backoff_ms: args.retry_backoff_ms,
            send_buffer_bytes: args.socket_buffer_size,
            buffer_memory: args.max_memory_bytes,
            // As in Kafka, the deprecated option overrides its replacement.
            batch_size: args.max_partition_memory_bytes.or(args.batch_size),
            metadata_max_age_ms: args.metadata_expiry_ms,
            max_block_ms: args.max_block_ms,
        }
    }
}
