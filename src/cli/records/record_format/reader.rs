//! Turns the options and properties of a tool into a decoder of keys and values.

use std::path::Path;

use kt_client::props::Properties;
use kt_ops::records::Decoder;
pub use kt_ops::records::decode::Texts;
use kt_ops::records::decode::{self, Given, Missing, SchemaDecoder, Settings, Side, Source};
use kt_schemas::SchemaType;
use kt_schemas::record::Dialect;

use super::options::{self, Choice, Format, Framing};
use super::properties::{Sources, VALIDATES};
use super::{proto_files, schema_file};
use crate::scripts::console_consumer::formatter::{FormatError, Received};
use crate::{CliError, CliResult, Parsed, Ui};

/// What holds unless an option says otherwise.
#[derive(Clone, Copy)]
struct Defaults {
    is_automatic: bool,
    is_readable: bool,
}

/// Reads keys and values.
#[derive(Debug)]
pub struct Reader(SchemaDecoder);

impl Reader {
    /// `client` are the client's properties, `own` the formatter's, and `formatter` its class.
    ///
    /// # Errors
    /// Invalid options, or a schema file that cannot be read.
    pub fn new(ui: &Ui, options: &Parsed, client: &Properties, own: &Properties, formatter: &str) -> CliResult<Self> {
        let is_on_terminal = ui.out_is_for_people();
        let is_automatic = is_on_terminal && formatter == crate::scripts::console_consumer::options::DEFAULT_FORMATTER;
        Self::with_defaults(
            ui,
            options,
            client,
            own,
            formatter,
            Defaults {
                is_automatic,
                is_readable: is_on_terminal && !ui.wants_data(),
            },
        )
    }

    /// Reads as on a terminal, wherever the output goes.
    pub(crate) fn as_for_people(ui: &Ui, options: &Parsed, client: &Properties) -> CliResult<Self> {
        Self::with_defaults(
            ui,
            options,
            client,
            &Properties::new(),
            "",
            Defaults {
                is_automatic: true,
                is_readable: true,
            },
        )
    }

    fn with_defaults(
        ui: &Ui,
        options: &Parsed,
        client: &Properties,
        own: &Properties,
        formatter: &str,
        defaults: Defaults,
    ) -> CliResult<Self> {
        let confluent = options::format_of_formatter(formatter);
        let sources = Sources {
            options,
            client,
            own,
            is_confluent: confluent.is_some(),
        };
        let (choice, framing) = (Choice::parse(options)?, Framing::of(options)?);
        let dialect = sources.dialect(defaults.is_readable)?;
        let mut registry = if defaults.is_automatic {
            sources.known_registry()?
        } else {
            None
        };
        let default = confluent.or(registry.is_some().then_some(Format::Auto));
        let proto_path = proto_files::directories(options);
        let framing = framing.map(|framing| match framing {
            Framing::Registry => decode::Framing::Registry,
            Framing::None => decode::Framing::None,
        });
        let side = |name, format: Option<Format>, file: Option<(&str, SchemaType)>, message| -> CliResult<Side> {
            let format = format.or(default.filter(|_| !own.contains_key(&format!("{name}.deserializer"))));
            let source = match (file, format) {
                (Some((path, kind)), _) => {
                    let schema = schema_file::parse(Path::new(path), kind, &proto_path)?;
                    let given = Given::new(path, schema, message, framing, dialect).map_err(CliError::failed)?;
                    Source::File(Box::new(given))
                }
                (None, Some(format)) => format.schema_type().map_or(Source::Auto, Source::Registry),
                (None, None) => Source::AsIs,
            };
            let strategy = sources.get(&format!("{name}.subject.name.strategy"));
            Ok(Side {
                source,
                has_topic_subject: strategy.is_none_or(|class| !class.trim().ends_with("RecordNameStrategy")),
            })
        };
        let value_file = choice.file.as_deref().zip(choice.value.and_then(Format::schema_type));
        let key = side("key", choice.key, sources.key_file(&choice)?, None)?;
        let message = choice.message.as_deref();
        let value = side("value", choice.value, value_file, message)?;
        let any = |test: fn(&Source) -> bool| test(&key.source) || test(&value.source);
        if registry.is_none() && any(|source| matches!(source, Source::Auto | Source::Registry(_))) {
            registry = Some(sources.registry()?);
        }
        let mut registry = registry.ok_or(Missing::NoRegistry);
        if registry.is_err() && any(|source| matches!(source, Source::File(given) if given.uses_registry())) {
            // Records without an id need no registry, so its settings may be wrong.
            let known = sources.known_registry().map_err(|e| Missing::Failed(e.to_string()));
            registry = known.and_then(|known| known.ok_or(Missing::NoRegistry));
        }
        for warning in registry.iter().flat_map(|registry| sources.warnings(registry)) {
            ui.warn(&warning)?;
        }
        let settings = Settings {
            key,
            value,
            dialect,
            is_confluent: sources.is_confluent,
            validates: sources.flag(VALIDATES).or(sources.is_confluent.then_some(true)),
        };
        Ok(Self(SchemaDecoder::new(settings, registry)))
    }

    /// Decodes for people whatever the registry knows, and leaves the rest as it is.
    pub fn automatic(registry: kt_schemas::client::Client) -> Self {
        Self(SchemaDecoder::automatic(registry, Dialect::Readable))
    }

    /// Whether records are left as they are.
    pub fn is_passthrough(&self) -> bool {
        self.0.is_passthrough()
    }

    /// Reads the key and value of a record.
    ///
    /// # Errors
    /// The record does not have the requested format.
    pub fn read(&self, r: &Received<'_>) -> Result<Texts, FormatError> {
        self.0.read(r).map_err(FormatError::Data)
    }

    /// What to tell the user, once.
    pub fn take_warning(&self) -> Option<String> {
        self.0.take_warning()
    }

    /// `None` if records are left as they are.
    pub(crate) fn into_decoder(self) -> Option<Box<dyn Decoder>> {
        (!self.is_passthrough()).then(|| Box::new(self.0) as Box<dyn Decoder>)
    }
}
