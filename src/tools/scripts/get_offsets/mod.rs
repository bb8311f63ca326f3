//! `kafka-get-offsets.sh`: prints offsets of partitions (Kafka: `GetOffsetShell`, `TopicPartitionFilter`).
//!
//! Like Kafka, omits partitions that have no offset for `--time`.

mod filter;

use indexmap::IndexMap;
use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, OffsetInfo, OffsetSpec};
use kt_formats::TopicPartition;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::time::time_as_meant;
use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::cluster::{Access, Session, Target, log_client_error};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Dialect, Opt, Parsed, Tool, Ui};
use kt_java::output::Older;
use serde_json::json;

use crate::console_producer::script::options::validate_bootstrap;
use filter::TopicPartitionFilter;

pub static TOOL: Tool = Tool {
    script: "kafka-get-offsets",
    names: &["get-offsets", "offsets"],
    about: "An interactive shell for getting topic-partition offsets.",
    opts: opt::TABLE,
    grammar: Grammar::JoptSimpleWithPrefix("Error occurred: "),
    run: kt_frame::runs!(run),
    summary: "Show the first and last offsets of partitions",
    purpose: Purpose::Topics,
    subjects: &[opt::TOPIC],
    shapes: &[&OFFSETS],
    examples: &[
        ("kt get-offsets orders", "Show where each partition ends"),
        (
            "kt get-offsets orders --time '1h ago'",
            "Show the first offsets of the last hour",
        ),
    ],
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: HOST1:PORT1,...,HOST3:PORT3")
        .help("REQUIRED: Brokers to connect to: HOST1:PORT1,HOST2:PORT2."),
    COMMAND_CONFIG = Opt::value("command-config", "String: config file").help("Client properties file."),
    EXCLUDE_INTERNAL_TOPICS = Opt::flag("exclude-internal-topics").help("Exclude internal topics."),
    HELP = Opt::flag("help").help("Print this help."),
    PARTITIONS = Opt::value("partitions", "String: partition ids")
        .help("Only these partitions, comma-separated. Cannot be combined with --topic-partitions."),
    TIME = Opt::value(
        "time",
        "String: <timestamp> / -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / -5 or \
         latest-tiered / -6 or earliest-pending-upload",
    )
    .default("latest")
    .help("Offset to look up. A timestamp is in milliseconds since 1970 and selects the first record at or after it, if there is one."),
    TOPIC = Opt::value("topic", "String: topic")
        .kind(OptionKind::List("|"))
        .aliases(&["include", "pattern", "topics"])
        .help("Regular expression that matches the whole topic name. By default all topics. Cannot be combined with --topic-partitions."),
    TOPIC_PARTITIONS = Opt::value("topic-partitions", "String: topic1:1,topic2:0-3,topic3,topic4:5-,topic5:-3").help(
        "Comma-separated patterns: TOPIC, TOPIC:PARTITIONS or :PARTITIONS. TOPIC is a regular expression. PARTITIONS is a \
         number, FROM-TO (excluding TO), FROM- or -TO.",
    ),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

static OFFSETS: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("offset", "the requested offset"),
        table::number("timestamp", "timestamp of the record at the offset, in ms"),
        table::number("leader_epoch", "leader epoch of that record"),
    ],
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let end = offsets(ui, session, &line.options).await;
    ui.end_as_in_kafka(end, |_, e| match e {
        CliError::Exception(e) | CliError::Request(e) => Err(CliError::failed(format!("Error occurred: {}", e.text()))),
        CliError::Failed { message, script_exit } => Err(CliError::Failed {
            message: format!("Error occurred: {message}"),
            script_exit,
        }),
        other => Err(other),
    })
}

async fn offsets(ui: &mut Ui, session: &Session, p: &Parsed) -> CliResult {
    p.require(&[opt::BOOTSTRAP_SERVER])?;
    if p.has(opt::BOOTSTRAP_SERVER) {
        validate_bootstrap(p.value(opt::BOOTSTRAP_SERVER)?).map_err(CliError::usage_with_help)?;
    }
    if p.has(opt::TOPIC_PARTITIONS) && (p.has(opt::TOPIC) || p.has(opt::PARTITIONS)) {
        return Err(CliError::failed(
            "--topic-partitions cannot be used with --topic or --partitions",
        ));
    }
    let spec = offset_spec(ui.dialect(), p.value(opt::TIME)?.unwrap_or("latest"))?;
    let filter = match p.value(opt::TOPIC_PARTITIONS)? {
        Some(patterns) => TopicPartitionFilter::of_patterns(patterns),
        None => TopicPartitionFilter::of_topic_and_partitions(p.value(opt::TOPIC)?, p.value(opt::PARTITIONS)?),
    };
    let filter = filter.map_err(CliError::failed)?;
    let mut target = Target::open(ui, session, p, Access::Read)?;
    target.connect.props.set("client.id", "GetOffsetShell");
    target.typed.report_overridden(ui, &target.connect.props)?;
    let admin = target.admin(ui).await?;
    let partitions = match partitions(&admin, &filter, p.has(opt::EXCLUDE_INTERNAL_TOPICS)).await {
        Ok(partitions) => partitions,
        Err(e) => {
            log_client_error(ui, &target.connect, &e)?;
            return Err(CliError::failed(e.to_string()));
        }
    };
    if partitions.is_empty() {
        return Err(CliError::failed(ui.worded(
            "Could not match any topic-partitions with the specified filters",
            "there is no such topic or partition",
        )));
    }
    let lookups: Vec<_> = partitions.into_iter().map(|tp| (tp, spec)).collect();
    let items = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    print(ui, items)
}

