//! The state of a job without aggregates, in the same compacted topic that [`super::state`] uses for the others.
//!
//! The record `definition` has the query and the inferred types. A record `position TOPIC PARTITION` repeats the group's
//! offset in the same transaction, because Kafka deletes the offsets of an idle group after a week.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use kt_client::admin::{IsolationLevel, OffsetAndMetadata, OffsetSpec};
use kt_client::producer::{Destination, Outbox};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_records::storage::{self, Extent};
use kt_schemas::kind::Kind;
use serde::{Deserialize, Serialize};

use super::job::Job;
use super::state::{self, damaged};
use crate::cluster::Cluster;
use crate::error::{Result, refuse};
use crate::topic::layout::{Format, Layout, Part};
use crate::types;

const VERSION: u32 = 1;
pub(super) const DEFINITION_KEY: &[u8] = b"definition";
const POSITION_PREFIX: &str = "position ";

#[derive(Clone, Debug)]
pub enum JobId {
    /// By the user, as the name of a stream or with `QUERY_ID`.
    Given(String),
    /// That of an `INSERT INTO` follows from its topics, so different statements can have the same.
    Derived { target: String },
}

impl JobId {
    pub fn for_source(&self, source: &str) -> String {
        match self {
            Self::Given(id) => id.clone(),
            Self::Derived { target } => format!("{target}-from-{source}"),
        }
    }
}

