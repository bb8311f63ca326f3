//! The options of `kafka-dump-log.sh` and the `kt` extensions.

use std::sync::Arc;

use crate::args::opts::OptError;
use crate::records::record_format::{Reader, options as format};
use crate::{CliError, CliResult, Opt, Parsed};

use super::decoder::Decoder;
use super::selection::Selection;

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

/// The command line. As in Kafka, values that only one kind of file needs are parsed when such a file is reached.
#[derive(Debug)]
pub(super) struct Options {
    parsed: Parsed,
    pub(super) files: Vec<String>,
    /// Files were given, even if only as `--files ,`.
    pub(super) has_files: bool,
    pub(super) print_data: bool,
    pub(super) deep: bool,
    pub(super) skip_record_metadata: bool,
    pub(super) verify_only: bool,
    pub(super) sanity_only: bool,
    pub(super) verify: bool,
    pub(super) selection: Arc<Selection>,
}

impl Options {
    pub(super) fn new(parsed: Parsed, reader: Reader) -> CliResult<Self> {
        let print_data = parsed.has(opt::PRINT_DATA_LOG)
            || parsed.has(opt::VALUE_DECODER_CLASS)
            || parsed.has(opt::KEY_DECODER_CLASS)
            || format::has_format(&parsed)
            || DECODERS.iter().any(|(flag, _)| parsed.has(flag));
        let mut files = parsed
            .value(opt::FILES)?
            .map(super::java::split_commas)
            .unwrap_or_default();
        files.extend(parsed.positional.iter().cloned());
        Ok(Options {
            has_files: !files.is_empty() || parsed.has(opt::FILES),
            files,
            print_data,
            deep: print_data
                || [opt::DEEP_ITERATION, opt::TO_TIME, opt::FILTER]
                    .iter()
                    .any(|name| parsed.has(name)),
            skip_record_metadata: parsed.has(opt::SKIP_RECORD_METADATA),
            verify_only: parsed.has(opt::VERIFY_INDEX_ONLY),
            sanity_only: parsed.has(opt::INDEX_SANITY_CHECK),
            verify: parsed.has(opt::VERIFY),
            selection: Arc::new(Selection::new(&parsed, reader)?),
            parsed,
        })
    }

    pub(super) fn max_message_size(&self) -> CliResult<i32> {
        self.int(opt::MAX_MESSAGE_SIZE)
    }

    pub(super) fn max_bytes(&self) -> CliResult<i32> {
        self.int(opt::MAX_BYTES)
    }

    fn int(&self, option: &Opt) -> CliResult<i32> {
        let value: Result<Option<i32>, OptError> = self.parsed.parsed(option);
        Ok(value?.unwrap_or(i32::MAX))
    }

    /// Returns the decoder for keys and values.
    ///
    /// # Errors
    /// A decoder class is not one of Kafka's.
    pub(super) fn decoder(&self) -> CliResult<Decoder> {
        if let Some((_, decoder)) = DECODERS.iter().find(|(flag, _)| self.parsed.has(flag)) {
            return Ok(*decoder);
        }
        let class = |option: &Opt| -> CliResult<_> {
            let class = self.parsed.value(option)?.unwrap_or(STRING_DECODER);
            super::decoder::Plain::of_class(class).ok_or_else(|| {
                let advice =
                    "Use StringDecoder, DefaultDecoder, IntegerDecoder or LongDecoder of org.apache.kafka.tools.api.";
                CliError::failed(format!(
                    "Failed to load decoder class\nCaused by: ClassNotFoundException: {class}\n{}",
                    kt_client::java_class::cannot_run(class, advice)
                ))
            })
        };
        let value = class(opt::VALUE_DECODER_CLASS)?;
        Ok(Decoder::Classes {
            key: class(opt::KEY_DECODER_CLASS)?,
            value,
        })
    }
}
