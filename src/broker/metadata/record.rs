//! Typed versions of the `__cluster_metadata` records that this broker reads and writes (KIP-631).
//!
//! - `structs`: converts the larger records from and to Kafka's
//! - `wire`: encodes and decodes all of them
//!
//! Kinds that only other controllers write become [`MetadataRecord::Other`]. They change nothing here and are copied to
//! the next snapshot.

mod structs;
mod wire;

use uuid::Uuid;

use crate::acl::Acl;
use kt_formats::wire::sasl::{ScramCredential, ScramMechanism};

/// A change to the cluster's metadata.
#[derive(Debug, Clone, PartialEq)]
pub enum MetadataRecord {
    Topic {
        name: String,
        topic_id: Uuid,
    },
    RemoveTopic {
        topic_id: Uuid,
    },
    Partition(PartitionRecord),
    PartitionChange(PartitionChange),
    /// A value of `None` removes the key.
    Config {
        resource_type: i8,
        resource_name: String,
        name: String,
        value: Option<String>,
    },
    RegisterBroker(RegisterBroker),
    UnregisterBroker {
        broker_id: i32,
        broker_epoch: i64,
    },
    RegisterController(RegisterController),
    UnregisterController {
        controller_id: i32,
    },
    BrokerRegistrationChange(BrokerRegistrationChange),
    FeatureLevel {
        name: String,
        level: i16,
    },
    ProducerIds {
        broker_id: i32,
        broker_epoch: i64,
        next_producer_id: i64,
    },
    /// A quota of an entity. A value of `None` removes it. A name of `None` is the default entity of its type.
    ClientQuota {
        entity: Vec<(String, Option<String>)>,
        key: String,
        value: Option<f64>,
    },
    UserScramCredential(ScramCredentialRecord),
    RemoveUserScramCredential {
        name: String,
        mechanism: i8,
    },
    AccessControlEntry {
        id: Uuid,
        acl: Acl,
    },
    RemoveAccessControlEntry {
        id: Uuid,
    },
    DelegationToken(DelegationTokenRecord),
    RemoveDelegationToken {
        token_id: String,
    },
    BeginTransaction {
        name: String,
    },
    EndTransaction,
    AbortTransaction,
    NoOp,
    /// The bytes of any other kind of record, kept for the next snapshot.
    Other(Vec<u8>),
}

/// `fenced` is -1 for unfenced, 1 for fenced and 0 for no change. Empty `log_dirs` mean no change either, as do
/// `cordoned_log_dirs` of `None`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct BrokerRegistrationChange {
    pub broker_id: i32,
    pub broker_epoch: i64,
    pub fenced: i8,
    /// Whether the broker begins a controlled shutdown.
    pub in_controlled_shutdown: bool,
    pub log_dirs: Vec<Uuid>,
    pub cordoned_log_dirs: Option<Vec<Uuid>>,
}

/// A controller, whether it votes or not.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterController {
    pub controller_id: i32,
    pub incarnation_id: Uuid,
    pub end_points: Vec<EndPoint>,
    /// Name, lowest and highest supported version.
    pub features: Vec<(String, i16, i16)>,
}

#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionRecord {
    pub partition_id: i32,
    pub topic_id: Uuid,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    pub removing_replicas: Vec<i32>,
    pub adding_replicas: Vec<i32>,
    pub leader: i32,
    /// 1 after an unclean election, until the leader has recovered.
    pub leader_recovery_state: i8,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub directories: Vec<Uuid>,
    /// Replicas that may lead although they are not in sync (KIP-966).
    pub eligible_leader_replicas: Vec<i32>,
    pub last_known_elr: Vec<i32>,
}

/// The changed fields of a partition. `None` means no change.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct PartitionChange {
    pub partition_id: i32,
    pub topic_id: Uuid,
    pub isr: Option<Vec<i32>>,
    /// -1 if there is no leader.
    pub leader: Option<i32>,
    pub leader_recovery_state: Option<i8>,
    pub replicas: Option<Vec<i32>>,
    pub removing_replicas: Option<Vec<i32>>,
    pub adding_replicas: Option<Vec<i32>>,
    pub directories: Option<Vec<Uuid>>,
    pub eligible_leader_replicas: Option<Vec<i32>>,
    pub last_known_elr: Option<Vec<i32>>,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct RegisterBroker {
    pub broker_id: i32,
    pub incarnation_id: Uuid,
    pub broker_epoch: i64,
    pub end_points: Vec<EndPoint>,
    /// Name, lowest and highest supported version.
    pub features: Vec<(String, i16, i16)>,
    pub rack: Option<String>,
    pub fenced: bool,
    pub in_controlled_shutdown: bool,
    pub log_dirs: Vec<Uuid>,
    /// Those of `log_dirs` that get no new partitions.
    pub cordoned_log_dirs: Vec<Uuid>,
}

/// A listener of a registered broker. `security_protocol` is Kafka's id of the protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndPoint {
    pub name: String,
    pub host: String,
    pub port: u16,
    pub security_protocol: i16,
}

/// A delegation token. Times are in milliseconds since 1970.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DelegationTokenRecord {
    /// Principals, `TYPE:NAME`.
    pub owner: String,
    pub requester: String,
    pub renewers: Vec<String>,
    pub issue_timestamp: i64,
    /// The token cannot be renewed past this time.
    pub max_timestamp: i64,
    pub expiration_timestamp: i64,
    pub token_id: String,
}

#[derive(Debug, Clone, PartialEq)]
pub struct ScramCredentialRecord {
    pub name: String,
    /// 1 is SCRAM-SHA-256, 2 is SCRAM-SHA-512.
    pub mechanism: i8,
    pub salt: Vec<u8>,
    pub stored_key: Vec<u8>,
    pub server_key: Vec<u8>,
    pub iterations: i32,
}

