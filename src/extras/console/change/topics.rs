//! Creates, changes and deletes topics.

use std::collections::BTreeMap;

use kt_client::admin::{ConfigResource, ConfigSource, NewPartitions, NewTopic, ResourceType};
use kt_ops::plan::Plans;
use kt_ops::plan::configs::AlterConfigs;
use kt_ops::plan::topics::{AddPartitions, DeleteTopic};
use kt_ops::topics::Topic;
use maud::html;

use super::{Form, Proposal, Work, pairs, topic_configs};
use crate::command::Command;
use crate::page::Failure;
use crate::parts::configs::{FIELD_PREFIX, readable};
use crate::parts::form;
use crate::visit::Visit;

pub(super) async fn create_form(visit: &Visit) -> Form {
    let fields = html! {
        (form::text(visit, "topic", "Name", "Letters, digits, dots, dashes and underscores."))
        (form::text(visit, "partitions", "Partitions", "Empty for the cluster's default."))
        (form::text(visit, "replicas", "Replication factor", "Empty for the cluster's default."))
        (topic_configs::fields(visit, None).await)
    };
    Form {
        title: "Create a topic".to_owned(),
        fields,
        back: visit.url("topics", &[]),
    }
}

pub(super) fn create(visit: &Visit) -> Result<Proposal, Failure> {
    let name = visit
        .params
        .get("topic")
        .ok_or_else(|| Failure::invalid("A topic needs a name."))?;
    let topic = NewTopic {
        name: name.to_owned(),
        partitions: visit.params.number("partitions")?,
        replication_factor: visit.params.number("replicas")?,
        configs: topic_configs::entered(visit)?,
        ..NewTopic::default()
    };
    let command = Command::new("topics create")
        .option("topic", name)
        .options("partitions", topic.partitions)
        .options("replication-factor", topic.replication_factor)
        .options(
            "config",
            topic.configs.iter().map(|(key, value)| format!("{key}={value}")),
        );
    Ok(Proposal {
        title: format!("Create topic {name}"),
        command: visit.here(command),
        name: "topics create",
        details: html! {
            @for (key, value) in &topic.configs {
                @if let Some(meaning) = readable(key, value) { p.hint { code { (key) } " is " (meaning) "." } }
            }
        },
        work: Work::of(topic),
        back: visit.url("topics", &[]),
        onward: Some(visit.topic_url(name)),
    })
}

/// The form remembers what it showed, so that only what the user has edited is changed.
pub(super) async fn change_form(visit: &Visit) -> Result<Form, Failure> {
    let (name, mut visit) = (visit.params.required("topic")?, visit.clone());
    if visit.params.exact("shown").is_none() {
        let (topic, errors) = Topic::describe(&visit.cluster.admin().await?, name).await?;
        errors
            .into_iter()
            .next()
            .filter(|_| topic.configs.is_empty())
            .map_or(Ok(()), Err)?;

        let mut shown = String::new();
        let mut empty_overrides = String::new();
        for config in topic
            .configs
            .iter()
            .filter(|config| config.source == ConfigSource::DynamicTopicConfig)
        {
            let Some(value) = &config.value else { continue };
            let value = value.replace(['\r', '\n'], "");
            let line = format!("{}={value}\n", config.name);
            shown += &line;

            // An empty field stands for the default, so an empty override goes into the text box.
            if value.trim().is_empty() {
                empty_overrides += &line;
            } else {
                visit.params = visit.params.with(&format!("{FIELD_PREFIX}{}", config.name), value);
            }
        }

        let count = topic.description.partitions.len();
        visit.params = visit
            .params
            .with("partitions", count)
            .with("count", count)
            .with("configs", empty_overrides)
            .with("shown", shown);
    }

    let fields = html! {
        (form::hidden(&visit, &["topic", "count", "shown"]))
        (form::text(&visit, "partitions", "Partitions", "Their number can only grow, and keys then go to other partitions."))
        (topic_configs::fields(&visit, Some(name)).await)
    };
    Ok(Form {
        title: format!("Change topic {name}"),
        fields,
        back: visit.topic_url(name),
    })
}

pub(super) fn change(visit: &Visit) -> Result<Proposal, Failure> {
    let name = visit.params.required("topic")?;
    let (shown, wanted) = (
        BTreeMap::from_iter(pairs(visit, "shown")?),
        BTreeMap::from_iter(topic_configs::entered(visit)?),
    );
    let set = Vec::from_iter(wanted.iter().filter(|(key, value)| shown.get(*key) != Some(value)));
    let removed = Vec::from_iter(
        shown
            .keys()
            .filter(|key| !wanted.contains_key(*key))
            .map(String::as_str),
    );
    let (mut plans, mut command, mut journal_name) = (Plans::default(), Command::default(), "topics alter");
    if !set.is_empty() || !removed.is_empty() {
        let change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, name));
        let change = set.iter().fold(change, |change, (key, value)| change.set(key, *value));
        plans.push([removed.iter().fold(change, |change, key| change.delete(key))]);
        // Kafka's tool takes a value with commas in brackets.
        let text = |(key, value): &(&String, &String)| {
            if value.contains(',') {
                format!("{key}=[{value}]")
            } else {
                format!("{key}={value}")
            }
        };
        let list = |items: Vec<String>| (!items.is_empty()).then(|| items.join(","));
        let alter = Command::new("configs alter")
            .option("topic", name)
            .options("add-config", list(set.iter().map(text).collect()))
            .options("delete-config", list(removed.iter().map(ToString::to_string).collect()));
        (command, journal_name) = (visit.here(alter), "configs alter");
    }
    let count = visit.params.number::<i32>("count")?;
    if let Some(total_count) = visit
        .params
        .number("partitions")?
        .filter(|wanted| Some(*wanted) != count)
    {
        plans.push([AddPartitions {
            topic: name.to_owned(),
            partitions: NewPartitions {
                total_count,
                assignments: None,
            },
        }]);
        command = command.then(
            "&&",
            &visit.here(
                Command::new("topics alter")
                    .word(name)
                    .option("partitions", total_count),
            ),
        );
    }
    Ok(Proposal {
        title: format!("Change topic {name}"),
        command,
        name: journal_name,
        work: Work {
            plans: Some(plans),
            ..Work::default()
        },
        back: visit.topic_url(name),
        ..Proposal::default()
    })
}

pub(super) fn delete(visit: &Visit) -> Result<Proposal, Failure> {
    let name = visit.params.required("topic")?;
    Ok(Proposal {
        title: format!("Delete topic {name}"),
        command: visit.here(Command::new("topics delete").word(name)),
        name: "topics delete",
        work: Work::of(DeleteTopic(name.to_owned())),
        back: visit.topic_url(name),
        onward: Some(visit.url("topics", &[])),
        ..Proposal::default()
    })
}
