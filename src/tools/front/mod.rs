//! The terminal as the front of an operation: it prints warnings and progress, and words errors as
//! Kafka's script or as `kt` does.

mod errors;
mod warnings;

use kt_changes::groups::Groups;
use kt_changes::operations::{Error, Front, Progress, Warning};
use kt_changes::plan::{Edit, Gate, Occasion, Plans};
use kt_changes::topics::{Usage, expand_patterns, is_pattern};
use kt_client::admin::{Admin, ListGroupsOptions};
use kt_common::harm::Consent;
use kt_frame::args::time::describe_time;
use kt_frame::cluster::nearest;
use kt_frame::ui::Format;
use kt_frame::ui::progress::{self, Work};
use kt_frame::{CliResult, Ui};

pub(crate) use self::errors::failure;
pub(crate) use self::warnings::print as print_warning;

pub(crate) struct Terminal<'a> {
    ui: &'a mut Ui,
    /// The bar on the screen, with the kind of progress that it shows.
    bar: Option<(&'static str, progress::Progress)>,
    /// The first failure to print.
    printed: CliResult,
    missing_groups: Vec<String>,
    /// Whether stdout is a CSV file for a later command, which no warning may be part of.
    pub is_exporting: bool,
}

/// Refuses the harms of all changes of a command, and asks about their losses, before the first is made.
pub(crate) async fn review(ui: &mut Ui, admin: &Admin, edits: &[Edit], occasion: Occasion) -> CliResult {
    ui.flush()?;

    Gate::review(admin, edits, occasion).await.map_err(|e| failure(ui, e))
}

/// See [`Gate::review_plans`].
pub(crate) async fn review_plans(ui: &mut Ui, admin: &Admin, plans: Plans, occasion: Occasion) -> CliResult {
    ui.flush()?;

    let reviewed = Gate::review_plans(admin, &plans.edits(), plans, occasion).await;
    reviewed.map_err(|e| failure(ui, e))
}

/// Replaces the patterns among topic arguments by the topics that they match.
pub(crate) async fn expand_topics(ui: &mut Ui, admin: &Admin, arguments: &mut Vec<String>, usage: Usage) -> CliResult {
    if arguments.iter().any(|argument| is_pattern(argument)) {
        *arguments = attend(ui, admin, async |front| {
            expand_patterns(admin, arguments, usage, front).await
        })
        .await?;
    }
    Ok(())
}

/// The same for groups of any kind.
pub(crate) async fn expand_groups(ui: &Ui, admin: &Admin, names: Vec<String>) -> CliResult<Vec<String>> {
    let resolved = Groups::Named(names).with_patterns_resolved(admin).await;

    match resolved.map_err(|e| failure(ui, e))? {
        Groups::Named(names) | Groups::Selected(names) => Ok(names),
        pattern => {
            let listed = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
            let mut existing: Vec<_> = listed.into_iter().map(|group| group.group_id).collect();
            existing.sort();

            pattern.filter(existing, |name| name).map_err(|e| failure(ui, e))
        }
    }
}

/// Runs one step of an operation in front of the user.
pub(crate) async fn attend<T>(
    ui: &mut Ui,
    admin: &Admin,
    step: impl AsyncFnOnce(&mut Terminal<'_>) -> Result<T, Error>,
) -> CliResult<T> {
    let mut terminal = Terminal::new(ui);
    let result = step(&mut terminal).await;

    terminal.finish(admin, result).await
}

impl<'a> Terminal<'a> {
    /// Begins a step of an operation. Its result goes to [`Self::finish`].
    pub fn new(ui: &'a mut Ui) -> Self {
        Self {
            ui,
            bar: None,
            printed: Ok(()),
            missing_groups: Vec::new(),
            is_exporting: false,
        }
    }

    /// Takes the progress off the screen, and gives an error its words and its hints.
    pub async fn finish<T>(mut self, admin: &Admin, result: Result<T, Error>) -> CliResult<T> {
        self.bar = None;
        self.printed?;
        let ui = self.ui;

        // A reset creates a misspelled group and succeeds, so a person gets this hint even without an error.
        if ui.out_is_for_people() && !self.missing_groups.is_empty() {
            nearest::hint_at_groups(ui, admin, &self.missing_groups).await;
            ui.take_hints().iter().try_for_each(|hint| ui.print_hint(hint))?;
        }
        if let Err(Error::MissingTopics(names)) = &result {
            nearest::hint_at_topics(ui, admin, names).await;
        }

        result.map_err(|error| failure(ui, error))
    }

    fn print(&mut self, print: impl FnOnce(&mut Ui) -> CliResult) {
        if self.printed.is_ok() {
            self.printed = print(self.ui);
        }
    }

    /// Shows a spinner for as long as this wait lasts, and the announcement once.
    fn wait(&mut self, what: &'static str, announcement: Option<String>) {
        if self.bar.as_ref().is_some_and(|(shown, _)| *shown == what) {
            return;
        }

        self.bar = None;
        if let Some(line) = announcement {
            self.print(|ui| ui.print_err(&line));
        }
        self.bar = Some((what, self.ui.progress(Work::Waiting(what))));
    }

    fn count_groups(&mut self, done: usize, total: usize) {
        const WHAT: &str = "groups";

        if self.bar.as_ref().is_none_or(|(shown, _)| *shown != WHAT) {
            // Kafka's text has warnings on stdout, which would garble a bar on the same terminal.
            let is_quiet = self.ui.format() != Format::Kafka || !self.ui.out_is_terminal();
            self.bar = Some((
                WHAT,
                self.ui.progress_if(is_quiet, Work::Items(WHAT, Some(total as u64))),
            ));
        }
        if let Some((_, bar)) = &self.bar {
            bar.set(done as u64);
        }
    }
}

impl Front for Terminal<'_> {
    fn warn(&mut self, warning: Warning) {
        if let Warning::MissingGroup { group, .. } = &warning {
            self.missing_groups.push(group.clone());
        }

        let is_exporting = self.is_exporting;
        self.print(|ui| print_warning(ui, &warning, is_exporting));
    }

    fn consent(&self) -> Consent {
        self.ui.consent()
    }

    fn progress(&mut self, progress: Progress<'_>) {
        match progress {
            Progress::WaitingForMembers(groups) => {
                let groups: Vec<_> = groups.iter().map(ToString::to_string).collect();
                let line = format!("waiting for groups to become inactive: {}", groups.join(", "));
                self.wait("waiting for the members to leave", Some(line));
            }
            Progress::WaitingForCommits => self.wait("waiting for commits to end", None),
            Progress::WaitingForBroker(id) => {
                self.wait(
                    "waiting for the broker",
                    Some(format!("waiting for the cluster to list broker {id}")),
                );
            }
            Progress::ResolvedTime { time_ms, is_age } => {
                let option = if is_age {
                    "--by-duration is back to"
                } else {
                    "--to-datetime is"
                };
                let time = describe_time(time_ms, chrono::Utc::now().timestamp_millis());
                self.print(|ui| ui.print_err(&format!("{option} {time}")));
            }
            Progress::Groups { done, total } => self.count_groups(done, total),
            // Kafka's text does not name them.
            Progress::DeletingTopics(names) if self.ui.format() == Format::Kafka => {
                self.print(|ui| ui.print_err(&format!("deleting {}", names.join(", "))));
            }
            Progress::DeletingTopics(_) => {}
        }
    }
}
