//! The records of a consumer group (KIP-848): six types, all flexible at version 0.

use bytes::Bytes;
use kt_formats::internal_topic::KeyedError;
use kt_formats::internal_topic::keyed::{read_value, split_version, write_value};
use kt_formats::internal_topic::record::group as wire;
use kt_formats::internal_topic::record::group::consumer_group_member_metadata_value as member;
use kt_formats::internal_topic::record::group::record_type::{
    CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT as CURRENT_MEMBER_ASSIGNMENT,
    CONSUMER_GROUP_MEMBER_METADATA as MEMBER_METADATA, CONSUMER_GROUP_METADATA as GROUP_METADATA,
    CONSUMER_GROUP_PARTITION_METADATA as PARTITION_METADATA, CONSUMER_GROUP_REGULAR_EXPRESSION as REGULAR_EXPRESSION,
    CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER as TARGET_ASSIGNMENT_MEMBER,
    CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA as TARGET_ASSIGNMENT_METADATA,
};
use kt_formats::wire::protocol::{MessageError, StrBytes};
use uuid::Uuid;

use super::Assignment;
use crate::group::classic::Protocol;
use crate::group::records::{Encoded, copied, group_id_of, key_of, owned, second_key_part};

/// Partitions by topic id, as in records and heartbeats.
pub type TopicIdPartitions = Vec<(Uuid, Vec<i32>)>;

pub(in crate::group) fn to_record(assignment: &Assignment) -> TopicIdPartitions {
    let topics = assignment.iter();
    topics
        .map(|(id, partitions)| (*id, partitions.iter().copied().collect()))
        .collect()
}

pub(in crate::group) fn by_topic(topics: TopicIdPartitions) -> Assignment {
    let topics = topics.into_iter();
    topics
        .map(|(id, partitions)| (id, partitions.into_iter().collect()))
        .collect()
}

/// A record without its group id. A `None` value is a tombstone.
#[derive(Debug, Clone, PartialEq)]
pub enum ConsumerRecord {
    /// The group's epoch and the hash of its subscribed topics.
    GroupMetadata(Option<GroupEpoch>),
    /// Kafka 4.0 wrote the partitions of the subscribed topics. Later versions only delete this record.
    PartitionMetadataTombstone,
    Member {
        member_id: String,
        value: Option<MemberMetadata>,
    },
    TargetAssignmentMetadata(Option<TargetAssignmentEpoch>),
    TargetAssignmentMember {
        member_id: String,
        value: Option<TopicIdPartitions>,
    },
    CurrentAssignment {
        member_id: String,
        value: Option<CurrentAssignment>,
    },
    RegularExpression {
        regex: String,
        value: Option<ResolvedRegex>,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GroupEpoch {
    pub epoch: i32,
    /// Changes when a subscribed topic is created, deleted or expanded (KIP-1101). 0 without topics.
    pub metadata_hash: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TargetAssignmentEpoch {
    pub assignment_epoch: i32,
    pub timestamp_ms: i64,
}

impl TargetAssignmentEpoch {
    /// It has no time, because nothing was assigned.
    pub(crate) fn of_empty_group(assignment_epoch: i32) -> Self {
        Self {
            assignment_epoch,
            timestamp_ms: 0,
        }
    }
}

/// The metadata of a member, as sent in its heartbeats.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MemberMetadata {
    pub instance_id: Option<String>,
    pub rack_id: Option<String>,
    pub client_id: String,
    pub client_host: String,
    pub subscribed_topic_names: Vec<String>,
    pub subscribed_topic_regex: Option<String>,
    pub rebalance_timeout_ms: i32,
    pub server_assignor: Option<String>,
    /// Set if the member uses the classic protocol.
    pub classic: Option<ClassicMetadata>,
}

/// What a member using the classic protocol sent in its JoinGroup (Kafka: `ClassicMemberMetadata`).
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ClassicMetadata {
    pub session_timeout_ms: i32,
    /// In order of preference.
    pub protocols: Vec<Protocol>,
}

/// A member's progress from its last assignment to its target.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CurrentAssignment {
    pub member_epoch: i32,
    pub previous_member_epoch: i32,
    /// Kafka's `MemberState` as a number.
    pub state: i8,
    pub assigned: Vec<EpochPartitions>,
    pub pending_revocation: Vec<EpochPartitions>,
}

/// Partitions of one topic, each with the member epoch at which it was assigned.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EpochPartitions {
    pub topic_id: Uuid,
    pub partitions: Vec<i32>,
    /// One per partition, or empty in records written before Kafka 4.3.
    pub assignment_epochs: Vec<i32>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResolvedRegex {
    pub topics: Vec<String>,
    /// The offset of the metadata image it was resolved with.
    pub version: i64,
    pub timestamp_ms: i64,
}

impl ConsumerRecord {
    /// # Errors
    /// A string that is too long for its field.
    pub fn encode(&self, group_id: &str) -> Result<Encoded, MessageError> {
        let (key_type, second, value) = match self {
            Self::GroupMetadata(value) => (GROUP_METADATA, None, value.map(encode_group_epoch)),
            Self::PartitionMetadataTombstone => (PARTITION_METADATA, None, None),
            Self::Member { member_id, value } => {
                let value = value.as_ref().map(|member| write_value(0, &member.to_wire()));
                (MEMBER_METADATA, Some(member_id), value)
            }
            Self::TargetAssignmentMetadata(value) => (TARGET_ASSIGNMENT_METADATA, None, value.map(encode_target_epoch)),
            Self::TargetAssignmentMember { member_id, value } => {
                let value = value.as_ref().map(encode_target);
                (TARGET_ASSIGNMENT_MEMBER, Some(member_id), value)
            }
            Self::CurrentAssignment { member_id, value } => {
                let value = value.as_ref().map(|current| write_value(0, &current.to_wire()));
                (CURRENT_MEMBER_ASSIGNMENT, Some(member_id), value)
            }
            Self::RegularExpression { regex, value } => {
                let value = value.as_ref().map(|resolved| write_value(0, &resolved.to_wire()));
                (REGULAR_EXPRESSION, Some(regex), value)
            }
        };
        let key = key_of(key_type, group_id, second.map(String::as_str))?;
        Ok((key, value.transpose()?))
    }