fn print(ui: &mut Ui, items: Vec<(TopicPartition, Result<OffsetInfo, ApiError>)>) -> CliResult {
    let mut found: Vec<(TopicPartition, OffsetInfo)> = Vec::new();
    let mut failed = false;
    let prints_empty_offsets = Older::EmptyOffsets.applies() && ui.format() == Format::Kafka;

    for (tp, info) in items {
        match info {
            Ok(info) if info.offset == -1 && !prints_empty_offsets => {}
            Ok(info) => found.push((tp, info)),
            Err(e) => {
                failed = true;
                ui.print_err(&format!(
                    "Skip getting offsets for topic-partition {tp} due to error: {e}"
                ))?;
            }
        }
    }
    if ui.format() == Format::Kafka {
        // Sorted as text: t-10 before t-2.
        found.sort_by_cached_key(|(tp, _)| tp.to_string());
        for (tp, info) in &found {
            match info.offset {
                -1 => writeln!(ui.out(), "{}:{}:", tp.topic, tp.partition)?,
                offset => writeln!(ui.out(), "{}:{}:{offset}", tp.topic, tp.partition)?,
            }
        }
    } else {
        found.sort_by(|a, b| a.0.cmp(&b.0));
        let mut sheet = Sheet::new(&OFFSETS);
        for (tp, info) in &found {
            let timestamp = Some(info.timestamp).filter(|t| *t >= 0);
            sheet.push(vec![
                json!(&*tp.topic),
                json!(tp.partition),
                json!(info.offset),
                json!(timestamp),
                json!(info.leader_epoch),
            ]);
        }
        if failed {
            sheet.say_if_empty("No offset could be read.");
        }
        sheet.print(ui)?;
    }
    if failed {
        Err(CliError::reported_with_exit_zero())
    } else {
        Ok(())
    }
}

/// The partitions that the filter accepts.
async fn partitions(
    admin: &Admin,
    filter: &TopicPartitionFilter,
    exclude_internal: bool,
) -> Result<Vec<TopicPartition>, ApiError> {
    let mut tests = IndexMap::new();
    for topic in admin.list_topics(!exclude_internal).await? {
        if let Some(allows) = filter.of_topic(&topic.name).map_err(ApiError::kafka)? {
            tests.insert(topic.name, allows);
        }
    }
    let topics: Vec<String> = tests.keys().cloned().collect();
    let mut partitions = Vec::new();
    for (topic, described) in admin.describe_topics(&topics, false).await {
        let numbers = described?.partitions.into_iter().map(|p| p.partition);
        let chosen = numbers.filter(|n| tests[&topic](*n));
        partitions.extend(chosen.map(|n| TopicPartition::new(topic.as_str(), n)));
    }
    Ok(partitions)
}

/// Kafka's `parseOffsetSpec`. `kt get-offsets` also accepts times such as `2h ago`.
fn offset_spec(dialect: Dialect, time: &str) -> CliResult<OffsetSpec> {
    let named = match time {
        "latest" => Some(OffsetSpec::Latest),
        "earliest" => Some(OffsetSpec::Earliest),
        "max-timestamp" => Some(OffsetSpec::MaxTimestamp),
        "earliest-local" => Some(OffsetSpec::EarliestLocal),
        "latest-tiered" => Some(OffsetSpec::LatestTiered),
        "earliest-pending-upload" => Some(OffsetSpec::EarliestPendingUpload),
        _ => None,
    };
    if let Some(spec) = named {
        return Ok(spec);
    }
    let number = time.strip_prefix('+').unwrap_or(time).parse::<i64>();
    if !matches!(number, Ok(..=0))
        && let Some(ms) = time_as_meant(dialect, time.trim_start_matches('+'), chrono::Utc::now())?
    {
        return Ok(OffsetSpec::Timestamp(ms));
    }
    let number = number.map_err(|_| {
        CliError::failed(format!(
            "Malformed time argument {time}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or \
             earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp"
        ))
    })?;
    Ok(match number {
        -1 => OffsetSpec::Latest,
        -2 => OffsetSpec::Earliest,
        -3 => OffsetSpec::MaxTimestamp,
        -4 => OffsetSpec::EarliestLocal,
        -5 => OffsetSpec::LatestTiered,
        -6 => OffsetSpec::EarliestPendingUpload,
        ms => OffsetSpec::Timestamp(ms),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offset_specs_are_parsed() {
        assert_eq!(offset_spec(Dialect::Kafka, "-3").unwrap(), OffsetSpec::MaxTimestamp);
        assert_eq!(
            offset_spec(Dialect::Kafka, "earliest-pending-upload").unwrap(),
            OffsetSpec::EarliestPendingUpload
        );
        assert_eq!(
            offset_spec(Dialect::Kafka, "1700000000000").unwrap(),
            OffsetSpec::Timestamp(1_700_000_000_000)
        );
        assert_eq!(offset_spec(Dialect::Kafka, "-9").unwrap(), OffsetSpec::Timestamp(-9));
        assert!(
            offset_spec(Dialect::Kafka, "Latest")
                .unwrap_err()
                .to_string()
                .starts_with("Malformed time argument Latest. Please use")
        );
    }
}
