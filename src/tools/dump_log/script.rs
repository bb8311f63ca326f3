//! `kafka-dump-log.sh`: prints the contents of log directory files (Kafka: `DumpLogSegments`).

use std::sync::Arc;

use kt_dump_log::{Decoder, Options, Plain, Selection};
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::Session;
use kt_frame::{CliResult, Opt, Parsed, Tool, Ui};

use super::{Action, DumpLog, Paths, STRING_DECODER, UNBOUNDED};
use crate::dump_log;

pub static TOOL: Tool = Tool {
    script: "kafka-dump-log",
    names: &["dump-log"],
    about: "This tool helps to parse a log file and dump its contents to the console, useful for debugging a seemingly corrupt log segment.",
    opts: opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "Print the contents of Kafka's log files",
    purpose: Purpose::Files,
    ..Tool::DEFAULT
};

kt_frame::options! {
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
}

/// Decoder flags in order of precedence.
const DECODERS: &[(&Opt, Decoder)] = &[
    (opt::OFFSETS_DECODER, Decoder::Offsets),
    (opt::TRANSACTION_LOG_DECODER, Decoder::TransactionLog),
    (opt::CLUSTER_METADATA_DECODER, Decoder::ClusterMetadata),
    (opt::REMOTE_LOG_METADATA_DECODER, Decoder::RemoteLogMetadata),
    (opt::SHARE_GROUP_STATE_DECODER, Decoder::ShareGroupState),
];

async fn run(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let parsed = &line.options;
    parsed.require(&[opt::FILES])?;

    // `--files ,` names none, and Kafka accepts that.
    let files = kt_dump_log::split_commas(parsed.value(opt::FILES)?.unwrap_or_default());
    let request = DumpLog {
        paths: Paths::Unchecked(files),
        action: Action::Print,
        options: options(parsed),
        record_style: None,
    };

    dump_log::run(ui, request)
}

fn options(parsed: &Parsed) -> Options {
    let print_data = parsed.has(opt::PRINT_DATA_LOG)
        || parsed.has(opt::VALUE_DECODER_CLASS)
        || parsed.has(opt::KEY_DECODER_CLASS)
        || DECODERS.iter().any(|(flag, _)| parsed.has(flag));
    let everything = Selection {
        has_match: false.into(),
        offsets: UNBOUNDED,
        times: UNBOUNDED,
        producer_id: None,
        filters: Vec::new(),
        schemas: None,
    };

    Options {
        is_like_kafka: true,
        print_data,
        deep: print_data || parsed.has(opt::DEEP_ITERATION),
        skip_record_metadata: parsed.has(opt::SKIP_RECORD_METADATA),
        passes_records: false,
        max_records: None,
        verify_only: parsed.has(opt::VERIFY_INDEX_ONLY),
        sanity_only: parsed.has(opt::INDEX_SANITY_CHECK),
        selection: Arc::new(everything),
        max_message_size: limit(parsed, opt::MAX_MESSAGE_SIZE),
        max_bytes: limit(parsed, opt::MAX_BYTES),
        decoder: decoder(parsed),
    }
}

/// Kafka converts the value when it reaches a file that needs it, so the engine takes the error's text until then.
fn limit(parsed: &Parsed, option: &Opt) -> Result<i32, String> {
    let given = parsed.parsed(option).map_err(|e| e.to_string())?;

    Ok(given.unwrap_or(i32::MAX))
}

fn decoder(parsed: &Parsed) -> Result<Decoder, String> {
    if let Some((_, decoder)) = DECODERS.iter().find(|(flag, _)| parsed.has(flag)) {
        return Ok(*decoder);
    }

    // Kafka loads the class for values first.
    Ok(Decoder::Classes {
        value: class(parsed, opt::VALUE_DECODER_CLASS)?,
        key: class(parsed, opt::KEY_DECODER_CLASS)?,
    })
}

fn class(parsed: &Parsed, option: &Opt) -> Result<Plain, String> {
    let class = parsed.value(option).map_err(|e| e.to_string())?;
    let class = class.unwrap_or(STRING_DECODER);

    Plain::of_class(class).ok_or_else(|| {
        let advice = dump_log::unknown_class(class);
        format!("Failed to load decoder class\nCaused by: ClassNotFoundException: {class}\n{advice}")
    })
}
