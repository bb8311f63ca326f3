//! Refuses a copy whose records would keep schema ids that mean something else in the target, or nothing.
//!
//! That happens if the target's registry is known but the source's schemas are not, and if the target has a registry
//! that the user has not named. The check looks at the first records of each partition.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use kt_common::harm::{Harm, HarmId};
use kt_formats::boxed;
use kt_formats::record::Record;
use kt_records::decode::plausible_schema_id;

use super::copier::{LONG_BYTES, has_id_in_header, untranslated_header};
use super::origin::{Origin, SchemasTopic};
use crate::SCHEMAS_TOPIC;
use crate::catalog::{Side, subject_of};
use crate::error::Result;
use crate::mirror::traces;
use crate::planning::job::{Job, Prepared};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::source::Source;

/// Data with more different ids than this is some other binary format.
const MAX_IDS: usize = 32;

/// What the sampled keys or values of a topic look like.
#[derive(Default)]
struct Sample {
    ids: BTreeSet<u32>,
    has_data_without_id: bool,
    /// Whether any of them with an id has another size than a serialized long.
    has_other_size: bool,
    has_id_in_header: bool,
}

impl Sample {
    fn add(&mut self, side: Side, record: &Record<'_>) {
        self.has_id_in_header |= has_id_in_header(side, record) == Some(true);
        let Some(bytes) = side.of(record) else { return };

        match plausible_schema_id(bytes) {
            Some(id) if self.ids.len() <= MAX_IDS => {
                self.ids.insert(id);
                self.has_other_size |= bytes.len() != LONG_BYTES;
            }
            Some(_) | None => self.has_data_without_id = true,
        }
    }

    /// Whether the ids are convincing even without their schemas.
    fn has_schema_ids(&self) -> bool {
        self.has_other_size && !self.has_data_without_id
    }
}

impl Job {
    /// `has_origin` says whether the source's registry, or its `_schemas` topic, can be read. Do not call this if the
    /// two sides are known to share a registry.
    ///
    /// # Errors
    /// Records would be misread, or one of the sides does not respond.
    #[boxed(?Send)]
    pub async fn check_schema_ids(&self, has_origin: bool) -> Result {
        let read_plan = &self.read_plan;
        let options = &read_plan.options;
        let Prepared::Cluster(target) = &self.target else {
            return Ok(());
        };

        // In the cluster that the records come from, their ids mean what they did.
        let has_records = read_plan.to_read.ranges.iter().any(|range| !range.offsets.is_empty());
        if !has_records || target.history.is_origin || !options.checks(HarmId::WRONG_SCHEMA_ID) {
            return Ok(());
        }

        if options.translates {
            return check_translatable(read_plan, has_origin).await;
        }
        if options.names.iter().any(|name| name == SCHEMAS_TOPIC) {
            return Ok(());
        }
        let (cluster, _) = target.history.target();
        check_unnamed_registry(self, cluster).await
    }
}

async fn sample(read_plan: &ReadPlan) -> Result<BTreeMap<(usize, Side), Sample>> {
    let mut samples = BTreeMap::<_, Sample>::new();

    read_plan
        .visit(&read_plan.samples(), |partition, record| {
            if traces::is_own_record(&read_plan.topics[partition.topic].name, record) {
                return;
            }

            for side in Side::BOTH {
                samples.entry((partition.topic, side)).or_default().add(side, record);
            }
        })
        .await?;
    Ok(samples)
}

async fn check_translatable(read_plan: &ReadPlan, has_origin: bool) -> Result {
    for ((index, side), sample) in sample(read_plan).await? {
        let topic = &read_plan.topics[index];

        if sample.has_id_in_header {
            read_plan.options.permit(untranslated_header(&topic.name, side))?;
        }
        if sample.has_schema_ids() && !has_origin && topic.schemas.is_none() {
            read_plan.options.permit(Harm::new(
                HarmId::WRONG_SCHEMA_ID,
                format!(
                    "the {side}s of topic {} carry schema ids, which cannot be translated without the source's schemas",
                    topic.name
                ),
                "read or back up the source with --from-registry. If both sides use one registry, add --keep-schema-ids",
            ))?;
        }
    }
    Ok(())
}

/// Compares the ids with those in the `_schemas` topic of the target cluster, if it has one.
async fn check_unnamed_registry(job: &Job, target: &Source) -> Result {
    let read_plan = &job.read_plan;
    let Some(in_target) = SchemasTopic::read(target).await? else {
        return Ok(());
    };
    let in_source = SchemasTopic::read(&read_plan.source).await?;

    for ((index, side), sample) in sample(read_plan).await? {
        let topic = &read_plan.topics[index];

        for &id in &sample.ids {
            let stored = topic.schemas.iter().flatten().find(|schema| schema.id == id);
            let source_text = match stored {
                Some(schema) => Some(&schema.text),
                None => in_source
                    .as_ref()
                    .and_then(|schemas| schemas.text(id))
                    .map(|schema| &schema.text),
            };
            let target_text = in_target.text(id).map(|schema| &schema.text);

            // Keys are often numbers, so only the schema of a key subject counts for them.
            let is_stored = stored.is_some_and(|schema| side == Side::Value || schema.subject.ends_with("-key"));
            if (sample.has_schema_ids() || is_stored) && (source_text.is_none() || source_text != target_text) {
                return read_plan.options.permit(unnamed_registry(&topic.name, side, id));
            }
        }
    }

    // Eight bytes need their schema to tell a record from a number.
    let origin = in_source.map(|schemas| Origin::Topic(Rc::new(schemas)));
    let target = Origin::Topic(Rc::new(in_target));
    for (index, side, id, schema) in job.doubtful_ids(origin.as_ref()).await? {
        let name = &read_plan.topics[index].name;
        let in_target = target.schema(id, &subject_of(name, side))?;

        if in_target.is_none_or(|in_target| in_target.normalized() != schema.normalized()) {
            return read_plan.options.permit(unnamed_registry(name, side, id));
        }
    }
    Ok(())
}

fn unnamed_registry(topic: &str, side: Side, id: u32) -> Harm {
    Harm::new(
        HarmId::WRONG_SCHEMA_ID,
        format!(
            "the {side}s of topic {topic} carry schema id {id}, and the target has a registry in which that may not be \
             their schema"
        ),
        "name that registry with --to-registry, so that the ids are translated",
    )
}
