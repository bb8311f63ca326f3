//! What a connector is meant to be.

use std::collections::BTreeMap;

use super::status::State;
use super::{Error, ErrorKind, Workers, if_found, path};

pub type Config = BTreeMap<String, String>;

pub(super) const CLASS: &str = "connector.class";

/// The state that a connector was asked to be in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Target {
    #[default]
    Running,
    Paused,
    Stopped,
}

impl Target {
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
    /// Without `name`.
    pub config: Config,
    pub target: Target,
}

/// Without the secrets.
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
    /// Whether the target also counts for a connector that exists.
    pub sets_target: bool,
}

impl Spec {
    /// What the connector becomes.
    pub fn over(&self, present: Option<&Definition>) -> Definition {
        Definition {
            config: self.definition.config.clone(),
            target: present.filter(|_| !self.sets_target).unwrap_or(&self.definition).target,
        }
    }
}

/// A config as workers return it, in which a value may be null.
pub(super) fn config_of(given: BTreeMap<String, Option<String>>) -> Config {
    let entries = given.into_iter().filter(|(key, _)| key != "name");
    entries.filter_map(|(key, value)| Some((key, value?))).collect()
}

impl Workers {
    /// # Errors
    /// The workers do not answer.
    pub fn names(&self) -> Result<Vec<String>, Error> {
        let mut names: Vec<String> = self.get("/connectors")?;
        names.sort();
        Ok(names)
    }

    /// `None` if there is no such connector.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn definition(&self, name: &str) -> Result<Option<Definition>, Error> {
        if name.trim().is_empty() {
            return Err(Error::refused("the name of the connector is empty"));
        }
        let status = self.status(name)?;
        let Some(config) = if_found(self.get(&path(name, "/config")))? else {
            return Ok(None);
        };
        // Workers do not tell the target. The tasks of a failed connector still follow it.
        let is_paused = status.tasks.iter().any(|task| task.state == State::Paused);
        let target = match status.connector.state {
            State::Paused => Target::Paused,
            State::Stopped => Target::Stopped,
            State::Failed if is_paused => Target::Paused,
            _ => Target::Running,
        };
        Ok(Some(Definition {
            config: config_of(config),
            target,
        }))
    }

    /// # Errors
    /// There is no such connector, or the workers do not answer.
    pub fn existing(&self, name: &str) -> Result<Definition, Error> {
        self.definition(name)?.ok_or_else(|| self.missing(name))
    }

    pub(super) fn missing(&self, name: &str) -> Error {
        let names = self.names().unwrap_or_default();
        let near = names
            .iter()
            .find(|other| strsim::damerau_levenshtein(name, other) <= 2 && name.len() > 3);
        let hint = near.map_or_else(
            || "see 'kt connect list'".to_owned(),
            |near| format!("did you mean '{near}'?"),
        );
        Error::new(
            ErrorKind::NotFound,
            format!("there is no connector '{name}' at {}; {hint}", self.urls()),
        )
    }
}
