//! `kafka-streams-groups.sh`: lists, describes and deletes the groups of Kafka Streams applications, and resets their
//! offsets (Kafka: `StreamsGroupCommand`, KIP-1071).
//!
//! These are groups that use the streams protocol (`group.protocol=streams`). Older applications are consumer groups.

mod delete;
mod describe;
pub mod internal_topics;
mod list;
mod options;
mod print;
mod reset;

use crate::dispatch::tool::{Line, Purpose};
use crate::shared::group_tools::groups::Kind;
use crate::shared::group_tools::reset::RESET;
use crate::shared::group_tools::{Service, deletion, print_failure};
use crate::{CliError, CliResult, Tool, Ui};
use kt_client::ApiError;
use kt_client::admin::StreamsGroupDescription;
use options::{Action, opt};

pub static TOOL: Tool = Tool {
    script: "kafka-streams-groups",
    names: &["streams-groups"],
    about: "This tool helps to list, or describe streams groups.",
    opts: opt::TABLE,
    run: crate::runs!(run),
    summary: "List and describe Kafka Streams applications, reset their offsets",
    purpose: Purpose::Groups,
    verbs: &[
        opt::LIST,
        opt::DESCRIBE,
        opt::DELETE,
        opt::RESET_OFFSETS,
        opt::DELETE_OFFSETS,
    ],
    subject: Some(opt::GROUP),
    examples: &[
        ("kt streams-groups list", "List the applications"),
        (
            "kt streams-groups describe --all-groups",
            "Show how far each application is behind",
        ),
    ],
    shapes: &[
        &list::GROUPS,
        &describe::OFFSETS,
        &describe::MEMBERS,
        &describe::STATES,
        &RESET,
        &delete::DELETED,
        &deletion::DELETED_OFFSETS,
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, line: Line) -> CliResult {
    let p = &line.options;
    let action = options::check(ui, p)?;
    let end = async {
        let service = Service::connect(ui, p, Kind::Streams).await?;
        match action {
            Action::List => list::run(ui, &service).await,
            Action::Describe => describe::run(ui, &service).await,
            Action::Delete => delete::delete_groups(ui, &service).await,
            Action::Reset => reset::run(ui, &service).await,
            Action::DeleteOffsets => delete::offsets(ui, &service).await,
        }
    }
    .await;
    match end {
        Err(CliError::Exception(e)) if is_argument_error(&e) => Err(CliError::usage_with_help(e.text())),
        Err(CliError::Exception(e) | CliError::Request(e)) => {
            print_failure(ui, Kind::Streams, p, &e)?;
            Err(CliError::reported())
        }
        other => other,
    }
}

/// Whether Kafka's tool prints its help after this exception.
fn is_argument_error(e: &ApiError) -> bool {
    let class = e.exception_class();
    class == "java.lang.IllegalArgumentException" || class.starts_with("joptsimple.")
}

/// The application's input topics.
fn source_topics(group: &StreamsGroupDescription) -> Vec<String> {
    group
        .subtopologies
        .iter()
        .flat_map(|s| s.source_topics.clone())
        .collect()
}

/// All topics for which the application commits offsets: its input topics and its repartition topics.
fn consumed_topics(group: &StreamsGroupDescription) -> Vec<String> {
    let repartition = group.subtopologies.iter().flat_map(|s| s.repartition_topics.clone());
    source_topics(group).into_iter().chain(repartition).collect()
}
