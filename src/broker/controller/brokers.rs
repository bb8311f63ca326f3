//! Brokers come, go, and are fenced when they fall silent (Kafka: `ClusterControlManager`,
//! `ReplicationControlManager.processBrokerHeartbeat`; KIP-631, KIP-841).

use uuid::Uuid;

use super::Controller;
use super::partition_change::{ChangeBuilder, NO_LEADER, Rules, can_lead, has_directory};
use crate::config::{BrokerConfig, key};
use crate::metadata::image::{BrokerImage, TopicImage};
use crate::metadata::record::{BrokerRegistrationChange, RegisterBroker};
use crate::metadata::{MetadataImage, MetadataRecord, PartitionImage, RequestError};
use kt_formats::wire::ErrorCode;

/// What a broker reports in a heartbeat.
#[derive(Debug, Clone, Default)]
pub struct Heartbeat {
    pub broker_id: i32,
    pub broker_epoch: i64,
    /// The last metadata record that the broker has applied.
    pub metadata_offset: i64,
    pub wants_fence: bool,
    pub wants_shutdown: bool,
    pub offline_dirs: Vec<Uuid>,
    /// The directories that get no new partitions, if that has changed.
    pub cordoned_dirs: Option<Vec<Uuid>>,
}

/// The controller's answer to a heartbeat.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct BrokerState {
    pub is_caught_up: bool,
    pub is_fenced: bool,
    pub should_stop: bool,
}

/// A reason why some partitions need another leader or ISR.
#[derive(Debug, Clone, Copy, Default)]
struct Cause {
    /// Leaves the ISR and does not lead.
    removed: Option<i32>,
    /// Can lead although the image does not say so yet.
    added: Option<i32>,
    /// Stopped without flushing its logs.
    unclean: Option<i32>,
}

impl Controller {
    /// Registers a broker and returns its epoch. It is fenced until it has caught up with the metadata.
    ///
    /// # Errors
    /// DUPLICATE_BROKER_REGISTRATION while another broker with the same id is alive and not about to stop;
    /// UNSUPPORTED_VERSION if the broker lacks a feature of the cluster; INVALID_REGISTRATION.
    pub async fn register_broker(&self, mut broker: RegisterBroker, previous_epoch: i64) -> Result<i64, RequestError> {
        let id = broker.broker_id;
        let timeout_ms = self.config().i64(key!("broker.session.timeout.ms"));
        let (is_live, now_ms) = (
            self.sessions.lock().is_live(id, timeout_ms, self.now_ms()),
            self.now_ms(),
        );
        let config = self.config();
        let epoch = self
            .change_at(|image, next_offset| {
                check_registration(image, &broker)?;
                let known = image.brokers.get(&id);
                let is_same = known.is_some_and(|b| b.incarnation_id == broker.incarnation_id);
                if known.is_some_and(|b| !b.in_controlled_shutdown) && !is_same && is_live {
                    let why = "Another broker is registered with that broker id.";
                    return Err(RequestError::new(ErrorCode::DUPLICATE_BROKER_REGISTRATION, why));
                }
                if let Some(known) = known.filter(|_| is_same) {
                    (broker.fenced, broker.in_controlled_shutdown) = (known.fenced, known.in_controlled_shutdown);
                    broker.broker_epoch = known.epoch;
                    return Ok((vec![MetadataRecord::RegisterBroker(broker)], known.epoch));
                }
                // A broker that did not stop cleanly may have lost records that it had acknowledged.
                let was_clean = known.is_some_and(|known| known.epoch == previous_epoch);
                let cause = Cause {
                    removed: was_clean.then_some(id),
                    unclean: (!was_clean).then_some(id),
                    ..Cause::default()
                };
                let mut records = match known {
                    Some(_) => update_partitions(image, &config, cause, |p| involves(p, id)),
                    None => Vec::new(),
                };
                broker.fenced = true;
                broker.broker_epoch = next_offset + records.len() as i64;
                let epoch = broker.broker_epoch;
                records.push(MetadataRecord::RegisterBroker(broker));
                Ok((records, epoch))
            })
            .await?;
        self.sessions.lock().touch(id, -1, now_ms);
        Ok(epoch)
    }

