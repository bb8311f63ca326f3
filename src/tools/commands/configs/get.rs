//! `kt configs get`

use kt_frame::args::names;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::entities::{ENTITY, EntityArgs, OTHER_ENTITIES};
use crate::requests::configs::describe::{self, DescribeEntities};
use crate::requests::configs::get::{self, GetConfigs};

pub(super) static COMMAND: Command = Command {
    name: "configs get",
    about: "Print the value in effect, whether it is set or a default\n\nWithout a key, it is the same as 'describe'.",
    examples: &[
        (
            "kt configs get orders retention.ms",
            "Print how long a topic keeps records",
        ),
        (
            "kt configs get --broker 1 num.partitions",
            "Print a setting of a broker",
        ),
    ],
    shapes: &[&describe::CONFIGS, &describe::QUOTAS],
    ignores: &["add-config-file", "dry-run"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(override_usage = "kt configs get [TOPIC] [KEY]... [OPTIONS]")]
struct Args {
    /// A topic, unless an option names the entity, and then the keys.
    #[arg(value_name = "KEY", value_parser = names::parse, group = ENTITY)]
    words: Vec<String>,
    /// Without a key, also show static and default configurations.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    entities: EntityArgs,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = OTHER_ENTITIES)]
    bootstrap_controller: Option<String>,
}

struct Request {
    get: GetConfigs,
    controllers: Option<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, _: &Ui) -> CliResult<Request> {
        let describe = DescribeEntities {
            entities: self.entities.entities_before_keys(&mut self.words)?,
            includes_defaults: self.all,
            reports_hidden: true,
        };

        Ok(Request {
            get: GetConfigs {
                describe,
                words: self.words,
            },
            controllers: self.bootstrap_controller,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, Access::Read).await?;

        get::run(ui, &admin, request.get).await
    }
}
