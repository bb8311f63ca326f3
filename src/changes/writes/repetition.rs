//! Whether sending a record once more would put its key's old value over a newer one.

use kt_client::ApiError;
use kt_common::harm::{Harm, HarmId};
use kt_formats::record::Record;
use kt_records::{Range, Reader};

use super::sample::visit_all;
use super::topic::TargetTopic;
use super::{Block, Limits};

impl TargetTopic {
    /// Checks a block whose only record the topic has at `offset`, and that is to be written to its partition again.
    pub async fn check_repetition(&mut self, block: &Block, offset: i64) -> Option<Harm> {
        let partition = block.fixed_partition?;
        let (key, value) = block.pairs().pop()?;
        let key = key?;

        let limits = self.facts().await.map_or_else(Limits::assumed, |facts| facts.limits);
        if !limits.is_compacted && !limits.is_assumed {
            return None;
        }

        let topic = self.topic.clone();
        let effect = match self.last_record(partition, offset, key).await {
            Ok(Some((later, its_value))) if its_value.as_deref() != value => {
                format!("the record would replace its key's newer value, at offset {later} of {topic}-{partition}")
            }
            Ok(_) => return None,
            Err(e) => format!(
                "kt cannot read whether topic {topic} has a newer value for the key ({})",
                e.text()
            ),
        };

        Some(Harm::new(
            HarmId::OVERWRITTEN_VALUES,
            effect,
            "send the key's last record instead",
        ))
    }

    /// Returns the offset and the value of the key's last record after `offset`.
    async fn last_record(
        &mut self,
        partition: i32,
        offset: i64,
        key: &[u8],
    ) -> Result<Option<(i64, Option<Vec<u8>>)>, ApiError> {
        let mut partitions = self.partitions().await?;
        partitions.retain(|number| number == partition);

        let range = Range {
            offset: Some(offset + 1),
            ..Range::ALL
        };
        let reader = Reader::range(partitions, range).await?;

        let mut last = None;
        let keep_last = |_, record: &Record<'_>| {
            if record.key == Some(key) {
                last = Some((record.offset, record.value.map(<[u8]>::to_vec)));
            }
        };
        visit_all(reader, keep_last, drop).await?;

        Ok(last)
    }
}
