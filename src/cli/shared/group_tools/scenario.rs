//! Reads the option that says where to reset to, and prints Kafka's warnings about the new offsets.

use std::collections::HashMap;

use indexmap::IndexMap;

use super::csv::{self, PlanLine};
use super::options::{SCENARIOS, opt};
use super::reset::old_offsets;
use super::{Service, future_failed, longs, plan, runtime_exception};
use crate::args::time::{java_date_time, time_ago, time_of_reset};
use crate::shared::plan_file;
use crate::ui::Format;
use crate::{CliError, CliResult, Ui};
use kt_formats::TopicPartition;
use kt_java::hash::hash_map_order;
use kt_java::output::Output;
use kt_ops::groups::reset::{self, Missed, NewOffset, ResetError, To};

pub use crate::args::time::age_ms;

type Offsets = Vec<(TopicPartition, i64)>;

const LOGGER: &str = "org.apache.kafka.tools.GroupOffsetsResetter";

/// What to reset.
#[derive(Debug)]
pub struct Scope<'a> {
    pub group: &'a str,
    pub partitions: Vec<TopicPartition>,
    /// The topics whose committed offsets count. `None` means all.
    pub topics: Option<Vec<String>>,
}

impl Scope<'_> {
    async fn committed(&self, service: &Service<'_>) -> CliResult<HashMap<TopicPartition, i64>> {
        let mut committed = old_offsets(service, self.group).await?;
        if let Some(topics) = &self.topics {
            committed.retain(|tp, _| topics.iter().any(|t| **t == *tp.topic));
        }
        Ok(committed)
    }
}

/// The new offsets in `HashMap` order. `None` if the plan of `--from-file` does not contain the group.
///
/// # Errors
/// No scenario is given, its value is invalid, or offsets cannot be looked up.
pub async fn new_offsets(ui: &mut Ui, service: &Service<'_>, scope: Scope<'_>) -> CliResult<Option<Offsets>> {
    let p = service.options;
    let admin = &service.admin;
    let partitions = &scope.partitions;
    let to = longs(p, opt::TO_OFFSET)?.first().copied();
    if !p.has(opt::FROM_FILE) {
        distinct(partitions, to)?;
    }
    let committed;
    let to = if let Some(offset) = to {
        To::Offset(offset)
    } else if p.has(opt::TO_EARLIEST) {
        To::Earliest
    } else if p.has(opt::TO_LATEST) {
        To::Latest
    } else if p.has(opt::SHIFT_BY) {
        let by = p.parsed::<i64>(opt::SHIFT_BY)?.unwrap_or_default();
        committed = scope.committed(service).await?;
        To::Shifted(&committed, by)
    } else if p.has(opt::TO_DATETIME) || p.has(opt::BY_DURATION) {
        To::Time(time_ms(ui, service)?)
    } else if p.has(opt::FROM_FILE) {
        let Some(wanted) = from_file(ui, service, scope.group).await? else {
            return Ok(None);
        };
        let new = reset::in_range(admin, wanted).await.map_err(|e| future_failed(&e))?;
        return with_warnings(ui, new).map(Some);
    } else if p.has(opt::TO_CURRENT) {
        committed = scope.committed(service).await?;
        To::Current(&committed)
    } else {
        let all: Vec<String> = SCENARIOS.iter().map(|s| format!("[{s}]")).collect();
        let all = all.join(", ");
        let text = format!("Option '[reset-offsets]' requires one of the following scenarios: [{all}]");
        let plain = "choose the new offsets, for example with --to-earliest, --to-latest or --to-datetime";
        return Err(CliError::usage_with_help(text).with_plain_message(plain));
    };
    match reset::new_offsets(admin, partitions, to).await {
        Ok(new) => with_warnings(ui, new).map(Some),
        Err(ResetError::Request(e)) => Err(future_failed(&e)),
        Err(ResetError::NothingCommitted(tp)) => Err(CliError::usage_with_help(format!(
            "Cannot shift offset for partition {tp} since there is no current committed offset"
        ))),
    }
}

/// The time of `--to-datetime` or `--by-duration`.
fn time_ms(ui: &mut Ui, service: &Service<'_>) -> CliResult<i64> {
    if let Some(ms) = service.time_ms.get() {
        return Ok(*ms);
    }
    let p = service.options;
    let ms = match p.values(opt::TO_DATETIME).next() {
        Some(text) => match time_of_reset(ui, text)? {
            Some(ms) => ms,
            None => java_date_time(text).map_err(|e| runtime_exception(&format!("java.text.ParseException: {e}")))?,
        },
        None => time_ago(ui, p.value(opt::BY_DURATION)?.unwrap_or_default())?,
    };
    Ok(*service.time_ms.get_or_init(|| ms))
}

