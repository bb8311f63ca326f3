//! Where an application continues to read its input topics.

use std::collections::{HashMap, HashSet};

use kt_changes::groups::reset::offsets::{To, new_offsets};
use kt_changes::groups::reset::{Reset, ResetOffsets, ResetPlan, Scenario};
use kt_changes::groups::{Groups, Topics};
use kt_changes::operations::{Error, Unattended, Warning};
use kt_client::admin::Admin;
use kt_common::time::Readings;
use kt_formats::TopicPartition;
use kt_frame::args::plan_file;
use kt_frame::args::time::{java_date_time, time_ago, time_of_reset};
use kt_frame::{CliError, CliResult, Parsed, Ui};
use kt_java::lang;
use kt_java::lang::parse_int;

use super::options::opt;
use super::warn;
use crate::consumer_groups::plan;
use crate::front::{failure, print_warning};

type Positions = Vec<(TopicPartition, i64)>;

/// The time or the plan of `kt TOOL`, which reads them before it removes members. A script has neither: like Kafka's,
/// it reads them when it seeks.
#[derive(Default)]
pub(super) struct Given {
    time_ms: Option<i64>,
    /// The text of a time that may have been meant as a local one, which the reset checks.
    time_without_zone: Option<String>,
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
            given.time_without_zone = Readings::of(text, &chrono::Local::now()).map(|_| text.to_owned());
        } else if let Some(text) = p.value(opt::BY_DURATION)? {
            given.time_ms = Some(time_ago(ui, text)?);
        } else if let Some(path) = p.value(opt::FROM_FILE)? {
            let plan = plan::load(ui, admin, path, &Groups::one(group), false)
                .await?
                .remove(group);
            let none = || CliError::failed(format!("{path}: it has no offsets for '{group}'"));
            given.plan = Some(plan.ok_or_else(none)?);
        }
        Ok(given)
    }
}

/// Plans the resets of an application, and prints their warnings as Kafka's tool does.
pub(super) struct Seeker<'a> {
    pub admin: &'a Admin,
    pub options: &'a Parsed,
    pub group: &'a str,
    pub given: &'a Given,
    /// Whether `--shift-by` counts from the start of partitions without a committed offset, not from their end.
    pub seeks_to_earliest: bool,
}

impl Seeker<'_> {
    /// Where the options move the input topics to.
    pub(super) fn scenario(&self, ui: &mut Ui, partitions: &[TopicPartition]) -> CliResult<Scenario> {
        let p = self.options;

        Ok(if let Some(offset) = p.parsed::<i64>(opt::TO_OFFSET)? {
            Scenario::Offset(offset)
        } else if p.has(opt::TO_LATEST) {
            Scenario::Latest
        } else if let Some(by) = p.parsed::<i64>(opt::SHIFT_BY)? {
            Scenario::ShiftPositionsBy {
                by,
                starts_at_earliest: self.seeks_to_earliest,
            }
        } else if let Some(text) = &self.given.time_without_zone {
            Scenario::DateTime(text.clone())
        } else if let Some(time_ms) = self.given.time_ms {
            Scenario::Timestamp(time_ms)
        } else if let Some(text) = p.value(opt::TO_DATETIME)? {
            Scenario::Timestamp(java_date_time(text).map_err(|e| failed(ui, "java.text.ParseException", e))?)
        } else if let Some(text) = p.value(opt::BY_DURATION)? {
            Scenario::Timestamp(time_ago(ui, text)?)
        } else if let Some(path) = p.value(opt::FROM_FILE)? {
            let plan = match &self.given.plan {
                Some(plan) => plan.clone(),
                None => read_as_in_kafka(ui, path)?,
            };
            check_plan(&plan, partitions)?;

            Scenario::File {
                path: path.to_owned(),
                offsets: [(self.group.to_owned(), plan)].into(),
            }
        } else {
            Scenario::Earliest
        })
    }

    /// The plan has one group.
    pub(super) async fn plan(
        &self,
        ui: &mut Ui,
        partitions: &[TopicPartition],
        scenario: Scenario,
    ) -> CliResult<ResetPlan> {
        let arguments = partitions.iter().map(|tp| format!("{}:{}", tp.topic, tp.partition));
        let executes = !self.options.has(opt::DRY_RUN);
        let request = ResetOffsets {
            implies_utc: matches!(&scenario, Scenario::DateTime(text) if java_date_time(text).is_ok()),
            checks_first: ui.dialect().has_safeguards(),
            // The tool has made its own checks of the group, and may have removed its members.
            allows_members: true,
            allows_missing_groups: true,
            reads_old_offsets: false,
            ..ResetOffsets::new(
                Groups::one(self.group),
                Topics::Named(arguments.collect()),
                scenario,
                executes,
            )
        };

        let mut front = Unattended::with(ui.consent());
        let planning = async {
            Reset::begin(self.admin, &request, &mut front)
                .await?
                .next_plan(&mut front)
                .await
        };
        let plan = planning.await.map_err(|e| unwrapped(ui, e))?;
        let plan = plan.unwrap_or_else(|| ResetPlan::of(&request, Vec::new()));

        let mut out_of_range = HashMap::new();
        for warning in front.warnings {
            match warning {
                Warning::NoRecordAtTime(TopicPartition { topic, partition }) => warn(
                    ui,
                    &format!(
                        "Partition {partition} from topic {topic} is empty, without a committed record. Falling back to latest known offset."
                    ),
                )?,
                Warning::OffsetOutOfRange {
                    partition, requested, ..
                } => drop(out_of_range.insert(partition, requested)),
                Warning::ActiveGroup(_) | Warning::MissingGroup { .. } => {}
                other => print_warning(ui, &other, false)?,
            }
        }

        if let Scenario::Offset(_) | Scenario::ShiftPositionsBy { .. } | Scenario::File { .. } = request.scenario {
            self.warn_at_bounds(ui, &positions(&plan), &out_of_range).await?;
        }
        Ok(plan)
    }

    /// Kafka's `checkOffsetRange` also warns about offsets that are exactly at the start or the end of their log.
    async fn warn_at_bounds(
        &self,
        ui: &mut Ui,
        positions: &Positions,
        out_of_range: &HashMap<TopicPartition, i64>,
    ) -> CliResult {
        let partitions: Vec<_> = positions.iter().map(|(partition, _)| partition.clone()).collect();
        let (starts, ends) = tokio::try_join!(
            new_offsets(self.admin, &partitions, To::Earliest),
            new_offsets(self.admin, &partitions, To::Latest)
        )
        .map_err(|e| unwrapped(ui, e.into()))?;

        for (((partition, used), start), end) in positions.iter().zip(starts).zip(ends) {
            let requested = out_of_range.get(partition).unwrap_or(used);
            let side = if requested > used || *requested >= end.offset {
                "higher than latest"
            } else if *requested <= start.offset {
                "lower than earliest"
            } else {
                continue;
            };
            warn(
                ui,
                &format!("New offset ({requested}) is {side} offset. Value will be set to {used}"),
            )?;
        }
        Ok(())
    }
}

pub(super) fn positions(plan: &ResetPlan) -> Positions {
    plan.groups.iter().flat_map(|reset| reset.offsets.clone()).collect()
}

/// Kafka's tool uses a consumer, whose exceptions are not wrapped in others.
pub(super) fn unwrapped(ui: &Ui, error: Error) -> CliError {
    match error {
        Error::Lookup(cause) | Error::Listing { cause, .. } | Error::Group { cause, .. } => cause.into(),
        other => failure(ui, other),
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
