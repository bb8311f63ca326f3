//! `kt acls remove`

use clap::ArgGroup;
use kt_changes::acls::RemoveRules;
use kt_changes::plan::{Occasion, Plan};
use kt_client::admin::{AclOperation, Admin, Principal};
use kt_client::net::metadata::Named;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliError, CliResult, Ui};

use super::principals::{self, RemoveOfPrincipals};
use super::render;
use super::rules::Selection;
use super::selection::{self, EntryArgs, PRINCIPALS, RARE, RESOURCE, ResourceArgs, parse_principal};
use crate::commands::acls;
use crate::front;

pub(super) static COMMAND: Command = Command {
    name: "acls remove",
    has_long_flag: true,
    about: "Remove single ACLs, or all ACLs of resources or principals",
    examples: &[
        (
            "kt acls remove orders --allow-principal User:alice --operation Read --yes",
            "Revoke one of alice's permissions",
        ),
        (
            "kt acls remove orders --dry-run",
            "Show what removing all ACLs of a topic would do",
        ),
        (
            "kt acls remove --principal User:alice --yes",
            "Remove all of alice's ACLs",
        ),
    ],
    shapes: &[&render::CHANGES],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(PRINCIPALS).multiple(true))]
#[command(group = ArgGroup::new(RESOURCE).required(true).multiple(true))]
#[command(override_usage = "kt acls remove [TOPIC]... [OPTIONS]")]
struct Args {
    /// All ACLs of this principal, on the named resources or on all.
    #[arg(long, value_name = "PRINCIPAL", value_parser = parse_principal, group = RESOURCE)]
    #[arg(conflicts_with_all = [PRINCIPALS, "operation", "producer", "consumer", "idempotent", "allow_host", "deny_host"])]
    principal: Vec<Principal>,
    #[command(flatten)]
    entries: EntryArgs,
    #[command(flatten)]
    resources: ResourceArgs,
    /// Remove without asking, as with --yes.
    #[arg(long)]
    force: bool,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = RARE)]
    bootstrap_controller: Option<String>,
}

enum Removal {
    Rules(RemoveRules),
    OfPrincipals(RemoveOfPrincipals),
}

struct Request {
    removal: Removal,
    controllers: Option<String>,
    is_forced: bool,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let has_pattern_type = self.resources.has_pattern_type();
        let selection = self.entries.select(self.resources)?;
        check_principals(&selection)?;

        let removal = if self.principal.is_empty() {
            let rules = selection.to_remove().map_err(selection::explain)?;
            selection::warn_of_unused_resources(ui, &selection, &rules)?;

            let has_role = selection.roles.producer || selection.roles.consumer;
            Removal::Rules(RemoveRules {
                rules,
                names_operations: has_role || !selection.operations.is_empty(),
            })
        } else if has_pattern_type && selection.resources.patterns().is_empty() {
            return Err(CliError::usage("--resource-pattern-type needs the name of a resource"));
        } else {
            Removal::OfPrincipals(RemoveOfPrincipals {
                principals: self.principal.iter().map(Principal::to_string).collect(),
                resources: selection.resources.patterns(),
            })
        };

        Ok(Request {
            removal,
            controllers: self.bootstrap_controller,
            is_forced: self.force,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let session = &session.reading_once(Named::default());
        let access = session.begin_change(ui, request.is_dry_run);
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, access).await?;

        match request.removal {
            Removal::Rules(removal) => {
                let removals = acls::plan_removal(ui, &admin, &removal).await?;
                review(ui, session, &admin, &removals, request.is_forced).await?;

                let mut removed = Vec::new();
                for removal in &removals {
                    removed.extend(acls::execute_removal(ui, session, &admin, removal).await?);
                }
                render::print_changes(ui, &removed)
            }
            Removal::OfPrincipals(removal) => {
                principals::remove(ui, session, &admin, &removal, request.is_forced).await
            }
        }
    }
}

/// Without a principal, all ACLs of the resources go. An option that seems to narrow that down would be misleading.
/// `--operation All` is Kafka's default, and says just that.
fn check_principals(selection: &Selection) -> CliResult {
    if !selection.allowed.principals.is_empty() || !selection.denied.principals.is_empty() {
        return Ok(());
    }

    let option = if selection.roles.producer {
        "--producer"
    } else if selection.roles.consumer {
        "--consumer"
    } else if !selection.operations.is_empty() && selection.operations != [AclOperation::All] {
        "--operation"
    } else {
        return Ok(());
    };

    Err(CliError::usage(format!(
        "{option} needs an --allow-principal or a --deny-principal; to remove all ACLs of a resource, omit {option}"
    )))
}

/// Asks once for all resources, so that a refusal leaves all of them as they are.
pub(super) async fn review(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    removals: &[kt_changes::acls::Removal],
    is_forced: bool,
) -> CliResult {
    if removals.is_empty() || ui.has_yes() || session.is_dry_run() {
        return Ok(());
    }
    if !ui.can_ask() {
        if is_forced {
            return Ok(());
        }
        return Err(CliError::failed(
            "nothing was removed, because there is no terminal to ask for confirmation; add --yes or --force to remove \
             without asking",
        ));
    }

    // A protected context is asked about even with --force.
    let occasion = if is_forced { Occasion::Named } else { Occasion::Listed };
    let plan = Plan::of(removals.iter().map(|removal| removal.change.clone()));
    let plan = plan.with_present(admin).await;

    front::review_plans(ui, admin, plan.into(), occasion).await
}
