//! `kafka-console-consumer.sh` (Kafka: `ConsoleConsumer`): prints records to standard output.

pub mod options;

use std::time::Duration;

use kt_frame::args::opts::OptError;
use kt_frame::args::tool::{Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::{CliResult, Parsed, Ui, runs};
use kt_lines::format::Format;

use self::options::opt;
use super::printer::{Formatter, Printing};
use super::{Behavior, Consume, Consumer, Extent, Reading, Subscription};

pub static TOOL: Tool = Tool {
    script: "kafka-console-consumer",
    names: &["console-consumer"],
    about: "This tool helps to read data from Kafka topics and outputs it to standard output.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Read records",
    purpose: Purpose::Records,
    subjects: &[opt::TOPIC],
    ..Tool::DEFAULT
};

/// Kafka's consumer logs this when it joins a classic group.
const ADVERT: &str = "The consumer rebalance protocol (KIP-848) is production-ready! Set group.protocol=consumer to try it out. \
                      See https://kafka.apache.org/documentation/#consumer_rebalance_protocol";

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    consume(ui, session, &line.options, None).await
}

/// `confluent` is the format of the formatter that one of Confluent's scripts adds to the command line.
pub(crate) async fn consume(ui: &mut Ui, session: &Session, options: &Parsed, confluent: Option<Format>) -> CliResult {
    options::check(ui, options)?;

    let client = options::open_client(ui, session, options)?;
    let has_classic_protocol = client.props.has_classic_protocol();

    let start = options::start(options)?;
    let timeout_ms = options.parsed::<i64>(opt::TIMEOUT_MS)?;
    let printing = printing(ui, options, confluent)?;
    let partition = options.parsed::<i32>(opt::PARTITION)?;
    let subscription = match options.value(opt::TOPIC)? {
        Some(topic) => Subscription::Topics(vec![topic.to_owned()]),
        None => Subscription::Pattern(options.value(opt::INCLUDE)?.unwrap_or_default().to_owned()),
    };

    // Kafka reads this option only after it has created its consumer, and then reports the error as a failed run.
    let max_messages = options.parsed::<i32>(opt::MAX_MESSAGES);

    let reading = Reading {
        subscription,
        partitions: Vec::from_iter(partition),
        extent: Extent::Live(start),
        from_group: None,
        key: None,
        max_messages: max_messages.clone().ok().flatten().and_then(|n| u64::try_from(n).ok()),
        timeout: timeout_ms
            .and_then(|ms| u64::try_from(ms).ok())
            .map(Duration::from_millis),
        counts_last_per_partition: false,
        skips_undecodable: options.has(opt::SKIP_MESSAGE_ON_ERROR),
        reports_total: true,
        prints_systest_events: options.has(opt::ENABLE_SYSTEST_EVENTS),
        behavior: Behavior::KAFKA,
    };
    let consumer = Consumer::new(ui, client, Consume { reading, printing }).await?;

    if has_classic_protocol && partition.is_none() {
        ui.print_err(ADVERT)?;
    }

    match max_messages {
        Ok(_) => consumer.run(ui).await,
        Err(e) => consumer.fail(ui, e.exception(), &e.to_string()),
    }
}

/// Reads the options of the formatter, which the share consumer has as well.
pub(crate) fn printing(ui: &mut Ui, options: &Parsed, confluent: Option<Format>) -> CliResult<Printing> {
    // All of Confluent's documentation uses `--property`, so its tools do not warn about it.
    let props = match confluent {
        Some(_) => options::read_formatter_props(ui, options)?,
        None => options::formatter_props(ui, options)?,
    };

    let formatter = match (confluent, options.has(opt::FORMATTER)) {
        (Some(_), true) => return Err(OptError::Multiple(opt::FORMATTER.name).into()),
        (Some(format), false) => Some(Formatter::Confluent(format)),
        (None, true) => options.value(opt::FORMATTER)?.map(Formatter::by_class).transpose()?,
        (None, false) => None,
    };

    Ok(Printing {
        formatter,
        props,
        shows_topic: !options.has(opt::TOPIC),
        deserializes_like_kafka: true,
        ..Printing::default()
    })
}
