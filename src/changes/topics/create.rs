//! Creates topics.

use std::collections::{BTreeMap, HashMap};

use kt_client::ApiError;
use kt_client::admin::{Admin, CreatedTopic, Items, NewTopic};
use kt_common::command::Command;
use kt_common::visible::Visible;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::changes::{is_being_deleted, visible_definitions, without_doubtful_replicas};
use super::existing;
use crate::operations::{Error, Front, Operation, Warning};
use crate::plan::{Plan, Plans};
use crate::reassign::throttles;

/// Replicas by partition. Empty to let Kafka choose.
pub type Assignment = BTreeMap<i32, Vec<i32>>;

#[derive(Clone, Debug, Default)]
pub struct CreateTopics {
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
    /// Whether to compare an existing topic with the request. Kafka's script does not.
    pub compares_existing: bool,
    /// Whether the plan will only be shown, which validates it anyway.
    pub is_dry_run: bool,
}

/// What is wrong with a topic that exists already.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Existing {
    #[error("differs from the request: {}", .0.join("; "))]
    Differs(Vec<String>),
    #[error("is not confirmed: the broker does not show it yet")]
    NotShown,
    #[error("cannot be compared with the request: {}", .0.text())]
    Unreadable(ApiError),
}

impl CreateTopics {
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plan<NewTopic>, Error> {
        let topics = match &self.template {
            Some(template) => self.filled_in_from(admin, template).await?.new_topics()?,
            None => self.new_topics()?,
        };

        // The controller refuses a name that collides with an existing topic, but not with another one of the request.
        let mut by_metric_name = HashMap::new();
        for name in &self.names {
            if let Some(other) = by_metric_name.insert(name.replace('.', "_"), name) {
                let text =
                    format!("topic {name} collides with {other}, because their metrics would have the same name");
                let collision = ApiError::with_text(ErrorCode::INVALID_TOPIC_EXCEPTION, text);
                return Err(Error::WouldBeRefused(collision));
            }
        }

        if self.allows_existing {
            existing::check(admin, &topics, front.consent()).await?;
        }

        let plan = Plan::of(topics);
        Ok(match self.names.len() {
            0 | 1 => plan,
            _ if self.allows_existing => plan.all_or_none_except(exists_already),
            _ => plan.all_or_none(),
        })
    }

    /// Returns a result for each topic, except those that may exist and do.
    #[boxed]
    pub async fn execute(
        &self,
        admin: &Admin,
        plan: &Plan<NewTopic>,
        front: &mut dyn Front,
    ) -> Items<NewTopic, CreatedTopic> {
        let mut created = plan.apply(admin).await;
        if !self.allows_existing {
            return created;
        }

        let existing = created.extract_if(.., |(_, result)| result.as_ref().is_err_and(exists_already));
        let existing: Vec<_> = existing.map(|(topic, _)| topic).collect();
        if self.compares_existing && !existing.is_empty() {
            compare_existing(admin, &existing, front).await;
        }
        created
    }

    async fn filled_in_from(&self, admin: &Admin, name: &String) -> Result<Self, Error> {
        let found = visible_definitions(admin, std::slice::from_ref(name)).await.remove(0);
        let found = found.map_err(|e| e.about(format!("cannot describe topic '{name}' and its configs")))?;

        let needs_factor = self.assignment.is_empty() && self.replication_factor.is_none();
        let template = match found {
            None => return Err(Error::MissingTemplate(name.clone())),
            Some(Visible::Part(_, reason)) if needs_factor => {
                return Err(Error::UnknownFactor {
                    topic: name.clone(),
                    reason,
                });
            }
            Some(Visible::All(template) | Visible::Part(template, _)) => template,
        };

        let mut request = self.clone();
        if self.assignment.is_empty() {
            let factor = template.replicas.iter().map(Vec::len).max();
            request.partitions = self.partitions.or(template.partition_count().try_into().ok());
            request.replication_factor = self
                .replication_factor
                .or(factor.and_then(|factor| factor.try_into().ok()));
        }

        for (key, value) in template.configs {
            // Throttled replicas belong to a reassignment of that topic.
            if !throttles::is_mark(&key) && self.configs.iter().all(|(given, _)| *given != key) {
                request.configs.push((key, value));
            }
        }
        Ok(request)
    }

    pub fn new_topics(&self) -> Result<Vec<NewTopic>, Error> {
        let replication_factor = match self.replication_factor.map(i16::try_from) {
            None => None,
            Some(Ok(factor @ 1..)) => Some(factor),
            Some(_) => {
                return Err(Error::illegal_argument(
                    "The replication factor must be between 1 and 32767 inclusive",
                ));
            }
        };
        if self.partitions.is_some_and(|count| count < 1) {
            return Err(Error::illegal_argument("The partitions must be greater than 0"));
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

impl Operation for CreateTopics {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        Ok(self.plan(admin, front).await?.into())
    }

    fn commands(&self) -> Vec<Command> {
        let command = Command::new("topics create")
            .options("topic", &self.names)
            .options("partitions", self.partitions)
            .options("replication-factor", self.replication_factor)
            .options("replica-assignment", assignment_text(&self.assignment))
            .options(
                "config",
                self.configs.iter().map(|(key, value)| format!("{key}={value}")),
            )
            .options("like", &self.template);

        vec![command.flag_if(self.allows_existing, "if-not-exists")]
    }
}

/// `1:2,2:3`, or `None` for an empty assignment.
pub(super) fn assignment_text(assignment: &Assignment) -> Option<String> {
    let replicas = |brokers: &Vec<i32>| brokers.iter().map(i32::to_string).collect::<Vec<_>>().join(":");
    let partitions: Vec<_> = assignment.values().map(replicas).collect();

    (!partitions.is_empty()).then(|| partitions.join(","))
}

async fn compare_existing(admin: &Admin, topics: &[NewTopic], front: &mut dyn Front) {
    let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();

    for (topic, found) in topics.iter().zip(visible_definitions(admin, &names).await) {
        front.warn(Warning::ExistingTopic(topic.name.clone()));

        let differences = found.map(|found| Some(without_doubtful_replicas(found?).differences(topic)));
        let fault = match differences {
            Ok(Some(differences)) if differences.is_empty() => continue,
            Ok(Some(differences)) => Existing::Differs(differences),
            Ok(None) => Existing::NotShown,
            Err(e) => Existing::Unreadable(e),
        };
        front.warn(Warning::DifferentTopic(topic.name.clone(), fault));
    }
}

fn exists_already(error: &ApiError) -> bool {
    error.code == ErrorCode::TOPIC_ALREADY_EXISTS && !is_being_deleted(error)
}
