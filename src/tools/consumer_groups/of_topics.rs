//! Finds the groups that read some topics.

use kt_changes::groups::{Groups, Readers};
use kt_changes::operations::Error;
use kt_changes::topics::Usage;
use kt_client::admin::{Admin, GroupListing};
use kt_frame::ui::edits;
use kt_frame::{CliResult, Ui};

use super::ListGroups;
use crate::front::{expand_topics, failure};

/// Prints the groups that match the request's pattern, and have an offset or an assignment in one of its topics. Fails
/// afterwards if that is unknown for some groups.
pub(crate) async fn print_readers(
    ui: &mut Ui,
    admin: &Admin,
    request: &ListGroups,
    groups: Vec<GroupListing>,
    print: impl FnOnce(&mut Ui, Vec<GroupListing>) -> CliResult,
) -> CliResult {
    let mut topics = request.topics.clone();
    expand_topics(ui, admin, &mut topics, Usage::Read).await?;

    let mut groups = match &request.pattern {
        Some(pattern) => match Groups::Matching(pattern.clone()).filter(groups, |group| &group.group_id) {
            // An empty list is an answer.
            Err(Error::NoMatchingGroup(_)) => Vec::new(),
            matching => matching.map_err(|e| failure(ui, e))?,
        },
        None => groups,
    };
    if topics.is_empty() {
        return print(ui, groups);
    }

    let readers = Readers::of(admin, &topics, &groups).await;
    let readers = readers.map_err(|e| failure(ui, e))?;

    groups.retain(|group| readers.groups.contains(&group.group_id));
    print(ui, groups)?;

    let failures = readers.unknown.iter();
    let failures = failures.map(|(group, e)| format!("group '{group}': {}", e.text()));
    edits::fail_with(failures.collect(), "the list may lack these groups")
}
