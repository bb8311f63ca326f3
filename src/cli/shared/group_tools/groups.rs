//! Lists the groups of a tool's kind and determines their states.

use std::collections::HashSet;

use super::options::opt;
use super::{Service, future_failed};
use crate::CliResult;
use kt_client::AdminError;
use kt_client::admin::{GroupListing, GroupState, GroupType, Items, ListGroupsOptions};
use kt_formats::wire::ErrorCode;
use kt_java::hash::hash_map_order;

/// The groups that a tool works on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Both protocols of consumer groups.
    Consumer,
    Share,
    Streams,
}

impl Kind {
    /// `consumer`, as in Kafka's messages.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Consumer => "consumer",
            Kind::Share => "share",
            Kind::Streams => "streams",
        }
    }

    fn types(self) -> Vec<GroupType> {
        match self {
            Kind::Consumer => vec![GroupType::Classic, GroupType::Consumer],
            Kind::Share => vec![GroupType::Share],
            Kind::Streams => vec![GroupType::Streams],
        }
    }
}

/// The state of each group. `None` if the group does not exist.
pub type GroupStates = Vec<(String, Option<GroupState>)>;

impl Service<'_> {
    /// The groups given with `--group`, or all with `--all-groups`.
    ///
    /// # Errors
    /// The groups cannot be listed.
    pub async fn groups(&self) -> CliResult<Vec<String>> {
        if !self.options.has(opt::ALL_GROUPS) {
            return Ok(self.named_groups());
        }
        Ok(self.all_groups().await?.into_iter().map(|g| g.group_id).collect())
    }

    /// All groups of this kind, in Kafka's order.
    ///
    /// # Errors
    /// The groups cannot be listed.
    pub async fn all_groups(&self) -> CliResult<Vec<GroupListing>> {
        let listed = self.list_groups(self.kind.types(), Vec::new()).await;
        let listed = listed.map_err(|e| future_failed(&e))?;
        let named = self.named_groups();
        let ids: HashSet<&String> = listed.iter().map(|g| &g.group_id).collect();
        if !named.is_empty() && named.iter().all(|name| ids.contains(name)) {
            // The command is about these groups alone, so others that are offline do not matter.
            self.admin.observer().take_gaps();
        }
        Ok(listed)
    }

    /// The groups of this kind in one of the states, in Kafka's order. An empty list means all states.
    ///
    /// # Errors
    /// The groups cannot be listed.
    pub async fn groups_in_states(&self, states: Vec<GroupState>) -> Result<Vec<GroupListing>, AdminError> {
        self.list_groups(self.kind.types(), states).await
    }

    /// Like [`Service::groups_in_states`], for some types. As in Kafka, an empty list means all types.
    ///
    /// # Errors
    /// The groups cannot be listed.
    pub async fn list_groups(
        &self,
        types: Vec<GroupType>,
        states: Vec<GroupState>,
    ) -> Result<Vec<GroupListing>, AdminError> {
        // Kafka's `ListGroupsOptions.forConsumerGroups()`
        let protocol_types = match self.kind {
            Kind::Consumer => vec![String::new(), "consumer".to_string()],
            Kind::Share | Kind::Streams => Vec::new(),
        };
        let options = ListGroupsOptions {
            states,
            types,
            protocol_types,
        };
        let listings = self.admin.list_groups(&options).await?.all()?;
        Ok(hash_map_order(listings, |g| &g.group_id))
    }

    /// # Errors
    /// A group cannot be described.
    pub async fn group_states(&self, groups: &[String]) -> Result<GroupStates, AdminError> {
        match self.kind {
            Kind::Consumer => states(self.admin.describe_consumer_groups(groups).await, |d| d.state),
            Kind::Share => states(self.admin.describe_share_groups(groups).await, |d| d.state),
            Kind::Streams => states(self.admin.describe_streams_groups(groups).await, |d| d.state),
        }
    }
}

fn states<D>(described: Items<String, D>, state: impl Fn(D) -> GroupState) -> Result<GroupStates, AdminError> {
    let known = |(group, described): (String, Result<D, AdminError>)| match described {
        Ok(d) => Ok((group, Some(state(d)))),
        Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => Ok((group, None)),
        Err(e) => Err(e),
    };
    described.into_iter().map(known).collect()
}
