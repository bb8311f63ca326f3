//! Elects leaders.

use std::collections::{BTreeSet, HashSet};

use kt_client::ApiError;
use kt_client::admin::{Admin, ElectionType, Items};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Edit, Resource, State, by_present, one_by_one};

#[derive(Clone, Debug)]
pub struct ElectLeaders {
    pub election: ElectionType,
    /// `None` for all that need it.
    pub partitions: Option<Vec<TopicPartition>>,
}

/// A partition that needs an election.
#[derive(Clone, Debug)]
pub struct Candidate {
    partition: TopicPartition,
    leader: Option<i32>,
    /// `None` if the controller chooses.
    successor: Option<i32>,
    is_possible: bool,
}

impl ElectLeaders {
    async fn candidates(&self, admin: &Admin) -> Result<Vec<Candidate>, ApiError> {
        let topics: BTreeSet<String> = match &self.partitions {
            Some(partitions) => partitions.iter().map(|tp| tp.topic.to_string()).collect(),
            None => admin
                .list_topics(true)
                .await?
                .into_iter()
                .map(|topic| topic.name)
                .collect(),
        };
        let named: Option<HashSet<_>> = self.partitions.as_ref().map(|all| all.iter().collect());
        let mut candidates = Vec::new();
        for (name, topic) in admin.describe_topics(&Vec::from_iter(topics), false).await {
            for p in topic?.partitions {
                let partition = TopicPartition::new(name.as_str(), p.partition);
                let (leader, first) = (p.leader.map(|node| node.id), p.replicas.first().map(|node| node.id));
                let successor = first.filter(|_| self.election == ElectionType::Preferred);
                let is_needed = leader.is_none() || (successor.is_some() && leader != successor);
                if is_needed && named.as_ref().is_none_or(|named| named.contains(&partition)) {
                    let is_possible = successor.is_none_or(|id| p.isr.iter().any(|node| node.id == id));
                    candidates.push(Candidate {
                        partition,
                        leader,
                        successor,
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
        one_by_one(changes, |c| admin.elect_leaders(c.election, c.partitions.as_deref())).await
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Self::Present, ApiError>]) -> Each<Self::Done> {
        let result = |c: &Candidate| match c.is_possible {
            true => (c.partition.clone(), Ok(())),
            false => (
                c.partition.clone(),
                Err(ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE.into()),
            ),
        };
        by_present(changes, present, |_, candidates| {
            Ok(candidates.iter().map(result).collect())
        })
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let edit = |c: &Candidate| {
            let after = c.successor.map_or(State::Unknown, |id| State::Is(id.into()));
            Edit::new(
                Resource::other("leader", &c.partition),
                Some(State::of(c.leader)),
                after,
            )
        };
        match present {
            Some(candidates) => candidates.iter().map(edit).collect(),
            None => vec![Edit::new(Resource::other("leader", "election"), None, State::Unknown)],
        }
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        let failed = done.iter().filter_map(|(tp, done)| Some((tp, done.clone().err()?)));
        failed.map(|(tp, e)| (Resource::other("leader", tp), e)).collect()
    }
}
