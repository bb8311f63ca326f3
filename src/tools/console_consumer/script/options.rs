//! The options of `kafka-console-consumer.sh`, and the consumer and formatter properties that result from them.

use kt_client::props::Properties;
use kt_frame::args::key_values;
use kt_frame::cluster::{Access, Choice, ConnectionOptions, Session, Target, properties_file};
use kt_frame::{CliError, CliResult, Opt, Parsed, Ui};
use kt_java::output::Older;

pub use crate::console_consumer::Start;
use crate::console_consumer::client::{self, Client, ClientSettings, DEFAULT_ISOLATION_LEVEL};
pub use crate::console_consumer::formatter::DEFAULT_FORMATTER;
use crate::console_consumer::printer::Printing;

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to").help("Brokers to connect to: HOST:PORT, separated by commas."),
    COMMAND_CONFIG = Opt::value("command-config", "String: config file").help("File with consumer properties. --command-property overrides it."),
    COMMAND_PROPERTY = Opt::value("command-property", "String: consumer_prop").help("Consumer property, key=value. May be repeated."),
    CONSUMER_PROPERTY = Opt::value("consumer-property", "String: consumer_prop").deprecated().help("Same as --command-property, which replaces it."),
    CONSUMER_CONFIG = Opt::value("consumer.config", "String: config file").deprecated().help("Same as --command-config, which replaces it."),
    ENABLE_SYSTEST_EVENTS = Opt::flag("enable-systest-events").help("Also print the consumer's lifecycle events."),
    FORMATTER = Opt::value("formatter", "String: class").default(DEFAULT_FORMATTER).help("Class that formats records."),
    FORMATTER_CONFIG = Opt::value("formatter-config", "String: config file").help("File with formatter properties. --formatter-property overrides it."),
    FORMATTER_PROPERTY = Opt::value("formatter-property", "String: prop").help(
        "How to print records, key=value: print.timestamp, print.key, print.offset, print.epoch, print.partition, \
         print.headers, print.value (true or false), key.separator, line.separator, headers.separator, null.literal, \
         key.deserializer, value.deserializer, headers.deserializer. May be repeated.",
    ),
    FROM_BEGINNING = Opt::flag("from-beginning").help("Without a committed offset, start at the earliest record instead of the end."),
    GROUP = Opt::value("group", "String: consumer group id").help("Consumer group to join."),
    HELP = Opt::flag("help").help("Print this help."),
    INCLUDE = Opt::value("include", "String: Java regex (String)").help("Regular expression for the topics to read."),
    ISOLATION_LEVEL = Opt::value("isolation-level", "String").default(DEFAULT_ISOLATION_LEVEL).help("read_committed hides records of uncommitted transactions."),
    KEY_DESERIALIZER = Opt::value("key-deserializer", "String: deserializer for keys").help("Class that deserializes keys."),
    MAX_MESSAGES = Opt::value("max-messages", "Integer: num_messages").help("Exit after this many records."),
    OFFSET = Opt::value("offset", "String: consume offset").default("latest").help("Where in the partition to start: a number, earliest or latest."),
    PARTITION = Opt::value("partition", "Integer: partition").help("Read only this partition. Starts at its end by default."),
    PROPERTY = Opt::value("property", "String: prop").deprecated().help("Same as --formatter-property, which replaces it."),
    SKIP_MESSAGE_ON_ERROR = Opt::flag("skip-message-on-error").help("Skip records that cannot be printed."),
    TIMEOUT_MS = Opt::value("timeout-ms", "Long: timeout_ms").help("Exit if no record arrives for this long, in ms."),
    TOPIC = Opt::value("topic", "String: topic").help("Topic to read."),
    VALUE_DESERIALIZER = Opt::value("value-deserializer", "String: deserializer for values").help("Class that deserializes values."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

/// Kafka: `ConsoleConsumerOptions.checkRequiredArgs`.
pub fn check(_ui: &Ui, options: &Parsed) -> CliResult {
    let refuse = |text: &str| Err(CliError::usage_with_help(text));
    if options.has(opt::TOPIC) == options.has(opt::INCLUDE) {
        return refuse("Exactly one of the following arguments is required: [topic], [include]");
    }
    if options.has(opt::PARTITION) {
        if !options.has(opt::TOPIC) {
            return refuse("The topic is required when partition is specified.");
        }
        if options.has(opt::FROM_BEGINNING) && options.has(opt::OFFSET) {
            return refuse("Options from-beginning and offset cannot be specified together.");
        }
    } else if options.has(opt::OFFSET) {
        return refuse("The partition is required when offset is specified.");
    }

    options.require(&[opt::BOOTSTRAP_SERVER])
}

pub(super) fn open_client(ui: &mut Ui, session: &Session, options: &Parsed) -> CliResult<Client> {
    let choice = choose(ui, session, options, opt::CONSUMER_CONFIG)?;
    let settings = ClientSettings {
        group: options.value(opt::GROUP)?.map(str::to_owned),
        has_partition: options.has(opt::PARTITION),
        from_beginning: options.has(opt::FROM_BEGINNING),
        isolation_level: key_values::given(options, opt::ISOLATION_LEVEL)?,
        prefers_earliest: false,
        prefers_committed: false,
        may_commit: true,
    };

    Client::open(ui, session, choice, &settings)
}

/// Returns the cluster with the properties that options and files set, and the group id if they set one. Warns about
/// deprecated options on stdout. `old_config` is the older name of `--command-config`.
///
/// # Errors
/// Conflicting options or group IDs, an unreadable file, or a protected cluster.
pub fn given_props(
    ui: &mut Ui,
    session: &Session,
    options: &Parsed,
    old_config: &Opt,
) -> CliResult<(Target, Option<String>)> {
    let choice = choose(ui, session, options, old_config)?;
    let group = client::group_id(&choice, options.value(opt::GROUP)?, old_config.name)?;

    Ok((choice.open(ui, session, Access::Change)?, group))
}

fn choose(ui: &mut Ui, session: &Session, options: &Parsed, old_config: &Opt) -> CliResult<Choice> {
    let renamed = [
        (opt::CONSUMER_PROPERTY, opt::COMMAND_PROPERTY),
        (old_config, opt::COMMAND_CONFIG),
    ];
    for (old, new) in renamed {
        if options.has(old) && options.has(new) {
            return Err(CliError::usage_with_help(format!(
                "Options --{old} and --{new} cannot be specified together."
            )));
        }
    }
    for (old, new) in renamed {
        if options.has(old) {
            warn_deprecated(ui, old, new)?;
        }
    }
    let overrides = key_values::parse(
        options
            .values(opt::CONSUMER_PROPERTY)
            .chain(options.values(opt::COMMAND_PROPERTY)),
    );
    let config_file = match options.value(old_config)? {
        Some(f) => Some(f),
        None => options.value(opt::COMMAND_CONFIG)?,
    };
    let given = ConnectionOptions {
        servers: options.value(opt::BOOTSTRAP_SERVER)?,
        controllers: None,
        config_file,
        overrides,
    };

    session.choose_with(ui, given)
}

/// Kafka prints this among the records. `kt console-share-consumer` prints it to stderr.
fn warn_deprecated(ui: &mut Ui, old: &Opt, new: &Opt) -> CliResult {
    let line = format!("Option --{old} is deprecated and will be removed in a future version. Use --{new} instead.");

    if Older::NoDeprecationNotices.applies() {
        return Ok(());
    }
    ui.print_problem(&line)
}

/// Kafka: `parseOffset`.
pub fn start(options: &Parsed) -> CliResult<Start> {
    if !options.has(opt::OFFSET) {
        return Ok(if options.has(opt::FROM_BEGINNING) {
            Start::Earliest
        } else {
            Start::Latest
        });
    }
    let text = options.value(opt::OFFSET)?.unwrap_or_default();
    Start::parse(text).ok_or_else(|| {
        CliError::usage_with_help(format!(
            "The provided offset value '{text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long."
        ))
    })
}

/// Returns the formatter's properties. Warns about the deprecated option on stdout.
pub fn formatter_props(ui: &mut Ui, options: &Parsed) -> CliResult<Properties> {
    if options.has(opt::PROPERTY) && options.has(opt::FORMATTER_PROPERTY) {
        return Err(CliError::usage_with_help(
            "Options --property and --formatter-property cannot be specified together.",
        ));
    }
    if options.has(opt::PROPERTY) {
        warn_deprecated(ui, opt::PROPERTY, opt::FORMATTER_PROPERTY)?;
    }

    read_formatter_props(ui, options)
}

pub(super) fn read_formatter_props(ui: &Ui, options: &Parsed) -> CliResult<Properties> {
    let file = match options.value(opt::FORMATTER_CONFIG)? {
        Some(file) => properties_file::read(ui.dialect(), file).map_err(|e| CliError::usage_with_help(e.text()))?,
        None => Properties::new(),
    };
    let deserializers = [
        options.value(opt::KEY_DESERIALIZER)?,
        options.value(opt::VALUE_DESERIALIZER)?,
    ];
    let overrides = key_values::of_options(options, &[opt::PROPERTY, opt::FORMATTER_PROPERTY]);

    Ok(Printing::formatter_props(file, deserializers, &overrides))
}
