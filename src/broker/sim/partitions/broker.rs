//! A simulated broker: its process, its log directories, and the metadata that it follows.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use uuid::Uuid;

use super::producer::{Attempt, Produced};
use crate::config::BrokerConfig;
use crate::controller::brokers::Heartbeat;
use crate::metadata::MetadataImage;
use crate::node::background::flush_rolled;
use crate::node::lifecycle::wants_fence;
use crate::replica::checkpoints::{self, CheckpointKind};
use crate::replica::manager::LogDir;
use crate::replica::{Partition, ReplicaManager};
use crate::sim::{Run, Violation};
use crate::tasks::clock::Clock;
use crate::tasks::planted::{Bug, is_planted};
use kt_formats::TopicPartition;

pub(super) struct Broker {
    pub run: Run,
    /// Its log directories. All partitions are in the first one.
    dirs: Vec<PathBuf>,
    /// `None` while it is down.
    pub replicas: Option<Arc<ReplicaManager>>,
    /// The partitions that it has opened, in order.
    opened: Vec<Arc<Partition>>,
    /// The metadata that it knows, and the offset after the last record in it.
    pub image: Arc<MetadataImage>,
    pub applied: i64,
    /// From its registration, or -1.
    pub epoch: i64,
    /// The number of the fetch in flight, if any.
    pub fetching: BTreeMap<TopicPartition, u64>,
    /// The number of the last ISR proposal.
    pub proposed: BTreeMap<TopicPartition, u64>,
    /// Counts fetches and proposals.
    pub calls: u64,
    /// How far the judge has seen the committed records.
    pub seen: BTreeMap<TopicPartition, i64>,
    pub produced: Vec<(Attempt, Produced)>,
}

/// The id of a broker's log directory.
pub(super) fn directory(broker: i32, at: usize) -> Uuid {
    Uuid::from_u128(1000 * (at as u128 + 1) + u128::from(broker.unsigned_abs()))
}

impl Broker {
    pub(super) fn new(id: i32, dirs: Vec<PathBuf>) -> Self {
        Self {
            run: Run { id, start: 0 },
            dirs,
            replicas: None,
            opened: Vec::new(),
            image: Arc::default(),
            applied: 0,
            epoch: -1,
            fetching: BTreeMap::new(),
            proposed: BTreeMap::new(),
            calls: 0,
            seen: BTreeMap::new(),
            produced: Vec::new(),
        }
    }

    /// The directory with the partitions.
    pub(super) fn dir(&self) -> &Path {
        &self.dirs[0]
    }

    pub(super) fn start(&mut self, config: &BrokerConfig, clock: &Clock) -> Result<(), Violation> {
        let dirs = self.dirs.iter().enumerate().map(|(at, path)| LogDir {
            path: path.clone(),
            id: directory(self.run.id, at),
            clean_shutdown: false,
            previous_epoch: None,
            failure: None,
        });
        let created = self.dirs.iter().try_for_each(std::fs::create_dir_all);
        let replicas = created
            .and_then(|()| ReplicaManager::new(self.run.id, dirs.collect(), clock.clone()))
            .map_err(|e| format!("{:?} cannot start: {e}", self.run))?;
        self.run.start += 1;
        self.replicas = Some(replicas.into());
        let image = std::mem::take(&mut self.image);
        if is_planted(Bug::LeadWithStaleMetadata) {
            self.learn(config, (image, 0), clock.now_ms());
        }
        Ok(())
    }

    pub(super) fn is_up(&self) -> bool {
        self.replicas.is_some()
    }

    /// Whether the broker has joined the cluster. Until then it neither fetches nor asks for another ISR.
    pub(super) fn is_in_service(&self) -> bool {
        let registered = self.image.brokers.get(&self.run.id);
        self.is_up() && self.epoch >= 0 && registered.is_some_and(|b| b.epoch == self.epoch && !b.fenced)
    }

    /// Follows the metadata up to an offset, once that includes the broker's registration. Returns the problems with
    /// individual partitions.
    pub(super) fn learn(
        &mut self,
        config: &BrokerConfig,
        (image, offset): (Arc<MetadataImage>, i64),
        now_ms: i64,
    ) -> Vec<String> {
        let is_registered = self.epoch >= 0 && offset > self.epoch || is_planted(Bug::LeadWithStaleMetadata);
        let Some(replicas) = self.replicas.as_ref().filter(|_| is_registered) else {
            return Vec::new();
        };
        let problems = replicas.apply(config, &self.image, &image, now_ms);
        (self.image, self.applied) = (image, offset);
        self.opened = replicas.partitions();
        self.opened.sort_by(|a, b| a.tp.cmp(&b.tp));
        problems
    }

    /// Ends the process. What it wrote is in the page cache.
    pub(super) fn crash(&mut self) {
        if let Some(replicas) = self.replicas.take() {
            replicas.close(false);
            let (run, dirs, image) = (self.run, std::mem::take(&mut self.dirs), self.image.clone());
            *self = Self {
                run,
                image,
                ..Self::new(run.id, dirs)
            };
        }
    }

    pub(super) fn online_dirs(&self) -> Vec<Uuid> {
        let replicas = self.replicas.as_deref();
        replicas.map(ReplicaManager::online_dir_ids).unwrap_or_default()
    }

    pub(super) fn heartbeat(&self) -> Heartbeat {
        let replicas = self.replicas.as_deref();
        Heartbeat {
            broker_id: self.run.id,
            broker_epoch: self.epoch,
            metadata_offset: self.applied - 1,
            wants_fence: replicas.is_some_and(|replicas| wants_fence(replicas, &self.image)),
            offline_dirs: replicas.map(ReplicaManager::offline_dir_ids).unwrap_or_default(),
            ..Heartbeat::default()
        }
    }

    /// Does what the broker does from time to time: flushes rolled segments and writes checkpoints.
    pub(super) fn maintain(&self) {
        let Some(replicas) = &self.replicas else { return };
        for partition in self.partitions() {
            let _ = partition.health().check(flush_rolled(&partition));
        }
        for kind in [
            CheckpointKind::Recovery,
            CheckpointKind::LogStart,
            CheckpointKind::Replication,
        ] {
            checkpoints::write(replicas, kind);
        }
    }

    /// The partitions whose log directory works, in order.
    pub(super) fn partitions(&self) -> Vec<Arc<Partition>> {
        let works = |partition: &&Arc<Partition>| partition.health().failure().is_none();
        self.opened.iter().filter(works).cloned().collect()
    }

    pub(super) fn partition(&self, tp: &TopicPartition) -> Option<Arc<Partition>> {
        self.replicas.as_ref()?.partition(tp).ok()
    }
}
