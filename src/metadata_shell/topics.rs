//! Topics and their partitions (Kafka: `TopicImage`, `PartitionRegistration`).

use std::collections::BTreeMap;
use std::fmt;

use kt_formats::internal_topic::record::metadata::{PartitionChangeRecord, PartitionRecord};
use kt_formats::wire::messages::BrokerId;

use super::values::{Id, JavaList, ids};

/// The value of `leader` in a change that keeps the leader.
const SAME_LEADER: BrokerId = BrokerId(-2);

#[derive(Debug)]
pub struct Topic {
    pub name: String,
    pub id: Id,
    pub partitions: BTreeMap<i32, Partition>,
}

/// A partition, with later changes applied.
#[derive(Debug)]
pub struct Partition(pub PartitionRecord);

impl Partition {
    pub fn apply(&mut self, change: PartitionChangeRecord) {
        fn set<T>(field: &mut T, new: Option<T>) {
            if let Some(new) = new {
                *field = new;
            }
        }
        let partition = &mut self.0;
        set(&mut partition.replicas, change.replicas);
        set(&mut partition.directories, change.directories);
        let isr = change.isr.map(|isr| isr.into_iter().map(|broker| broker.0).collect());
        set(&mut partition.isr, isr);
        set(&mut partition.removing_replicas, change.removing_replicas);
        set(&mut partition.adding_replicas, change.adding_replicas);
        set(
            &mut partition.eligible_leader_replicas,
            change.eligible_leader_replicas.map(Some),
        );
        set(&mut partition.last_known_elr, change.last_known_elr.map(Some));
        if change.leader != SAME_LEADER {
            partition.leader = change.leader;
            partition.leader_epoch = partition.leader_epoch.wrapping_add(1);
        }
        if change.leader_recovery_state != -1 {
            partition.leader_recovery_state = change.leader_recovery_state;
        }
        partition.partition_epoch = partition.partition_epoch.wrapping_add(1);
    }

    /// Clears the eligible leader replicas, current and last known.
    pub fn clear_elr(&mut self) {
        let lists = [&mut self.0.eligible_leader_replicas, &mut self.0.last_known_elr];
        let had_any = lists.iter().any(|list| list.as_ref().is_some_and(|l| !l.is_empty()));
        if had_any {
            lists.into_iter().for_each(|list| *list = None);
            self.0.partition_epoch = self.0.partition_epoch.wrapping_add(1);
        }
    }
}

impl fmt::Display for Partition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let partition = &self.0;
        let elr = |list: &Option<Vec<BrokerId>>| JavaList(list.as_deref().unwrap_or_default()).to_string();
        write!(
            f,
            "PartitionRegistration(replicas={}, directories=",
            JavaList(&partition.replicas)
        )?;
        // Partitions from before KIP-858 have no directories.
        if partition.directories.iter().all(|id| id.is_nil()) {
            write!(f, "{}", JavaList(&vec![Id::ZERO; partition.replicas.len()]))?;
        } else {
            write!(f, "{}", JavaList(&ids(&partition.directories)))?;
        }
        write!(
            f,
            ", isr={}, removingReplicas={}, addingReplicas={}, elr={}, lastKnownElr={}, leader={}, \
             leaderRecoveryState={}, leaderEpoch={}, partitionEpoch={})",
            JavaList(&partition.isr),
            JavaList(&partition.removing_replicas),
            JavaList(&partition.adding_replicas),
            elr(&partition.eligible_leader_replicas),
            elr(&partition.last_known_elr),
            partition.leader,
            match partition.leader_recovery_state {
                0 => "RECOVERED",
                _ => "RECOVERING",
            },
            partition.leader_epoch,
            partition.partition_epoch
        )
    }
}
