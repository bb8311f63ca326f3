//! The steps that the resets of all kinds of groups share: the new offsets are committed and printed.

use std::collections::{BTreeSet, HashMap};
use std::io::{self, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use kt_client::ApiError;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, join_all};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::identity::Identity;
use kt_ops::plan::Plan;
use kt_ops::plan::groups::{SetOffsets, SetOffsetsKeepingMetadata};
use serde_json::json;

use super::undo::UndoFile;
use super::{ResetOffsets, Scenario, Service, Topics, csv, first_error, plan, print_error};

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
}

impl NewOffsets {
    /// No new offsets. Reports the reason, unless it will be in a row.
    pub(crate) fn refusal(ui: &mut Ui, exports: bool, group: String, why: String) -> CliResult<Self> {
        if !prints_rows(ui, exports) {
            print_error(ui, &why)?;
        }

        Ok(Self {
            group,
            error: Some(why),
            ..Self::default()
        })
    }
}

/// Whether to print rows. Except with JSON, `--export` prints CSV in Kafka's own format.
fn prints_rows(ui: &Ui, exports: bool) -> bool {
    match ui.format() {
        Format::Kafka => false,
        Format::Json | Format::Jsonl => true,
        Format::Table | Format::Csv => !exports,
    }
}

/// Prints new offsets as the table of one of Kafka's tools.
pub(crate) type KafkasTable = fn(&mut dyn Write, &[NewOffsets]) -> io::Result<()>;

/// One reset of one or more groups (Kafka: `GroupOffsetsResetter`).
#[derive(Debug)]
pub(crate) struct Resetter {
    pub service: Service,
    pub request: ResetOffsets,
    /// The offsets in the scenario's file, which is read once for all groups.
    pub(super) plan: OnceLock<plan::Offsets>,
    /// The scenario's time, which is the same for all groups.
    pub(super) time_ms: OnceLock<i64>,
    /// The topics before any of their offsets was looked up.
    identity: Option<Identity>,
    has_changed: AtomicBool,
}

impl Resetter {
    #[boxed]
    pub async fn new(service: Service, request: ResetOffsets) -> CliResult<Self> {
        let mut identity = None;
        if request.executes && request.checks_first {
            identity = Some(match topics_in_scope(&service, &request).await {
                Some(topics) => Identity::read(&service.admin, topics).await?,
                None => Identity::read_all(&service.admin).await?,
            });
        }

        Ok(Self {
            service,
            request,
            plan: OnceLock::new(),
            time_ms: OnceLock::new(),
            identity,
            has_changed: AtomicBool::new(false),
        })
    }

    /// Tells the user that a group does not exist, as its name may be misspelled. Returns whether that is a failure:
    /// Kafka creates the group if it gets offsets, which is how people prepare a new consumer.
    pub(super) fn report_missing(&self, ui: &mut Ui, new: &NewOffsets) -> CliResult<bool> {
        let consequence = if new.offsets.is_empty() {
            "there is nothing to reset"
        } else if self.request.executes {
            "the reset creates it"
        } else {
            "the reset would create it"
        };
        let kind = self.service.kind.name();
        ui.note(&format!("{kind} group '{}' does not exist; {consequence}", new.group))?;

        // In the dry run of a batch, an earlier line may be about to create the group.
        Ok(self.request.checks_first && !self.service.session.is_dry_run() && new.offsets.is_empty())
    }

    /// Returns whether to go on with a group that has members, and tells the user if so.
    pub(super) fn previews_active(&self, ui: &mut Ui, group: &str) -> CliResult<bool> {
        let is_allowed = self.request.allows_active_groups();
        if is_allowed {
            ui.print_err(&format!(
                "warning: group '{group}' has active members, so its offsets still move; stop them before --execute"
            ))?;
        }
        Ok(is_allowed)
    }

