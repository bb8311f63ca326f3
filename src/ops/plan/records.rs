//! Deletes the first records of partitions.

use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::ApiKey;

use super::{Change, Each, Edit, Resource, State, by_present, results};

#[derive(Clone, Debug)]
pub struct DeleteRecords {
    pub partition: TopicPartition,
    /// The first offset that stays. -1 deletes all records.
    pub before: i64,
}

/// The offsets in a partition, from its start to its end.
pub type Extent = std::ops::Range<i64>;

impl DeleteRecords {
    /// Deletes the records before the first one at or after a time. Records that arrive from now on stay.
    #[boxed]
    pub async fn before_time(admin: &Admin, partitions: &[TopicPartition], time_ms: i64) -> Each<Self> {
        // The ends come first. The request's -1 would also delete what is produced in the meantime.
        let ends = offsets(admin, partitions.iter(), OffsetSpec::Latest).await;
        let found = offsets(admin, partitions.iter(), OffsetSpec::Timestamp(time_ms)).await;
        let all = partitions.iter().zip(ends).zip(found);
        all.map(|((partition, end), found)| {
            let (end, found) = (end?, found?);
            Ok(Self {
                partition: partition.clone(),
                before: if found < 0 { end } else { found },
            })
        })
        .collect()
    }

    /// The start that the partition will have.
    ///
    /// # Errors
    /// The offset is after the end, which the broker will refuse.
    pub fn new_start(&self, present: &Extent) -> Result<i64, ApiError> {
        let (offset, end) = (self.before, present.end);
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
    let lookups: Vec<_> = partitions.map(|tp| (tp.clone(), spec)).collect();
    let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    found.into_iter().map(|(_, found)| Ok(found?.offset)).collect()
}

impl Change for DeleteRecords {
    type Present = Extent;
    /// The new start.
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
        let all: Vec<_> = changes.iter().map(|c| (c.partition.clone(), c.before)).collect();
        results(admin.delete_records(&all).await)
    }

    async fn dry_run(admin: &Admin, changes: &[Self], present: &[Result<Extent, ApiError>]) -> Each<i64> {
        if admin.supports(ApiKey::DeleteRecords).await == Ok(false) {
            let error = ApiError::with_text(
                ErrorCode::UNSUPPORTED_VERSION,
                "This cluster does not offer the DeleteRecords API.",
            );
            return vec![Err(error); changes.len()];
        }

        by_present(changes, present, Self::new_start)
    }

    fn edits(&self, present: Option<&Extent>) -> Vec<Edit> {
        let (topic, partition) = (self.partition.topic.to_string(), Some(self.partition.partition));
        let start = present.and_then(|present| self.new_start(present).ok());
        let before = present.map(|present| State::Is(present.start.into()));
        let after = start.map_or(State::Unknown, |start| State::Is(start.into()));
        vec![Edit::new(Resource::Records { topic, partition }, before, after)]
    }
}
