//! Runs a reset with its files, and prints the new offsets.

use std::collections::HashMap;
use std::io::{self, Write};

use kt_changes::groups::changes::SetOffsets;
use kt_changes::groups::reset::{GroupReset, Refusal, Reset, ResetPlan, Scenario, Status};
use kt_changes::operations::Error;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use kt_frame::cluster::nearest;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use serde_json::json;

use super::undo::UndoFile;
use super::{Kind, ResetRequest, Service, Topics, consumer, csv, members, plan, print_error, share, streams};
use crate::front::{Terminal, attend};

pub static RESET: Shape = Shape {
    action: "--reset-offsets",
    columns: &[
        table::text("group", "id of the group").above(),
        table::text("topic", "name of the topic, null if the group cannot be reset"),
        table::number("partition", "number of the partition"),
        table::number("old_offset", "committed offset before the reset"),
        table::number("new_offset", "committed offset after it"),
        table::number("change", "difference between the two"),
        table::boolean(
            "committed",
            "whether the new offset is committed, false without --execute",
        ),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

/// A group's new offsets, in the order Kafka prints them.
#[derive(Debug, Default)]
pub struct NewOffsets {
    pub group: String,
    pub offsets: Vec<(TopicPartition, i64)>,
    /// The previously committed offsets. Fetched only if they are needed.
    pub old: HashMap<TopicPartition, i64>,
    /// Why the group cannot be reset.
    pub error: Option<String>,
    /// If only a part of the commit has failed, why it has in each such partition.
    pub failed_partitions: HashMap<TopicPartition, String>,
}

impl NewOffsets {
    /// `None` if the partition's offset is committed, or would be.
    fn error_in(&self, partition: &TopicPartition) -> Option<&String> {
        if self.failed_partitions.is_empty() {
            return self.error.as_ref();
        }

        self.failed_partitions.get(partition)
    }
}

impl From<&GroupReset> for NewOffsets {
    fn from(reset: &GroupReset) -> Self {
        let error = match &reset.status {
            // A note has said that the group is missing.
            Status::Planned | Status::Committed | Status::Refused(Refusal::Missing(_)) => None,
            Status::Refused(refusal) => Some(refusal.to_string()),
            Status::Failed(e) => Some(e.text().to_owned()),
        };

        let failed = reset.failed_partitions.iter();
        let failed = failed.map(|(partition, e)| (partition.clone(), e.text().to_owned()));

        Self {
            failed_partitions: failed.collect(),
            group: reset.group.clone(),
            offsets: reset.offsets.clone(),
            old: reset.old.clone(),
            error,
        }
    }
}

/// Whether to print rows. Except with JSON, `--export` prints CSV in Kafka's own format.
pub(crate) fn prints_rows(ui: &Ui, exports: bool) -> bool {
    match ui.format() {
        Format::Kafka => false,
        Format::Json | Format::Jsonl => true,
        Format::Table | Format::Csv => !exports,
    }
}

/// Whether the old offsets will be printed or saved. Kafka's text lacks them.
pub(crate) fn needs_old_offsets(ui: &Ui, executes: bool, has_undo_file: bool) -> bool {
    ui.format() != Format::Kafka || has_undo_file || (ui.takes_notes() && executes)
}

/// Prints new offsets as the table of one of Kafka's tools.
pub(crate) type KafkasTable = fn(&mut dyn Write, &[NewOffsets]) -> io::Result<()>;

/// A reset whose file has been read.
#[derive(Debug)]
pub(crate) struct Resetter {
    pub service: Service,
    pub request: ResetRequest,
    /// What is wrong with the file or the time. Kafka's scripts say that only when they reach a group that can be reset.
    pub fault: Option<CliError>,
}

impl Resetter {
    #[boxed]
    pub async fn new(ui: &mut Ui, service: Service, mut request: ResetRequest) -> CliResult<Self> {
        let mut fault = request.invalid_time.take().map(CliError::Exception);
        let reset = &mut request.reset;
        reset.kind = service.kind;

        // In the dry run of a batch, an earlier line may be about to create the group.
        reset.allows_missing_groups |= service.session.dry_run_gate().is_some();

        match &mut reset.scenario {
            Scenario::File { path, offsets } if request.reads_like_java => {
                match csv::read_as_in_kafka(&reset.groups, path) {
                    Ok(read) => *offsets = read,
                    Err(e) => fault = Some(e),
                }
            }
            Scenario::File { path, offsets } => {
                *offsets = plan::load(ui, &service.admin, path, &reset.groups, reset.skips_unavailable).await?;
            }
            _ => {}
        }

        if fault.is_some() && reset.scenario.names_partitions() {
            reset.scenario = Scenario::Unusable;
            // A file needs no topics, even if it cannot be read.
            if let Topics::Unspecified = reset.topics {
                reset.topics = Topics::Named(Vec::new());
            }
        }
        Ok(Self {
            service,
            request,
            fault,
        })
    }

    #[boxed(?Send)]
    pub async fn run(mut self, ui: &mut Ui) -> CliResult {
        if !self.request.reset.executes && ui.dialect().has_safeguards() {
            let summary = "nothing was changed; add --execute to commit these offsets";
            self.service.session.summarize_dry_run(ui, summary.to_owned());
        }

        let mut fault = self.fault.take();
        let end = self.reset(ui, &mut fault).await;

        if end.is_err() {
            nearest::hint_at_topics(ui, &self.service.admin, &self.request.reset.topics.names()).await;
        }
        end
    }

    async fn reset(&self, ui: &mut Ui, fault: &mut Option<CliError>) -> CliResult {
        let admin = &self.service.admin;
        let request = &self.request.reset;
        let mut undo = UndoFile::of(&self.request)?;

        let mut reset = attend(ui, admin, async |front| Reset::begin(admin, request, front).await).await?;
        let mut all = Vec::new();
        while let Some(plan) = self.next_plan(ui, &mut reset, fault).await? {
            self.print_refusals(ui, &plan)?;
            all.extend(self.execute(ui, plan, undo.as_mut()).await?);
        }

        let all = hash_map_order(all, |reset| &reset.group);
        self.print_outcome(ui, &all)?;
        attend(ui, admin, async |front| reset.conclude(&all, front).await).await?;

        if request.executes && !all.iter().any(GroupReset::changes_offsets) {
            ui.note("no offset had to be changed")?;
        }
        Ok(())
    }

    async fn next_plan(
        &self,
        ui: &mut Ui,
        reset: &mut Reset<'_>,
        fault: &mut Option<CliError>,
    ) -> CliResult<Option<ResetPlan>> {
        let mut terminal = Terminal::new(ui);
        terminal.is_exporting = self.request.reset.exports && self.request.reset.checks_first;
        let planned = reset.next_plan(&mut terminal).await;

        if let Err(Error::UnusableScenario) = planned
            && let Some(fault) = fault.take()
        {
            return Err(fault);
        }
        terminal.finish(&self.service.admin, planned).await
    }

    /// Prints why groups are not reset, unless that will be in their rows.
    fn print_refusals(&self, ui: &mut Ui, plan: &ResetPlan) -> CliResult {
        for reset in &plan.groups {
            let Status::Refused(refusal) = &reset.status else {
                continue;
            };

            match refusal {
                Refusal::Active { group, .. } if self.service.kind == Kind::Share => {
                    return Err(CliError::failed(format!("Share group '{group}' is not empty.")));
                }
                Refusal::Missing(_) | Refusal::OtherGroup => {}
                _ if prints_rows(ui, self.request.reset.exports) => {}
                Refusal::NoInputs(_) => ui.note(&refusal.to_string())?,
                _ => print_error(ui, &refusal.to_string())?,
            }

            match refusal {
                Refusal::Active {
                    group, static_members, ..
                } => {
                    ui.advise(&ErrorCode::NON_EMPTY_GROUP.into());
                    members::advise_on_static(ui, group, static_members)?;
                }
                Refusal::Forbidden { cause, .. } => {
                    ui.advise(cause);
                    if !self.request.reset.executes {
                        let summary = "the cluster would refuse this";
                        self.service.session.summarize_dry_run(ui, summary.to_owned());
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Saves the old offsets, and commits the new ones if the request says so.
    pub async fn execute(
        &self,
        ui: &mut Ui,
        plan: ResetPlan,
        undo: Option<&mut UndoFile>,
    ) -> CliResult<Vec<GroupReset>> {
        let Service { admin, session, .. } = &self.service;

        if let Some(undo) = undo
            && self.request.reset.executes
            && !session.is_dry_run()
        {
            let mut planned = plan.groups.iter().filter(|reset| !reset.is_refused());
            planned.try_for_each(|reset| undo.save(ui, &reset.into()))?;
        }

        let mut terminal = Terminal::new(ui);
        let done = plan.execute(admin, &mut terminal).await;
        let done = terminal.finish(admin, done).await?;

        done.iter().try_for_each(|reset| self.print_failures(ui, reset))?;
        Ok(done)
    }

    fn print_failures(&self, ui: &mut Ui, reset: &GroupReset) -> CliResult {
        let group = &reset.group;

        if let Status::Failed(e) = &reset.status {
            if !prints_rows(ui, self.request.reset.exports) {
                ui.print_error(&format!("the reset of group {group} failed: {}", e.text()))?;
            }
            ui.advise(e);
        }

        let Some((_, e)) = reset.failed_topics.first() else {
            return Ok(());
        };
        let why = match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => "because the topics do not exist.".to_owned(),
            _ => format!("due to {e}"),
        };
        print_error(
            ui,
            &format!("Deleting internal topics for group '{group}' failed {why}"),
        )
    }

    /// Fails if any group has.
    fn print_outcome(&self, ui: &mut Ui, all: &[GroupReset]) -> CliResult {
        let kafkas_table: KafkasTable = match self.service.kind {
            Kind::Consumer => consumer::print::new_offsets,
            Kind::Share => share::print::new_offsets,
            Kind::Streams => streams::print::new_offsets,
        };

        let mut rows: Vec<NewOffsets> = all.iter().map(NewOffsets::from).collect();
        // Kafka's table has no column for errors, so it must not list offsets that were not committed.
        if !prints_rows(ui, self.request.reset.exports) {
            for new in &mut rows {
                let mut offsets = std::mem::take(&mut new.offsets);
                offsets.retain(|(partition, _)| new.error_in(partition).is_none());
                new.offsets = offsets;
            }
        }
        let printed = self.print(ui, &rows, kafkas_table);

        let has_status = |wanted: fn(&Status) -> bool| all.iter().any(|reset| wanted(&reset.status));
        if has_status(|status| matches!(status, Status::Refused(Refusal::OtherGroup))) {
            let has_wrong_name = has_status(|status| matches!(status, Status::Refused(Refusal::Missing(_))));
            return Err(CliError::failed(if has_wrong_name {
                "no group was reset, because not all names are right; a topic needs --topic"
            } else if has_status(|status| matches!(status, Status::Refused(Refusal::Active { .. }))) {
                "no group was reset, because not all of them can be; --skip-unavailable resets only those without members"
            } else {
                "no group was reset, because not all of them can be; to reset only the others, name them"
            }));
        }

        printed?;
        if all.iter().any(GroupReset::has_failed) {
            return Err(CliError::reported_with_exit_zero());
        }
        Ok(())
    }

    /// Prints the new offsets as rows, as Kafka's CSV, or as Kafka's table. Fails if a row has an error.
    pub fn print(&self, ui: &mut Ui, all: &[NewOffsets], kafkas_table: KafkasTable) -> CliResult {
        if prints_rows(ui, self.request.reset.exports) {
            return sheet(ui, self, all).print_changes(ui);
        }
        if !self.request.reset.exports {
            return Ok(kafkas_table(ui.out(), all)?);
        }

        let names_groups = self.request.reset.groups.single().is_none();
        for new in all {
            let group = names_groups.then_some(new.group.as_str());
            for (tp, offset) in &new.offsets {
                write!(ui.out(), "{}", csv::line(group, tp, *offset))?;
            }
        }
        Ok(writeln!(ui.out())?)
    }
}

fn sheet(ui: &Ui, resetter: &Resetter, all: &[NewOffsets]) -> Sheet {
    let mut sheet = Sheet::new(&RESET);
    for new in all {
        if new.offsets.is_empty() && new.error.is_some() {
            let null = json!(null);
            let nothing = [null.clone(), null.clone(), null.clone(), null.clone(), null];
            let ends = [json!(false), json!(new.error)];
            sheet.push([json!(new.group)].into_iter().chain(nothing).chain(ends).collect());
        }
        let mut offsets: Vec<_> = new.offsets.iter().collect();
        offsets.sort();
        for (tp, offset) in offsets {
            let receipt = resetter.service.session.changes().receipt_of(&SetOffsets {
                kind: resetter.service.kind,
                group: new.group.clone(),
                offsets: vec![(tp.clone(), *offset)],
            });
            let error = new.error_in(tp);

            let old = new.old.get(tp);
            let row = vec![
                json!(new.group),
                json!(&*tp.topic),
                json!(tp.partition),
                json!(old),
                json!(offset),
                json!(old.map(|o| offset - o)),
                json!(resetter.request.reset.executes && error.is_none()),
                json!(error),
            ];
            sheet.push_change(row, receipt);
        }
    }

    if ui.shows_tables() {
        sheet.remove_column("committed");
        sheet.sort_for_people(ui);
    }
    sheet
}
