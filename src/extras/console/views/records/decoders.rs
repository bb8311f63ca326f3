//! What a visitor sees of a record. Every page that shows or filters records takes its decoders from here.

use std::collections::BTreeSet;
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use kt_apply::connect::stored::HideSecrets;
use kt_common::command::Command;
use kt_java::deserialize::Deserializer;
use kt_records::path::Part;
use kt_records::{Decoder, DecodingWarning, Fit, Received, Selection, Spelling, json};
use parking_lot::Mutex;

use super::filters::TEXT_SEARCH;
use crate::page::Failure;
use crate::parts::bytes;
use crate::parts::json::Node;
use crate::team::mask::Masks;
use crate::team::quotes::{HideTraces, redact_warning};
use crate::visit::Visit;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    BySchema,
    Java(Deserializer),
    Hex,
    Base64,
}

/// Each with its name in addresses, and for people.
pub const FORMATS: [(&str, &str, Format); 9] = [
    ("", "Schema or text", Format::BySchema),
    ("text", "Text", Format::Java(Deserializer::String)),
    ("short", "Short", Format::Java(Deserializer::Short)),
    ("int", "Integer", Format::Java(Deserializer::Integer)),
    ("long", "Long", Format::Java(Deserializer::Long)),
    ("float", "Float", Format::Java(Deserializer::Float)),
    ("double", "Double", Format::Java(Deserializer::Double)),
    ("hex", "Hex", Format::Hex),
    ("base64", "Base64", Format::Base64),
];

pub fn format(visit: &Visit, field: &str) -> Result<Format, Failure> {
    let name = visit.params.get(field).unwrap_or_default();
    FORMATS
        .iter()
        .find(|(own, ..)| *own == name)
        .map(|(.., format)| *format)
        .ok_or_else(|| Failure::invalid(format!("There is no decoder '{name}'.")))
}

/// Adds the options with which `kt consume` decodes as the page does, also in a pipe.
pub fn add_options(visit: &Visit, mut command: Command) -> Result<Command, Failure> {
    let has_registry = visit.registry_url().is_some();
    let mut uses_registry = false;

    for part in ["key", "value"] {
        let option = format!("{part}-format");

        command = match format(visit, &format!("{part}_as"))? {
            Format::BySchema if has_registry => {
                uses_registry = true;
                command.option(&option, "auto")
            }
            Format::BySchema => command,
            Format::Hex => command.option(&option, "hex"),
            Format::Base64 => command.option(&option, "base64"),
            Format::Java(Deserializer::Short) => command.option(&option, "short"),
            Format::Java(Deserializer::Integer) => command.option(&option, "int"),
            Format::Java(Deserializer::Long) => command.option(&option, "long"),
            Format::Java(Deserializer::String) => command.option(&option, "string"),
            Format::Java(class) => command.option(
                &format!("{part}-deserializer"),
                format!("org.apache.kafka.common.serialization.{class:?}Deserializer"),
            ),
        };
    }

    if uses_registry {
        command = visit.with_registry(command.option("avro-json", "readable"));
    }
    Ok(command)
}

/// A page shows hex with spaces between the bytes, and `kt consume` without. A filter on such a part must follow.
pub fn as_command_filter(visit: &Visit, filter: &str) -> Result<String, Failure> {
    let is_hex = |part: &str| Ok::<_, Failure>(format(visit, &format!("{part}_as"))? == Format::Hex);

    // The other part may be text, whose spaces stay.
    if filter.starts_with(TEXT_SEARCH) && (is_hex("key")? || is_hex("value")?) {
        return Ok(filter.replace(' ', " ?"));
    }

    for part in ["key", "value"] {
        if filter.starts_with(part) && is_hex(part)? {
            return Ok(filter.replace(' ', ""));
        }
    }
    Ok(filter.to_owned())
}

/// The decoders for pages and filters, which see Avro's readable values.
pub fn of(visit: &Visit) -> Result<Vec<Box<dyn Decoder>>, Failure> {
    in_spelling(visit, Spelling::Logical)
}

/// Secrets are hidden before a format could disguise them, and masks come last.
pub fn in_spelling(visit: &Visit, spelling: Spelling) -> Result<Vec<Box<dyn Decoder>>, Failure> {
    let schemas = Selection {
        decoders: visit.cluster.schema_decoders(spelling)?,
        filters: Vec::new(),
    };
    let chosen = Chosen {
        key: format(visit, "key_as")?,
        value: format(visit, "value_as")?,
        schemas,
        misfit: Mutex::default(),
        is_masked: visit
            .params
            .exact("topic")
            .is_some_and(|topic| !visit.rights.masks(topic).is_empty()),
    };
    Ok(vec![
        Box::new(HideSecrets),
        Box::new(HideTraces(visit.rights.clone())),
        Box::new(chosen),
        Box::new(Masks(visit.rights.clone())),
    ])
}

