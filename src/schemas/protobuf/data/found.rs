//! Finds the values of a message's fields in a record.

use std::collections::{BTreeSet, HashMap};

use super::Result;
use super::wire::{Raw, Reader};
use crate::protobuf::pool::{Kind, MessageType, Scalar};
use crate::protobuf::tree::Label;

/// The numbers of fields that are not shown, each after the name of its message.
pub type Unknown<'a> = BTreeSet<(&'a str, i32)>;

/// How many of them are kept for a warning.
const MAX_UNKNOWN: usize = 10;

/// The record's values for the fields of the message, each with the field's index. Members of a oneof that a later
/// member replaced are left out. Fields that the message lacks, or has with another encoding, are added to `unknown`.
pub fn found<'m, 'r>(
    message: &'m MessageType,
    record: &'r [u8],
    unknown: &mut Unknown<'m>,
) -> Result<Vec<(usize, Raw<'r>)>> {
    let mut found: Vec<(usize, Raw<'_>)> = Vec::with_capacity(message.fields.len().min(record.len()));
    let mut reader = Reader(record);
    let mut leave_out = |number| {
        if unknown.len() < MAX_UNKNOWN {
            unknown.insert((message.name.as_str(), number));
        }
    };
    while !reader.is_empty() {
        let (number, value) = reader.field()?;
        let Ok(index) = message.fields.binary_search_by_key(&number, |field| field.number) else {
            leave_out(number);
            continue;
        };
        let field = &message.fields[index];
        // An empty value with the field's wire type.
        let one = if field.is_group {
            Raw::Group(&[])
        } else {
            default_of(field.kind)
        };
        match (value, one) {
            (Raw::Bytes(packed), Raw::Varint(_) | Raw::Fixed64(_) | Raw::Fixed32(_))
                if field.label == Some(Label::Repeated) =>
            {
                let mut packed = Reader(packed);
                while !packed.is_empty() {
                    let value = match one {
                        Raw::Fixed64(_) => Raw::Fixed64(packed.fixed64()?),
                        Raw::Fixed32(_) => Raw::Fixed32(packed.fixed32()?),
                        _ => Raw::Varint(packed.varint()?),
                    };
                    found.push((index, value));
                }
            }
            _ if std::mem::discriminant(&one) == std::mem::discriminant(&value) => found.push((index, value)),
            _ => leave_out(number),
        }
    }
    if message.oneofs.is_empty() && found.is_sorted_by_key(|(index, _)| *index) {
        return Ok(found);
    }
    // The last member of a oneof replaces the others.
    let members = found
        .iter()
        .filter_map(|(index, _)| Some((message.fields[*index].oneof?, *index)));
    let chosen: HashMap<usize, usize> = members.collect();
    if !chosen.is_empty() {
        found.retain(|(index, _)| {
            message.fields[*index]
                .oneof
                .is_none_or(|oneof| chosen[&oneof] == *index)
        });
    }
    found.sort_by_key(|(index, _)| *index);
    Ok(found)
}

/// The value of a field that is not there.
pub fn default_of(kind: Kind) -> Raw<'static> {
    match kind {
        Kind::Message(_) | Kind::Scalar(Scalar::String | Scalar::Bytes) => Raw::Bytes(&[]),
        Kind::Scalar(Scalar::Double | Scalar::Fixed64 | Scalar::Sfixed64) => Raw::Fixed64(0),
        Kind::Scalar(Scalar::Float | Scalar::Fixed32 | Scalar::Sfixed32) => Raw::Fixed32(0),
        _ => Raw::Varint(0),
    }
}

pub fn content(value: Raw<'_>) -> &[u8] {
    match value {
        Raw::Bytes(bytes) | Raw::Group(bytes) => bytes,
        _ => &[],
    }
}

pub fn number(value: Raw<'_>) -> u64 {
    match value {
        Raw::Varint(value) | Raw::Fixed64(value) => value,
        Raw::Fixed32(value) => u64::from(value),
        _ => 0,
    }
}
