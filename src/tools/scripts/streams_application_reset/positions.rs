//! Where an application continues to read its input topics.

use std::collections::{HashMap, HashSet};

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_frame::args::time::{java_date_time, time_ago, time_of_reset};
use kt_frame::{CliError, CliResult, Parsed, Ui};
use kt_java::hash::hash_map_order;
use kt_java::lang;
use kt_java::lang::parse_int;

use super::options::opt;
use super::warn;
use crate::requests::groups::plan;
use crate::shared::plan_file;

type Positions = Vec<(TopicPartition, i64)>;

/// The time or the plan of `kt TOOL`, which reads them before it removes members. A script has neither: like Kafka's,
/// it reads them when it seeks.
#[derive(Default)]
pub(super) struct Given {
    time_ms: Option<i64>,
    plan: Option<Positions>,
}

impl Given {
    pub(super) async fn read(ui: &mut Ui, admin: &Admin, p: &Parsed, group: &str) -> CliResult<Self> {
        let mut given = Self::default();
        if !ui.dialect().has_safeguards() {
            return Ok(given);
        }
        if let Some(text) = p.value(opt::TO_DATETIME)? {
            given.time_ms = time_of_reset(ui, text)?;
        } else if let Some(text) = p.value(opt::BY_DURATION)? {
            given.time_ms = Some(time_ago(ui, text)?);
        } else if let Some(path) = p.value(opt::FROM_FILE)? {
            let plan = plan::load(ui, admin, path, &[group.to_owned()]).await?.remove(group);
            let none = || CliError::failed(format!("{path}: it has no offsets for '{group}'"));
            given.plan = Some(plan.ok_or_else(none)?);
        }
        Ok(given)
    }
}

/// Determines new positions like the consumer in Kafka's tool.
pub(super) struct Seeker<'a> {
    pub admin: &'a Admin,
    pub options: &'a Parsed,
    pub group: &'a str,
    pub given: &'a Given,
    /// Whether `--shift-by` counts from the start of partitions without a committed offset, not from their end.
    pub seeks_to_earliest: bool,
}

/// The ends of the partitions.
pub(super) async fn latest(admin: &Admin, partitions: &[TopicPartition]) -> CliResult<Positions> {
    look_up(admin, partitions, OffsetSpec::Latest).await
}

async fn look_up(admin: &Admin, partitions: &[TopicPartition], spec: OffsetSpec) -> CliResult<Positions> {
    let lookups: Vec<_> = partitions.iter().map(|tp| (tp.clone(), spec)).collect();
    let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    found.into_iter().map(|(tp, info)| Ok((tp, info?.offset))).collect()
}

impl Seeker<'_> {
    /// The new position of each partition, in the given order.
    pub(super) async fn positions(&self, ui: &mut Ui, partitions: &[TopicPartition]) -> CliResult<Positions> {
        let p = self.options;
        if let Some(offset) = p.parsed::<i64>(opt::TO_OFFSET)? {
            let wanted = partitions.iter().map(|tp| (tp.clone(), offset)).collect();
            return self.clamp(ui, partitions, wanted).await;
        }
        if p.has(opt::TO_LATEST) {
            return latest(self.admin, partitions).await;
        }
        if let Some(by) = p.parsed::<i64>(opt::SHIFT_BY)? {
            let current = self.current(partitions).await?.into_iter();
            let wanted = current.map(|(tp, offset)| (tp, offset.wrapping_add(by))).collect();
            return self.clamp(ui, partitions, wanted).await;
        }
        if let Some(ms) = self.given.time_ms {
            return self.at_time(ui, partitions, ms).await;
        }
        if let Some(text) = p.value(opt::TO_DATETIME)? {
            let ms = java_date_time(text).map_err(|e| failed(ui, "java.text.ParseException", e))?;
            return self.at_time(ui, partitions, ms).await;
        }
        if let Some(text) = p.value(opt::BY_DURATION)? {
            let ms = time_ago(ui, text)?;
            return self.at_time(ui, partitions, ms).await;
        }
        if let Some(path) = p.value(opt::FROM_FILE)? {
            let plan = match &self.given.plan {
                Some(plan) => plan.clone(),
                None => read_as_in_kafka(ui, path)?,
            };
            check_plan(&plan, partitions)?;
            return self.clamp(ui, partitions, plan).await;
        }
        look_up(self.admin, partitions, OffsetSpec::Earliest).await
    }

    /// The committed offsets, or the end or start of partitions that have none.
    async fn current(&self, partitions: &[TopicPartition]) -> CliResult<Positions> {
        let asked = [(self.group.to_string(), Some(partitions.to_vec()))];
        let committed = self.admin.list_group_offsets(&asked, false).await.remove(0).1?;
        let committed: HashMap<TopicPartition, i64> = committed
            .into_iter()
            .filter_map(|(tp, o)| Some((tp, o?.offset)))
            .collect();
        let without = partitions.iter().filter(|tp| !committed.contains_key(tp));
        let without: Vec<TopicPartition> = without.cloned().collect();
        let spec = match self.seeks_to_earliest {
            true => OffsetSpec::Earliest,
            false => OffsetSpec::Latest,
        };
        let mut all = look_up(self.admin, &without, spec).await?;
        all.extend(committed);
        Ok(all)
    }

    /// Kafka's `checkOffsetRange`: clamps offsets to the range of the log, with a warning for each. Also warns about
    /// offsets that are exactly at its start or end, like Kafka.
    async fn clamp(&self, ui: &mut Ui, partitions: &[TopicPartition], wanted: Positions) -> CliResult<Positions> {
        let starts: HashMap<_, _> = look_up(self.admin, partitions, OffsetSpec::Earliest)
            .await?
            .into_iter()
            .collect();
        let ends: HashMap<_, _> = latest(self.admin, partitions).await?.into_iter().collect();
        let mut set = HashMap::new();
        for (tp, offset) in hash_map_order(wanted, |(tp, _)| tp) {
            let (Some(start), Some(end)) = (starts.get(&tp), ends.get(&tp)) else {
                continue;
            };
            let (used, side) = if offset >= *end {
                (*end, "higher than latest")
            } else if offset <= *start {
                (*start, "lower than earliest")
            } else {
                (offset, "")
            };
            if !side.is_empty() {
                warn(
                    ui,
                    &format!("New offset ({offset}) is {side} offset. Value will be set to {used}"),
                )?;
            }
            set.insert(tp, used);
        }
        Ok(partitions.iter().filter_map(|tp| set.remove_entry(tp)).collect())
    }

    /// The first offset at or after a time, or the end of partitions without one.
    async fn at_time(&self, ui: &mut Ui, partitions: &[TopicPartition], ms: i64) -> CliResult<Positions> {
        let mut found = look_up(self.admin, partitions, OffsetSpec::Timestamp(ms)).await?;
        for (tp, offset) in found.iter_mut().filter(|(_, offset)| *offset == -1) {
            let ends = latest(self.admin, std::slice::from_ref(tp)).await?;
            *offset = ends.first().map_or(0, |(_, end)| *end);
            let text = format!(
                "Partition {} from topic {} is empty, without a committed record. Falling back to latest known offset.",
                tp.partition, tp.topic
            );
            warn(ui, &text)?;
        }
        Ok(found)
    }
}

