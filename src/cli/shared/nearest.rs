//! Hints that name the existing topic or group that a user has probably meant.
//!
//! The lists that they need are read only after a failure, and only for a short time.

use std::time::Duration;

use kt_client::admin::{Admin, ListGroupsOptions};

use crate::Ui;
use crate::args::spelling::closest;

const LIST_LIMIT: Duration = Duration::from_secs(2);

/// Adds a hint for each of these names that no topic has.
pub(crate) async fn hint_at_topics(ui: &mut Ui, admin: &Admin, names: &[impl AsRef<str>]) {
    if !ui.takes_hints() || names.is_empty() {
        return;
    }

    if let Ok(Ok(topics)) = tokio::time::timeout(LIST_LIMIT, admin.list_topics(true)).await {
        let existing: Vec<_> = topics.iter().map(|topic| topic.name.as_str()).collect();
        add_hints(ui, "topic", names, &existing);
    }
}

/// Adds a hint for each of these names that no group has.
pub(crate) async fn hint_at_groups(ui: &mut Ui, admin: &Admin, names: &[impl AsRef<str>]) {
    if !ui.takes_hints() || names.is_empty() {
        return;
    }

    let listed = tokio::time::timeout(LIST_LIMIT, admin.list_groups(&ListGroupsOptions::default())).await;
    // A broker that is missing from this list is no further failure of the command.
    admin.observer().take_gaps();

    if let Ok(Ok(listed)) = listed {
        let existing: Vec<_> = listed.groups.iter().map(|group| group.group_id.as_str()).collect();
        add_hints(ui, "group", names, &existing);
    }
}

/// Adds a hint for each of `names` that is not among `existing`, but is close to one of them.
fn add_hints(ui: &Ui, kind: &str, names: &[impl AsRef<str>], existing: &[&str]) {
    for name in names.iter().map(AsRef::as_ref) {
        if !existing.contains(&name)
            && let Some(nearest) = closest(name, existing.iter().copied())
        {
            ui.add_hints([format!("The nearest {kind} to '{name}' is '{nearest}'.")]);
        }
    }
}
