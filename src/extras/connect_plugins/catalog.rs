//! The built-in plugins, by the names of their Java classes.

use crate::transforms::Side;
use crate::{Config, ConfigDef, Converter, Error, Predicate, Props, Result, Transform};

/// The version of Kafka whose plugins these are.
pub const VERSION: &str = kt_java::CONNECT_VERSION;

/// What a plugin is for, in the order of the REST API's list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Transformation,
    Predicate,
    Converter,
    HeaderConverter,
}

impl Role {
    /// The `type` in the REST API's list of plugins.
    pub fn name(self) -> &'static str {
        match self {
            Self::Transformation => "transformation",
            Self::Predicate => "predicate",
            Self::Converter => "converter",
            Self::HeaderConverter => "header_converter",
        }
    }
}

/// What a converter converts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    Key,
    Value,
    /// The values of headers. No converter looks at a header's key.
    Header,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Build {
    Transformation(fn(&Config, Side) -> Result<Box<dyn Transform>>),
    Predicate(fn(&Config) -> Result<Box<dyn Predicate>>),
    Converter(fn(&Props, Part) -> Result<Box<dyn Converter>>),
}

/// A Java class that is built in.
#[derive(Debug, Clone, Copy)]
pub struct Plugin {
    /// The full name, such as `org.apache.kafka.connect.transforms.Cast$Value`.
    pub class: &'static str,
    pub roles: &'static [Role],
    pub(crate) definition: fn() -> ConfigDef,
    pub(crate) build: Build,
}

fn all() -> impl Iterator<Item = &'static Plugin> {
    let all = crate::transforms::ALL.iter().chain(crate::converters::ALL);
    #[cfg(feature = "schemas")]
    let all = all.chain(crate::registry::ALL);
    all
}

/// Kafka's own plugins with a role, by class name: what the REST API lists.
pub fn list(role: Role) -> impl Iterator<Item = &'static Plugin> {
    all().filter(move |plugin| plugin.is(role) && plugin.class.starts_with("org.apache.kafka."))
}

/// The plugin with this class name or alias (`JsonConverter`, `Json`, `RegexRouter`). It also finds the converters
/// with a schema registry, which [`list`] leaves out.
pub fn find(name: &str) -> Option<&'static Plugin> {
    all().find(|plugin| plugin.class == name || plugin.aliases().contains(&name))
}

impl Plugin {
    pub fn is(&self, role: Role) -> bool {
        self.roles.contains(&role)
    }

    /// The name without the package, and that without `Converter` or `HeaderConverter`. Nested classes have none,
    /// because `Key` and `Value` are ambiguous.
    pub fn aliases(&self) -> Vec<&'static str> {
        let simple = self.class.rsplit('.').next().filter(|simple| !simple.contains('$'));
        let suffix = if self.is(Role::Converter) {
            "Converter"
        } else {
            "HeaderConverter"
        };
        simple
            .into_iter()
            .chain(simple.and_then(|simple| simple.strip_suffix(suffix)))
            .collect()
    }

    /// Its settings (Kafka: `config()`).
    pub fn config_def(&self) -> ConfigDef {
        (self.definition)()
    }

    /// Builds a converter or header converter. `props` are its own, without `value.converter.` or the like.
    pub fn converter(&self, props: &Props, part: Part) -> Result<Box<dyn Converter>> {
        let role = if part == Part::Header {
            Role::HeaderConverter
        } else {
            Role::Converter
        };
        match self.build {
            Build::Converter(build) if self.is(role) => build(props, part),
            _ => Err(self.is_no(role)),
        }
    }

    /// Builds a transform. `props` are its own, without `transforms.NAME.`; it ignores those it does not know.
    pub fn transform(&self, props: &Props) -> Result<Box<dyn Transform>> {
        let side = if self.class.ends_with("$Key") {
            Side::Key
        } else {
            Side::Value
        };
        match self.build {
            Build::Transformation(build) => build(&self.config_def().parse(props)?, side),
            _ => Err(self.is_no(Role::Transformation)),
        }
    }

    /// Builds a predicate. `props` are its own, without `predicates.NAME.`.
    pub fn predicate(&self, props: &Props) -> Result<Box<dyn Predicate>> {
        match self.build {
            Build::Predicate(build) => build(&self.config_def().parse(props)?),
            _ => Err(self.is_no(Role::Predicate)),
        }
    }

    fn is_no(&self, role: Role) -> Error {
        Error::connect(format!("{} is not a {}", self.class, role.name().replace('_', " ")))
    }
}
