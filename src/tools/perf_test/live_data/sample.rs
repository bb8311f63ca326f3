//! Tells an application's records from those of earlier tests.

use kt_client::props::Properties;
use kt_formats::record::Record;
use kt_ops::records::decode::plausible_schema_id;
use kt_ops::writes::{Extents, Target};
use kt_perf::payloads::is_generated;

use super::{LOOKUP_TIMEOUT, Values};

/// What the records show that no test has written.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sample {
    /// Whether any record could be read, also one of a test.
    pub has_records: bool,
    pub has_foreign_records: bool,
    pub has_value_schema: bool,
    pub has_key_schema: bool,
}

impl Sample {
    /// `values` are those that the test sends.
    pub async fn read(props: &Properties, extents: &Extents, values: Option<Values<'_>>) -> Self {
        let Some(partition) = extents.keys().next() else {
            return Self::default();
        };

        let target = Target::of_client(props, &partition.topic);
        let mut records = target.sample_ends(extents, LOOKUP_TIMEOUT, Sampled::of).await;

        let has_records = !records.is_empty();
        records.retain(|record| !record.is_from_test(values));
        Self {
            has_records,
            has_foreign_records: !records.is_empty(),
            has_value_schema: records.iter().any(|record| record.has_value_schema),
            has_key_schema: records.iter().any(|record| record.has_key_schema),
        }
    }
}

struct Sampled {
    value: Vec<u8>,
    is_generated: bool,
    has_value_schema: bool,
    has_key_schema: bool,
}

impl Sampled {
    fn of(record: &Record<'_>) -> Self {
        let mut headers = record.headers;
        let has_value_header = headers.any(|header| header.key == b"__value_schema_id");
        let mut headers = record.headers;
        let has_key_header = headers.any(|header| header.key == b"__key_schema_id");

        Self {
            value: record.value.unwrap_or_default().to_vec(),
            is_generated: is_generated(record),
            has_value_schema: has_value_header || record.value.and_then(plausible_schema_id).is_some(),
            has_key_schema: has_key_header || record.key.and_then(plausible_schema_id).is_some(),
        }
    }

    fn is_from_test(&self, values: Option<Values<'_>>) -> bool {
        self.is_generated || values.is_some_and(|values| values.include(&self.value))
    }
}
