//! Decides which topics a flow copies, and names their copies, like Kafka's `TopicFilter` and `ReplicationPolicy`.
//!
//! A *flow* mirrors one source cluster to one target cluster. In the flow `a->b`, the copy of `orders` is `a.orders`.

use std::sync::Arc;

use kt_java::regex::JavaRegex;

pub(super) const HEARTBEATS: &str = "heartbeats";

/// Admits the names that match a regular expression in `include`, and none in `exclude`.
#[derive(Clone, Debug)]
pub(super) struct Filter {
    pub include: Arc<[JavaRegex]>,
    pub exclude: Arc<[JavaRegex]>,
}

impl Filter {
    /// A name is skipped with a warning if a regular expression cannot be evaluated on it.
    pub fn admits(&self, name: &str) -> bool {
        // The first match or the first error decides.
        let matches_any = |regexes: &[JavaRegex]| {
            let mut results = regexes.iter().map(|regex| regex.try_matches(name));
            results.find(|result| *result != Ok(false)).unwrap_or(Ok(false))
        };

        let is_admitted = match matches_any(&self.include) {
            Ok(true) => matches_any(&self.exclude).map(|is_excluded| !is_excluded),
            Ok(false) => Ok(false),
            Err(why) => Err(why),
        };
        is_admitted.unwrap_or_else(|why| {
            tracing::warn!("skipping {name}: {why}");
            false
        })
    }
}

/// The naming rules and the topic filter of a flow.
#[derive(Clone, Debug)]
pub(super) struct Names {
    /// The alias of the source cluster in topic names.
    pub source: String,
    /// The alias of the target cluster in topic names.
    pub target: String,
    /// The separator between an alias and the name of a topic.
    pub separator: String,
    /// The separator in the names of internal topics.
    pub internal_separator: String,
    /// Whether copies keep their names, as with `IdentityReplicationPolicy`. Heartbeats topics still get a prefix.
    pub keeps_names: bool,
    pub topics: Filter,
    /// The patterns of `topics.exclude`, as the user has written them.
    pub exclusions: Vec<String>,
    pub copies_heartbeats: bool,
}

impl Names {
    /// Whether the name of the topic's copy starts with the source's alias.
    pub fn gets_prefix(&self, topic: &str) -> bool {
        !self.keeps_names || (topic.ends_with(HEARTBEATS) && !self.source.is_empty())
    }

    /// The name of the topic's copy in the target.
    pub fn remote(&self, topic: &str) -> String {
        if self.gets_prefix(topic) {
            format!("{}{}{topic}", self.source, self.separator)
        } else {
            topic.to_owned()
        }
    }

    /// The name of the checkpoints topic.
    pub fn checkpoints(&self) -> String {
        let separator = &self.internal_separator;
        format!("{}{separator}checkpoints{separator}internal", self.source)
    }

    /// The name of the offset-syncs topic. `other` is the alias of the cluster that does not hold this topic.
    pub fn offset_syncs(&self, other: &str) -> String {
        let separator = &self.internal_separator;
        format!("mm2-offset-syncs{separator}{other}{separator}internal")
    }

    /// Whether the flow copies a topic of its source.
    pub fn copies(&self, topic: &str) -> bool {
        let is_selected = self.topics.admits(topic) || (self.copies_heartbeats && self.is_heartbeats(topic));
        is_selected && !self.is_internal(topic) && !self.came_through_target(topic)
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

    /// Whether a prefix of the name, as in `c.b.orders`, shows that the topic was mirrored from the target. Copying
    /// such a topic back would make its records circle for ever.
    fn came_through_target(&self, topic: &str) -> bool {
        // The last segment is the original name. The segments before it are the aliases of clusters.
        let mut clusters = topic.rsplit(self.separator.as_str()).skip(1);
        self.gets_prefix(topic) && !self.separator.is_empty() && clusters.any(|cluster| cluster == self.target)
    }
}
