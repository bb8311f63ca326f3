//! Works out a change to one partition: its leader, in-sync and eligible replicas, and whether a reassignment is
//! complete (Kafka: `PartitionChangeBuilder`, KIP-455, KIP-966).

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::config::{BrokerConfig, key};
use crate::metadata::image::{BrokerImage, TopicImage, config_resource};
use crate::metadata::record::PartitionChange;
use crate::metadata::{MetadataImage, PartitionImage};
use crate::tasks::planted::{Bug, is_planted};

/// The leader id of a partition without a leader.
pub(crate) const NO_LEADER: i32 = -1;

/// The leader was elected uncleanly and has to check its log.
const RECOVERING: i8 = 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Election {
    /// Keeps the current leader if it can still lead.
    Online,
    /// Moves leadership back to the first replica.
    Preferred,
    /// Accepts a leader that may have lost records.
    Unclean,
}

/// The settings of a topic that affect leader election.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rules {
    min_isr: usize,
    has_elr: bool,
    pub allows_unclean: bool,
}

impl Rules {
    pub(crate) fn of(image: &MetadataImage, config: &BrokerConfig, topic: &TopicImage) -> Self {
        let setting = |name: &str| {
            let set_on = |kind, resource: &str| image.config(kind, resource)?.get(name).cloned();
            set_on(config_resource::TOPIC, &topic.name).or_else(|| set_on(config_resource::BROKER, ""))
        };
        let min_isr = setting("min.insync.replicas").and_then(|n| n.trim().parse().ok());
        let min_isr = min_isr.unwrap_or_else(|| config.i64(key!("min.insync.replicas")));
        let factor = topic.partitions.first().map_or(1, |p| p.replicas.len());
        let unclean = setting("unclean.leader.election.enable").map(|on| on.trim() == "true");
        Self {
            min_isr: usize::try_from(min_isr).unwrap_or(1).min(factor),
            has_elr: image.has_elr(),
            allows_unclean: unclean.unwrap_or_else(|| config.bool(key!("unclean.leader.election.enable"))),
        }
    }
}

/// A change under construction. It begins with the partition as it is.
pub(crate) struct ChangeBuilder<'a> {
    partition: &'a PartitionImage,
    topic_id: Uuid,
    partition_id: i32,
    rules: Rules,
    is_acceptable: &'a dyn Fn(i32) -> bool,
    pub election: Election,
    pub isr: Vec<i32>,
    pub replicas: Vec<i32>,
    pub removing: Vec<i32>,
    pub adding: Vec<i32>,
    pub leader_recovery_state: i8,
    /// A broker that stopped without flushing its logs, and may have lost records.
    pub unclean_shutdown: Option<i32>,
    directories: BTreeMap<i32, Uuid>,
    elr: Vec<i32>,
    last_known_elr: Vec<i32>,
}

