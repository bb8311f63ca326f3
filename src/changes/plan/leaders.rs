//! The change that runs preferred or unclean leader elections.
//!
//! Kafka cannot validate an election, so a dry run predicts it from the topics' metadata.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.

use std::collections::{BTreeSet, HashSet};

use kt_client::ApiError;
use kt_client::admin::{Admin, ElectionType, Items};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Edit, Resource, State, one_by_one, predict_from_present};

#[derive(Clone, Debug)]
pub struct ElectLeaders {
    pub election: ElectionType,
    /// `None` selects all partitions that need an election.
    pub partitions: Option<Vec<TopicPartition>>,
}

/// A partition that needs an election.
#[derive(Clone, Debug)]
pub struct Candidate {
    partition: TopicPartition,
    leader: Option<i32>,
    /// The preferred replica. `None` in an unclean election, where the controller chooses the leader.
    preferred_leader: Option<i32>,
    /// False if the preferred replica is not in sync.
    is_possible: bool,
}

impl ElectLeaders {
    async fn candidates(&self, admin: &Admin) -> Result<Vec<Candidate>, ApiError> {
        let topics: BTreeSet<String> = match &self.partitions {
            Some(partitions) => partitions.iter().map(|partition| partition.topic.to_string()).collect(),
            None => admin
                .list_topics(true)
                .await?
                .into_iter()
                .map(|topic| topic.name)
                .collect(),
        };
        let topics: Vec<String> = topics.into_iter().collect();
        let selected: Option<HashSet<_>> = self.partitions.as_ref().map(|partitions| partitions.iter().collect());

        let mut candidates = Vec::new();
        for (name, topic) in admin.describe_topics(&topics, false).await {
            for info in topic?.partitions {
                let partition = TopicPartition::new(name.as_str(), info.partition);
                let leader = info.leader.map(|node| node.id);
                let preferred_leader = if self.election == ElectionType::Preferred {
                    info.replicas.first().map(|node| node.id)
                } else {
                    None
                };

                let is_led_by_other_replica = preferred_leader.is_some() && leader != preferred_leader;
                let is_needed = leader.is_none() || is_led_by_other_replica;
                let is_selected = selected.as_ref().is_none_or(|selected| selected.contains(&partition));
                if is_needed && is_selected {
                    let is_possible = preferred_leader.is_none_or(|id| info.isr.iter().any(|node| node.id == id));
                    candidates.push(Candidate {
                        partition,
                        leader,
                        preferred_leader,
                        is_possible,
                    });
                }
            }
        }
        Ok(candidates)
    }
}

impl Change for ElectLeaders {
    type Present = Vec<Candidate>;
    type Done = Items<TopicPartition, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        one_by_one(changes, |change| change.candidates(admin)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        one_by_one(changes, |change| {
            admin.elect_leaders(change.election, change.partitions.as_deref())
        })
        .await
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Self::Present, ApiError>]) -> Each<Self::Done> {
        let result = |candidate: &Candidate| {
            let result = if candidate.is_possible {
                Ok(())
            } else {
                Err(ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE.into())
            };
            (candidate.partition.clone(), result)
        };
        predict_from_present(changes, present, |_, candidates| {
            Ok(candidates.iter().map(result).collect())
        })
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let edit = |candidate: &Candidate| {
            let after = candidate
                .preferred_leader
                .map_or(State::Unknown, |id| State::Is(id.into()));
            Edit::new(
                Resource::other("leader", &candidate.partition),
                Some(State::of(candidate.leader)),
                after,
            )
        };
        if let Some(candidates) = present {
            return candidates.iter().map(edit).collect();
        }

        // Without the present state, one edit stands for the whole election. An unknown new leader marks an unclean
        // election, which is announced as a risk to records.
        let after = if self.election == ElectionType::Preferred {
            State::Is("preferred".into())
        } else {
            State::Unknown
        };
        vec![Edit::new(Resource::other("leader", "election"), None, after)]
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        let mut failed = Vec::new();
        for (partition, result) in done {
            if let Err(e) = result {
                failed.push((Resource::other("leader", partition), e.clone()));
            }
        }
        failed
    }
}
