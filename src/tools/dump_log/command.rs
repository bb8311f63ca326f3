//! `kt dump-log`

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use chrono::{DateTime, Utc};
use clap::ArgGroup;
use kt_client::props::Properties;
use kt_dump_log::salvage::Extras;
use kt_dump_log::{Decoder, Options, Plain, Selection};
use kt_frame::args::byte_size;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::time::parse_time;
use kt_frame::args::tool::Purpose;
use kt_frame::args::values::{self, InvalidValue};
use kt_frame::cluster::route::RouteArgs;
use kt_frame::cluster::{Choice, ConnectionOptions, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::records::formats::{self, FormatArgs};
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::{Formats, Setup, Unspecified};
use kt_records::Filter;

use super::records::RecordStyle;
use super::{Action, DumpLog, Paths, STRING_DECODER, shapes};
use crate::console_consumer::Start;
use crate::console_consumer::position::Offset;
use crate::console_consumer::printer::Printing;
use crate::dump_log;

pub(crate) static COMMAND: Command = Command {
    name: "dump-log",
    about: "Print the contents of Kafka's log files\n\n\
            It reads segments, indexes, producer snapshots and metadata checkpoints. It searches a partition's \
            directory, or lists its files. It also tells why a broker does not start, and rescues the records of a damaged partition.",
    purpose: Purpose::Files,
    examples: &[
        ("kt dump-log --print-data-log FILE", "Print every record of a segment"),
        (
            r"kt dump-log DIRECTORY -O 100 -n 5 -f '%o %k %s\n'",
            "Print five records of a partition",
        ),
        (
            "kt dump-log --verify DIRECTORY",
            "Tell what Kafka does when it starts on a log directory",
        ),
        (
            "kt dump-log --salvage DIRECTORY --copy-to repaired",
            "Write a repaired copy of a partition",
        ),
    ],
    shapes: shapes::ALL,
    exit_codes: [
        "All files were read, and none is damaged. With --verify, Kafka repairs any damage without loss.",
        "A file is damaged or cannot be read, or the command line is invalid.",
    ],
    effect: Effect::Other,
    ignores: &["yes", "wait"],
    ..Command::of::<Args>()
};

/// The options with which no record is printed.
const NOT_ABOUT_RECORDS: [&str; 4] = ["verify", "copy_to", "verify_index_only", "index_sanity_check"];

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("input").required(true).multiple(true).args(["paths", "files"])))]
struct Args {
    /// Files to print, partitions to search, or directories to list.
    #[arg(value_name = "FILE")]
    paths: Vec<String>,
    /// The same, separated by commas.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    files: Vec<String>,
    /// Show each record with its key and value. Every decoder and format implies this.
    #[arg(long)]
    print_data_log: bool,
    /// Print each record, but not its key and value.
    #[arg(long)]
    deep_iteration: bool,
    /// Leave out the records' metadata, and control records.
    #[arg(long)]
    skip_record_metadata: bool,
    /// Exit after this many records.
    #[arg(short = 'n', long, value_name = "N", value_parser = values::whole_number::<u64>, allow_negative_numbers = true)]
    #[arg(conflicts_with_all = NOT_ABOUT_RECORDS)]
    count: Option<u64>,
    /// Print records as kt consume does: %t topic, %p partition, %o offset, %T timestamp, %d its date and time, %k key, %s
    /// value, %h headers, %K and %S sizes. Leaves out the records that consumers do not get.
    #[arg(short, long, value_name = "FORMAT", allow_hyphen_values = true)]
    #[arg(conflicts_with_all = NOT_ABOUT_RECORDS, conflicts_with_all = ["output", "jq"])]
    format: Option<String>,

    /// Check the files and their CRCs, and tell what Kafka does when it starts on them. Give the server.properties of a node, or all its
    /// log directories.
    #[arg(long, help_heading = "Damage")]
    verify: bool,
    /// Print the intact, committed records of a partition or a segment, and report the lost offsets.
    #[arg(long, help_heading = "Damage")]
    #[arg(conflicts_with_all = ["verify", "max_bytes", "verify_index_only", "index_sanity_check"])]
    salvage: bool,
    /// With --salvage, write a repaired copy of each partition into this directory instead.
    #[arg(long, value_name = "DIRECTORY", requires = "salvage", help_heading = "Damage")]
    #[arg(conflicts_with_all = ["from_offset", "to_offset", "from_time", "to_time", "last", "filter", "key", "producer_id"])]
    #[arg(value_parser = kt_frame::args::output::path())]
    copy_to: Option<PathBuf>,
    /// With --salvage, also print the records of aborted and unfinished transactions.
    #[arg(long, requires = "salvage", conflicts_with = "copy_to", help_heading = "Damage")]
    uncommitted: bool,
    /// With --salvage, also print the deleted records that the first segment still has.
    #[arg(long, requires = "salvage", conflicts_with = "copy_to", help_heading = "Damage")]
    deleted: bool,