#[derive(Debug)]
struct Chosen {
    key: Format,
    value: Format,
    schemas: Selection,
    misfit: Mutex<Option<String>>,
    is_masked: bool,
}

impl Chosen {
    fn redacted(&self, warning: DecodingWarning) -> DecodingWarning {
        if self.is_masked {
            redact_warning(&warning)
        } else {
            warning
        }
    }

    /// `None` leaves the bytes as they are.
    fn text(&self, format: Format, data: Option<&[u8]>) -> Option<String> {
        let warn =
            |why| *self.misfit.lock() = Some(format!("showing raw records where they do not fit the decoder: {why}"));
        match format {
            Format::BySchema => None,
            Format::Java(class) => class.text(data?).map_err(warn).ok().map(Into::into),
            Format::Hex => Some(bytes::hex(data?)),
            Format::Base64 => Some(BASE64_STANDARD.encode(data?)),
        }
    }
}

impl Decoder for Chosen {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        let (key, value) = (self.text(self.key, record.key), self.text(self.value, record.value));
        let rest = Received {
            key: record.key.filter(|_| self.key == Format::BySchema),
            value: record.value.filter(|_| self.value == Format::BySchema),
            ..record.clone()
        };
        let decoded = self.schemas.apply(&rest, &mut |r| {
            then(&Received {
                key: key.as_deref().map(str::as_bytes).or(r.key).or(record.key),
                value: value.as_deref().map(str::as_bytes).or(r.value).or(record.value),
                ..r.clone()
            });
        });
        decoded.map_err(|e| {
            let failure = DecodingWarning::failure(kt_pipeline::Error::from(e).to_string());
            self.redacted(failure).text
        })
    }

    fn write_labels(&self, raw: &Received<'_>, decoded: &Received<'_>, out: &mut Vec<u8>) {
        for decoder in &self.schemas.decoders {
            decoder.write_labels(raw, decoded, out);
        }

        let parts = [
            ("key", self.key, raw.key, decoded.key),
            ("value", self.value, raw.value, decoded.value),
        ];
        for (part, format, before, after) in parts {
            let name = match format {
                // The bytes are as they were, or do not fit the decoder.
                _ if before == after => continue,
                Format::BySchema => continue,
                Format::Hex => "hex",
                Format::Base64 => "base64",
                Format::Java(Deserializer::Short) => "short",
                Format::Java(Deserializer::Integer) => "int",
                Format::Java(Deserializer::Long) => "long",
                Format::Java(_) => json::DISPLAY_FORMAT,
            };
            json::put_label(out, part, "format", name);
        }
    }

    fn take_warning(&self) -> Option<String> {
        self.take_decoding_warning().map(|warning| warning.text)
    }

    fn take_decoding_warning(&self) -> Option<DecodingWarning> {
        self.schemas
            .decoders
            .iter()
            .find_map(|decoder| decoder.take_decoding_warning())
            .map(|warning| self.redacted(warning))
            .or_else(|| self.misfit.lock().take().map(DecodingWarning::failure))
    }

    fn fit(&self, record: &Received<'_>, part: Part, validates: bool) -> Fit {
        self.schemas.fit(record, part, validates)
    }
}

/// Notes the fields of the first records, also of those that no filter passes, for the search box to offer.
#[derive(Clone, Debug, Default)]
pub struct FieldNames(Arc<Mutex<(usize, BTreeSet<String>)>>);

impl FieldNames {
    const RECORDS: usize = 50;

    pub fn take(&self) -> BTreeSet<String> {
        std::mem::take(&mut self.0.lock().1)
    }

    fn add(&self, r: &Received<'_>) {
        let (seen, names) = &mut *self.0.lock();
        if *seen == Self::RECORDS {
            return;
        }
        *seen += 1;
        for (part, data) in [("key", r.key), ("value", r.value)] {
            data.filter(|data| data.len() <= bytes::PAGE_BYTES)
                .and_then(Node::of_container)
                .unwrap_or(Node::Scalar(""))
                .paths(part, names);
        }
        r.headers
            .iter()
            .for_each(|(name, _)| Node::Scalar("").paths(&format!("header.{name}"), names));
    }
}

impl Decoder for FieldNames {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        self.add(record);
        then(record);
        Ok(())
    }
}
