//! What the records of a test would do to those that a topic has.

use kt_ops::harm::{Harm, HarmId};
use kt_perf::payloads::Payload;

use super::sample::Sample;
use super::topic::Topic;
use super::{Checks, groups};

/// The values that a test sends.
#[derive(Clone, Copy, Debug)]
pub(in crate::perf_test) struct Values<'a>(pub &'a Payload);

impl Values<'_> {
    /// Whether an earlier run of the same test can have written this value.
    pub(super) fn include(self, value: &[u8]) -> bool {
        match self.0 {
            Payload::Random(size) => value.len() == *size && value.iter().all(u8::is_ascii_uppercase),
            Payload::Chosen(all) => all.iter().any(|payload| payload == value),
            Payload::Monotonic => !value.is_empty() && value.iter().all(u8::is_ascii_digit),
        }
    }
}

/// What a test writes.
#[derive(Debug)]
pub(in crate::perf_test) struct Load<'a> {
    pub values: Values<'a>,
    pub has_keys: bool,
}

pub(super) fn refusal(effect: String) -> Harm {
    Harm::new(HarmId::TEST_ON_LIVE_DATA, effect, "run the test on a topic of its own")
}

/// Objects to a topic with schema ids, and to one that has both others' records and an application's group.
pub(super) async fn harm(checks: &Checks, topic: &Topic, load: &Load<'_>) -> Option<Harm> {
    let admin = &checks.admin;
    let names = [topic.name().to_owned()];
    let [name] = &names;

    let extents = topic.extents(admin).await;
    if extents.is_empty() {
        return None;
    }

    let mut sample = Sample::default();
    if topic.is_readable() {
        sample = Sample::read(&checks.props, &extents, Some(load.values)).await;
    }

    if sample.has_value_schema || (sample.has_key_schema && load.has_keys) {
        return Some(refusal(format!(
            "the records of topic {name} have schema ids, and its consumers would stop at the test's records"
        )));
    }

    let records = if sample.has_foreign_records {
        "records that no test has written"
    } else if sample.has_records {
        return None;
    } else {
        "records that kt cannot read"
    };

    let found = groups::find(admin, &names, None).await?;

    // A group that a reset has only put at the start may wait for its application, which must still find its records.
    let group = match found.first_used() {
        Some(group) => &group.name,
        None if topic.drops_records_for_new_ones(admin).await => &found.groups.first()?.name,
        None => return None,
    };
    Some(refusal(format!(
        "topic {name} has {records}, and group {group} would get the test's records among them"
    )))
}
