//! What the registry knows, without I/O: records of `_schemas` change it, and requests are planned against it.
//!
//! - [`State::apply`] is the only way to change it
//! - [`register`], [`delete`] and [`configure`] plan records for a request, together with its answer
//! - [`compatibility`] compares a schema with earlier versions
//! - [`lookup`] answers requests that change nothing

mod answer;
mod apply;
pub mod compatibility;
pub mod configure;
pub mod delete;
pub mod lookup;
pub mod names;
mod parsed;
mod record;
mod references;
mod refusal;
pub mod register;
mod settings;
mod stored;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde_json::Value;

pub use answer::{BY_GUID, BY_ID, Field, LOOKED_UP, REGISTERED, STORED, describe};
pub use parsed::SchemaCache;
pub use record::{NOOP_KEY, Record};
pub use refusal::Refusal;
pub use settings::{Config, Level, Mode};
pub use stored::{Content, Guid, Metadata, Reference, Version};

/// What a request changes, and its answer once the records are durable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Planned {
    pub records: Vec<Record>,
    /// `Null` stands for no content.
    pub answer: Value,
}

/// Which versions a request sees.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VersionFilter {
    Live,
    /// Includes soft-deleted ones.
    All,
    Deleted,
}

impl VersionFilter {
    pub fn includes(self, version: &Version) -> bool {
        match self {
            Self::Live => !version.is_deleted,
            Self::All => true,
            Self::Deleted => version.is_deleted,
        }
    }
}

/// A version as a URL names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VersionName {
    Latest,
    Number(i32),
}

impl std::str::FromStr for VersionName {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Self, Refusal> {
        match text.trim().parse::<i32>() {
            Ok(-1) => Ok(Self::Latest),
            Ok(number) if number > 0 => Ok(Self::Number(number)),
            Err(_) if text.trim().eq_ignore_ascii_case("latest") => Ok(Self::Latest),
            _ => Err(Refusal::new(
                42202,
                format!(
                    "The specified version '{text}' is not a valid version id. Allowed values are between [1, 2^31-1] \
                     and the string \"latest\""
                ),
            )),
        }
    }
}

impl VersionName {
    /// The number in errors.
    fn number(self) -> i32 {
        match self {
            Self::Latest => -1,
            Self::Number(number) => number,
        }
    }
}

/// The ids of a context.
#[derive(Debug, Clone, Default)]
struct Ids {
    /// The highest id that was ever assigned.
    last: i32,
    uses: HashMap<i32, Uses>,
    by_guid: HashMap<Guid, i32>,
    /// The id that each schema got last, even if it was deleted for good since.
    assigned: HashMap<Guid, i32>,
}

/// The versions with the same id: numbers by subject, in the order in which they were written.
type Uses = BTreeMap<Arc<str>, Vec<i32>>;

/// Everything that the records say.
#[derive(Debug, Clone, Default)]
pub struct State {
    /// The level that the registry was started with.
    initial_level: Level,
    subjects: BTreeMap<Arc<str>, BTreeMap<i32, Arc<Version>>>,
    contexts: BTreeMap<String, Ids>,
    /// By subject or context. An empty name stands for everything.
    configs: HashMap<String, Config>,
    modes: HashMap<String, Mode>,
    cache: Arc<SchemaCache>,
}

impl State {
    /// `cache` survives when the state is read again.
    pub fn new(initial_level: Level, cache: Arc<SchemaCache>) -> Self {
        Self {
            initial_level,
            cache,
            ..Self::default()
        }
    }

    pub fn cache(&self) -> &Arc<SchemaCache> {
        &self.cache
    }

    /// The versions of a subject, the oldest first.
    pub fn versions(&self, subject: &str, which: VersionFilter) -> impl DoubleEndedIterator<Item = &Arc<Version>> {
        let all = self.subjects.get(subject).into_iter().flat_map(BTreeMap::values);
        all.filter(move |version| which.includes(version))
    }

    pub fn has_subject(&self, subject: &str, which: VersionFilter) -> bool {
        self.versions(subject, which).next().is_some()
    }

    /// Returns a version. The latest is never a deleted one.
    ///
    /// # Errors
    /// There is no such subject, or no such version.
    pub fn version(&self, subject: &str, name: VersionName, which: VersionFilter) -> Result<&Arc<Version>, Refusal> {
        let found = match name {
            VersionName::Latest => self.versions(subject, VersionFilter::Live).next_back(),
            VersionName::Number(number) => {
                let version = self.subjects.get(subject).and_then(|versions| versions.get(&number));
                version.filter(|version| which.includes(version))
            }
        };
        match found {
            Some(version) => Ok(version),
            None if self.has_subject(subject, which) => Err(Refusal::no_version(name.number())),
            None => Err(Refusal::no_subject(subject)),
        }
    }

    /// Resolves an alias. Other names stand for themselves.
    pub fn resolve_alias(&self, subject: &str) -> String {
        // `:.eu` is short for `:.eu:`, unless `_schemas` has a subject of that very name.
        if names::is_open_context(subject) && !self.subjects.contains_key(subject) {
            return self.resolve_alias(&names::within("", &format!("{subject}:")));
        }
        let alias = self.configs.get(subject).and_then(|config| config.alias.as_deref());
        alias.filter(|alias| !alias.is_empty()).map_or_else(
            || subject.to_owned(),
            |alias| names::within(names::context_of(subject), alias),
        )
    }

    /// The configuration that applies to a subject: its own, its context's, or that of everything.
    pub fn config(&self, subject: &str) -> Config {
        let own = scopes(subject).find_map(|scope| self.configs.get(scope));
        own.cloned().unwrap_or_else(|| self.global_config())
    }

    /// The configuration of everything, which always has a level.
    pub fn global_config(&self) -> Config {
        let mut config = self.configs.get("").cloned().unwrap_or_default();
        config.compatibility_level.get_or_insert(self.initial_level);
        config
    }

    /// The compatibility level that applies to a subject. A configuration without a level does not pass on that of a
    /// wider scope.
    pub fn level(&self, subject: &str) -> Level {
        let level = self.config(subject).compatibility_level;
        level.unwrap_or(self.initial_level)
    }

    /// The mode that applies to a subject: that of the narrowest scope, unless a wider one overrides it.
    pub fn mode(&self, subject: &str) -> Mode {
        let modes = || scopes(subject).chain([""]).filter_map(|scope| self.modes.get(scope));
        let mode = modes().find(|mode| **mode == Mode::ReadOnlyOverride).or(modes().next());
        mode.copied().unwrap_or_default()
    }

    /// # Errors
    /// The subject is read-only.
    fn check_writable(&self, subject: &str) -> Result<(), Refusal> {
        match self.mode(subject).is_read_only() {
            true => Err(wrong_mode(subject, "is in read-only mode")),
            false => Ok(()),
        }
    }
}

/// The scopes that contain a subject, the narrowest first, without the global one.
fn scopes(subject: &str) -> impl Iterator<Item = &str> {
    let context = names::context_of(subject);
    [subject, context].into_iter().filter(|scope| !scope.is_empty())
}

fn wrong_mode(subject: &str, why: &str) -> Refusal {
    let name = if subject.is_empty() { "null" } else { subject };
    let context = names::context_of(subject);
    Refusal::not_permitted(format!("Subject {name} in context {context} {why}"))
}
