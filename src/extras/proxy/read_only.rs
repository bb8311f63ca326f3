//! What `--read-only` refuses: every API that is not known to only read, with the error that a missing ACL would cause.

use kt_client::changes::is_change;
use kt_formats::wire::{ErrorCode, frame};
use kt_messages::ApiKey;
use kt_messages::api::{FetchRequest, InitProducerIdRequest, MetadataRequest};

use crate::Result;
use crate::frames::Request;

/// The first version of Metadata that can ask for a topic without creating it.
const FIRST_HARMLESS_METADATA: i16 = 4;

pub fn objection(request: &Request) -> Result<Option<ErrorCode>> {
    use ApiKey as K;
    let is_allowed = match request.call.api {
        K::GetTelemetrySubscriptions | K::PushTelemetry => true,
        // With a transactional id, it would fence that id's producer.
        K::InitProducerId => request.decode::<InitProducerIdRequest>()?.transactional_id.is_none(),
        // That of a replica moves the high watermark.
        K::Fetch => request
            .decode()
            .map(|fetch: FetchRequest| fetch.replica_id.0 < 0 && fetch.replica_state.replica_id.0 < 0)?,
        // Its answer has passwords, with which a client could write.
        K::DescribeDelegationToken => false,
        api => !is_change(api as i16) || request.outline()?["validateOnly"] == true,
    };
    Ok((!is_allowed).then(|| missing_right(request.call.api)))
}

fn missing_right(api: ApiKey) -> ErrorCode {
    use ApiKey as K;
    match api {
        K::Produce | K::Fetch | K::CreateTopics | K::DeleteTopics | K::CreatePartitions | K::DeleteRecords => {
            ErrorCode::TOPIC_AUTHORIZATION_FAILED
        }
        K::OffsetCommit
        | K::OffsetDelete
        | K::DeleteGroups
        | K::ShareGroupHeartbeat
        | K::ShareFetch
        | K::ShareAcknowledge
        | K::AlterShareGroupOffsets
        | K::DeleteShareGroupOffsets
        | K::StreamsGroupHeartbeat => ErrorCode::GROUP_AUTHORIZATION_FAILED,
        K::InitProducerId | K::AddPartitionsToTxn | K::AddOffsetsToTxn | K::TxnOffsetCommit | K::EndTxn => {
            ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED
        }
        K::CreateDelegationToken | K::RenewDelegationToken | K::ExpireDelegationToken | K::DescribeDelegationToken => {
            ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED
        }
        _ => ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
    }
}

pub fn without_creating_topics(request: &Request) -> Result<Request> {
    let (call, mut asked) = (&request.call, request.decode::<MetadataRequest>()?);
    asked.allow_auto_topic_creation = false;
    // In version 0, no topics means all.
    asked.topics.take_if(|topics| call.version == 0 && topics.is_empty());
    let version = call.version.max(FIRST_HARMLESS_METADATA);
    Request::parse(frame::encode_request(&asked, version, call.id, Some(&call.client_id))?.freeze())
}
