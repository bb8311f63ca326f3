//! The active controller, as a quorum of one, and what brokers ask it for.

use std::path::Path;
use std::sync::Arc;

use futures_util::FutureExt;
use parking_lot::RwLock;
use uuid::Uuid;

use super::broker::directory;
use super::{BROKERS, topic_id};
use crate::config::{BrokerConfig, Props};
use crate::controller::Controller;
use crate::controller::brokers::Heartbeat;
use crate::controller::isr::ProposedIsr;
use crate::metadata::image::{TopicImage, config_resource};
use crate::metadata::log::MetadataLogConfig;
use crate::metadata::quorum::Voter;
use crate::metadata::record::{PartitionRecord, RegisterBroker};
use crate::metadata::{MetadataImage, MetadataRecord, PartitionImage};
use crate::raft::{QuorumOptions, RaftNode, Timeouts};
use crate::replica::replication::{IsrOutcome, IsrState};
use crate::sim::{Run, Violation};
use crate::tasks::clock::Clock;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// What a broker asks the controller.
#[derive(Debug, Clone)]
pub(super) enum Request {
    /// The broker with these log directories.
    Register(Vec<Uuid>),
    Heartbeat(Heartbeat),
    /// The proposal has a number.
    Isr {
        id: u64,
        epoch: i64,
        tp: TopicPartition,
        proposed: ProposedIsr,
    },
}

#[derive(Debug)]
pub(super) enum Response {
    /// The broker's epoch, -1 if it has to register again.
    Epoch(i64),
    Nothing,
    Isr(u64, TopicPartition, IsrOutcome),
}

pub(super) struct Control {
    controller: Controller,
    pub config: Arc<BrokerConfig>,
}

/// Changes of a quorum of one are committed immediately.
fn done<T>(change: impl Future<Output = T>) -> Result<T, Violation> {
    change.now_or_never().ok_or_else(|| "the controller hangs".to_owned())
}

fn config() -> BrokerConfig {
    let props = [
        ("broker.session.timeout.ms", "300"),
        ("min.insync.replicas", "2"),
        ("replica.lag.time.max.ms", "200"),
        ("unclean.leader.election.enable", "false"),
    ];
    let props: Props = props.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    BrokerConfig::new(props).expect("a valid configuration")
}

impl Control {
    pub(super) fn start(dir: &Path, clock: &Clock) -> Result<Self, Violation> {
        let me = Voter::new(100, Uuid::from_u128(100), Vec::new());
        let quorum = RaftNode::open(&QuorumOptions {
            log_dir: dir,
            me: me.clone(),
            cluster_id: "simulated",
            voters: vec![me],
            clean_shutdown: false,
            clock: clock.clone(),
            log: MetadataLogConfig {
                segment_bytes: 1 << 20,
                segment_ms: i64::MAX,
                bytes_between_snapshots: u64::MAX,
                retention_bytes: -1,
            },
            timeouts: Timeouts {
                election_ms: 100,
                election_backoff_max_ms: 100,
                fetch_ms: 200,
            },
            seed: 1,
        });
        let quorum = quorum.map_err(|e| format!("the controller cannot start: {e}"))?;
        quorum.campaign();
        let config = Arc::new(config());
        let shared = Arc::new(RwLock::new(config.clone()));
        let controller = Controller::new(quorum.into(), shared, dir.to_owned(), clock.clone());
        done(controller.begin_term(-1))?.map_err(|e| e.text())?;
        Ok(Self { controller, config })
    }

    pub(super) fn image(&self) -> Arc<MetadataImage> {
        self.controller.quorum().image()
    }

    /// The offset after the last record in the image.
    pub(super) fn applied(&self) -> i64 {
        self.controller.quorum().status().applied
    }

    pub(super) fn partition(&self, tp: &TopicPartition) -> PartitionImage {
        self.image()
            .partition(&tp.topic, tp.partition)
            .cloned()
            .unwrap_or_default()
    }

    /// All partitions, in order.
    pub(super) fn partitions(&self) -> Vec<TopicPartition> {
        let image = self.image();
        let of_topic = |topic: &Arc<TopicImage>| {
            let (name, count) = (topic.name.clone(), topic.partitions.len() as i32);
            (0..count).map(move |index| TopicPartition::new(name.clone(), index))
        };
        let mut all: Vec<_> = image.topics.values().flat_map(of_topic).collect();
        all.sort();
        all
    }

    /// Creates a topic. All brokers have all of its partitions, and lead them in turn.
    pub(super) fn create_topic(&self, name: &str, partitions: i32, configs: &[(&str, &str)]) -> Result<(), Violation> {
        let topic_id = topic_id(name);
        let replicas: Vec<i32> = BROKERS.collect();
        let mut records = vec![MetadataRecord::Topic {
            name: name.to_owned(),
            topic_id,
        }];
        for index in 0..partitions {
            records.push(MetadataRecord::Partition(PartitionRecord {
                topic_id,
                partition_id: index,
                isr: replicas.clone(),
                leader: replicas[index as usize % replicas.len()],
                directories: replicas.iter().map(|id| directory(*id, 0)).collect(),
                replicas: replicas.clone(),
                ..PartitionRecord::default()
            }));
        }
        for (config, value) in configs.iter().chain(&[("min.insync.replicas", "2")]) {
            records.push(MetadataRecord::Config {
                resource_type: config_resource::TOPIC,
                resource_name: name.to_owned(),
                name: (*config).to_owned(),
                value: Some((*value).to_owned()),
            });
        }
        done(self.controller.change(|_| Ok((records, ()))))?.map_err(|e| e.text())
    }

    pub(super) fn fence_silent_brokers(&self) -> Result<(), Violation> {
        done(self.controller.fence_silent_brokers(&[]))?.map_err(|e| e.text())
    }

    pub(super) fn answer(&self, from: Run, request: &Request) -> Result<Response, Violation> {
        Ok(match request {
            Request::Register(log_dirs) => {
                let registration = self.registration(from, log_dirs.clone());
                let registered = done(self.controller.register_broker(registration, -1))?;
                registered.map_or(Response::Nothing, Response::Epoch)
            }
            Request::Heartbeat(beat) => match done(self.controller.heartbeat(beat))? {
                Err(e) if e.code == ErrorCode::STALE_BROKER_EPOCH => Response::Epoch(-1),
                _ => Response::Nothing,
            },
            Request::Isr {
                id,
                epoch,
                tp,
                proposed,
            } => {
                let altered = done(
                    self.controller
                        .alter_partition((from.id, *epoch), std::slice::from_ref(proposed)),
                )?;
                let altered = altered.map_err(|e| e.code).and_then(|mut all| all.remove(0));
                let answer = altered.map_or_else(IsrOutcome::from, |p| {
                    IsrOutcome::Accepted(IsrState {
                        leader_epoch: p.leader_epoch,
                        partition_epoch: p.partition_epoch,
                        isr: p.isr,
                    })
                });
                Response::Isr(*id, tp.clone(), answer)
            }
        })
    }

    fn registration(&self, from: Run, log_dirs: Vec<Uuid>) -> RegisterBroker {
        let features = self
            .image()
            .features
            .keys()
            .map(|name| (name.clone(), 0, i16::MAX))
            .collect();
        RegisterBroker {
            broker_id: from.id,
            incarnation_id: Uuid::from_u128(u128::from(from.start) << 8 | u128::from(from.id.unsigned_abs())),
            broker_epoch: -1,
            end_points: Vec::new(),
            features,
            rack: None,
            fenced: true,
            in_controlled_shutdown: false,
            log_dirs,
            cordoned_log_dirs: Vec::new(),
        }
    }
}