    /// Skip records below this offset.
    #[arg(short = 'O', long, visible_alias = "offset", value_name = "OFFSET", value_parser = parse_start)]
    #[arg(allow_negative_numbers = true, help_heading = "Selection")]
    from_offset: Option<i64>,
    /// Skip records at or above this offset.
    #[arg(long, visible_alias = "until-offset", value_name = "OFFSET", value_parser = values::whole_number::<i64>)]
    #[arg(allow_negative_numbers = true, help_heading = "Selection")]
    to_offset: Option<i64>,
    /// Skip records before this time: 2026-11-21T09:00:00Z, '2h ago'.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, help_heading = "Selection")]
    from_time: Option<String>,
    /// Only the records of the last 10m.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = values::duration, hide = true)]
    #[arg(conflicts_with_all = ["from_time", "verify"])]
    last: Option<std::time::Duration>,
    /// Skip records at or after this time.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, help_heading = "Selection")]
    to_time: Option<String>,
    /// Search, like grep. Only records that match: 'key=a', 'value~^err', 'header.trace!=x'. If repeated, all must match.
    #[arg(long, value_name = "CONDITION", help_heading = "Selection")]
    filter: Vec<String>,
    /// Only records with this key.
    #[arg(long, value_name = "KEY", help_heading = "Selection")]
    key: Option<String>,
    /// Only the batches and transaction markers of this producer.
    #[arg(long, value_name = "ID", help_heading = "Selection")]
    producer_id: Option<i64>,
    /// Read only this much of each segment, such as 10MiB.
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<i32>, help_heading = "Selection")]
    max_bytes: Option<i32>,

    #[command(flatten)]
    decoders: DecoderArgs,

    /// Compare an index with its segment, and print no entries.
    #[arg(long, help_heading = "Indexes")]
    verify_index_only: bool,
    /// Only check an index as a starting broker does.
    #[arg(long, help_heading = "Indexes")]
    index_sanity_check: bool,
    /// Size of the largest batch that an index points to.
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<i32>, default_value = "5MiB")]
    #[arg(help_heading = "Indexes")]
    max_message_size: i32,

    #[command(flatten)]
    formats: FormatArgs,
    #[command(flatten)]
    registry: RegistryArgs,
}

#[derive(Debug, clap::Args)]
struct DecoderArgs {
    /// Decode the records of the consumer offsets topic.
    #[arg(long, help_heading = "Decoders")]
    offsets_decoder: bool,
    /// Decode the records of the transaction state topic.
    #[arg(long, help_heading = "Decoders")]
    transaction_log_decoder: bool,
    /// Decode the cluster metadata log and its checkpoints.
    #[arg(long, help_heading = "Decoders")]
    cluster_metadata_decoder: bool,
    /// Decode the records of the remote log metadata topic.
    #[arg(long, help_heading = "Decoders")]
    remote_log_metadata_decoder: bool,
    /// Decode the records of the share group state topic.
    #[arg(long, help_heading = "Decoders")]
    share_group_state_decoder: bool,
    /// One of Kafka's decoder classes, for values, such as org.apache.kafka.tools.api.LongDecoder.
    #[arg(long, value_name = "CLASS", num_args = 0..=1, default_missing_value = STRING_DECODER)]
    #[arg(help_heading = "Decoders")]
    value_decoder_class: Option<String>,
    /// The same for keys.
    #[arg(long, value_name = "CLASS", num_args = 0..=1, default_missing_value = STRING_DECODER)]
    #[arg(help_heading = "Decoders")]
    key_decoder_class: Option<String>,
}

