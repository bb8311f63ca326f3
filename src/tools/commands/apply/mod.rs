//! `kt apply`: makes a cluster match files, or does what a saved plan says.

mod connectors;
mod from_files;
mod from_plan;
mod proposal;
#[cfg_attr(not(feature = "schemas"), path = "no_registry.rs")]
pub(super) mod registry;
pub(super) mod scope;

use std::path::PathBuf;

use connectors::ConnectorArgs;
use kt_apply::Fault;
use kt_apply::desired_state::DesiredState;
use kt_apply::files::{self, Reading};
use kt_apply::saved::Sources;
use kt_changes::reassign::mover::Pace;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::output;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::{count, edits};
use kt_frame::{CliError, CliResult, Ui};
use proposal::Proposal;
use scope::ScopeArgs;

use crate::reassign_partitions::moving;

pub(crate) static COMMAND: Command = Command {
    name: "apply",
    about: "Make a cluster match files of topics, users, schemas and connectors\n\n\
        It reads Strimzi's KafkaTopic, KafkaUser and KafkaConnector, the files of Jikkou and topicctl, and the \
        JSON of Connect's REST API. It prints only what really changes, and asks the cluster whether it would \
        accept all of that before it changes anything.",
    purpose: Purpose::Topics,
    examples: &[
        ("kt apply DIR --dry-run", "Show what would change"),
        ("kt apply DIR --check", "Fail if the cluster differs from the files"),
        (
            "kt apply DIR --prune --topics 'shop-.*'",
            "Also delete the shop's topics that no file has",
        ),
    ],
    shapes: &[&kt_frame::ui::edits::EDITS],
    exit_codes: [
        "The cluster matches the files, or would after a dry run.",
        "A file is bad, a change failed, or --check has found a difference.",
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Files, or directories with .yaml, .yml and .json files in and below them. '-' is standard input.
    #[arg(required_unless_present = "from_plan", value_name = "PATH", value_hint = clap::ValueHint::AnyPath)]
    paths: Vec<PathBuf>,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    /// Like --dry-run, but exit with 1 if anything would change.
    #[arg(long)]
    check: bool,
    /// Like --dry-run, and save the plan for a reviewer: as Markdown if FILE ends in .md, and else as JSON. Repeatable.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, add = OptionKind::Output)]
    plan: Vec<PathBuf>,
    /// Do exactly what this saved plan says, or nothing if the cluster has changed. Files are read only for secrets.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    #[arg(conflicts_with_all = ["plan", "check", "prune", "scope", "connectors", "keep_config", "reset_passwords"])]
    from_plan: Option<PathBuf>,
    /// Delete resources that are not in the files, within --topics, --users, --subjects and --connectors.
    #[arg(long)]
    prune: bool,
    #[command(flatten)]
    scope: ScopeArgs,
    /// Never set or reset the configs of existing topics whose whole name matches. Repeatable.
    #[arg(long, value_name = "REGEX")]
    keep_config: Vec<String>,
    /// If the files name several clusters, apply those of this one.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// A directory with a file SECRET/KEY for each password, as Kubernetes mounts secrets.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    secrets: Option<PathBuf>,
    /// Also reset existing passwords. Brokers do not report whether a password differs.
    #[arg(long, conflicts_with = "check")]
    reset_passwords: bool,
    /// Replication throttle in bytes per second per broker if a replication factor rises, such as 50MB.
    #[arg(long, value_name = "RATE", value_parser = moving::parse_rate)]
    throttle: Option<i64>,
    /// The schema registry, if not that of the context or of SCHEMA_REGISTRY_URL.
    #[arg(long, value_name = "URL")]
    schema_registry: Option<String>,
    #[command(flatten)]
    connect: ConnectorArgs,
}

const NOTHING_APPLIED: &str = "nothing was applied";

impl Args {
    fn only_looks(&self) -> bool {
        self.dry_run || self.check || !self.plan.is_empty()
    }

    fn pace(&self) -> Pace {
        Pace {
            throttle: self.throttle,
            ..Pace::default()
        }
    }

    fn sources(&self) -> Sources {
        Sources {
            paths: self.paths.clone(),
            cluster: self.cluster.clone(),
            connect_cluster: self.connect.connect_cluster.clone(),
            secrets: self.secrets.clone(),
        }
    }
}

fn refuse(faults: Vec<Fault>) -> CliResult {
    edits::fail_with(faults.into_iter().map(|fault| fault.0).collect(), NOTHING_APPLIED)
}

fn read(sources: Sources) -> CliResult<DesiredState> {
    let reading = Reading {
        cluster: sources.cluster,
        connect_cluster: sources.connect_cluster,
        secrets: sources.secrets,
    };
    files::read(&sources.paths, &reading).or_else(|faults| refuse(faults).map(|()| DesiredState::default()))
}

/// # Errors
/// A file is bad, a plan is out of date, the cluster refuses a change, or `--check` finds a difference.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    if !args.only_looks() {
        session.changes().begin_attempt(None);
    }

    let proposal = match &args.from_plan {
        Some(path) => from_plan::propose(ui, session, &args, path).await?,
        None => from_files::propose(ui, session, &args).await?,
    };
    proposal.notes.iter().try_for_each(|note| ui.print_err(note))?;
    if !ui.wants_data() || args.only_looks() || proposal.planned.is_empty() {
        ui.announce(|ui| session.print_edits(ui, &proposal.planned))?;
    }
    edits::print_losses(ui, &proposal.losses)?;
    proposal.check_harms(ui, &args).await?;

    if !args.plan.is_empty() {
        proposal.save(ui, &args.plan, args.sources()).await?;
    }
    if args.only_looks() || proposal.planned.is_empty() {
        return conclude(ui, session, &args, &proposal);
    }
    proposal.carry_out(ui, session, &args).await
}

/// Ends a run that changes nothing.
fn conclude(ui: &mut Ui, session: &Session, args: &Args, proposal: &Proposal) -> CliResult {
    let Proposal { planned, remains, .. } = proposal;
    let changes = count(planned.len(), "change");
    edits::print_destroyed(ui, planned)?;
    session.note_dry_run(planned);
    remains.iter().try_for_each(|sentence| ui.print_err(sentence))?;
    for path in args.plan.iter().filter(|path| !output::is_stdout(path)) {
        ui.print_err(&format!("saved a plan of {changes} in {}", path.display()))?;
    }
    match (planned.is_empty(), remains.is_empty()) {
        (false, _) if args.check => Err(CliError::failed(format!(
            "the cluster differs from the files by {changes}"
        ))),
        (true, false) if args.check => Err(CliError::failed(
            "the cluster does not match the files, or could not be compared completely",
        )),
        (false, _) => {
            session.summarize_dry_run(ui, format!("{changes} not made"));
            Ok(())
        }
        (true, _) => {
            ui.print_err(match &args.from_plan {
                Some(_) => "the plan has no changes",
                None if remains.is_empty() => "the cluster matches the files",
                None => "there is nothing else to change",
            })?;
            proposal.wait(ui, session, args)
        }
    }
}
