//! Finds the offsets that a scenario stands for.

use std::collections::HashSet;

use chrono::Utc;
use kt_client::admin::Admin;
use kt_common::time::parse_time;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use kt_java::hash::hash_map_order;

use super::offsets::{Missed, NewOffset, ResetError, To, in_range, new_offsets_with};
use super::{ResetOffsets, Scenario};
use crate::groups::{self, Committed, Groups, Lookups, Topics, kinds};
use crate::operations::{Error, Front, Progress, Warning};

/// What to reset in one group.
#[derive(Debug)]
pub struct Scope<'a> {
    pub group: &'a str,
    pub partitions: &'a [TopicPartition],
    /// The offsets that a shift starts from.
    pub committed: &'a Committed,
}

/// The parts of a scenario that are looked up once, so that they are the same for all groups.
#[derive(Debug, Default)]
pub struct Resolved {
    time_ms: i64,
    /// The offsets of the group that is copied.
    source: Committed,
}

impl Resolved {
    #[boxed]
    pub async fn of(admin: &Admin, scenario: &Scenario, front: &mut dyn Front) -> Result<Self, Error> {
        let mut resolved = Self::default();
        let now = Utc::now();

        match scenario {
            Scenario::Timestamp(time_ms) => resolved.time_ms = *time_ms,
            Scenario::DateTime(text) => {
                resolved.time_ms = parse_time(text, now).map_err(|why| Error::illegal_argument(&why))?;
            }
            Scenario::Age(age) => {
                let age_ms = i64::try_from(age.as_millis()).unwrap_or(i64::MAX);
                resolved.time_ms = now.timestamp_millis().saturating_sub(age_ms).max(0);
            }
            Scenario::Group(source) => resolved.source = offsets_of_source(admin, source).await?,
            _ => {}
        }

        if let Scenario::DateTime(_) | Scenario::Age(_) = scenario {
            front.progress(Progress::ResolvedTime {
                time_ms: resolved.time_ms,
                is_age: matches!(scenario, Scenario::Age(_)),
            });
        }
        Ok(resolved)
    }

    /// The new offsets in the order of Java's `HashMap`. `None` if the scenario's file does not contain the group.
    #[boxed]
    pub(super) async fn offsets(
        &self,
        lookups: &Lookups<'_>,
        request: &ResetOffsets,
        scope: &Scope<'_>,
        warnings: &mut Vec<Warning>,
    ) -> Result<Option<Vec<(TopicPartition, i64)>>, Error> {
        let found = match &request.scenario {
            Scenario::File { offsets, .. } => {
                let Some(requested) = offsets.get(scope.group) else {
                    return Ok(None);
                };
                in_range(lookups, requested.clone()).await.map_err(Error::Lookup)?
            }
            _ => self.look_up(lookups, request, scope).await?,
        };

        Ok(Some(with_warnings(found, warnings)))
    }

    async fn look_up(
        &self,
        lookups: &Lookups<'_>,
        request: &ResetOffsets,
        scope: &Scope<'_>,
    ) -> Result<Vec<NewOffset>, Error> {
        check_distinct(scope.partitions, &request.scenario)?;

        let positions;
        let to = match &request.scenario {
            Scenario::Earliest => To::Earliest,
            Scenario::Latest => To::Latest,
            Scenario::Current => To::Current(scope.committed),
            Scenario::Offset(offset) => To::Offset(*offset),
            // In Kafka's tool, a sum that overflows is negative, and so resets the group to the first record.
            Scenario::ShiftBy(by) if request.checks_first => {
                let highest = scope.committed.values().copied().fold(0, i64::max);
                To::Shifted(scope.committed, (*by).min(i64::MAX - highest))
            }
            Scenario::ShiftBy(by) => To::Shifted(scope.committed, *by),
            Scenario::ShiftPositionsBy { by, starts_at_earliest } => {
                positions = consumer_positions(lookups, scope, *starts_at_earliest).await?;
                To::Shifted(&positions, *by)
            }
            Scenario::Timestamp(_) | Scenario::DateTime(_) | Scenario::Age(_) => To::Time(self.time_ms),
            Scenario::Group(source) => return self.copy(lookups, source, &request.topics, scope).await,
            Scenario::File { .. } | Scenario::Unusable => return Err(Error::UnusableScenario),
        };

        Ok(new_offsets_with(lookups, scope.partitions, to).await?)
    }

