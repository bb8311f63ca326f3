//! Finds the schemas that a schema refers to.

use std::collections::HashSet;
use std::sync::Arc;

use super::register::Candidate;
use super::{Reference, Refusal, State, Version, VersionFilter, VersionName, names};
use crate::{Dependency, InvalidSchema};

/// How deep references may nest.
const MAX_DEPTH: usize = 100;

impl State {
    /// Returns all dependencies of a schema in this context, direct or not, each after its own dependencies.
    ///
    /// # Errors
    /// A version does not exist, or references nest too deeply.
    pub fn dependencies(
        &self,
        context: &str,
        references: &[Reference],
        which: VersionFilter,
    ) -> Result<Vec<Dependency>, InvalidSchema> {
        let mut found = Vec::new();
        self.collect(context, references, which, 0, &mut HashSet::new(), &mut found)?;
        Ok(found)
    }

    fn collect(
        &self,
        context: &str,
        references: &[Reference],
        which: VersionFilter,
        depth: usize,
        seen: &mut HashSet<String>,
        found: &mut Vec<Dependency>,
    ) -> Result<(), InvalidSchema> {
        if depth > MAX_DEPTH {
            return Err(InvalidSchema(format!("References nest deeper than {MAX_DEPTH}")));
        }
        for reference in references {
            if !seen.insert(reference.name.clone()) {
                continue;
            }
            let subject = names::within(context, &reference.subject);
            let name = match reference.version {
                -1 => VersionName::Latest,
                number => VersionName::Number(number),
            };
            let version = self.version(&subject, name, which).map_err(|_| {
                let Reference { subject, version, .. } = reference;
                InvalidSchema(format!(
                    "No schema reference found for subject \"{subject}\" and version {version}"
                ))
            })?;
            let content = &version.content;
            self.collect(
                names::context_of(&subject),
                &content.references,
                which,
                depth + 1,
                seen,
                found,
            )?;
            found.push(Dependency {
                name: reference.name.clone(),
                text: content.text.clone(),
            });
        }
        Ok(())
    }

    /// Replaces the version -1 in references by the number of the latest one, so that a schema keeps its meaning.
    pub fn pin_latest(&self, context: &str, references: &mut [Reference]) {
        for reference in references.iter_mut().filter(|reference| reference.version == -1) {
            let subject = names::within(context, &reference.subject);
            if let Ok(latest) = self.version(&subject, VersionName::Latest, VersionFilter::Live) {
                reference.version = latest.version;
            }
        }
    }

    /// Stored schemas may refer to soft-deleted ones, but new schemas may not.
    ///
    /// # Errors
    /// The candidate refers to a version that is deleted.
    pub fn check_references(&self, subject: &str, candidate: &Candidate) -> Result<(), Refusal> {
        let found = self.dependencies(names::context_of(subject), &candidate.references, VersionFilter::Live);
        found.map(drop).map_err(|e| Refusal::invalid_type(candidate.kind(), &e))
    }

    /// The versions that refer to a version.
    pub fn users(&self, subject: &str, version: i32, which: VersionFilter) -> impl Iterator<Item = &Arc<Version>> {
        let is_latest = move || {
            let latest = self.version(subject, VersionName::Latest, VersionFilter::Live);
            latest.is_ok_and(|latest| latest.version == version)
        };
        let all = self.subjects.values().flat_map(|versions| versions.values());
        all.filter(move |user| {
            let context = names::context_of(&user.subject);
            which.includes(user)
                && user.content.references.iter().any(|reference| {
                    names::within(context, &reference.subject) == subject
                        && (reference.version == version || reference.version == -1 && is_latest())
                })
        })
    }

    /// The ids of the schemas that refer to a version, in ascending order.
    pub fn referenced_by(&self, subject: &str, version: i32, which: VersionFilter) -> Vec<i32> {
        let mut ids: Vec<i32> = self.users(subject, version, which).map(|user| user.id).collect();
        ids.sort_unstable();
        ids.dedup();
        ids
    }
}
