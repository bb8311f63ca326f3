//! What formatters and line readers share: the registry in their properties, and Confluent's formats as schema types.

use std::path::Path;

use super::options::{self, Choice, Format};
use crate::commands::schema::{file, registry};
use crate::{CliResult, Parsed};
use kt_client::props::Properties;
use kt_schemas::SchemaType;
use kt_schemas::client::Client;
use kt_schemas::record::Dialect;

/// Settings of Confluent's serializers that would change records, and that `kt` does not have.
const UNSUPPORTED: [&str; 8] = [
    "context.name.strategy",
    "key.schema.id.serializer",
    "rule.actions",
    "rule.executors",
    "use.latest.with.metadata",
    "use.schema.guid",
    "use.schema.id",
    "value.schema.id.serializer",
];
/// Whether records are checked against their JSON Schema.
pub(super) const VALIDATES: &str = "json.fail.invalid.schema";

impl Format {
    pub(super) fn of(kind: SchemaType) -> Self {
        match kind {
            SchemaType::Avro => Self::Avro,
            SchemaType::Protobuf => Self::Protobuf,
            SchemaType::Json => Self::JsonSchema,
        }
    }

    /// `None` for [`Format::Auto`].
    pub(super) fn schema_type(self) -> Option<SchemaType> {
        match self {
            Self::Auto => None,
            Self::Avro => Some(SchemaType::Avro),
            Self::Protobuf => Some(SchemaType::Protobuf),
            Self::JsonSchema => Some(SchemaType::Json),
        }
    }
}

/// Where a tool's properties name a registry: those of its client, overridden by those of the formatter or line reader,
/// and by `--schema-registry`.
pub(super) struct Sources<'a> {
    pub options: &'a Parsed,
    pub client: &'a Properties,
    pub own: &'a Properties,
    /// Whether the formatter or line reader is Confluent's.
    pub is_confluent: bool,
}

impl Sources<'_> {
    fn merged(&self) -> CliResult<Properties> {
        let mut props = self.client.clone();
        props.override_with(self.own);
        if let Some(url) = self.options.value(options::SCHEMA_REGISTRY)? {
            props.set(registry::URL, url);
        }
        if self.is_confluent {
            // Confluent's client also waits for a registry that has never answered.
            props.set_default("schema.registry.max.retries", "3");
        }
        Ok(props)
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.own.get(name).or_else(|| self.client.get(name))
    }

    pub fn flag(&self, name: &str) -> Option<bool> {
        self.get(name).map(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    /// `is_for_people` tells whether the JSON is read or typed on a terminal.
    ///
    /// # Errors
    /// `--avro-json` has an unknown value.
    pub fn dialect(&self, is_for_people: bool) -> CliResult<Dialect> {
        let is_readable = options::wants_readable(self.options)?.unwrap_or(is_for_people && !self.is_confluent);
        Ok(match (is_readable, self.is_confluent) {
            (true, _) => Dialect::Readable,
            (false, true) => Dialect::Confluent,
            (false, false) => Dialect::Exact,
        })
    }

    /// The file of `--key-schema`, and the type of its schema.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn key_file(&self, choice: &Choice) -> CliResult<Option<(&str, SchemaType)>> {
        let Some(path) = self.options.value(options::KEY_SCHEMA)? else {
            return Ok(None);
        };
        let kind = match choice.key.and_then(Format::schema_type) {
            Some(kind) => kind,
            None => file::kind_of(Path::new(path), &file::read(Path::new(path))?),
        };
        Ok(Some((path, kind)))
    }

    /// The settings for a registry that are not obeyed, as sentences for the user.
    pub fn warnings(&self, registry: &Client) -> Vec<String> {
        let given = UNSUPPORTED.iter().filter(|name| self.get(name).is_some());
        let own = given.map(|name| format!("{name} is ignored: kt has no such setting"));
        registry.warnings().iter().cloned().chain(own).collect()
    }

    /// The registry, or the default one if none is named.
    ///
    /// # Errors
    /// A setting is invalid.
    pub fn registry(&self) -> CliResult<Client> {
        registry::connect_or_default(&mut self.merged()?)
    }

    /// The registry, if one is named.
    ///
    /// # Errors
    /// A setting is invalid.
    pub fn known_registry(&self) -> CliResult<Option<Client>> {
        match registry::known_url(&self.merged()?) {
            Some(_) => self.registry().map(Some),
            None => Ok(None),
        }
    }
}
