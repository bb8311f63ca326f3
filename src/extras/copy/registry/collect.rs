//! Reads schemas from the source's registry into a [`Catalog`]. Each schema comes after the schemas that it references.

use kt_schemas::client::{Client, ClientError, Version};
use kt_schemas::framing::SchemaId;

use crate::catalog::Catalog;
use crate::error::{Result, refused};
use crate::inventory::Schema;

const MAX_REFERENCE_DEPTH: usize = 100;

impl Catalog {
    /// Adds all versions of a subject that are not deleted. A missing subject is no error.
    pub(super) fn add_subject(&mut self, registry: &Client, subject: &str) -> Result {
        for number in ClientError::if_found(registry.versions(subject))?.unwrap_or_default() {
            if let Some(version) = ClientError::if_found(registry.version(subject, &number.to_string()))? {
                self.add_with_references(registry, version, 0)?;
            }
        }
        Ok(())
    }

    /// Adds the schema whose id was found in a record, together with its subject if possible. `topic_subject` is the
    /// key or value subject of the record's topic. Returns whether the registry has the schema.
    pub(super) fn add_id(&mut self, registry: &Client, id: u32, topic_subject: &str) -> Result<bool> {
        let Some(schema) = ClientError::if_found(registry.text_of(&SchemaId::Id(id), Some(topic_subject)))? else {
            return Ok(false);
        };

        // Errors are ignored, because some registries do not support this request, and some users lack the permission.
        let subjects = registry.subjects_of(id).unwrap_or_default();
        // Besides the topic's own subject, only those named after a record type are tried, such as `com.example.Order`.
        // The key and value subjects of other topics belong to the copies of those topics.
        let record_name_subjects = subjects
            .iter()
            .map(String::as_str)
            .filter(|name| !name.ends_with("-key") && !name.ends_with("-value"));

        for subject in std::iter::once(topic_subject).chain(record_name_subjects) {
            self.add_subject(registry, subject)?;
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
        self.add_with_references(registry, retired, 0)?;
        Ok(true)
    }

    fn add_with_references(&mut self, registry: &Client, found: Version, depth: usize) -> Result {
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
            let referenced = registry.any_version(&reference.subject, reference.version)?;
            self.add_with_references(registry, referenced, depth + 1)?;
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
