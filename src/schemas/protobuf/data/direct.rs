//! From JSON to a record's bytes without a tree in between. Only a field that takes a closer look becomes one, such as a
//! map, a well-known type, or a string with escapes.

use super::encode::Encoder;
use super::wire::{push_bytes, push_tag};
use crate::protobuf::pool::{FieldType, Kind, MessageType, Pool, Scalar};
use crate::protobuf::tree::Label;
use crate::value::{Cursor, Pieces, insert_varint};
use crate::varint;

/// After `None`, `out` has a part of the record.
pub fn write_directly(pool: &Pool, message: usize, json: &str, out: &mut Vec<u8>) -> Option<()> {
    let message = Some(&pool.messages[message]).filter(|message| message.well_known.is_none())?;
    let start = out.len();
    // Most JSON has its fields in order, and then nothing has to be noted.
    [false, true].into_iter().find_map(|sorts| {
        out.truncate(start);
        Direct {
            encoder: Encoder { pool },
            out,
            sorts,
        }
        .message(message, &mut Cursor::new(json, false), 0)
    })
}

struct Direct<'a> {
    encoder: Encoder<'a>,
    out: &'a mut Vec<u8>,
    sorts: bool,
}

/// Integers of 64 bits are usually in quotes.
fn integer(json: &mut Cursor<'_>) -> Option<i64> {
    json.integer().or_else(|| json.string()?.parse().ok())
}

impl Direct<'_> {
    fn message(&mut self, message: &MessageType, json: &mut Cursor<'_>, depth: usize) -> Option<()> {
        (depth < Cursor::MAX_DEPTH).then_some(())?;
        let (fields, is_required) = (&message.fields, |field: &FieldType| {
            field.label == Some(Label::Required)
        });
        let (mut next, mut pieces, mut oneofs, mut required) = (0, Pieces::default(), Vec::new(), 0);
        json.items(["{", "}"], |json| {
            let (name, start) = (json.key()?, self.out.len());
            let named = (next..fields.len())
                .chain(0..next)
                .find(|index| fields[*index].name == name);
            let index = named.or_else(|| fields.iter().position(|field| field.json_name == name))?;
            let field = (self.sorts || index >= next).then_some(&fields[index])?;
            if self.encoder.takes_null(field) || !json.takes("null") {
                field.oneof.is_none_or(|oneof| !oneofs.contains(&oneof)).then_some(())?;
                oneofs.extend(field.oneof);
                required += usize::from(is_required(field));
                self.field(field, json, depth)?;
            }
            if self.sorts {
                pieces.add(index, start..self.out.len());
            }
            next = index + 1;
            Some(())
        })?;
        (required == fields.iter().filter(|field| is_required(field)).count()).then_some(())?;
        pieces.sort(self.out)
    }

    fn field(&mut self, field: &FieldType, json: &mut Cursor<'_>, depth: usize) -> Option<()> {
        let is_map = matches!(field.kind, Kind::Message(entry) if self.encoder.pool.messages[entry].is_entry);
        if field.label != Some(Label::Repeated) {
            let start = self.out.len();
            if self.value(field, json, depth)? && !field.has_presence {
                self.out.truncate(start);
            }
            Some(())
        } else if is_map || field.is_packed {
            self.encoder.field(field, &json.tree()?, self.out).ok()
        } else {
            json.items(["[", "]"], |json| self.value(field, json, depth).map(drop))
                .map(drop)
        }
    }

    /// Returns whether it is the default.
    fn value(&mut self, field: &FieldType, json: &mut Cursor<'_>, depth: usize) -> Option<bool> {
        let (messages, before) = (&self.encoder.pool.messages, *json);
        if let Kind::Message(index) = field.kind
            && !field.is_group
            && messages[index].well_known.is_none()
        {
            push_tag(self.out, field.number, 2);
            let start = self.out.len();
            self.message(&messages[index], json, depth + 1)?;
            insert_varint(self.out, start, (self.out.len() - start) as u64);
            return Some(false);
        }
        self.plain(field, json).or_else(|| {
            *json = before;
            self.encoder.value(field, &json.tree()?, self.out).ok()
        })
    }

    /// Writes nothing if it returns `None`.
    fn plain(&mut self, field: &FieldType, json: &mut Cursor<'_>) -> Option<bool> {
        let number = match field.kind {
            Kind::Scalar(Scalar::String) => {
                let text = json.string()?;
                push_bytes(self.out, field.number, text.as_bytes());
                return Some(text.is_empty());
            }
            Kind::Scalar(Scalar::Double) => {
                let bits = json.decimal()?.parse::<f64>().ok()?.to_bits();
                push_tag(self.out, field.number, 1);
                self.out.extend(bits.to_le_bytes());
                return Some(bits == 0);
            }
            Kind::Scalar(Scalar::Bool) => json.boolean()?.into(),
            Kind::Scalar(Scalar::Int32) => i32::try_from(integer(json)?).ok()?.into(),
            Kind::Scalar(Scalar::Uint32) => u32::try_from(integer(json)?).ok()?.into(),
            Kind::Scalar(Scalar::Int64) => integer(json)?,
            Kind::Scalar(Scalar::Uint64) => integer(json).filter(|number| *number >= 0)?,
            Kind::Enum(index) => {
                let name = json.string()?;
                self.encoder.pool.enums[index]
                    .values
                    .iter()
                    .find(|known| known.name == name)?
                    .number
                    .into()
            }
            _ => return None,
        };
        push_tag(self.out, field.number, 0);
        varint::push(self.out, number as u64);
        Some(number == 0)
    }
}
