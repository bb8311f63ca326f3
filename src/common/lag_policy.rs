//! The user's choice of groups and topics to watch, and the thresholds for their lag.

use crate::Names;

#[derive(Default)]
pub struct Policy {
    /// Selects the groups to watch. `None` selects all groups.
    pub groups: Option<Names>,
    /// Selects the topics to watch. `None` selects all topics.
    pub topics: Option<Names>,
    /// Up to this many unread records in a partition count as no lag.
    pub allowed_lag: PerGroup,
    /// Unread records up to this age count as no lag.
    pub allowed_lag_ms: PerGroup,
    /// A group with more unread records in total is in error.
    pub max_lag: PerGroup,
    /// A group with an older unread record is in error.
    pub max_lag_ms: PerGroup,
}

impl std::fmt::Debug for Policy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Policy").finish_non_exhaustive()
    }
}

impl Policy {
    pub fn has_group(&self, name: &str) -> bool {
        self.groups.as_ref().is_none_or(|matches| matches(name))
    }

    pub fn has_topic(&self, name: &str) -> bool {
        self.topics.as_ref().is_none_or(|matches| matches(name))
    }
}

/// A number that may differ from group to group.
#[derive(Default)]
pub struct PerGroup {
    /// Values for the groups whose names match. The first match wins.
    pub named: Vec<(Names, i64)>,
    pub otherwise: Option<i64>,
}

impl std::fmt::Debug for PerGroup {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PerGroup").finish_non_exhaustive()
    }
}

impl PerGroup {
    pub fn of(&self, group: &str) -> Option<i64> {
        let found = self.named.iter().find(|(matches, _)| matches(group));
        found.map(|(_, value)| *value).or(self.otherwise)
    }
}
