//! Finds the schema of each id in the records, and the id that it has in the target.
//!
//! Where a topic has a subject, all that begins with a zero byte names a schema. Elsewhere it may as well be a number, so
//! the registry must have that schema, and the rest must fit it.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};

use kt_formats::record::Record;
use kt_ops::plan::{Edit, Gate};
use kt_schemas::client::{Client, ClientError};
use kt_schemas::framing::{KEY_HEADER, VALUE_HEADER};
use kt_schemas::record::{Dialect, Framed};

use super::register::{Mode, Placed, Registrar};
use super::subject_of;
use crate::catalog::{Carrier, Catalog, Side, id_of};
use crate::error::{Result, refused};
use crate::inventory::Topic;
use crate::transfer::source::Source;

/// Java's `LongSerializer` writes so many bytes, and most of its numbers begin with a zero.
const LONG_BYTES: usize = 8;
/// After so many ids that name no schema, the registry is not asked for more.
const MAX_STRAYS: usize = 1000;

/// From where to where schemas go.
#[derive(Clone, Copy, Debug)]
pub struct Route<'a> {
    /// A backup has its own schemas.
    pub from: Option<&'a Client>,
    /// A backup stores them.
    pub to: Option<&'a Client>,
    pub gate: Option<&'a Gate>,
    pub is_dry_run: bool,
    /// Whether a record whose schema the source lacks is copied as it is.
    pub keeps_unknown_ids: bool,
    pub tell: fn(&str),
    /// Gets each registration.
    pub announce: fn(&Edit),
}

#[derive(Debug)]
pub struct SchemaCopier<'a> {
    route: Route<'a>,
    registrar: RefCell<Option<Registrar<'a>>>,
    topics: Vec<RefCell<Carried>>,
}

#[derive(Debug)]
struct Carried {
    /// That in the cluster where its subjects were named.
    name: String,
    copy: String,
    catalog: Catalog,
    placed: Placed,
    sides: [Seen; 2],
    has_translated: bool,
}

/// What is known about the keys, or about the values.
#[derive(Debug, Default)]
struct Seen {
    has_subject: bool,
    /// The ids in the target by those in the source.
    ids: HashMap<u32, u32>,
    strays: HashSet<u32>,
    has_warned: bool,
}

impl<'a> SchemaCopier<'a> {
    /// Registers the schemas that `topics` have, for the copies `names`.
    ///
    /// # Errors
    /// The target's registry refuses a schema, or does not answer.
    pub fn new(route: Route<'a>, source: &Source, topics: &[Topic], names: &[String]) -> Result<Self> {
        let carried = |(topic, copy): (&Topic, &String)| {
            let (name, catalog) = source.catalog(topic);
            RefCell::new(Carried {
                name,
                copy: copy.clone(),
                catalog,
                placed: Placed::new(),
                sides: Default::default(),
                has_translated: false,
            })
        };
        let mode = if route.is_dry_run {
            Mode::Rehearse
        } else {
            Mode::Register
        };
        let copier = Self {
            route,
            registrar: RefCell::new(
                route
                    .to
                    .map(|to| Registrar::new(to, route.gate, mode).with_source(route.from)),
            ),
            topics: topics.iter().zip(names).map(carried).collect(),
        };
        if let Some(to) = route.to.filter(|_| !route.is_dry_run) {
            let mut rehearsal = Registrar::new(to, None, Mode::Rehearse).with_source(route.from);
            for topic in copier.topics.iter().map(RefCell::borrow) {
                rehearsal.place_all(&topic.catalog, [&topic.name, &topic.copy], &mut Placed::new())?;
            }
        }
        copier
            .topics
            .iter()
            .try_for_each(|topic| copier.deliver(&mut topic.borrow_mut()))?;
        Ok(copier)
    }

    fn deliver(&self, topic: &mut Carried) -> Result {
        if let Some(registrar) = &mut *self.registrar.borrow_mut() {
            let placed = registrar.place_all(&topic.catalog, [&topic.name, &topic.copy], &mut topic.placed);
            registrar.notes.drain(..).for_each(|note| (self.route.tell)(&note));
            registrar.edits.drain(..).for_each(|edit| (self.route.announce)(&edit));
            placed?;
        }
        for (side, seen) in Side::BOTH.into_iter().zip(&mut topic.sides) {
            let (catalog, subject) = (&topic.catalog, subject_of(&topic.name, side));
            for (index, schema) in catalog.schemas.iter().enumerate() {
                seen.has_subject |= schema.subject == subject && !catalog.is_retired(schema);
                if schema.subject == subject || catalog.usage.ids.contains(&(side, schema.id)) {
                    let there = topic.placed.get(index).and_then(Option::as_ref);
                    seen.ids.insert(schema.id, there.map_or(schema.id, |there| there.id));
                }
            }
        }
        Ok(())
    }

