//! The options of `kafka-dump-log.sh` and the `kt` extensions.

use std::sync::Arc;

use crate::args::time::parse_time;
use crate::records::record_format::options as format;
use crate::{CliError, CliResult, Opt, Parsed};

use kt_dump_log::{Decoder, Options, Plain, Selection};
use kt_ops::records::{self, Filter};

const STRING_DECODER: &str = "org.apache.kafka.tools.api.StringDecoder";

crate::options! {
    PRINT_DATA_LOG = Opt::flag("print-data-log").help(
        "If set, printing the messages content when dumping data logs. Automatically set if any decoder option is specified.",
    ),
    VERIFY_INDEX_ONLY = Opt::flag("verify-index-only").help("If set, just verify the index log without printing its content."),
    INDEX_SANITY_CHECK = Opt::flag("index-sanity-check").help(
        "If set, just checks the index sanity without printing its content. This is the same check that is executed on broker startup to determine if an index needs rebuilding or not.",
    ),
    FILES = Opt::value("files", "String: file1, file2, ...")
        .help("REQUIRED: The comma separated list of data and index log files to be dumped."),
    MAX_MESSAGE_SIZE = Opt::value("max-message-size", "Integer: size").help("Size of largest message.").default("5242880"),
    MAX_BYTES = Opt::value("max-bytes", "Integer: size")
        .help("Limit the amount of total batches read in bytes avoiding reading the whole .log file(s).")
        .default("2147483647"),
    DEEP_ITERATION = Opt::flag("deep-iteration").help(
        "If set, uses deep instead of shallow iteration. Automatically set if print-data-log is enabled.",
    ),
    VALUE_DECODER_CLASS = Opt::optional("value-decoder-class", "String")
        .help("If set, used to deserialize the messages. This class should implement org.apache.kafka.tools.api.Decoder trait. Custom jar should be available in kafka/libs directory.")
        .default(STRING_DECODER),
    KEY_DECODER_CLASS = Opt::optional("key-decoder-class", "String")
        .help("If set, used to deserialize the keys. This class should implement org.apache.kafka.tools.api.Decoder trait. Custom jar should be available in kafka/libs directory.")
        .default(STRING_DECODER),
    OFFSETS_DECODER = Opt::flag("offsets-decoder")
        .help("If set, log data will be parsed as offset data from the __consumer_offsets topic."),
    TRANSACTION_LOG_DECODER = Opt::flag("transaction-log-decoder")
        .help("If set, log data will be parsed as transaction metadata from the __transaction_state topic."),
    CLUSTER_METADATA_DECODER = Opt::flag("cluster-metadata-decoder").help("If set, log data will be parsed as cluster metadata records."),
    REMOTE_LOG_METADATA_DECODER = Opt::flag("remote-log-metadata-decoder").help(
        "If set, log data will be parsed as TopicBasedRemoteLogMetadataManager (RLMM) metadata records. Instead, the value-decoder-class option can be used if a custom RLMM implementation is configured.",
    ),
    SHARE_GROUP_STATE_DECODER = Opt::flag("share-group-state-decoder")
        .help("If set, log data will be parsed as share group state data from the __share_group_state topic."),
    SKIP_RECORD_METADATA = Opt::flag("skip-record-metadata")
        .help("Skip metadata when printing records. This flag also skips control records."),
    HELP = Opt::flag("help").help("Print usage information."),
    VERSION = Opt::flag("version").help("Display Kafka version."),
    FROM_OFFSET = Opt::value("from-offset", "Long: offset")
        .extension()
        .help("Skip records below this offset."),
    TO_OFFSET = Opt::value("to-offset", "Long: offset")
        .extension()
        .help("Skip records at or above this offset."),
    FROM_TIME = Opt::value("from-time", "TIME")
        .extension()
        .help("Skip records before this time: ISO-8601, '2h ago', or ms since 1970."),
    TO_TIME = Opt::value("to-time", "TIME")
        .extension()
        .help("Skip records at or after this time. Reads every record, like --deep-iteration."),
    FILTER = Opt::value("filter", "FIELD OP TEXT").extension().help(
        "Only show records whose key, value or header.NAME equals (=), differs from (!=), matches (~) or does not match (!~) \
         the text: 'key=a', 'value~^err', 'header.trace!=x'. If repeated, all filters must match. Reads every record, like --deep-iteration.",
    ),
    VERIFY = Opt::flag("verify").extension().help(
        "Check the files instead of printing them: batch checksums, offset order, and indexes against the log. Prints one row per file and fails on damage.",
    ),
    KEY_FORMAT = *format::KEY_FORMAT,
    VALUE_FORMAT = *format::VALUE_FORMAT,
    SCHEMA_REGISTRY = *format::SCHEMA_REGISTRY,
    AVSC = *format::AVSC,
    PROTO = *format::PROTO,
    PROTO_PATH = *format::PROTO_PATH,
    MESSAGE = *format::MESSAGE,
    JSON_SCHEMA = *format::JSON_SCHEMA,
    KEY_SCHEMA = *format::KEY_SCHEMA,
    FRAMING = *format::FRAMING,
    AVRO_JSON = *format::AVRO_JSON,
}