pub fn group_of(id: &str) -> String {
    format!("kt-sql-{id}")
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Definition {
    version: u32,
    query: String,
    source: String,
    /// `None` unless it was inferred from JSON.
    key_type: Option<Kind>,
    value_type: Option<Kind>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Position {
    topic: String,
    partition: i32,
    offset: i64,
    /// That of the group's offset.
    metadata: String,
}

#[derive(Debug, Default)]
pub struct Checkpoint {
    definition: Option<Definition>,
    positions: Vec<Position>,
    has_aggregates: bool,
}

fn inferred(part: &Part) -> Option<Kind> {
    (part.format == Format::Json && !part.is_declared).then(|| part.kind.clone())
}

impl Checkpoint {
    /// Does not wait for open transactions, such as that of a run that was killed. So the positions may be outdated.
    pub async fn peek(cluster: &Cluster, id: &str) -> Result<Self> {
        let admin = cluster.admin().await?;
        let topic = state::topic(&group_of(id));

        match admin
            .describe_topics(std::slice::from_ref(&topic), false)
            .await
            .remove(0)
            .1
        {
            Err(e) if e.is_authorization() => return Ok(Self::default()),
            Err(e)
                if matches!(
                    e.code,
                    ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::INVALID_TOPIC_EXCEPTION
                ) =>
            {
                return Ok(Self::default());
            }
            described => drop(described?),
        }

        let partition = TopicPartition::new(topic, 0);
        let offset = |spec| storage::offsets(admin, [partition.clone()], spec, IsolationLevel::ReadCommitted);
        let (starts, ends) = tokio::try_join!(offset(OffsetSpec::Earliest), offset(OffsetSpec::Latest))?;

        let offsets = starts[&partition]..ends[&partition];
        Self::read(cluster, vec![Extent { partition, offsets }]).await
    }

    /// The earlier owners of the caller's partitions must have been fenced.
    pub(super) async fn load(job: &Job) -> Result<Self> {
        let extents = storage::settled_extents(job.admin().await?, &[state::partition(job)]).await?;
        Self::read(&job.following.source.cluster, extents).await
    }

    async fn read(cluster: &Cluster, extents: Vec<Extent>) -> Result<Self> {
        let mut checkpoint = Self::default();
        let mut latest = BTreeMap::new();

        storage::read_committed(&cluster.props, extents, |record| {
            let key = record.key.unwrap_or_default();
            if key != DEFINITION_KEY && !key.starts_with(POSITION_PREFIX.as_bytes()) {
                checkpoint.has_aggregates = true;
                return ControlFlow::Break(());
            }

            latest.insert(key.to_vec(), record.value.map(<[u8]>::to_vec));
            ControlFlow::Continue(())
        })
        .await?;

        if let Some(json) = latest.remove(DEFINITION_KEY).flatten() {
            let definition: serde_json::Value = serde_json::from_slice(&json).map_err(damaged)?;
            if definition["version"] != VERSION {
                refuse!(
                    "the job's state has version {}, and this kt reads {VERSION}; use a newer one",
                    definition["version"]
                );
            }
            checkpoint.definition = Some(serde_json::from_value(definition).map_err(damaged)?);
        }

        for json in latest.values().flatten() {
            checkpoint
                .positions
                .push(serde_json::from_slice(json).map_err(damaged)?);
        }
        Ok(checkpoint)
    }

    pub(super) fn offsets(self, source: &str) -> BTreeMap<i32, OffsetAndMetadata> {
        let mut offsets = BTreeMap::new();

        for position in self.positions.into_iter().filter(|position| position.topic == source) {
            let mut offset = OffsetAndMetadata::new(position.offset);
            offset.metadata = position.metadata;
            offsets.insert(position.partition, offset);
        }
        offsets
    }

    /// A later sample has other records, or none. It may add columns and widen types, but not take them back.
    pub fn restore_types(self, layout: &mut Layout) {
        let Some(definition) = self.definition.filter(|definition| definition.source == layout.topic) else {
            return;
        };

        let is_empty = layout.is_unknown;
        layout.is_unknown &= definition.value_type.is_none();

        for (part, saved) in [
            (&mut layout.key, definition.key_type),
            (&mut layout.value, definition.value_type),
        ] {
            match (saved, inferred(part)) {
                (Some(saved), Some(sampled)) => part.kind = saved.merge(sampled),
                (Some(saved), None) if is_empty => {
                    part.format = Format::Json;
                    part.kind = saved;
                    part.is_sampled = true;
                    part.is_declared = false;
                }
                _ => {}
            }
        }
    }

    /// Checks that the state belongs to this job, and stores the job's definition.
    pub async fn claim(&self, job: &Job, id: &JobId) -> Result {
        if self.has_aggregates {
            refuse!(
                "the state of job {} belongs to a query with aggregates\n{}",
                job.id,
                state::advice(job)
            );
        }

        let layout = &job.following.source.layout;
        let current = Definition {
            version: VERSION,
            query: job.fingerprint.clone(),
            source: layout.topic.clone(),
            key_type: inferred(&layout.key),
            value_type: inferred(&layout.value),
        };

        match (&self.definition, id) {
            (Some(saved), _) if *saved == current => return Ok(()),
            (None, JobId::Derived { .. }) if job.has_offsets().await? => job.warn("it resumes from offsets that have no query stored with them; if those are another INSERT's, give this one a QUERY_ID"),
// Nothing has been read under the earlier definition.
            _ if self.positions.is_empty() => {}
            (Some(saved), JobId::Derived { .. }) if saved.query != current.query => refuse!(
                "job {0} has already run another query: {1}\nGive this one its own id with INSERT INTO ... WITH \
                 (QUERY_ID='...'), or use QUERY_ID='{0}' to resume where that one has stopped",
                job.id,
                saved.query
            ),
            (Some(saved), _) => warn_of_changes(job, saved, &current),
            (None, _) => {}
        }

        state::save_at_once(job, DEFINITION_KEY, &current).await
    }
}

fn warn_of_changes(job: &Job, saved: &Definition, current: &Definition) {
    if saved.query != current.query {
        job.warn("its query has changed, and applies only to new records; for all records, give it another QUERY_ID");
    }

    let (Some(Kind::Struct(before)), Some(Kind::Struct(now))) = (&saved.value_type, &current.value_type) else {
        return;
    };
    for (name, old) in before.iter().filter(|(_, kind)| *kind != Kind::Null) {
        if let Some((_, new)) = now.iter().find(|(field, new)| field == name && new != old) {
            job.warn(&format!(
                "the inferred type of {name} has changed from {} to {}; CREATE STREAM fixes a type",
                types::name(old),
                types::name(new)
            ));
        }
    }
}

pub(super) fn save_positions(
    offsets: &[(TopicPartition, i64)],
    metadata: &str,
    to: &Destination,
    outbox: &mut Outbox,
) -> Result {
    for (partition, offset) in offsets {
        let position = Position {
            topic: partition.topic.to_string(),
            partition: partition.partition,
            offset: *offset,
            metadata: metadata.to_owned(),
        };

        let key = format!("{POSITION_PREFIX}{} {}", position.topic, position.partition);
        state::add(
            outbox,
            to,
            key.as_bytes(),
            Some(&serde_json::to_vec(&position).map_err(damaged)?),
        )?;
    }
    Ok(())
}
