//! Whether the cluster and the topics of an entry are those that are there now.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::list;
use kt_formats::boxed;

use super::{Entry, Journal};
use crate::identity::{Identity, Kinship};
use crate::plan::{Edit, Resource, State, stale};

/// An entry, with what its command has seen.
#[derive(Clone, Debug)]
pub struct Recorded {
    pub entry: Entry,
    /// `None` in entries of release c29ec881, and in those that are not about brokers.
    pub identity: Option<Identity>,
    /// Who has made it, if that was noted.
    pub user: Option<String>,
}

/// In a sentence each.
#[derive(Debug, Default)]
pub struct Comparison {
    /// What an undo would hit, though it is not what the change was made to.
    pub conflicts: Vec<String>,
    /// What cannot be told.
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

    /// The topics that it has created or deleted.
    fn topics(&self, are_deleted: bool) -> impl Iterator<Item = &String> {
        self.entry.edits.iter().filter_map(move |edit| match &edit.thing {
            Resource::Topic { topic } if (edit.after == State::Absent) == are_deleted => Some(topic),
            _ => None,
        })
    }
}

impl Journal {
    /// Compares what an entry has seen with a cluster. `now` has at least the topics of [`Recorded::read_identity`].
    #[doc(hidden)]
    pub fn compare(&self, recorded: &Recorded, now: &Identity) -> Comparison {
        let is_restored = |edit: &&Edit| edit.loss().is_none();
        let mut topics = stale::topics_of(recorded.entry.edits.iter().filter(is_restored));
        for deleted in recorded.topics(true) {
            topics.remove(deleted);
        }
        let Some(mut seen) = recorded.identity.clone() else {
            let mut unchecked = "it cannot be distinguished from another cluster with the same id".to_owned();
            if !topics.is_empty() {
                let names = list("topic", &Vec::from_iter(topics));
                unchecked += &format!(", and kt cannot check whether {names} may have been created again");
            }
            return Comparison {
                conflicts: Vec::new(),
                unchecked: vec![format!(
                    "an earlier version of kt recorded only the id of the cluster, so {unchecked}"
                )],
            };
        };
        let deleted = self.follow_topics(recorded, &mut seen);
        let mut conflicts = seen.differences(now, &topics);
        let without_id = Vec::from_iter(topics.iter().filter(|topic| !seen.topics.contains_key(*topic)));
        let mut unchecked = Vec::new();
        if !without_id.is_empty() {
            let names = list("topic", &without_id);
            unchecked.push(format!(
                "the cluster reported no id for {names}, so kt cannot check whether it is the same topic"
            ));
        }
        seen.topics.retain(|name, _| !deleted.contains(name));
        if conflicts.is_empty() {
            conflicts.extend(seen.kinship(now).doubt().map(str::to_owned));
        }
        Comparison { conflicts, unchecked }
    }

    /// A topic that an undo has brought back stands for the deleted one, so `seen` gets its id. Returns the topics that
    /// were deleted from this machine and have not come back.
    fn follow_topics(&self, recorded: &Recorded, seen: &mut Identity) -> BTreeSet<String> {
        let ids = self.ids().unwrap_or_default().into_iter();
        let later = ids.filter(|id| *id > recorded.entry.id);
        // An entry that cannot be read leaves a topic another one, which is the safe side.
        let later = later.filter_map(|id| self.recorded(id).ok()?);
        let mut deleted_by: BTreeMap<String, u64> = BTreeMap::new();
        for change in std::iter::once(recorded.clone()).chain(later) {
            for topic in change.topics(true) {
                if change
                    .topic_id(topic)
                    .is_some_and(|id| seen.topics.get(topic) == Some(id))
                {
                    deleted_by.insert(topic.clone(), change.entry.id);
                }
            }
            for topic in change.topics(false) {
                let undoes = change.entry.origin.undoes;
                if let Some(id) = change.topic_id(topic)
                    && undoes.is_some_and(|undone| deleted_by.get(topic) == Some(&undone))
                {
                    deleted_by.remove(topic);
                    seen.topics.insert(topic.clone(), id.clone());
                }
            }
        }
        deleted_by.into_keys().collect()
    }
}
