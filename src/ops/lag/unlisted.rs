//! Topics that groups subscribe to, but that the brokers do not list. They do not exist, or an ACL hides them.

use std::collections::BTreeSet;

use kt_client::admin::Admin;

use super::Report;
use super::sight::hidden_topics;

/// A report takes them to be hidden, so that its next requests need not wait for the check.
#[must_use]
pub(super) struct UnlistedTopics(pub BTreeSet<String>);

/// The unlisted topics that are known not to exist.
#[must_use]
pub(super) struct MissingTopics(BTreeSet<String>);

impl UnlistedTopics {
    pub async fn find_missing(self, admin: &Admin) -> MissingTopics {
        match hidden_topics(admin, &self.0).await {
            Ok(hidden) => MissingTopics(&self.0 - &hidden),
            // Each of them may be hidden.
            Err(_) => MissingTopics(BTreeSet::new()),
        }
    }
}

impl MissingTopics {
    /// Names them in their groups, and drops their rows.
    pub fn apply_to(self, report: &mut Report) {
        let Self(missing) = self;

        for group in &mut report.groups {
            let findings = &mut group.findings;
            findings.missing_topics = findings.subscribed.intersection(&missing).cloned().collect();

            findings
                .causes
                .retain(|partition, _| !missing.contains(&*partition.topic));
            group.partitions.retain(|row| !missing.contains(&*row.partition.topic));
        }
    }
}