    /// Looks for an id that is not known yet. Returns whether it names a schema.
    fn discover(&self, topic: &mut Carried, side: Side, id: u32, bytes: &[u8]) -> Result<bool> {
        let (seen, subject) = (&mut topic.sides[side as usize], subject_of(&topic.name, side));
        let is_worth_asking = !seen.strays.contains(&id) && seen.strays.len() < MAX_STRAYS;
        let (Some(from), Some(framed), true) = (self.route.from, Framed::read(bytes, None), is_worth_asking) else {
            return Ok(false);
        };
        if !seen.has_subject {
            let Some(schema) = ClientError::if_found(from.schema_of(&framed.id, Some(&subject)))? else {
                seen.strays.insert(id);
                return Ok(false);
            };
            if !framed
                .decode(&schema, Dialect::Exact)
                .is_ok_and(|decoded| decoded.flaw.is_none())
            {
                return Ok(false);
            }
            if bytes.len() == LONG_BYTES && seen.ids.is_empty() && (side == Side::Key || !seen.strays.is_empty()) {
                self.warn(topic, side, &format!("is a number, or has schema id {id}"));
                return Ok(false);
            }
        }
        if !topic.catalog.add_id(from, id, &subject)? {
            seen.strays.insert(id);
            return Ok(false);
        }
        topic.catalog.usage.ids.insert((side, id));
        self.deliver(topic).map(|()| true)
    }

    fn warn(&self, topic: &mut Carried, side: Side, what: &str) {
        if !std::mem::replace(&mut topic.sides[side as usize].has_warned, true) {
            (self.route.tell)(&format!(
                "warning: a {side} of topic {} {what}; such records are copied as they are, and no schema is copied",
                topic.name
            ));
        }
    }

    fn translate(&self, topic: &mut Carried, side: Side, record: &Record<'_>) -> Result<Option<u32>> {
        let has_subject = topic.sides[side as usize].has_subject;
        let header = if side == Side::Key { KEY_HEADER } else { VALUE_HEADER };
        if let Some(header) = record.headers.into_iter().find(|own| own.key == header.as_bytes()) {
            // A GUID is the same in every registry that has its schema.
            if !has_subject || header.value.and_then(id_of).is_some() {
                self.warn(topic, side, "has its schema id in a header, which is not translated");
            }
            return Ok(None);
        }
        let Some((bytes, id)) = side.of(record).and_then(|bytes| Some((bytes, id_of(bytes)?))) else {
            return Ok(None);
        };
        if topic.sides[side as usize].ids.contains_key(&id) || self.discover(topic, side, id, bytes)? {
            let new = topic.sides[side as usize].ids[&id];
            topic.has_translated |= new != id;
            return Ok((new != id).then_some(new));
        }
        if has_subject && self.route.to.is_some() && !self.route.keeps_unknown_ids {
            return Err(refused(format!(
                "its {side} has schema id {id}, of which the source has no schema; --keep-unknown-ids copies such records as they are"
            )));
        }
        if has_subject || (id != 0 && bytes.len() != LONG_BYTES) {
            self.warn(
                topic,
                side,
                &format!("seems to have schema id {id}, but the source has no schema that fits"),
            );
        }
        Ok(None)
    }
}

impl Carrier for SchemaCopier<'_> {
    fn new_id(&self, topic: usize, side: Side, record: &Record<'_>) -> Result<Option<u32>, String> {
        self.translate(&mut self.topics[topic].borrow_mut(), side, record)
            .map_err(|e| e.to_string())
    }

    fn has_translated(&self, topic: usize) -> bool {
        self.topics[topic].borrow().has_translated
    }

    fn lacking(&self, topic: usize) -> Vec<u32> {
        let topic = self.topics[topic].borrow();
        let all = topic.catalog.schemas.iter().zip(&topic.placed);
        all.filter(|(_, there)| there.is_none())
            .map(|(schema, _)| schema.id)
            .collect()
    }

    fn catalog(&self, topic: usize) -> Option<Catalog> {
        Some(self.topics[topic].borrow().catalog.clone())
    }
}
