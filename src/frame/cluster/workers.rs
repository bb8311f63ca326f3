//! Which Connect cluster a command talks to, and whether it may change it.

use std::sync::Arc;
use std::time::Duration;

use kt_apply::connect::{self, PREFIX, Step, URL, Workers};
use kt_apply::stages::Stage;
use kt_changes::plan::{Gate, Outcome};
use kt_client::admin::Admin;
use kt_client::rest;
use kt_common::origin::Origin;

use super::contexts_file::{Context, Contexts};
use super::{Choice, connect_deadline, properties_file};
use crate::args::kind::OptionKind;
use crate::args::time::parse_duration;
use crate::cluster::Session;
use crate::process::shutdown;
use crate::ui::edits;
use crate::ui::progress::{self, Work};
use crate::ui::terminal::shell_word;
use crate::{CliError, CliResult, Ui};

/// The environment variable with the workers' URLs.
pub const URL_VARIABLE: &str = "KAFKA_CONNECT_URL";
const DEFAULT_URL: &str = "http://localhost:8083";

impl From<connect::Error> for CliError {
    fn from(e: connect::Error) -> Self {
        Self::failed(e.to_string())
    }
}

/// The URLs in the properties or the environment.
pub fn known_url(choice: &Choice) -> Option<String> {
    choice.props().get_or_variable(URL, URL_VARIABLE)
}

/// Refuses the workers that a protected context names, and those that run on its cluster.
///
/// # Errors
/// They are protected, or do not answer.
pub fn check_protection(workers: &Workers) -> CliResult {
    match protector(workers)? {
        Some(name) => Err(CliError::failed(format!(
            "context '{name}' is protected, and these are its Connect workers, so nothing was changed; add --yes to \
             allow changes"
        ))),
        None => Ok(()),
    }
}

/// The protected context that the workers belong to, by their URL or by their cluster.
pub fn protector(workers: &Workers) -> CliResult<Option<String>> {
    let mut protected = Contexts::load()?.contexts;
    protected.retain(|_, context| context.protected);

    if let Some((name, _)) = protected.iter().find(|(_, context)| names_workers(context, workers)) {
        return Ok(Some(name.clone()));
    }
    if protected.values().all(|context| context.cluster_id.is_none()) {
        return Ok(None);
    }

    let id = workers.cluster_id()?;
    let found = protected
        .iter()
        .find(|(_, context)| id.is_some() && context.cluster_id == id);
    Ok(found.map(|(name, _)| name.clone()))
}

fn names_workers(context: &Context, workers: &Workers) -> bool {
    let props = properties_file::effective(context.client_properties().unwrap_or_default());

    rest::share_a_server(props.get(URL).unwrap_or_default(), &workers.urls())
}

/// The workers that a command means. Nothing has been connected yet.
#[derive(Debug)]
pub struct Connect {
    pub workers: Workers,
    /// Whether an option or a property has named them, and not the variable or the default.
    pub is_named: bool,
    origin: Origin,
}

impl Connect {
    /// `url` is the value of `--connect-url`, and `is_given` says whether the command line has named the properties.
    ///
    /// # Errors
    /// A setting is invalid, or the context names no workers.
    pub fn choose(ui: &Ui, choice: &Choice, url: Option<&str>, is_given: bool) -> CliResult<Self> {
        let (mut props, mut origin) = (choice.props().clone(), choice.origin());
        let is_named = url.is_some() || props.contains_key(URL);
        // A login must not go to another cluster.
        if !is_given
            && url
                .zip(props.get(URL))
                .is_some_and(|(url, configured)| !rest::share_a_server(url, configured))
        {
            rest::LOGINS
                .iter()
                .for_each(|login| drop(props.remove(&format!("{PREFIX}{login}"))));
            origin = Origin::default();
        }
        let url = match (url.map(str::to_owned).or_else(|| known_url(choice)), &origin.context) {
            (Some(url), _) => url,
            (None, None) => super::default_url(URL_VARIABLE, DEFAULT_URL)?,
            (None, Some(name)) => {
                return Err(CliError::failed(format!(
                    "context '{name}' has no Connect URL; use --connect-url, \
                     or 'kt context edit {} --property {URL}=URL'",
                    shell_word(name)
                )));
            }
        };
        props.set(URL, url);
        let workers = Workers::from_properties(&props)?
            .waiting(connect_deadline::given(&ui.common)?)
            .telling(progress::tell);
        origin.servers = workers.urls();
        Ok(Self {
            workers,
            is_named,
            origin,
        })
    }

    /// Calls [`check_protection`], unless the command has `--yes` or is a dry run.
    ///
    /// # Errors
    /// They are protected, or do not answer.
    pub fn check_protection(&self, ui: &Ui, session: &Session) -> CliResult {
        if ui.has_yes() || session.is_dry_run() {
            return Ok(());
        }
        check_protection(&self.workers)
    }

    /// Makes the changes of a stage until one fails. With a cluster, they are in its entry of the journal.
    ///
    /// # Errors
    /// The workers do not answer before the first.
    pub async fn apply(
        &self,
        ui: &Ui,
        session: &Session,
        admin: Option<&Admin>,
        steps: &[Step],
        stage: Stage,
    ) -> CliResult<Vec<Outcome>> {
        let steps = Vec::from_iter(steps.iter().filter(|step| stage.has(step)));
        if steps.is_empty() {
            return Ok(Vec::new());
        }
        shutdown::report_progress(|| "some changes may have been made".to_owned());
        let apply = |gate: Option<&Gate>| Step::apply_all(steps.iter().copied(), &self.workers, gate);
        let Some(admin) = admin else {
            return Ok(apply(self.gate(ui, session)?.as_deref()));
        };
        let gate = admin.attachment::<Gate>();
        if let Some(gate) = gate {
            gate.identify(admin).await;
        }
        Ok(apply(gate))
    }

    /// The journal or the dry run, for a command that changes nothing but connectors.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn gate(&self, ui: &Ui, session: &Session) -> CliResult<Option<Arc<Gate>>> {
        let cluster_id = self.workers.cluster_id()?;
        let place = Origin {
            cluster_id,
            ..self.origin.clone()
        };

        Ok(Some(session.gate_of_service(ui, place)?))
    }
}

#[derive(Debug, clap::Args)]
pub struct Running {
    /// Wait until the connector and all its tasks are RUNNING, by default up to 60s. Exit with 1 if one fails.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "60s", value_parser = parse_duration)]
    #[arg(add = OptionKind::Duration)]
    wait_running: Option<Duration>,
}

impl Running {
    /// # Errors
    /// It was asked for, and a connector does not get to run.
    pub fn wait(&self, ui: &mut Ui, session: &Session, workers: &Workers, names: &[String]) -> CliResult {
        let Some(limit) = self.wait_running else {
            return Ok(());
        };
        if session.is_dry_run() || names.is_empty() {
            return Ok(());
        }

        shutdown::report_progress(|| "the change was made, but the connector may not be RUNNING yet".to_owned());
        let spinner = ui.progress(Work::Waiting("waiting for the tasks to run"));
        let failures = workers.await_running(names, limit)?;
        drop(spinner);
        edits::fail_with(failures, "'kt connect describe NAME --trace' shows more")?;
        ui.print_err(&format!("RUNNING: {}", kt_client::wording::brief(names)))
    }
}
