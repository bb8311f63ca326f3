//! `kt brokers list`

use std::collections::BTreeSet;

use clap::ArgGroup;
use kt_client::admin::Admin;
use kt_common::liveness;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::table::{self, Column, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use serde_json::{Value, json};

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
    columns: &[ID, HOST, PORT, RACK, LEADERS, REPLICAS, STATE],
};

const STATE: Column = table::text(
    "state",
    "cordoned if the broker is known to be, else null; always the last field",
);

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

        let mut brokers = rows::read(ui, &admin, &ids).await?;
        add_states(&admin, &brokers.ids, &mut brokers.rows).await;

        let mut sheet = Sheet::of(&BROKERS, brokers.rows);
        load_columns::add(ui, &admin, &target.connect.props, &brokers.ids, &mut sheet).await?;

        // Scripts read CSV by position, so the columns of the load keep their places.
        sheet.move_last(STATE.name);
        sheet.print(ui)
    }
}

async fn add_states(admin: &Admin, ids: &[i32], rows: &mut [Value]) {
    let quick_admin = admin.with_timeout(liveness::answer_limit(admin)).once();
    let cordoned = quick_admin.cordoned_brokers(ids).await;

    for row in rows {
        let is_cordoned = cordoned.iter().any(|id| row["id"] == *id);
        row[STATE.name] = json!(is_cordoned.then_some("cordoned"));
    }
}
