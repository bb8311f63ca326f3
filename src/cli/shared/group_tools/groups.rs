//! Lists the groups of a tool's kind and determines their states.

use std::collections::HashSet;

use super::options::opt;
use super::{Service, listing_failed};
use crate::CliResult;
use kt_client::AdminError;
use kt_client::admin::{GroupListing, GroupState, GroupType};
use kt_java::hash::hash_map_order;
use kt_ops::groups;
pub use kt_ops::groups::{GroupStates, Kind};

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
        let listed = listed.map_err(|e| listing_failed(self.kind, &e))?;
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
        let listings = groups::list(&self.admin, self.kind, types, states).await?;
        Ok(hash_map_order(listings, |g| &g.group_id))
    }

    /// # Errors
    /// A group cannot be described.
    pub async fn group_states(&self, groups: &[String]) -> Result<GroupStates, AdminError> {
        groups::states(&self.admin, self.kind, groups).await
    }
}
