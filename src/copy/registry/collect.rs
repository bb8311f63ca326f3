//! Reads schemas from the source's registry.

use kt_schemas::client::{Client, ClientError, Version};
use kt_schemas::framing::SchemaId;

use crate::catalog::Catalog;
use crate::error::{Result, refused};
use crate::inventory::Schema;

const MAX_DEPTH: usize = 100;

impl Catalog {
    /// Adds the versions that are not deleted.
    pub(super) fn add_subject(&mut self, registry: &Client, subject: &str) -> Result {
        for number in ClientError::if_found(registry.versions(subject))?.unwrap_or_default() {
            if let Some(version) = ClientError::if_found(registry.version(subject, &number.to_string()))? {
                self.add(registry, version, 0)?;
            }
        }
        Ok(())
    }

    /// Adds a schema that a record names. `own` is the subject of the record's topic. Returns whether the registry has it.
    pub(super) fn add_id(&mut self, registry: &Client, id: u32, own: &str) -> Result<bool> {
        let Some(schema) = ClientError::if_found(registry.text_of(&SchemaId::Id(id), Some(own)))? else {
            return Ok(false);
        };
        // Not all registries tell that, and not to all users.
        let subjects = registry.subjects_of(id).unwrap_or_default();
        // Those of other topics belong to the copies of those topics.
        let named_after_records = subjects
            .iter()
            .filter(|name| !name.ends_with("-key") && !name.ends_with("-value"));
        for subject in std::iter::once(own).chain(named_after_records.map(String::as_str)) {
            self.add_subject(registry, subject)?;
            if self.schemas.iter().any(|schema| schema.id == id) {
                return Ok(true);
            }
        }
        self.usage.retired.insert((own.to_owned(), id));
        self.add(
            registry,
            Version {
                subject: own.to_owned(),
                version: 0,
                id,
                schema,
            },
            0,
        )?;
        Ok(true)
    }

    fn add(&mut self, registry: &Client, found: Version, depth: usize) -> Result {
        let Version {
            subject,
            version,
            id,
            schema,
        } = found;
        if self
            .schemas
            .iter()
            .any(|known| (&known.subject, known.version, known.id) == (&subject, version, id))
        {
            return Ok(());
        }
        if depth > MAX_DEPTH {
            return Err(refused(format!(
                "the references of subject {subject} are circular, or nested too deeply"
            )));
        }
        for reference in &schema.references {
            self.add(
                registry,
                registry.any_version(&reference.subject, reference.version)?,
                depth + 1,
            )?;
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
                .map(|r| (r.name, r.subject, r.version))
                .collect(),
        });
        Ok(())
    }
}
