//! Deletes the committed offsets of one group in some topics.

use std::collections::HashSet;
use std::time::Duration;

use indexmap::IndexSet;
use kt_client::ApiError;
use kt_client::admin::{Admin, Items};
use kt_common::command::Command;
use kt_formats::{TopicPartition, boxed};
use kt_java::hash::hash_map_order;

use super::changes::{self as changes, DeleteShareOffsets};
use super::overwriting::{self, Suspects};
use super::reset::committed_inputs;
use super::{Topics, partitions, wait_until_inactive};
use crate::groups::{self, Kind};
use crate::operations::{Error, Front, Operation};
use crate::plan::{self, Edit, Plan, Plans};

#[derive(Clone, Debug)]
pub struct DeleteOffsets {
    pub kind: Kind,
    pub group: String,
    pub topics: Topics,
    /// How long to wait first for the members to leave.
    pub wait_inactive: Option<Duration>,
    /// Deletes nothing if the cluster would refuse one topic or partition. Kafka's scripts delete the other offsets.
    pub checks_first: bool,
}

#[derive(Debug)]
pub enum OffsetDeletion {
    OfPartitions(NamedPartitions),
    /// The offsets of a share group can be deleted only for whole topics.
    OfTopics(Vec<String>),
}

/// The partitions whose offsets are deleted.
#[derive(Clone, Debug, Default)]
pub struct NamedPartitions {
    pub partitions: Vec<TopicPartition>,
    /// The topics that cannot be described, each as its partition -1.
    pub undescribed: Items<TopicPartition, ()>,
    suspects: Suspects,
}

/// The result for each partition or topic.
#[derive(Debug)]
pub struct DeletedOffsets<K> {
    pub results: Items<K, ()>,
    /// The error of the request, or else the first one in its response.
    pub error: Option<ApiError>,
}

impl DeleteOffsets {
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Result<OffsetDeletion, Error> {
        let deletion = self.select(admin, front).await?;

        // Brokers judge permissions and subscriptions by topic, so a deletion in one topic cannot fail halfway.
        if self.checks_first && deletion.spans_topics() {
            self.check(admin, &deletion).await?;
        }
        Ok(deletion)
    }

    /// Plans the deletions of several groups. Fails if the cluster would refuse one.
    #[boxed]
    pub async fn plan_all(
        requests: &[Self],
        admin: &Admin,
        front: &mut dyn Front,
    ) -> Result<Vec<OffsetDeletion>, Error> {
        if let [only] = requests {
            return Ok(vec![only.plan(admin, front).await?]);
        }

        let mut deletions = Vec::new();
        for request in requests {
            let deletion = request.select(admin, front).await?;
            request.check(admin, &deletion).await?;
            deletions.push(deletion);
        }
        Ok(deletions)
    }

    /// Makes the checks of a dry run.
    async fn check(&self, admin: &Admin, deletion: &OffsetDeletion) -> Result<(), Error> {
        let group = self.group.clone();

        let refusal = match deletion {
            OffsetDeletion::OfTopics(topics) => {
                let topics = topics.clone();
                let plan = Plan::of([DeleteShareOffsets { group, topics }]);
                plan.all_or_none().refusal(admin).await
            }
            OffsetDeletion::OfPartitions(named) => Plan::of([named.change(&group)]).all_or_none().refusal(admin).await,
        };
        refusal.map_or(Ok(()), |refusal| Err(Error::WouldBeRefused(refusal)))
    }

    async fn select(&self, admin: &Admin, front: &mut dyn Front) -> Result<OffsetDeletion, Error> {
        if self.checks_first {
            self.check_names(admin).await?;
        }

        let group = std::slice::from_ref(&self.group);
        wait_until_inactive(admin, self.kind, group, self.wait_inactive, front).await?;

        let mut suspects = Suspects::default();
        if self.checks_first && self.kind == Kind::Consumer {
            let is_named = self.topics.to_filter()?;
            let is_changed = |_: &str, partition: &TopicPartition| is_named(partition);
            suspects = overwriting::check_deletion(admin, group, &is_changed, self.wait_inactive, front).await?;
        }

        let partitions = match (&self.topics, self.kind) {
            (Topics::Named(topics), Kind::Share) => {
                let mut topics = topics.clone();
                topics.sort();
                topics.dedup();
                return Ok(OffsetDeletion::OfTopics(topics));
            }
            (_, Kind::Share) => return Ok(OffsetDeletion::OfTopics(Vec::new())),
            (Topics::Named(arguments), _) => NamedPartitions::of(admin, arguments).await?,
            (Topics::All, Kind::Streams) => {
                let (_, described) = admin.describe_streams_groups(group).await.remove(0);
                let described = described.map_err(Error::Lookup)?;
                let committed = groups::committed(admin, self.kind, &self.group).await;

                NamedPartitions {
                    partitions: committed_inputs(&described, &committed.map_err(Error::Lookup)?),
                    ..NamedPartitions::default()
                }
            }
            (Topics::All | Topics::Unspecified, _) => NamedPartitions::default(),
        };
        Ok(OffsetDeletion::OfPartitions(NamedPartitions { suspects, ..partitions }))
    }

