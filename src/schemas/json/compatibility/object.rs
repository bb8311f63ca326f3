//! Objects. What matters most is whether they allow properties that the schema does not name: all of them (an open
//! content model), none (a closed one), or some.

use std::collections::HashMap;

use fancy_regex::Regex;

use super::Comparison;
use super::fault::Change;
use crate::json::model::{Additional, ObjectRules, Rules, SubschemaId, Subschemas};

/// Whether a property must be there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Presence {
    Optional,
    RequiredWithDefault,
    Required,
}

impl Comparison<'_> {
    pub(super) fn objects(&mut self, old: &ObjectRules, new: &ObjectRules) {
        self.properties(old, new);
        self.additional(
            "additionalProperties",
            "ADDITIONAL_PROPERTIES",
            old.additional,
            new.additional,
        );
        self.compare_optional("propertyNames", old.names, new.names);
        self.dependencies(old, new);
    }

    fn properties(&mut self, old: &ObjectRules, new: &ObjectRules) {
        let olds: HashMap<&String, SubschemaId> = old.properties.iter().map(|(name, id)| (name, *id)).collect();
        let news: HashMap<&String, SubschemaId> = new.properties.iter().map(|(name, id)| (name, *id)).collect();
        for (name, id) in &old.properties {
            if !news.contains_key(name) {
                self.removed_property(name, *id, new);
            }
        }
        for (name, id) in &new.properties {
            let presence = match new.required.contains(name) {
                true if self.reader[*id].has_default => Presence::RequiredWithDefault,
                true => Presence::Required,
                false => Presence::Optional,
            };
            match olds.get(name) {
                None => self.added_property(name, *id, presence, old),
                Some(old_id) => {
                    if presence == Presence::Required && !old.required.contains(name) {
                        self.fault(&format!("required/{name}"), "REQUIRED_ATTRIBUTE_ADDED", Change::Added);
                    }
                    self.compare_at(&format!("properties/{name}"), *old_id, *id);
                }
            }
        }
    }

    fn removed_property(&mut self, name: &str, id: SubschemaId, new: &ObjectRules) {
        if is_open(new) {
            return;
        }
        let path = format!("properties/{name}");
        match self.other_property(name, new) {
            Some(other) => {
                if !self.fits_at(&path, id, other) {
                    let kind = "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL";
                    self.fault(&path, kind, Change::RemovedNotCovered);
                }
            }
            None if matches!(self.writer[id].rules, Rules::Nothing) => {}
            None => self.fault(
                &path,
                "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                Change::RemovedFromClosed,
            ),
        }
    }

    fn added_property(&mut self, name: &str, id: SubschemaId, presence: Presence, old: &ObjectRules) {
        let path = format!("properties/{name}");
        if is_open(old) {
            if !allows_anything(self.reader, id) {
                let kind = match presence {
                    Presence::Required => "REQUIRED_PROPERTY",
                    Presence::RequiredWithDefault => "REQUIRED_PROPERTY_WITH_DEFAULT",
                    Presence::Optional => "OPTIONAL_PROPERTY",
                };
                self.fault(
                    &path,
                    &format!("{kind}_ADDED_TO_OPEN_CONTENT_MODEL"),
                    Change::AddedToOpen,
                );
            }
            return;
        }
        if let Some(other) = self.other_property(name, old)
            && !self.fits_at(&path, other, id)
        {
            let kind = "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL";
            self.fault(&path, kind, Change::AddedNotCovered);
        }
        if presence == Presence::Required {
            let kind = "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL";
            self.fault(&path, kind, Change::RequiredAddedToUnopen);
        }
    }

    /// The schema of a property that has no schema of its own.
    fn other_property(&mut self, name: &str, rules: &ObjectRules) -> Option<SubschemaId> {
        for (pattern, id) in &rules.patterns {
            self.steps += 1;
            if self.is_exhausted() {
                return None;
            }
            let regex = self
                .patterns
                .entry(pattern.clone())
                .or_insert_with(|| Regex::new(pattern).ok());
            match regex.as_ref().map(|regex| regex.is_match(name)) {
                Some(Ok(true)) => return Some(*id),
                Some(Ok(false)) | None => {}
                // No verdict is better than one that ignores the pattern.
                Some(Err(_)) => self.steps += super::MAX_STEPS,
            }
        }
        match rules.additional {
            Additional::Schema(id) => Some(id),
            _ => None,
        }
    }

    /// Compares what is allowed beyond the named properties or items.
    pub(super) fn additional(&mut self, keyword: &str, kind: &str, old: Additional, new: Additional) {
        match (old, new) {
            (Additional::Schema(old), Additional::Schema(new)) => self.compare_at(keyword, old, new),
            (Additional::Anything, Additional::Schema(_)) => {
                self.fault(keyword, &format!("{kind}_NARROWED"), Change::Fewer);
            }
            (Additional::Anything | Additional::Schema(_), Additional::Nothing) => {
                self.fault(keyword, &format!("{kind}_REMOVED"), Change::Added);
            }
            (Additional::Nothing, _) | (_, Additional::Anything) => {}
        }
    }

    fn dependencies(&mut self, old: &ObjectRules, new: &ObjectRules) {
        let olds: HashMap<_, _> = old.dependent_names.iter().map(|(name, names)| (name, names)).collect();
        for (name, names) in &new.dependent_names {
            let path = format!("dependencies/{name}");
            match olds.get(name) {
                None => self.fault(&path, "DEPENDENCY_ARRAY_ADDED", Change::Added),
                Some(old) if old.is_superset(names) => {}
                Some(old) if names.is_superset(old) => {
                    self.fault(&path, "DEPENDENCY_ARRAY_EXTENDED", Change::More);
                }
                Some(_) => self.fault(&path, "DEPENDENCY_ARRAY_CHANGED", Change::Value),
            }
        }
        let olds: HashMap<_, _> = old.dependent_schemas.iter().map(|(name, id)| (name, *id)).collect();
        for (name, id) in &new.dependent_schemas {
            let path = format!("dependencies/{name}");
            match olds.get(name) {
                None => self.fault(&path, "DEPENDENCY_SCHEMA_ADDED", Change::Added),
                Some(old) => self.compare_at(&path, *old, *id),
            }
        }
    }
}

fn is_open(rules: &ObjectRules) -> bool {
    rules.patterns.is_empty() && rules.additional == Additional::Anything
}

pub(super) fn allows_anything(subschemas: &Subschemas, id: SubschemaId) -> bool {
    matches!(subschemas[super::target(subschemas, id)].rules, Rules::Anything)
}
