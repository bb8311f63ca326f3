//! The [`Blueprint`] of Protobuf's messages. The first forms have the indexes of their messages in the pool.

use super::Schema;
use super::pool::{FieldType, Kind, MessageType, Scalar, WellKnown};
use super::tree::Label;
use crate::InvalidSchema;
use crate::blueprint::{Blueprint, Field, Form, FormId, Numbers, Presence, Size, Time};

impl Schema {
    pub(crate) fn blueprint(&self, message: &[usize]) -> Result<Blueprint, InvalidSchema> {
        let mut all = Blueprint {
            forms: vec![Form::Null; self.pool.messages.len()],
            root: self.message(message).map_err(|e| InvalidSchema(e.0))?,
            is_partial: false,
        };
        for (id, message) in self.pool.messages.iter().enumerate() {
            all.forms[id] = self.form_of_message(message, &mut all);
        }
        Ok(all)
    }

    fn form_of_message(&self, message: &MessageType, all: &mut Blueprint) -> Form {
        match (message.well_known, &message.fields[..]) {
            (Some(WellKnown::Timestamp), _) => Form::Time(Time::IsoTimestamp),
            (Some(WellKnown::Duration), _) => Form::symbols(["0.250s", "1s", "30s", "600s", "3600s"]),
            (Some(WellKnown::FieldMask), _) => Form::symbols(["id", "name", "id,name"]),
            (Some(WellKnown::Any), _) => Form::Object(Vec::new()),
            (
                Some(WellKnown::Wrapper),
                [
                    FieldType {
                        kind: Kind::Scalar(scalar),
                        ..
                    },
                ],
            ) => form_of_scalar(*scalar),
            (Some(WellKnown::List), _) => Form::list(all.add(Form::text())),
            (Some(WellKnown::Struct), _) => Form::Map {
                keys: all.add(Form::text()),
                values: all.add(Form::text()),
                size: Size::default(),
            },
            (Some(WellKnown::Value | WellKnown::Wrapper), _) => Form::text(),
            (None, [key, value]) if message.is_entry => Form::Map {
                keys: self.form_of_field(key, all),
                values: self.form_of_field(value, all),
                size: Size::default(),
            },
            (None, fields) => {
                let fields = fields.iter().filter(|field| !field.is_extension).map(|field| Field {
                    name: field.name.clone(),
                    form: self.form_of_field(field, all),
                    presence: match field.oneof {
                        Some(oneof) => Presence::OneOf(oneof),
                        None if field.has_presence && field.label != Some(Label::Required) => Presence::Optional,
                        None => Presence::Required,
                    },
                });
                Form::Object(fields.collect())
            }
        }
    }

    fn form_of_field(&self, field: &FieldType, all: &mut Blueprint) -> FormId {
        let one = match field.kind {
            Kind::Message(entry) if self.pool.messages[entry].is_entry => return entry,
            Kind::Message(message) => message,
            Kind::Scalar(scalar) => all.add(form_of_scalar(scalar)),
            Kind::Enum(index) => all.add(Form::symbols(
                self.pool.enums[index].values.iter().map(|value| value.name.as_str()),
            )),
        };
        if field.label == Some(Label::Repeated) {
            all.add(Form::list(one))
        } else {
            one
        }
    }
}

fn form_of_scalar(scalar: Scalar) -> Form {
    Form::Number(match scalar {
        Scalar::Double | Scalar::Float => Numbers::ANY,
        Scalar::Int32 | Scalar::Sint32 | Scalar::Sfixed32 => Numbers::integers(i32::MIN, i32::MAX),
        Scalar::Int64 | Scalar::Sint64 | Scalar::Sfixed64 => Numbers::integers(i64::MIN, i64::MAX),
        Scalar::Uint32 | Scalar::Fixed32 => Numbers::integers(0, u32::MAX),
        Scalar::Uint64 | Scalar::Fixed64 => Numbers::integers(0, u64::MAX),
        Scalar::Bool => return Form::boolean(),
        Scalar::String => return Form::text(),
        Scalar::Bytes => return Form::formatted("base64"),
    })
}
