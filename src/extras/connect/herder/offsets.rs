//! Reads, alters and resets a connector's offsets (KIP-875).

use std::collections::BTreeMap;

use kt_client::ApiError;
use kt_client::admin::{Admin, OffsetAndMetadata};
use kt_connect_plugins::{Error, Props};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use serde_json::{Value as Json, json};

use super::Herder;
use crate::connectors::{self, Connector, Offset};
use crate::error::{Answer, Refused};
use crate::output;
use crate::storage::configs::Target;
use crate::storage::offsets::Offsets;
use crate::task::topic_creation::Groups;

/// Where a connector's offsets are.
enum Place {
    Group(Admin, String),
    Store(Box<Offsets>),
}

impl Herder {
    async fn place(&self, name: &str) -> Answer<(&'static Connector, Props, Place)> {
        let settings = &self.shared.settings;
        let config = settings.resolve(&self.stored(name)?.config.props)?;
        let (plugin, clients) = (connectors::of(&config)?, settings.clients(&config, name, 0));
        if !plugin.is_sink() {
            Groups::new(&config, settings)?;
        }
        let place = match clients.consumer.get("group.id").filter(|_| plugin.is_sink()) {
            Some(group) => Place::Group(output::connect(&clients.admin).await?, group.trim().to_owned()),
            None => Place::Store(Box::new(
                Offsets::open(name, &config, &clients, settings, &self.shared.offsets).await?,
            )),
        };
        Ok((plugin, config, place))
    }

    pub async fn offsets(&self, name: &str) -> Answer<Vec<Offset>> {
        match self.place(name).await?.2 {
            Place::Store(offsets) => Ok(offsets.read().await?),
            Place::Group(admin, group) => {
                let shown = |(partition, committed): (TopicPartition, Option<OffsetAndMetadata>)| {
                    Some(Offset {
                        partition: json!({"kafka_partition": partition.partition, "kafka_topic": *partition.topic}),
                        offset: json!({"kafka_offset": committed?.offset}),
                    })
                };
                let committed = admin.list_group_offsets(&[(group, None)], false).await.remove(0).1?;
                Ok(committed.into_iter().filter_map(shown).collect())
            }
        }
    }

    /// Without `changes`, deletes them all.
    pub async fn alter_offsets(&self, name: &str, changes: Option<Vec<Offset>>) -> Answer<Json> {
        // No task can start in the meantime.
        let _inner = self.inner.lock().await;
        if self.stored(name)?.target != Target::Stopped {
            return Err(Refused::bad(format!(
                "Connectors must be in the STOPPED state before their offsets can be modified. This can be done for \
                 the specified connector by issuing a 'PUT' request to the '/connectors/{name}/stop' endpoint"
            )));
        }
        let done = if changes.is_some() { "altered" } else { "reset" };
        match self.place(name).await? {
            (_, _, Place::Group(admin, group)) => alter_group(name, &admin, &group, changes.as_deref()).await?,
            (plugin, config, Place::Store(offsets)) => {
                let deletion = |stored: Offset| Offset {
                    offset: Json::Null,
                    ..stored
                };
                let changes = match changes {
                    Some(changes) => changes,
                    None => offsets.read().await?.into_iter().map(deletion).collect(),
                };
                changes
                    .iter()
                    .try_for_each(|change| check_flat(&change.partition).and(check_flat(&change.offset)))?;
                (plugin.check_offsets)(&config, &changes)?;
                offsets.write(&changes).await?;
            }
        }
        Ok(json!({"message": format!("The offsets for this connector have been {done} successfully")}))
    }
}

fn check_flat(fields: &Json) -> Result<(), Error> {
    let Some((name, value)) = fields
        .as_object()
        .into_iter()
        .flatten()
        .find(|(_, v)| v.is_object() || v.is_array())
    else {
        return Ok(());
    };
    let kind = if value.is_array() { "ARRAY" } else { "MAP" };
    Err(Error::data(format!(
        "Offsets may only contain primitive types as values, but field {name} contains {kind}"
    )))
}

/// `String.valueOf`.
fn text_of(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn parse_for_sink(Offset { partition, offset }: &Offset) -> Answer<(TopicPartition, Option<i64>)> {
    let refuse = |why: &str| Err(Refused::bad(why));
    let unparsed = |what: &str, capital: &str, value: &Json| {
        Refused::bad(format!(
            "Failed to parse the following Kafka {what} value in the provided offsets: '{}'. {capital} values for sink \
             connectors need to be integers.",
            text_of(value)
        ))
    };
    let (topic, number) = match (partition.get("kafka_topic"), partition.get("kafka_partition")) {
        _ if partition.is_null() => {
            return refuse("The partition for a sink connector offset cannot be null or missing");
        }
        (None, _) | (_, None) => {
            return refuse(
                "The partition for a sink connector offset must contain the keys 'kafka_topic' and 'kafka_partition'",
            );
        }
        (Some(Json::Null), _) => return refuse("Kafka topic names must be valid strings and may not be null"),
        (_, Some(Json::Null)) => return refuse("Kafka partitions must be valid numbers and may not be null"),
        (Some(topic), Some(number)) => (text_of(topic), number),
    };
    let number = text_of(number)
        .parse()
        .map_err(|_| unparsed("partition", "Partition", number))?;
    let offset = match offset.get("kafka_offset") {
        _ if offset.is_null() => None,
        None => {
            return refuse("The offset for a sink connector should either be null or contain the key 'kafka_offset'");
        }
        Some(given) => Some(
            text_of(given)
                .parse()
                .map_err(|_| unparsed("offset", "Offset", given))?,
        ),
    };
    Ok((TopicPartition::new(topic.as_str(), number), offset))
}

async fn alter_group(name: &str, admin: &Admin, group: &str, changes: Option<&[Offset]>) -> Answer {
    let failed = |e: ApiError| {
        tracing::warn!("cannot change the offsets of group {group}: {}", e.full_text());
        let what = if changes.is_some() { "alter" } else { "reset" };
        let why = match e.code {
            ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC | ErrorCode::NON_EMPTY_GROUP => {
                ", because the group has members. Stop them, or wait until their sessions have ended."
            }
            _ => "",
        };
        Refused::new(
            500,
            format!("Failed to {what} consumer group offsets for connector {name}{why}"),
        )
    };
    let Some(changes) = changes else {
        return match admin.delete_groups(&[group.to_owned()]).await.remove(0).1 {
            Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => Err(failed(e)),
            _ => Ok(()),
        };
    };
    let (mut set, mut deleted) = (Vec::new(), Vec::new());
    for (partition, offset) in changes.iter().map(parse_for_sink).collect::<Answer<BTreeMap<_, _>>>()? {
        match offset {
            Some(..0) => {
                return Err(Refused::new(
                    500,
                    format!("Failed to modify offsets for sink connector {name}"),
                ));
            }
            Some(offset) => set.push((partition, OffsetAndMetadata::new(offset))),
            None => deleted.push(partition),
        }
    }
    let mut results = Vec::new();
    if !set.is_empty() {
        results.extend(admin.alter_group_offsets(group, &set).await.map_err(failed)?);
    }
    if !deleted.is_empty() {
        results.extend(admin.delete_group_offsets(group, &deleted).await.map_err(failed)?);
    }
    results.into_iter().try_for_each(|(_, result)| result.map_err(failed))
}
