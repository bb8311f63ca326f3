//! Finds subjects, versions and schemas.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use super::names::{self, ALL_CONTEXTS};
use super::{Guid, Ids, Refusal, State, Version, VersionFilter};
use crate::{Dependency, InvalidSchema, Schema};

impl State {
    /// The subjects whose names begin with `prefix`, which can contain a context.
    pub fn subjects(&self, prefix: &str, which: VersionFilter) -> Vec<&Arc<str>> {
        let matches = |subject: &str| match prefix.strip_prefix(ALL_CONTEXTS) {
            Some(prefix) => subject[names::context_of(subject).len()..].starts_with(prefix),
            None if names::is_open_context(prefix) => subject.starts_with(prefix),
            None => subject.starts_with(prefix) && names::context_of(subject) == names::context_of(prefix),
        };
        let all = self.subjects.iter().filter(|(subject, _)| matches(subject));
        let seen = all.filter(|(_, versions)| match which {
            // All versions must be deleted.
            VersionFilter::Deleted => versions.values().all(|version| version.is_deleted),
            which => versions.values().any(|version| which.includes(version)),
        });
        seen.map(|(subject, _)| subject).collect()
    }

    /// The other names of each subject that has some, sorted.
    pub fn aliases(&self) -> HashMap<String, BTreeSet<&str>> {
        let mut aliases: HashMap<String, BTreeSet<&str>> = HashMap::new();
        for name in self.configs.keys() {
            let subject = self.resolve_alias(name);
            if subject != *name {
                aliases.entry(subject).or_default().insert(name);
            }
        }
        aliases
    }

    /// The names of the contexts that begin with `prefix`.
    pub fn contexts(&self, prefix: &str) -> Vec<&str> {
        let others = self.contexts.keys().filter(|context| !context.is_empty());
        let all = std::iter::once("").chain(others.map(String::as_str));
        all.map(names::context_name)
            .filter(|name| name.starts_with(prefix))
            .collect()
    }

    fn ids(&self, context: &str) -> Option<&Ids> {
        self.contexts.get(context)
    }

    /// The highest id that was assigned in a context.
    pub fn last_id(&self, context: &str) -> i32 {
        self.ids(context).map_or(0, |ids| ids.last)
    }

    /// The id of a schema in a context.
    pub fn id_of(&self, context: &str, guid: &Guid) -> Option<i32> {
        self.ids(context)?.by_guid.get(guid).copied()
    }

    /// The context in which a subject has an id. Whoever reads a record knows the subject, but not its context.
    pub fn context_with(&self, id: i32, subject: &str) -> &str {
        let has_subject = |(context, ids): &(&String, &Ids)| {
            let subject = names::within(context, subject);
            ids.uses
                .get(&id)
                .is_some_and(|uses| uses.contains_key(subject.as_str()))
        };
        let found = self.contexts.iter().find(has_subject);
        found.map_or("", |(context, _)| context)
    }

    /// The versions with this id: for each subject, the one that was written last.
    pub fn versions_with_id(&self, context: &str, id: i32) -> Vec<&Arc<Version>> {
        let uses = self.ids(context).and_then(|ids| ids.uses.get(&id));
        let latest = |(subject, numbers): (&Arc<str>, &Vec<i32>)| self.subjects.get(subject)?.get(numbers.last()?);
        uses.into_iter().flatten().filter_map(latest).collect()
    }

    /// The version that stands for an id: the one written last in `subject`, or else in the first subject that has it.
    ///
    /// # Errors
    /// No version has it.
    pub fn by_id(&self, context: &str, id: i32, subject: &str) -> Result<&Arc<Version>, Refusal> {
        let found = self.ids(context).and_then(|ids| {
            let uses = ids.uses.get(&id)?;
            let (subject, numbers) = uses.get_key_value(subject).or_else(|| uses.first_key_value())?;
            self.subjects.get(subject)?.get(numbers.last()?)
        });
        found.ok_or_else(|| Refusal::new(40403, format!("Schema {id} not found")))
    }

    /// The ids that a schema has or had, with their contexts.
    pub fn by_guid(&self, guid: &str) -> Vec<(&str, i32)> {
        let Some(guid) = Guid::parse(guid) else {
            return Vec::new();
        };
        let id = |(context, ids): (_, &Ids)| Some((context, *ids.assigned.get(&guid)?));
        let contexts = self.contexts.iter().map(|(context, ids)| (context.as_str(), ids));
        contexts.filter_map(id).collect()
    }

    /// The latest version whose metadata has all these properties.
    ///
    /// # Errors
    /// There is no such subject or version.
    pub fn with_properties(
        &self,
        subject: &str,
        properties: &[(&str, &str)],
        which: VersionFilter,
    ) -> Result<&Arc<Version>, Refusal> {
        if !self.has_subject(subject, which) {
            return Err(Refusal::no_subject(subject));
        }
        let matches = |version: &&Arc<Version>| {
            let metadata = version.content.metadata.as_ref();
            metadata.is_some_and(|metadata| {
                let has = |(name, value): &(&str, &str)| metadata.properties.get(*name).is_some_and(|own| own == value);
                properties.iter().all(has)
            })
        };
        let found = self.versions(subject, which).rev().find(matches);
        found.ok_or_else(Refusal::no_schema)
    }

    /// What is needed to parse the schema of a version.
    ///
    /// # Errors
    /// A version that it refers to is gone.
    pub fn dependencies_of(&self, version: &Version) -> Result<Vec<Dependency>, InvalidSchema> {
        let context = names::context_of(&version.subject);
        self.dependencies(context, &version.content.references, VersionFilter::All)
    }

    /// Parses the schema of a version.
    ///
    /// # Errors
    /// The schema came from another registry, and is not valid here.
    pub fn schema_of(&self, version: &Version) -> Result<Arc<Schema>, InvalidSchema> {
        let content = &version.content;
        self.cache
            .schema(content.kind, &content.text, &self.dependencies_of(version)?)
    }
}