    async fn copy(
        &self,
        lookups: &Lookups<'_>,
        source: &str,
        topics: &Topics,
        scope: &Scope<'_>,
    ) -> Result<Vec<NewOffset>, Error> {
        let has_named_topics = matches!(topics, Topics::Named(_));

        let mut offsets = self.source.clone();
        if has_named_topics {
            let named: HashSet<_> = scope.partitions.iter().collect();
            offsets.retain(|partition, _| named.contains(partition));
        }
        if offsets.is_empty() {
            return Err(Error::NothingToCopy {
                group: source.to_owned(),
                has_named_topics,
            });
        }

        in_range(lookups, offsets.into_iter().collect())
            .await
            .map_err(Error::Lookup)
    }
}

impl From<ResetError> for Error {
    fn from(error: ResetError) -> Self {
        match error {
            ResetError::Request(e) => Self::Lookup(e),
            ResetError::NothingCommitted(partition) => Self::NothingToShift(partition),
        }
    }
}

/// The group may be of another kind, and may be running.
async fn offsets_of_source(admin: &Admin, source: &str) -> Result<Committed, Error> {
    let kind = kinds::common_kind(admin, &Groups::one(source)).await?;

    match groups::committed(admin, kind, source).await {
        Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => Ok(Committed::new()),
        Err(e) => Err(e.about(format!("cannot read the offsets of group '{source}'")).into()),
        Ok(offsets) => Ok(offsets),
    }
}

/// The committed offsets, and the start or the end of the partitions that have none.
async fn consumer_positions(
    lookups: &Lookups<'_>,
    scope: &Scope<'_>,
    starts_at_earliest: bool,
) -> Result<Committed, Error> {
    let mut positions = scope.committed.clone();

    let mut without_commit = scope.partitions.to_vec();
    without_commit.retain(|partition| !positions.contains_key(partition));

    let to = if starts_at_earliest { To::Earliest } else { To::Latest };
    for found in new_offsets_with(lookups, &without_commit, to).await? {
        positions.insert(found.partition, found.offset);
    }
    Ok(positions)
}

/// Rejects duplicate partitions, like Java's `Collectors.toMap`.
fn check_distinct(partitions: &[TopicPartition], scenario: &Scenario) -> Result<(), Error> {
    let mut seen = HashSet::new();
    let Some(partition) = partitions.iter().find(|partition| !seen.insert(*partition)) else {
        return Ok(());
    };

    let offset = match scenario {
        Scenario::Offset(offset) => Some(*offset),
        _ => None,
    };
    Err(Error::DuplicatePartition {
        partition: partition.clone(),
        offset,
    })
}

/// Warns about the offsets that are not as requested. Kafka has a map for each list, which decides their order.
fn with_warnings(found: Vec<NewOffset>, warnings: &mut Vec<Warning>) -> Vec<(TopicPartition, i64)> {
    let too_late = found.iter().filter(|new| new.instead_of == Some(Missed::Time));
    let too_late = hash_map_order(too_late.map(|new| new.partition.clone()).collect(), |partition| {
        partition
    });
    warnings.extend(too_late.into_iter().map(Warning::NoRecordAtTime));

    let mut offsets = Vec::new();
    for new in hash_map_order(found, |new| &new.partition) {
        if let Some(Missed::Offset(requested)) = new.instead_of {
            warnings.push(Warning::OffsetOutOfRange {
                partition: new.partition.clone(),
                requested,
                used: new.offset,
            });
        }
        offsets.push((new.partition, new.offset));
    }
    offsets
}
