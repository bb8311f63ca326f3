//! What topics are called on the other side, and which are left out (Kafka: `ReplicationPolicy`, `TopicFilter`).

use std::sync::Arc;

use kt_java::regex::JavaRegex;

pub(super) const HEARTBEATS: &str = "heartbeats";

/// Admits the names that match one list of regular expressions, and not another.
#[derive(Clone, Debug)]
pub(super) struct Filter {
    pub include: Arc<[JavaRegex]>,
    pub exclude: Arc<[JavaRegex]>,
}

impl Filter {
    pub fn admits(&self, name: &str) -> bool {
        let matches = |list: &[JavaRegex]| {
            let mut each = list.iter().map(|regex| regex.try_matches(name));
            each.find(|found| *found != Ok(false)).unwrap_or(Ok(false))
        };
        let is_admitted = matches(&self.include).and_then(|is_included| Ok(is_included && !matches(&self.exclude)?));
        is_admitted
            .inspect_err(|why| tracing::warn!("skipping {name}: {why}"))
            .unwrap_or(false)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Names {
    pub source: String,
    pub target: String,
    pub separator: String,
    /// The separator in the names of internal topics.
    pub internal_separator: String,
    /// `IdentityReplicationPolicy`: only heartbeats get a prefix.
    pub keeps_names: bool,
    pub topics: Filter,
    pub copies_heartbeats: bool,
}

impl Names {
    pub fn has_prefix(&self, topic: &str) -> bool {
        !self.keeps_names || (topic.ends_with(HEARTBEATS) && !self.source.is_empty())
    }

    pub fn remote(&self, topic: &str) -> String {
        match self.has_prefix(topic) {
            true => format!("{}{}{topic}", self.source, self.separator),
            false => topic.to_owned(),
        }
    }

    pub fn checkpoints(&self) -> String {
        format!("{}{1}checkpoints{1}internal", self.source, self.internal_separator)
    }

    /// `other` is the cluster that does not hold the topic.
    pub fn offset_syncs(&self, other: &str) -> String {
        format!("mm2-offset-syncs{0}{other}{0}internal", self.internal_separator)
    }

    /// Whether the flow copies a topic of its source.
    pub fn copies(&self, topic: &str) -> bool {
        let is_wanted = self.topics.admits(topic) || (self.copies_heartbeats && self.is_heartbeats(topic));
        is_wanted && !self.is_internal(topic) && !self.came_through_target(topic)
    }

    pub fn is_heartbeats(&self, topic: &str) -> bool {
        topic == HEARTBEATS || topic.rsplit(self.separator.as_str()).next() == Some(HEARTBEATS)
    }

    fn is_internal(&self, topic: &str) -> bool {
        let separator = &self.internal_separator;
        topic.starts_with("__")
            || topic.starts_with('.')
            || (topic.starts_with("mm2") && topic.ends_with(&format!("{separator}internal")))
            || topic.ends_with(&format!("{separator}checkpoints{separator}internal"))
    }

    fn came_through_target(&self, topic: &str) -> bool {
        let mut clusters = topic.rsplit(self.separator.as_str()).skip(1);
        self.has_prefix(topic) && !self.separator.is_empty() && clusters.any(|cluster| cluster == self.target)
    }
}
