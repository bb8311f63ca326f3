//! Decodes the blobs of classic consumers in a group's metadata. Kafka: `ConsumerProtocol`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use kt_formats::internal_topic::keyed::split_version;
use kt_formats::internal_topic::{Schema, decode};
use kt_formats::wire::messages::{ConsumerProtocolAssignment, ConsumerProtocolSubscription};
use kt_formats::wire::protocol::Message;

/// Decodes `subscription` and `assignment` of each member in place, if the group's protocol type is `consumer`. A blob
/// that cannot be decoded stays base64.
pub(super) fn expand(group: &mut Value) {
    if group.get("protocolType").and_then(Value::as_str) != Some("consumer") {
        return;
    }
    for member in group
        .get_mut("members")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
    {
        replace(member, "subscription", &ConsumerProtocolSubscription::SCHEMA);
        replace(member, "assignment", &ConsumerProtocolAssignment::SCHEMA);
    }
}

fn replace(member: &mut Value, field: &str, schema: &Schema) {
    let Some(blob) = member
        .get(field)
        .and_then(Value::as_str)
        .and_then(|text| STANDARD.decode(text).ok())
    else {
        return;
    };
    let Ok((version, rest)) = split_version(&blob) else {
        return;
    };
    if let Ok(decoded) = decode(schema, version, rest) {
        member[field] = decoded;
    }
}
