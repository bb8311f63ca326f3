//! `kt topics list`
//!
//! Prints the names of topics. All formats but Kafka's text also have their figures.

use kt_changes::topics::{Selection, Term, Topics, details};
use kt_client::admin::Admin;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};

use super::Request;
use super::names::TopicNames;
use crate::front::failure;

pub(super) static COMMAND: Command = Command {
    name: "topics list",
    has_long_flag: true,
    about: "List the names of topics",
    examples: &[
        ("kt topics list", "List the topics"),
        ("kt topics list 'order.*'", "List those that match a regular expression"),
    ],
    shapes: &[&TOPICS],
    ignores: &[
        "delete-config",
        "dry-run",
        "partition-size-limit-per-response",
        "topic-id",
    ],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    #[command(flatten)]
    topics: TopicNames,
    /// Skip Kafka's internal topics
    #[arg(long)]
    exclude_internal: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        let selection = Selection {
            topics: self.topics.to_read()?,
            excludes_internal: self.exclude_internal,
            allows_missing: true,
        };

        Ok(Request::List(ListTopics { selection }))
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        super::connect_and_run(ui, session, request).await
    }
}

pub(crate) static TOPICS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition_count", "number of partitions").headed("PARTITIONS"),
        table::number("replication_factor", "replicas of its first partition").headed("REPLICAS"),
        table::number("records", "end offsets minus start offsets, null if any is unknown"),
        table::size("size_bytes", "size of one replica of each partition, null if unknown").headed("SIZE"),
        table::time(
            "last_write_ms",
            "largest timestamp of its records, null if it is empty or that is unknown",
        )
        .headed("LAST-WRITE"),
        table::text(
            "retention",
            "the next three fields in words, null if they cannot be read",
        ),
        table::text("cleanup_policy", "the cleanup.policy in effect"),
        table::number("retention_ms", "the retention.ms in effect, -1 for no limit"),
        table::number("retention_bytes", "the retention.bytes in effect, -1 for no limit"),
    ],
};

pub(crate) struct ListTopics {
    pub selection: Selection,
}

#[boxed]
pub(super) async fn run(ui: &mut Ui, admin: &Admin, request: &ListTopics) -> CliResult {
    let names = request.selection.matching(admin).await.map_err(|e| failure(ui, e))?;

    if let Some(meant) = request.selection.terms().iter().find_map(Term::meant_as_glob) {
        ui.note(&format!(
            "note: the pattern is a regular expression, in which .* matches any text; you may mean '{meant}'"
        ))?;
    }

    if names.is_empty() && ui.prints_as_with_zookeeper() {
        return Ok(());
    }
    if ui.format() == Format::Kafka {
        return Ok(writeln!(ui.out(), "{}", names.join("\n"))?);
    }

    let mut sheet = Sheet::of(&TOPICS, details::listing(admin, &names).await);
    sheet.say_if_empty(match request.selection.topics {
        Topics::All => "There is no topic that you are authorized to describe.",
        _ => "No topic matches. A pattern must match the whole name.",
    });

    // The column `retention` says the same in less room.
    if ui.format() == Format::Table {
        for name in ["cleanup_policy", "retention_ms", "retention_bytes"] {
            sheet.remove_column(name);
        }
    }
    sheet.print(ui)
}
