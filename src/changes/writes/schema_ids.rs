//! Whether a topic's records carry schema ids, for a writer that has no registry to ask.

use kt_common::harm::{Harm, HarmId};
use kt_records::Record;
use kt_records::decode::plausible_schema_id;
use kt_records::path::Part;

use super::WriteGate;
use super::topic::TargetTopic;

impl WriteGate {
    /// Names the parts for which the user has chosen no format, and knows no registry.
    pub fn expect_no_registry(&mut self, parts: &[Part]) {
        self.topic.unregistered_parts = parts.to_vec();
    }
}

impl TargetTopic {
    /// Like [`Self::check_text`], without a registry. The topic must exist.
    ///
    /// Reading it costs round trips, which other text than JSON does not justify. Such text is only judged if another
    /// check has read the topic.
    pub async fn check_schema_ids(&mut self, part: Part, is_json: bool) -> Option<Harm> {
        if !is_json && self.sample.is_none() {
            return None;
        }

        let index = self.unregistered_parts.iter().position(|other| *other == part)?;
        self.unregistered_parts.swap_remove(index);

        // Without a registry to confirm an id, a few binary records among text prove nothing.
        let records = self.last_records().await?.iter();
        let verdicts = Vec::from_iter(records.filter_map(|record| record.with(|record| has_schema_id(&record, part))));
        if verdicts.iter().filter(|has_id| **has_id).count() * 2 <= verdicts.len() {
            return None;
        }

        let name = part.name();
        Some(Harm::new(
            HarmId::MISSING_SCHEMA,
            format!(
                "the {name}s of topic {} begin with schema ids, but these would be written as text, so its consumers \
                 would fail on them",
                self.topic
            ),
            format!(
                "add '--schema-registry URL --{name}-format auto' to encode them, or '--{name}-format string' to write \
                 text"
            ),
        ))
    }
}

/// `None` if the part is null.
fn has_schema_id(record: &Record<'_>, part: Part) -> Option<bool> {
    let received = &record.received;
    let (data, header) = match part {
        Part::Key => (received.key?, "__key_schema_id"),
        Part::Value => (received.value?, "__value_schema_id"),
    };

    Some(plausible_schema_id(data).is_some() || received.headers.iter().any(|(name, _)| *name == header))
}
