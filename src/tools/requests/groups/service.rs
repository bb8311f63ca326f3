//! Passes each request to the code for its kind of groups, and finds the groups that it is about.

use std::collections::HashSet;
use std::time::Duration;

use kt_client::AdminError;
use kt_client::admin::{Admin, GroupListing, GroupState, GroupType};
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::cluster::nearest;
use kt_frame::{CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_ops::groups;

use super::reset::Resetter;
use super::{DeleteGroups, DeleteOffsets, DescribeGroups, Groups, Kind, ListGroups, ResetOffsets, Topics};
use super::{consumer, delete_groups, delete_offsets, list, listing_failed, of_topics, share, streams};

/// The timeout of each request in Kafka's tools.
pub(crate) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// A client for one kind of groups (Kafka: `ConsumerGroupService`, `ShareGroupService`, `StreamsGroupService`).
#[derive(Clone, Debug)]
pub(crate) struct Service {
    pub session: Session,
    pub admin: Admin,
    pub kind: Kind,
}

impl Service {
    pub fn new(session: &Session, admin: &Admin, kind: Kind, timeout: Duration) -> Self {
        Self {
            session: session.clone(),
            admin: admin.with_timeout(timeout),
            kind,
        }
    }

    #[boxed(?Send)]
    pub async fn list(&self, ui: &mut Ui, request: &ListGroups) -> CliResult {
        let groups = if request.states.is_none() && request.types.is_none() {
            self.all_groups(&Groups::All).await?
        } else {
            // Kafka's tool for consumer groups sends a filter for types only if one is given, so that it can ask
            // brokers before 3.8 for states.
            let types = match self.kind {
                Kind::Consumer => request.types.clone().unwrap_or_default(),
                Kind::Share | Kind::Streams => self.kind.types(),
            };
            let listed = self.list_groups(types, request.states.clone().unwrap_or_default());
            listed.await.map_err(|e| e.in_execution_exception())?
        };

        of_topics::print_readers(ui, &self.admin, &request.topics, groups, |ui, groups| match self.kind {
            Kind::Consumer => consumer::list::print(ui, request, &groups),
            Kind::Share => list::print(ui, &share::GROUPS, request, &groups),
            Kind::Streams => list::print(ui, &streams::GROUPS, request, &groups),
        })
        .await
    }

    pub async fn describe(&self, ui: &mut Ui, request: &DescribeGroups) -> CliResult {
        let groups = self.groups(&request.groups).await?;
        self.wait_until_inactive(ui, &groups, request.wait_inactive).await?;

        match self.kind {
            Kind::Consumer => consumer::describe::run(ui, self, request, groups).await,
            Kind::Share => share::describe::run(ui, self, request, &groups).await,
            Kind::Streams => streams::describe::run(ui, self, request, &groups).await,
        }
    }

    #[boxed]
    pub async fn delete(&self, ui: &mut Ui, request: &DeleteGroups) -> CliResult {
        let names = request.groups.names();
        if request.checks_first
            && let Err(e) = delete_groups::check_names(self, &names).await
        {
            nearest::hint_at_groups(ui, &self.admin, &names).await;
            return Err(e);
        }

        let end = match self.kind {
            Kind::Consumer => delete_groups::of_consumers(ui, self, request).await,
            Kind::Share => share::changes::delete_groups(ui, self, request).await,
            Kind::Streams => streams::delete::groups(ui, self, request).await,
        };

        // Several names were checked above, and a group that was just deleted is no typo.
        if end.is_err() && names.len() == 1 && delete_groups::any_is_missing(self, &names).await {
            nearest::hint_at_groups(ui, &self.admin, &names).await;
        }
        end
    }

    pub async fn delete_offsets(&self, ui: &mut Ui, request: &DeleteOffsets) -> CliResult {
        if request.checks_first {
            delete_offsets::check_names(ui, &self.admin, &request.topics).await?;
        }

        let group = std::slice::from_ref(&request.group);
        self.wait_until_inactive(ui, group, request.wait_inactive).await?;

        match self.kind {
            Kind::Share => share::changes::delete_offsets(ui, self, request).await,
            Kind::Consumer | Kind::Streams => delete_offsets::run(ui, self, request).await,
        }
    }

    pub async fn reset(&self, ui: &mut Ui, request: ResetOffsets) -> CliResult {
        let resetter = Resetter::new(self.clone(), request).await?;

        let end = match self.kind {
            Kind::Consumer => consumer::reset::run(ui, &resetter).await,
            Kind::Share => share::changes::reset(ui, &resetter).await,
            Kind::Streams => streams::reset::run(ui, &resetter).await,
        };

        if let (Err(_), Topics::Named(topics)) = (&end, &resetter.request.topics) {
            let names: Vec<_> = topics.iter().filter_map(|topic| topic.split(':').next()).collect();
            nearest::hint_at_topics(ui, &self.admin, &names).await;
        }
        end?;

        resetter.note_if_unchanged(ui)
    }

    /// The ids of the groups, each once.
    pub async fn groups(&self, wanted: &Groups) -> CliResult<Vec<String>> {
        if let Groups::Named(_) = wanted {
            return Ok(wanted.names());
        }

        let listed = self.all_groups(wanted).await?;
        Ok(listed.into_iter().map(|group| group.group_id).collect())
    }

    /// All groups of this kind, in Kafka's order. The list may be incomplete as long as it has the `wanted` ones.
    pub async fn all_groups(&self, wanted: &Groups) -> CliResult<Vec<GroupListing>> {
        let listed = self.list_groups(self.kind.types(), Vec::new()).await;
        let listed = listed.map_err(|e| listing_failed(self.kind, &e))?;

        let named = wanted.names();
        let ids: HashSet<&String> = listed.iter().map(|group| &group.group_id).collect();
        if !named.is_empty() && named.iter().all(|name| ids.contains(name)) {
            // The command is about these groups alone, so others that are offline do not matter.
            self.admin.observer().take_gaps();
        }

        Ok(listed)
    }

    /// A group's committed offsets, or the start offsets of a share group.
    pub async fn committed(&self, group: &str) -> CliResult<groups::Committed> {
        let committed = groups::committed(&self.admin, self.kind, group).await;

        committed.map_err(|e| listing_failed(self.kind, &e))
    }

    /// The groups with one of the types and states, in Kafka's order. An empty list allows all.
    pub async fn list_groups(
        &self,
        types: Vec<GroupType>,
        states: Vec<GroupState>,
    ) -> Result<Vec<GroupListing>, AdminError> {
        let listings = groups::list(&self.admin, self.kind, types, states).await?;

        Ok(hash_map_order(listings, |group| &group.group_id))
    }
}
