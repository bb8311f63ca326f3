//! `kt reassign-partitions generate`

use std::collections::BTreeSet;

use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::shared::{connect, parse_broker_ids, read_json};
use crate::requests::reassign_partitions::generate::{self, GeneratePlan};
use crate::requests::reassign_partitions::plan::parse_topics;
use crate::shared::json_layouts::TopicsToMove;

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions generate",
    about: "Propose a plan that moves topics to some brokers, as Kafka does\n\n\
            It ignores where the replicas are now. 'kt reassign-partitions plan' moves less data.",
    examples: &[(
        "kt reassign-partitions generate --topics-to-move-json-file FILE --broker-list 2,3",
        "Print the current assignment and a new one",
    )],
    shapes: &[&generate::GENERATED],
    ignores: &["dry-run"],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    /// The topics: {"topics": [{"topic": "orders"}], "version": 1}.
    #[arg(long, value_name = "FILE")]
    topics_to_move_json_file: String,
    /// The brokers to move to, comma-separated.
    #[arg(long, value_name = "IDS", value_parser = parse_broker_ids)]
    broker_list: BTreeSet<i32>,
    /// Ignore racks.
    #[arg(long)]
    disable_rack_aware: bool,
}

impl Verb for Args {
    type Request = GeneratePlan;

    fn request(self, _: &Ui) -> CliResult<GeneratePlan> {
        let text = read_json::<TopicsToMove>(&self.topics_to_move_json_file)?;

        Ok(GeneratePlan {
            topics: parse_topics(&text)?,
            brokers: self.broker_list,
            is_rack_aware: !self.disable_rack_aware,
            skips_cordoned: true,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: GeneratePlan) -> CliResult {
        let admin = connect(ui, session, Access::Read).await?;

        generate::run(ui, &admin, &request).await
    }
}
