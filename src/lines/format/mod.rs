//! Keys and values that are written with a schema, and that people read and type as JSON.
//!
//! [`Formats`] holds what a command line says about them. A [`Setup`] adds the properties with which Confluent's tools
//! say the same. Both lead to one description of each, by which [`decoder`] reads records and a [`Writer`] writes them.

#[cfg(feature = "schemas")]
mod codec;
#[cfg(feature = "schemas")]
mod description;
#[cfg(feature = "schemas")]
mod import;
#[cfg(feature = "schemas")]
mod properties;
#[cfg(feature = "schemas")]
pub mod proto;
#[cfg(feature = "schemas")]
mod raw_ids;
#[cfg(feature = "schemas")]
mod reader;
#[cfg(feature = "schemas")]
mod registration;
#[cfg(feature = "schemas")]
mod rules;
#[cfg(feature = "schemas")]
pub mod schema_file;
#[cfg(feature = "schemas")]
mod topic;
#[cfg(not(feature = "schemas"))]
mod without;
#[cfg(feature = "schemas")]
mod writer;

use std::path::PathBuf;

use kt_client::props::Properties;
use kt_formats::text::{self, TextError};
use kt_records::decode::Primitive;

#[cfg(not(feature = "schemas"))]
pub use self::without::{Writer, decoder, look_for_subjects};
#[cfg(feature = "schemas")]
pub use self::{
    properties::{URL, known_url},
    reader::{decoder, schema_decoder},
    topic::look_for_subjects,
    writer::Writer,
};

/// The environment variable with the registry's URL. `kt dev` sets it, and other tools read it.
pub const URL_VARIABLE: &str = "SCHEMA_REGISTRY_URL";

/// Why records cannot be read or written in the requested formats.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error(transparent)]
    File(#[from] TextError),
    #[cfg(feature = "schemas")]
    #[error(transparent)]
    Registry(#[from] kt_schemas::client::ClientError),
    /// A schema is invalid, or is not the one that was asked for.
    #[error("{0}")]
    Schema(String),
    /// An option, a property or an environment variable has an unusable value.
    #[error("{0}")]
    Setting(String),
    #[error("this kt was built without the feature 'schemas'")]
    WithoutSchemas,
}

type Result<T = (), E = Error> = std::result::Result<T, E>;

/// A format of keys or values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Whatever the registry says.
    Auto,
    Avro,
    Protobuf,
    JsonSchema,
    /// The bytes as they are, whatever a registry or an export says.
    Text,
    Primitive(Primitive),
}

/// Whether records with a schema in a file begin with the id of a schema in a registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    Registry,
    None,
}

/// A file with a schema. It is read only once, because it may be a pipe.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SchemaFile {
    pub path: PathBuf,
    pub text: String,
    /// The names and texts of the other files, if this is a descriptor set.
    imports: Vec<(String, String)>,
}

impl SchemaFile {
    pub fn read(path: impl Into<PathBuf>) -> Result<Self> {
        let path = path.into();
        let text = text::read_file(&path)?;

        Ok(Self {
            path,
            text,
            imports: Vec::new(),
        })
    }

    /// Also reads a descriptor set, of which it takes the file that declares `message`.
    #[cfg(feature = "schemas")]
    pub fn read_protobuf(path: impl Into<PathBuf>, message: Option<&str>) -> Result<Self> {
        let path = path.into();
        let bytes = text::read_bytes(&path, text::MAX_FILE_BYTES).map_err(|e| text::Problem::Io(e).in_file(&path))?;

        let (text, others) = match kt_schemas::protobuf::DescriptorSet::read(&bytes, message) {
            Some(set) => (set.root.text, set.others),
            None => (text::decode(&bytes).map_err(|e| e.in_file(&path))?, Vec::new()),
        };
        let imports = others.into_iter().map(|file| (file.name, file.text)).collect();

        Ok(Self { path, text, imports })
    }

