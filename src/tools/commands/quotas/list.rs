//! `kt quotas list`

use clap::ArgGroup;
use kt_changes::plan::quotas::all_quotas;
use kt_client::admin::QuotaEntity;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use serde_json::{Value, json};

use super::entity::{DEFAULT, ENTITY, EntityArgs};

pub(super) static COMMAND: Command = Command {
    name: "quotas list",
    has_long_flag: true,
    about: "List quotas: all, or those of a user, client or IP address",
    examples: &[("kt quotas list", "List all quotas")],
    shapes: &[&QUOTAS],
    ignores: &["dry-run"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(ENTITY).multiple(true))]
struct Args {
    #[command(flatten)]
    owner: EntityArgs,
}

impl Verb for Args {
    type Request = QuotaEntity;

    fn request(self, _: &Ui) -> CliResult<QuotaEntity> {
        Ok(self.owner.into_parts())
    }

    async fn run(ui: &mut Ui, session: &Session, wanted: QuotaEntity) -> CliResult {
        let admin = session.admin(ui, Access::Read).await?;

        let mut rows = Vec::new();
        for (entity, quotas) in all_quotas(&admin).await? {
            if includes(&entity, &wanted) {
                rows.extend(quotas.iter().map(|(name, value)| row(&entity, name, *value)));
            }
        }
        Sheet::of(&QUOTAS, rows).print(ui)
    }
}

pub(crate) static QUOTAS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("user", "name of the user, <default> for the default"),
        table::text("client_id", "client id, <default> for the default"),
        table::text("ip", "IP address, <default> for the default"),
        table::text("name", "name of the quota"),
        table::number("value", "the quota"),
    ],
};

pub(crate) fn row(entity: &QuotaEntity, name: &str, value: f64) -> Value {
    let part = |kind| entity.name(kind).map(|name| name.unwrap_or(DEFAULT));
    let value = if (value as i64) as f64 == value {
        json!(value as i64)
    } else {
        json!(value)
    };

    json!({"user": part("user"), "client_id": part("client-id"), "ip": part("ip"), "name": name, "value": value})
}

fn includes(entity: &QuotaEntity, parts: &QuotaEntity) -> bool {
    parts.0.iter().all(|part| entity.0.contains(part))
}
