//! `kt quotas delete`

use clap::ArgGroup;
use kt_changes::plan::Plans;
use kt_changes::plan::quotas::{all_quotas, sorted};
use kt_client::admin::{QuotaAlteration, QuotaEntity};
use kt_client::net::metadata::Named;
use kt_frame::args::names;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::changes;
use kt_frame::{CliError, CliResult, Ui};

use super::entity::{ENTITY, EntityArgs};

pub(super) static COMMAND: Command = Command {
    name: "quotas delete",
    has_long_flag: true,
    about: "Remove some or all quotas of a user, client or IP address",
    examples: &[("kt quotas delete --user alice", "Remove a user's quotas")],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(ENTITY).required(true).multiple(true))]
struct Args {
    /// The quotas to remove, such as producer_byte_rate. By default, all.
    #[arg(value_name = "NAME", value_parser = names::parse, value_delimiter = ',')]
    quotas: Vec<String>,
    #[command(flatten)]
    owner: EntityArgs,
    /// A quota to remove. Repeatable.
    #[arg(short, long, value_name = "NAME", value_parser = names::parse, value_delimiter = ',')]
    config: Vec<String>,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
}

struct Request {
    entity: QuotaEntity,
    /// Empty means all.
    names: Vec<String>,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        Ok(Request {
            entity: self.owner.into_entity()?,
            names: [self.config, self.quotas].concat(),
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let Request {
            entity,
            names,
            is_dry_run,
        } = request;
        let session = &session.reading_once(Named::default());
        let access = session.begin_change(ui, is_dry_run);
        let admin = session.admin(ui, access).await?;

        let Some(mut present) = all_quotas(&admin).await?.remove(&sorted(entity.clone())) else {
            return Err(not_found(ui, "that entity has no quotas"));
        };
        for name in &names {
            if !present.iter().any(|(other, _)| other == name) {
                return Err(not_found(ui, &format!("the quota '{name}' is not set")));
            }
        }

        present.retain(|(name, _)| names.is_empty() || names.contains(name));
        let ops = present.into_iter().map(|(name, _)| (name, None)).collect();

        let mut plans = Plans::default();
        plans.push([QuotaAlteration { entity, ops }]);
        plans.read(&admin).await;

        changes::apply(ui, session, &admin, &plans).await
    }
}

fn not_found(ui: &Ui, problem: &str) -> CliError {
    CliError::failed(format!("{problem}; see '{}'", ui.suggestion("quotas list")))
}
