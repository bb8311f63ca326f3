//! Tells the losses that a change has asked for from those that it has not, which are harms.

use kt_client::admin::{Admin, ResourceType};
use kt_client::wording::list;
use kt_common::command::Command;
use kt_common::harm::{Harm, HarmId};
use kt_common::time::short_duration;
use kt_common::words::count;

use super::losses::{self, Cause, Loss};
use super::review::Occasion;
use super::{Edit, Resource, State};
use crate::topics::internal;

/// `losses` are those of the `edits`.
pub fn of(edits: &[Edit], losses: &[Loss], occasion: Occasion) -> Vec<Harm> {
    let harms = [
        repartitioned_state(edits),
        moved_keys(losses),
        possibly_moved_keys(losses),
        unnamed_retention(edits, losses, occasion),
    ];

    harms.into_iter().flatten().collect()
}

/// A file that omits a topic's retention or cleanup policy does harm even while the records are too young to be deleted.
pub async fn of_omissions(admin: &Admin, edits: &[Edit]) -> Option<Harm> {
    let changes = edits.iter().filter(|edit| edit.is_change());

    let mut topics = Vec::new();
    for edit in changes.clone() {
        if let Resource::Config { resource, key } = &edit.thing
            && resource.resource_type == ResourceType::Topic
            && edit.after == State::Absent
            && [POLICY, "retention.ms", "retention.bytes"].contains(&key.as_str())
        {
            topics.push(resource);
        }
    }

    let is_of_topics =
        |edit: &&Edit| matches!(&edit.thing, Resource::Config { resource, .. } if topics.contains(&resource));
    let edits: Vec<_> = changes.filter(is_of_topics).cloned().collect();

    unnamed_retention(&edits, &losses::eventual(admin, &edits).await, Occasion::Declared)
}

fn repartitioned_state(edits: &[Edit]) -> Option<Harm> {
    let (topic, contents) = edits.iter().find_map(|edit| match &edit.thing {
        Resource::Partitions { topic } if edit.destroys().is_some() => Some((topic, internal::contents(topic)?)),
        _ => None,
    })?;

    Some(Harm::new(
        HarmId::INTERNAL_TOPIC,
        format!("topic {topic} is internal, and with more partitions the cluster would no longer find {contents}"),
        "keep its number of partitions, which can be chosen only before the topic is created",
    ))
}

fn moved_keys(losses: &[Loss]) -> Option<Harm> {
    let moved = losses
        .iter()
        .filter(|loss| loss.cause == Cause::MovedKeys && internal::contents(&loss.topic).is_none());
    let topics: Vec<_> = moved.map(|loss| &loss.topic).collect();
    if topics.is_empty() {
        return None;
    }

    Some(Harm::new(
        HarmId::SPLIT_KEYS,
        format!(
            "the keys of the compacted {} would move to other partitions, where new values and tombstones no longer \
             replace the old ones",
            list("topic", &topics)
        ),
        "create a compacted topic with more partitions, and import an export of the records, which places them by their keys",
    ))
}

fn possibly_moved_keys(losses: &[Loss]) -> Option<Harm> {
    let doubtful = losses
        .iter()
        .filter(|loss| loss.cause.may_be_moved_keys() && internal::contents(&loss.topic).is_none());
    let topics: Vec<_> = doubtful.map(|loss| &loss.topic).collect();
    if topics.is_empty() {
        return None;
    }

    Some(Harm::new(
        HarmId::SPLIT_KEYS,
        format!(
            "the cleanup.policy of {} cannot be read. If it is compact, the keys would move to other partitions, where \
             new values and tombstones no longer replace the old ones",
            list("topic", &topics)
        ),
        "run the command as a user with the DescribeConfigs permission on the topic",
    ))
}

