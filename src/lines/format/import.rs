//! Encodes the keys or values of a decoded export again, as its lines name their formats.
//!
//! An id means another schema in another registry, so a schema is recognized by its fingerprint.

use std::collections::HashMap;
use std::sync::Arc;

use kt_common::harm::{Harm, HarmId};
use kt_records::decode::{Primitive, fingerprint, format_name};
use kt_records::json::DISPLAY_FORMAT;
use kt_records::path::Part;
use kt_schemas::client::{Client, ClientError, SchemaText};
use kt_schemas::framing::SchemaId;
use kt_schemas::record::Dialect;
use kt_schemas::{Schema, SchemaType};
use parking_lot::Mutex;

use super::codec::{Codec, Serializer, Style, Target};
use super::raw_ids::RawIds;
use super::{Error, Result};
use crate::json_record::Label;

/// What the command line says about the schema.
#[derive(Debug)]
pub(super) enum Preference {
    None,
    /// It names only a format. The subject's latest schema is for the records whose own is not among its versions.
    Latest(Target),
    Pinned(Target),
}

#[derive(Debug)]
pub(super) struct Importer {
    part: Part,
    subject: String,
    preference: Preference,
    style: Style,
    codecs: Mutex<HashMap<Label, Arc<Codec>>>,
    pub raw_ids: RawIds,
}

impl Importer {
    pub fn new(part: Part, topic: &str, preference: Preference, style: Style) -> Self {
        Self {
            part,
            subject: format!("{topic}-{}", part.name()),
            preference,
            style,
            codecs: Mutex::default(),
            raw_ids: RawIds::new(part, topic),
        }
    }

    pub fn codec(&self, serializer: &Serializer, label: &Label) -> Result<Arc<Codec>> {
        let mut codecs = self.codecs.lock();
        if let Some(codec) = codecs.get(label) {
            return Ok(codec.clone());
        }

        let codec = Arc::new(self.create(serializer, label)?);
        codecs.insert(label.clone(), codec.clone());
        Ok(codec)
    }

    fn create(&self, serializer: &Serializer, label: &Label) -> Result<Codec> {
        if let (Some(primitive), Preference::None) = (label.primitive(), &self.preference) {
            return Ok(Codec::Primitive(primitive));
        }

        if label.format.as_deref() == Some(DISPLAY_FORMAT) && matches!(self.preference, Preference::None) {
            return Err(Error::Setting(format!(
                "it was decoded for display. Export it without a deserializer or formatter, or write the text with \
                 '--{}-format string'",
                self.part.name()
            )));
        }

        let target = self.target(serializer, label)?;
        let dialect = [Dialect::Readable, Dialect::Exact]
            .into_iter()
            .find(|dialect| label.format.as_deref() == Some(format_name(SchemaType::Avro, *dialect)));
        if dialect == Some(Dialect::Readable)
            && matches!(&target.schema, Schema::Avro(schema) if schema.has_ambiguous_union())
        {
            serializer.add_harm(Harm::new(
                HarmId::AMBIGUOUS_UNION,
                "the export does not name the branches of its unions, so a long may become an int, or bytes a string",
                "export the records again with '--avro-json standard'",
            ));
        }

        if label.id.is_none() && label.primitive().is_none() && target.id.is_some() && !serializer.has_chosen_framing {
            serializer.add_harm(Harm::new(
                HarmId::WRONG_SCHEMA_ID,
                "the records were exported without a schema id, and would get one, because a registry is known",
                "add '--framing none' to keep them as they were, or '--framing registry' to give them the id",
            ));
        }

        let had_id_in_header = matches!(id_of(label), Some(SchemaId::Guid(_)));

        let style = Style {
            message: self.style.message.clone().or_else(|| label.message.clone()),
            dialect: dialect.unwrap_or(self.style.dialect),
            has_id_in_header: self.style.has_id_in_header || (had_id_in_header && target.guid.is_some()),
        };
        if let (Some(given), Some(named)) = (&self.style.message, &label.message)
            && given.rsplit('.').next() != named.rsplit('.').next()
        {
            return Err(Error::Schema(format!(
                "it was exported as the message {named}, not {given}; omit --message"
            )));
        }
        serializer.codec(self.part, target, &style)
    }

    fn target(&self, serializer: &Serializer, label: &Label) -> Result<Target> {
        let latest = match &self.preference {
            Preference::Pinned(target) => return Ok(target.clone()),
            Preference::Latest(target) => Some(target),
            Preference::None => None,
        };

        let why = match (&serializer.registry, &label.fingerprint, id_of(label)) {
            (_, None, _) => "which the line does not identify beyond its own registry".to_owned(),
            (_, _, None) => "which was in a file".to_owned(),
            (None, ..) => "and no registry is named with --schema-registry".to_owned(),
            (Some(registry), Some(wanted), Some(id)) => match self.search(serializer, registry, wanted, &id)? {
                Some(target) => return Ok(target),
                None => format!(
                    "which {} has neither in the subject {} nor as id {id}",
                    registry.url(),
                    self.subject
                ),
            },
        };
        latest.cloned().ok_or_else(|| self.refusal(&why))
    }

    fn search(
        &self,
        serializer: &Serializer,
        registry: &Client,
        wanted: &str,
        exported_id: &SchemaId,
    ) -> Result<Option<Target>> {
        let if_wanted = |id: &SchemaId, text: &SchemaText| {
            let schema = registry.parse(&id.to_string(), text)?;
            (fingerprint(&schema) == wanted)
                .then(|| serializer.admit(registry, id, schema, Some(&self.subject)))
                .transpose()
        };

        // Versions can differ in nothing but their references or metadata, so one with the same id comes first.
        let mut versions = Vec::new();
        for number in ClientError::if_found(registry.versions(&self.subject))?.unwrap_or_default() {
            versions.push(registry.version(&self.subject, &number.to_string())?);
        }
        versions.sort_by_key(|version| SchemaId::Id(version.id) == *exported_id);

        for version in versions.iter().rev() {
            if let Some(target) = if_wanted(&SchemaId::Id(version.id), &version.schema)? {
                return Ok(Some(target));
            }
        }

        if !matches!(self.preference, Preference::None) {
            return Ok(None);
        }
        let Some(text) = ClientError::if_found(registry.text_of(exported_id, Some(&self.subject)))? else {
            return Ok(None);
        };

        let target = if_wanted(exported_id, &text)?;
        if target.is_some() && !versions.is_empty() {
            serializer.warn_once(&self.subject, || {
                format!(
                    "note: records are written with schema {exported_id}, which is not a version of {}",
                    self.subject
                )
            });
        }
        Ok(target)
    }

    fn refusal(&self, why: &str) -> Error {
        let part = self.part.name();
        let file_options = match self.part {
            Part::Key => "--key-schema",
            Part::Value => "--avsc, --proto or --json-schema",
        };

        Error::Schema(format!(
            "it was decoded with a schema, {why}. Name its file with {file_options}, use the topic's latest schema with \
             '--{part}-format auto', or write the JSON as text with '--{part}-format string'"
        ))
    }
}

fn id_of(label: &Label) -> Option<SchemaId> {
    let id = label.id.as_ref()?;

    Some(id.parse().map_or_else(|_| SchemaId::Guid(id.clone()), SchemaId::Id))
}

/// Hex is also valid Base64, so the wrong one of the two would not fail by itself.
pub(super) fn check_primitive(given: Primitive, label: &Label) -> Result<(), String> {
    match label.primitive() {
        Some(named) if named != given => Err(format!("it was exported as {}, not as {}", named.name(), given.name())),
        _ => Ok(()),
    }
}