    /// Handles a heartbeat: fences or unfences the broker, or prepares its shutdown.
    ///
    /// # Errors
    /// BROKER_ID_NOT_REGISTERED, STALE_BROKER_EPOCH.
    pub async fn heartbeat(&self, beat: &Heartbeat) -> Result<BrokerState, RequestError> {
        let id = beat.broker_id;
        let config = self.config();
        self.sessions.lock().touch(id, beat.metadata_offset, self.now_ms());
        let (state, begins_shutdown) = self
            .change_at(|image, next_offset| {
                let broker = check_epoch(image, id, beat.broker_epoch)?;
                let is_caught_up = beat.metadata_offset >= broker.epoch;
                let mut records = Vec::new();
                let mut state = BrokerState {
                    is_caught_up,
                    is_fenced: broker.fenced,
                    should_stop: false,
                };
                let leads = || {
                    image
                        .topics
                        .values()
                        .any(|t| t.partitions.iter().any(|p| p.leader == id))
                };
                let mut begins_shutdown = None;
                if broker.fenced {
                    state.should_stop = beat.wants_shutdown;

                    // A heartbeat that was sent before the shutdown began can arrive after it has finished.
                    let is_leaving = beat.wants_shutdown || broker.in_controlled_shutdown;
                    if !is_leaving && !beat.wants_fence && is_caught_up {
                        state.is_fenced = false;
                        records = unfence(image, &config, broker);
                    }
                } else if beat.wants_shutdown && !beat.wants_fence && (broker.in_controlled_shutdown || leads()) {
                    if !broker.in_controlled_shutdown {
                        records = begin_shutdown(image, &config, broker);
                        begins_shutdown = Some(next_offset + records.len() as i64 - 1);
                    } else if !leads() && self.may_stop(image, id) {
                        state.should_stop = true;
                    }
                } else {
                    state.should_stop = beat.wants_shutdown;
                }
                if state.should_stop || beat.wants_fence && !broker.fenced {
                    state.is_fenced = true;
                    if !broker.fenced {
                        records = fence(image, &config, broker);
                    }
                }
                if state.should_stop && !broker.in_controlled_shutdown {
                    // Its next run may register at once.
                    records.push(MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
                        in_controlled_shutdown: true,
                        ..registration_change(broker)
                    }));
                }
                if records.is_empty() {
                    records = handle_offline_directories(image, &config, broker, &beat.offline_dirs);
                }
                if let Some(cordoned) = &beat.cordoned_dirs
                    && *cordoned != broker.cordoned_log_dirs
                {
                    records.push(MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
                        cordoned_log_dirs: Some(cordoned.clone()),
                        ..registration_change(broker)
                    }));
                }
                Ok((records, (state, begins_shutdown)))
            })
            .await?;
        if let Some(offset) = begins_shutdown {
            self.sessions.lock().begin_shutdown(id, offset);
        }
        Ok(state)
    }

    fn may_stop(&self, image: &MetadataImage, id: i32) -> bool {
        let others = image
            .brokers
            .values()
            .filter(|b| b.is_active() && b.id != id)
            .map(|b| b.id);
        self.sessions.lock().may_stop(id, others)
    }

    /// Returns the brokers in service that have been silent for a quarter of `broker.session.timeout.ms`.
    pub fn suspects(&self) -> Vec<i32> {
        let timeout_ms = self.config().i64(key!("broker.session.timeout.ms"));
        let (image, now_ms, sessions) = (self.quorum().image(), self.now_ms(), self.sessions.lock());
        let in_service = image.brokers.values().filter(|b| !b.fenced).map(|b| b.id);
        in_service
            .filter(|id| sessions.silence_ms(*id, now_ms) >= timeout_ms / 4)
            .collect()
    }

    /// Fences the brokers that were not heard from within `broker.session.timeout.ms`, and those that are `gone`.
    ///
    /// # Errors
    /// This node is not the active controller.
    pub async fn fence_silent_brokers(&self, gone: &[i32]) -> Result<(), RequestError> {
        let config = self.config();
        let timeout_ms = config.i64(key!("broker.session.timeout.ms"));
        let now_ms = self.now_ms();
        let image = self.quorum().image();
        for broker in image.brokers.values().filter(|b| !b.fenced) {
            if self.sessions.lock().is_live(broker.id, timeout_ms, now_ms) && !gone.contains(&broker.id) {
                continue;
            }
            // One at a time, so that each change knows of the one before.
            self.change(|image| match image.brokers.get(&broker.id) {
                Some(known) if !known.fenced && known.epoch == broker.epoch => Ok((fence(image, &config, known), ())),
                _ => Ok((Vec::new(), ())),
            })
            .await?;
        }
        Ok(())
    }

    /// Removes a broker from the metadata.
    ///
    /// # Errors
    /// BROKER_ID_NOT_REGISTERED.
    pub async fn unregister_broker(&self, id: i32) -> Result<(), RequestError> {
        let config = self.config();
        self.change(|image| {
            let Some(broker) = image.brokers.get(&id) else {
                let why = format!("Broker ID {id} is not currently registered");
                return Err(RequestError::new(ErrorCode::BROKER_ID_NOT_REGISTERED, why));
            };
            let cause = Cause {
                removed: Some(id),
                ..Cause::default()
            };
            let mut records = update_partitions(image, &config, cause, |p| involves(p, id));
            records.push(MetadataRecord::UnregisterBroker {
                broker_id: id,
                broker_epoch: broker.epoch,
            });
            Ok((records, ()))
        })
        .await?;
        self.sessions.lock().remove(id);
        Ok(())
    }
}

