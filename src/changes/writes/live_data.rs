//! Whether made-up records would get among those of an application.
//!
//! Repeating a test replaces and evicts records too, which harms nobody. So the check asks whose the records are, and
//! whose the groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{AclOperation, Admin, IsolationLevel, OffsetSpec, TopicDescription};
use kt_common::harm::{Harm, HarmId};
use kt_common::visibility::Visibility;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::record::Record;
use kt_records::decode::plausible_schema_id;
use kt_records::ends::{self, Extents};
use kt_records::{Range, Reader};

use super::sample::visit_all;
use super::topic::{TargetTopic, may};
use crate::groups::applications::Applications;

/// For each lookup. The test itself reports a broker that is down.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

const OWN_TOPIC: &str = "run the test on a topic of its own";

/// A writer of made-up records.
#[derive(Debug)]
pub struct Test {
    /// Whether a record is from an earlier performance test.
    pub is_own: fn(&Record<'_>) -> bool,
    /// Whether the records are arbitrary bytes, which fit no schema.
    pub is_unstructured: bool,
    pub has_keys: bool,
}

/// Whose a record of the topic is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Author {
    Test,
    Other,
    /// Its consumers expect a schema id where the test writes none.
    Serializer,
}

impl Test {
    fn author_of(&self, record: &Record<'_>) -> Author {
        let has_schema_id = |data: Option<&[u8]>, name: &[u8]| {
            let mut headers = record.headers;
            headers.any(|header| header.key == name) || data.and_then(plausible_schema_id).is_some()
        };
        let needs_schema = has_schema_id(record.value, b"__value_schema_id")
            || (self.has_keys && has_schema_id(record.key, b"__key_schema_id"));

        if (self.is_own)(record) {
            Author::Test
        } else if self.is_unstructured && needs_schema {
            Author::Serializer
        } else if ends::is_from_datagen(record) {
            Author::Test
        } else {
            Author::Other
        }
    }
}

impl TargetTopic {
    /// Objects to a topic that has both others' records and an application's group, and to arbitrary bytes for a topic
    /// with a schema.
    pub async fn check_live_data(&mut self, test: &Test) -> Option<Harm> {
        let of_records = self.check_authors(test).await;

        if test.is_unstructured
            && let Some(subject) = self.find_subject().await
        {
            return Some(refusal(format!(
                "topic {} has the schema of subject {subject}, and its consumers would stop at the test's records",
                self.topic
            )));
        }
        of_records
    }

    async fn check_authors(&mut self, test: &Test) -> Option<Harm> {
        let description = self.description.clone()?;
        let name = &description.name;
        let admin = self.admin().await.ok()?;
        let admin = &admin.with_timeout(LOOKUP_TIMEOUT + admin.time_to_connect());

        let extents = extents(admin, &description).await;
        if extents.is_empty() {
            return None;
        }

        let replaces_values = test.has_keys && self.facts().await.is_some_and(|facts| facts.limits.is_compacted);

        let mut authors = BTreeSet::new();
        if may(description.authorized_operations, AclOperation::Read) {
            authors.extend(ends::sample(&self.props, &extents, LOOKUP_TIMEOUT, |record| test.author_of(record)).await);

            // A replaced value is lost, and a sample cannot prove that the topic has none of an application.
            if replaces_values && authors.iter().all(|author| *author == Author::Test) {
                authors = self.all_authors(test).await.unwrap_or_default();
            }
        }

        let records = if authors.contains(&Author::Serializer) {
            return Some(refusal(format!(
                "the records of topic {name} have schema ids, and its consumers would stop at the test's records"
            )));
        } else if authors.contains(&Author::Other) {
            "records that no test has written"
        } else if authors.is_empty() {
            "records that kt cannot read"
        } else {
            return None;
        };

        let safe_way = if authors.is_empty() {
            "run the test on a new topic, or as a user with Read on this one"
        } else {
            OWN_TOPIC
        };

        let found = Applications::find(admin, std::slice::from_ref(name), None).await;
        if let Some(found) = &found
            && let Some(group) = self.harmed_group(found, replaces_values).await
        {
            let effect =
                format!("topic {name} has {records}, and group {group} would get the test's records among them");
            return Some(Harm::new(HarmId::TEST_ON_LIVE_DATA, effect, safe_way));
        }

        let is_listing_whole = found.is_some_and(|found| found.has_all_brokers_answered());
        if is_listing_whole && matches!(Visibility::lists_all_groups(admin).await, Truth::Yes) {
            return None;
        }

        let effect = format!("topic {name} has {records}, and kt cannot list all groups that may read them");
        Some(Harm::new(HarmId::TEST_ON_LIVE_DATA, effect, safe_way))
    }

    async fn all_authors(&mut self, test: &Test) -> Result<BTreeSet<Author>, ApiError> {
        let reader = Reader::range(self.partitions().await?, Range::ALL).await?;

        let mut authors = BTreeSet::new();
        let add = |_, record: &Record<'_>| {
            authors.insert(test.author_of(record));
        };
        visit_all(reader, add, drop).await?;

        Ok(authors)
    }

    async fn harmed_group<'a>(&mut self, found: &'a Applications, replaces_values: bool) -> Option<&'a str> {
        // An application's group may have a name like a test's, or a smoke test may have made its last commits.
        if replaces_values && found.groups.is_empty() {
            return found.any_reader.as_deref();
        }

        // A group that a reset has only put at the start may wait for its application, which must still find its records.
        let group = match found.first_used() {
            Some(group) => group,
            None if self.drops_records_for_new_ones().await => found.groups.first()?,
            None => return None,
        };

        Some(&group.name)
    }

    /// Whether the topic is compacted or has a `retention.bytes`, or may be so.
    async fn drops_records_for_new_ones(&mut self) -> bool {
        let limits = self.facts().await.map(|facts| facts.limits);

        limits.is_none_or(|limits| limits.is_assumed || limits.is_compacted || limits.retention_bytes.is_some())
    }
}

fn refusal(effect: String) -> Harm {
    Harm::new(HarmId::TEST_ON_LIVE_DATA, effect, OWN_TOPIC)
}

/// The offsets of the partitions that have records.
async fn extents(admin: &Admin, topic: &TopicDescription) -> Extents {
    let (starts, ends) = tokio::join!(
        offsets(admin, topic, OffsetSpec::Earliest),
        offsets(admin, topic, OffsetSpec::Latest)
    );

    let extents = starts.into_iter().filter_map(|(partition, start)| {
        let end = *ends.get(&partition)?;
        (start < end).then_some((partition, start..end))
    });
    extents.collect()
}

async fn offsets(admin: &Admin, topic: &TopicDescription, spec: OffsetSpec) -> BTreeMap<TopicPartition, i64> {
    let lookups: Vec<_> = topic
        .partitions
        .iter()
        .filter(|info| info.leader.is_some())
        .map(|info| (TopicPartition::new(topic.name.as_str(), info.partition), spec))
        .collect();

    let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    let offsets = found.into_iter().filter_map(|(tp, at)| Some((tp, at.ok()?.offset)));
    offsets.collect()
}