    /// Decodes a record and its group id. Returns `None` if the type does not belong to this protocol, or if the record
    /// is obsolete.
    pub fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<(String, Self)>, KeyedError> {
        let (key_type, _) = split_version(key)?;
        let record = match key_type {
            GROUP_METADATA => Self::GroupMetadata(value.map(decode_group_epoch).transpose()?),
            PARTITION_METADATA if value.is_some() => return Ok(None),
            PARTITION_METADATA => Self::PartitionMetadataTombstone,
            MEMBER_METADATA => Self::Member {
                member_id: second_key_part(key)?,
                value: value.map(read_value).transpose()?.map(MemberMetadata::from_wire),
            },
            TARGET_ASSIGNMENT_METADATA => Self::TargetAssignmentMetadata(value.map(decode_target_epoch).transpose()?),
            TARGET_ASSIGNMENT_MEMBER => Self::TargetAssignmentMember {
                member_id: second_key_part(key)?,
                value: value.map(decode_target).transpose()?,
            },
            CURRENT_MEMBER_ASSIGNMENT => Self::CurrentAssignment {
                member_id: second_key_part(key)?,
                value: value.map(read_value).transpose()?.map(CurrentAssignment::from_wire),
            },
            REGULAR_EXPRESSION => Self::RegularExpression {
                regex: second_key_part(key)?,
                value: value.map(read_value).transpose()?.map(ResolvedRegex::from_wire),
            },
            _ => return Ok(None),
        };
        Ok(Some((group_id_of(key)?, record)))
    }
}

fn encode_group_epoch(group: GroupEpoch) -> Result<Bytes, MessageError> {
    let value = wire::ConsumerGroupMetadataValue {
        epoch: group.epoch,
        metadata_hash: group.metadata_hash,
    };
    write_value(0, &value)
}

fn decode_group_epoch(bytes: &[u8]) -> Result<GroupEpoch, KeyedError> {
    read_value(bytes).map(|value: wire::ConsumerGroupMetadataValue| GroupEpoch {
        epoch: value.epoch,
        metadata_hash: value.metadata_hash,
    })
}

/// Share groups and streams groups store the epoch in the same way.
pub(in crate::group) fn encode_target_epoch(target: TargetAssignmentEpoch) -> Result<Bytes, MessageError> {
    let value = wire::ConsumerGroupTargetAssignmentMetadataValue {
        assignment_epoch: target.assignment_epoch,
        assignment_timestamp: target.timestamp_ms,
    };
    write_value(0, &value)
}

pub(in crate::group) fn decode_target_epoch(bytes: &[u8]) -> Result<TargetAssignmentEpoch, KeyedError> {
    read_value(bytes).map(
        |value: wire::ConsumerGroupTargetAssignmentMetadataValue| TargetAssignmentEpoch {
            assignment_epoch: value.assignment_epoch,
            timestamp_ms: value.assignment_timestamp,
        },
    )
}

/// Share groups store the target in the same way.
pub(in crate::group) fn encode_target(topics: &TopicIdPartitions) -> Result<Bytes, MessageError> {
    use wire::consumer_group_target_assignment_member_value::TopicPartition;
    let topic = |(topic_id, partitions): &(Uuid, Vec<i32>)| TopicPartition {
        topic_id: *topic_id,
        partitions: partitions.clone(),
    };
    let value = wire::ConsumerGroupTargetAssignmentMemberValue {
        topic_partitions: topics.iter().map(topic).collect(),
    };
    write_value(0, &value)
}

pub(in crate::group) fn decode_target(bytes: &[u8]) -> Result<TopicIdPartitions, KeyedError> {
    let value: wire::ConsumerGroupTargetAssignmentMemberValue = read_value(bytes)?;
    let topics = value.topic_partitions.into_iter();
    Ok(topics.map(|topic| (topic.topic_id, topic.partitions)).collect())
}

impl MemberMetadata {
    fn to_wire(&self) -> wire::ConsumerGroupMemberMetadataValue {
        let protocol = |protocol: &Protocol| member::ClassicProtocol {
            name: StrBytes::copy_from(&protocol.name),
            metadata: protocol.metadata.clone(),
        };
        let classic = |classic: &ClassicMetadata| member::ClassicMemberMetadata {
            session_timeout_ms: classic.session_timeout_ms,
            supported_protocols: classic.protocols.iter().map(protocol).collect(),
        };
        let topics = self.subscribed_topic_names.iter();
        wire::ConsumerGroupMemberMetadataValue {
            instance_id: copied(self.instance_id.as_ref()),
            rack_id: copied(self.rack_id.as_ref()),
            client_id: StrBytes::copy_from(&self.client_id),
            client_host: StrBytes::copy_from(&self.client_host),
            subscribed_topic_names: topics.map(|topic| StrBytes::copy_from(topic)).collect(),
            subscribed_topic_regex: copied(self.subscribed_topic_regex.as_ref()),
            rebalance_timeout_ms: self.rebalance_timeout_ms,
            server_assignor: copied(self.server_assignor.as_ref()),
            classic_member_metadata: self.classic.as_ref().map(classic),
        }
    }

