//! The change that deletes the oldest records of a partition, by advancing its log start offset.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::ApiKey;

use crate::plan::{Change, Each, Edit, Resource, State, predict_from_present, results};

#[derive(Clone, Debug)]
pub struct DeleteRecords {
    pub partition: TopicPartition,
    /// The first offset that stays. -1 deletes all records.
    pub before: i64,
}

/// The offsets in a partition, from its start to its end.
pub type Extent = std::ops::Range<i64>;

impl DeleteRecords {
    /// Returns the changes that delete the records before the first one at or after `time_ms`. Records that are
    /// produced after this call are kept.
    #[boxed]
    pub async fn before_time(admin: &Admin, partitions: &[TopicPartition], time_ms: i64) -> Each<Self> {
        // If no record is that new, everything up to the end offset is deleted. The ends are read first, and are used
        // instead of -1, so that records which are produced in the meantime survive.
        let ends = offsets(admin, partitions.iter(), OffsetSpec::Latest).await;
        let found = offsets(admin, partitions.iter(), OffsetSpec::Timestamp(time_ms)).await;

        let mut changes = Vec::new();
        for ((partition, end), found) in partitions.iter().zip(ends).zip(found) {
            // The broker returns a negative offset if it has no record at or after the time.
            changes.push(match (end, found) {
                (Ok(end), Ok(found)) => Ok(Self {
                    partition: partition.clone(),
                    before: if found < 0 { end } else { found },
                }),
                (Err(e), _) | (_, Err(e)) => Err(e),
            });
        }
        changes
    }

    /// Returns the log start offset that the partition will have.
    ///
    /// # Errors
    /// The offset is after the end, which the broker will refuse.
    pub fn new_start(&self, present: &Extent) -> Result<i64, ApiError> {
        let offset = self.before;
        let end = present.end;
        match offset {
            -1 => Ok(end),
            _ if (0..=end).contains(&offset) => Ok(offset.max(present.start)),
            _ => Err(ApiError::with_text(
                ErrorCode::OFFSET_OUT_OF_RANGE,
                format!("offset {offset} is outside of the partition, which ends at {end}"),
            )),
        }
    }
}

async fn offsets(admin: &Admin, partitions: impl Iterator<Item = &TopicPartition>, spec: OffsetSpec) -> Each<i64> {
    let lookups: Vec<_> = partitions.map(|partition| (partition.clone(), spec)).collect();
    let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    found.into_iter().map(|(_, found)| Ok(found?.offset)).collect()
}

/// The topics that are known to be only compacted. Brokers delete no records from those.
pub(crate) async fn compacted_topics(admin: &Admin, names: &[String]) -> BTreeSet<String> {
    let policies = crate::configs::topic_values::<String>(admin, names, "cleanup.policy").await;

    let mut compacted = BTreeSet::new();
    for (topic, policy) in policies {
        if policy.is_ok_and(|policy| policy.as_deref() == Some("compact")) {
            compacted.insert(topic);
        }
    }
    compacted
}

impl Change for DeleteRecords {
    type Present = Extent;
    /// The new log start offset.
    type Done = i64;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Extent> {
        let partitions: Vec<TopicPartition> = changes.iter().map(|change| change.partition.clone()).collect();
        let (starts, ends) = tokio::join!(
            offsets(admin, partitions.iter(), OffsetSpec::Earliest),
            offsets(admin, partitions.iter(), OffsetSpec::Latest)
        );
        starts
            .into_iter()
            .zip(ends)
            .map(|(start, end)| Ok(start?..end?))
            .collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<i64> {
        let deletions: Vec<_> = changes
            .iter()
            .map(|change| (change.partition.clone(), change.before))
            .collect();
        results(admin.delete_records(&deletions).await)
    }

    async fn dry_run(admin: &Admin, changes: &[Self], present: &[Result<Extent, ApiError>]) -> Each<i64> {
        if admin.supports(ApiKey::DeleteRecords).await == Ok(false) {
            let error = ApiError::with_text(
                ErrorCode::UNSUPPORTED_VERSION,
                "This cluster does not offer the DeleteRecords API.",
            );
            return vec![Err(error); changes.len()];
        }

        let topics: BTreeSet<_> = changes
            .iter()
            .map(|change| change.partition.topic.to_string())
            .collect();
        let compacted = compacted_topics(admin, &topics.into_iter().collect::<Vec<_>>()).await;

        predict_from_present(changes, present, |change, extent| {
            if compacted.contains(&*change.partition.topic) {
                return Err(ErrorCode::POLICY_VIOLATION.into());
            }
            change.new_start(extent)
        })
    }

    fn edits(&self, present: Option<&Extent>) -> Vec<Edit> {
        let topic = self.partition.topic.to_string();
        let partition = Some(self.partition.partition);
        let new_start = present.and_then(|present| self.new_start(present).ok());
        let before = present.map(|present| State::Is(present.start.into()));
        let after = new_start.map_or(State::Unknown, |start| State::Is(start.into()));
        vec![Edit::new(Resource::Records { topic, partition }, before, after)]
    }
}
