//! The records of `__transaction_state` (Kafka: `TransactionLog`). Each has the complete metadata of a transactional
//! id, or is a tombstone for an id that was removed.

use std::collections::BTreeSet;

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::internal_topic::KeyedError;
use kt_formats::internal_topic::keyed::{read_key, read_value, split_version, write_key, write_value};
use kt_formats::internal_topic::record::txn::record_type::TRANSACTION_LOG;
use kt_formats::internal_topic::record::txn::transaction_log_value::PartitionsSchema;
use kt_formats::internal_topic::record::txn::{TransactionLogKey, TransactionLogValue};
use kt_formats::wire::protocol::{MessageError, StrBytes};

use super::state::{NO_PRODUCER_EPOCH, TransactionMetadata, TransactionState};

/// One record of the topic.
#[derive(Debug, Clone, PartialEq)]
pub struct Record {
    pub transactional_id: String,
    pub value: Option<TransactionMetadata>,
}

/// Why a record cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TxnRecordError {
    #[error(transparent)]
    Malformed(#[from] KeyedError),
    /// Kafka's message.
    #[error("Unknown transaction state id {0} from the transaction log")]
    UnknownState(i8),
}

impl Record {
    /// Encodes the key and the value. The value's version is 0 if the cluster's `transaction.version` is 0, else 1.
    ///
    /// # Errors
    /// Fails if a text is too long for its field.
    pub fn encode(&self, transaction_version: i16) -> Result<(Bytes, Option<Bytes>), MessageError> {
        let key = TransactionLogKey {
            transactional_id: StrBytes::copy_from(&self.transactional_id),
        };
        let version = transaction_version.min(1);
        let value = self
            .value
            .as_ref()
            .map(|metadata| write_value(version, &to_wire(metadata, version)));
        Ok((write_key(TRANSACTION_LOG, &key)?, value.transpose()?))
    }

    /// Decodes a record. Returns `None` for unknown types.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<Self>, TxnRecordError> {
        let (key_type, _) = split_version(key)?;
        if key_type != TRANSACTION_LOG {
            return Ok(None);
        }
        let key: TransactionLogKey = read_key(key)?;
        let value = value.map(read_value::<TransactionLogValue>).transpose()?;
        Ok(Some(Self {
            transactional_id: key.transactional_id.to_string(),
            value: value.map(from_wire).transpose()?,
        }))
    }
}

fn to_wire(metadata: &TransactionMetadata, version: i16) -> TransactionLogValue {
    let partitions = (metadata.state != TransactionState::Empty).then(|| by_topic(&metadata.partitions));
    let value = TransactionLogValue {
        producer_id: metadata.producer_id,
        producer_epoch: metadata.producer_epoch,
        transaction_timeout_ms: metadata.timeout_ms,
        transaction_status: metadata.state as i8,
        transaction_partitions: partitions,
        transaction_last_update_timestamp_ms: metadata.last_update_ms,
        transaction_start_timestamp_ms: metadata.start_ms,
        ..TransactionLogValue::default()
    };
    if version == 0 {
        return value;
    }
    TransactionLogValue {
        client_transaction_version: metadata.client_version,
        previous_producer_id: metadata.previous_producer_id,
        next_producer_id: metadata.next_producer_id,
        ..value
    }
}

fn by_topic(partitions: &BTreeSet<TopicPartition>) -> Vec<PartitionsSchema> {
    let mut topics: Vec<PartitionsSchema> = Vec::new();
    for tp in partitions {
        match topics.last_mut() {
            Some(topic) if *topic.topic == *tp.topic => topic.partition_ids.push(tp.partition),
            _ => topics.push(PartitionsSchema {
                topic: StrBytes::copy_from(&tp.topic),
                partition_ids: vec![tp.partition],
            }),
        }
    }
    topics
}

