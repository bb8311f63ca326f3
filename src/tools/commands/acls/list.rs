//! `kt acls list`

use clap::ArgGroup;
use kt_client::admin::Principal;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::selection::{RARE, RESOURCE, ResourceArgs, parse_principal};
use super::{ListAcls, render, rules};
use crate::commands::acls;

pub(super) static COMMAND: Command = Command {
    name: "acls list",
    has_long_flag: true,
    about: "List ACLs: all, or those of some resources or principals",
    examples: &[
        ("kt acls list orders", "Show the ACLs that name a topic"),
        ("kt acls list --user alice", "Show a user's ACLs"),
        (
            "kt acls list orders --resource-pattern-type match",
            "Also show those that apply through a prefix or '*'",
        ),
    ],
    shapes: &[&render::ACLS],
    ignores: &["dry-run", "force", "operation"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(RESOURCE).multiple(true))]
struct Args {
    /// Only the ACLs of this principal, such as User:alice. Also: --user alice.
    #[arg(long, value_name = "PRINCIPAL", value_parser = parse_principal, num_args = 0..=1)]
    principal: Option<Vec<Principal>>,
    /// Only the ACLs of this user.
    #[arg(long = "user", value_name = "USER", value_parser = kt_frame::args::names::parse_user, hide = true)]
    of_user: Vec<String>,
    #[command(flatten)]
    resources: ResourceArgs,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = RARE)]
    bootstrap_controller: Option<String>,
}

struct Request {
    list: ListAcls,
    controllers: Option<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let has_pattern_type = self.resources.has_pattern_type();
        let resources = self.resources.into_resources();

        if has_pattern_type && resources.named.is_empty() {
            ui.warn("warning: --resource-pattern-type has no effect without the name of a resource")?;
        }
        if self.principal.as_ref().is_some_and(Vec::is_empty) {
            ui.warn("warning: --principal has no effect without a value")?;
        }

        // Kafka's script drops the cluster for other pattern types than literal, and may then list everything.
        let mut patterns = resources.patterns();
        if resources.has_cluster {
            patterns.insert(rules::cluster());
        }

        Ok(Request {
            list: ListAcls {
                resources: patterns,
                principals: self.principal.unwrap_or_default(),
                users: self.of_user,
            },
            controllers: self.bootstrap_controller,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, Access::Read).await?;

        acls::list(ui, &admin, request.list).await
    }
}
