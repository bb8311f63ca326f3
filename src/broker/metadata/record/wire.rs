//! Encodes and decodes [`MetadataRecord`] through Kafka's own records.

use kt_formats::internal_topic::metadata::{open_value, write_value};
use kt_formats::internal_topic::record::metadata as wire;
use kt_formats::internal_topic::record::metadata::client_quota_record::EntityData;
use kt_formats::internal_topic::record::metadata::record_type as id;
use kt_formats::wire::messages::{BrokerId, TopicName};
use kt_formats::wire::protocol::Encodable;

use super::structs::{optional, owned, text};
use super::{MetadataRecord, MetadataRecordError};

impl MetadataRecord {
    /// Encodes the record in the newest version that Kafka writes.
    ///
    /// # Errors
    /// Fails if a value does not fit its field.
    pub fn encode(&self) -> Result<Vec<u8>, MetadataRecordError> {
        let write = |record_type, version, record: &dyn Encodable| {
            write_value(record_type, version, record).map_err(|e| MetadataRecordError(e.to_string()))
        };
        match self {
            Self::RegisterBroker(broker) => write(id::REGISTER_BROKER, 4, &broker.to_wire()),
            Self::UnregisterBroker {
                broker_id,
                broker_epoch,
            } => {
                let record = wire::UnregisterBrokerRecord {
                    broker_id: BrokerId(*broker_id),
                    broker_epoch: *broker_epoch,
                };
                write(id::UNREGISTER_BROKER, 0, &record)
            }
            Self::Topic { name, topic_id } => {
                let record = wire::TopicRecord {
                    name: TopicName(text(name)),
                    topic_id: *topic_id,
                };
                write(id::TOPIC, 0, &record)
            }
            Self::Partition(partition) => write(id::PARTITION, 2, &partition.to_wire()),
            Self::PartitionChange(change) => write(id::PARTITION_CHANGE, 2, &change.to_wire()),
            Self::RemoveTopic { topic_id } => {
                write(id::REMOVE_TOPIC, 0, &wire::RemoveTopicRecord { topic_id: *topic_id })
            }
            Self::Config {
                resource_type,
                resource_name,
                name,
                value,
            } => {
                let record = wire::ConfigRecord {
                    resource_type: *resource_type,
                    resource_name: text(resource_name),
                    name: text(name),
                    value: optional(value.as_ref()),
                };
                write(id::CONFIG, 0, &record)
            }
            Self::FeatureLevel { name, level } => {
                let record = wire::FeatureLevelRecord {
                    name: text(name),
                    feature_level: *level,
                };
                write(id::FEATURE_LEVEL, 0, &record)
            }
            Self::ClientQuota { entity, key, value } => {
                let part = |(kind, name): &(String, Option<String>)| EntityData {
                    entity_type: text(kind),
                    entity_name: optional(name.as_ref()),
                };
                let record = wire::ClientQuotaRecord {
                    entity: entity.iter().map(part).collect(),
                    key: text(key),
                    value: value.unwrap_or(0.0),
                    remove: value.is_none(),
                };
                write(id::CLIENT_QUOTA, 0, &record)
            }
            Self::ProducerIds {
                broker_id,
                broker_epoch,
                next_producer_id,
            } => {
                let record = wire::ProducerIdsRecord {
                    broker_id: BrokerId(*broker_id),
                    broker_epoch: *broker_epoch,
                    next_producer_id: *next_producer_id,
                };
                write(id::PRODUCER_IDS, 0, &record)
            }
            Self::BrokerRegistrationChange(change) => {
                write(id::BROKER_REGISTRATION_CHANGE, change.version(), &change.to_wire())
            }
            Self::UserScramCredential(credential) => write(id::USER_SCRAM_CREDENTIAL, 0, &credential.to_wire()),
            Self::RemoveUserScramCredential { name, mechanism } => {
                let record = wire::RemoveUserScramCredentialRecord {
                    name: text(name),
                    mechanism: *mechanism,
                };
                write(id::REMOVE_USER_SCRAM_CREDENTIAL, 0, &record)
            }
            Self::AccessControlEntry { id: acl_id, acl } => {
                let record = wire::AccessControlEntryRecord {
                    id: *acl_id,
                    resource_type: acl.resource_type,
                    resource_name: text(&acl.resource_name),
                    pattern_type: acl.pattern_type,
                    principal: text(&acl.principal),
                    host: text(&acl.host),
                    operation: acl.operation,
                    permission_type: acl.permission,
                };
                write(id::ACCESS_CONTROL_ENTRY, 0, &record)
            }
            Self::RemoveAccessControlEntry { id: acl_id } => {
                let record = wire::RemoveAccessControlEntryRecord { id: *acl_id };
                write(id::REMOVE_ACCESS_CONTROL_ENTRY, 0, &record)
            }
            Self::DelegationToken(token) => write(id::DELEGATION_TOKEN, 0, &token.to_wire()),
            Self::RemoveDelegationToken { token_id } => {
                let record = wire::RemoveDelegationTokenRecord {
                    token_id: text(token_id),
                };
                write(id::REMOVE_DELEGATION_TOKEN, 0, &record)
            }
            Self::UnregisterController { controller_id } => {
                let record = wire::UnregisterControllerRecord::default().with_controller_id(*controller_id);
                write(id::UNREGISTER_CONTROLLER, 0, &record)
            }
            Self::RegisterController(controller) => write(id::REGISTER_CONTROLLER, 0, &controller.to_wire()),
            Self::BeginTransaction { name } => {
                let record = wire::BeginTransactionRecord { name: Some(text(name)) };
                write(id::BEGIN_TRANSACTION, 0, &record)
            }
            Self::EndTransaction => write(id::END_TRANSACTION, 0, &wire::EndTransactionRecord {}),
            Self::AbortTransaction => write(id::ABORT_TRANSACTION, 0, &wire::AbortTransactionRecord::default()),
            Self::NoOp => write(id::NO_OP, 0, &wire::NoOpRecord {}),
            Self::Other(bytes) => Ok(bytes.clone()),
        }
    }

