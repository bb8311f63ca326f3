//! Checks that a journal entry belongs to the cluster and the topics that exist now.
//!
//! A cluster or a topic may have been created again under the same name. An undo must not apply an old entry to it.
//!
//! So each entry stores an [`Identity`]: the cluster id, the brokers' addresses, and the ids of the topics that it has
//! changed. Here `seen` is that stored identity, and `now` is the present one.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::list;
use kt_common::identity::{Identity, Kinship};
use kt_formats::boxed;

use super::{Entry, Journal};
use crate::plan::{Edit, Resource, State, stale};

/// An entry, with the identity of the cluster that its command has changed.
#[derive(Clone, Debug)]
pub struct Recorded {
    pub entry: Entry,
    /// `None` in entries that an early release of kt wrote, and in those that are not about brokers.
    pub identity: Option<Identity>,
    /// The user who made the change, if that was recorded.
    pub user: Option<String>,
}

/// The result of [`Journal::compare`], as sentences for the user.
#[derive(Debug, Default)]
pub struct Comparison {
    /// The signs that an undo would affect another cluster or topic than the change did.
    pub conflicts: Vec<String>,
    /// What could not be checked, for lack of ids.
    pub unchecked: Vec<String>,
}

impl Recorded {
    /// Reads the present identity of the cluster, with the topics that this entry knows.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn read_identity(&self, admin: &Admin) -> Result<Identity, ApiError> {
        let mut topics = stale::topics_of(&self.entry.edits);
        topics.extend(self.identity.iter().flat_map(|seen| seen.topics.keys().cloned()));

        Identity::read(admin, topics).await
    }

    /// Whether the change was made to this cluster. `now` has at least the topics of [`Self::read_identity`].
    pub fn kinship(&self, now: &Identity) -> Kinship {
        match &self.identity {
            Some(seen) => seen.kinship(now),
            None => Identity {
                cluster_id: self.entry.origin.cluster_id.clone(),
                ..Identity::default()
            }
            .kinship(now),
        }
    }

    fn topic_id(&self, topic: &str) -> Option<&String> {
        self.identity.as_ref()?.topics.get(topic)
    }

    fn deleted_topics(&self) -> impl Iterator<Item = &String> {
        self.entry.edits.iter().filter_map(|edit| match &edit.thing {
            Resource::Topic { topic } if edit.after == State::Absent => Some(topic),
            _ => None,
        })
    }

    fn created_topics(&self) -> impl Iterator<Item = &String> {
        self.entry.edits.iter().filter_map(|edit| match &edit.thing {
            Resource::Topic { topic } if edit.after != State::Absent => Some(topic),
            _ => None,
        })
    }
}

impl Comparison {
    /// The result for an entry that has only a cluster id, so that `topics` cannot be checked.
    fn without_identity(topics: BTreeSet<String>) -> Self {
        let mut unchecked = "it cannot be distinguished from another cluster with the same id".to_owned();
        if !topics.is_empty() {
            let topics: Vec<_> = topics.into_iter().collect();
            let names = list("topic", &topics);
            unchecked += &format!(", and kt cannot check whether {names} may have been created again");
        }

        Self {
            conflicts: Vec::new(),
            unchecked: vec![format!(
                "an earlier version of kt recorded only the id of the cluster, so {unchecked}"
            )],
        }
    }
}

impl Journal {
    /// Compares the ids in an entry with a cluster. `now` has at least the topics of [`Recorded::read_identity`].
    pub fn compare(&self, recorded: &Recorded, now: &Identity) -> Comparison {
        // Only the existing topics that the undo would modify are compared. That excludes the edits that an undo cannot
        // fully restore, and the topics that the entry has deleted, which the undo creates anew.
        let is_restorable = |edit: &&Edit| edit.loss().is_none();
        let mut topics = stale::topics_of(recorded.entry.edits.iter().filter(is_restorable));
        for deleted in recorded.deleted_topics() {
            topics.remove(deleted);
        }

        let Some(mut seen) = recorded.identity.clone() else {
            return Comparison::without_identity(topics);
        };
        let deleted_by_kt = self.follow_topics(recorded, &mut seen);
        let mut conflicts = seen.differences(now, &topics);

        let without_id: Vec<_> = topics
            .iter()
            .filter(|topic| !seen.topics.contains_key(*topic))
            .collect();
        let mut unchecked = Vec::new();
        if !without_id.is_empty() {
            let names = list("topic", &without_id);
            unchecked.push(format!(
                "the cluster reported no id for {names}, so kt cannot check whether it is the same topic"
            ));
        }

        if seen.is_hidden_in(now) {
            let note = "ACLs hide the topics from this user, so kt knows the cluster only by its id and its address";
            unchecked.push(note.to_owned());
        }

        // Without a specific conflict, it may still be doubtful that this is the same cluster. The topics whose
        // deletion is in the journal are expected to be gone, so they are no evidence of another cluster.
        seen.topics.retain(|name, _| !deleted_by_kt.contains(name));
        if conflicts.is_empty() {
            conflicts.extend(seen.kinship(now).doubt().map(str::to_owned));
        }
        Comparison { conflicts, unchecked }
    }

    /// Follows the topics in `seen` through the later entries. If an undo has recreated a deleted topic, the new topic
    /// counts as the old one, so `seen` gets its id. Returns the topics that were deleted and not recreated.
    ///
    /// For example, entry 5 changes a config of `orders`, entry 6 deletes that topic, and entry 7 undoes 6. Entry 5 can
    /// then still be undone, although `orders` has a new id.
    fn follow_topics(&self, recorded: &Recorded, seen: &mut Identity) -> BTreeSet<String> {
        let ids = self.ids().unwrap_or_default().into_iter();
        let later = ids.filter(|id| *id > recorded.entry.id);
        // Unreadable entries are skipped. That is safe: at worst, a recreated topic is reported as a conflict.
        let later = later.filter_map(|id| self.recorded(id).ok()?);

        // For each deleted topic, the entry that has deleted it.
        let mut deleted_by: BTreeMap<String, u64> = BTreeMap::new();
        // The entry itself comes first, because it may be the one that has deleted a topic.
        for change in std::iter::once(recorded.clone()).chain(later) {
            for topic in change.deleted_topics() {
                let deleted_id = change.topic_id(topic);
                let is_same_topic = deleted_id.is_some() && deleted_id == seen.topics.get(topic);
                if is_same_topic {
                    deleted_by.insert(topic.clone(), change.entry.id);
                }
            }

            for topic in change.created_topics() {
                let undoes = change.entry.origin.undoes;
                let undoes_its_deletion = undoes.is_some() && undoes == deleted_by.get(topic).copied();
                if undoes_its_deletion && let Some(id) = change.topic_id(topic) {
                    deleted_by.remove(topic);
                    seen.topics.insert(topic.clone(), id.clone());
                }
            }
        }
        deleted_by.into_keys().collect()
    }
}
