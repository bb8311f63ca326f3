//! `kt topics delete`
//!
//! Runs the deletion of topics, and prints what became of each.

use kt_changes::topics::changes::DeleteTopic;
use kt_changes::topics::{DeleteTopics, Selection};
use kt_client::admin::{Admin, Items};
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;

use super::names::TopicNames;
use super::{Request, all_ok, error_cell, note_partial_failure};
use crate::front::attend;

pub(super) static COMMAND: Command = Command {
    name: "topics delete",
    has_long_flag: true,
    about: "Delete topics with their records",
    examples: &[
        ("kt topics delete payments", "Delete a topic"),
        (
            "kt topics delete 'tmp-.*' --if-exists",
            "Delete all that match a regular expression",
        ),
    ],
    shapes: &[&DELETED],
    ignores: &["partition-size-limit-per-response"],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(mut_group("topics", |topics| topics.required(true)))]
struct Args {
    #[command(flatten)]
    topics: TopicNames,
    /// Ignore missing topics: skip those that do not exist
    #[arg(long)]
    if_exists: bool,
    /// Only validate, and preview what would change
    #[arg(long)]
    dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        if self.if_exists {
            self.topics.refuse_configs()?;
        }

        let selection = Selection {
            topics: self.topics.to_change()?,
            excludes_internal: false,
            allows_missing: self.if_exists,
        };

        Ok(Request::Delete(DeleteTopics {
            is_dry_run: self.dry_run,
            ..DeleteTopics::new(selection)
        }))
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        super::connect_and_run(ui, session, request).await
    }
}

pub(crate) static DELETED: Shape = Shape {
    action: "--delete",
    columns: &[
        table::text("topic", "name of the topic"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

#[boxed(?Send)]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, mut request: DeleteTopics) -> CliResult {
    request.is_dry_run |= session.is_dry_run();
    request.stops_at_internal = ui.has_removed_option("zookeeper");

    let deletion = attend(ui, admin, async |front| request.plan(admin, front).await).await?;
    if deletion.is_empty() {
        ui.note("nothing was deleted")?;
    }

    let deleted = attend(ui, admin, async |front| Ok(deletion.execute(admin, front).await)).await?;
    print(ui, session, deleted)?;

    match deletion.refused {
        Some(topic) => Err(CliError::exception(
            "kafka.admin.AdminOperationException",
            format!("Topic {topic} is a kafka internal topic and is not allowed to be marked for deletion."),
        )),
        None => Ok(()),
    }
}

fn print(ui: &mut Ui, session: &Session, deleted: Items<DeleteTopic, ()>) -> CliResult {
    if ui.format() == Format::Kafka {
        let results = deleted.iter().map(|(topic, result)| (topic.0.as_str(), result));
        note_partial_failure(ui, "deleted", results)?;

        if ui.prints_as_with_zookeeper() {
            for (DeleteTopic(name), _) in deleted.iter().filter(|(_, result)| result.is_ok()) {
                writeln!(ui.out(), "Topic {name} is marked for deletion.")?;
                writeln!(
                    ui.out(),
                    "Note: This will have no impact if delete.topic.enable is not set to true."
                )?;
            }
        }
        return all_ok(deleted);
    }

    let mut sheet = Sheet::new(&DELETED);
    for (topic, result) in &deleted {
        sheet.push_change(
            vec![json!(topic.0), error_cell(result)],
            session.changes().receipt_of(topic),
        );
    }
    sheet.print_and_end(ui, all_ok(deleted))
}
