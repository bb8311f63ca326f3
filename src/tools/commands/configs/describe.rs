//! `kt configs describe`

use kt_frame::args::names;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::entities::{ENTITY, EntityArgs, OTHER_ENTITIES};
use crate::requests::configs::describe::{self, DescribeEntities};

pub(super) static COMMAND: Command = Command {
    name: "configs describe",
    about: "Show the configuration of topics, brokers, users or groups",
    examples: &[
        ("kt configs describe orders", "Show what is set for a topic"),
        (
            "kt configs describe --broker 1 --all",
            "Show the whole configuration of a broker",
        ),
        (
            "kt configs describe --entity-type topics",
            "Show what is set for each topic",
        ),
    ],
    shapes: &[&describe::CONFIGS, &describe::QUOTAS],
    ignores: &["add-config-file", "dry-run"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(override_usage = "kt configs describe [TOPIC]... [OPTIONS]")]
struct Args {
    /// The topics to describe.
    #[arg(value_name = "TOPIC", value_parser = names::parse, group = ENTITY)]
    topics: Vec<String>,
    /// Also show static and default configurations.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    entities: EntityArgs,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = OTHER_ENTITIES)]
    bootstrap_controller: Option<String>,
}

struct Request {
    describe: DescribeEntities,
    controllers: Option<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let entities = self.entities.entities(self.topics)?;
        if self.all && entities[0].primary_type().has_quotas() {
            ui.warn("warning: --all has no effect on users, clients and IP addresses")?;
        }

        Ok(Request {
            describe: DescribeEntities {
                entities,
                includes_defaults: self.all,
                reports_hidden: true,
            },
            controllers: self.bootstrap_controller,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, Access::Read).await?;

        describe::run(ui, &admin, request.describe).await
    }
}