/// Decoder flags in order of precedence.
const DECODERS: &[(&Opt, Decoder)] = &[
    (opt::OFFSETS_DECODER, Decoder::Offsets),
    (opt::TRANSACTION_LOG_DECODER, Decoder::TransactionLog),
    (opt::CLUSTER_METADATA_DECODER, Decoder::ClusterMetadata),
    (opt::REMOTE_LOG_METADATA_DECODER, Decoder::RemoteLogMetadata),
    (opt::SHARE_GROUP_STATE_DECODER, Decoder::ShareGroupState),
];

/// The files that `--files` and the words without dashes name.
pub(super) fn files(parsed: &Parsed) -> CliResult<Vec<String>> {
    let mut files = parsed
        .value(opt::FILES)?
        .map(kt_dump_log::split_commas)
        .unwrap_or_default();
    files.extend(parsed.positional.iter().cloned());
    Ok(files)
}

pub(super) fn of(parsed: &Parsed, schemas: Option<Box<dyn records::Decoder>>) -> CliResult<Options> {
    let has_any = |options: &[&Opt]| options.iter().any(|option| parsed.has(option));
    let print_data = has_any(&[opt::PRINT_DATA_LOG, opt::VALUE_DECODER_CLASS, opt::KEY_DECODER_CLASS])
        || format::has_format(parsed)
        || DECODERS.iter().any(|(flag, _)| parsed.has(flag));
    let limit = |option| match parsed.parsed(option) {
        Ok(given) => Ok(given.unwrap_or(i32::MAX)),
        Err(e) => Err(e.to_string()),
    };
    Ok(Options {
        print_data,
        deep: print_data || has_any(&[opt::DEEP_ITERATION, opt::TO_TIME, opt::FILTER]),
        skip_record_metadata: parsed.has(opt::SKIP_RECORD_METADATA),
        verify_only: parsed.has(opt::VERIFY_INDEX_ONLY),
        sanity_only: parsed.has(opt::INDEX_SANITY_CHECK),
        verify: parsed.has(opt::VERIFY),
        selection: Arc::new(selection(parsed, schemas)?),
        max_message_size: limit(opt::MAX_MESSAGE_SIZE),
        max_bytes: limit(opt::MAX_BYTES),
        decoder: decoder(parsed),
    })
}

fn selection(parsed: &Parsed, schemas: Option<Box<dyn records::Decoder>>) -> CliResult<Selection> {
    let now = chrono::Utc::now();
    let time = |option| -> CliResult<Option<i64>> {
        let parse = |text| parse_time(text, now).map_err(CliError::usage);
        parsed.value(option)?.map(parse).transpose()
    };
    let bounds = |from: Option<i64>, to: Option<i64>| from.unwrap_or(i64::MIN)..to.unwrap_or(i64::MAX);
    let filters: Result<Vec<Filter>, String> = parsed.values(opt::FILTER).map(Filter::parse).collect();
    Ok(Selection {
        offsets: bounds(parsed.parsed(opt::FROM_OFFSET)?, parsed.parsed(opt::TO_OFFSET)?),
        times: bounds(time(opt::FROM_TIME)?, time(opt::TO_TIME)?),
        filters: filters.map_err(CliError::usage)?,
        schemas,
    })
}

/// The decoder for keys and values, unless a class is not one of Kafka's.
fn decoder(parsed: &Parsed) -> Result<Decoder, String> {
    const ADVICE: &str =
        "Use StringDecoder, DefaultDecoder, IntegerDecoder or LongDecoder of org.apache.kafka.tools.api.";
    if let Some((_, decoder)) = DECODERS.iter().find(|(flag, _)| parsed.has(flag)) {
        return Ok(*decoder);
    }
    let class = |option: &Opt| {
        let class = parsed
            .value(option)
            .map_err(|e| e.to_string())?
            .unwrap_or(STRING_DECODER);
        Plain::of_class(class).ok_or_else(|| {
            let advice = kt_client::java_class::cannot_run(class, ADVICE);
            format!("Failed to load decoder class\nCaused by: ClassNotFoundException: {class}\n{advice}")
        })
    };
    let value = class(opt::VALUE_DECODER_CLASS)?;
    Ok(Decoder::Classes {
        key: class(opt::KEY_DECODER_CLASS)?,
        value,
    })
}
