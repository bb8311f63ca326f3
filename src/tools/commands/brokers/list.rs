//! `kt brokers list`

use std::collections::BTreeSet;

use clap::ArgGroup;
use kt_client::admin::Admin;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use kt_ops::health;
use serde_json::json;

use super::ids::{BrokerArgs, IDS};
use super::load_columns;
use super::rows::{self, HOST, ID, LEADERS, PORT, RACK, REPLICAS};

pub(super) static COMMAND: Command = Command {
    name: "brokers list",
    has_long_flag: true,
    about: "List the live brokers, with their numbers of leaders and replicas\n\n\
            With the client property kt.jmx.port, it also shows their load.",
    examples: &[("kt brokers list", "List the live brokers")],
    shapes: &[&BROKERS, &load_columns::LOAD],
    ..Command::of::<Args>()
};

static BROKERS: Shape = Shape {
    action: "--list",
    columns: &[ID, HOST, PORT, RACK, LEADERS, REPLICAS],
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(IDS).multiple(true))]
struct Args {
    #[command(flatten)]
    brokers: BrokerArgs,
}

impl Verb for Args {
    /// Empty means all.
    type Request = BTreeSet<i32>;

    fn request(self, _: &Ui) -> CliResult<BTreeSet<i32>> {
        Ok(self.brokers.into_ids())
    }

    async fn run(ui: &mut Ui, session: &Session, ids: BTreeSet<i32>) -> CliResult {
        let target = session.choose(ui)?.open_for_admin(ui, session, Access::Read)?;
        let admin = target.admin(ui).await?;

        let brokers = rows::read(ui, &admin, &ids).await?;
        let mut sheet = Sheet::of(&BROKERS, brokers.rows);
        if ui.shows_tables() {
            add_cordons(&admin, &brokers.ids, &mut sheet).await;
        }
        load_columns::add(ui, &admin, &target.connect.props, &brokers.ids, &mut sheet).await?;

        sheet.print(ui)
    }
}

/// A table omits the column if no broker is known to be cordoned.
async fn add_cordons(admin: &Admin, ids: &[i32], sheet: &mut Sheet) {
    let quick_admin = admin.with_timeout(health::answer_limit(admin)).once();
    let cordoned = quick_admin.cordoned_brokers(ids).await;

    sheet.add_column(table::text("state", ""), |row| {
        json!(cordoned.iter().any(|id| row["id"] == *id).then_some("cordoned"))
    });
}
