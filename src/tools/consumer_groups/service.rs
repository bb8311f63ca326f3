//! Passes each request that reads to the code for its kind of groups.

use std::time::Duration;

use kt_changes::groups::partitions::expand;
use kt_changes::groups::{list_in_kafkas_order, wait_until_inactive};
use kt_client::admin::Admin;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::{CliResult, Ui};

use super::skipped::Skipped;
use super::{DescribeGroups, Groups, Kind, ListGroups, consumer, list, of_topics, share, streams};
use crate::front::{attend, failure};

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
            Groups::All
                .list_all(&self.admin, self.kind)
                .await
                .map_err(|e| failure(ui, e))?
        } else {
            // Kafka's tool for consumer groups sends a filter for types only if one is given, so that it can ask
            // brokers before 3.8 for states.
            let types = match self.kind {
                Kind::Consumer => request.types.clone().unwrap_or_default(),
                Kind::Share | Kind::Streams => self.kind.types(),
            };
            let listed = list_in_kafkas_order(
                &self.admin,
                self.kind,
                types,
                request.states.clone().unwrap_or_default(),
            );
            listed.await.map_err(|e| e.in_execution_exception())?
        };

        of_topics::print_readers(ui, &self.admin, request, groups, |ui, groups| match self.kind {
            Kind::Consumer => consumer::list::print(ui, request, &groups),
            Kind::Share => list::print(ui, &share::GROUPS, request, &groups),
            Kind::Streams => list::print(ui, &streams::GROUPS, request, &groups),
        })
        .await
    }

    pub async fn describe(&self, ui: &mut Ui, request: &DescribeGroups) -> CliResult {
        let groups = self.groups(ui, &request.groups).await?;
        attend(ui, &self.admin, async |front| {
            wait_until_inactive(&self.admin, self.kind, &groups, request.wait_inactive, front).await
        })
        .await?;

        // A misspelled topic must not pass for one without lag.
        expand(&self.admin, &request.filter.topics)
            .await
            .map_err(|e| failure(ui, e))?;

        let mut skipped = Skipped::new(request.skips_failures);
        let end = match self.kind {
            Kind::Consumer => consumer::describe::run(ui, self, request, groups, &mut skipped).await,
            Kind::Share => share::describe::run(ui, self, request, &groups, &mut skipped).await,
            Kind::Streams => streams::describe::run(ui, self, request, &groups, &mut skipped).await,
        };
        end.and(skipped.report(ui))
    }

    /// The ids of the groups, each once.
    pub async fn groups(&self, ui: &mut Ui, wanted: &Groups) -> CliResult<Vec<String>> {
        let groups = wanted.resolve(&self.admin, self.kind).await;

        groups.map_err(|e| failure(ui, e))
    }
}
