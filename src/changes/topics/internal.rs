//! Keeps internal topics from being deleted or changed by accident. That can lose the offsets of all groups, the
//! state of transactions, or all schemas.

use kt_common::harm::{Harm, HarmId};
use kt_formats::topic_name::{GROUP_METADATA, SCHEMAS, TRANSACTION_STATE, is_internal};

use super::{Selection, Term, Topics};
use crate::operations::{Error, Front, Warning};

const REMOTE_LOG_METADATA: &str = "__remote_log_metadata";

/// Drops the internal topics that only a pattern has selected. Kafka's own pattern keeps them, as in its script.
pub(super) fn skip_unnamed(selection: &Selection, names: &mut Vec<String>, front: &mut dyn Front) -> Result<(), Error> {
    let (Topics::Terms(terms) | Topics::Alternatives(terms)) = &selection.topics else {
        return Ok(());
    };

    let skipped = names.extract_if(.., |name| {
        contents(name).is_some() && !terms.contains(&Term::Name(name.clone()))
    });
    let skipped: Vec<_> = skipped.collect();
    if !skipped.is_empty() {
        front.warn(Warning::SkippedInternalTopics(skipped));

        if names.is_empty() && !selection.allows_missing {
            return Err(Error::OnlyInternalTopics);
        }
    }
    Ok(())
}

pub(super) fn harm_of_deletion(topic: &str) -> Option<Harm> {
    let contents = contents(topic)?;

    Some(Harm::new(
        HarmId::INTERNAL_TOPIC,
        format!("topic {topic} is internal, and its deletion would lose {contents}"),
        "leave that topic out",
    ))
}

/// A compacted internal topic has the only copy of entries that may be years old. A retention would delete them.
pub(crate) fn harm_of_retention(topic: &str) -> Option<Harm> {
    if !matches!(topic, GROUP_METADATA | TRANSACTION_STATE | SCHEMAS) {
        return None;
    }
    let contents = contents(topic)?;

    Some(Harm::new(
        HarmId::INTERNAL_TOPIC,
        format!("topic {topic} is internal, and the cleanup policy delete would let {contents} expire"),
        "keep cleanup.policy=compact",
    ))
}

/// What the cluster keeps in a topic. `None` for a user's topic.
pub(crate) fn contents(name: &str) -> Option<&'static str> {
    match name {
        GROUP_METADATA => Some("the committed offsets of all groups"),
        TRANSACTION_STATE => Some("the state of all transactions"),
        SCHEMAS => Some("all schemas of the registry"),
        REMOTE_LOG_METADATA => Some("the index of all records in tiered storage"),
        _ if is_internal(name) => Some("the state of all share groups"),
        _ => None,
    }
}

/// With `--zookeeper`, Kafka 2's script took the topics in order, and failed at the first internal one. Returns that
/// topic, and leaves those before it in `names`.
pub(super) fn stop_at_first(names: &mut Vec<String>) -> Option<String> {
    let first = names.iter().position(|name| is_internal(name))?;

    names.drain(first..).next()
}
