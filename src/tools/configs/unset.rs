//! `kt configs unset`

use kt_changes::plan::Occasion;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_common::command;
use kt_frame::args::configs::entity::EntityType;
use kt_frame::args::names;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliError, CliResult, Ui};

use super::alter::{self, AlterEntities};
use super::changes::{in_kafkas_order, split_names};
use super::entities::{ENTITY, EntityArgs, OTHER_ENTITIES};
use super::{altered, get, wait_for_brokers};

pub(super) static COMMAND: Command = Command {
    name: "configs unset",
    about: "Remove overrides, so that the defaults apply again",
    examples: &[(
        "kt configs unset orders retention.ms",
        "Return to the broker's retention",
    )],
    shapes: &[&altered::CONFIGS, &altered::QUOTAS],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(override_usage = "kt configs unset [TOPIC] KEY... [OPTIONS]")]
struct Args {
    /// A topic, unless an option names the entity, and then the keys.
    #[arg(value_name = "KEY", value_parser = names::parse, group = ENTITY)]
    words: Vec<String>,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    entities: EntityArgs,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = OTHER_ENTITIES)]
    bootstrap_controller: Option<String>,
}

struct Request {
    alter: AlterEntities,
    controllers: Option<String>,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, ui: &Ui) -> CliResult<Request> {
        let entities = self.entities.entities_before_keys(&mut self.words)?;
        if self.words.is_empty() {
            return Err(ui.incomplete("KEY is missing", "KEY"));
        }
        if let Some((key, _)) = self.words.iter().find_map(|word| word.split_once('=')) {
            return Err(CliError::usage(format!("name {key} without a value")));
        }

        let keys = self.words.iter().flat_map(|list| split_names(list)).collect();
        let alter = AlterEntities {
            entities,
            changes: in_kafkas_order(&Properties::new(), keys)?,
            lists: Vec::new(),
            passes_unknown_quotas: true,
            occasion: Occasion::Named,
        };
        alter.check(ui)?;

        Ok(Request {
            alter,
            controllers: self.bootstrap_controller,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Request) -> CliResult {
        let access = session.begin_change(ui, request.is_dry_run);
        let session = &session.reading_once(super::named_topics(&request.alter.entities).with_configs_if(true));
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, access).await?;

        request.alter.expand_patterns(ui, &admin).await?;
        wait_for_brokers(ui, &admin, &request.alter.entities).await?;
        if let Err(e) = get::check_keys(ui, &admin, &request.alter.entities, &request.alter.changes.deleted).await {
            return Err(explain_further_topics(ui, &admin, &request.alter).await.unwrap_or(e));
        }
        alter::run(ui, session, &admin, request.alter).await
    }
}

/// Only the first word is a topic, although `kt configs set` takes several. Returns the error for keys that are topics.
async fn explain_further_topics(ui: &Ui, admin: &Admin, alter: &AlterEntities) -> Option<CliError> {
    let [entity] = &alter.entities[..] else { return None };
    if !entity.has(EntityType::Topics) {
        return None;
    }

    let list_internal = true;
    let listed = admin.list_topics(list_internal).await.ok()?;
    let is_topic = |word: &&String| listed.iter().any(|topic| topic.name == **word);

    let (topics, keys): (Vec<_>, Vec<_>) = alter.changes.deleted.iter().partition(is_topic);
    if topics.is_empty() || keys.is_empty() {
        return None;
    }

    let command = command::Command::new("configs unset")
        .options("topic", &entity.names)
        .options("topic", &topics)
        .words(keys);
    Some(CliError::failed(format!(
        "{} has no config '{}'. To change several topics, name each with --topic: {}",
        entity.in_words(),
        topics[0],
        ui.consent().on_cluster(command)
    )))
}
