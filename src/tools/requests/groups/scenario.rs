//! Finds the offsets that a scenario stands for, and prints Kafka's warnings about them.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::args::time::{resolve_age, resolve_date_time};
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Output;
use kt_ops::groups::reset::{self, Missed, NewOffset, ResetError, To};

use super::csv::{self, PlanLine};
use super::reset::Resetter;
use super::{Groups, Scenario, Service, Topics, future_failed, partitions, plan, runtime_exception};
use crate::shared::plan_file;

type Offsets = Vec<(TopicPartition, i64)>;

pub(crate) const CHOOSE_A_SCENARIO: &str =
    "choose the new offsets, for example with --to-earliest, --to-latest or --to-datetime";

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
    async fn committed(&self, service: &Service) -> CliResult<HashMap<TopicPartition, i64>> {
        let mut committed = service.committed(self.group).await?;
        if let Some(topics) = &self.topics {
            committed.retain(|tp, _| topics.iter().any(|t| **t == *tp.topic));
        }
        Ok(committed)
    }
}

/// The new offsets in `HashMap` order. `None` if the scenario's file does not contain the group.
pub(crate) async fn new_offsets(ui: &mut Ui, resetter: &Resetter, scope: Scope<'_>) -> CliResult<Option<Offsets>> {
    let scenario = &resetter.request.scenario;
    if !scenario.is_file() {
        check_distinct(ui, &scope.partitions, scenario)?;
    }

    match scenario {
        Scenario::File(path) | Scenario::KafkasFile(path) => from_file(ui, resetter, path, scope.group).await,
        Scenario::Group(source) => from_group(ui, resetter, source, &scope).await.map(Some),
        _ => {
            let new = look_up(&resetter.service, &scope, position(ui, resetter)?).await?;
            with_warnings(ui, resetter, new).map(Some)
        }
    }
}

/// A scenario that is the same for all groups and partitions, with its time resolved.
#[derive(Clone, Copy)]
pub(super) enum Position {
    InLog(To<'static>),
    Current,
    ShiftedBy(i64),
}

pub(super) fn position(ui: &mut Ui, resetter: &Resetter) -> CliResult<Position> {
    Ok(Position::InLog(match &resetter.request.scenario {
        Scenario::Earliest => To::Earliest,
        Scenario::Latest => To::Latest,
        Scenario::Offset(offset) => To::Offset(*offset),
        Scenario::Timestamp(ms) => To::Time(*ms),
        Scenario::DateTime(text) => time_once(resetter, || resolve_date_time(ui, text))?,
        Scenario::Age(age) => time_once(resetter, || resolve_age(ui, *age))?,
        Scenario::Current => return Ok(Position::Current),
        Scenario::ShiftBy(by) => return Ok(Position::ShiftedBy(*by)),
        Scenario::Invalid(e) => return Err(CliError::Exception(e.clone())),
        Scenario::Missing | Scenario::File(_) | Scenario::KafkasFile(_) | Scenario::Group(_) => {
            return Err(no_scenario());
        }
    }))
}

#[boxed]
pub(super) async fn look_up(service: &Service, scope: &Scope<'_>, position: Position) -> CliResult<Vec<NewOffset>> {
    let committed;
    let to = match position {
        Position::InLog(to) => to,
        Position::Current => {
            committed = scope.committed(service).await?;
            To::Current(&committed)
        }
        Position::ShiftedBy(by) => {
            committed = scope.committed(service).await?;
            To::Shifted(&committed, by)
        }
    };

    match reset::new_offsets(&service.admin, &scope.partitions, to).await {
        Ok(new) => Ok(new),
        Err(ResetError::Request(e)) => Err(future_failed(&e)),
        Err(ResetError::NothingCommitted(tp)) => Err(CliError::usage_with_help(format!(
            "Cannot shift offset for partition {tp} since there is no current committed offset"
        ))),
    }
}

pub(crate) fn no_scenario() -> CliError {
    CliError::usage_with_help(
        "Option '[reset-offsets]' requires one of the following scenarios: [[to-offset], [shift-by], [to-datetime], \
         [by-duration], [to-earliest], [to-latest], [to-current], [from-file]]",
    )
}

/// Resolves the time for the first group, and keeps it for the others.
fn time_once(resetter: &Resetter, resolve: impl FnOnce() -> CliResult<i64>) -> CliResult<To<'static>> {
    if let Some(ms) = resetter.time_ms.get() {
        return Ok(To::Time(*ms));
    }

    let ms = resolve()?;
    Ok(To::Time(*resetter.time_ms.get_or_init(|| ms)))
}

/// Rejects duplicate partitions, like Java's `Collectors.toMap`. Java's message includes both values, which are
/// reproduced only for `--to-offset`.
pub(super) fn check_distinct(ui: &Ui, partitions: &[TopicPartition], scenario: &Scenario) -> CliResult {
    let mut seen = HashSet::new();
    let Some(tp) = partitions.iter().find(|tp| !seen.insert(*tp)) else {
        return Ok(());
    };

    let kafkas = match scenario {
        Scenario::Offset(to) => format!("Duplicate key {tp} (attempted merging values {to} and {to})"),
        _ => format!("Duplicate key {tp}"),
    };
    let text = ui.worded(kafkas, format!("partition {tp} is named twice"));
    Err(CliError::exception("java.lang.IllegalStateException", text))
}