/// Rejects duplicate partitions, like Java's `Collectors.toMap`. Java's message includes both values, which are
/// reproduced only for `--to-offset`.
fn distinct(partitions: &[TopicPartition], to: Option<i64>) -> CliResult {
    let mut seen = std::collections::HashSet::new();
    let Some(tp) = partitions.iter().find(|tp| !seen.insert(*tp)) else {
        return Ok(());
    };
    let values = to
        .map(|to| format!(" (attempted merging values {to} and {to})"))
        .unwrap_or_default();
    Err(CliError::exception(
        "java.lang.IllegalStateException",
        format!("Duplicate key {tp}{values}"),
    ))
}

/// Warns about the offsets that are not as asked for. Returns all of them in `HashMap` order.
fn with_warnings(ui: &mut Ui, new: Vec<NewOffset>) -> CliResult<Offsets> {
    let too_late = new.iter().filter(|new| new.instead_of == Some(Missed::Time));
    for tp in hash_map_order(too_late.map(|new| &new.partition).collect(), |tp| *tp) {
        let (partition, topic) = (tp.partition, &tp.topic);
        let text = format!("Partition {partition} from topic {topic} is empty. Falling back to latest known offset.");
        // Kafka prints this one on stdout.
        match ui.format() {
            Format::Kafka => writeln!(ui.out(), "\nWarn: {text}")?,
            _ => ui.print_err(&format!(
                "warning: {tp} has no record at or after that time, so it gets its end offset"
            ))?,
        }
    }
    let new = hash_map_order(new, |new| &new.partition);
    for new in &new {
        if let Some(Missed::Offset(offset)) = new.instead_of {
            let (tp, set) = (&new.partition, new.offset);
            let side = if offset > set {
                "higher than latest"
            } else {
                "lower than earliest"
            };
            let text =
                format!("New offset ({offset}) is {side} offset for topic partition {tp}. Value will be set to {set}.");
            ui.log("WARN", &text, LOGGER)?;
        }
    }
    Ok(new.into_iter().map(|new| (new.partition, new.offset)).collect())
}

/// Why a group is not reset if [`new_offsets`] has none for it.
pub(crate) fn no_plan(group: &str) -> String {
    let stop = if Output::Kafka4_4.applies() { "." } else { "" };
    format!("No reset plan for group {group} found{stop}")
}

/// The group's offsets in the plan of `--from-file`. The first call reads all of it, before any group is reset.
async fn from_file(ui: &mut Ui, service: &Service<'_>, group: &str) -> CliResult<Option<Offsets>> {
    if let Some(plan) = service.plan.get() {
        return Ok(plan.get(group).cloned());
    }
    let path = service.options.values(opt::FROM_FILE).next().unwrap_or_default();
    let plan = match ui.rules().reads_like_java {
        true => read_as_in_kafka(service, path)?,
        false => plan::load(ui, &service.admin, path, &service.groups().await?).await?,
    };
    Ok(service.plan.get_or_init(|| plan).get(group).cloned())
}

/// Kafka's `parseResetPlan`.
fn read_as_in_kafka(service: &Service<'_>, path: &str) -> CliResult<plan::Offsets> {
    let text = plan_file::read_as_in_java(path, |e| runtime_exception(&format!("java.io.IOException: {e}")))?;
    // Java's split drops empty strings at the end, but returns one for an empty text.
    let lines = text.trim_end_matches('\n').split('\n');
    let lacks_groups = csv::parse_line(lines.clone().next().unwrap_or_default(), false).is_ok();
    let mut groups = service.options.values(opt::GROUP);
    let single = match (groups.next(), groups.next()) {
        (Some(group), None) if lacks_groups => Some(group),
        _ => None,
    };
    let mut offsets: HashMap<String, IndexMap<TopicPartition, i64>> = HashMap::new();
    for (count, line) in lines.enumerate() {
        if count == plan::MAX_ROWS {
            return Err(CliError::failed(format!("{path}: {}", plan::too_many_rows())));
        }
        let PlanLine { group, tp, offset } =
            csv::parse_line(line, single.is_none()).map_err(|e| runtime_exception(&e))?;
        if offset < 0 {
            return Err(CliError::usage_with_help("Invalid negative offset".to_string()));
        }
        let group = group.or(single.map(String::from)).unwrap_or_default();
        offsets.entry(group).or_default().insert(tp, offset);
    }
    let offsets = offsets
        .into_iter()
        .map(|(group, all)| (group, all.into_iter().collect()));
    Ok(offsets.collect())
}
