//! Deletes all records of topics, and keeps the topics.

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_common::command::Command;
use kt_formats::boxed;
use kt_records::storage;

use super::{Selection, internal};
use crate::delete_records::changes::{DeleteRecords, compacted_topics};
use crate::groups::partitions::partitions_of;
use crate::operations::{Error, Front, Operation};
use crate::plan::{Plan, Plans};

#[derive(Clone, Debug)]
pub struct PurgeTopics {
    pub selection: Selection,
}

impl PurgeTopics {
    /// Plans to delete the records that the topics have now. Those that arrive before the plan is applied stay.
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        let names = self.selection.existing(admin, front).await?;
        if let Some(internal) = names.iter().find(|name| internal::contents(name).is_some()) {
            return Err(Error::PurgeOfInternal(internal.clone()));
        }

        let mut partitions = Vec::new();
        for (_, topic) in admin.describe_topics(&names, false).await {
            partitions.extend(partitions_of(&topic?));
        }

        // The broker would refuse it only after the other topics have been purged.
        if let Some(compacted) = compacted_topics(admin, &names).await.pop_first() {
            return Err(Error::PurgeOfCompacted(compacted));
        }

        let ends = storage::offsets(
            admin,
            partitions.clone(),
            OffsetSpec::Latest,
            IsolationLevel::ReadUncommitted,
        )
        .await?;
        let deletions = partitions.into_iter().map(|partition| DeleteRecords {
            before: ends[&partition],
            partition,
        });

        let mut plan = Plan::of(deletions).with_present(admin).await;
        if names.len() > 1 {
            plan = plan.all_or_none();
        }
        Ok(plan.into())
    }
}

impl Operation for PurgeTopics {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        self.plan(admin, front).await
    }

    fn commands(&self) -> Vec<Command> {
        let command = self.selection.add_to(Command::new("topics purge"));

        vec![command.flag_if(self.selection.excludes_internal, "exclude-internal")]
    }
}
