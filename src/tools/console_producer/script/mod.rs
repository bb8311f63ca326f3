//! `kafka-console-producer.sh` (Kafka: `ConsoleProducer`): sends lines from standard input as records.

pub mod options;

use kt_frame::args::opts::OptError;
use kt_frame::args::tool::{Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::{CliError, CliResult, Parsed, Ui, runs};
use kt_lines::format::Format;

use self::options::{LINE_READER, opt};
use super::{Behavior, Delivery, Produce, Syntax};
use crate::console_producer;

pub static TOOL: Tool = Tool {
    script: "kafka-console-producer",
    names: &["console-producer"],
    about: "This tool helps to read data from standard input and publish it to Kafka.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Write records",
    purpose: Purpose::Records,
    subjects: &[opt::TOPIC],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    produce(ui, session, &line.options, None).await
}

/// `confluent` is the format of the line reader that one of Confluent's scripts adds to the command line.
pub(crate) async fn produce(ui: &mut Ui, session: &Session, options: &Parsed, confluent: Option<Format>) -> CliResult {
    match confluent {
        Some(_) => options::check_as_confluent(ui, options)?,
        None => options::check(ui, options)?,
    }

    let confluent = match confluent {
        Some(_) if options.has(opt::LINE_READER) => return Err(OptError::Multiple(opt::LINE_READER.name).into()),
        Some(format) => Some(format),
        None => format_of_line_reader(options)?,
    };
    let topic = options.value(opt::TOPIC)?.unwrap_or_default().to_owned();
    let syntax = Syntax::new(ui, options::reader_props(options)?, confluent)?;
    let target = options::open_target(ui, session, options)?;

    let request = Produce {
        topic,
        feed: console_producer::Feed::Stdin,
        rate: None,
        syntax,
        tuning: options::tuning(options)?,
        delivery: Delivery::Independent,
        is_sync: options.has(opt::SYNC),
        prints_receipts: false,
        behavior: Behavior::KAFKA,
    };
    console_producer::run(ui, &target, request).await
}

/// `None` for Kafka's own line reader.
fn format_of_line_reader(options: &Parsed) -> CliResult<Option<Format>> {
    let class = options.value(opt::LINE_READER)?.unwrap_or_default();

    match Format::of_line_reader(class) {
        None if class != LINE_READER => Err(CliError::failed(format!("java.lang.ClassNotFoundException: {class}"))),
        format => Ok(format),
    }
}
