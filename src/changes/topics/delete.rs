//! Deletes topics.

use std::time::Duration;

use kt_client::admin::{Admin, Items};
use kt_common::command::Command;
use kt_formats::boxed;

use super::changes::DeleteTopic;
use super::{Selection, Topics, internal};
use crate::groups::readers;
use crate::operations::{Error, Front, Operation, Progress, Warning};
use crate::plan::{Gate, Occasion, Plan, Plans};

/// The search for running consumers only leads to a warning, so it must not hold up the deletion.
const CONSUMERS_LIMIT: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub struct DeleteTopics {
    pub selection: Selection,
    /// Whether to warn of running consumers.
    pub checks_first: bool,
    /// Whether to end before the first internal topic, as Kafka's script did with `--zookeeper`.
    pub stops_at_internal: bool,
    /// Whether the plan will only be shown.
    pub is_dry_run: bool,
}

#[derive(Debug)]
pub struct TopicDeletion<'a> {
    plan: Plan<DeleteTopic>,
    selection: &'a Selection,
    /// The internal topic at which the deletion stops.
    pub refused: Option<String>,
}

impl DeleteTopics {
    pub fn new(selection: Selection) -> Self {
        Self {
            selection,
            checks_first: true,
            stops_at_internal: false,
            is_dry_run: false,
        }
    }

    #[boxed]
    pub async fn plan<'a>(&'a self, admin: &Admin, front: &mut dyn Front) -> Result<TopicDeletion<'a>, Error> {
        let selection = &self.selection;
        let mut names = selection.existing(admin, front).await?;
        internal::skip_unnamed(selection, &mut names, front)?;

        let mut refused = None;
        if self.stops_at_internal {
            refused = internal::stop_at_first(&mut names);
        }
        for harm in names.iter().filter_map(|name| internal::harm_of_deletion(name)) {
            front.consent().permit(harm)?;
        }

        let mut plan = Plan::of(names.iter().cloned().map(DeleteTopic));
        if self.checks_first && names.len() > 1 {
            plan = selection.all_or_none(plan);
        }

        // A regular expression may match more topics than the user expects. Kafka's script does not care.
        let may_surprise = !matches!(selection.topics, Topics::KafkaPattern(_)) && !selection.is_exactly(&names);
        if self.checks_first && !names.is_empty() {
            warn_of_consumers(admin, &names, front).await;
        }

        let occasion = if may_surprise {
            Occasion::Listed
        } else {
            Occasion::Named
        };
        Gate::review(admin, &plan.edits(), occasion).await?;
        if may_surprise && !names.is_empty() && !self.is_dry_run {
            front.progress(Progress::DeletingTopics(&names));
        }

        Ok(TopicDeletion {
            plan,
            selection,
            refused,
        })
    }
}

impl TopicDeletion<'_> {
    pub fn is_empty(&self) -> bool {
        self.plan.changes().is_empty()
    }

    #[boxed]
    pub async fn execute(&self, admin: &Admin, front: &mut dyn Front) -> Items<DeleteTopic, ()> {
        let mut deleted = self.plan.apply(admin).await;

        self.selection.skip_vanished(&mut deleted, |topic| &topic.0, front);
        deleted
    }
}

impl Operation for DeleteTopics {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        Ok(self.plan(admin, front).await?.plan.into())
    }

    fn commands(&self) -> Vec<Command> {
        vec![self.selection.add_to(Command::new("topics delete"))]
    }
}

/// They can bring a topic back seconds after its deletion was confirmed.
async fn warn_of_consumers(admin: &Admin, names: &[String], front: &mut dyn Front) {
    let groups = tokio::time::timeout(CONSUMERS_LIMIT, readers::active(admin, names))
        .await
        .unwrap_or_default();

    if !groups.is_empty() {
        front.warn(Warning::RunningConsumers(groups));
    }
}
