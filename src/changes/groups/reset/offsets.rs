//! Determines the offset that each partition is reset to (Kafka: `OffsetsUtils.resetTo...`). Changes nothing:
//! [`crate::groups::changes::SetOffsets`] commits the result.

use kt_client::ApiError;
use kt_client::admin::{Admin, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::boxed;

use crate::groups::{Committed, Lookups};

/// Where partitions are reset to.
#[derive(Clone, Copy, Debug)]
pub enum To<'a> {
    Earliest,
    Latest,
    Offset(i64),
    /// The first record at or after a time in milliseconds, or the end if there is none.
    Time(i64),
    /// The committed offsets, or the end in a partition without one.
    Current(&'a Committed),
    /// The committed offsets plus a number, which may be negative.
    Shifted(&'a Committed, i64),
}

/// The new offset of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewOffset {
    pub partition: TopicPartition,
    pub offset: i64,
    /// The requested position, if it does not exist and `offset` is used instead.
    pub instead_of: Option<Missed>,
}

/// A requested position that does not exist in the log.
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
    new_offsets_with(&Lookups::new(admin), partitions, to).await
}

pub(super) async fn new_offsets_with(
    lookups: &Lookups<'_>,
    partitions: &[TopicPartition],
    to: To<'_>,
) -> Result<Vec<NewOffset>, ResetError> {
    Ok(match to {
        To::Earliest => look_up(lookups, partitions, OffsetSpec::Earliest).await?,
        To::Latest => look_up(lookups, partitions, OffsetSpec::Latest).await?,
        To::Offset(offset) => in_range(lookups, partitions.iter().map(|tp| (tp.clone(), offset)).collect()).await?,
        To::Time(ms) => at_time(lookups, partitions, ms).await?,
        To::Current(committed) => {
            let mut offsets = Vec::new();
            let mut without_commit = Vec::new();
            for tp in partitions {
                match committed.get(tp) {
                    Some(&offset) => offsets.push(exactly(offset, tp.clone())),
                    None => without_commit.push(tp.clone()),
                }
            }

            offsets.extend(look_up(lookups, &without_commit, OffsetSpec::Latest).await?);
            offsets
        }
        To::Shifted(committed, by) => {
            let shifted = partitions.iter().map(|tp| match committed.get(tp) {
                Some(offset) => Ok((tp.clone(), offset.wrapping_add(by))),
                None => Err(ResetError::NothingCommitted(tp.clone())),
            });
            in_range(lookups, shifted.collect::<Result<_, _>>()?).await?
        }
    })
}

/// Finds the first record at or after a time in each partition. A partition without one is reset to its end.
async fn at_time(
    lookups: &Lookups<'_>,
    partitions: &[TopicPartition],
    time_ms: i64,
) -> Result<Vec<NewOffset>, ApiError> {
    let found = look_up(lookups, partitions, OffsetSpec::Timestamp(time_ms)).await?;

    // A broker responds with the offset -1 if the partition has no record that late.
    let (mut offsets, missed): (Vec<_>, Vec<_>) = found.into_iter().partition(|new| new.offset != -1);

    let missed: Vec<TopicPartition> = missed.into_iter().map(|new| new.partition).collect();
    for end in look_up(lookups, &missed, OffsetSpec::Latest).await? {
        offsets.push(NewOffset {
            instead_of: Some(Missed::Time),
            ..end
        });
    }
    Ok(offsets)
}

/// Moves offsets into the range of their logs (Kafka: `checkOffsetsRange`).
///
/// # Errors
/// A range cannot be looked up.
#[boxed]
pub(super) async fn in_range(
    lookups: &Lookups<'_>,
    requested: Vec<(TopicPartition, i64)>,
) -> Result<Vec<NewOffset>, ApiError> {
    let partitions: Vec<TopicPartition> = requested.iter().map(|(tp, _)| tp.clone()).collect();
    let starts = look_up(lookups, &partitions, OffsetSpec::Earliest).await?;
    let ends = look_up(lookups, &partitions, OffsetSpec::Latest).await?;

    let with_bounds = requested.into_iter().zip(starts).zip(ends);
    let moved = with_bounds.map(|(((partition, requested), start), end)| {
        let offset = if requested > end.offset {
            end.offset
        } else {
            requested.max(start.offset)
        };
        NewOffset {
            partition,
            offset,
            instead_of: (offset != requested).then_some(Missed::Offset(requested)),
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
async fn look_up(
    lookups: &Lookups<'_>,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
) -> Result<Vec<NewOffset>, ApiError> {
    let offsets = lookups.offsets(partitions, spec).await?;
    let paired = offsets.into_iter().zip(partitions);

    Ok(paired
        .map(|(offset, partition)| exactly(offset, partition.clone()))
        .collect())
}
