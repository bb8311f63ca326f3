//! Encodes the keys and values of records in their formats.

use std::sync::OnceLock;

use kt_common::harm::{Harm, HarmId};
use kt_records::decode::{Primitive, plausible_schema_id};
use kt_records::path::Part;
use kt_schemas::client::Client;
use kt_schemas::framing::{KEY_HEADER, VALUE_HEADER};
use kt_schemas::record::Encoder;

use super::codec::{Codec, Serializer, Style};
use super::description::{Description, Direction};
use super::import::{self, Importer, Preference};
use super::raw_ids::Provenance;
use super::registration::Registration;
use super::{Error, Framing, Result, Setup};
use crate::json_record::{ByteHeaders, JsonRecord, Label};
use crate::producer::{Fields, Record};

#[derive(Debug, Default)]
pub struct Writer {
    key: Side,
    value: Side,
    serializer: Serializer,
    warnings: Vec<String>,
    /// The topic that an import was exported from.
    source_topic: OnceLock<String>,
}

/// The keys or the values.
#[derive(Debug, Default)]
struct Side {
    codec: Codec,
    /// For the lines that name their own format.
    importer: Option<Importer>,
    /// Why the other lines of an import cannot be written: the topic has no subject.
    missing_schema: Option<String>,
}

impl Writer {
    /// Finds the schemas, and registers those that are given in full.
    ///
    /// # Errors
    /// Invalid options, or the registry refuses or does not answer.
    pub fn new(setup: Setup<'_>, topic: &str) -> Result<Self> {
        Self::create(setup, topic, false)
    }

    /// Like [`Self::new`], for records in JSON, which may name their own formats.
    pub fn for_import(setup: Setup<'_>, topic: &str) -> Result<Self> {
        Self::create(setup, topic, true)
    }

    fn create(setup: Setup<'_>, topic: &str, imports: bool) -> Result<Self> {
        let key = setup.describe(Part::Key, Direction::Write)?;
        let value = setup.describe(Part::Value, Direction::Write)?;
        let serializer = Serializer::new(setup, registry_for(setup, [key, value], imports)?);

        let mut warnings = Vec::new();
        if let Some(registry) = &serializer.registry {
            warnings = setup.warnings(registry, Direction::Write);
        }
        warnings.extend(ignored_settings(setup, &serializer, Part::Key, key));
        warnings.extend(ignored_settings(setup, &serializer, Part::Value, value));

        let builder = SideBuilder {
            setup,
            topic,
            serializer: &serializer,
            imports,
        };
        let key = builder.build(Part::Key, key)?;
        let value = builder.build(Part::Value, value)?;
        warnings.extend(serializer.take_warnings());

        Ok(Self {
            key,
            value,
            serializer,
            warnings,
            source_topic: OnceLock::new(),
        })
    }

    /// The settings that are not obeyed, as sentences for the user.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Those that records have caused since the last call.
    pub fn take_new_warnings(&self) -> Vec<String> {
        self.serializer.take_warnings()
    }

    /// All that the settings and the records so far would do.
    pub fn harms(&self) -> Vec<Harm> {
        self.serializer.harms()
    }

    /// Whether a record so far has brought a schema id from its export, as a part of its bytes.
    pub fn has_raw_ids(&self) -> bool {
        let mut importers = [&self.key, &self.value].into_iter().flat_map(|side| &side.importer);

        importers.any(|importer| importer.raw_ids.has_checked_any())
    }

    pub(crate) fn set_source_topic(&self, topic: String) {
        self.source_topic.get_or_init(|| topic);
    }

    /// Of keys, and of values.
    pub fn into_encoders(self) -> Result<(Option<Encoder>, Option<Encoder>)> {
        let encoder = |codec| match codec {
            Codec::Text => Ok(None),
            Codec::Schema {
                encoder,
                id_header: None,
                ..
            } => Ok(Some(*encoder)),
            Codec::Schema { .. } => Err(Error::Setting(
                "this command cannot write schema ids in headers".to_owned(),
            )),
            Codec::Primitive(primitive) => Err(Error::Setting(format!(
                "this command cannot write the format {}",
                primitive.name()
            ))),
        };

        Ok((encoder(self.key.codec)?, encoder(self.value.codec)?))
    }

    fn side(&self, part: Part) -> &Side {
        match part {
            Part::Key => &self.key,
            Part::Value => &self.value,
        }
    }

    /// Whether keys and values are JSON that a schema describes.
    pub fn takes_json(&self) -> (bool, bool) {
        (self.is_json(Part::Key, None), self.is_json(Part::Value, None))
    }

