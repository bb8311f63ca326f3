//! What formatters and line readers share: the registry in their properties, and Confluent's formats as schema types.

use kt_client::props::Properties;
use kt_records::path::Part;
use kt_schemas::SchemaType;
use kt_schemas::client::Client;
use kt_schemas::record::Dialect;

use super::description::Direction;
use super::{Format, Result, Setup, URL_VARIABLE};

/// The property with the registry's URL.
pub const URL: &str = "schema.registry.url";

/// Settings of Confluent's serializers and deserializers that `kt` does not have.
const UNSUPPORTED: [&str; 4] = [
    "context.name.strategy",
    "rule.actions",
    "rule.executors",
    "use.latest.with.metadata",
];
const UNSUPPORTED_FOR_READING: [&str; 3] = [
    "key.schema.id.deserializer",
    "use.latest.version",
    "value.schema.id.deserializer",
];
const UNSUPPORTED_FOR_WRITING: [&str; 13] = [
    "avro.remove.java.properties",
    "id.compatibility.strict",
    "key.metadata",
    "key.rule.set",
    "latest.compatibility.strict",
    "propagate.schema.tags",
    "reference.lookup.only",
    "reference.subject.name.strategy",
    "schema.format",
    "skip.known.types",
    "use.schema.guid",
    "value.metadata",
    "value.rule.set",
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

    pub(super) fn schema_type(self) -> Option<SchemaType> {
        match self {
            Self::Auto | Self::Text | Self::Primitive(_) => None,
            Self::Avro => Some(SchemaType::Avro),
            Self::Protobuf => Some(SchemaType::Protobuf),
            Self::JsonSchema => Some(SchemaType::Json),
        }
    }
}

/// The URL in the properties or the environment. `None` if neither names a registry.
pub fn known_url(props: &Properties) -> Option<String> {
    props.get_or_variable(URL, URL_VARIABLE)
}

impl Setup<'_> {
    pub(super) fn registry_props(&self) -> Properties {
        let mut props = self.client.clone();
        props.override_with(self.own);

        if let Some(url) = &self.formats.registry_url {
            props.set(URL, url);
        }
        if self.confluent.is_some() {
            // Confluent's client also waits for a registry that has never answered.
            props.set_default("schema.registry.max.retries", "3");
        }
        props
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.own.get(name).or_else(|| self.client.get(name))
    }

    pub(super) fn flag(&self, name: &str) -> Option<bool> {
        self.get(name).map(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    pub(super) fn dialect(&self) -> Dialect {
        let is_confluent = self.confluent.is_some();

        if self.formats.is_readable.unwrap_or(self.is_for_people && !is_confluent) {
            Dialect::Readable
        } else if is_confluent {
            Dialect::Confluent
        } else {
            Dialect::Exact
        }
    }

    /// `key.schema` for `schema`.
    pub(super) fn of_part(&self, part: Part, name: &str) -> Option<&str> {
        self.get(&format!("{}.{name}", part.name()))
    }

    /// A flag that has several names.
    pub(super) fn any_flag(&self, names: &[&str]) -> Option<bool> {
        let own = names.iter().filter(|name| self.own.contains_key(name));

        own.chain(names).find_map(|name| self.flag(name))
    }

    pub(super) fn is_confluents_script(&self) -> bool {
        self.is_script && self.confluent.is_some()
    }

    /// The settings for a registry that are not obeyed, as sentences for the user.
    pub(super) fn warnings(&self, registry: &Client, direction: Direction) -> Vec<String> {
        let of_direction: &[&str] = match direction {
            Direction::Read => &UNSUPPORTED_FOR_READING,
            Direction::Write => &UNSUPPORTED_FOR_WRITING,
        };

        // What is turned off is not missing. kt always skips the known types.
        let is_asked_for = |name: &str| {
            self.get(name)
                .is_some_and(|value| (value.trim() == "false") == (name == "skip.known.types"))
        };
        let given = UNSUPPORTED.iter().chain(of_direction).filter(|name| is_asked_for(name));
        let own = given.map(|name| format!("{name} is ignored: kt has no such setting"));

        registry.warnings().iter().cloned().chain(own).collect()
    }

    /// The registry, or the default one if none is named.
    pub(super) fn registry(&self) -> Result<Client> {
        let mut props = self.registry_props();
        let url = known_url(&props).map_or_else(self.default_registry, Ok)?;
        props.set(URL, url);

        Ok(Client::from_properties(&props)?)
    }

    /// The registry, if one is named.
    ///
    /// # Errors
    /// A setting is invalid.
    pub fn known_registry(&self) -> Result<Option<Client>> {
        match known_url(&self.registry_props()) {
            Some(_) => self.registry().map(Some),
            None => Ok(None),
        }
    }
}
