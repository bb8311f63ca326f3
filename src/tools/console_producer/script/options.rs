//! The options of `kafka-console-producer.sh`, and the producer and reader properties that result from them.

use kt_client::props::Properties;
use kt_frame::args::key_values::{self, given};
use kt_frame::cluster::{Access, ConnectionOptions, Session, Target, properties_file};
use kt_frame::{CliError, CliResult, Dialect, Opt, Parsed, Ui};

pub use crate::console_producer::LINE_READER;
use crate::console_producer::tuning::{Profile, Tuning, defaults};

kt_frame::options! {
    BATCH_SIZE = Opt::value("batch-size", "Integer: size").default(defaults::BATCH_SIZE).help("Maximum size of a partition's batch, in bytes (batch.size)."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to").help("Brokers to connect to: HOST:PORT, separated by commas."),
    COMMAND_CONFIG = Opt::value("command-config", "String: config file").help("File with producer properties. --command-property overrides it."),
    COMMAND_PROPERTY = Opt::value("command-property", "String: producer_prop").help("Producer property, key=value. May be repeated."),
    COMPRESSION_CODEC = Opt::optional("compression-codec", "String: compression-codec").help("none, gzip, snappy, lz4 or zstd. Without a value: gzip."),
    HELP = Opt::flag("help").help("Print this help."),
    LINE_READER = Opt::value("line-reader", "String: reader_class").default(super::LINE_READER).help("Class that parses input into records."),
    MAX_BLOCK_MS = Opt::value("max-block-ms", "Long: max block on send").default(defaults::MAX_BLOCK_MS).help("How long a send waits for the topic's metadata, in ms."),
    MAX_MEMORY_BYTES = Opt::value("max-memory-bytes", "Long: total memory in bytes").default(defaults::BUFFER_MEMORY).help("Memory for unsent records, in bytes (buffer.memory)."),
    MAX_PARTITION_MEMORY_BYTES = Opt::value("max-partition-memory-bytes", "Integer: memory in bytes per partition")
        .default(defaults::BATCH_SIZE)
        .deprecated()
        .help("Same as --batch-size, which replaces it."),
    MESSAGE_SEND_MAX_RETRIES = Opt::value("message-send-max-retries", "Integer").default(defaults::RETRIES).help("How often to retry a failed send (retries)."),
    METADATA_EXPIRY_MS = Opt::value("metadata-expiry-ms", "Long: metadata expiration interval").default(defaults::METADATA_MAX_AGE_MS).help("How often to refresh metadata, in ms (metadata.max.age.ms)."),
    PRODUCER_PROPERTY = Opt::value("producer-property", "String: producer_prop").deprecated().help("Same as --command-property, which replaces it."),
    PRODUCER_CONFIG = Opt::value("producer.config", "String: config file").deprecated().help("Same as --command-config, which replaces it."),
    PROPERTY = Opt::value("property", "String: prop").deprecated().help("Same as --reader-property, which replaces it."),
    READER_CONFIG = Opt::value("reader-config", "String: config file").help("File with reader properties. --reader-property overrides it."),
    READER_PROPERTY = Opt::value("reader-property", "String: prop").help(
        "How to parse lines, key=value: parse.key, parse.headers, ignore.error (true or false), key.separator, \
         headers.delimiter, headers.separator, headers.key.separator, null.marker. May be repeated. With parse.headers and \
         parse.key, a line is h1:v1,h2:v2<TAB>key<TAB>value.",
    ),
    REQUEST_REQUIRED_ACKS = Opt::value("request-required-acks", "String: request required acks").default(defaults::ACKS).help("How many replicas must acknowledge a record (acks)."),
    REQUEST_TIMEOUT_MS = Opt::value("request-timeout-ms", "Integer: request timeout ms").default(defaults::REQUEST_TIMEOUT_MS).help("How long to wait for a response, in ms."),
    RETRY_BACKOFF_MS = Opt::value("retry-backoff-ms", "Long").default(defaults::RETRY_BACKOFF_MS).help("How long to wait before a retry, in ms."),
    SOCKET_BUFFER_SIZE = Opt::value("socket-buffer-size", "Integer: size").default(defaults::SEND_BUFFER_BYTES).help("Size of the socket's send buffer, in bytes (send.buffer.bytes)."),
    SYNC = Opt::flag("sync").help("Wait for the acknowledgement of each record before sending the next."),
    TIMEOUT = Opt::value("timeout", "Long: timeout_ms").default(defaults::LINGER_MS).help("How long to wait for more records to fill a batch, in ms (linger.ms)."),
    TOPIC = Opt::value("topic", "String: topic").help("Topic to write to."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

/// Deprecated options and their replacements, in the order of Kafka's warnings.
const RENAMED: [(&Opt, &Opt); 3] = [
    (opt::PRODUCER_PROPERTY, opt::COMMAND_PROPERTY),
    (opt::PRODUCER_CONFIG, opt::COMMAND_CONFIG),
    (opt::PROPERTY, opt::READER_PROPERTY),
];

/// Checks option combinations and warns about deprecated options (Kafka: `ConsoleProducerOptions.checkArgs`).
pub fn check(ui: &mut Ui, options: &Parsed) -> CliResult {
    check_renamed(ui, options, &RENAMED)
}

/// Like [`check`], for Confluent's tools. All of their documentation uses `--property`, so they do not warn about it.
pub(super) fn check_as_confluent(ui: &mut Ui, options: &Parsed) -> CliResult {
    check_renamed(ui, options, &RENAMED[..2])
}

fn check_renamed(ui: &mut Ui, options: &Parsed, renamed: &[(&Opt, &Opt)]) -> CliResult {
    options.require(&[opt::TOPIC])?;

    // Kafka looks for a conflict of the files first.
    let mut conflicts = renamed.to_vec();
    conflicts.swap(0, 1);
    for (old, new) in conflicts {
        if options.has(old) && options.has(new) {
            return Err(CliError::usage_with_help(format!(
                "Options --{new} and --{old} cannot be specified together."
            )));
        }
    }

    for (old, new) in renamed {
        if options.has(old) {
            ui.print_deprecation(&format!(
                "Warning: --{old} is deprecated and will be removed in a future version. Use --{new} instead."
            ))?;
        }
    }
    if options.has(opt::MAX_PARTITION_MEMORY_BYTES) {
        ui.print_deprecation(
            "Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka 5.0. Use --batch-size instead."
        )?;
    }
    if options.lacks(opt::BOOTSTRAP_SERVER) || options.has(opt::BOOTSTRAP_SERVER) {
        validate_bootstrap(options.value(opt::BOOTSTRAP_SERVER)?).map_err(CliError::usage_with_help)?;
    }
    Ok(())
}

/// Kafka: `ToolsUtils.validateBootstrapServer`.
///
/// # Errors
/// No servers, or one without a port. The messages end with an empty line, as in Kafka.
pub fn validate_bootstrap(servers: Option<&str>) -> Result<(), String> {
    let Some(servers) = servers.filter(|s| !s.trim().is_empty()) else {
        return Err("Error while validating the bootstrap address\n".to_string());
    };
    // The host may be empty, which means localhost.
    let has_port = |s: &str| {
        let port = s.rsplit_once(':').map_or("", |(_, port)| port);
        !port.is_empty() && port.bytes().all(|b| b.is_ascii_digit())
    };
    // Java's `split` drops trailing empty parts.
    let parts: Vec<&str> = servers.split(',').collect();
    let used = parts.iter().rposition(|p| !p.is_empty()).map_or(0, |i| i + 1);
    if used > 0 && parts[..used].iter().all(|s| has_port(s)) {
        Ok(())
    } else {
        Err("Please provide valid host:port like host1:9091,host2:9092\n".to_string())
    }
}

pub(super) fn open_target(ui: &Ui, session: &Session, options: &Parsed) -> CliResult<Target> {
    let config_file = match options.value(opt::PRODUCER_CONFIG)? {
        Some(f) => Some(f),
        None => options.value(opt::COMMAND_CONFIG)?,
    };
    let connection = ConnectionOptions {
        servers: options.value(opt::BOOTSTRAP_SERVER)?,
        controllers: None,
        config_file,
        overrides: key_values::of_options(options, &[opt::PRODUCER_PROPERTY, opt::COMMAND_PROPERTY]),
    };

    session.choose_with(ui, connection)?.open(ui, session, Access::Change)
}

pub(super) fn tuning(options: &Parsed) -> CliResult<Tuning> {
    let codec = match options.value(opt::COMPRESSION_CODEC)? {
        // Kafka's script overrides the property `compression.type` even without the option.
        _ if !options.has(opt::COMPRESSION_CODEC) => "none",
        None | Some("") => "gzip",
        Some(codec) => codec,
    };

    // The fields are in the order in which Kafka reports invalid numbers.
    Ok(Tuning {
        profile: Profile::Kafka,
        compression_type: Some(codec.to_owned()),
        linger_ms: given(options, opt::TIMEOUT)?,
        acks: given(options, opt::REQUEST_REQUIRED_ACKS)?,
        request_timeout_ms: given(options, opt::REQUEST_TIMEOUT_MS)?,
        retries: given(options, opt::MESSAGE_SEND_MAX_RETRIES)?,
        retry_backoff_ms: given(options, opt::RETRY_BACKOFF_MS)?,
        send_buffer_bytes: given(options, opt::SOCKET_BUFFER_SIZE)?,
        buffer_memory: given(options, opt::MAX_MEMORY_BYTES)?,
        batch_size: batch_size(options)?,
        metadata_max_age_ms: given(options, opt::METADATA_EXPIRY_MS)?,
        max_block_ms: given(options, opt::MAX_BLOCK_MS)?,
    })
}

/// In Kafka, the deprecated option overrides its replacement.
fn batch_size(options: &Parsed) -> CliResult<Option<i32>> {
    let new = given(options, opt::BATCH_SIZE)?;
    let old = given(options, opt::MAX_PARTITION_MEMORY_BYTES)?;

    Ok(old.or(new))
}

/// Returns the line reader's properties (Kafka: `ConsoleProducerOptions.readerProps`).
pub fn reader_props(options: &Parsed) -> CliResult<Properties> {
    let mut props = match options.value(opt::READER_CONFIG)? {
        Some(file) => properties_file::read(Dialect::Kafka, file).map_err(|e| CliError::failed(e.text()))?,
        None => Properties::new(),
    };

    props.override_with(&key_values::of_options(options, &[opt::PROPERTY, opt::READER_PROPERTY]));
    Ok(props)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_need_ports() {
        for good in ["a:1", "a:1,b:2", "[::1]:9", "PLAINTEXT://a:1", "a:1,", ":1"] {
            assert_eq!(validate_bootstrap(Some(good)), Ok(()), "{good}");
        }
        for bad in ["a", "a:1,b", "a:x", ":", ","] {
            assert!(
                validate_bootstrap(Some(bad))
                    .unwrap_err()
                    .starts_with("Please provide valid host:port"),
                "{bad}"
            );
        }
        assert!(
            validate_bootstrap(None)
                .unwrap_err()
                .starts_with("Error while validating")
        );
    }
}
