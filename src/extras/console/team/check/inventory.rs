//! The named resources of a cluster, and those among them that a user can access.

use std::sync::Arc;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{Admin, ListGroupsOptions};

use crate::Shared;
use crate::cluster::Opened;
use crate::team::rights::{Pattern, Right, Rights, Role};

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum InspectionError {
    #[error("{}", crate::page::reason(.0))]
    Kafka(#[from] ApiError),
    #[error(transparent)]
    Connect(#[from] kt_apply::connect::Error),
    #[cfg(feature = "schemas")]
    #[error(transparent)]
    Registry(#[from] kt_schemas::client::ClientError),
}

/// What a user can access in one cluster.
#[derive(Debug)]
#[non_exhaustive]
pub struct UserView {
    pub cluster: String,
    pub roles: Vec<String>,
    pub resources: Vec<VisibleResource>,
}

#[derive(Debug)]
#[non_exhaustive]
pub struct VisibleResource {
    /// `topic`, `group`, `connector` or `subject`.
    pub kind: &'static str,
    pub name: String,
    pub rights: Vec<&'static str>,
    pub masks: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Topic,
    Group,
    Connector,
    Subject,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Self::Topic => "topic",
            Self::Group => "group",
            Self::Connector => "connector",
            Self::Subject => "subject",
        }
    }
}

pub(super) struct Inventory {
    pub cluster: Arc<Opened>,
    pub admin: Admin,
    resources: Vec<(Kind, String)>,
}

impl Inventory {
    pub async fn of_topics(cluster: &Arc<Opened>, timeout: Duration) -> Result<Self, ApiError> {
        let admin = Admin::connect(&cluster.given.connect)
            .await?
            .read_only()
            .with_timeout(timeout);
        let topics = admin.list_topics(true).await?;

        let mut inventory = Self {
            cluster: cluster.clone(),
            admin,
            resources: Vec::new(),
        };
        inventory.add(Kind::Topic, topics.into_iter().map(|topic| topic.name));
        Ok(inventory)
    }

    pub async fn of_everything(cluster: &Arc<Opened>, timeout: Duration) -> Result<Self, InspectionError> {
        let mut inventory = Self::of_topics(cluster, timeout).await?;

        let groups = inventory.groups().await?;
        inventory.add(Kind::Group, groups);
        inventory.add(Kind::Subject, subjects(cluster)?);

        if let Some(workers) = cluster.workers()? {
            inventory.add(Kind::Connector, workers.names()?);
        }
        Ok(inventory)
    }

    async fn groups(&self) -> Result<Vec<String>, ApiError> {
        let mut listed = self.admin.list_groups(&ListGroupsOptions::default()).await?;

        match listed.errors.pop() {
            Some(error) => Err(error),
            None => Ok(listed.groups.into_iter().map(|group| group.group_id).collect()),
        }
    }

    fn add(&mut self, kind: Kind, names: impl IntoIterator<Item = String>) {
        self.resources.extend(names.into_iter().map(|name| (kind, name)));
        self.resources.sort();
    }

    pub fn topics(&self) -> impl Iterator<Item = &str> {
        let topics = self.resources.iter().filter(|(kind, _)| *kind == Kind::Topic);
        topics.map(|(_, name)| name.as_str())
    }

    pub fn has_match(&self, pattern: &Pattern) -> bool {
        self.resources.iter().any(|(_, name)| pattern.matches(name))
    }

    pub fn view(&self, shared: &Shared, rights: &Rights) -> UserView {
        let mut resources = Vec::new();

        for (kind, name) in &self.resources {
            let allows = |right| match (kind, right) {
                (Kind::Topic, Right::Write | Right::Change) if shared.is_audit_topic(&self.cluster, name) => false,
                (Kind::Topic, _) => rights.allow(right, name),
                (_, Right::Read | Right::Write) => false,
                (Kind::Subject, _) => rights.allow_subject(right, name),
                _ => rights.allow(right, name),
            };
            if !allows(Right::Look) {
                continue;
            }

            let mut masks = Vec::new();
            if allows(Right::Read) {
                masks.extend(rights.masks(name).iter().map(ToString::to_string));
                masks.sort();
                masks.dedup();
            }

            let granted = Right::NAMES.into_iter().filter(|(right, _)| allows(*right));
            resources.push(VisibleResource {
                kind: kind.name(),
                name: name.clone(),
                rights: granted.map(|(_, name)| name).collect(),
                masks,
            });
        }

        UserView {
            cluster: self.cluster.given.name.clone(),
            roles: rights.roles().iter().map(|role| role.name.clone()).collect(),
            resources,
        }
    }
}

#[cfg(feature = "schemas")]
fn subjects(cluster: &Opened) -> Result<Vec<String>, InspectionError> {
    match cluster.registry()? {
        Some(registry) => Ok(kt_records::subjects::list(&registry)?
            .into_iter()
            .map(|version| version.subject)
            .collect()),
        None => Ok(Vec::new()),
    }
}

#[cfg(not(feature = "schemas"))]
fn subjects(_: &Opened) -> Result<Vec<String>, InspectionError> {
    Ok(Vec::new())
}

/// The inventories of a role's clusters. Returns `None` if one is missing, since a name could match there.
pub(super) fn of_role<'a>(shared: &Shared, role: &Role, all: &'a [Inventory]) -> Option<Vec<&'a Inventory>> {
    shared
        .clusters
        .iter()
        .filter(|cluster| role.applies_in(&cluster.given.name))
        .map(|cluster| all.iter().find(|inventory| Arc::ptr_eq(&inventory.cluster, cluster)))
        .collect()
}
