//! Applies records to the state. They may come from any registry, and in any order that compaction leaves.

use std::sync::Arc;

use super::{Content, Record, State, Version, VersionFilter, names};

impl State {
    /// Applies a record that was written at this time.
    pub fn apply(&mut self, record: Record, timestamp_ms: i64) {
        match record {
            Record::Schema {
                subject,
                version,
                value,
            } => {
                self.remove(&subject, version);
                if let Some(value) = value {
                    let (id, is_deleted) = (value.id, value.deleted);
                    if let Some(content) = value.into_content() {
                        self.insert(Version {
                            subject: subject.into(),
                            version,
                            id,
                            content: Arc::new(content),
                            timestamp_ms,
                            is_deleted,
                        });
                    }
                }
            }
            Record::Config { subject, value } => set(&mut self.configs, subject, value),
            Record::Mode { subject, value } => set(&mut self.modes, subject, value),
            Record::DeleteSubject { subject, version: last } => {
                let versions = self.subjects.get_mut(subject.as_str());
                for (_, version) in versions.into_iter().flat_map(|all| all.range_mut(..=last)) {
                    if !version.is_deleted {
                        *version = Arc::new(Version {
                            is_deleted: true,
                            timestamp_ms,
                            ..Version::clone(version)
                        });
                    }
                }
            }
            Record::ClearSubject { subject } => {
                let deleted = self.versions(&subject, VersionFilter::Deleted).map(|v| v.version);
                for version in deleted.collect::<Vec<_>>() {
                    self.remove(&subject, version);
                }
            }
            Record::Context { name, exists } => {
                let context = names::context_named(&name);
                if exists {
                    self.contexts.entry(context).or_default();
                } else if self.contexts.get(&context).is_some_and(|ids| ids.uses.is_empty()) {
                    self.contexts.remove(&context);
                }
            }
        }
    }

    fn insert(&mut self, mut version: Version) {
        let context = names::context_of(&version.subject);
        let ids = match self.contexts.get_mut(context) {
            Some(ids) => ids,
            None => self.contexts.entry(context.to_owned()).or_default(),
        };
        ids.last = ids.last.max(version.id);
        ids.by_guid.insert(version.content.guid, version.id);
        ids.assigned.insert(version.content.guid, version.id);
        let uses = ids.uses.entry(version.id).or_default();
        if let Some(content) = find_same_content(&self.subjects, uses, &version.content) {
            version.content = content;
        }
        let subject = match self.subjects.get_key_value(&version.subject) {
            Some((name, _)) => name.clone(),
            None => version.subject.clone(),
        };
        version.subject = subject.clone();
        uses.entry(subject.clone()).or_default().push(version.version);
        let versions = self.subjects.entry(subject).or_default();
        versions.insert(version.version, Arc::new(version));
    }

    /// Removes a version, and its id with the last version that has it.
    fn remove(&mut self, subject: &str, version: i32) {
        let Some(versions) = self.subjects.get_mut(subject) else {
            return;
        };
        let Some(removed) = versions.remove(&version) else {
            return;
        };
        if versions.is_empty() {
            self.subjects.remove(subject);
        }
        let Some(ids) = self.contexts.get_mut(names::context_of(subject)) else {
            return;
        };
        let Some(uses) = ids.uses.get_mut(&removed.id) else {
            return;
        };
        if let Some(numbers) = uses.get_mut(subject) {
            numbers.retain(|number| *number != version);
            if numbers.is_empty() {
                uses.remove(subject);
            }
        }
        if uses.is_empty() {
            ids.uses.remove(&removed.id);
            if ids.by_guid.get(&removed.content.guid) == Some(&removed.id) {
                ids.by_guid.remove(&removed.content.guid);
            }
        }
    }
}

/// Finds the same content among the versions with its id, so that it is kept only once.
fn find_same_content(
    subjects: &std::collections::BTreeMap<Arc<str>, std::collections::BTreeMap<i32, Arc<Version>>>,
    uses: &super::Uses,
    content: &Content,
) -> Option<Arc<Content>> {
    let (subject, numbers) = uses.first_key_value()?;
    let found = &subjects.get(subject)?.get(numbers.first()?)?.content;
    (found.guid == content.guid && found.kind == content.kind).then(|| found.clone())
}

fn set<T>(settings: &mut std::collections::HashMap<String, T>, subject: Option<String>, value: Option<T>) {
    let scope = subject.unwrap_or_default();
    match value {
        Some(value) => settings.insert(scope, value),
        None => settings.remove(&scope),
    };
}
