//! Translates the schema ids in records during a copy, and copies each schema when its id first appears.
//!
//! The copy calls [`SchemaTranslator::new_id`] for each key and value before it writes the record, so the target never
//! has a record without its schema. A [`Side`] is either the key or the value. Each topic has a [`Catalog`], which
//! lists the source's schemas that it needs, and a [`Registrar`] registers those in the target's registry.
//!
//! A key or value in the registry's wire format starts with a zero byte and a schema id. If the topic has a subject for
//! its keys or values, all that start this way are taken to have a schema id. Without a subject, such bytes could also
//! be a plain number. Then the source's registry must know the id, and the remaining bytes must decode with its schema.
//! A serialized long, such as 00 00 00 00 07 00 00 02, can pass that test by chance, so eight bytes never prove an id.
//! Such an id is *doubtful*. The bytes stay as they are, which is refused unless the id means the same in the target.
//! Most longs fail the test, and one of those shows that the others among the same keys or values are numbers too.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use kt_changes::plan::{Edit, Gate};
use kt_common::harm::{Consent, Harm, HarmId};
use kt_formats::boxed;
use kt_formats::record::Record;
use kt_schemas::Schema;
use kt_schemas::client::{Client, ClientError};
use kt_schemas::framing::{KEY_HEADER, SchemaId, VALUE_HEADER};
use kt_schemas::record::{Dialect, Framed};

use super::origin::Origin;
use super::register::{Mode, Registrar, TargetVersions, parse};
use crate::catalog::{Catalog, SchemaTranslator, Side, id_of, subject_of};
use crate::error::Result;
use crate::inventory::Topic;
use crate::mirror::traces;
use crate::planning::job::Job;
use crate::planning::look_ahead::SAMPLE;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::OffsetRange;
use crate::transfer::source::Source;

/// Java's `LongSerializer` writes this many bytes, and most of its numbers begin with a zero byte.
pub(super) const LONG_BYTES: usize = 8;
/// After this many unknown ids in the keys or the values of a topic, no more ids are looked up for them.
const MAX_UNKNOWN_IDS: usize = 1000;

/// Whether the header that names the schema of a key or a value has a numeric id rather than a GUID. `None` if the
/// record has no such header.
pub(super) fn has_id_in_header(side: Side, record: &Record<'_>) -> Option<bool> {
    let name = if side == Side::Key { KEY_HEADER } else { VALUE_HEADER };
    let header = record
        .headers
        .into_iter()
        .find(|header| header.key == name.as_bytes())?;

    Some(header.value.and_then(id_of).is_some())
}

pub(super) fn untranslated_header(topic: &str, side: Side) -> Harm {
    Harm::new(
        HarmId::WRONG_SCHEMA_ID,
        format!("{side}s of topic {topic} have their schema id in a header, where it is not translated"),
        "skip the topic with --exclude, or import the schemas with their ids and add --keep-schema-ids",
    )
}

/// The keys or values that are serialized numbers, with the index of their topic.
pub type Numbers = BTreeSet<(usize, Side)>;

/// The registries between which schemas are copied, and the options for it.
#[derive(Clone, Debug)]
pub struct Route<'a> {
    /// Where the source's schemas are read, besides those that a backup has stored with its topics.
    pub from: Option<Origin<'a>>,
    /// The target's registry. A backup as the target needs none, because it stores the schemas itself.
    pub to: Option<&'a Client>,
    pub gate: Option<&'a Gate>,
    pub consent: Consent,
    pub is_dry_run: bool,
    /// Whether a record whose schema the source lacks is copied as it is. Otherwise, it is a harm.
    pub keeps_unknown_ids: bool,
    /// What [`Job::check_doubtful_ids`] has found ahead of the copy.
    pub numbers: Numbers,
    /// Receives warnings and notes.
    pub tell: fn(&str),
    /// Receives each registration.
    pub announce: fn(&Edit),
}

/// Copies the schemas that the records of a copy need, and translates their ids.
#[derive(Debug)]
pub struct SchemaCopier<'a> {
    route: Route<'a>,
    /// `None` if the target has no registry.
    registrar: RefCell<Option<Registrar<'a>>>,
    topics: Vec<RefCell<TopicSchemas>>,
}

