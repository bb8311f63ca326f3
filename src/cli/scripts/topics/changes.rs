//! `--create`, `--alter` and `--delete`.

use std::collections::{BTreeMap, BTreeSet};

use kt_ops::identity::Identity;
use kt_ops::plan::losses;
use serde_json::{Value, json};

use super::options::{TopicArgs, opt};
use super::{existing_topics, missing_topic};
use crate::args::opts;
use crate::shared::moving;
use crate::ui::Format;
use crate::ui::edits;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Parsed, Ui};
use kt_client::ApiError;
use kt_client::admin::{Admin, CreatedTopic, NewPartitions, NewTopic, format_topic_id};
use kt_formats::wire::ErrorCode;
use kt_ops::plan::Plan;
use kt_ops::plan::topics::{AddPartitions, DeleteTopic};
use kt_ops::reassign::planner::Move;

pub static CREATED: Shape = Shape {
    action: "--create",
    columns: &[
        table::text("topic", "name of the topic"),
        table::text("topic_id", "id of the topic").headed("ID"),
        table::number("partition_count", "number of partitions").headed("PARTITIONS"),
        table::number("replication_factor", "replicas of each partition").headed("REPLICATION"),
        table::ERROR,
    ],
};

pub static ALTERED: Shape = Shape {
    action: "--alter",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition_count", "requested number of partitions").headed("PARTITIONS"),
        table::ERROR,
    ],
};

pub static DELETED: Shape = Shape {
    action: "--delete",
    columns: &[table::text("topic", "name of the topic"), table::ERROR],
};

pub async fn create(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let names: indexmap::IndexSet<&str> = p.values(opt::TOPIC).collect();
    let mut settings = p.clone();
    if ui.rules().has_extensions {
        settings.remove(opt::TOPIC);
    }

    let args = TopicArgs::read(&settings)?;
    if ui.rules().keeps_faults {
        super::log_config::validate(&args.configs)?;
    }
    if names.iter().any(|name| name.contains(['.', '_'])) {
        ui.print_notice(
            "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. \
             To avoid issues it is best to use either, but not both.",
        )?;
    }
    let replication_factor = match args.replication_factor {
        None => None,
        Some(n) => match i16::try_from(n) {
            Ok(n) if n >= 1 => Some(n),
            _ => {
                return Err(CliError::illegal_argument(
                    "The replication factor must be between 1 and 32767 inclusive",
                ));
            }
        },
    };
    if args.partitions.is_some_and(|n| n < 1) {
        return Err(CliError::illegal_argument("The partitions must be greater than 0"));
    }
    let topic = NewTopic {
        name: args.name,
        partitions: args.partitions,
        replication_factor,
        assignments: args.assignment,
        configs: args.configs,
    };
    let named = |name: &str| NewTopic {
        name: name.to_owned(),
        ..topic.clone()
    };
    let mut created = Plan::of(names.into_iter().map(named)).apply(admin).await;
    if p.has(opt::IF_NOT_EXISTS) {
        created.retain(|(_, r)| !matches!(r, Err(e) if e.code == ErrorCode::TOPIC_ALREADY_EXISTS));
    }
    if ui.format() == Format::Kafka {
        for (topic, _) in created.iter().filter(|(_, result)| result.is_ok()) {
            writeln!(ui.out(), "Created topic {}.", topic.name)?;
        }
        return all_ok(created);
    }
    let mut sheet = Sheet::new(&CREATED);
    for (topic, result) in &created {
        sheet.push(created_row(&topic.name, result));
    }
    sheet.print_and_end(ui, all_ok(created))
}

fn created_row(name: &str, result: &Result<CreatedTopic, ApiError>) -> Vec<Value> {
    let topic = result.as_ref().ok();
    vec![
        json!(name),
        json!(topic.and_then(|t| t.topic_id).map(|id| format_topic_id(&id))),
        json!(topic.and_then(|t| t.partitions)),
        json!(topic.and_then(|t| t.replication_factor)),
        error(result),
    ]
}

/// The topics that `--topic` selects. It is a regular expression, in which `a.b` also matches `a-b`. As `kt topics`, a
/// name or a list of names means just those.
pub async fn topics_to_change(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult<Vec<String>> {
    let matches = existing_topics(ui, admin, p).await?;
    let given = p.value(opt::TOPIC)?.unwrap_or_default();
    let named = plain_names(given);
    if ui.rules().keeps_faults || named.is_empty() {
        return Ok(matches);
    }
    let (names, others): (Vec<_>, Vec<_>) = matches.into_iter().partition(|name| named.contains(name.as_str()));
    if !others.is_empty() {
        let others = others.join(", ");
        ui.print_err(&format!(
            "left alone: {others}; to use '{given}' as a regular expression, put it in parentheses"
        ))?;
    }
    match names.is_empty() && !p.has(opt::IF_EXISTS) {
        true => Err(missing_topic(ui, admin, given).await),
        false => Ok(names),
    }
}

/// The names in a list of them. Empty if anything in it can only be a regular expression.
fn plain_names(given: &str) -> BTreeSet<&str> {
    let names = given.split([',', '|']).map(|name| name.trim_matches([' ', '"', '\'']));
    let is_plain = |name: &str| name.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b));
    let names: Option<_> = names
        .filter(|n| !n.is_empty())
        .map(|n| is_plain(n).then_some(n))
        .collect();
    names.unwrap_or_default()
}