    fn from_wire(value: wire::ConsumerGroupMemberMetadataValue) -> Self {
        let protocol = |protocol: member::ClassicProtocol| Protocol {
            name: protocol.name.to_string(),
            metadata: protocol.metadata,
        };
        let classic = |classic: member::ClassicMemberMetadata| ClassicMetadata {
            session_timeout_ms: classic.session_timeout_ms,
            protocols: classic.supported_protocols.into_iter().map(protocol).collect(),
        };
        let topics = value.subscribed_topic_names.iter();
        Self {
            instance_id: owned(value.instance_id),
            rack_id: owned(value.rack_id),
            client_id: value.client_id.to_string(),
            client_host: value.client_host.to_string(),
            subscribed_topic_names: topics.map(ToString::to_string).collect(),
            subscribed_topic_regex: owned(value.subscribed_topic_regex),
            rebalance_timeout_ms: value.rebalance_timeout_ms,
            server_assignor: owned(value.server_assignor),
            classic: value.classic_member_metadata.map(classic),
        }
    }
}

impl CurrentAssignment {
    fn to_wire(&self) -> wire::ConsumerGroupCurrentMemberAssignmentValue {
        let topics = |topics: &[EpochPartitions]| topics.iter().map(EpochPartitions::to_wire).collect();
        wire::ConsumerGroupCurrentMemberAssignmentValue {
            member_epoch: self.member_epoch,
            previous_member_epoch: self.previous_member_epoch,
            state: self.state,
            assigned_partitions: topics(&self.assigned),
            partitions_pending_revocation: topics(&self.pending_revocation),
        }
    }

