//! The options that choose the schemas of keys and values. [`kt_lines::format`] reads and writes records by them.

use std::path::PathBuf;
use std::sync::LazyLock;

use clap::ValueEnum;
use kt_client::props::Properties;
use kt_lines::format::{self, Format, Formats, Framing, SchemaFile, Setup, URL_VARIABLE, Unspecified};
use kt_records::Decoder;
use kt_records::decode::Primitive;

use crate::{CliError, CliResult, Ui, cluster};

const DEFAULT_REGISTRY: &str = "http://localhost:8081";
pub const HEADING: &str = "Schemas";

// Each option names its heading, because `next_help_heading` would also apply to the options that follow this group.
#[derive(Debug, Default, clap::Args)]
pub struct FormatArgs {
    /// How values are written: avro, protobuf, json-schema, or auto for their schema in the registry. You see and enter
    /// them as JSON. Without a schema: string, hex, base64, short, int or long.
    #[arg(long, value_name = "FORMAT", ignore_case = true, hide_possible_values = true, help_heading = HEADING)]
    pub value_format: Option<FormatName>,
    /// Like --value-format, for keys.
    #[arg(long, value_name = "FORMAT", ignore_case = true, hide_possible_values = true, help_heading = HEADING)]
    pub key_format: Option<FormatName>,
    /// The default is schema.registry.url in the properties or the context, then $SCHEMA_REGISTRY_URL, then
    /// localhost:8081.
    #[arg(long, value_name = "URL", help_heading = HEADING)]
    pub schema_registry: Option<String>,
    /// The Avro schema of the values.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub avsc: Option<PathBuf>,
    /// The Protobuf schema of the values: a .proto file, or a descriptor set.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub proto: Option<PathBuf>,
    /// Directory with files that a .proto file imports. Repeatable.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath, help_heading = HEADING)]
    pub proto_path: Vec<PathBuf>,
    /// The values' message type in the Protobuf schema. The default is the first.
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    pub message: Option<String>,
    /// The JSON Schema of the values.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub json_schema: Option<PathBuf>,
    /// The schema of the keys. Its type is that of --key-format, or else detected.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub key_schema: Option<PathBuf>,
    /// Whether records with a schema in a file begin with a schema id. A producer writes one if a registry is known.
    #[arg(long, value_name = "registry|none", ignore_case = true, hide_possible_values = true, help_heading = HEADING)]
    pub framing: Option<FramingName>,
    /// readable has decimals, dates and UUIDs as such, and unions without wrappers. standard is Avro's JSON encoding.
    #[arg(long, value_name = "readable|standard", ignore_case = true, hide_possible_values = true, help_heading = HEADING)]
    pub avro_json: Option<AvroJson>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum FormatName {
    Auto,
    Avro,
    #[value(alias = "proto")]
    Protobuf,
    #[value(alias = "jsonschema")]
    JsonSchema,
    #[value(alias = "text")]
    String,
    Hex,
    Base64,
    Short,
    Int,
    Long,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum FramingName {
    Registry,
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum AvroJson {
    Readable,
    Standard,
}

impl From<FormatName> for Format {
    fn from(name: FormatName) -> Self {
        match name {
            FormatName::Auto => Self::Auto,
            FormatName::Avro => Self::Avro,
            FormatName::Protobuf => Self::Protobuf,
            FormatName::JsonSchema => Self::JsonSchema,
            FormatName::String => Self::Text,
            FormatName::Hex => Self::Primitive(Primitive::Hex),
            FormatName::Base64 => Self::Primitive(Primitive::Base64),
            FormatName::Short => Self::Primitive(Primitive::Short),
            FormatName::Int => Self::Primitive(Primitive::Int),
            FormatName::Long => Self::Primitive(Primitive::Long),
        }
    }
}

impl FormatArgs {
    /// Checks the options against each other, and reads the schema files.
    pub fn read(self) -> CliResult<Formats> {
        let (value_format, value_file) = self.values()?;
        let framing = self.framing()?;

        let read = |path: PathBuf, format, message| match format {
            Some(FormatName::Protobuf) => SchemaFile::read_protobuf(path, message),
            _ => SchemaFile::read(path),
        };
        let value_file = value_file.map(|path| read(path, value_format, self.message.as_deref()));
        let key_file = self.key_schema.map(|path| read(path, self.key_format, None));

        Ok(Formats {
            key: self.key_format.map(Format::from),
            value: value_format.map(Format::from),
            value_file: value_file.transpose()?,
            key_file: key_file.transpose()?,
            message: self.message,
            proto_path: self.proto_path,
            registry_url: self.schema_registry,
            framing,
            is_readable: self.avro_json.map(|style| style == AvroJson::Readable),
        })
    }

    /// The format of the values, and the file with their schema. The option that names a file implies the format.
    pub fn values(&self) -> CliResult<(Option<FormatName>, Option<PathBuf>)> {
        let files = [
            ("--avsc", FormatName::Avro, &self.avsc),
            ("--proto", FormatName::Protobuf, &self.proto),
            ("--json-schema", FormatName::JsonSchema, &self.json_schema),
        ];
        let given = Vec::from_iter(files.into_iter().filter(|(.., file)| file.is_some()));

        let (format, file) = match given[..] {
            [] => (self.value_format, None),
            [(option, format, file)] => {
                if self
                    .value_format
                    .is_some_and(|named| named != FormatName::Auto && named != format)
                {
                    return Err(CliError::usage(format!(
                        "{option} contradicts --value-format; omit --value-format"
                    )));
                }
                (Some(format), file.clone())
            }
            [(first, ..), (second, ..), ..] => {
                return Err(CliError::usage(format!("{first} cannot be used with {second}")));
            }
        };

        if self.message.is_some() && format != Some(FormatName::Protobuf) {
            return Err(CliError::usage("--message needs --proto or --value-format protobuf"));
        }
        Ok((format, file))
    }

    pub fn framing(&self) -> CliResult<Option<Framing>> {
        let files = [&self.avsc, &self.proto, &self.json_schema, &self.key_schema];

        match self.framing {
            None => Ok(None),
            Some(FramingName::Registry) => Ok(Some(Framing::Registry)),
            Some(FramingName::None) if files.iter().any(|file| file.is_some()) => Ok(Some(Framing::None)),
            Some(FramingName::None) => Err(CliError::usage(
                "'--framing none' needs a schema in a file: add --avsc, --proto, --json-schema or --key-schema",
            )),
        }
    }
}

/// The URL of the registry that nothing names.
pub(crate) fn default_registry() -> Result<String, format::Error> {
    cluster::default_url(URL_VARIABLE, DEFAULT_REGISTRY).map_err(|e| format::Error::Setting(e.to_string()))
}

/// The setup of a command that has neither a formatter nor a line reader, and whose JSON is for programs.
pub fn setup<'a>(formats: &'a Formats, client: &'a Properties) -> Setup<'a> {
    static NO_PROPERTIES: LazyLock<Properties> = LazyLock::new(Properties::new);

    Setup {
        formats,
        client,
        own: &NO_PROPERTIES,
        confluent: None,
        is_script: false,
        is_for_people: false,
        default_registry,
    }
}

/// Returns `None` if records are left as they are. Warns about the settings that have no effect.
pub fn decoder(ui: &Ui, setup: Setup<'_>, unspecified: Unspecified) -> CliResult<Option<Box<dyn Decoder>>> {
    let decoding = format::decoder(setup, unspecified)?;
    for warning in &decoding.warnings {
        ui.warn(warning)?;
    }

    Ok(decoding.decoder)
}

#[cfg(test)]
mod tests {
    use clap::{Args, FromArgMatches};

    use super::*;

    fn values(line: &str) -> CliResult<(Option<FormatName>, Option<PathBuf>)> {
        let command = FormatArgs::augment_args(clap::Command::new("kt").no_binary_name(true));
        let matches = command.try_get_matches_from(line.split_whitespace());
        let matches = matches.map_err(|e| CliError::usage(e.to_string()))?;

        FormatArgs::from_arg_matches(&matches).unwrap().values()
    }

    #[test]
    fn a_file_tells_the_format() {
        let found = values("--proto a.proto --message A --key-format AVRO").unwrap();

        assert_eq!(found, (Some(FormatName::Protobuf), Some("a.proto".into())));
        assert_eq!(values("").unwrap(), (None, None));
    }

    #[test]
    fn contradictions_are_refused() {
        assert!(values("--avsc a --proto b").is_err());
        assert!(values("--avsc a --value-format protobuf").is_err());
        assert!(values("--message A").unwrap_err().to_string().contains("--proto"));
        assert!(
            values("--value-format xml")
                .unwrap_err()
                .to_string()
                .contains("json-schema")
        );
    }
}