fn unnamed_retention(edits: &[Edit], losses: &[Loss], occasion: Occasion) -> Option<Harm> {
    // A file that names a retention has not thereby asked to end compaction.
    let omits_policy = |loss: &Loss| {
        let policy = edits.iter().find(|edit| {
            matches!(&edit.thing, Resource::Config { resource, key } if resource.name == loss.topic && key == POLICY)
        });
        let ends_compaction = |edit: &Edit| edit.after == State::Absent && edit.before.to_string() == "compact";

        occasion == Occasion::Declared && policy.is_some_and(ends_compaction)
    };

    let mut unnamed = losses.iter().filter_map(|loss| {
        let cleanup = Cleanup::of(edits, loss)?;
        let is_named = matches!(new_value(edits, &loss.topic, cleanup.key), Some(State::Is(_)));

        (!is_named || occasion == Occasion::Undo || omits_policy(loss)).then_some((loss, cleanup))
    });
    let (loss, cleanup) = unnamed.next()?;

    let records = match loss.records.and_then(|records| usize::try_from(records).ok()) {
        Some(records) => count(records, "record"),
        None => "its records".to_owned(),
    };
    let mut effect = format!(
        "topic {} would lose up to {records} to {}, which the command does not name",
        loss.topic, cleanup.in_words
    );
    if omits_policy(loss) {
        effect = format!(
            "the file omits the {POLICY} of topic {}, which would in time lose up to {records} to {}",
            loss.topic, cleanup.in_words
        );
    }
    let others: Vec<_> = unnamed.filter(|(other, _)| other.topic != loss.topic).collect();
    if !others.is_empty() {
        let names: Vec<_> = others.iter().map(|(other, _)| &other.topic).collect();
        effect += &format!(", and so would {}", list("topic", &names));
    }

    if occasion == Occasion::Declared {
        let mut configs = format!("{}: {}", cleanup.key, cleanup.value);
        if cleanup.key != POLICY && matches!(new_value(edits, &loss.topic, POLICY), Some(State::Absent)) {
            configs += &format!(" and {POLICY}: delete");
        }

        let safe_way = format!(
            "to keep the records, add the topic's present configs to its file. To delete them, write {configs} there"
        );
        return Some(Harm::new(HarmId::UNNAMED_RETENTION, effect, safe_way));
    }

    let alike = others.iter().filter(|(_, other)| *other == cleanup);
    let topics: Vec<_> = [loss]
        .into_iter()
        .chain(alike.map(|(other, _)| *other))
        .map(|loss| &*loss.topic)
        .collect();
    let command = command_that_names(edits, &topics, &cleanup);

    let safe_way = "to keep the records, leave the config as it is. To delete them, name that";
    Some(Harm::new(HarmId::UNNAMED_RETENTION, effect, safe_way).with_command(command))
}

/// The command that has the same effect on the `topics` as the edits, but asks for it.
fn command_that_names(edits: &[Edit], topics: &[&str], cleanup: &Cleanup) -> Command {
    let broker = edits.iter().find_map(|edit| match &edit.thing {
        Resource::Config { resource, .. } if resource.resource_type == ResourceType::Broker => Some(&resource.name),
        _ => None,
    });

    let command = Command::new("configs set");
    let (mut command, prefix) = match broker {
        Some(id) if id.is_empty() => (command.flag("broker-defaults"), "log."),
        Some(id) => (command.option("broker", id), "log."),
        None => (command.words(topics), ""),
    };

    // A retention has no effect until the policy has `delete`.
    if cleanup.key != POLICY {
        match new_value(edits, topics[0], POLICY) {
            Some(policy @ State::Is(_)) => command = command.word(format!("{prefix}{POLICY}={policy}")),
            Some(_) => command = command.word(format!("{prefix}{POLICY}=delete")),
            None => {}
        }
    }
    command.word(format!("{prefix}{}={}", cleanup.key, cleanup.value))
}

const POLICY: &str = "cleanup.policy";
const COMPACTION_LAG: &str = "min.compaction.lag.ms";

/// The config by which brokers would remove records.
#[derive(PartialEq, Eq)]
struct Cleanup {
    key: &'static str,
    value: String,
    in_words: String,
}

impl Cleanup {
    fn of(edits: &[Edit], loss: &Loss) -> Option<Self> {
        let (key, value, in_words) = match loss.cause {
            Cause::RetentionMs(ms) => (
                "retention.ms",
                ms.to_string(),
                format!("a retention of {}", short_duration(ms)),
            ),
            Cause::RetentionBytes(bytes) => (
                "retention.bytes",
                bytes.to_string(),
                format!("a limit of {bytes} bytes per partition"),
            ),
            Cause::Compaction if new_value(edits, &loss.topic, POLICY).is_some() => {
                (POLICY, "compact".to_owned(), "compaction".to_owned())
            }
            Cause::Compaction if new_value(edits, &loss.topic, COMPACTION_LAG) == Some(&State::Absent) => {
                (COMPACTION_LAG, "0".to_owned(), "an earlier compaction".to_owned())
            }
            _ => return None,
        };

        Some(Self { key, value, in_words })
    }
}

/// What the edits make of a topic's config, or of the brokers' default for it.
fn new_value<'a>(edits: &'a [Edit], topic: &str, wanted: &str) -> Option<&'a State> {
    let edit = edits.iter().find(|edit| match &edit.thing {
        Resource::Config { resource, key } => match resource.resource_type {
            ResourceType::Topic => resource.name == topic && key == wanted,
            ResourceType::Broker => key.strip_prefix("log.") == Some(wanted),
            _ => false,
        },
        _ => false,
    })?;

    Some(&edit.after)
}