impl ScramCredentialRecord {
    pub fn new(user: impl Into<String>, mechanism: ScramMechanism, credential: ScramCredential) -> Self {
        Self {
            name: user.into(),
            mechanism: mechanism.code(),
            salt: credential.salt,
            stored_key: credential.stored_key,
            server_key: credential.server_key,
            iterations: i32::try_from(credential.iterations).unwrap_or(i32::MAX),
        }
    }
}

/// A malformed record in the metadata log.
#[derive(Debug, thiserror::Error)]
#[error("malformed metadata record: {0}")]
pub struct MetadataRecordError(String);

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use kt_formats::record::Batches;

    use super::*;

    #[test]
    fn records_survive_a_round_trip() {
        let topic_id = Uuid::from_u128(7);
        let partition = PartitionRecord {
            partition_id: 3,
            topic_id,
            replicas: vec![1, 2],
            isr: vec![1],
            removing_replicas: vec![],
            adding_replicas: vec![2],
            leader: 1,
            leader_recovery_state: 1,
            leader_epoch: 4,
            partition_epoch: 5,
            directories: vec![Uuid::from_u128(8), Uuid::from_u128(9)],
            eligible_leader_replicas: vec![2],
            last_known_elr: vec![],
        };
        let broker = RegisterBroker {
            broker_id: 1,
            incarnation_id: Uuid::from_u128(5),
            broker_epoch: 11,
            end_points: vec![EndPoint {
                name: "A".into(),
                host: "h".into(),
                port: 65535,
                security_protocol: 3,
            }],
            features: vec![("metadata.version".into(), 7, 30)],
            rack: Some("r".into()),
            fenced: false,
            in_controlled_shutdown: true,
            log_dirs: vec![Uuid::from_u128(8)],
            cordoned_log_dirs: vec![Uuid::from_u128(8)],
        };
        let quota = |value| MetadataRecord::ClientQuota {
            entity: vec![("user".into(), None), ("client-id".into(), Some("c".into()))],
            key: "producer_byte_rate".into(),
            value,
        };
        let change = PartitionChange {
            topic_id,
            isr: Some(vec![]),
            leader: Some(-1),
            eligible_leader_replicas: Some(vec![1]),
            last_known_elr: Some(vec![]),
            ..Default::default()
        };
        for record in [
            MetadataRecord::Topic {
                name: "t".into(),
                topic_id,
            },
            MetadataRecord::RemoveTopic { topic_id },
            MetadataRecord::Partition(partition),
            MetadataRecord::PartitionChange(change),
            MetadataRecord::PartitionChange(PartitionChange::default()),
            MetadataRecord::RegisterController(RegisterController {
                controller_id: 3,
                incarnation_id: Uuid::from_u128(6),
                end_points: broker.end_points.clone(),
                features: broker.features.clone(),
            }),
            MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
                broker_id: 1,
                broker_epoch: 11,
                in_controlled_shutdown: true,
                ..BrokerRegistrationChange::default()
            }),
            MetadataRecord::RegisterBroker(broker),
            MetadataRecord::UnregisterController { controller_id: 3 },
            MetadataRecord::UnregisterBroker {
                broker_id: 7,
                broker_epoch: 1 << 40,
            },
            quota(Some(20.5)),
            quota(None),
            MetadataRecord::Config {
                resource_type: 2,
                resource_name: "t".into(),
                name: "k".into(),
                value: None,
            },
            MetadataRecord::AccessControlEntry {
                id: Uuid::from_u128(3),
                acl: Acl {
                    resource_type: 2,
                    resource_name: "t".into(),
                    pattern_type: 4,
                    principal: "User:a".into(),
                    host: "*".into(),
                    operation: 3,
                    permission: 2,
                },
            },
            MetadataRecord::RemoveAccessControlEntry { id: Uuid::from_u128(3) },
            MetadataRecord::DelegationToken(DelegationTokenRecord {
                owner: "User:a".into(),
                requester: "User:b".into(),
                renewers: vec!["User:c".into()],
                issue_timestamp: 1,
                max_timestamp: 3,
                expiration_timestamp: 2,
                token_id: "id".into(),
            }),
            MetadataRecord::RemoveDelegationToken { token_id: "id".into() },
            MetadataRecord::EndTransaction,
        ] {
            assert_eq!(MetadataRecord::decode(&record.encode().unwrap()).unwrap(), record);
        }
    }

    /// Apache Kafka wrote this log.
    #[test]
    fn records_are_encoded_as_in_kafka() {
        let log = include_bytes!("../../../tests/golden/segments/__cluster_metadata-0/00000000000000000000.log");
        let mut kinds = HashSet::new();
        for batch in Batches::new(log).map(Result::unwrap).filter(|b| !b.header.is_control()) {
            let mut records = batch.records().unwrap();
            while let Some(record) = records.next() {
                let value = record.unwrap().value.unwrap();
                let decoded = MetadataRecord::decode(value).unwrap();
                let encoded = decoded.encode().unwrap();
                // Kafka also writes newer versions, with fields that this broker does not have.
                if encoded[..3] == value[..3] {
                    assert_eq!(encoded, value, "{decoded:?}");
                    kinds.insert(std::mem::discriminant(&decoded));
                }
            }
        }
        assert!(kinds.len() > 5, "{kinds:?}");
    }

    #[test]
    fn malformed_bytes_are_an_error() {
        assert!(MetadataRecord::decode(b"").is_err());
        assert!(MetadataRecord::decode(&[1, 2, 0, 0xff]).is_err());
        assert!(MetadataRecord::decode(&[1, 0xff, 0xff, 3, 0]).is_err());
    }
}
