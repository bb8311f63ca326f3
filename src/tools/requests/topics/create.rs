//! Creates topics.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::{Admin, CreatedTopic, Items, NewTopic, format_topic_id};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::output::Older;
use kt_ops::plan::topics::{definitions, is_being_deleted};
use kt_ops::plan::{Change, Plan};
use serde_json::{Value, json};

use super::assignment::Assignment;
use super::{all_ok, error_cell};

pub(crate) static CREATED: Shape = Shape {
    action: "--create",
    columns: &[
        table::text("topic", "name of the topic"),
        table::text("topic_id", "id of the topic").headed("ID"),
        table::number("partition_count", "number of partitions").headed("PARTITIONS"),
        table::number("replication_factor", "replicas of each partition").headed("REPLICATION"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

pub(crate) struct CreateTopics {
    pub names: Vec<String>,
    /// By default, the broker's `num.partitions`.
    pub partitions: Option<i32>,
    /// By default, the broker's `default.replication.factor`.
    pub replication_factor: Option<i32>,
    pub assignment: Assignment,
    pub configs: Vec<(String, String)>,
    /// `--if-not-exists`
    pub allows_existing: bool,
    /// `--like`: the topic that supplies what the other fields leave open.
    pub template: Option<String>,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

impl CreateTopics {
    async fn fill_in_from(&mut self, admin: &Admin, name: String) -> CliResult {
        let found = definitions(admin, std::slice::from_ref(&name)).await.remove(0);
        let template = found
            .map_err(|e| e.about(format!("cannot describe topic '{name}' and its configs")))?
            .ok_or_else(|| CliError::failed(format!("--like: topic '{name}' does not exist")))?;

        if self.assignment.is_empty() {
            let factor = template.replicas.iter().map(Vec::len).max();
            self.partitions = self.partitions.or(template.partition_count().try_into().ok());
            self.replication_factor = self
                .replication_factor
                .or(factor.and_then(|factor| factor.try_into().ok()));
        }

        for (key, value) in template.configs {
            // Throttled replicas belong to a reassignment of that topic.
            if !key.ends_with(".throttled.replicas") && self.configs.iter().all(|(given, _)| *given != key) {
                self.configs.push((key, value));
            }
        }
        Ok(())
    }

    pub fn new_topics(&self) -> CliResult<Vec<NewTopic>> {
        let replication_factor = match self.replication_factor.map(i16::try_from) {
            None => None,
            Some(Ok(factor @ 1..)) => Some(factor),
            Some(_) => {
                return Err(CliError::illegal_argument(
                    "The replication factor must be between 1 and 32767 inclusive",
                ));
            }
        };
        if self.partitions.is_some_and(|count| count < 1) {
            return Err(CliError::illegal_argument("The partitions must be greater than 0"));
        }

        let topics = self.names.iter().map(|name| NewTopic {
            name: name.clone(),
            partitions: self.partitions,
            replication_factor,
            assignments: self.assignment.clone(),
            configs: self.configs.clone(),
        });
        Ok(topics.collect())
    }
}

#[boxed]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, mut request: CreateTopics) -> CliResult {
    if let Some(template) = request.template.take() {
        request.fill_in_from(admin, template).await?;
    }

    warn_of_collisions(ui, &request.names)?;

    let topics = request.new_topics()?;
    if topics.len() > 1 && !session.is_dry_run() {
        check_all(admin, &topics, request.allows_existing).await?;
    }

    let mut created = Plan::of(topics).apply(admin).await;
    if request.allows_existing {
        let existing = created.extract_if(.., |(_, result)| exists_already(result));
        let existing: Vec<_> = existing.map(|(topic, _)| topic).collect();
        report_existing(ui, session, admin, &existing).await?;
    }

    if ui.format() == Format::Kafka {
        let is_silent = Older::SilentCreation.applies() && !ui.prints_as_with_zookeeper();

        for (topic, _) in created.iter().filter(|(_, result)| result.is_ok() && !is_silent) {
            writeln!(ui.out(), "Created topic {}.", topic.name)?;
        }
        return conclude(created, &request);
    }

    let mut sheet = Sheet::new(&CREATED);
    for (topic, result) in &created {
        sheet.push_change(row(&topic.name, result), session.changes().receipt_of(topic));
    }
    sheet.print_and_end(ui, conclude(created, &request))
}

/// Metric names do not tell a period from an underscore. The controller itself refuses a name that collides with an
/// existing topic.
fn warn_of_collisions(ui: &mut Ui, names: &[String]) -> CliResult {
    if ui.format() == Format::Kafka {
        // Kafka's text has this warning for every name that could ever collide.
        if names.iter().any(|name| name.contains(['.', '_'])) {
            ui.print_notice(
                "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could \
                 collide. To avoid issues it is best to use either, but not both.",
            )?;
        }
        return Ok(());
    }

    let mut by_metric_name = HashMap::new();
    for name in names {
        if let Some(other) = by_metric_name.insert(name.replace('.', "_"), name) {
            ui.print_err(&format!(
                "warning: the metrics of {other} and {name} would have the same name"
            ))?;
        }
    }
    Ok(())
}

fn conclude(created: Items<NewTopic, CreatedTopic>, request: &CreateTopics) -> CliResult {
    match all_ok(created) {
        // Kafka's script takes such a topic for one that exists.
        Err(CliError::Request(e)) if request.allows_existing && is_being_deleted(&e) => {
            Err(CliError::failed_with_exit_zero(format!(
                "{} It was not created. The deletion finishes only when all brokers with its replicas are up; \
                 run this command again then.",
                e.text()
            )))
        }
        end => end,
    }
}

async fn report_existing(ui: &mut Ui, session: &Session, admin: &Admin, topics: &[NewTopic]) -> CliResult {
    if topics.is_empty() || !(ui.takes_notes() || session.is_dry_run()) {
        return Ok(());
    }

    let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
    for (topic, found) in topics.iter().zip(definitions(admin, &names).await) {
        let name = &topic.name;
        ui.note(&format!("topic {name} already exists, and was not changed"))?;

        let warning = match found.map(|found| Some(found?.differences(topic))) {
            Ok(Some(differences)) if differences.is_empty() => continue,
            Ok(Some(differences)) => format!("differs from the request: {}", differences.join("; ")),
            Ok(None) => "is not confirmed: the broker does not show it yet".to_owned(),
            Err(e) => format!("cannot be compared with the request: {}", e.text()),
        };
        ui.print_err(&format!("warning: topic {name} {warning}"))?;
    }
    Ok(())
}

fn exists_already<T>(result: &Result<T, ApiError>) -> bool {
    matches!(result, Err(e) if e.code == ErrorCode::TOPIC_ALREADY_EXISTS && !is_being_deleted(e))
}

/// The controller creates each topic of a request on its own, so one bad name would leave the others created.
async fn check_all(admin: &Admin, topics: &[NewTopic], allows_existing: bool) -> CliResult {
    for result in NewTopic::dry_run(admin, topics, &[]).await {
        if !(allows_existing && exists_already(&result))
            && let Err(e) = result
        {
            let text = format!("{}\nno topic was created", e.text());
            return Err(ApiError::with_text(e.code, text).into());
        }
    }
    Ok(())
}

fn row(name: &str, result: &Result<CreatedTopic, ApiError>) -> Vec<Value> {
    let topic = result.as_ref().ok();

    vec![
        json!(name),
        json!(topic.and_then(|topic| topic.topic_id).map(|id| format_topic_id(&id))),
        json!(topic.and_then(|topic| topic.partitions)),
        json!(topic.and_then(|topic| topic.replication_factor)),
        error_cell(result),
    ]
}
