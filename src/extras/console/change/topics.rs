//! Creates, changes, purges and deletes topics.

use std::collections::BTreeMap;

use kt_changes::configs::alter::ConfigChanges;
use kt_changes::topics::description::Topic;
use kt_changes::topics::{AlterTopics, Assignment, CreateTopics, DeleteTopics, Growth, PurgeTopics, Selection};
use kt_client::admin::ConfigSource;
use maud::html;

use super::{Form, Proposal, pairs, topic_configs};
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

pub(super) async fn create(visit: &Visit) -> Result<Proposal, Failure> {
    let name = visit
        .params
        .get("topic")
        .ok_or_else(|| Failure::invalid("A topic needs a name."))?;
    let request = CreateTopics {
        names: vec![name.to_owned()],
        partitions: visit.params.number("partitions")?,
        replication_factor: visit.params.number("replicas")?,
        configs: topic_configs::entered(visit)?,
        ..CreateTopics::default()
    };

    Ok(Proposal {
        title: format!("Create topic {name}"),
        name: "topics create",
        details: html! {
            @for (key, value) in &request.configs {
                @if let Some(meaning) = readable(key, value) { p.hint { code { (key) } " is " (meaning) "." } }
            }
        },
        back: visit.url("topics", &[]),
        onward: Some(visit.topic_url(name)),
        ..Proposal::of(visit, &request).await?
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

pub(super) async fn change(visit: &Visit) -> Result<Proposal, Failure> {
    let name = visit.params.required("topic")?;
    let shown: BTreeMap<_, _> = pairs(visit, "shown")?.into_iter().collect();
    let entered: BTreeMap<_, _> = topic_configs::entered(visit)?.into_iter().collect();

    let configs = ConfigChanges {
        deleted: shown
            .keys()
            .filter(|key| !entered.contains_key(*key))
            .cloned()
            .collect(),
        added: entered
            .into_iter()
            .filter(|(key, value)| shown.get(key) != Some(value))
            .collect(),
    };

    let shown_count = visit.params.number::<i32>("count")?;
    let new_count = visit
        .params
        .number("partitions")?
        .filter(|count| Some(*count) != shown_count);
    let growth = new_count.map(|total_count| Growth {
        total_count,
        assignment: Assignment::new(),
        allows_same_count: true,
    });

    let request = AlterTopics {
        selection: Selection::one(name),
        configs,
        growth,
        checks_first: true,
        stops_at_internal: false,
    };
    Ok(Proposal {
        title: format!("Change topic {name}"),
        name: if request.configs.is_empty() {
            "topics alter"
        } else {
            "configs alter"
        },
        back: visit.topic_url(name),
        ..Proposal::of(visit, &request).await?
    })
}

pub(super) async fn purge(visit: &Visit) -> Result<Proposal, Failure> {
    let name = visit.params.required("topic")?;
    let request = PurgeTopics {
        selection: Selection::one(name),
    };

    Ok(Proposal {
        title: format!("Delete all records of {name}"),
        name: "topics purge",
        back: visit.topic_url(name),
        ..Proposal::of(visit, &request).await?
    })
}

pub(super) async fn delete(visit: &Visit) -> Result<Proposal, Failure> {
    let name = visit.params.required("topic")?;

    Ok(Proposal {
        title: format!("Delete topic {name}"),
        name: "topics delete",
        back: visit.topic_url(name),
        onward: Some(visit.url("topics", &[])),
        ..Proposal::of(visit, &DeleteTopics::new(Selection::one(name))).await?
    })
}