/// Warns about the offsets that are not as asked for. Returns all of them in `HashMap` order.
pub(super) fn with_warnings(ui: &mut Ui, resetter: &Resetter, new: Vec<NewOffset>) -> CliResult<Offsets> {
    let needs_clean_stdout = resetter.request.exports && resetter.request.checks_first;

    let too_late = new.iter().filter(|new| new.instead_of == Some(Missed::Time));
    for tp in hash_map_order(too_late.map(|new| &new.partition).collect(), |tp| *tp) {
        let TopicPartition { topic, partition } = tp;
        let text = format!("Partition {partition} from topic {topic} is empty. Falling back to latest known offset.");
        // Kafka prints this one on stdout, even in an export, which it then cannot import.
        match ui.format() {
            Format::Kafka if !needs_clean_stdout => writeln!(ui.out(), "\nWarn: {text}")?,
            _ => ui.print_err(&format!(
                "warning: {tp} has no record at or after that time, so it gets its end offset"
            ))?,
        }
    }

    let new = hash_map_order(new, |new| &new.partition);
    for new in &new {
        if let Some(Missed::Offset(offset)) = new.instead_of {
            let tp = &new.partition;
            let set = new.offset;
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

/// The offsets of another group, which may be running.
async fn from_group(ui: &mut Ui, resetter: &Resetter, source: &str, scope: &Scope<'_>) -> CliResult<Offsets> {
    let Resetter { service, request, .. } = resetter;
    let source_service = super::any_kind::service_for(
        ui,
        &service.session,
        &service.admin,
        &Groups::Named(vec![source.to_owned()]),
    )
    .await?;

    let mut offsets = match kt_ops::groups::committed(&service.admin, source_service.kind, source).await {
        Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => HashMap::new(),
        found => found.map_err(|e| e.about(format!("cannot read the offsets of group '{source}'")))?,
    };

    let mut place = "any topic that this user may describe";
    if let Topics::Named(_) = request.topics {
        let named: HashSet<_> = scope.partitions.iter().collect();
        offsets.retain(|partition, _| named.contains(partition));
        place = "these topics";
    }
    if offsets.is_empty() {
        return Err(CliError::failed(format!(
            "--to-group: group '{source}' does not exist, or has no offsets in {place}; nothing was reset"
        )));
    }

    let new = reset::in_range(&service.admin, offsets.into_iter().collect()).await;
    with_warnings(ui, resetter, new.map_err(|e| future_failed(&e))?)
}

/// The group's offsets in the file. The first call reads all of it, before any group is reset.
async fn from_file(ui: &mut Ui, resetter: &Resetter, path: &str, group: &str) -> CliResult<Option<Offsets>> {
    let plan = match resetter.plan.get() {
        Some(plan) => plan,
        None => {
            let plan = read_plan(ui, resetter, path).await?;
            resetter.plan.get_or_init(|| plan)
        }
    };
    let Some(wanted) = plan.get(group) else {
        return Ok(None);
    };

    let new = reset::in_range(&resetter.service.admin, wanted.clone()).await;
    with_warnings(ui, resetter, new.map_err(|e| future_failed(&e))?).map(Some)
}

async fn read_plan(ui: &mut Ui, resetter: &Resetter, path: &str) -> CliResult<plan::Offsets> {
    let Resetter { service, request, .. } = resetter;
    if let Scenario::KafkasFile(_) = request.scenario {
        return read_as_in_kafka(&request.groups, path);
    }

    let groups = service.groups(&request.groups).await?;
    let plan = plan::load(ui, &service.admin, path, &groups).await?;

    // Kafka applies the whole file whatever topics are named. That must not reset more than the user has named.
    if let Topics::Named(topics) = &request.topics {
        let named: HashSet<_> = partitions::partitions_to_reset(ui, &service.admin, topics)
            .await?
            .into_iter()
            .collect();
        let in_file = plan.values().flatten().map(|(tp, _)| tp);

        if let Some(other) = in_file.filter(|tp| !named.contains(tp)).min() {
            return Err(CliError::failed(format!(
                "{path} also has an offset for {other}, and topics do not select rows of a file; \
                 remove that row, or name no topics"
            )));
        }
    }

    Ok(plan)
}

/// Kafka's `parseResetPlan`.
fn read_as_in_kafka(groups: &Groups, path: &str) -> CliResult<plan::Offsets> {
    let text = plan_file::read_as_in_java(path, |e| runtime_exception(&format!("java.io.IOException: {e}")))?;
    // Java's split drops empty strings at the end, but returns one for an empty text.
    let lines = text.trim_end_matches('\n').split('\n');
    let lacks_groups = csv::parse_line(lines.clone().next().unwrap_or_default(), false).is_ok();
    let single = groups.single().filter(|_| lacks_groups);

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
