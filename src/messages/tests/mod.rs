//! Every message of the protocol, as its field table describes it, and bytes that Kafka's own classes wrote.

mod kafka;
#[path = "../../formats/log/tests/memory.rs"]
mod memory;
mod sample;

use bytes::{Bytes, BytesMut};

use self::sample::{Random, message};
use crate::schema::Schema;
use crate::{Decodable, Encodable, Message, MessageError, api, record};

/// A message type that is not known at compile time.
#[derive(Debug)]
pub struct Codec {
    schema: Schema,
    /// Encodes the message that has only defaults.
    encode_default: fn(i16) -> Result<BytesMut, MessageError>,
    /// Decodes a message and encodes it again.
    recode: fn(Bytes, i16) -> Result<BytesMut, MessageError>,
}

impl Codec {
    pub const fn of<T: Message + Default>() -> Self {
        Self {
            schema: T::SCHEMA,
            encode_default: |version| {
                let mut out = BytesMut::new();
                T::default().encode(&mut out, version)?;
                Ok(out)
            },
            recode: |mut bytes, version| {
                let mut out = BytesMut::new();
                T::decode(&mut bytes, version)?.encode(&mut out, version)?;
                Ok(out)
            },
        }
    }
}

/// Those that no macro lists.
const OTHERS: &[Codec] = &[
    Codec::of::<api::ConsumerProtocolAssignment>(),
    Codec::of::<api::ConsumerProtocolSubscription>(),
    Codec::of::<api::DefaultPrincipalData>(),
    Codec::of::<api::ResponseHeader>(),
    Codec::of::<record::control::EndTxnMarker>(),
    Codec::of::<record::control::KRaftVersionRecord>(),
    Codec::of::<record::control::LeaderChangeMessage>(),
    Codec::of::<record::control::SnapshotFooterRecord>(),
    Codec::of::<record::control::SnapshotHeaderRecord>(),
    Codec::of::<record::control::VotersRecord>(),
];

/// Calls `check` with each version of each message, and a few random messages of it.
fn each(mut check: impl FnMut(&Codec, i16, BytesMut, &mut Random)) {
    use record::{group, metadata, remote_log, share, txn};
    let topics = [
        group::CODECS,
        metadata::CODECS,
        remote_log::CODECS,
        share::CODECS,
        txn::CODECS,
    ];
    let mut random = Random(0x9e37_79b9_7f4a_7c15);
    let mut messages = 0;
    for codec in api::CODECS.iter().chain(OTHERS).chain(topics.into_iter().flatten()) {
        for version in codec.schema.versions.min..=codec.schema.versions.max {
            for _ in 0..5 {
                let bytes = message(&codec.schema, version, &mut random);
                check(codec, version, bytes, &mut random);
            }
        }
        messages += 1;
    }
    assert!(messages > 250, "{messages} messages");
}

#[test]
fn every_version_of_every_message_is_read_and_written_as_its_table_says() {
    each(|codec, version, bytes, _| {
        let bytes = bytes.freeze();
        let name = codec.schema.name;
        assert_eq!(
            (codec.recode)(bytes.clone(), version).as_deref(),
            Ok(&bytes[..]),
            "{name} {version}"
        );
    });
}

#[test]
fn defaults_are_written_and_read_in_every_version() {
    each(|codec, version, _, _| {
        let name = codec.schema.name;
        let bytes = (codec.encode_default)(version).unwrap_or_else(|e| panic!("{name} {version}: {e}"));
        let again = (codec.recode)(bytes.clone().freeze(), version);
        assert_eq!(again, Ok(bytes), "{name} {version}");
    });
}

#[test]
fn truncated_messages_are_errors() {
    each(|codec, version, bytes, random| {
        if bytes.is_empty() {
            return;
        }
        let end = random.below(bytes.len() as u64) as usize;
        let cut = bytes.freeze().slice(..end);
        let name = codec.schema.name;
        assert!((codec.recode)(cut, version).is_err(), "{name} {version} cut at {end}");
    });
}

#[test]
fn damaged_messages_neither_panic_nor_take_much_memory() {
    let mut read = 0;
    each(|codec, version, mut bytes, random| {
        for _ in 0..=random.below(4) {
            let at = random.below(bytes.len().max(1) as u64) as usize;
            if let Some(byte) = bytes.get_mut(at) {
                *byte = [0, 1, 0x7f, 0x80, 0xff, random.below(256) as u8][random.below(6) as usize];
            }
        }
        let bytes = bytes.freeze();
        read += u32::from(memory::bounded(|| (codec.recode)(bytes, version)).is_ok());
    });
    assert!(read > 500, "only {read} survived their damage");
}

#[test]
fn a_forged_count_is_rejected_before_anything_is_allocated() {
    // Version 1 with two billion topics, and version 12.
    for (version, body) in [
        (1, &b"\x7f\xff\xff\xff\0\x01t"[..]),
        (12, b"\xff\xff\xff\xff\x0f\0\0\0"),
    ] {
        let error = api::MetadataRequest::decode(&mut Bytes::from_static(body), version).unwrap_err();
        assert!(error.to_string().starts_with("length exceeds the message"), "{error}");
    }
}

#[test]
fn only_ignorable_fields_are_dropped_by_versions_without_them() {
    let encode = |request: api::FetchRequest| request.encode(&mut BytesMut::new(), 4);
    assert_eq!(encode(api::FetchRequest::default().with_rack_id("r".into())), Ok(()));
    let forgotten = vec![api::fetch_request::ForgottenTopic::default()];
    let error = encode(api::FetchRequest::default().with_forgotten_topics_data(forgotten)).unwrap_err();
    assert_eq!(
        error.to_string(),
        "field forgotten_topics_data is set, but version 4 does not have it"
    );
    assert_eq!(
        api::FetchRequest::default().encode(&mut BytesMut::new(), 3),
        Err(MessageError::UnknownVersion("FetchRequest", 3))
    );
}

/// In flexible versions the length would fit, but Kafka neither writes nor reads longer text.
#[test]
fn text_has_at_most_32767_bytes() {
    let record = |length| record::metadata::RemoveDelegationTokenRecord {
        token_id: "x".repeat(length).into(),
    };
    let mut bytes = BytesMut::new();
    assert_eq!(record(0x8000).encode(&mut bytes, 0), Err(MessageError::TooLong(0x8000)));
    bytes.clear();
    record(0x7fff).encode(&mut bytes, 0).unwrap();
    let mut longer = bytes.clone();
    assert_eq!(decode(bytes), Ok(record(0x7fff)));
    longer[0] += 1;
    longer.extend(b"x");
    assert!(decode(longer).is_err());

    fn decode(bytes: BytesMut) -> Result<record::metadata::RemoveDelegationTokenRecord, MessageError> {
        Decodable::decode(&mut bytes.freeze(), 0)
    }
}

#[test]
fn requests_and_responses_are_flexible_since_the_same_version() {
    for pair in api::CODECS.as_chunks::<2>().0 {
        let (request, response) = (&pair[0].schema, &pair[1].schema);
        assert_eq!(request.flexible_since, response.flexible_since, "{}", request.name);
    }
}

#[test]
fn field_names_are_those_of_kafkas_json() {
    let names: Vec<String> = api::AddPartitionsToTxnRequest::SCHEMA
        .fields
        .iter()
        .map(|f| f.json_name())
        .collect();
    assert_eq!(names[..2], ["transactions", "v3AndBelowTransactionalId"]);
    assert_eq!(
        api::describe_client_quotas_request::ComponentData::SCHEMA.fields[2].json_name(),
        "match"
    );
}