impl<'a> ChangeBuilder<'a> {
    /// `is_acceptable` tells which brokers can lead now.
    pub(crate) fn new(
        (topic, partition_id): (&'a TopicImage, i32),
        partition: &'a PartitionImage,
        rules: Rules,
        is_acceptable: &'a dyn Fn(i32) -> bool,
    ) -> Self {
        let directories = partition
            .replicas
            .iter()
            .copied()
            .zip(partition.directories.iter().copied());
        Self {
            partition,
            topic_id: topic.id,
            partition_id,
            rules,
            is_acceptable,
            election: if rules.allows_unclean {
                Election::Unclean
            } else {
                Election::Online
            },
            isr: partition.isr.clone(),
            replicas: partition.replicas.clone(),
            removing: partition.removing_replicas.clone(),
            adding: partition.adding_replicas.clone(),
            leader_recovery_state: partition.leader_recovery_state,
            unclean_shutdown: None,
            directories: directories.collect(),
            elr: partition.eligible_leader_replicas.clone(),
            last_known_elr: partition.last_known_elr.clone(),
        }
    }

    /// Records the log directory of a replica.
    pub(crate) fn set_directory(&mut self, broker: i32, directory: Uuid) {
        self.directories.insert(broker, directory);
    }

    /// Returns the change, or `None` if nothing changes.
    pub(crate) fn build(mut self, image: &MetadataImage) -> Option<PartitionChange> {
        self.complete_reassignment();
        self.update_elr();
        let mut change = PartitionChange {
            topic_id: self.topic_id,
            partition_id: self.partition_id,
            ..PartitionChange::default()
        };
        let old = self.partition;
        self.elect(&mut change);
        // A new epoch fences a leader that does not know yet which replicas were removed.
        if change.leader.is_none() && old.replicas.iter().any(|id| !self.replicas.contains(id)) {
            change.leader = Some(old.leader);
        }
        if !self.rules.has_elr || change.isr.is_some() {
            self.elr.clear();
        }
        if self.elr != old.eligible_leader_replicas {
            change.eligible_leader_replicas = Some(self.elr.clone());
        }
        if change.isr.is_none() && (!self.isr.is_empty() || self.rules.has_elr) && self.isr != old.isr {
            change.isr = Some(self.isr.clone());
        }
        self.update_last_known_leader(&mut change);
        self.set_assignment(&mut change, image);
        if change.leader_recovery_state.is_none() && self.leader_recovery_state != old.leader_recovery_state {
            change.leader_recovery_state = Some(self.leader_recovery_state);
        }
        let nothing = PartitionChange {
            topic_id: self.topic_id,
            partition_id: self.partition_id,
            ..PartitionChange::default()
        };
        (change != nothing).then_some(change)
    }

    /// Ends a reassignment once all of its target replicas are in sync.
    fn complete_reassignment(&mut self) {
        if self.removing.is_empty() && self.adding.is_empty() {
            return;
        }
        let stays = |id: &i32| !self.removing.contains(id);
        let isr: Vec<i32> = self.isr.iter().copied().filter(stays).collect();
        let replicas: Vec<i32> = self.replicas.iter().copied().filter(stays).collect();
        if isr.is_empty() || replicas.is_empty() || !replicas.iter().all(|id| isr.contains(id)) {
            return;
        }
        (self.isr, self.replicas) = (isr, replicas);
        self.removing.clear();
        self.adding.clear();
    }

    /// Replicas that leave an ISR below `min.insync.replicas` remain eligible, because nothing is committed without
    /// them.
    fn update_elr(&mut self) {
        if !self.rules.has_elr {
            return;
        }
        if self.isr.len() >= self.rules.min_isr {
            self.elr.clear();
            self.last_known_elr.clear();
            return;
        }
        let mut candidates = std::mem::take(&mut self.elr);
        candidates.extend(&self.partition.isr);
        candidates.sort_unstable();
        candidates.dedup();
        candidates.retain(|id| !self.isr.contains(id) && Some(*id) != self.unclean_shutdown);
        self.elr = candidates;
    }

    fn may_lead(&self, id: i32) -> bool {
        let is_complete = self.isr.contains(&id) || self.isr.is_empty() && self.elr.contains(&id);
        let is_complete = is_complete || is_planted(Bug::ElectOutOfSync);
        is_complete && (self.is_acceptable)(id)
    }

    /// Returns the leader, and whether it may have lost records.
    fn choose_leader(&self) -> (i32, bool) {
        let current = self.partition.leader;
        let preferred = self.replicas.first().copied().unwrap_or(NO_LEADER);
        if self.election == Election::Preferred && self.may_lead(preferred) {
            return (preferred, false);
        }
        if self.may_lead(current) {
            return (current, false);
        }
        if let Some(id) = self.replicas.iter().copied().find(|id| self.may_lead(*id)) {
            return (id, false);
        }
        if self.rules.has_elr
            && self.isr.is_empty()
            && self.elr.is_empty()
            && let [last] = self.partition.last_known_elr[..]
            && (self.is_acceptable)(last)
        {
            return (last, true);
        }
        let any = self.replicas.iter().copied().find(|id| (self.is_acceptable)(*id));
        match (self.election, any) {
            (Election::Unclean, Some(id)) => (id, true),
            _ => (NO_LEADER, false),
        }
    }

    fn elect(&mut self, change: &mut PartitionChange) {
        let (leader, is_unclean) = self.choose_leader();
        if leader == self.partition.leader {
            return;
        }
        if self.elr.contains(&leader) {
            self.isr = vec![leader];
            self.elr.retain(|id| *id != leader);
        }
        change.leader = Some(leader);
        if is_unclean {
            change.isr = Some(vec![leader]);
            if self.partition.leader_recovery_state != RECOVERING {
                change.leader_recovery_state = Some(RECOVERING);
            }
        }
    }

    /// Remembers the last leader of a partition that has neither in-sync nor eligible replicas.
    fn update_last_known_leader(&self, change: &mut PartitionChange) {
        if !self.rules.has_elr {
            return;
        }
        let old = self.partition;
        let is_empty = change.isr.as_ref().is_some_and(Vec::is_empty);
        if is_empty && old.leader != NO_LEADER && old.last_known_elr != [old.leader] {
            change.last_known_elr = Some(vec![old.leader]);
        } else if !is_empty && change.leader.unwrap_or(old.leader) != NO_LEADER && !old.last_known_elr.is_empty() {
            change.last_known_elr = Some(Vec::new());
        }
    }

    fn set_assignment(&self, change: &mut PartitionChange, image: &MetadataImage) {
        let old = self.partition;
        let default = |id: &i32| image.brokers.get(id).map_or(Uuid::nil(), BrokerImage::log_dir);
        let directory = |id: &i32| self.directories.get(id).copied().unwrap_or_else(|| default(id));
        let directories: Vec<Uuid> = self.replicas.iter().map(directory).collect();
        if directories != old.directories {
            change.directories = Some(directories);
        }
        let changed = |new: &Vec<i32>, old: &Vec<i32>| (new != old).then(|| new.clone());
        change.replicas = changed(&self.replicas, &old.replicas);
        change.removing_replicas = changed(&self.removing, &old.removing_replicas);
        change.adding_replicas = changed(&self.adding, &old.adding_replicas);
    }
}

/// Whether a broker can lead a partition: it is active, and so is the log directory of its replica.
pub(crate) fn can_lead(image: &MetadataImage, partition: &PartitionImage, id: i32) -> bool {
    image
        .brokers
        .get(&id)
        .is_some_and(|broker| broker.is_active() && has_directory(broker, partition))
}

/// Whether a broker's replica is in a directory that works.
pub(crate) fn has_directory(broker: &BrokerImage, partition: &PartitionImage) -> bool {
    let at = partition.replicas.iter().position(|replica| *replica == broker.id);
    let directory = at.and_then(|at| partition.directories.get(at));
    directory.is_none_or(|dir| dir.is_nil() || broker.log_dirs.is_empty() || broker.log_dirs.contains(dir))
}