    #[cfg(not(feature = "schemas"))]
    pub fn read_protobuf(_: impl Into<PathBuf>, _: Option<&str>) -> Result<Self> {
        Err(Error::WithoutSchemas)
    }
}

/// What a command line says about keys and values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Formats {
    pub key: Option<Format>,
    /// If there is a `value_file`, this is the type of its schema.
    pub value: Option<Format>,
    pub key_file: Option<SchemaFile>,
    pub value_file: Option<SchemaFile>,
    /// The name of the values' message type in a Protobuf schema.
    pub message: Option<String>,
    /// Where the imports of `.proto` files are looked for first. Each entry may be a list like `PATH`.
    pub proto_path: Vec<PathBuf>,
    /// It overrides the registry in the properties and the environment.
    pub registry_url: Option<String>,
    pub framing: Option<Framing>,
    /// Whether Avro is represented as readable JSON, and not in Avro's JSON encoding.
    pub is_readable: Option<bool>,
}

impl Formats {
    /// Whether keys or values are to have a schema.
    pub fn has_any(&self) -> bool {
        self.key.is_some() || self.value.is_some() || self.has_files()
    }

    pub fn has_files(&self) -> bool {
        self.key_file.is_some() || self.value_file.is_some()
    }
}

/// All that decides how keys and values are read or written.
#[derive(Clone, Copy, Debug)]
pub struct Setup<'a> {
    pub formats: &'a Formats,
    /// The properties of the client.
    pub client: &'a Properties,
    /// The properties of the formatter or line reader. They override those of the client.
    pub own: &'a Properties,
    /// The format of the formatter or line reader, if that is one of Confluent's.
    pub confluent: Option<Format>,
    /// Whether the command runs under a script's name. Confluent's classes then also have their quirks.
    pub is_script: bool,
    /// Whether people read or type the JSON. Avro is then readable by default.
    pub is_for_people: bool,
    /// Returns the URL of the registry if one is needed, but none is named.
    pub default_registry: fn() -> Result<String>,
}

/// What a decoder does with keys and values for which no format is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unspecified {
    AsIs,
    /// They are read by their schema ids if a registry is named.
    Detect,
}

/// A decoder, and the settings that it does not obey.
#[derive(Debug)]
#[non_exhaustive]
pub struct Decoding<D> {
    pub decoder: D,
    /// Sentences for the user.
    pub warnings: Vec<String>,
}

/// Confluent's classes for `--formatter` and `--line-reader`, by the type of their schemas.
const CLASSES: [(Format, &str); 3] = [
    (Format::Avro, "io.confluent.kafka.formatter.AvroMessage"),
    (
        Format::Protobuf,
        "io.confluent.kafka.formatter.protobuf.ProtobufMessage",
    ),
    (
        Format::JsonSchema,
        "io.confluent.kafka.formatter.json.JsonSchemaMessage",
    ),
];

impl Format {
    /// The format that a formatter reads. `None` if the class is not Confluent's.
    pub fn of_formatter(class: &str) -> Option<Self> {
        Self::of_class(class.strip_suffix("Formatter")?)
    }

    /// The format that a line reader writes. `None` if the class is not Confluent's.
    pub fn of_line_reader(class: &str) -> Option<Self> {
        Self::of_class(class.strip_suffix("Reader")?)
    }

    fn of_class(stem: &str) -> Option<Self> {
        let (format, _) = CLASSES.iter().find(|(_, name)| *name == stem)?;

        Some(*format)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_have_their_format() {
        let avro = "io.confluent.kafka.formatter.AvroMessageFormatter";
        let json = "io.confluent.kafka.formatter.json.JsonSchemaMessageReader";
        let kafkas = "org.apache.kafka.tools.consumer.DefaultMessageFormatter";

        assert_eq!(Format::of_formatter(avro), Some(Format::Avro));
        assert_eq!(Format::of_line_reader(json), Some(Format::JsonSchema));
        assert_eq!(Format::of_formatter(kafkas), None);
    }
}
