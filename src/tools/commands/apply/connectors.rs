//! The part of `kt apply` that needs Connect workers.

use std::collections::BTreeSet;

use kt_apply::Fault;
use kt_apply::connect::{Step, TargetState, drift};
use kt_apply::desired_state::DesiredState;
use kt_changes::plan::Edit;
use kt_client::admin::Admin;
use kt_frame::args::names;
use kt_frame::cluster::Choice;
use kt_frame::cluster::Session;
use kt_frame::cluster::workers::Connect;
use kt_frame::cluster::workers::Running;
use kt_frame::{CliResult, Ui};

#[derive(Debug, clap::Args)]
pub struct ConnectorArgs {
    /// With --prune, the connectors whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    pub connectors: Option<String>,
    /// The Connect workers, if not those of the context or of `KAFKA_CONNECT_URL`.
    #[arg(long, value_name = "URL")]
    connect_url: Option<String>,
    /// If the connectors name several Connect clusters, apply those of this one.
    #[arg(long, value_name = "NAME")]
    pub connect_cluster: Option<String>,
    #[command(flatten)]
    running: Running,
}

#[derive(Debug)]
pub struct Connectors {
    pub connect: Connect,
    pub steps: Vec<Step>,
}

impl Connectors {
    pub fn choose(ui: &Ui, args: &ConnectorArgs, choice: &Choice, is_given: bool) -> CliResult<Self> {
        Ok(Self {
            connect: Connect::choose(ui, choice, args.connect_url.as_deref(), is_given)?,
            steps: Vec::new(),
        })
    }

    /// Finds the changes, and returns the configs that the workers would refuse.
    pub async fn find(
        &mut self,
        args: &ConnectorArgs,
        admin: Option<&Admin>,
        wanted: &DesiredState,
    ) -> CliResult<Vec<Fault>> {
        let workers = &self.connect.workers;
        // The variable and the default know nothing of the cluster that the command means.
        if let Some(admin) = admin.filter(|_| !self.connect.is_named)
            && let (Some(theirs), Some(ours)) = (workers.cluster_id()?, &admin.cluster().await?.cluster_id)
            && theirs != *ours
        {
            return Ok(vec![Fault(format!(
                "the Connect workers at {} run on cluster {theirs}, but this is {ours}; name the workers with --connect-url",
                workers.urls()
            ))]);
        }
        let prune = names::matching("connectors", args.connectors.as_deref())?;
        let (steps, faults) = drift::find(workers, wanted, prune.as_ref())?;
        self.steps = steps;
        Ok(faults)
    }

    pub fn edits(&self) -> Vec<Edit> {
        self.steps.iter().flat_map(|step| step.edits.clone()).collect()
    }

    pub fn check_protection(&self, ui: &Ui, session: &Session) -> CliResult {
        if self.steps.is_empty() {
            Ok(())
        } else {
            self.connect.check_protection(ui, session)
        }
    }

    /// With `--wait-running`, waits for all connectors of the files or the plan that are meant to run, changed or not.
    pub fn wait(&self, ui: &mut Ui, session: &Session, args: &ConnectorArgs, wanted: &DesiredState) -> CliResult {
        let running = wanted
            .connectors
            .iter()
            .filter(|(_, (_, spec))| spec.definition.target == TargetState::Running);
        let mut names = BTreeSet::from_iter(running.map(|(name, _)| name.clone()));
        let changed = self
            .steps
            .iter()
            .filter(|step| step.leaves_running() && !wanted.connectors.contains_key(&step.name));
        names.extend(changed.map(|step| step.name.clone()));
        args.running
            .wait(ui, session, &self.connect.workers, &Vec::from_iter(names))
    }
}