    pub(crate) fn is_json(&self, part: Part, label: Option<&Label>) -> bool {
        let side = self.side(part);
        let names_schema = label.is_some_and(|label| label.primitive().is_none());

        matches!(side.codec, Codec::Schema { .. }) || (names_schema && side.importer.is_some())
    }

    /// Adds a warning for [`Self::take_new_warnings`], unless it has been given before.
    pub(crate) fn warn_once(&self, text: &str) {
        self.serializer.warn_once(text, || text.to_owned());
    }

    /// The format of the keys or values, if they have one without a schema.
    pub(crate) fn primitive(&self, part: Part) -> Option<Primitive> {
        match self.side(part).codec {
            Codec::Primitive(primitive) => Some(primitive),
            Codec::Text | Codec::Schema { .. } => None,
        }
    }

    /// The fields of the values, if a schema describes them.
    pub fn value_fields(&self) -> Option<Fields> {
        match &self.value.codec {
            Codec::Schema { encoder, .. } => super::topic::fields_of(encoder),
            Codec::Text | Codec::Primitive(_) => None,
        }
    }

    pub(crate) fn is_passthrough(&self) -> bool {
        matches!((&self.key.codec, &self.value.codec), (Codec::Text, Codec::Text))
    }

    /// Whether a line of an import that names no format, and has no schema id, is written as it is.
    pub(crate) fn keeps_text(&self) -> bool {
        self.is_passthrough() && self.key.missing_schema.is_none() && self.value.missing_schema.is_none()
    }

    pub(crate) fn adds_headers(&self) -> bool {
        [&self.key, &self.value]
            .iter()
            .any(|side| matches!(side.codec, Codec::Schema { id_header: Some(_), .. }))
    }

    /// Replaces the text in a record with its encoded form.
    ///
    /// # Errors
    /// The text does not fit the format.
    pub fn write(&self, record: &mut Record) -> Result<(), String> {
        let mut whole = JsonRecord::from(record.clone());
        self.write_whole(&mut whole)?;

        *record = whole.into_record()?;
        Ok(())
    }

    pub(crate) fn write_whole(&self, whole: &mut JsonRecord) -> Result<(), String> {
        let labels = [&whole.key_label, &whole.value_label];
        let exported_id = labels
            .into_iter()
            .find_map(|label| label.as_ref()?.id.as_ref()?.parse().ok());
        let are_raw = labels.map(Option::is_none);

        let parts = [
            (Part::Key, &mut whole.record.key, whole.key_label.take()),
            (Part::Value, &mut whole.record.value, whole.value_label.take()),
        ];

        for (part, data, label) in parts {
            if let Some(data) = data {
                let written = self.write_part(part, data, label.as_deref(), &mut whole.headers);
                written.map_err(|why| format!("{}: {why}", part.name()))?;
            }
        }

        let data = [&whole.record.key, &whole.record.value];
        let ids = data.map(|data| data.as_deref().and_then(plausible_schema_id));
        for (index, side) in [&self.key, &self.value].into_iter().enumerate() {
            if let (Some(importer), Codec::Text, true, Some(id)) =
                (&side.importer, &side.codec, are_raw[index], ids[index])
            {
                let provenance = Provenance {
                    topic: self.source_topic.get().map(String::as_str),
                    is_other_registry: exported_id.is_some() && exported_id != ids[1 - index],
                };
                importer.raw_ids.check(&self.serializer, id, provenance);
            }
        }
        Ok(())
    }

    fn write_part(
        &self,
        part: Part,
        data: &mut Vec<u8>,
        label: Option<&Label>,
        headers: &mut ByteHeaders,
    ) -> Result<(), String> {
        let side = self.side(part);
        if let (Codec::Primitive(given), Some(label)) = (&side.codec, label) {
            import::check_primitive(*given, label)?;
        }

        let imported = match (label, &side.importer, &side.missing_schema) {
            (Some(label), Some(importer), _) => {
                Some(importer.codec(&self.serializer, label).map_err(|e| e.to_string())?)
            }
            (_, _, Some(why)) => return Err(why.clone()),
            _ => None,
        };
        let codec = imported.as_deref().unwrap_or(&side.codec);

        // Readers prefer such a header to the id before the data, so an outdated one would corrupt the record.
        let header_name = if part == Part::Key { KEY_HEADER } else { VALUE_HEADER };
        if matches!(codec, Codec::Schema { .. }) || label.is_some_and(|label| label.id.is_some()) {
            headers.retain(|(name, _)| name != header_name.as_bytes());
        }
        if let Codec::Schema {
            id_header: Some(id), ..
        } = codec
        {
            headers.push((header_name.into(), Some(id.clone())));
        }

        if matches!(codec, Codec::Text) {
            return Ok(());
        }
        let text = String::from_utf8(std::mem::take(data)).map_err(|e| format!("it is not UTF-8: {e}"))?;
        self.serializer.append(codec, &text, data)
    }

