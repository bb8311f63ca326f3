//! `kt reassign-partitions list`
//!
//! Lists the partitions that are moving.

use kt_client::admin::Admin;
use kt_formats::boxed;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};

use super::args::Controllers;
use super::plan_format::joined;
use super::{connect, moving};

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions list",
    has_long_flag: true,
    about: "Show the partitions that are moving, with their progress",
    examples: &[(
        "kt reassign-partitions list",
        "Show each move, and what is left to copy",
    )],
    shapes: &[&REASSIGNMENTS],
    ignores: &["dry-run"],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    #[command(flatten)]
    controllers: Controllers,
}

impl Verb for Args {
    type Request = Controllers;

    fn request(self, _: &Ui) -> CliResult<Controllers> {
        Ok(self.controllers)
    }

    async fn run(ui: &mut Ui, session: &Session, controllers: Controllers) -> CliResult {
        let mut target = controllers.open(ui, session, Access::Read)?;
        let admin = connect(ui, &mut target).await?;

        run(ui, &admin).await
    }
}

pub(crate) static REASSIGNMENTS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::list("replicas", "all replicas during the move"),
        table::list("adding", "replicas that are being added"),
        table::list("removing", "replicas that are being removed"),
        moving::BYTES_LEFT,
        moving::PERCENT,
    ],
};

#[boxed]
pub(crate) async fn run(ui: &mut Ui, admin: &Admin) -> CliResult {
    let mut current = admin.list_partition_reassignments(None).await?;
    current.sort_by(|a, b| a.0.cmp(&b.0));
    let copied = moving::copied(ui, admin, &current).await?;

    if ui.format() != Format::Kafka {
        let rows = current
            .iter()
            .map(|(tp, r)| kt_changes::rows::reassignment(tp, r, copied.get(tp)));

        let mut sheet = Sheet::of(&REASSIGNMENTS, rows);
        sheet.say_if_empty("No partition is being reassigned. 'kt reassign-partitions plan' plans moves.");
        return sheet.print(ui);
    }

    if current.is_empty() {
        writeln!(ui.out(), "No partition reassignments found.")?;
        return Ok(());
    }
    writeln!(ui.out(), "Current partition reassignments:")?;
    for (tp, r) in &current {
        let adding = labelled("adding", &r.adding_replicas);
        let removing = labelled("removing", &r.removing_replicas);
        writeln!(
            ui.out(),
            "{tp}: replicas: {}.{adding}{removing}",
            joined(&r.replicas, ",")
        )?;
    }
    Ok(())
}

/// Empty if there are no replicas.
fn labelled(label: &str, replicas: &[i32]) -> String {
    if replicas.is_empty() {
        return String::new();
    }

    format!(" {label}: {}.", joined(replicas, ","))
}
