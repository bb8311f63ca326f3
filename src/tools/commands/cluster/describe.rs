//! `kt cluster describe`

use kt_client::admin::{Admin, NodeInfo};
use kt_common::survey;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::changes;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use serde_json::json;

pub(super) static COMMAND: Command = Command {
    name: "cluster describe",
    is_listed_alone: true,
    about: "Show a cluster's id, controller, brokers and size",
    examples: &[("kt cluster describe", "Show an overview of the cluster")],
    shapes: &[&SUMMARY],
    ..Command::of::<Args>()
};

static SUMMARY: Shape = Shape {
    action: "",
    columns: &[
        table::text("cluster_id", "id of the cluster").above(),
        table::number("controller", "id of the active controller, null if it is not known").above(),
        table::number("topics", "topics that you can describe, including internal ones"),
        table::number("partitions", "their partitions"),
        table::number("under_replicated", "partitions with a replica that is out of sync"),
        table::number("offline", "partitions without a leader"),
        table::list("brokers", "the live brokers, as ID@HOST:PORT").below_if_narrow(),
    ],
};

#[derive(clap::Args)]
struct Args {}

impl Verb for Args {
    type Request = ();

    fn request(self, _: &Ui) -> CliResult {
        Ok(())
    }

    async fn run(ui: &mut Ui, session: &Session, (): ()) -> CliResult {
        let admin = session.admin(ui, Access::Read).await?;

        describe(ui, &admin).await
    }
}

async fn describe(ui: &mut Ui, admin: &Admin) -> CliResult {
    let mut cluster = survey::metadata(admin).await?;

    // With KRaft, the controller in the metadata is a random broker.
    let controller = match admin
        .with_timeout(changes::DETAILS_TIMEOUT)
        .describe_metadata_quorum()
        .await
    {
        Ok(quorum) => Some(quorum.leader_id),
        Err(e) if e.code == ErrorCode::UNSUPPORTED_VERSION => cluster.controller,
        Err(e) => {
            ui.print_err(&format!("warning: the controller is not known: {}", e.text()))?;
            None
        }
    };

    cluster.brokers.sort_by_key(|broker| broker.id);
    let address = |broker: &NodeInfo| format!("{}@{}:{}", broker.id, broker.host, broker.port);
    let total = |count: fn(&survey::Topic) -> usize| cluster.topics.iter().map(count).sum::<usize>();

    let row = json!({
        "cluster_id": cluster.cluster_id,
        "controller": controller,
        "topics": cluster.topics.len(),
        "partitions": total(|topic| topic.partitions.len()),
        "under_replicated": total(survey::Topic::under_replicated),
        "offline": total(survey::Topic::offline),
        "brokers": cluster.brokers.iter().map(address).collect::<Vec<_>>(),
    });
    Sheet::of(&SUMMARY, [row]).print(ui)
}
