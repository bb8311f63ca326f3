//! Turns formats and properties into a decoder of keys and values.

use kt_records::Decoder;
use kt_records::decode::{self, Given, Missing, SchemaDecoder, Settings, Side, Source};
use kt_records::path::Part;
use kt_schemas::client::Client;
use kt_schemas::console::Formatter;

use super::description::{Description, Direction, WithSchema};
use super::properties::VALIDATES;
use super::{Decoding, Error, Framing, Result, Setup, Unspecified, proto, schema_file};

/// Returns no decoder if records are left as they are.
///
/// # Errors
/// A schema or a setting of the registry is invalid.
pub fn decoder(setup: Setup<'_>, unspecified: Unspecified) -> Result<Decoding<Option<Box<dyn Decoder>>>> {
    let Decoding { decoder, warnings } = schema_decoder(setup, unspecified)?;

    Ok(Decoding {
        decoder: (!decoder.is_passthrough()).then(|| Box::new(decoder) as Box<dyn Decoder>),
        warnings,
    })
}

/// Like [`decoder`], but also returns a decoder that changes nothing.
pub fn schema_decoder(setup: Setup<'_>, unspecified: Unspecified) -> Result<Decoding<SchemaDecoder>> {
    let known_registry = match unspecified {
        Unspecified::Detect => setup.known_registry()?,
        Unspecified::AsIs => None,
    };
    let detects = known_registry.is_some();

    let is_confluent = setup.confluent.is_some();
    let validates = setup.flag(VALIDATES).or(is_confluent.then_some(true));
    let formatter = Formatter {
        preserves_field_names: setup.flag("preserve.json.field.name") == Some(true),
        validates: validates == Some(true),
    };
    let settings = Settings {
        key: side(setup, Part::Key, detects)?,
        value: side(setup, Part::Value, detects)?,
        dialect: setup.dialect(),
        is_confluent,
        formatter: setup.is_confluents_script().then_some(formatter),
        validates,
    };

    let registry = match known_registry {
        Some(registry) => Ok(registry),
        None => registry_for(setup, [&settings.key.source, &settings.value.source])?,
    };
    let warnings = registry
        .as_ref()
        .map(|registry| setup.warnings(registry, Direction::Read));

    Ok(Decoding {
        warnings: warnings.unwrap_or_default(),
        decoder: SchemaDecoder::new(settings, registry),
    })
}

/// The inner error is reported only when a record turns out to need the registry.
fn registry_for(setup: Setup<'_>, sources: [&Source; 2]) -> Result<Result<Client, Missing>> {
    if sources
        .iter()
        .any(|source| matches!(source, Source::Auto | Source::Registry(_)))
    {
        return setup.registry().map(Ok);
    }
    if !sources
        .iter()
        .any(|source| matches!(source, Source::File(given) if given.uses_registry()))
    {
        return Ok(Err(Missing::NoRegistry));
    }

    // Records without a schema id need no registry, so its settings may be wrong.
    Ok(match setup.known_registry() {
        Ok(registry) => registry.ok_or(Missing::NoRegistry),
        Err(e) => Err(Missing::Failed(e.to_string())),
    })
}

fn side(setup: Setup<'_>, part: Part, detects: bool) -> Result<Side> {
    let source = match setup.describe(part, Direction::Read)? {
        Description::Unspecified if detects => Source::Detected,
        Description::Unspecified | Description::Text => Source::AsIs,
        Description::Primitive(primitive) => Source::Primitive(primitive),
        Description::Schema(schema) => source_of(setup, schema)?,
    };

    let strategy = setup.of_part(part, "subject.name.strategy");
    Ok(Side {
        source,
        has_topic_subject: strategy.is_none_or(|class| !class.trim().ends_with("RecordNameStrategy")),
    })
}

fn source_of(setup: Setup<'_>, described: WithSchema<'_>) -> Result<Source> {
    let (Some(file), Some(kind)) = (described.file, described.schema_type) else {
        return Ok(described.schema_type.map_or(Source::Auto, Source::Registry));
    };

    let schema = schema_file::parse_lenient(file, kind, &proto::directories(&setup.formats.proto_path))?;
    let framing = setup.formats.framing.map(|framing| match framing {
        Framing::Registry => decode::Framing::Registry,
        Framing::None => decode::Framing::None,
    });

    let given = Given::new(&file.path.to_string_lossy(), schema, described.message, framing);
    Ok(Source::File(Box::new(given.map_err(Error::Schema)?)))
}
