//! Hints that name the existing topic or group that a user has probably meant.
//!
//! A list of all topics or groups is slow on a large cluster. So it is read only after a failure, only if a name is
//! really missing, and only for a short time.

use std::time::Duration;

use kt_client::admin::{Admin, ListGroupsOptions};
use tokio::time::timeout;

use crate::Ui;
use crate::args::spelling::closest;

const LIST_LIMIT: Duration = Duration::from_secs(2);

/// Adds a hint for each of these names that no topic has.
pub async fn hint_at_topics(ui: &mut Ui, admin: &Admin, names: &[impl AsRef<str>]) {
    if !ui.takes_hints() || names.is_empty() {
        return;
    }

    let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
    let Ok(Ok(existing)) = timeout(LIST_LIMIT, admin.existing_topics(&names)).await else {
        return;
    };

    let is_missing = |name: &&str| !existing.iter().any(|topic| topic == name);
    if names.iter().any(is_missing) {
        let topics = all_topics(admin).await;
        add_hints(ui, "topic", &names, &topics);
    }
}

/// The existing topic that is close to a missing one.
pub(crate) async fn topic(admin: &Admin, missing: &str) -> Option<String> {
    let topics = all_topics(admin).await;

    closest(missing, topics.iter().map(String::as_str)).map(str::to_owned)
}

/// Empty if the cluster does not list them in time.
async fn all_topics(admin: &Admin) -> Vec<String> {
    match timeout(LIST_LIMIT, admin.list_topics(true)).await {
        Ok(Ok(topics)) => topics.into_iter().map(|topic| topic.name).collect(),
        _ => Vec::new(),
    }
}

/// Adds a hint for each of these names that no group has. Call it only after the cluster has said that one is missing.
pub async fn hint_at_groups(ui: &mut Ui, admin: &Admin, names: &[impl AsRef<str>]) {
    if !ui.takes_hints() || names.is_empty() {
        return;
    }

    let listed = timeout(LIST_LIMIT, admin.list_groups(&ListGroupsOptions::default())).await;
    // A broker that is missing from this list is no further failure of the command.
    admin.observer().take_gaps();

    if let Ok(Ok(listed)) = listed {
        let existing: Vec<_> = listed.groups.into_iter().map(|group| group.group_id).collect();
        add_hints(ui, "group", names, &existing);
    }
}

/// Adds a hint for each of `names` that is not among `existing`, but is close to one of them.
fn add_hints(ui: &Ui, kind: &str, names: &[impl AsRef<str>], existing: &[String]) {
    for name in names.iter().map(AsRef::as_ref) {
        if !existing.iter().any(|other| other == name)
            && let Some(nearest) = closest(name, existing.iter().map(String::as_str))
        {
            ui.add_hints([format!("The nearest {kind} to '{name}' is '{nearest}'.")]);
        }
    }
}