    /// Decodes a record.
    ///
    /// # Errors
    /// Fails if the bytes are not a metadata record of Kafka.
    pub fn decode(bytes: &[u8]) -> Result<Self, MetadataRecordError> {
        Self::read(bytes).map_err(|e| MetadataRecordError(e.to_string()))
    }

    fn read(bytes: &[u8]) -> Result<Self, kt_formats::internal_topic::KeyedError> {
        let record = open_value(bytes)?;
        Ok(match record.record_type {
            id::REGISTER_BROKER => Self::RegisterBroker(record.decode::<wire::RegisterBrokerRecord>()?.into()),
            id::UNREGISTER_BROKER => {
                let record: wire::UnregisterBrokerRecord = record.decode()?;
                Self::UnregisterBroker {
                    broker_id: record.broker_id.0,
                    broker_epoch: record.broker_epoch,
                }
            }
            id::TOPIC => {
                let record: wire::TopicRecord = record.decode()?;
                Self::Topic {
                    name: record.name.to_string(),
                    topic_id: record.topic_id,
                }
            }
            id::PARTITION => Self::Partition(record.decode::<wire::PartitionRecord>()?.into()),
            id::PARTITION_CHANGE => Self::PartitionChange(record.decode::<wire::PartitionChangeRecord>()?.into()),
            id::REMOVE_TOPIC => Self::RemoveTopic {
                topic_id: record.decode::<wire::RemoveTopicRecord>()?.topic_id,
            },
            id::CONFIG => {
                let record: wire::ConfigRecord = record.decode()?;
                Self::Config {
                    resource_type: record.resource_type,
                    resource_name: record.resource_name.to_string(),
                    name: record.name.to_string(),
                    value: owned(record.value),
                }
            }
            id::FEATURE_LEVEL => {
                let record: wire::FeatureLevelRecord = record.decode()?;
                Self::FeatureLevel {
                    name: record.name.to_string(),
                    level: record.feature_level,
                }
            }
            id::CLIENT_QUOTA => {
                let record: wire::ClientQuotaRecord = record.decode()?;
                let part = |part: EntityData| (part.entity_type.to_string(), owned(part.entity_name));
                Self::ClientQuota {
                    entity: record.entity.into_iter().map(part).collect(),
                    key: record.key.to_string(),
                    value: (!record.remove).then_some(record.value),
                }
            }
            id::PRODUCER_IDS => {
                let record: wire::ProducerIdsRecord = record.decode()?;
                Self::ProducerIds {
                    broker_id: record.broker_id.0,
                    broker_epoch: record.broker_epoch,
                    next_producer_id: record.next_producer_id,
                }
            }
            id::BROKER_REGISTRATION_CHANGE => {
                Self::BrokerRegistrationChange(record.decode::<wire::BrokerRegistrationChangeRecord>()?.into())
            }
            id::USER_SCRAM_CREDENTIAL => {
                Self::UserScramCredential(record.decode::<wire::UserScramCredentialRecord>()?.into())
            }
            id::REMOVE_USER_SCRAM_CREDENTIAL => {
                let record: wire::RemoveUserScramCredentialRecord = record.decode()?;
                Self::RemoveUserScramCredential {
                    name: record.name.to_string(),
                    mechanism: record.mechanism,
                }
            }
            id::ACCESS_CONTROL_ENTRY => {
                let record: wire::AccessControlEntryRecord = record.decode()?;
                Self::AccessControlEntry {
                    id: record.id,
                    acl: record.into(),
                }
            }
            id::REMOVE_ACCESS_CONTROL_ENTRY => Self::RemoveAccessControlEntry {
                id: record.decode::<wire::RemoveAccessControlEntryRecord>()?.id,
            },
            id::DELEGATION_TOKEN => Self::DelegationToken(record.decode::<wire::DelegationTokenRecord>()?.into()),
            id::REMOVE_DELEGATION_TOKEN => Self::RemoveDelegationToken {
                token_id: record
                    .decode::<wire::RemoveDelegationTokenRecord>()?
                    .token_id
                    .to_string(),
            },
            id::UNREGISTER_CONTROLLER => Self::UnregisterController {
                controller_id: record.decode::<wire::UnregisterControllerRecord>()?.controller_id,
            },
            id::REGISTER_CONTROLLER => {
                Self::RegisterController(record.decode::<wire::RegisterControllerRecord>()?.into())
            }
            id::BEGIN_TRANSACTION => Self::BeginTransaction {
                name: owned(record.decode::<wire::BeginTransactionRecord>()?.name).unwrap_or_default(),
            },
            id::END_TRANSACTION => record
                .decode::<wire::EndTransactionRecord>()
                .map(|_| Self::EndTransaction)?,
            id::ABORT_TRANSACTION => record
                .decode::<wire::AbortTransactionRecord>()
                .map(|_| Self::AbortTransaction)?,
            id::NO_OP => record.decode::<wire::NoOpRecord>().map(|_| Self::NoOp)?,
            _ => Self::Other(bytes.to_vec()),
        })
    }
}
