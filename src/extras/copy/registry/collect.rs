//! Reads schemas from the source into a [`Catalog`]. Each schema comes after the schemas that it references.

use std::collections::BTreeSet;

use kt_schemas::client::Version;

use super::origin::Origin;
use crate::catalog::Catalog;
use crate::error::{Result, refused};
use crate::inventory::Schema;

const MAX_REFERENCE_DEPTH: usize = 100;

impl Catalog {
    /// Adds all versions of a subject that are not deleted. A missing subject is no error.
    pub(super) fn add_subject(&mut self, origin: &Origin<'_>, subject: &str) -> Result {
        for version in origin.versions(subject)? {
            self.add_with_references(origin, version, 0)?;
        }
        Ok(())
    }

    /// Adds the schema whose id was found in a record, together with its subject if possible. `topic_subject` is the
    /// key or value subject of the record's topic. Returns whether the source has the schema.
    pub(super) fn add_id(&mut self, origin: &Origin<'_>, id: u32, topic_subject: &str) -> Result<bool> {
        let Some(schema) = origin.text(id, topic_subject)? else {
            return Ok(false);
        };

        let subjects = origin.subjects_of(id);
        // Besides the topic's own subject, only those named after a record type are tried, such as `com.example.Order`.
        // The key and value subjects of other topics belong to the copies of those topics.
        let record_name_subjects = subjects
            .iter()
            .map(String::as_str)
            .filter(|name| !name.ends_with("-key") && !name.ends_with("-value"));

        for subject in std::iter::once(topic_subject).chain(record_name_subjects) {
            self.add_subject(origin, subject)?;
            if self.schemas.iter().any(|schema| schema.id == id) {
                return Ok(true);
            }
        }

        // None of these subjects has the schema as a live version. It is added as *retired*, with the version number 0:
        // records need it, but it must not become a version of the subject in the target.
        self.usage.retired.insert((topic_subject.to_owned(), id));
        let retired = Version {
            subject: topic_subject.to_owned(),
            version: 0,
            id,
            schema,
        };
        self.add_with_references(origin, retired, 0)?;
        Ok(true)
    }

    /// Notes the schema of an id that was found in eight bytes, without making it one that the topic needs.
    pub(super) fn add_doubtful_id(&mut self, origin: &Origin<'_>, id: u32, topic_subject: &str) -> Result {
        let Some(schema) = origin.text(id, topic_subject)? else {
            return Ok(());
        };
        let version = Version {
            subject: topic_subject.to_owned(),
            version: 0,
            id,
            schema,
        };

        let mut found = Self::default();
        found.add_with_references(origin, version, 0)?;
        self.add_doubtful_schemas(found.schemas);
        Ok(())
    }

    /// Adds the compatibility levels of the subjects that have none yet.
    pub(super) fn add_levels(&mut self, origin: &Origin<'_>) {
        let subjects: BTreeSet<_> = self.schemas.iter().map(|schema| &schema.subject).collect();

        for subject in subjects {
            if !self.usage.levels.contains_key(subject)
                && let Some(level) = origin.level(subject)
            {
                self.usage.levels.insert(subject.clone(), level);
            }
        }
    }

    fn add_with_references(&mut self, origin: &Origin<'_>, found: Version, depth: usize) -> Result {
        let Version {
            subject,
            version,
            id,
            schema,
        } = found;

        let is_same = |known: &Schema| known.subject == subject && known.version == version && known.id == id;
        if self.schemas.iter().any(is_same) {
            return Ok(());
        }
        if depth > MAX_REFERENCE_DEPTH {
            return Err(refused(format!(
                "the references of subject {subject} are circular, or nested too deeply"
            )));
        }

        for reference in &schema.references {
            let referenced = origin.any_version(&reference.subject, reference.version)?;
            self.add_with_references(origin, referenced, depth + 1)?;
        }

        self.schemas.push(Schema {
            subject,
            version,
            id,
            kind: schema.kind.to_string(),
            text: schema.text,
            references: schema
                .references
                .into_iter()
                .map(|reference| (reference.name, reference.subject, reference.version))
                .collect(),
        });
        Ok(())
    }
}
