//! Predicts in a dry run whether the user is authorized to delete topics or records.
//!
//! Kafka cannot validate a deletion without making it, so this module reads the user's authorized operations (KIP-430).

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::{AclOperation, Admin, DescribeClusterOptions};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Edit, Plan, Resource, State};
use crate::lag::allows;

/// Turns the results of the deletions that the cluster would refuse into errors.
pub(super) async fn refuse_forbidden<C: Change>(admin: &Admin, plan: &Plan<C>, results: &mut Each<C::Done>) {
    let forbidden = forbidden_topics(admin, &plan.edits()).await;
    if forbidden.is_empty() {
        return;
    }

    for (change, result) in plan.changes.iter().zip(results) {
        let edits = change.edits(None);
        let is_forbidden = edits
            .iter()
            .filter_map(deletes_from)
            .any(|topic| forbidden.contains(topic));
        if is_forbidden {
            *result = Err(ApiError::with_text(
                ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                "this needs the Delete permission on the topic",
            ));
        }
    }
}

/// Returns the topic that the edit deletes, or deletes records from.
fn deletes_from(edit: &Edit) -> Option<&String> {
    match (&edit.thing, &edit.after) {
        (Resource::Records { topic, .. }, _) | (Resource::Topic { topic }, State::Absent) => Some(topic),
        _ => None,
    }
}

/// Returns the topics on which the user certainly lacks the Delete permission. Brokers before Kafka 2.3 report no
/// permissions at all, so a topic counts only if Describe is reported.
#[boxed]
async fn forbidden_topics(admin: &Admin, edits: &[Edit]) -> BTreeSet<String> {
    let names: Vec<_> = edits.iter().filter_map(deletes_from).cloned().collect();
    let mut forbidden = BTreeSet::new();
    if names.is_empty() {
        return forbidden;
    }

    let with_authorized_operations = true;
    for (name, topic) in admin.describe_topics(&names, with_authorized_operations).await {
        let operations = topic.map_or(0, |topic| topic.authorized_operations);
        if allows(operations, AclOperation::Describe) && !allows(operations, AclOperation::Delete) {
            forbidden.insert(name);
        }
    }

    // A permission on the cluster can allow the deletion of topics, so the refusal is then no longer certain.
    let deletes_topics = edits.iter().any(|edit| matches!(edit.thing, Resource::Topic { .. }));
    if deletes_topics && !forbidden.is_empty() && may_have_all_on_cluster(admin).await {
        forbidden.clear();
    }
    forbidden
}

/// Whether the user may have `All` on the cluster. That allows deleting any topic, but does not show among a topic's
/// permissions. Brokers do not report `All` itself, so `Alter`, which it implies, is taken as a sign of it. The result
/// is also true if the cluster cannot be described.
async fn may_have_all_on_cluster(admin: &Admin) -> bool {
    let options = DescribeClusterOptions {
        include_authorized_operations: true,
        ..DescribeClusterOptions::default()
    };

    let cluster = admin.describe_cluster(options).await.ok();
    cluster.is_none_or(|cluster| allows(cluster.authorized_operations, AclOperation::Alter))
}