/// Checks that a request comes from the registered incarnation of a broker.
pub(super) fn check_epoch(image: &MetadataImage, id: i32, epoch: i64) -> Result<&BrokerImage, RequestError> {
    match image.brokers.get(&id) {
        None => {
            let why = format!("No broker registration found for broker id {id}");
            Err(RequestError::new(ErrorCode::STALE_BROKER_EPOCH, why))
        }
        Some(broker) if broker.epoch != epoch => {
            let why = format!("Expected broker epoch {}, but got broker epoch {epoch}", broker.epoch);
            Err(RequestError::new(ErrorCode::STALE_BROKER_EPOCH, why))
        }
        Some(broker) => Ok(broker),
    }
}

fn check_registration(image: &MetadataImage, broker: &RegisterBroker) -> Result<(), RequestError> {
    let invalid = |why: String| Err(RequestError::new(ErrorCode::INVALID_REGISTRATION, why));
    if broker.log_dirs.is_empty() {
        return invalid("No directories specified in request".to_owned());
    }
    for dir in &broker.log_dirs {
        let owner = image
            .brokers
            .values()
            .find(|other| other.id != broker.broker_id && other.log_dirs.contains(dir));
        if let Some(owner) = owner {
            return invalid(format!(
                "Broker {} is already registered with directory {dir}",
                owner.id
            ));
        }
    }
    for (feature, level) in image.features.iter() {
        let supported = broker.features.iter().find(|(name, ..)| name == feature);
        let (min, max) = supported.map_or((0, 0), |(_, min, max)| (*min, *max));
        if !(min..=max).contains(level) {
            let why = format!(
                "Unable to register because the broker does not support finalized version {level} of {feature}. The \
                 broker wants a version between {min} and {max}, inclusive."
            );
            return Err(RequestError::new(ErrorCode::UNSUPPORTED_VERSION, why));
        }
    }
    Ok(())
}

fn involves(partition: &PartitionImage, id: i32) -> bool {
    partition.leader == id || partition.isr.contains(&id) || partition.eligible_leader_replicas.contains(&id)
}