    fn from_wire(value: wire::ConsumerGroupCurrentMemberAssignmentValue) -> Self {
        let topics = |topics: Vec<_>| topics.into_iter().map(EpochPartitions::from_wire).collect();
        Self {
            member_epoch: value.member_epoch,
            previous_member_epoch: value.previous_member_epoch,
            state: value.state,
            assigned: topics(value.assigned_partitions),
            pending_revocation: topics(value.partitions_pending_revocation),
        }
    }
}

impl EpochPartitions {
    fn to_wire(&self) -> wire::consumer_group_current_member_assignment_value::TopicPartitions {
        wire::consumer_group_current_member_assignment_value::TopicPartitions {
            topic_id: self.topic_id,
            partitions: self.partitions.clone(),
            assignment_epochs: Some(self.assignment_epochs.clone()),
        }
    }

    fn from_wire(topic: wire::consumer_group_current_member_assignment_value::TopicPartitions) -> Self {
        Self {
            topic_id: topic.topic_id,
            partitions: topic.partitions,
            assignment_epochs: topic.assignment_epochs.unwrap_or_default(),
        }
    }
}

impl ResolvedRegex {
    fn to_wire(&self) -> wire::ConsumerGroupRegularExpressionValue {
        wire::ConsumerGroupRegularExpressionValue {
            topics: self.topics.iter().map(|topic| StrBytes::copy_from(topic)).collect(),
            version: self.version,
            timestamp: self.timestamp_ms,
        }
    }

    fn from_wire(value: wire::ConsumerGroupRegularExpressionValue) -> Self {
        Self {
            topics: value.topics.iter().map(ToString::to_string).collect(),
            version: value.version,
            timestamp_ms: value.timestamp,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::group::records::Record;

    /// A key and a value as written by Kafka 4.3.1.
    type Written = (&'static [u8], Option<&'static [u8]>);

    /// Each record decodes, and encodes to the same bytes.
    #[test]
    fn records_are_encoded_as_in_kafka() {
        let written: [Written; 9] = [
            (
                b"\x00\x05\x00\x06ver-g3\x00\x16WUmTVoDZThy3sucR3ndwWQ",
                Some(b"\x00\x00\x03i1\x00\x13consumer-ver-g3-i1\x0b/127.0.0.1\x02\x04ver\x01\x00\x04\x93\xe0\x08uniform\x01\x00\x01\x00"),
            ),
            (b"\x00\x03\x00\x06ver-g3", Some(b"\x00\x00\x00\x00\x00\x02\x01\x00\x08\xee,G\x02L\"O\x15")),
            (b"\x00\x03\x00\x06ver-g3", Some(b"\x00\x00\x00\x00\x00\x03\x00")),
            (
                b"\x00\x07\x00\x06ver-g3\x00\x16WUmTVoDZThy3sucR3ndwWQ",
                Some(b"\x00\x00\x02p\x0eNn\xf5\x1fNZ\xaa1\xd4\xe2\xfb\xfa\x8e+\x02\x00\x00\x00\x00\x00\x00"),
            ),
            (b"\x00\x06\x00\x06ver-g3", Some(b"\x00\x00\x00\x00\x00\x02\x01\x00\x08\x00\x00\x01\xa1\xfdi\xab\x87")),
            (
                b"\x00\x08\x00\x06ver-g3\x00\x16WUmTVoDZThy3sucR3ndwWQ",
                Some(b"\x00\x00\xff\xff\xff\xfe\x00\x00\x00\x00\x00\x02p\x0eNn\xf5\x1fNZ\xaa1\xd4\xe2\xfb\xfa\x8e+\x02\x00\x00\x00\x00\x01\x00\x05\x02\x00\x00\x00\x00\x01\x00"),
            ),
            (b"\x00\x08\x00\x06ver-g3\x00\x16WUmTVoDZThy3sucR3ndwWQ", None),
            (b"\x00\x04\x00\x06cg-new", None),
            (b"\x00\x06\x00\x06cg-new", None),
        ];
        for (key, value) in written {
            let record = Record::decode(key, value).unwrap().unwrap();
            let (key_again, value_again) = record.encode().unwrap();
            assert_eq!((&key_again[..], value_again.as_deref()), (key, value), "{record:?}");
        }
    }
}