pub async fn alter(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let args = TopicArgs::read(p)?;
    let names = topics_to_change(ui, admin, p).await?;
    let total_count = args.partitions.unwrap_or_default();
    let mut growth = Vec::new();
    let counts = partition_counts(admin, &names, &args).await?;
    for name in names {
        let skip = counts.get(&name).copied().unwrap_or_default();
        let added = args.assignment.values().skip(skip).cloned().collect();
        let assignments = (!args.assignment.is_empty()).then_some(added);
        growth.push(AddPartitions {
            topic: name,
            partitions: NewPartitions {
                total_count,
                assignments,
            },
        });
    }
    let altered = Plan::of(growth).apply(admin).await;
    if ui.format() == Format::Kafka {
        return all_ok(altered);
    }
    let mut sheet = Sheet::new(&ALTERED);
    for (change, result) in &altered {
        sheet.push(vec![json!(change.topic), json!(total_count), error(result)]);
    }
    sheet.print_and_end(ui, all_ok(altered))
}

/// Only `kt topics` can. It prints the moves, as a dry run does.
pub async fn set_replication_factor(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let (factor, pace) = (p.parsed(opt::REPLICATION_FACTOR)?.unwrap_or(0), moving::pace(p)?);
    let factors = topics_to_change(ui, admin, p)
        .await?
        .into_iter()
        .map(|name| (name, factor));
    let moves = kt_ops::apply::drift::moves(admin, &factors.collect()).await?;
    let planned = edits::planned(moves.iter().map(Move::edit));
    ui.announce(|ui| edits::print(ui, &planned))?;
    moving::run(ui, admin, moves, pace).await
}

/// The number of partitions of each topic. Empty without `--replica-assignment`, whose first entries are for existing
/// partitions.
async fn partition_counts(admin: &Admin, names: &[String], args: &TopicArgs) -> CliResult<BTreeMap<String, usize>> {
    if args.assignment.is_empty() {
        return Ok(BTreeMap::new());
    }
    let described = admin.describe_topics(names, false).await;
    let count = |(name, topic): (String, Result<kt_client::admin::TopicDescription, ApiError>)| match topic {
        Ok(t) => Ok((name, t.partitions.len())),
        Err(e) => Err(e.in_execution_exception().in_runtime_exception().into()),
    };
    described.into_iter().map(count).collect()
}

pub async fn delete(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let names = topics_to_change(ui, admin, p).await?;
    // A regular expression may match more topics than the user expects.
    let is_exact = p.value(opt::TOPIC)?.is_some_and(|topic| names == [topic]);
    let mut plan = Plan::of(names.iter().cloned().map(DeleteTopic));
    if ui.takes_notes() && !names.is_empty() && !is_exact {
        // Before the question, so that its answer counts only for these very topics.
        plan = plan.as_seen(Some(&Identity::read(admin, names.iter().cloned().collect()).await?));
        if !p.has(opts::YES) && ui.can_ask() {
            let shown_losses = losses::of(admin, &plan.edits()).await;
            edits::print_losses(ui, &shown_losses)?;
            let question = format!("{}\nDelete these {} topics?", names.join("\n"), names.len());
            if !ui.confirm(&question)? {
                return Err(CliError::failed("nothing was deleted"));
            }
            let grown = losses::grown_since(admin, &plan.edits(), &shown_losses).await;
            edits::fail_with(grown, "that has changed since the question, so nothing was deleted")?;
        }

        // Kafka's text does not name them.
        if ui.format() == Format::Kafka {
            ui.print_err(&format!("deleting {}", names.join(", ")))?;
        }
    }
    let deleted = plan.apply(admin).await;
    if ui.format() == Format::Kafka {
        return all_ok(deleted);
    }
    let mut sheet = Sheet::new(&DELETED);
    for (DeleteTopic(name), result) in &deleted {
        sheet.push(vec![json!(name), error(result)]);
    }
    sheet.print_and_end(ui, all_ok(deleted))
}

fn error<T>(result: &Result<T, ApiError>) -> Value {
    result.as_ref().err().map(ApiError::text).into()
}

/// Kafka's `KafkaFuture.allOf`: returns the first failure.
fn all_ok<K, T>(items: Vec<(K, Result<T, ApiError>)>) -> CliResult {
    Ok(items.into_iter().try_for_each(|(_, outcome)| outcome.map(drop))?)
}
