//! `kt acls add`

use clap::ArgGroup;
use kt_client::admin::PatternType;
use kt_client::net::metadata::Named;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliError, CliResult, Ui};

use super::render;
use super::rules::Rules;
use super::selection::{self, EntryArgs, PRINCIPALS, RARE, RESOURCE, ResourceArgs};
use crate::commands::acls;

pub(super) static COMMAND: Command = Command {
    name: "acls add",
    has_long_flag: true,
    about: "Allow or deny operations on resources",
    examples: &[
        (
            "kt acls add --allow-principal User:alice --consumer --topic orders --group billing",
            "Let alice read a topic as a member of a group",
        ),
        (
            "kt acls add --deny-principal User:mallory --operation All --topic pay --resource-pattern-type prefixed",
            "Deny mallory access to all topics whose names start with 'pay'",
        ),
    ],
    shapes: &[&render::CHANGES],
    ignores: &["force"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(PRINCIPALS).required(true).multiple(true))]
#[command(group = ArgGroup::new(RESOURCE).required(true).multiple(true))]
#[command(override_usage = "kt acls add [TOPIC]... --allow-principal <PRINCIPAL> [OPTIONS]")]
struct Args {
    #[command(flatten)]
    entries: EntryArgs,
    #[command(flatten)]
    resources: ResourceArgs,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = RARE)]
    bootstrap_controller: Option<String>,
}

struct Request {
    rules: Rules,
    controllers: Option<String>,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let selection = self.entries.select(self.resources)?;
        if !matches!(
            selection.resources.pattern_type,
            PatternType::Literal | PatternType::Prefixed
        ) {
            return Err(CliError::usage(
                "the --resource-pattern-type of a new ACL is literal or prefixed",
            ));
        }

        let rules = selection.to_add().map_err(selection::explain)?;
        selection::warn_of_unused_resources(ui, &selection, &rules)?;

        Ok(Request {
            rules,
            controllers: self.bootstrap_controller,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let session = &session.reading_once(Named::default());
        let access = session.begin_change(ui, request.is_dry_run);
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, access).await?;

        acls::add(ui, session, &admin, request.rules).await
    }
}
