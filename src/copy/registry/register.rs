//! Registers schemas in the target's registry.
//!
//! Producers may write with a subject's latest version, so an old or a deleted schema must not become that. It is put aside,
//! under a subject of its own. Consumers ask by id, and find it there.

use std::collections::{BTreeSet, HashMap};

use kt_ops::plan::{Edit, Gate, Resource, State};
use kt_schemas::client::{Client, ClientError, Reference, SchemaText, Setting, Version};
use kt_schemas::{Dependency, Direction};

use super::subject_of;
use crate::catalog::{Catalog, Side};
use crate::error::{Result, refused};
use crate::inventory::Schema;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Changes nothing, and fails where registering would.
    Rehearse,
    Register,
    /// Keeps ids and versions.
    Import,
}

/// What the schemas of a catalog are in the target, as far as they are done. `None` is for what a rehearsal has left out.
pub(crate) type Placed = Vec<Option<Version>>;

#[derive(Debug)]
pub(crate) struct Registrar<'a> {
    registry: &'a Client,
    gate: Option<&'a Gate>,
    mode: Mode,
    /// Knows the versions that it has deleted since they were copied.
    source: Option<&'a Client>,
    /// For versions of the target's subjects, their numbers in the source.
    origins: HashMap<(String, i64), i64>,
    /// What a rehearsal would have added to each subject.
    planned: HashMap<String, Vec<Planned>>,
    pub edits: Vec<Edit>,
    pub notes: Vec<String>,
}

#[derive(Debug)]
struct Planned {
    id: u32,
    version: i64,
    /// `None` if kt cannot read it. The registry may.
    parsed: Option<kt_schemas::Schema>,
}

/// The schema that a reference means. A subject that was deleted and used again has its numbers twice.
fn referred(earlier: &[Schema], subject: &str, version: i64) -> Option<usize> {
    earlier
        .iter()
        .rposition(|schema| schema.subject == subject && schema.version == version)
}

fn parse(all: &[Schema], index: usize) -> Option<kt_schemas::Schema> {
    let (mut needed, mut open) = (BTreeSet::new(), vec![index]);
    while let Some(at) = open.pop() {
        for (name, subject, version) in &all[at].references {
            let other = referred(&all[..at], subject, *version)?;
            open.extend(needed.insert((other, name.clone())).then_some(other));
        }
    }
    let dependencies = Vec::from_iter(needed.into_iter().map(|(at, name)| Dependency {
        name,
        text: all[at].text.clone(),
    }));
    kt_schemas::Schema::parse_lenient(all[index].kind.parse().ok()?, &all[index].text, &dependencies).ok()
}

/// The next schema, with the references of the target. `None` if a rehearsal has left out one of those.
fn text_of(all: &[Schema], placed: &Placed) -> Result<Option<SchemaText>> {
    let (schema, mut references) = (&all[placed.len()], Vec::new());
    for (name, subject, version) in &schema.references {
        let lacking = || {
            refused(format!(
                "subject {} refers to a schema that the source lacks",
                schema.subject
            ))
        };
        let Some(there) = &placed[referred(&all[..placed.len()], subject, *version).ok_or_else(lacking)?] else {
            return Ok(None);
        };
        references.push(Reference {
            name: name.clone(),
            subject: there.subject.clone(),
            version: there.version,
        });
    }
    let kind = schema
        .kind
        .parse()
        .map_err(|e| refused(format!("subject {}: {e}", schema.subject)))?;
    Ok(Some(SchemaText {
        kind,
        text: schema.text.clone(),
        references,
    }))
}

fn refusal(subject: &str, why: impl std::fmt::Display) -> crate::Error {
    refused(format!("the target's registry refuses a schema for {subject}: {why}"))
}

impl<'a> Registrar<'a> {
    pub fn new(registry: &'a Client, gate: Option<&'a Gate>, mode: Mode) -> Self {
        Self {
            registry,
            gate,
            mode,
            source: None,
            origins: HashMap::new(),
            planned: HashMap::new(),
            edits: Vec::new(),
            notes: Vec::new(),
        }
    }

    pub fn with_source(self, source: Option<&'a Client>) -> Self {
        Self { source, ..self }
    }

    /// Places those that are not done yet. The names are those of the topic and of its copy.
    pub fn place_all(&mut self, catalog: &Catalog, [topic, copy]: [&str; 2], placed: &mut Placed) -> Result {
        for schema in &catalog.schemas[placed.len()..] {
            let side = Side::BOTH
                .into_iter()
                .find(|side| schema.subject == subject_of(topic, *side));
            let subject = side.map_or_else(|| schema.subject.clone(), |side| subject_of(copy, side));
            let there = self.place(catalog, placed, subject)?;
            if let Some(there) = &there {
                let origin = if catalog.is_retired(schema) { 0 } else { schema.version };
                self.origins.insert((there.subject.clone(), there.version), origin);
            }
            placed.push(there);
        }
        Ok(())
    }

