//! `kt topics purge`

use kt_changes::plan::{Gate, Occasion, losses};
use kt_changes::topics::{PurgeTopics, Selection};
use kt_client::admin::Admin;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::{changes, edits};
use kt_frame::{CliResult, Ui};

use super::Request;
use super::names::TopicNames;
use crate::front::{attend, review};

pub(super) static COMMAND: Command = Command {
    name: "topics purge",
    has_long_flag: true,
    about: "Delete all records of topics, and keep the topics",
    examples: &[(
        "kt topics purge orders --dry-run",
        "Show what deleting all its records would destroy",
    )],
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
    /// Skip Kafka's internal topics
    #[arg(long)]
    exclude_internal: bool,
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
            excludes_internal: self.exclude_internal,
            allows_missing: self.if_exists,
        };

        Ok(Request::Purge {
            purge: PurgeTopics { selection },
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        super::connect_and_run(ui, session, request).await
    }
}

#[boxed(?Send)]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: &PurgeTopics) -> CliResult {
    let plans = attend(ui, admin, async |front| request.plan(admin, front).await).await?;

    if !session.is_dry_run() {
        let deletions = edits::accepted(plans.dry_run(admin).await);

        // A question names the losses itself.
        if !Gate::asks(admin) {
            edits::print_losses(ui, &losses::of(admin, &deletions).await)?;
        }
        review(ui, admin, &deletions, Occasion::Named).await?;
    }
    changes::apply(ui, session, admin, &plans).await
}