#[derive(Debug)]
struct TopicSchemas {
    /// The name after which the topic's subjects are named. For a backup, it is the name in the original cluster.
    name: String,
    /// The name of the topic in the target.
    copy_name: String,
    /// The source's schemas that the topic is known to need.
    catalog: Catalog,
    /// The version that each schema of the catalog has in the target, in the same order.
    target_versions: TargetVersions,
    /// The state for keys and for values, indexed by [`Side`].
    sides: [SideState; 2],
    /// The doubtful schemas that a backup has stored with the topic, by their ids.
    stored_doubtful: HashMap<u32, Arc<Schema>>,
    /// Whether any record has got a different id.
    has_translated: bool,
}

/// What is known about the schema ids in a topic's keys, or in its values.
#[derive(Debug, Default)]
struct SideState {
    /// Whether the source has a live version of `TOPIC-key`, or of `TOPIC-value`.
    has_subject: bool,
    /// Maps the source's schema ids to the target's.
    ids: HashMap<u32, u32>,
    /// The ids for which the source's registry has no schema.
    unknown_ids: HashSet<u32>,
    /// The ids that were left as they are in eight bytes, which may be a number, with the source's schemas.
    doubtful_ids: HashMap<u32, Arc<Schema>>,
    /// Whether eight bytes have started like a record with a schema id, but cannot be one.
    has_numbers: bool,
    has_warned: bool,
}

impl TopicSchemas {
    fn new(source: &Source, origin: Option<&Origin<'_>>, topic: &Topic, copy_name: &str) -> Self {
        let (name, mut catalog) = source.catalog(topic);
        if let Some(origin) = origin {
            catalog.add_levels(origin);
        }

        let doubtful = &catalog.usage.doubtful_schemas;
        let mut stored_doubtful = HashMap::new();
        for (index, schema) in doubtful.iter().enumerate() {
            if let Some(parsed) = parse(doubtful, index) {
                stored_doubtful.insert(schema.id, Arc::new(parsed));
            }
        }

        Self {
            name,
            stored_doubtful,
            copy_name: copy_name.to_owned(),
            catalog,
            target_versions: TargetVersions::new(),
            sides: Default::default(),
            has_translated: false,
        }
    }

    fn has_subject(&self) -> bool {
        self.sides.iter().any(|state| state.has_subject)
    }

    /// The doubtful ids with their schemas, except among keys or values that have turned out to be numbers.
    fn doubts(&self) -> impl Iterator<Item = (Side, u32, &Arc<Schema>)> {
        let sides = Side::BOTH.into_iter().zip(&self.sides);

        sides
            .filter(|(_, state)| !state.has_numbers)
            .flat_map(|(side, state)| state.doubtful_ids.iter().map(move |(&id, schema)| (side, id, schema)))
    }

    /// Whether a doubtful id has the source's `schema` in the target's registry. `None` if it has no schema there.
    fn is_same_in_target(&self, target: &Client, side: Side, id: u32, schema: &Schema) -> Result<Option<bool>> {
        let subject = subject_of(&self.copy_name, side);
        let in_target = ClientError::if_found(target.schema_of(&SchemaId::Id(id), Some(&subject)))?;

        Ok(in_target.map(|in_target| in_target.normalized() == schema.normalized()))
    }

    fn doubtful_id_harm(&self, side: Side, id: u32) -> Harm {
        Harm::new(
            HarmId::WRONG_SCHEMA_ID,
            format!(
                "a {side} of topic {} is a number, or has schema id {id}, which is not that schema's id in the \
                 target's registry",
                self.name
            ),
            format!(
                "if it is no number, register its schema as subject {} in the source's registry, and copy or back up \
                 the topic again",
                subject_of(&self.name, side)
            ),
        )
    }

    /// Updates the id mappings from the catalog. A schema that is not registered in the target keeps its id.
    fn update_ids(&mut self) {
        let catalog = &self.catalog;

        for (side, state) in Side::BOTH.into_iter().zip(&mut self.sides) {
            let subject = subject_of(&self.name, side);
            for (index, schema) in catalog.schemas.iter().enumerate() {
                let is_of_subject = schema.subject == subject;

                // A retired schema is needed by records, but is no longer a version of its subject.
                if is_of_subject && !catalog.is_retired(schema) {
                    state.has_subject = true;
                }

                let is_used_by_records = catalog.usage.ids.contains(&(side, schema.id));
                if is_of_subject || is_used_by_records {
                    let in_target = self.target_versions.get(index).and_then(Option::as_ref);
                    let target_id = in_target.map_or(schema.id, |version| version.id);
                    state.ids.insert(schema.id, target_id);
                }
            }
        }
    }
}

