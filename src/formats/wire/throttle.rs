//! Finds the throttle time in an encoded response (KIP-219). Brokers fill it in last, and clients read it first.

use std::time::Duration;

use bytes::Bytes;

use super::api::ApiKey;
use super::frame::decode_response;
use super::messages::ProduceRequest;

/// The position of the throttle time in a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Place {
    /// The first field, since this version.
    First(i16),
    /// The last field. Since this version, a byte for tagged fields follows.
    Last(i16),
    /// After an error code.
    Second,
    Absent,
}

/// Taken from Kafka's message definitions. In newer APIs the throttle time is always the first field.
fn place(key: ApiKey) -> Place {
    use ApiKey as K;
    match key {
        K::JoinGroup | K::ListOffsets => Place::First(2),
        K::Metadata | K::OffsetCommit | K::OffsetFetch => Place::First(3),
        K::DescribeGroups | K::FindCoordinator | K::Heartbeat | K::LeaveGroup | K::ListGroups | K::SyncGroup => {
            Place::First(1)
        }
        K::Produce => Place::Last(9),
        K::CreateDelegationToken | K::DescribeDelegationToken | K::ExpireDelegationToken | K::RenewDelegationToken => {
            Place::Last(2)
        }
        K::OffsetDelete => Place::Second,
        // In ApiVersions it is between lists. Throttled clients learn of it from the next response.
        K::ApiVersions | K::SaslHandshake | K::SaslAuthenticate | K::DescribeQuorum | K::WriteTxnMarkers => {
            Place::Absent
        }
        key if (52..=55).contains(&(key as i16)) || (83..=87).contains(&(key as i16)) => Place::Absent,
        _ => Place::First(0),
    }
}

/// Returns the position of the throttle time in a frame (length, header, body), or `None` if the version has none.
/// `total` is the length of the frame, and `header_version` the version of the response header.
pub fn position(key: ApiKey, version: i16, header_version: i16, total: usize) -> Option<usize> {
    // Length and correlation id, and the empty tagged fields of a flexible header.
    let body = 8 + usize::from(header_version >= 1);
    let at = match place(key) {
        Place::First(since) if version >= since => body,
        Place::Second => body + 2,
        Place::Last(flexible) => total.checked_sub(4 + usize::from(version >= flexible))?,
        _ => return None,
    };
    (at >= body && at + 4 <= total).then_some(at)
}

/// Returns how long the client has to wait before its next request, if at all. `response` starts with its header.
pub fn time(key: ApiKey, version: i16, response: &[u8]) -> Option<Duration> {
    const LENGTH_BYTES: usize = 4;
    let header_version = key.response_header_version(version);
    // Tagged fields in the header would move the body.
    if header_version >= 1 && response.get(4) != Some(&0) {
        return None;
    }
    let at = position(key, version, header_version, LENGTH_BYTES + response.len())? - LENGTH_BYTES;
    let mut ms = i32::from_be_bytes(*response[at..].first_chunk()?);
    if ms != 0 && key == ApiKey::Produce {
        // If a leader has moved, the addresses of the new ones follow in a tagged field (KIP-951).
        let decoded = decode_response::<ProduceRequest>(Bytes::copy_from_slice(response), version);
        ms = decoded.ok()?.throttle_time_ms;
    }
    u64::try_from(ms).ok().filter(|&ms| ms > 0).map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::frame::encode_response;
    use crate::wire::messages::{
        FetchResponse, HeartbeatResponse, MetadataResponse, OffsetDeleteResponse, ProduceResponse,
    };
    use crate::wire::protocol::{Encodable, HeaderVersion};

    const MARK: i32 = 0x0102_0304;

    fn found<T: Encodable + HeaderVersion>(key: ApiKey, version: i16, response: &T) -> bool {
        let header_version = key.response_header_version(version);
        let bytes = encode_response(response, version, header_version, 7).unwrap();
        let at = position(key, version, header_version, bytes.len()).unwrap();
        let read = time(key, version, &bytes[4..]);
        bytes[at..at + 4] == MARK.to_be_bytes() && read == Some(Duration::from_millis(MARK as u64))
    }

    #[test]
    fn the_address_of_a_new_leader_is_no_throttle_time() {
        let leader = crate::wire::messages::produce_response::NodeEndpoint::default().with_port(9092);
        for ms in [0, 250] {
            let response = ProduceResponse::default().with_throttle_time_ms(ms);
            let bytes = encode_response(&response.with_node_endpoints(vec![leader.clone()]), 11, 1, 7).unwrap();
            let read = time(ApiKey::Produce, 11, &bytes[4..]);
            assert_eq!(read.unwrap_or_default().as_millis(), ms as u128);
        }
    }

    #[test]
    fn the_throttle_time_is_found_in_encoded_responses() {
        for version in 3..=12 {
            let response = ProduceResponse::default().with_throttle_time_ms(MARK);
            assert!(found(ApiKey::Produce, version, &response), "Produce {version}");
        }
        for version in 4..=16 {
            let response = FetchResponse::default().with_throttle_time_ms(MARK);
            assert!(found(ApiKey::Fetch, version, &response), "Fetch {version}");
        }
        for version in 3..=13 {
            let response = MetadataResponse::default().with_throttle_time_ms(MARK);
            assert!(found(ApiKey::Metadata, version, &response), "Metadata {version}");
        }
        for version in 1..=4 {
            let response = HeartbeatResponse::default().with_throttle_time_ms(MARK);
            assert!(found(ApiKey::Heartbeat, version, &response), "Heartbeat {version}");
        }
        let response = OffsetDeleteResponse::default().with_throttle_time_ms(MARK);
        assert!(found(ApiKey::OffsetDelete, 0, &response));
        assert_eq!(position(ApiKey::Heartbeat, 0, 0, 100), None);
        assert_eq!(position(ApiKey::Metadata, 5, 0, 10), None, "a frame that is too short");
    }
}
