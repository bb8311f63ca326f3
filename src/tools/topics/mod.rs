//! `kt topics`
//!
//! Lists, describes, creates, alters, purges and deletes topics.

pub(crate) mod alter;
pub(crate) mod assignment;
pub(crate) mod create;
pub(crate) mod delete;
pub(crate) mod describe;
pub(crate) mod growth;
pub(crate) mod list;
mod names;
pub(crate) mod purge;
pub mod script;

use kt_changes::plan::all_or_none::is_not_attempted;
use kt_changes::topics::{CreateTopics, DeleteTopics, PurgeTopics, Selection};
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::net::metadata::{Named, Prefetch};
use kt_formats::boxed;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session, Target, log_client_error};
use kt_frame::definition::Noun;
use kt_frame::{CliError, CliResult, Ui};
use serde_json::Value;

use self::alter::Alteration;
use self::describe::DescribeTopics;
use self::list::ListTopics;

pub(crate) static NOUN: Noun = Noun {
    name: "topics",
    about: "List, describe, create, alter, purge and delete topics",
    purpose: Purpose::Topics,
    aliases: &[],
    verbs: &[
        &list::COMMAND,
        &describe::COMMAND,
        &create::COMMAND,
        &alter::COMMAND,
        &purge::COMMAND,
        &delete::COMMAND,
    ],
};

async fn connect_and_run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
    let access = if request.is_change() {
        session.begin_change(ui, request.is_dry_run())
    } else {
        Access::Read
    };

    let session = &match request.named() {
        Some(named) => session.reading_once(named),
        None => session.clone(),
    };
    let target = session.choose(ui)?.open_for_admin(ui, session, access)?;
    let admin = connect(ui, &target, request.lists_all_topics()).await?;

    run(ui, session, &target, &admin, request).await
}

pub(crate) enum Request {
    List(ListTopics),
    Describe(DescribeTopics),
    Create(CreateTopics),
    Alter(Alteration),
    Purge { purge: PurgeTopics, is_dry_run: bool },
    Delete(DeleteTopics),
}

impl Request {
    pub fn is_change(&self) -> bool {
        !matches!(self, Self::List(_) | Self::Describe(_))
    }

    pub fn is_dry_run(&self) -> bool {
        match self {
            Self::List(_) | Self::Describe(_) => false,
            Self::Create(request) => request.is_dry_run,
            Self::Alter(request) => request.is_dry_run,
            Self::Purge { is_dry_run, .. } => *is_dry_run,
            Self::Delete(request) => request.is_dry_run,
        }
    }

    /// `None` if the request begins with a list of all topics, or watches a move.
    fn named(&self) -> Option<Named> {
        let of = |selection: &Selection| Named::topics(selection.literal_names().unwrap_or_default());

        Some(match self {
            _ if self.lists_all_topics() => return None,
            Self::List(request) => of(&request.selection),
            Self::Describe(request) => of(&request.selection).with_configs_if(true),
            Self::Create(request) => Named::topics(&request.names),
            Self::Alter(request) => match &request.change {
                alter::Change::ConfigsOrPartitions(request) => of(&request.selection).with_configs_if(true),
                alter::Change::ReplicationFactor { .. } => return None,
            },
            Self::Purge { purge, .. } => of(&purge.selection),
            Self::Delete(request) => of(&request.selection).with_configs_if(true),
        })
    }

    pub fn lists_all_topics(&self) -> bool {
        match self {
            Self::List(ListTopics { selection, .. }) | Self::Describe(DescribeTopics { selection, .. }) => {
                selection.literal_names().is_none()
            }
            _ => false,
        }
    }
}

/// A client for a request. If it lists all topics, the first connection already asks for them.
pub(crate) async fn connect(ui: &mut Ui, target: &Target, lists_all_topics: bool) -> CliResult<Admin> {
    if lists_all_topics {
        target.connect.props.observer().prefetch(Prefetch::AllTopics);
    }

    target.admin(ui).await
}

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, session: &Session, target: &Target, admin: &Admin, request: Request) -> CliResult {
    let end = match request {
        Request::List(request) => list::run(ui, admin, &request).await,
        Request::Describe(request) => describe::run(ui, admin, request).await,
        Request::Create(request) => create::run(ui, session, admin, request).await,
        Request::Alter(request) => alter::run(ui, session, admin, request).await,
        Request::Purge { purge, .. } => purge::run(ui, session, admin, &purge).await,
        Request::Delete(request) => delete::run(ui, session, admin, request).await,
    };

    if let Err(CliError::Exception(e) | CliError::Request(e)) = &end {
        log_client_error(ui, &target.connect, e)?;
    }
    end
}

/// The cell of the column `error`.
fn error_cell<T>(result: &Result<T, ApiError>) -> Value {
    result.as_ref().err().map(ApiError::text).into()
}

/// Kafka's text has only the first error, without its topic, although other topics may have changed.
fn note_partial_failure<'a, T: 'a>(
    ui: &mut Ui,
    done: &str,
    results: impl Iterator<Item = (&'a str, &'a Result<T, ApiError>)>,
) -> CliResult {
    let results: Vec<_> = results.collect();
    if results.len() < 2 || results.iter().all(|(_, result)| result.is_ok()) {
        return Ok(());
    }

    for (topic, result) in results {
        match result {
            Ok(_) => ui.note(&format!("{topic}: {done}"))?,
            Err(e) => ui.note(&format!("{topic}: not {done}: {}", e.text()))?,
        }
    }
    Ok(())
}

/// Kafka's `KafkaFuture.allOf`: returns the first failure.
fn all_ok<K, T>(items: Vec<(K, Result<T, ApiError>)>) -> CliResult {
    let errors = items.into_iter().filter_map(|(_, outcome)| outcome.err());

    // A topic that was only held back does not say what is wrong.
    match errors.min_by_key(is_not_attempted) {
        Some(error) => Err(error.into()),
        None => Ok(()),
    }
}