    /// Appends a key or a value. Only for a writer that adds no headers.
    #[inline]
    pub(crate) fn append(&self, part: Part, text: &str, out: &mut Vec<u8>) -> Result<(), String> {
        let appended = self.serializer.append(&self.side(part).codec, text, out);

        appended.map_err(|why| format!("{}: {why}", part.name()))
    }
}

/// Without a registry, records have no schema id before their data.
fn registry_for(setup: Setup<'_>, parts: [Description<'_>; 2], imports: bool) -> Result<Option<Client>> {
    let has_schema = parts.iter().any(|part| matches!(part, Description::Schema(_)));
    let lacks_file = parts
        .iter()
        .any(|part| matches!(part, Description::Schema(schema) if schema.file.is_none()));

    match setup.formats.framing {
        // Records without a schema need no registry, so its settings may be wrong.
        _ if !has_schema && imports => Ok(setup.known_registry().unwrap_or_default()),
        _ if !has_schema => Ok(None),
        Some(Framing::None) if !lacks_file => Ok(None),
        None if !lacks_file => setup.known_registry(),
        _ => setup.registry().map(Some),
    }
}

/// An application's properties can name a format that the command line does not.
fn ignored_settings(
    setup: Setup<'_>,
    serializer: &Serializer,
    part: Part,
    description: Description<'_>,
) -> Vec<String> {
    if !matches!(description, Description::Unspecified) || setup.is_script {
        return Vec::new();
    }

    let is_text = |class: &str| {
        ["StringSerializer", "ByteArraySerializer"]
            .iter()
            .any(|name| class.trim().ends_with(name))
    };
    let names = ["serializer", "schema", "schema.file", "schema.id"].into_iter();
    let given = names.filter(|name| setup.of_part(part, name).is_some_and(|value| !is_text(value)));

    let part = part.name();
    let mut warnings = Vec::new();

    for property in given.map(|name| format!("{part}.{name}")) {
        if setup.own.contains_key(&property) {
            serializer.add_harm(Harm::new(
                HarmId::MISSING_SCHEMA,
                format!("{property} has no effect without a format, so the {part}s would be written as text"),
                format!("add --{part}-format"),
            ));
        } else {
            warnings.push(format!(
                "note: {property} is ignored; without --{part}-format, {part}s are written as they are"
            ));
        }
    }
    warnings
}

struct SideBuilder<'a> {
    setup: Setup<'a>,
    topic: &'a str,
    serializer: &'a Serializer,
    imports: bool,
}

impl SideBuilder<'_> {
    fn build(&self, part: Part, description: Description<'_>) -> Result<Side> {
        let Self {
            setup,
            topic,
            serializer,
            imports,
        } = *self;
        let mut side = Side::default();

        let described = match description {
            Description::Schema(described) => described,
            Description::Primitive(primitive) => {
                return Ok(Side {
                    codec: Codec::Primitive(primitive),
                    ..side
                });
            }
            Description::Unspecified if imports => {
                side.importer = Some(Importer::new(part, topic, Preference::None, self.style(part, None)));
                return Ok(side);
            }
            Description::Unspecified | Description::Text => return Ok(side),
        };

        let style = self.style(part, described.message);
        let registration = Registration {
            part,
            described,
            setup,
            topic,
            serializer,
        };
        let preference = match registration.target() {
            Ok(target) if registration.is_pinned() => Preference::Pinned(target),
            Ok(target) => Preference::Latest(target),
            Err(Error::Registry(e)) if e.is_not_found() && imports && !registration.is_pinned() => {
                side.missing_schema = Some(e.to_string());
                Preference::None
            }
            Err(e) => return Err(e),
        };

        if let Preference::Pinned(target) | Preference::Latest(target) = &preference {
            side.codec = serializer.codec(part, target.clone(), &style)?;
        }
        side.importer = imports.then(|| Importer::new(part, topic, preference, style));
        Ok(side)
    }

    fn style(&self, part: Part, message: Option<&str>) -> Style {
        let class = self.setup.of_part(part, "schema.id.serializer");
        let has_id_in_header = match class.and_then(|class| class.trim().rsplit('.').next()) {
            None | Some("PrefixSchemaIdSerializer") => false,
            Some("HeaderSchemaIdSerializer") => true,
            Some(other) => {
                self.serializer.warn_once(other, || {
                    format!(
                        "{}.schema.id.serializer is ignored: kt does not have {other}",
                        part.name()
                    )
                });
                false
            }
        };

        Style {
            message: message.map(str::to_owned),
            dialect: self.setup.dialect(),
            has_id_in_header,
        }
    }
}