fn from_wire(value: TransactionLogValue) -> Result<TransactionMetadata, TxnRecordError> {
    let state = TransactionState::from_id(value.transaction_status.into())
        .filter(|state| !matches!(state, TransactionState::Dead | TransactionState::PrepareEpochFence))
        .ok_or(TxnRecordError::UnknownState(value.transaction_status))?;
    let mut partitions = BTreeSet::new();
    for topic in value.transaction_partitions.iter().flatten() {
        let name: std::sync::Arc<str> = topic.topic.as_str().into();
        partitions.extend(
            topic
                .partition_ids
                .iter()
                .map(|id| TopicPartition::new(name.clone(), *id)),
        );
    }
    if state == TransactionState::Empty {
        partitions.clear();
    }
    Ok(TransactionMetadata {
        producer_id: value.producer_id,
        previous_producer_id: value.previous_producer_id,
        next_producer_id: value.next_producer_id,
        producer_epoch: value.producer_epoch,
        last_producer_epoch: NO_PRODUCER_EPOCH,
        timeout_ms: value.transaction_timeout_ms,
        state,
        partitions,
        start_ms: value.transaction_start_timestamp_ms,
        last_update_ms: value.transaction_last_update_timestamp_ms,
        client_version: value.client_transaction_version,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &[u8] = b"\x00\x00\x00#id-842ac190ef5d4429b9265a151c66ba39";

    /// Bytes written by Kafka 4.3.1.
    #[test]
    fn records_match_those_of_kafka() {
        let empty: &[u8] = b"\x00\x01\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x00\xea`\x00\x00\x00\x00\x01\xa1\xff\xe6\x80i\xff\xff\xff\xff\xff\xff\xff\xff\x01\x00\x08\x00\x00\x00\x00\x00\x00\x00\x07";
        let nothing_aborted: &[u8] = b"\x00\x01\x00\x00\x00\x00\x00\x00\x00\x07\x00\x01\x00\x00\xea`\x03\x01\x00\x00\x01\xa1\xff\xe6\x80l\x00\x00\x01\xa1\xff\xe6\x80l\x02\x00\x08\x00\x00\x00\x00\x00\x00\x00\x07\x02\x02\x00\x02";
        let ongoing: &[u8] = b"\x00\x01\x00\x00\x00\x00\x00\x00\x00\x12\x00\x00\x00\x00\xea`\x01\x02\x13__consumer_offsets\x02\x00\x00\x00\x00\x00\x00\x00\x01\xa1\xff\xe9\xc2\x01\x00\x00\x01\xa1\xff\xe9\xc2\x01\x01\x00\x08\x00\x00\x00\x00\x00\x00\x00\x12";
        let states = [empty, nothing_aborted, ongoing].map(|value| {
            let record = Record::decode(KEY, Some(value)).unwrap().unwrap();
            let (key, reencoded) = record.encode(2).unwrap();
            assert_eq!((&key[..], reencoded.as_deref()), (KEY, Some(value)));
            record.value.unwrap()
        });
        let [empty, nothing_aborted, ongoing] = states;
        assert_eq!((empty.state, empty.producer_id), (TransactionState::Empty, 7));
        assert_eq!((empty.timeout_ms, empty.start_ms), (60_000, -1));
        assert_eq!(nothing_aborted.state, TransactionState::PrepareAbort);
        assert_eq!((nothing_aborted.producer_epoch, nothing_aborted.client_version), (1, 2));
        assert_eq!(
            ongoing.partitions,
            [TopicPartition::new("__consumer_offsets", 0)].into()
        );
    }

    #[test]
    fn transaction_version_0_writes_version_0_records() {
        let mut metadata = TransactionMetadata::new(7, 60_000, 5);
        metadata.producer_epoch = 3;
        let record = Record {
            transactional_id: "id".to_owned(),
            value: Some(metadata),
        };
        let (key, value) = record.encode(0).unwrap();
        assert_eq!(value.as_ref().unwrap()[..2], [0, 0]);
        assert_eq!(Record::decode(&key, value.as_deref()), Ok(Some(record)));
    }

    #[test]
    fn tombstones_and_unknown_types_are_decoded() {
        let tombstone = Record {
            transactional_id: "id".to_owned(),
            value: None,
        };
        let (key, value) = tombstone.encode(2).unwrap();
        assert_eq!(value, None);
        assert_eq!(Record::decode(&key, None), Ok(Some(tombstone)));
        assert_eq!(Record::decode(b"\x00\x09\x00\x01x", None), Ok(None));
    }

    #[test]
    fn malformed_bytes_are_errors() {
        assert!(Record::decode(b"\x00", None).is_err());
        assert!(Record::decode(b"\x00\x00\x00\x09x", None).is_err());
        let metadata = TransactionMetadata::new(7, 60_000, 5);
        let record = Record {
            transactional_id: "id".to_owned(),
            value: Some(metadata),
        };
        let (key, value) = record.encode(2).unwrap();
        let value = value.unwrap();
        for end in 0..value.len() {
            assert!(Record::decode(&key, Some(&value[..end])).is_err(), "prefix of {end}");
        }
        let mut unknown_state = value.to_vec();
        unknown_state[2 + 8 + 2 + 4] = 9;
        assert!(Record::decode(&key, Some(&unknown_state)).is_err());
    }
}
