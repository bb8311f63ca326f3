//! Predicts whether the user is authorized to delete topics, records and groups, and to change offsets.
//!
//! Kafka cannot validate these changes without making them, so this module reads the user's authorized operations
//! (KIP-430). Brokers before Kafka 2.3 report none at all, so an operation counts as missing only beside Describe.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{AclOperation, Admin, DescribeClusterOptions};
use kt_common::visibility::allows;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::{Change, Edit, Resource, State};

/// If the permissions cannot be read in this time, nothing counts as forbidden.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// A permission that an edit needs.
enum Need {
    OnTopic(String, AclOperation),
    OnGroup(String, AclOperation),
    /// Delete on the topic, or All on the cluster.
    ToDeleteTopic(String),
}

/// Returns for each change the error that the cluster would certainly refuse it with, if any.
pub(crate) async fn refusals<C: Change>(admin: &Admin, changes: &[C]) -> Vec<Option<ApiError>> {
    let needs: Vec<Vec<Need>> = changes.iter().map(|change| needs_of(change.edits(None))).collect();
    let granted = Granted::read(admin, &needs).await;

    let first_refusal = |needs: &Vec<Need>| needs.iter().find_map(|need| granted.refusal(need));
    needs.iter().map(first_refusal).collect()
}

fn needs_of(edits: Vec<Edit>) -> Vec<Need> {
    let mut needs = Vec::new();

    for edit in edits {
        let is_deleted = edit.after == State::Absent;
        match edit.thing {
            Resource::Topic { topic } if is_deleted => needs.push(Need::ToDeleteTopic(topic)),
            Resource::Records {
                topic,
                partition: Some(_),
            } => needs.push(Need::OnTopic(topic, AclOperation::Delete)),
            Resource::Offset { group, topic, .. } => {
                let on_group = if is_deleted {
                    AclOperation::Delete
                } else {
                    AclOperation::Read
                };
                needs.extend([Need::OnGroup(group, on_group), Need::OnTopic(topic, AclOperation::Read)]);
            }
            Resource::Other { what, name } if what == "offsets of group" => {
                needs.push(Need::OnGroup(name, AclOperation::Delete));
            }
            _ => {}
        }
    }
    needs
}

/// The authorized operations that the brokers have reported, as bit fields by name.
#[derive(Default)]
struct Granted {
    topics: HashMap<String, i32>,
    groups: HashMap<String, i32>,
    may_delete_any_topic: bool,
}

impl Granted {
    #[boxed]
    async fn read(admin: &Admin, needs: &[Vec<Need>]) -> Self {
        let mut topics = BTreeSet::new();
        let mut groups = BTreeSet::new();
        for need in needs.iter().flatten() {
            match need {
                Need::OnTopic(topic, _) | Need::ToDeleteTopic(topic) => topics.insert(topic.clone()),
                Need::OnGroup(group, _) => groups.insert(group.clone()),
            };
        }

        let mut granted = Self::default();
        if topics.is_empty() && groups.is_empty() {
            return granted;
        }

        let admin = admin.with_timeout(admin.timeout().min(READ_TIMEOUT));
        let topics: Vec<_> = topics.into_iter().collect();
        let groups: Vec<_> = groups.into_iter().collect();
        let with_authorized_operations = true;
        let (of_topics, of_groups) = tokio::join!(
            admin.describe_topics(&topics, with_authorized_operations),
            admin.authorized_group_operations(&groups)
        );

        for (name, topic) in of_topics {
            granted
                .topics
                .insert(name, topic.map_or(0, |topic| topic.authorized_operations));
        }
        for (name, operations) in of_groups {
            match operations {
                Ok(operations) => drop(granted.groups.insert(name, operations)),
                Err(e) => drop(admin.tolerates(&e)),
            }
        }

        let is_refused_deletion =
            |need: &Need| matches!(need, Need::ToDeleteTopic(_)) && granted.refusal(need).is_some();
        if needs.iter().flatten().any(is_refused_deletion) {
            granted.may_delete_any_topic = may_have_all_on_cluster(&admin).await;
        }
        granted
    }

    fn refusal(&self, need: &Need) -> Option<ApiError> {
        match need {
            Need::ToDeleteTopic(_) if self.may_delete_any_topic => None,
            Need::ToDeleteTopic(topic) => self.refusal(&Need::OnTopic(topic.clone(), AclOperation::Delete)),
            Need::OnTopic(topic, needed) => {
                let permission = missing_permission(*self.topics.get(topic)?, *needed)?;
                let text = format!("this needs the {permission} permission on the topic {topic}");
                Some(ApiError::with_text(ErrorCode::TOPIC_AUTHORIZATION_FAILED, text))
            }
            Need::OnGroup(group, needed) => {
                let permission = missing_permission(*self.groups.get(group)?, *needed)?;
                let text = format!("this needs the {permission} permission on the group");
                Some(ApiError::with_text(ErrorCode::GROUP_AUTHORIZATION_FAILED, text))
            }
        }
    }
}

/// The name of `needed`, if it is certainly not among the operations.
fn missing_permission(operations: i32, needed: AclOperation) -> Option<String> {
    let is_missing = allows(operations, AclOperation::Describe) && !allows(operations, needed);

    is_missing.then(|| format!("{needed:?}"))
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
