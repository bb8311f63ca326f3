//! From JSON to a record's bytes.

use super::scalars::{base64, double, expected, float, integer};
use super::wire::{push_bytes, push_tag};
use super::{Fault, Result, known, message_of_url};
use crate::protobuf::pool::{FieldType, Kind, MessageType, Pool, Scalar, WellKnown};
use crate::protobuf::tree::Label;
use crate::value::{Numbers, Value};
use crate::varint;

#[derive(Debug, Clone, Copy)]
pub struct Encoder<'a> {
    pub pool: &'a Pool,
}

impl Encoder<'_> {
    pub fn message(&self, index: usize, value: &Value, out: &mut Vec<u8>) -> Result<()> {
        let message = &self.pool.messages[index];
        if let Some(known) = message.well_known {
            return self.well_known(known, message, value, out);
        }
        let Value::Object(object) = value else {
            return Err(expected("an object", value));
        };
        self.fields(message, object.iter(), out)
    }

    fn fields<'v>(
        &self,
        message: &MessageType,
        entries: impl Iterator<Item = (&'v str, &'v Value)>,
        out: &mut Vec<u8>,
    ) -> Result<()> {
        let mut set: Vec<Option<&Value>> = vec![None; message.fields.len()];
        let mut chosen: Vec<Option<&str>> = vec![None; message.oneofs.len()];
        for (name, value) in entries {
            let index = message.fields.iter().position(|field| field.name == name);
            // What is shown has the schema's names, so they come first where two fields compete for one.
            let index = index.or_else(|| message.fields.iter().position(|field| field.json_name == name));
            let Some(index) = index else {
                return Err(Fault::new(format!("{} has no such field", message.name)).inside(name));
            };
            let field = &message.fields[index];
            if *value == Value::Null && !self.takes_null(field) {
                continue;
            }
            if set[index].replace(value).is_some() {
                return Err(Fault::new("the field is given twice").inside(&field.name));
            }
            if let Some(oneof) = field.oneof
                && let Some(other) = chosen[oneof].replace(&field.name)
            {
                let why = format!(
                    "only one field of {} can be set, and {other} is already set",
                    message.oneofs[oneof]
                );
                return Err(Fault::new(why).inside(&field.name));
            }
        }
        for (field, value) in message.fields.iter().zip(set) {
            match value {
                Some(value) => self
                    .field(field, value, out)
                    .map_err(|fault| fault.inside(&field.name))?,
                None if field.label == Some(Label::Required) => {
                    return Err(Fault::new("the field is required").inside(&field.name));
                }
                None => {}
            }
        }
        Ok(())
    }

    /// For all other types, null is the same as no value.
    pub(super) fn takes_null(&self, field: &FieldType) -> bool {
        match field.kind {
            _ if field.label == Some(Label::Repeated) => false,
            Kind::Message(index) => self.pool.messages[index].well_known == Some(WellKnown::Value),
            Kind::Enum(index) => self.pool.enums[index].is_null(),
            Kind::Scalar(_) => false,
        }
    }

    pub(super) fn field(&self, field: &FieldType, value: &Value, out: &mut Vec<u8>) -> Result<()> {
        if field.label != Some(Label::Repeated) {
            let start = out.len();
            let is_default = self.value(field, value, out)?;
            if is_default && !field.has_presence {
                out.truncate(start);
            }
            return Ok(());
        }
        if let Kind::Message(entry) = field.kind
            && self.pool.messages[entry].is_entry
        {
            let Value::Object(entries) = value else {
                return Err(expected("an object", value));
            };
            return entries.iter().try_for_each(|(key, value)| {
                self.entry(field.number, &self.pool.messages[entry], key, value, out)
                    .map_err(|fault| fault.inside(key))
            });
        }
        let Value::Array(values) = value else {
            return Err(expected("a list", value));
        };
        let mut packed = Vec::new();
        for (number, value) in values.iter().enumerate() {
            match field.kind {
                kind if field.is_packed => self.untagged_value(kind, value, &mut packed).map(|_| ()),
                _ => self.value(field, value, out).map(|_| ()),
            }
            .map_err(|fault| fault.inside(number))?;
        }
        if !packed.is_empty() {
            push_bytes(out, field.number, &packed);
        }
        Ok(())
    }

    fn entry(&self, number: i32, entry: &MessageType, key: &str, value: &Value, out: &mut Vec<u8>) -> Result<()> {
        let mut bytes = Vec::new();
        if let [key_field, value_field] = &entry.fields[..] {
            self.value(key_field, &Value::String(key.to_owned()), &mut bytes)?;
            self.value(value_field, value, &mut bytes)?;
        }
        push_bytes(out, number, &bytes);
        Ok(())
    }

    /// Writes a value with its field's number. Returns whether it is the default.
    pub(super) fn value(&self, field: &FieldType, value: &Value, out: &mut Vec<u8>) -> Result<bool> {
        let mut bytes = Vec::new();
        let kind = match field.kind {
            Kind::Message(message) if field.is_group => {
                push_tag(out, field.number, 3);
                self.message(message, value, out)?;
                push_tag(out, field.number, 4);
                return Ok(false);
            }
            Kind::Message(message) => {
                self.message(message, value, &mut bytes)?;
                push_bytes(out, field.number, &bytes);
                return Ok(false);
            }
            Kind::Scalar(Scalar::String | Scalar::Bytes) => {
                let is_default = self.untagged_value(field.kind, value, &mut bytes)?;
                push_bytes(out, field.number, &bytes);
                return Ok(is_default);
            }
            Kind::Scalar(Scalar::Double | Scalar::Fixed64 | Scalar::Sfixed64) => 1,
            Kind::Scalar(Scalar::Float | Scalar::Fixed32 | Scalar::Sfixed32) => 5,
            _ => 0,
        };
        push_tag(out, field.number, kind);
        self.untagged_value(field.kind, value, out)
    }

    /// Writes a scalar or an enum without the number. Returns whether it is the default.
    fn untagged_value(&self, kind: Kind, value: &Value, out: &mut Vec<u8>) -> Result<bool> {
        let start = out.len();
        match kind {
            Kind::Message(_) => return Err(Fault::new("a message cannot be here")),
            Kind::Enum(index) => varint::push(out, i64::from(self.enumeration(index, value)?) as u64),
            Kind::Scalar(scalar) => match scalar {
                Scalar::Double => out.extend(double(value)?.to_le_bytes()),
                Scalar::Float => out.extend(float(value)?.to_le_bytes()),
                Scalar::Int32 => varint::push(out, i64::from(integer::<i32>(value, "int32")?) as u64),
                Scalar::Int64 => varint::push(out, integer::<i64>(value, "int64")? as u64),
                Scalar::Uint32 => varint::push(out, integer::<u32>(value, "uint32")?.into()),
                Scalar::Uint64 => varint::push(out, integer(value, "uint64")?),
                Scalar::Sint32 => varint::push(
                    out,
                    varint::zigzag(integer::<i32>(value, "sint32")?.into()) & 0xffff_ffff,
                ),
                Scalar::Sint64 => varint::push(out, varint::zigzag(integer(value, "sint64")?)),
                Scalar::Fixed32 => out.extend(integer::<u32>(value, "fixed32")?.to_le_bytes()),
                Scalar::Fixed64 => out.extend(integer::<u64>(value, "fixed64")?.to_le_bytes()),
                Scalar::Sfixed32 => out.extend(integer::<i32>(value, "sfixed32")?.to_le_bytes()),
                Scalar::Sfixed64 => out.extend(integer::<i64>(value, "sfixed64")?.to_le_bytes()),
                Scalar::Bool => out.push(match (value, value.as_str()) {
                    (Value::Bool(value), _) => u8::from(*value),
                    (_, Some("true")) => 1,
                    (_, Some("false")) => 0,
                    _ => return Err(expected("true or false", value)),
                }),
                Scalar::String => match value {
                    Value::String(text) => out.extend(text.bytes()),
                    Value::Number(_) | Value::Bool(_) => out.extend(value.text(Numbers::Decimals).bytes()),
                    _ => return Err(expected("a string", value)),
                },
                Scalar::Bytes => out.extend(base64(value)?),
            },
        }
        Ok(
            out[start..].iter().all(|byte| *byte == 0) && !matches!(kind, Kind::Scalar(Scalar::String | Scalar::Bytes))
                || out.len() == start,
        )
    }

    fn enumeration(&self, index: usize, value: &Value) -> Result<i32> {
        let one = &self.pool.enums[index];
        if *value == Value::Null && one.is_null() {
            return Ok(0);
        }
        let named = one.values.iter().find(|known| value.as_str() == Some(&known.name));
        match named {
            Some(known) => Ok(known.number),
            None => integer(value, "value")
                .ok()
                .filter(|number| !one.is_closed || one.value_name(*number).is_some())
                .ok_or_else(|| expected(&format!("a value of {}", one.name), value)),
        }
    }

    fn well_known(&self, known: WellKnown, message: &MessageType, value: &Value, out: &mut Vec<u8>) -> Result<()> {
        match known {
            WellKnown::Timestamp | WellKnown::Duration => {
                let text = value.as_str().unwrap_or_default();
                let (time, example) = match known {
                    WellKnown::Timestamp => (known::read_timestamp(text), "a time like \"2006-01-02T15:04:05Z\""),
                    _ => (known::read_duration(text), "a duration like \"1.5s\""),
                };
                let (seconds, nanos) = time.ok_or_else(|| expected(example, value))?;
                for (number, value) in [(1, seconds), (2, i64::from(nanos))] {
                    if value != 0 {
                        push_tag(out, number, 0);
                        varint::push(out, value as u64);
                    }
                }
                Ok(())
            }
            WellKnown::FieldMask => {
                let text = value.as_str().ok_or_else(|| expected("a string", value))?;
                for path in text.split(',').filter(|path| !path.is_empty()) {
                    push_bytes(out, 1, known::snake_path(path).as_bytes());
                }
                Ok(())
            }
            WellKnown::Wrapper | WellKnown::List | WellKnown::Struct => match message.fields.first() {
                Some(field) => self.field(field, value, out),
                None => Ok(()),
            },
            WellKnown::Value => {
                let name = match value {
                    Value::Null => "null_value",
                    Value::Number(_) => "number_value",
                    Value::String(_) => "string_value",
                    Value::Bool(_) => "bool_value",
                    Value::Object(_) => "struct_value",
                    Value::Array(_) => "list_value",
                };
                match message.fields.iter().find(|field| field.name == name) {
                    Some(field) => self.value(field, value, out).map(|_| ()),
                    None => Err(expected("another value", value)),
                }
            }
            WellKnown::Any => self.any(value, out),
        }
    }

    fn any(&self, value: &Value, out: &mut Vec<u8>) -> Result<()> {
        let Value::Object(object) = value else {
            return Err(expected("an object", value));
        };
        if object.is_empty() {
            return Ok(());
        }
        let url = object
            .get("@type")
            .and_then(Value::as_str)
            .ok_or_else(|| Fault::new("there is no \"@type\""))?;
        let unknown = || Fault::new(format!("the schema has no type {url}"));
        let index = message_of_url(self.pool, url).ok_or_else(unknown)?;
        let message = &self.pool.messages[index];
        let mut bytes = Vec::new();
        if message.well_known.is_some() {
            let value = object.get("value").ok_or_else(|| Fault::new("there is no \"value\""))?;
            self.message(index, value, &mut bytes)?;
        } else {
            self.fields(message, object.iter().filter(|(name, _)| *name != "@type"), &mut bytes)?;
        }
        push_bytes(out, 1, url.as_bytes());
        push_bytes(out, 2, &bytes);
        Ok(())
    }
}