impl<'a> SchemaCopier<'a> {
    /// Registers the schemas that `topics` are already known to have. `names` are the names of their copies.
    ///
    /// # Errors
    /// The target's registry rejects a schema, or does not respond.
    pub fn new(route: Route<'a>, source: &Source, topics: &[Topic], names: &[String]) -> Result<Self> {
        let mode = if route.is_dry_run { Mode::DryRun } else { Mode::Register };
        let registrar = route
            .to
            .map(|to| Registrar::new(to, route.gate, mode).with_source(route.from.clone()));
        let topics = topics
            .iter()
            .zip(names)
            .map(|(topic, name)| RefCell::new(TopicSchemas::new(source, route.from.as_ref(), topic, name)));
        let copier = Self {
            topics: topics.collect(),
            route: route.clone(),
            registrar: RefCell::new(registrar),
        };

        for &(topic, side) in &route.numbers {
            copier.topics[topic].borrow_mut().sides[side as usize].has_numbers = true;
        }

        // A dry run over all topics comes first, so that an incompatible schema is found before any is registered.
        if let Some(to) = route.to
            && !route.is_dry_run
        {
            let mut dry_run = Registrar::new(to, None, Mode::DryRun).with_source(route.from.clone());
            for topic in copier.topics.iter().map(RefCell::borrow) {
                dry_run.register_missing(
                    &topic.catalog,
                    &topic.name,
                    &topic.copy_name,
                    &mut TargetVersions::new(),
                )?;
            }
        }

        for topic in &copier.topics {
            copier.register_new_schemas(&mut topic.borrow_mut())?;
        }
        Ok(copier)
    }

    /// Registers the schemas that the catalog has gained since the last call, and updates the id mappings.
    fn register_new_schemas(&self, topic: &mut TopicSchemas) -> Result {
        if let Some(registrar) = &mut *self.registrar.borrow_mut() {
            let result = registrar.register_missing(
                &topic.catalog,
                &topic.name,
                &topic.copy_name,
                &mut topic.target_versions,
            );

            // The notes and the registrations are reported even if a schema has failed.
            for note in registrar.notes.drain(..) {
                (self.route.tell)(&note);
            }
            for edit in registrar.edits.drain(..) {
                (self.route.announce)(&edit);
            }
            result?;
        }

        topic.update_ids();
        Ok(())
    }

    /// Returns the id that a record's key or value gets in the target, or `None` if it stays as it is.
    fn translate(&self, topic: &mut TopicSchemas, side: Side, record: &Record<'_>) -> Result<Option<u32>> {
        let has_subject = topic.sides[side as usize].has_subject;
        if !has_subject && traces::is_own_record(&topic.name, record) {
            return Ok(None);
        }

        // A GUID is the same in every registry, so it needs no warning if its schema is copied with the topic's subject.
        if let Some(is_numeric) = has_id_in_header(side, record) {
            if is_numeric && self.route.to.is_some() {
                self.route.consent.permit(untranslated_header(&topic.name, side))?;
            } else if is_numeric || !has_subject {
                self.warn_once(topic, side, "has its schema id in a header, which is not translated");
            }
            return Ok(None);
        }

        let Some(bytes) = side.of(record) else { return Ok(None) };
        let Some(id) = id_of(bytes) else { return Ok(None) };

        let is_known = topic.sides[side as usize].ids.contains_key(&id);
        if is_known || self.look_up_and_copy(topic, side, id, bytes)? {
            let target_id = topic.sides[side as usize].ids[&id];
            if target_id == id {
                return Ok(None);
            }
            if topic.sides[side as usize].doubtful_ids.remove(&id).is_some() {
                self.route.consent.permit(Harm::new(
                    HarmId::WRONG_SCHEMA_ID,
                    format!("its {side} has schema id {id}, which earlier ones have kept as if they were numbers"),
                    "back the topic up, and restore that backup under another name",
                ))?;
            }
            topic.has_translated = true;
            return Ok(Some(target_id));
        }

        // The source has no schema for the id.
        if has_subject && self.route.to.is_some() && !self.route.keeps_unknown_ids {
            self.route.consent.permit(Harm::new(
                HarmId::WRONG_SCHEMA_ID,
                format!("its {side} has schema id {id}, of which the source has no schema"),
                "start after the record with --partition and --offset, or skip the topic with --exclude",
            ))?;
        }

        // Without a subject, bytes that look like a serialized number need no warning.
        let may_be_plain_number = id == 0 || bytes.len() == LONG_BYTES;
        if has_subject || !may_be_plain_number {
            let problem = format!("seems to have schema id {id}, but the source has no schema that fits");
            self.warn_once(topic, side, &problem);
        }
        Ok(None)
    }