    fn place(&mut self, catalog: &Catalog, placed: &Placed, mut subject: String) -> Result<Option<Version>> {
        let (index, text) = (placed.len(), text_of(&catalog.schemas, placed)?);
        let schema = &catalog.schemas[index];
        let aside = format!("{subject}.id-{}", schema.id);
        for name in [&subject, &aside] {
            let found = self
                .look_up(name, text.as_ref())?
                .filter(|found| self.mode != Mode::Import || found.id == schema.id);
            if found.is_some() || self.planned(name).iter().any(|planned| planned.id == schema.id) {
                return Ok(found);
            }
        }
        if catalog.is_retired(schema) {
            subject = aside;
        } else if self.follows_latest(&subject, schema)? {
            self.check_compatible(&subject, text.as_ref(), parse(&catalog.schemas, index).as_ref())?;
        } else {
            // The target's consumers will get records with it.
            if catalog.schemas[index + 1..]
                .iter()
                .all(|later| later.subject != schema.subject)
                && self.planned(&subject).is_empty()
            {
                self.check_compatible(&subject, text.as_ref(), None)?;
            }
            let version = schema.version;
            self.notes.push(format!("subject {subject} keeps its latest version in the target, so version {version} of the source goes to {aside}"));
            subject = aside;
        }
        let what = match schema.version {
            0 => format!("schema id {} of the source", schema.id),
            version => format!("version {version} of {} in the source", schema.subject),
        };
        let edit = Edit::new(
            Resource::other("schema", &subject),
            Some(State::Absent),
            State::Is(what.into()),
        );
        self.edits.push(edit.clone());
        match text.filter(|_| self.mode != Mode::Rehearse) {
            Some(text) => self
                .register(
                    Version {
                        subject,
                        version: schema.version.max(1),
                        id: schema.id,
                        schema: text,
                    },
                    edit,
                )
                .map(Some),
            None => self.dry_run(subject, &catalog.schemas, index).map(|()| None),
        }
    }

    fn planned(&self, subject: &str) -> &[Planned] {
        self.planned.get(subject).map_or(&[], Vec::as_slice)
    }

    fn look_up(&self, subject: &str, text: Option<&SchemaText>) -> Result<Option<Version>> {
        let Some(text) = text else { return Ok(None) };
        Ok(ClientError::if_found(self.registry.look_up(subject, text, false))?)
    }

    /// Whether the subject's latest version in the target, if any, comes before this one in the source.
    fn follows_latest(&self, subject: &str, schema: &Schema) -> Result<bool> {
        if let Some(last) = self.planned(subject).last() {
            return Ok(last.version < schema.version);
        }
        let Some(latest) = ClientError::if_found(self.registry.version(subject, "latest"))? else {
            return Ok(true);
        };
        if let Some(origin) = self.origins.get(&(latest.subject, latest.version)) {
            return Ok(*origin < schema.version);
        }
        let mut earlier = (1..schema.version)
            .rev()
            .filter_map(|n| self.source?.any_version(&schema.subject, n).ok());
        Ok(earlier.any(|deleted| deleted.schema.text == latest.schema.text))
    }

    /// The registry judges against the versions that it has, and kt against those that are only planned.
    fn check_compatible(
        &self,
        subject: &str,
        text: Option<&SchemaText>,
        parsed: Option<&kt_schemas::Schema>,
    ) -> Result {
        if self.mode != Mode::Rehearse {
            return Ok(());
        }
        // Whoever may register need not be allowed to ask for this.
        let level = self
            .registry
            .setting(Setting::Compatibility, Some(subject))
            .unwrap_or_default();
        let (planned, is_transitive) = (self.planned(subject), level.ends_with("TRANSITIVE"));
        let mut faults = Vec::new();
        if let Some(text) = text.filter(|_| planned.is_empty() || is_transitive)
            && let Ok(Some(messages)) = self.registry.incompatibilities(subject, None, text)
        {
            faults.push(messages.into_iter().next().unwrap_or_default());
        }
        let others = planned.iter().rev().take(if is_transitive { usize::MAX } else { 1 });
        for (new, old) in others.filter_map(|other| parsed.zip(other.parsed.as_ref())) {
            if level.starts_with("BACKWARD") || level.starts_with("FULL") {
                faults.extend(new.faults(old, Direction::Backward));
            }
            if level.starts_with("FORWARD") || level.starts_with("FULL") {
                faults.extend(old.faults(new, Direction::Forward));
            }
        }
        match faults.first() {
            Some(fault) => Err(refusal(
                subject,
                format!(
                    "it is not compatible ({level}): {fault}; give the subject the level that it has in the source, or --rename the topic"
                ),
            )),
            None => Ok(()),
        }
    }

    fn dry_run(&mut self, subject: String, all: &[Schema], index: usize) -> Result {
        if let Ok(mode) = self.registry.setting(Setting::Mode, Some(&subject))
            && (mode.starts_with("READONLY") || mode == "IMPORT")
        {
            return Err(refusal(&subject, format!("it is in the mode {mode}")));
        }
        let Schema { id, version, .. } = all[index];
        self.planned.entry(subject).or_default().push(Planned {
            id,
            version,
            parsed: parse(all, index),
        });
        Ok(())
    }

    /// Only an import keeps the id and the version of `new`.
    fn register(&self, new: Version, edit: Edit) -> Result<Version> {
        let subject = &new.subject;
        if self.mode == Mode::Import {
            self.registry.import(&new).map_err(|e| refusal(subject, e))?;
            return Ok(new);
        }
        let register = || self.registry.register(subject, &new.schema, false).map(drop);
        let registered = self.gate.map_or_else(register, |gate| {
            gate.around_unsure(vec![edit], register, ClientError::may_be_applied)
                .map(drop)
        });
        registered.map_err(|e| refusal(subject, e))?;
        let found = self.look_up(subject, Some(&new.schema))?;
        found.ok_or_else(|| {
            refused(format!(
                "the target's registry does not show the new schema of {subject}"
            ))
        })
    }
}
