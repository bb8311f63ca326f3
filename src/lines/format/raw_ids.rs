//! Checks the schema ids of keys or values that are imported as bytes. An id means another schema in another registry.

use std::collections::HashSet;

use kt_common::harm::{Harm, HarmId};
use kt_records::path::Part;
use kt_records::subjects::version_of;
use kt_schemas::client::{Client, ClientError};
use parking_lot::Mutex;

use super::codec::Serializer;

/// Binary data without a schema can seem to have a new id in each record.
const MAX_CHECKED_IDS: usize = 100;

#[derive(Debug)]
pub(super) struct RawIds {
    part: Part,
    subject: String,
    checked: Mutex<Checked>,
}

#[derive(Debug, Default)]
struct Checked {
    ids: HashSet<u32>,
    /// Whether the topic has a subject, once the registry has been asked.
    has_subject: Option<Result<bool, ClientError>>,
}

/// What is known about the place that a record was exported from.
#[derive(Clone, Copy, Debug)]
pub(super) struct Provenance<'a> {
    pub topic: Option<&'a str>,
    /// Whether the record's other part had another id there.
    pub is_other_registry: bool,
}

impl RawIds {
    pub fn new(part: Part, topic: &str) -> Self {
        Self {
            part,
            subject: format!("{topic}-{}", part.name()),
            checked: Mutex::default(),
        }
    }

    pub fn has_checked_any(&self) -> bool {
        !self.checked.lock().ids.is_empty()
    }

    pub fn check(&self, serializer: &Serializer, id: u32, provenance: Provenance<'_>) {
        let Some(registry) = &serializer.registry else { return };

        // The lock makes the other threads wait, so that no record with this id is sent before the verdict.
        let mut checked = self.checked.lock();
        if checked.ids.len() >= MAX_CHECKED_IDS || !checked.ids.insert(id) {
            return;
        }

        let has_subject = checked
            .has_subject
            .get_or_insert_with(|| Ok(ClientError::if_found(registry.versions(&self.subject))?.is_some()));
        let Ok(has_subject) = *has_subject else { return };

        if let Some(meaning) = self.other_meaning(registry, id, has_subject, provenance) {
            let part = self.part.name();

            serializer.add_harm(Harm::new(
                HarmId::WRONG_SCHEMA_ID,
                format!("the {part}s carry the schema id {id}, which {meaning}, so consumers would misread them"),
                format!("export them with '--{part}-format auto', so that the import gives them this registry's ids"),
            ));
        }
    }

    fn other_meaning(
        &self,
        registry: &Client,
        id: u32,
        has_subject: bool,
        provenance: Provenance<'_>,
    ) -> Option<String> {
        if has_subject && version_of(registry, &self.subject, &id.to_string()).is_some() {
            return None;
        }

        let expects_id = has_subject || provenance.is_other_registry;
        let Some(subjects) = ClientError::if_found(registry.subjects_of(id)).ok()? else {
            return expects_id.then(|| "this registry does not have".to_owned());
        };
        if subjects.contains(&self.subject) {
            return None;
        }

        // In a copy within one registry, the id is of the source's subject, or of one that is named after the record.
        let source = provenance.topic.map(|topic| format!("{topic}-{}", self.part.name()));
        let is_of_other_topic = |subject: &String| {
            let is_of_topic = subject.ends_with("-key") || subject.ends_with("-value");

            is_of_topic && source.as_ref().is_some_and(|source| source != subject)
        };

        // An id without a subject belongs to a deleted version, which can still be read.
        let first = subjects.first()?;
        (expects_id || subjects.iter().all(is_of_other_topic)).then(|| {
            format!(
                "in this registry is a schema of {first}, and no version of {}",
                self.subject
            )
        })
    }
}