    /// Looks up a new id in the source's registry, and copies its schema. `bytes` is the key or value that has the id.
    /// Returns whether the id now has a mapping.
    fn look_up_and_copy(&self, topic: &mut TopicSchemas, side: Side, id: u32, bytes: &[u8]) -> Result<bool> {
        let state = &mut topic.sides[side as usize];
        let subject = subject_of(&topic.name, side);

        // This fails for the id 0, which no registry assigns.
        let Some(framed) = Framed::read(bytes, None) else {
            state.has_numbers |= bytes.len() == LONG_BYTES;
            return Ok(false);
        };
        let stored = topic.stored_doubtful.get(&id).cloned();
        let is_unknown = state.unknown_ids.contains(&id) || state.unknown_ids.len() >= MAX_UNKNOWN_IDS;
        if is_unknown && stored.is_none() {
            return Ok(false);
        }

        // Without a subject, the bytes may only look as if they had a schema id, so they must decode with the schema.
        if !state.has_subject {
            let schema = match &self.route.from {
                Some(origin) if stored.is_none() => origin.schema(id, &subject)?,
                _ => stored,
            };
            let Some(schema) = schema else {
                state.unknown_ids.insert(id);
                return Ok(false);
            };
            let decodes = framed
                .decode(&schema, Dialect::Exact)
                .is_ok_and(|decoded| decoded.flaw.is_none());
            if !decodes {
                state.has_numbers |= bytes.len() == LONG_BYTES;
                return Ok(false);
            }

            if bytes.len() == LONG_BYTES {
                self.keep_doubtful_id(topic, side, id, schema)?;
                return Ok(false);
            }
        }

        // Without an origin, the catalog already has all schemas that can be found.
        let Some(origin) = &self.route.from else {
            return Ok(false);
        };
        if !topic.catalog.add_id(origin, id, &subject)? {
            state.unknown_ids.insert(id);
            return Ok(false);
        }
        topic.catalog.usage.ids.insert((side, id));
        topic.catalog.add_levels(origin);
        self.register_new_schemas(topic)?;
        Ok(true)
    }

    /// Leaves eight bytes as they are, although they are a valid record of the source's `schema`.
    fn keep_doubtful_id(&self, topic: &mut TopicSchemas, side: Side, id: u32, schema: Arc<Schema>) -> Result {
        let state = &mut topic.sides[side as usize];
        if state.has_numbers || state.doubtful_ids.contains_key(&id) {
            state.doubtful_ids.insert(id, schema);
            return Ok(());
        }

        // If the topic's other side has a subject, its producers name subjects after the topic, so this is a number.
        if !topic.has_subject() {
            if let Some(target) = self.route.to
                && topic.is_same_in_target(target, side, id, &schema)? != Some(true)
            {
                self.route.consent.permit(topic.doubtful_id_harm(side, id))?;
            }

            // A backup stores the schema, so that its restore can make the same check.
            if let Some(origin) = &self.route.from {
                topic
                    .catalog
                    .add_doubtful_id(origin, id, &subject_of(&topic.name, side))?;
            }
        }

        topic.sides[side as usize].doubtful_ids.insert(id, schema);
        self.warn_once(topic, side, &format!("is a number, or has schema id {id}"));
        Ok(())
    }

    /// Passes the records of `ranges` through the translation, without writing them.
    async fn read_ahead(&self, read_plan: &ReadPlan, ranges: &[OffsetRange]) -> Result {
        if ranges.is_empty() {
            return Ok(());
        }

        let mut result = Ok(None);
        read_plan
            .visit(ranges, |partition, record| {
                for side in Side::BOTH {
                    if result.is_ok() {
                        result = self.translate(&mut self.topics[partition.topic].borrow_mut(), side, record);
                    }
                }
            })
            .await?;
        result.map(drop)
    }

    /// Warns at most once about the keys of a topic, and once about its values.
    fn warn_once(&self, topic: &mut TopicSchemas, side: Side, problem: &str) {
        let state = &mut topic.sides[side as usize];
        if state.has_warned {
            return;
        }

        state.has_warned = true;
        (self.route.tell)(&format!(
            "warning: a {side} of topic {} {problem}; such records are copied as they are, and no schema is copied",
            topic.name
        ));
    }
}

