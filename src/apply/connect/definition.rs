//! The [`Definition`] of a connector is its config and its target state. This module reads it from the workers.

use std::collections::BTreeMap;

use super::{Error, ErrorKind, Workers, if_found, path};

pub type Config = BTreeMap<String, String>;

pub(super) const CLASS: &str = "connector.class";

/// The state that a connector was asked to be in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TargetState {
    #[default]
    Running,
    Paused,
    Stopped,
}

impl TargetState {
    pub const NAMES: [(&'static str, Self); 3] = [
        ("running", Self::Running),
        ("paused", Self::Paused),
        ("stopped", Self::Stopped),
    ];

    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize].0
    }

    pub fn named(name: &str) -> Option<Self> {
        let found = Self::NAMES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map(|(_, target)| *target)
    }
}

/// A connector, with its secrets.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Definition {
    /// The config, without the `name` key.
    pub config: Config,
    pub target: TargetState,
}

/// Omits the config, which may contain secrets.
impl std::fmt::Debug for Definition {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Definition")
            .field("target", &self.target)
            .finish_non_exhaustive()
    }
}

/// What a file says about a connector.
#[derive(Clone, Debug, Default)]
pub struct Spec {
    pub definition: Definition,
    /// Whether the target state is also applied to an existing connector, and not only to a new one.
    pub sets_target: bool,
}

impl Spec {
    /// Returns the definition that results from applying this spec to the `present` connector, if there is one.
    pub fn over(&self, present: Option<&Definition>) -> Definition {
        let target = match present {
            Some(present) if !self.sets_target => present.target,
            _ => self.definition.target,
        };
        Definition {
            config: self.definition.config.clone(),
            target,
        }
    }
}

/// Converts a config as the workers return it. Drops the `name` key and null values.
pub(super) fn config_of(given: BTreeMap<String, Option<String>>) -> Config {
    let entries = given.into_iter().filter(|(key, _)| key != "name");
    entries.filter_map(|(key, value)| Some((key, value?))).collect()
}

impl Workers {
    /// The names of all connectors, sorted.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn names(&self) -> Result<Vec<String>, Error> {
        let mut names: Vec<String> = self.get("/connectors")?;
        names.sort();
        Ok(names)
    }

    /// Reads a connector's config and target state. `None` if there is no such connector.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn definition(&self, name: &str) -> Result<Option<Definition>, Error> {
        if name.trim().is_empty() {
            return Err(Error::refused("the name of the connector is empty"));
        }
        let status = self.status(name)?;
        let Some(config) = if_found(self.get(&path(name, "/config")))? else {
            return Ok(None);
        };

        Ok(Some(Definition {
            config: config_of(config),
            target: status.target(),
        }))
    }

    /// Like [`Workers::definition`], but a missing connector is an error.
    ///
    /// # Errors
    /// There is no such connector, or the workers do not respond.
    pub fn existing(&self, name: &str) -> Result<Definition, Error> {
        self.definition(name)?.ok_or_else(|| self.not_found_error(name))
    }

    /// Returns the error for an unknown connector, and suggests a similar name if there is one.
    pub(super) fn not_found_error(&self, name: &str) -> Error {
        let names = self.names().unwrap_or_default();
        let similar = names
            .iter()
            .find(|other| strsim::damerau_levenshtein(name, other) <= 2 && name.len() > 3);
        let hint = similar.map_or_else(
            || "see 'kt connect list'".to_owned(),
            |similar| format!("did you mean '{similar}'?"),
        );
        Error::new(
            ErrorKind::NotFound,
            format!("there is no connector '{name}' at {}; {hint}", self.urls()),
        )
    }
}
