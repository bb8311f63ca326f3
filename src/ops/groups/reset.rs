//! Determines the offset that each partition is reset to (Kafka: `OffsetsUtils.resetTo...`). Changes nothing:
//! [`crate::plan::groups::SetOffsets`] commits the result.

use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::boxed;

use super::Committed;

/// Where partitions are reset to.
#[derive(Clone, Copy, Debug)]
pub enum To<'a> {
    Earliest,
    Latest,
    Offset(i64),
    /// The first record at or after a time in milliseconds, or the end if there is none.
    Time(i64),
    /// These offsets, or the end where there is none.
    Current(&'a Committed),
    /// These offsets, moved by a number.
    Shifted(&'a Committed, i64),
}

/// The new offset of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewOffset {
    pub partition: TopicPartition,
    pub offset: i64,
    /// Why it is not the one that was asked for.
    pub instead_of: Option<Missed>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missed {
    /// An offset outside of the log.
    Offset(i64),
    /// A time after the last record.
    Time,
}

#[derive(Debug)]
pub enum ResetError {
    Request(ApiError),
    /// The partition has no offset that could be shifted.
    NothingCommitted(TopicPartition),
}

impl From<ApiError> for ResetError {
    fn from(e: ApiError) -> Self {
        Self::Request(e)
    }
}

/// Returns the new offset of each partition.
///
/// # Errors
/// An offset cannot be looked up, or there is none to shift.
pub async fn new_offsets(
    admin: &Admin,
    partitions: &[TopicPartition],
    to: To<'_>,
) -> Result<Vec<NewOffset>, ResetError> {
    Ok(match to {
        To::Earliest => look_up(admin, partitions, OffsetSpec::Earliest).await?,
        To::Latest => look_up(admin, partitions, OffsetSpec::Latest).await?,
        To::Offset(offset) => in_range(admin, partitions.iter().map(|tp| (tp.clone(), offset)).collect()).await?,
        To::Time(ms) => {
            let found = look_up(admin, partitions, OffsetSpec::Timestamp(ms)).await?;
            let (mut offsets, none): (Vec<_>, Vec<_>) = found.into_iter().partition(|new| new.offset != -1);
            let none: Vec<TopicPartition> = none.into_iter().map(|new| new.partition).collect();
            let ends = look_up(admin, &none, OffsetSpec::Latest).await?.into_iter();
            offsets.extend(ends.map(|end| NewOffset {
                instead_of: Some(Missed::Time),
                ..end
            }));
            offsets
        }
        To::Current(committed) => {
            let (with, without): (Vec<_>, Vec<_>) =
                partitions.iter().cloned().partition(|tp| committed.contains_key(tp));
            let mut offsets: Vec<_> = with.into_iter().map(|tp| exactly(committed[&tp], tp)).collect();
            offsets.extend(look_up(admin, &without, OffsetSpec::Latest).await?);
            offsets
        }
        To::Shifted(committed, by) => {
            let shifted = partitions.iter().map(|tp| match committed.get(tp) {
                Some(offset) => Ok((tp.clone(), offset.wrapping_add(by))),
                None => Err(ResetError::NothingCommitted(tp.clone())),
            });
            in_range(admin, shifted.collect::<Result<_, _>>()?).await?
        }
    })
}

/// Moves offsets into the range of their logs (Kafka: `checkOffsetsRange`).
///
/// # Errors
/// A range cannot be looked up.
#[boxed]
pub async fn in_range(admin: &Admin, wanted: Vec<(TopicPartition, i64)>) -> Result<Vec<NewOffset>, ApiError> {
    let partitions: Vec<TopicPartition> = wanted.iter().map(|(tp, _)| tp.clone()).collect();
    let starts = look_up(admin, &partitions, OffsetSpec::Earliest).await?;
    let ends = look_up(admin, &partitions, OffsetSpec::Latest).await?;
    let all = wanted.into_iter().zip(starts).zip(ends);
    let moved = all.map(|(((partition, wanted), start), end)| {
        let offset = if wanted > end.offset {
            end.offset
        } else {
            wanted.max(start.offset)
        };
        NewOffset {
            partition,
            offset,
            instead_of: (offset != wanted).then_some(Missed::Offset(wanted)),
        }
    });
    Ok(moved.collect())
}

fn exactly(offset: i64, partition: TopicPartition) -> NewOffset {
    NewOffset {
        partition,
        offset,
        instead_of: None,
    }
}

/// Looks up an offset of each partition, in the given order.
async fn look_up(admin: &Admin, partitions: &[TopicPartition], spec: OffsetSpec) -> Result<Vec<NewOffset>, ApiError> {
    let lookups: Vec<_> = partitions.iter().map(|tp| (tp.clone(), spec)).collect();
    let items = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    items
        .into_iter()
        .map(|(tp, found)| Ok(exactly(found?.offset, tp)))
        .collect()
}