impl Job {
    /// Refuses doubtful schema ids before anything is written. The copy itself checks the records that this does not
    /// read, for which it needs the result.
    ///
    /// # Errors
    /// Records could be misread with the `target` registry, or one of the sides does not respond.
    #[boxed(?Send)]
    pub async fn check_doubtful_ids(&self, origin: Option<&Origin<'_>>, target: &Client) -> Result<Numbers> {
        let options = &self.read_plan.options;
        if !options.checks(HarmId::WRONG_SCHEMA_ID) {
            return Ok(Numbers::new());
        }

        let topics = self.collect_ids(origin).await?;
        let schemas = topics.iter().flat_map(|topic| &topic.catalog.schemas);
        let copied_ids: HashSet<_> = schemas.map(|schema| schema.id).collect();

        let mut numbers = Numbers::new();
        for (index, topic) in topics.iter().enumerate() {
            for (side, id, schema) in topic.doubts() {
                // An id that is free in the target may still go to the same schema, if this copy registers it.
                let is_same = topic.is_same_in_target(target, side, id, schema)?;
                if !is_same.unwrap_or(copied_ids.contains(&id)) {
                    options.permit(topic.doubtful_id_harm(side, id))?;
                }
            }

            for side in Side::BOTH {
                if topic.sides[side as usize].has_numbers {
                    numbers.insert((index, side));
                }
            }
        }
        Ok(numbers)
    }

    /// The doubtful ids, each with the index of its topic and the source's schema.
    pub(super) async fn doubtful_ids(
        &self,
        origin: Option<&Origin<'_>>,
    ) -> Result<Vec<(usize, Side, u32, Arc<Schema>)>> {
        let mut found = Vec::new();
        for (index, topic) in self.collect_ids(origin).await?.iter().enumerate() {
            found.extend(
                topic
                    .doubts()
                    .map(|(side, id, schema)| (index, side, id, schema.clone())),
            );
        }
        Ok(found)
    }

    /// Finds the ids in the topics for which the source has no subject. It reads the first records of each partition,
    /// and all records of a topic in which a backup has found doubtful ids.
    async fn collect_ids(&self, origin: Option<&Origin<'_>>) -> Result<Vec<TopicSchemas>> {
        let read_plan = &self.read_plan;

        // Without a target, this copier only collects the ids.
        let route = Route {
            from: origin.cloned(),
            to: None,
            gate: None,
            consent: Consent::default(),
            is_dry_run: true,
            keeps_unknown_ids: true,
            numbers: Numbers::new(),
            tell: |_| {},
            announce: |_| {},
        };
        let copier = SchemaCopier::new(route, &read_plan.source, &read_plan.topics, self.names())?;

        let mut ranges = Vec::new();
        for (range, sample) in read_plan.to_read.ranges.iter().zip(read_plan.samples()) {
            let topic = copier.topics[range.partition.topic].borrow();
            if topic.has_subject() {
                continue;
            }

            if !topic.stored_doubtful.is_empty() {
                ranges.push(range.clone());
            } else if origin.is_some() {
                ranges.push(sample);
            }
        }
        copier.read_ahead(read_plan, &ranges).await?;

        // A resumed copy may have too few new records to show that they are numbers.
        ranges.retain(|range| copier.topics[range.partition.topic].borrow().doubts().next().is_some());
        for OffsetRange { partition, offsets } in &mut ranges {
            let log_start = partition.offsets(&read_plan.topics).start;
            *offsets = log_start.max(offsets.start - SAMPLE)..offsets.start;
        }
        ranges.retain(|range| !range.offsets.is_empty());
        copier.read_ahead(read_plan, &ranges).await?;

        Ok(copier.topics.into_iter().map(RefCell::into_inner).collect())
    }
}

impl SchemaTranslator for SchemaCopier<'_> {
    fn new_id(&self, topic: usize, side: Side, record: &Record<'_>) -> Result<Option<u32>, String> {
        self.translate(&mut self.topics[topic].borrow_mut(), side, record)
            .map_err(|e| e.to_string())
    }

    fn has_translated(&self, topic: usize) -> bool {
        self.topics[topic].borrow().has_translated
    }

    fn lacking(&self, topic: usize) -> Vec<u32> {
        let topic = self.topics[topic].borrow();
        let schemas = topic.catalog.schemas.iter().zip(&topic.target_versions);
        schemas
            .filter(|(_, in_target)| in_target.is_none())
            .map(|(schema, _)| schema.id)
            .collect()
    }

    fn catalog(&self, topic: usize) -> Option<Catalog> {
        Some(self.topics[topic].borrow().catalog.clone())
    }
}
