//! `--wait-inactive`: waits until the groups have no active members, and no standalone consumer commits for them.

use std::time::Duration;

use kt_client::admin::{GroupDescription, GroupState};
use kt_formats::boxed;
use kt_frame::args::time::short_duration;
use kt_frame::ui::progress::Work;
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::lag::standalone::{self, Evidence, Until};
use kt_ops::plan::Gate;
use tokio::time::{Instant, sleep};

use super::Service;

/// How often to poll the coordinator, which does not notify clients.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

impl Service {
    /// Waits until every group is empty or deleted. Returns immediately without a `limit`.
    ///
    /// # Errors
    /// Groups are still active after the timeout.
    #[boxed]
    pub async fn wait_until_inactive(&self, ui: &mut Ui, groups: &[String], limit: Option<Duration>) -> CliResult {
        let Some(limit) = limit else {
            return Ok(());
        };

        let deadline = Instant::now() + limit;
        let _spinner = ui.progress(Work::Waiting("waiting for the members to leave"));
        let mut announced = false;
        loop {
            let states = kt_ops::groups::states(&self.admin, self.kind, groups)
                .await
                .map_err(|e| e.in_execution_exception())?;
            let active = |(group, state): (String, Option<GroupState>)| match state {
                None | Some(GroupState::Empty | GroupState::Dead) => None,
                Some(state) => Some(format!("'{group}' ({state})")),
            };
            let active: Vec<String> = states.into_iter().filter_map(active).collect();
            if active.is_empty() {
                return Ok(());
            }
            let active = active.join(", ");
            if Instant::now() + POLL_INTERVAL > deadline {
                let limit = short_duration(i64::try_from(limit.as_millis()).unwrap_or(i64::MAX));
                return Err(CliError::failed(format!("groups still active after {limit}: {active}")));
            }
            if !announced {
                ui.print_err(&format!("waiting for groups to become inactive: {active}"))?;
                announced = true;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Warns of consumers that commit without being members. With a deadline, waits for them to stop instead.
    pub(super) async fn check_standalone_consumers(
        &self,
        ui: &mut Ui,
        groups: &[&GroupDescription],
        deadline: Option<Instant>,
    ) -> CliResult {
        let watching = standalone::watch(&self.admin, groups, deadline.map_or(Until::Evident, Until::Stopped));

        for (group, evidence) in ui.waiting("waiting for commits to end", watching).await {
            let finding = describe(&group, evidence);
            if deadline.is_some() && evidence != Evidence::Undated {
                return Err(CliError::failed(format!(
                    "{finding}, so nothing was reset; stop it, or wait longer"
                )));
            }

            Gate::contest_offsets(&self.admin, &group);
            let option = if deadline.is_some() {
                ""
            } else {
                " with --wait-inactive"
            };
            ui.print_err(&format!(
                "warning: {finding}. If it is running, it ignores the reset and overwrites it; stop it, and reset again{option}"
            ))?;
        }
        Ok(())
    }
}

fn describe(group: &str, evidence: Evidence) -> String {
    let activity = match evidence {
        Evidence::Committing => "is still committing".to_owned(),
        Evidence::Periodic { interval_ms } => format!("has been committing every {}", short_duration(interval_ms)),
        Evidence::Undated => "has committed (only __consumer_offsets shows when, and it cannot be read)".to_owned(),
    };

    format!("group '{group}' has no members, but a consumer with assign() {activity}")
}