/// An error that Kafka's tool announces with a line of its own. If that line cannot be printed, neither can the error.
fn failed(ui: &mut Ui, class: &'static str, text: impl Into<String>) -> CliError {
    if let Err(e) = ui.as_in_kafka(|ui| ui.print_err("ERROR: Resetting offsets failed.")) {
        return e;
    }
    CliError::exception(class, text)
}

fn read_as_in_kafka(ui: &mut Ui, path: &str) -> CliResult<Positions> {
    let text = plan_file::read_as_in_java(path, |e| failed(ui, "java.io.IOException", e))?;
    parse_plan(&text).map_err(|e| match e {
        BadPlan::Format(text) => failed(ui, "java.text.ParseException", text),
        BadPlan::Number(text) => CliError::exception("java.lang.NumberFormatException", text),
    })
}

#[derive(Debug, PartialEq, Eq)]
enum BadPlan {
    Format(&'static str),
    Number(String),
}

/// Parses lines of `topic,partition,offset` (Kafka: `parseResetPlan`).
fn parse_plan(text: &str) -> Result<Positions, BadPlan> {
    if text.is_empty() {
        return Err(BadPlan::Format("Error parsing reset plan CSV file. It is empty,"));
    }
    let mut plan: HashMap<TopicPartition, i64> = HashMap::new();
    for line in lang::split(text, '\n') {
        let [topic, partition, offset] = lang::split(line, ',')[..] else {
            let text = "Reset plan CSV file is not following the format `TOPIC,PARTITION,OFFSET`.";
            return Err(BadPlan::Format(text));
        };
        let partition = parse_int(partition).map_err(BadPlan::Number)?;
        let not_a_number = |_| BadPlan::Number(format!("For input string: \"{offset}\""));
        let offset = offset.parse().map_err(not_a_number)?;
        plan.insert(TopicPartition::new(topic, partition), offset);
    }
    let mut plan: Positions = plan.into_iter().collect();
    plan.sort();
    Ok(plan)
}

/// Checks that the plan and the input topics have the same partitions. Kafka fails with a NullPointerException.
fn check_plan(plan: &Positions, partitions: &[TopicPartition]) -> CliResult {
    let planned: HashSet<_> = plan.iter().map(|(tp, _)| tp).collect();
    if let Some(tp) = partitions.iter().find(|tp| !planned.contains(tp)) {
        return Err(CliError::illegal_argument(format!(
            "The reset plan has no offset for {tp}"
        )));
    }
    let inputs: HashSet<_> = partitions.iter().collect();
    match plan.iter().find(|(tp, _)| !inputs.contains(tp)) {
        Some((tp, _)) => Err(CliError::illegal_argument(format!(
            "The reset plan has an offset for {tp}, which is not a partition of an input topic"
        ))),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plans_have_three_columns() {
        let plan = parse_plan("t,0,5\nt,1,7\nt,0,6\n").unwrap();
        assert_eq!(
            plan,
            [(TopicPartition::new("t", 0), 6), (TopicPartition::new("t", 1), 7)]
        );
        assert_eq!(
            parse_plan("t,x,5"),
            Err(BadPlan::Number("For input string: \"x\"".to_string()))
        );
        assert!(matches!(parse_plan("g,t,0,5"), Err(BadPlan::Format(text)) if text.contains("TOPIC,PARTITION,OFFSET")));
        assert!(matches!(parse_plan(""), Err(BadPlan::Format(text)) if text.contains("empty")));
    }

    #[test]
    fn a_plan_covers_exactly_the_input_topics() {
        let all = [TopicPartition::new("t", 0), TopicPartition::new("t", 1)];
        let plan = |n: usize| all[..n].iter().map(|tp| (tp.clone(), 1)).collect::<Positions>();
        assert!(check_plan(&plan(2), &all).is_ok());
        assert_eq!(
            check_plan(&plan(1), &all).unwrap_err().to_string(),
            "The reset plan has no offset for t-1"
        );
        assert!(
            check_plan(&plan(2), &all[..1])
                .unwrap_err()
                .to_string()
                .contains("an offset for t-1")
        );
    }
}
