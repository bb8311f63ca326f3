//! `kt quotas alter`

use clap::ArgGroup;
use kt_changes::plan::Plans;
use kt_client::admin::QuotaAlteration;
use kt_client::net::metadata::Named;
use kt_frame::args::units;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::changes;
use kt_frame::{CliResult, Ui};

use super::entity::{ENTITY, EntityArgs};

pub(super) static COMMAND: Command = Command {
    name: "quotas alter",
    has_long_flag: true,
    about: "Set quotas of a user, client or IP address\n\n\
            The quotas are producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate and \
            connection_creation_rate. Byte rates are per second and broker.",
    examples: &[(
        "kt quotas alter --user alice producer_byte_rate=10MiB",
        "Throttle a user's producers",
    )],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(ENTITY).required(true).multiple(true))]
#[command(group = ArgGroup::new("settings").args(["quotas", "config"]).required(true).multiple(true))]
#[command(override_usage = "kt quotas alter <--user USER|--client-id ID|--ip ADDRESS> NAME=VALUE... [OPTIONS]")]
struct Args {
    /// The quotas to set. Byte rates take units, such as 10MiB.
    #[arg(value_name = "NAME=VALUE", value_parser = parse_quota, value_delimiter = ',')]
    quotas: Vec<Quota>,
    #[command(flatten)]
    owner: EntityArgs,
    /// A quota to set. Repeatable.
    #[arg(short, long, value_name = "NAME=VALUE", value_parser = parse_quota, value_delimiter = ',')]
    config: Vec<Quota>,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
}

#[derive(Clone)]
struct Quota {
    name: String,
    value: f64,
}

#[derive(Debug, thiserror::Error)]
#[error("it is not a quota such as producer_byte_rate=10MiB")]
struct InvalidQuota;

fn parse_quota(pair: &str) -> Result<Quota, InvalidQuota> {
    let (name, value) = pair.split_once('=').ok_or(InvalidQuota)?;

    match units::expand(name, value).parse::<f64>() {
        Ok(value) if value.is_finite() && !name.is_empty() => Ok(Quota {
            name: name.to_owned(),
            value,
        }),
        _ => Err(InvalidQuota),
    }
}

struct Request {
    alteration: QuotaAlteration,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        let quotas = self.config.into_iter().chain(self.quotas);
        let alteration = QuotaAlteration {
            entity: self.owner.into_entity()?,
            ops: quotas.map(|quota| (quota.name, Some(quota.value))).collect(),
        };

        Ok(Request {
            alteration,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let session = &session.reading_once(Named::default());
        let access = session.begin_change(ui, request.is_dry_run);
        let admin = session.admin(ui, access).await?;

        let mut plans = Plans::default();
        plans.push([request.alteration]);
        plans.read(&admin).await;

        changes::apply(ui, session, &admin, &plans).await
    }
}