// The command connects to no cluster, but a context or a client property may name a schema registry.
#[derive(Debug, clap::Args)]
struct RegistryArgs {
    /// Context that names the schema registry.
    #[arg(long, value_name = "NAME", help_heading = "Schemas")]
    context: Option<String>,
    #[command(flatten)]
    route: RouteArgs,
}

/// A dump that still lacks its decoder, because only the session knows the schema registry.
struct Request {
    dump: DumpLog,
    formats: Formats,
    registry: RegistryArgs,
    /// `None` unless records are printed as a consumer prints them.
    printing: Option<Printing>,
}

impl Verb for Args {
    type Request = Request;

    const CONNECTS: bool = false;
    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(mut self, ui: &Ui) -> CliResult<Request> {
        self.warn_of_unused(ui)?;

        self.filter.extend(self.key.as_ref().map(|key| format!("key={key}")));

        let action = self.action();
        let formats = std::mem::take(&mut self.formats).read()?;
        let prints_data_by_default = matches!(action, Action::Salvage(_)) || self.count.is_some();
        let print_data = self.print_data_log
            || self.decoders.is_given()
            || formats.has_any()
            || self.format.is_some()
            || (prints_data_by_default && !self.deep_iteration);
        let printing = self.printing(ui, print_data)?;
        let filters = self
            .filter
            .iter()
            .map(|text| Filter::parse(text).map_err(CliError::usage));

        let now = Utc::now();
        let selection = Selection {
            has_match: false.into(),
            offsets: bounds(self.from_offset, self.to_offset),
            times: bounds(
                time_ms(self.from_time.as_deref(), now)?.or(self.last.map(values::time_ago_ms)),
                time_ms(self.to_time.as_deref(), now)?,
            ),
            producer_id: self.producer_id,
            filters: filters.collect::<CliResult<_>>()?,
            schemas: None,
        };

        let options = Options {
            is_like_kafka: false,
            print_data,
            // A batch's header has only its largest timestamp, so these selections must look at each record.
            deep: print_data || self.deep_iteration || self.to_time.is_some() || !self.filter.is_empty(),
            skip_record_metadata: self.skip_record_metadata,
            passes_records: false,
            max_records: self.count,
            verify_only: self.verify_index_only,
            sanity_only: self.index_sanity_check,
            selection: Arc::new(selection),
            max_message_size: Ok(self.max_message_size),
            max_bytes: Ok(self.max_bytes.unwrap_or(i32::MAX)),
            decoder: self.decoders.decoder(),
        };

        let listed = self.files.iter().flat_map(|list| kt_dump_log::split_commas(list));
        let dump = DumpLog {
            paths: Paths::Checked(listed.chain(self.paths).collect()),
            action,
            options,
            record_style: None,
        };

        Ok(Request {
            dump,
            formats,
            registry: self.registry,
            printing,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let Request {
            mut dump,
            formats,
            registry,
            printing,
        } = request;
        let props = registry.props(ui, session, &formats)?;

        // A printer decodes the records that it gets, so the engine then needs a decoder only for filters.
        let selection = Arc::get_mut(&mut dump.options.selection).expect("nothing shares it yet");
        if printing.is_none() || !selection.filters.is_empty() {
            selection.schemas = schema_decoder(ui, &formats, &props, printing.is_some())?;
        }

        dump.record_style = printing.map(|printing| RecordStyle {
            printing: Printing { formats, ..printing },
            props,
        });
        dump_log::run(ui, dump)
    }
}

impl Args {
    /// Returns `None` for Kafka's text and for JSON.
    fn printing(&self, ui: &Ui, print_data: bool) -> CliResult<Option<Printing>> {
        if let Some(text) = &self.format {
            return Ok(Some(Printing {
                template: Some(Printing::template(ui, text)?),
                ..Printing::default()
            }));
        }

        // These ask for metadata and checks that only Kafka's text has.
        let wants_metadata = (self.deep_iteration && !print_data) || self.verify_index_only || self.index_sanity_check;

        Ok((ui.format() == Format::Table && !wants_metadata).then(Printing::default))
    }

    fn action(&self) -> Action {
        match &self.copy_to {
            Some(dir) => Action::Copy(dir.clone()),
            None if self.salvage => Action::Salvage(Extras {
                uncommitted: self.uncommitted,
                deleted: self.deleted,
            }),
            None if self.verify => Action::Verify,
            None => Action::Print,
        }
    }

    fn warn_of_unused(&self, ui: &Ui) -> CliResult {
        let mut decoders = self.decoders.flags().map(|(option, _)| option);
        if let Some(first) = decoders.next() {
            for option in decoders.chain(self.decoders.class_options()) {
                ui.warn(&format!("warning: --{option} has no effect with --{first}"))?;
            }
        }
        Ok(())
    }
}

impl DecoderArgs {
    /// The flags that are given, in Kafka's order of precedence.
    fn flags(&self) -> impl Iterator<Item = (&'static str, Decoder)> {
        let all = [
            (self.offsets_decoder, "offsets-decoder", Decoder::Offsets),
            (
                self.transaction_log_decoder,
                "transaction-log-decoder",
                Decoder::TransactionLog,
            ),
            (
                self.cluster_metadata_decoder,
                "cluster-metadata-decoder",
                Decoder::ClusterMetadata,
            ),
            (
                self.remote_log_metadata_decoder,
                "remote-log-metadata-decoder",
                Decoder::RemoteLogMetadata,
            ),
            (
                self.share_group_state_decoder,
                "share-group-state-decoder",
                Decoder::ShareGroupState,
            ),
        ];

        all.into_iter()
            .filter_map(|(is_given, option, decoder)| is_given.then_some((option, decoder)))
    }

    /// The options with a class that are given.
    fn class_options(&self) -> impl Iterator<Item = &'static str> {
        let value = self.value_decoder_class.is_some().then_some("value-decoder-class");
        let key = self.key_decoder_class.is_some().then_some("key-decoder-class");

        value.into_iter().chain(key)
    }

    fn is_given(&self) -> bool {
        self.flags().next().is_some() || self.class_options().next().is_some()
    }

    /// The engine reports an unknown class when it reaches a segment, because an index needs no decoder.
    fn decoder(&self) -> Result<Decoder, String> {
        if let Some((_, decoder)) = self.flags().next() {
            return Ok(decoder);
        }

        Ok(Decoder::Classes {
            value: class(self.value_decoder_class.as_deref())?,
            key: class(self.key_decoder_class.as_deref())?,
        })
    }
}

impl RegistryArgs {
    /// A dump that needs no schema works whatever the state of the contexts is.
    fn props(&self, ui: &Ui, session: &Session, formats: &Formats) -> CliResult<Properties> {
        if !formats.has_any() && self.context.is_none() {
            return Ok(Properties::new());
        }

        let given = ConnectionOptions {
            overrides: self.route.properties()?,
            ..ConnectionOptions::default()
        };
        let choice = Choice::in_context(ui, session, self.context.as_deref(), given)?;

        Ok(choice.props().clone())
    }
}

/// Returns `None` if keys and values are left as they are.
fn schema_decoder(
    ui: &Ui,
    formats: &Formats,
    props: &Properties,
    is_like_consumer: bool,
) -> CliResult<Option<Box<dyn kt_records::Decoder>>> {
    let unspecified = if is_like_consumer && ui.out_is_for_people() {
        Unspecified::Detect
    } else if formats.has_any() {
        Unspecified::AsIs
    } else {
        return Ok(None);
    };

    let setup = Setup {
        is_for_people: ui.out_is_for_people() && !ui.wants_data(),
        ..formats::setup(formats, props)
    };
    formats::decoder(ui, setup, unspecified)
}

/// Takes those values of a consumer's `--offset` that do not count from the end.
fn parse_start(text: &str) -> Result<i64, InvalidValue> {
    match text.parse() {
        Ok(Offset::From(Start::Offset(offset))) => Ok(offset),
        Ok(Offset::From(Start::Earliest)) => Ok(0),
        _ => Err(InvalidValue::Expected("start, or a number from 0")),
    }
}

fn class(name: Option<&str>) -> Result<Plain, String> {
    let name = name.unwrap_or(STRING_DECODER);

    Plain::of_class(name).ok_or_else(|| dump_log::unknown_class(name))
}

fn time_ms(text: Option<&str>, now: DateTime<Utc>) -> CliResult<Option<i64>> {
    text.map(|text| parse_time(text, now).map_err(CliError::usage))
        .transpose()
}

fn bounds(from: Option<i64>, to: Option<i64>) -> Range<i64> {
    from.unwrap_or(i64::MIN)..to.unwrap_or(i64::MAX)
}