    /// Called if a name was wrong. Fails if the reset would still change other groups.
    pub(super) fn refuse_partial_reset<'a>(&self, planned: impl IntoIterator<Item = &'a NewOffsets>) -> CliResult {
        if self.request.executes && planned.into_iter().any(|new| !new.offsets.is_empty()) {
            return Err(CliError::failed("no group was reset, because not all names are right"));
        }
        Ok(())
    }

    /// Reads the old offsets, and saves them in the undo file. Returns whether the new ones are to be committed.
    async fn prepare_commits(
        &self,
        ui: &mut Ui,
        all: &mut [&mut NewOffsets],
        undo: Option<&mut UndoFile>,
    ) -> CliResult<bool> {
        if undo.is_some() || self.needs_old_offsets(ui) {
            let old = join_all(all.iter().map(|new| self.service.committed(&new.group))).await;
            for (new, old) in all.iter_mut().zip(old) {
                new.old = old?;
            }
        }

        if let Some(undo) = undo.filter(|_| self.request.executes && !self.service.session.is_dry_run()) {
            all.iter().try_for_each(|new| undo.save(ui, new))?;
        }
        Ok(self.request.executes)
    }

    /// Commits the offsets of one group if the request says so. As in Kafka's script, a failure ends the command.
    #[boxed]
    pub async fn finish(&self, ui: &mut Ui, new: &mut NewOffsets, undo: Option<&mut UndoFile>) -> CliResult {
        if !self.prepare_commits(ui, &mut [&mut *new], undo).await? || new.offsets.is_empty() {
            return Ok(());
        }

        match self.commit(new).await {
            Err(CliError::Request(e)) if prints_rows(ui, self.request.exports) => {
                new.error = Some(e.text().to_owned());
                Ok(())
            }
            // Kafka's error names no group, and the groups are reset one by one.
            Err(e) if self.request.groups.single().is_none() => {
                ui.note(&format!(
                    "the reset of group {} failed; the groups before it were reset",
                    new.group
                ))?;
                Err(e)
            }
            end => end,
        }
    }

    /// Like [`Self::finish`], for groups whose requests are in flight together. One that fails does not stop the others.
    #[boxed]
    pub(super) async fn finish_together(
        &self,
        ui: &mut Ui,
        all: &mut [&mut NewOffsets],
        undo: Option<&mut UndoFile>,
    ) -> CliResult {
        if !self.prepare_commits(ui, all, undo).await? {
            return Ok(());
        }

        let changed: Vec<_> = all.iter_mut().filter(|new| !new.offsets.is_empty()).collect();
        let plan = Plan::of(changed.iter().map(|new| self.begin_commit(new))).as_seen(self.identity.as_ref());

        for (new, (_, result)) in changed.into_iter().zip(plan.apply(&self.service.admin).await) {
            let Err(e) = result.and_then(|items| check_commit(&items)) else {
                continue;
            };
            new.error = Some(e.text().to_owned());

            // Kafka's table has no column for errors, so it must not list the offsets.
            if !prints_rows(ui, self.request.exports) {
                new.offsets.clear();
                ui.print_error(&format!("the reset of group {} failed: {}", new.group, e.text()))?;
                ui.advise(&e);
            }
        }
        Ok(())
    }

    /// Rows show the old offsets. Otherwise they cost a request only until one group is known to have changed.
    pub(super) fn needs_old_offsets(&self, ui: &Ui) -> bool {
        ui.format() != Format::Kafka || (ui.takes_notes() && self.is_in_vain_so_far())
    }

    fn is_in_vain_so_far(&self) -> bool {
        self.request.executes && !self.has_changed.load(Ordering::Relaxed)
    }

    pub(super) fn note_if_unchanged(&self, ui: &mut Ui) -> CliResult {
        if self.is_in_vain_so_far() {
            ui.note("no offset had to be changed")?;
        }
        Ok(())
    }

    fn change_for(&self, new: &NewOffsets) -> SetOffsets {
        SetOffsets {
            kind: self.service.kind,
            group: new.group.clone(),
            offsets: new.offsets.clone(),
        }
    }

    /// Notes whether an offset changes, and returns the change to send.
    fn begin_commit(&self, new: &NewOffsets) -> SetOffsetsKeepingMetadata {
        if new.offsets.iter().any(|(tp, offset)| new.old.get(tp) != Some(offset)) {
            self.has_changed.store(true, Ordering::Relaxed);
        }

        let source = match &self.request.scenario {
            Scenario::Group(source) => source,
            _ => &new.group,
        };
        SetOffsetsKeepingMetadata {
            change: self.change_for(new),
            source: source.clone(),
        }
    }

    pub(super) async fn commit(&self, new: &NewOffsets) -> CliResult {
        let plan = Plan::of([self.begin_commit(new)]).as_seen(self.identity.as_ref());
        let items = plan.apply_all(&self.service.admin).await?.concat();

        Ok(check_commit(&items)?)
    }

    /// Prints the new offsets as rows, as Kafka's CSV, or as Kafka's table. Fails if a row has an error.
    pub fn print(&self, ui: &mut Ui, all: &[NewOffsets], kafkas_table: KafkasTable) -> CliResult {
        if prints_rows(ui, self.request.exports) {
            return sheet(self, all).print_changes(ui);
        }
        if !self.request.exports {
            return Ok(kafkas_table(ui.out(), all)?);
        }

        let names_groups = self.request.groups.single().is_none();
        for new in all {
            let group = names_groups.then_some(new.group.as_str());
            for (tp, offset) in &new.offsets {
                write!(ui.out(), "{}", csv::line(group, tp, *offset))?;
            }
        }
        Ok(writeln!(ui.out())?)
    }
}

