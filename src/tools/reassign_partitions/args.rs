//! The arguments and the connection that several verbs of `kt reassign-partitions` have.

use std::collections::BTreeSet;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_common::harm::{Harm, HarmId};
use kt_formats::text::{self, json};
use kt_frame::args::json_layouts::{Partitions, Reassignment};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::plan_file;
use kt_frame::args::time::parse_duration;
use kt_frame::cluster::{Access, ConnectionOptions, Session, Target};
use kt_frame::{CliError, CliResult, Dialect, Ui};
use serde::de::DeserializeOwned;

use super::plan_format::Plan;
use crate::reassign_partitions as tool;

pub(super) const ADVANCED: &str = "Advanced";

#[derive(Debug, clap::Args)]
pub(super) struct PlanFile {
    /// The plan, as 'plan -o json' and 'generate' print it.
    #[arg(long, value_name = "FILE")]
    reassignment_json_file: String,
}

impl PlanFile {
    pub fn read(&self) -> CliResult<Plan> {
        read_plan(&self.reassignment_json_file)
    }
}

/// Reads a plan, or the rollback plan in the saved output of `execute`.
pub(super) fn read_plan(path: &str) -> CliResult<Plan> {
    let text = text::read_file(path)?;
    let plan = tool::execute::rollback_plan_in(&text).unwrap_or(&text);

    json::parse_as::<Partitions<Reassignment>>(plan).map_err(|e| CliError::failed(format!("{path}: {e}")))?;
    Plan::parse(plan)
}

#[derive(Debug, clap::Args)]
pub(super) struct Waiting {
    /// Wait for the moves, but fail after this time, such as 30m. Started moves continue.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_duration)]
    pub wait_timeout: Option<Duration>,
}

impl Waiting {
    pub fn is_requested(&self, session: &Session) -> bool {
        self.wait_timeout.is_some() || session.options().has_bare_wait()
    }
}

/// Call this before moves start that the command does not wait for. `--wait 30m` only limits the time for connecting, and a
/// job that takes it for a wait would stop a broker that still has its replicas.
pub(super) fn check_wait_limit(ui: &Ui, session: &Session) -> CliResult {
    let Some(limit) = session.options().wait_limits().next() else {
        return Ok(());
    };

    Ok(ui.consent().permit(Harm::new(
        HarmId::UNFINISHED_MOVES,
        format!("--wait {limit} only limits the time for connecting, so kt would end while partitions still move"),
        format!("to wait that long for the moves, use --wait-timeout {limit}"),
    ))?)
}

/// Returns the text of a file that has the fields of `Layout`, and no others.
pub(super) fn read_json<Layout: DeserializeOwned>(path: &str) -> CliResult<String> {
    plan_file::read_plan::<Layout>(Dialect::Kt, path, CliError::failed)
}

#[derive(Debug, Default, clap::Args)]
pub(super) struct Controllers {
    /// Controllers to connect to instead of brokers.
    #[arg(long, value_name = "CONTROLLERS", conflicts_with = "bootstrap_server", help_heading = ADVANCED)]
    bootstrap_controller: Option<String>,
}

impl Controllers {
    pub fn open(&self, ui: &Ui, session: &Session, access: Access) -> CliResult<Target> {
        let given = ConnectionOptions {
            controllers: self.bootstrap_controller.as_deref(),
            ..session.options().given()
        };

        session
            .choose_with(ui, given)?
            .limiting_all_waits()
            .open_for_admin(ui, session, access)
    }
}

pub(super) async fn connect(ui: &mut Ui, session: &Session, access: Access) -> CliResult<Admin> {
    let mut target = Controllers::default().open(ui, session, access)?;

    tool::connect(ui, &mut target).await
}

#[derive(Debug, thiserror::Error)]
#[error("give ids of brokers, such as 3,4")]
pub(super) struct NotBrokerIds;

pub(super) fn parse_broker_ids(text: &str) -> Result<BTreeSet<i32>, NotBrokerIds> {
    let ids = text.trim_end_matches(',').split(',');

    ids.map(|id| id.trim().parse().map_err(|_| NotBrokerIds)).collect()
}