fn registration_change(broker: &BrokerImage) -> BrokerRegistrationChange {
    BrokerRegistrationChange {
        broker_id: broker.id,
        broker_epoch: broker.epoch,
        ..BrokerRegistrationChange::default()
    }
}

/// Takes a broker out of service.
fn fence(image: &MetadataImage, config: &BrokerConfig, broker: &BrokerImage) -> Vec<MetadataRecord> {
    let cause = Cause {
        removed: Some(broker.id),
        ..Cause::default()
    };
    let mut records = update_partitions(image, config, cause, |p| p.isr.contains(&broker.id));
    records.push(MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
        fenced: 1,
        ..registration_change(broker)
    }));
    records
}

/// Puts a broker into service. It leads the partitions that have no leader, if it can.
fn unfence(image: &MetadataImage, config: &BrokerConfig, broker: &BrokerImage) -> Vec<MetadataRecord> {
    let mut records = vec![MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
        fenced: -1,
        ..registration_change(broker)
    })];
    let cause = Cause {
        added: Some(broker.id),
        ..Cause::default()
    };
    records.extend(update_partitions(image, config, cause, |p| p.leader == NO_LEADER));
    records
}

/// Hands a broker's partitions over before it stops.
fn begin_shutdown(image: &MetadataImage, config: &BrokerConfig, broker: &BrokerImage) -> Vec<MetadataRecord> {
    let mut records = vec![MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
        in_controlled_shutdown: true,
        ..registration_change(broker)
    })];
    let cause = Cause {
        removed: Some(broker.id),
        ..Cause::default()
    };
    records.extend(update_partitions(image, config, cause, |p| p.isr.contains(&broker.id)));
    records
}

/// Moves the leadership of partitions whose log directories failed (KIP-858).
fn handle_offline_directories(
    image: &MetadataImage,
    config: &BrokerConfig,
    broker: &BrokerImage,
    offline: &[Uuid],
) -> Vec<MetadataRecord> {
    let is_offline = |dir: &Uuid| offline.contains(dir);
    if !broker.log_dirs.iter().any(is_offline) {
        return Vec::new();
    }
    let is_lost = |p: &PartitionImage| {
        let at = p.replicas.iter().position(|id| *id == broker.id);
        at.and_then(|at| p.directories.get(at)).is_some_and(is_offline)
    };
    let cause = Cause {
        removed: Some(broker.id),
        ..Cause::default()
    };
    let mut records = update_partitions(image, config, cause, is_lost);
    records.push(MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
        log_dirs: broker.log_dirs.iter().copied().filter(|dir| !is_offline(dir)).collect(),
        ..registration_change(broker)
    }));
    records
}

/// Finds new leaders and ISRs for the partitions that `is_affected` selects (Kafka: `generateLeaderAndIsrUpdates`).
fn update_partitions(
    image: &MetadataImage,
    config: &BrokerConfig,
    cause: Cause,
    is_affected: impl Fn(&PartitionImage) -> bool,
) -> Vec<MetadataRecord> {
    let is_removed = |id: i32| Some(id) == cause.removed || Some(id) == cause.unclean;
    let update = |topic: &TopicImage, index: i32, p: &PartitionImage| {
        let is_added = |id: i32| Some(id) == cause.added && image.brokers.get(&id).is_some_and(|b| has_directory(b, p));
        let is_acceptable = |id: i32| !is_removed(id) && (is_added(id) || can_lead(image, p, id));
        let mut change = ChangeBuilder::new((topic, index), p, Rules::of(image, config, topic), &is_acceptable);
        change.isr.retain(|id| !is_removed(*id));
        change.unclean_shutdown = cause.unclean;
        change.build(image).map(MetadataRecord::PartitionChange)
    };
    let mut records = Vec::new();
    for topic in image.topics.values() {
        for (index, partition) in (0..).zip(&topic.partitions) {
            if is_affected(partition) {
                records.extend(update(topic, index, partition));
            }
        }
    }
    records
}