    /// Fails if one of several topics or partitions does not exist. A single one needs no check, because its result has
    /// the error.
    async fn check_names(&self, admin: &Admin) -> Result<(), Error> {
        let Topics::Named(arguments) = &self.topics else {
            return Ok(());
        };
        if arguments.len() == 1 && !arguments[0].contains(',') {
            return Ok(());
        }

        let named = partitions::expand(admin, arguments).await?;
        partitions::check_existence(&super::Lookups::new(admin), &named)
            .await
            .map(drop)
    }

    /// Whether the group is known to have none of these offsets. Brokers confirm such a deletion like any other.
    #[boxed]
    pub async fn is_in_vain(&self, admin: &Admin, deletion: &OffsetDeletion) -> bool {
        let Ok(committed) = groups::committed(admin, self.kind, &self.group).await else {
            return false;
        };

        match deletion {
            OffsetDeletion::OfPartitions(named) => !named.partitions.iter().any(|tp| committed.contains_key(tp)),
            OffsetDeletion::OfTopics(topics) => {
                let with_offsets: HashSet<&str> = committed.keys().map(|partition| &*partition.topic).collect();
                !topics.iter().any(|topic| with_offsets.contains(topic.as_str()))
            }
        }
    }
}

impl OffsetDeletion {
    pub fn edits(&self, group: &str) -> Vec<Edit> {
        match self {
            Self::OfPartitions(named) => Plan::of([named.change(group)]).edits(),
            Self::OfTopics(topics) => {
                let group = group.to_owned();
                let topics = topics.clone();
                Plan::of([DeleteShareOffsets { group, topics }]).edits()
            }
        }
    }

    fn spans_topics(&self) -> bool {
        match self {
            Self::OfPartitions(named) => named.partitions.windows(2).any(|pair| pair[0].topic != pair[1].topic),
            Self::OfTopics(topics) => topics.len() > 1,
        }
    }
}

impl NamedPartitions {
    /// The partitions that topic arguments name: `topic`, or `topic:0,1`.
    #[boxed]
    pub async fn of(admin: &Admin, arguments: &[String]) -> Result<Self, Error> {
        let (mut named, topics) = partitions::split(arguments)?;

        let mut undescribed = Items::new();
        for (topic, described) in admin.describe_topics(&topics, false).await {
            match described {
                Ok(described) => named.extend(partitions::partitions_of(&described)),
                Err(e) => undescribed.push((TopicPartition::new(topic, -1), Err(e))),
            }
        }

        let distinct: IndexSet<_> = named.into_iter().collect();
        Ok(Self {
            partitions: hash_map_order(distinct.into_iter().collect(), |partition| partition),
            undescribed,
            suspects: Suspects::default(),
        })
    }

    pub fn change(&self, group: &str) -> changes::DeleteOffsets {
        changes::DeleteOffsets {
            group: group.to_owned(),
            partitions: self.partitions.clone(),
        }
    }
}

impl DeletedOffsets<TopicPartition> {
    /// Executes [`OffsetDeletion::OfPartitions`].
    #[boxed]
    pub async fn of_partitions(admin: &Admin, group: &str, named: NamedPartitions) -> Self {
        let mut response = plan::apply(admin, named.change(group)).await;

        if let Ok(results) = &mut response
            && let Some(later) = named.suspects.later_offsets(admin, &[group]).await.remove(group)
        {
            for (partition, result) in results {
                if result.is_ok() && later.contains_key(&*partition) {
                    *result = Err(overwriting::overwritten(partition));
                }
            }
        }

        let mut deleted = Self::of_response(named.partitions, response);
        deleted.results.splice(0..0, named.undescribed);
        deleted
    }
}

impl DeletedOffsets<String> {
    /// Executes [`OffsetDeletion::OfTopics`].
    #[boxed]
    pub async fn of_topics(admin: &Admin, group: &str, topics: Vec<String>) -> Self {
        let change = DeleteShareOffsets {
            group: group.to_owned(),
            topics: topics.clone(),
        };

        Self::of_response(topics, plan::apply(admin, change).await)
    }
}

impl<K> DeletedOffsets<K> {
    fn of_response(requested: Vec<K>, response: Result<Items<K, ()>, ApiError>) -> Self {
        match response {
            Ok(results) => Self {
                error: results.iter().find_map(|(_, result)| result.clone().err()),
                results,
            },
            Err(e) => Self {
                results: requested.into_iter().map(|key| (key, Err(e.clone()))).collect(),
                error: Some(e),
            },
        }
    }
}

impl Operation for DeleteOffsets {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        let group = self.group.clone();

        match self.plan(admin, front).await? {
            OffsetDeletion::OfTopics(topics) => Ok(Plan::of([DeleteShareOffsets { group, topics }]).into()),
            OffsetDeletion::OfPartitions(named) => {
                named.undescribed.iter().try_for_each(|(_, result)| result.clone())?;
                Ok(Plan::of([named.change(&group)]).into())
            }
        }
    }

    fn commands(&self) -> Vec<Command> {
        let command = super::command(self.kind, "delete-offsets").option("group", &self.group);

        vec![self.topics.add_to(command)]
    }
}