/// `None` if the reset may concern any topic.
async fn topics_in_scope(service: &Service, request: &ResetOffsets) -> Option<BTreeSet<String>> {
    match &request.topics {
        Topics::Named(arguments) => {
            let names = arguments.iter().filter_map(|argument| argument.split(':').next());
            Some(names.map(str::to_owned).collect())
        }
        Topics::All if !request.scenario.names_partitions() => {
            let committed =
                kt_ops::groups::committed(&service.admin.once(), service.kind, request.groups.single()?).await;
            Some(
                committed
                    .ok()?
                    .keys()
                    .map(|partition| partition.topic.to_string())
                    .collect(),
            )
        }
        Topics::All | Topics::Unspecified => None,
    }
}

/// Kafka's `AlterConsumerGroupOffsetsResult.all()`: the failed partitions, with the error code of the first.
pub fn failed_commit(items: &[(TopicPartition, Result<(), ApiError>)]) -> ApiError {
    let bad: Vec<String> = items
        .iter()
        .filter(|(_, r)| r.is_err())
        .map(|(tp, _)| tp.to_string())
        .collect();
    let code = first_error(items).map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |e| e.code);
    let text = format!(
        "Failed altering group offsets for the following partitions: [{}]",
        bad.join(", ")
    );
    ApiError::with_text(code, text)
}

fn check_commit(items: &[(TopicPartition, Result<(), ApiError>)]) -> Result<(), ApiError> {
    if items.iter().any(|(_, result)| result.is_err()) {
        return Err(failed_commit(items));
    }
    Ok(())
}

fn sheet(resetter: &Resetter, all: &[NewOffsets]) -> Sheet {
    let mut sheet = Sheet::new(&RESET);
    for new in all {
        let receipt = resetter.service.session.changes().receipt_of(&resetter.change_for(new));
        let committed = resetter.request.executes && new.error.is_none();
        if new.offsets.is_empty() && new.error.is_some() {
            let null = json!(null);
            let nothing = [null.clone(), null.clone(), null.clone(), null.clone(), null];
            let ends = [json!(committed), json!(new.error)];
            sheet.push([json!(new.group)].into_iter().chain(nothing).chain(ends).collect());
        }
        let mut offsets: Vec<_> = new.offsets.iter().collect();
        offsets.sort();
        for (tp, offset) in offsets {
            let old = new.old.get(tp);
            let row = vec![
                json!(new.group),
                json!(&*tp.topic),
                json!(tp.partition),
                json!(old),
                json!(offset),
                json!(old.map(|o| offset - o)),
                json!(committed),
                json!(new.error),
            ];
            sheet.push_change(row, receipt);
        }
    }
    sheet
}
