//! Registers the schemas of a copied topic in the target's registry. Start at [`Registrar::register_missing`].
//!
//! The input is a [`Catalog`]: the source's schemas that the topic needs, each after those that it references. They are
//! handled in that order, so a reference can always be rewritten to the target's version number.
//!
//! Producers may write with the latest version of a subject, so an old or deleted schema must never become the latest
//! version in the target. Such a schema is registered under a *fallback subject* of its own, `SUBJECT.id-SOURCE_ID`.
//! Consumers look schemas up by id, so they still find it.
//!
//! A schema is *retired* if records need it, but it is no longer a version of its subject in the source. A schema is
//! *planned* if a dry run would have registered it. Later schemas of the dry run are checked against the planned ones.

use std::collections::{BTreeSet, HashMap};

use kt_changes::plan::{Edit, Gate, Resource, State};
use kt_schemas::client::{Client, ClientError, Reference, SchemaText, Setting, Version};
use kt_schemas::{Dependency, Direction};

use super::origin::Origin;
use crate::catalog::{Catalog, Side, subject_of};
use crate::error::{Result, refused};
use crate::inventory::Schema;

/// Stands for the source's version number of a retired schema. It precedes every real version, which start at 1.
const RETIRED_VERSION: i64 = 0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Changes nothing, but fails where registering would fail.
    DryRun,
    /// Lets the target's registry assign the ids and version numbers.
    Register,
    /// Keeps the source's ids and version numbers.
    Import,
}

/// The target's version of each schema that has been handled so far, in the order of the catalog. `None` stands for a
/// schema that the target lacks, and that a dry run has only planned.
pub(crate) type TargetVersions = Vec<Option<Version>>;

#[derive(Debug)]
pub(crate) struct Registrar<'a> {
    /// The target's registry.
    registry: &'a Client,
    /// If it is set, each registration passes through it, and is written to the journal of changes.
    gate: Option<&'a Gate>,
    mode: Mode,
    /// The source's schemas, to look up versions that were deleted there after an earlier copy.
    source: Option<Origin<'a>>,
    /// Maps a subject and version in the target to the version number in the source, or to [`RETIRED_VERSION`].
    source_versions: HashMap<(String, i64), i64>,
    /// The schemas that a dry run would have added to each subject.
    planned: HashMap<String, Vec<PlannedSchema>>,
    /// The subjects that are new in the target, with the compatibility levels that they have in the source.
    new_subjects: HashMap<String, String>,
    /// The registrations that were attempted or planned.
    pub edits: Vec<Edit>,
    /// Messages about schemas that went to a fallback subject.
    pub notes: Vec<String>,
}

#[derive(Debug)]
struct PlannedSchema {
    /// The id in the source.
    id: u32,
    /// The version number in the source.
    version: i64,
    /// `None` if kt cannot parse the schema. The registry may still accept it.
    parsed: Option<kt_schemas::Schema>,
}

/// Returns the index of the schema that a reference points to. A subject that was deleted and created again has its
/// version numbers twice, so the last match counts.
fn find_referenced(earlier: &[Schema], subject: &str, version: i64) -> Option<usize> {
    earlier
        .iter()
        .rposition(|schema| schema.subject == subject && schema.version == version)
}

/// Parses the schema at `index`, with all schemas that it references directly or indirectly.
pub(super) fn parse(schemas: &[Schema], index: usize) -> Option<kt_schemas::Schema> {
    let mut referenced = BTreeSet::new();
    let mut pending = vec![index];
    while let Some(current) = pending.pop() {
        for (name, subject, version) in &schemas[current].references {
            let found = find_referenced(&schemas[..current], subject, *version)?;
            if referenced.insert((found, name.clone())) {
                pending.push(found);
            }
        }
    }

    let dependencies: Vec<_> = referenced
        .into_iter()
        .map(|(found, name)| Dependency {
            name,
            text: schemas[found].text.clone(),
        })
        .collect();
    let schema = &schemas[index];
    kt_schemas::Schema::parse_lenient(schema.kind.parse().ok()?, &schema.text, &dependencies).ok()
}

/// Returns the first schema that is not handled yet, with its references rewritten to the target's subjects and
/// versions. Returns `None` if it references a schema that a dry run has only planned.
fn next_schema_for_target(schemas: &[Schema], target_versions: &TargetVersions) -> Result<Option<SchemaText>> {
    let earlier = &schemas[..target_versions.len()];
    let schema = &schemas[target_versions.len()];

    let mut references = Vec::new();
    for (name, subject, version) in &schema.references {
        let Some(index) = find_referenced(earlier, subject, *version) else {
            return Err(refused(format!(
                "subject {} refers to a schema that the source lacks",
                schema.subject
            )));
        };
        let Some(in_target) = &target_versions[index] else {
            return Ok(None);
        };
        references.push(Reference {
            name: name.clone(),
            subject: in_target.subject.clone(),
            version: in_target.version,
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

/// The key and value subjects of a topic are renamed after its copy. All other subjects keep their names.
fn subject_in_target(subject: &str, topic: &str, copy: &str) -> String {
    for side in Side::BOTH {
        if subject == subject_of(topic, side) {
            return subject_of(copy, side);
        }
    }
    subject.to_owned()
}

fn registration_edit(subject: &str, schema: &Schema) -> Edit {
    let description = match schema.version {
        0 => format!("schema id {} of the source", schema.id),
        version => format!("version {version} of {} in the source", schema.subject),
    };
    Edit::new(
        Resource::other("schema", subject),
        Some(State::Absent),
        State::Is(description.into()),
    )
}

fn rejection(subject: &str, why: impl std::fmt::Display) -> crate::Error {
    refused(format!("the target's registry refuses a schema for {subject}: {why}"))
}

impl<'a> Registrar<'a> {
    pub fn new(registry: &'a Client, gate: Option<&'a Gate>, mode: Mode) -> Self {
        Self {
            registry,
            gate,
            mode,
            source: None,
            source_versions: HashMap::new(),
            planned: HashMap::new(),
            new_subjects: HashMap::new(),
            edits: Vec::new(),
            notes: Vec::new(),
        }
    }

    pub fn with_source(self, source: Option<Origin<'a>>) -> Self {
        Self { source, ..self }
    }

    /// Finds or registers each schema of the catalog that `target_versions` does not cover yet, and appends its version
    /// in the target. `topic` and `copy` are the names of the topic in the source and in the target.
    pub fn register_missing(
        &mut self,
        catalog: &Catalog,
        topic: &str,
        copy: &str,
        target_versions: &mut TargetVersions,
    ) -> Result {
        for schema in &catalog.schemas[target_versions.len()..] {
            let subject = subject_in_target(&schema.subject, topic, copy);
            let in_target = self.find_or_register_next(catalog, target_versions, subject)?;

            if let Some(in_target) = &in_target {
                let source_version = if catalog.is_retired(schema) {
                    RETIRED_VERSION
                } else {
                    schema.version
                };
                let key = (in_target.subject.clone(), in_target.version);
                self.source_versions.insert(key, source_version);
            }
            target_versions.push(in_target);
        }
        Ok(())
    }

    /// Finds or registers the first schema that `target_versions` does not cover, under `subject` or its fallback.
    fn find_or_register_next(
        &mut self,
        catalog: &Catalog,
        target_versions: &TargetVersions,
        subject: String,
    ) -> Result<Option<Version>> {
        let index = target_versions.len();
        let text = next_schema_for_target(&catalog.schemas, target_versions)?;
        let schema = &catalog.schemas[index];
        let fallback = format!("{subject}.id-{}", schema.id);

        // The target may already have the schema under either subject. For an import, it must also have the same id.
        for candidate in [&subject, &fallback] {
            if let Some(found) = self.look_up(candidate, text.as_ref())?
                && (self.mode != Mode::Import || found.id == schema.id)
            {
                return Ok(Some(found));
            }
            if self.planned(candidate).iter().any(|planned| planned.id == schema.id) {
                return Ok(None);
            }
        }

        let subject = self.choose_subject(catalog, index, text.as_ref(), subject, fallback)?;
        let edit = registration_edit(&subject, schema);
        self.edits.push(edit.clone());

        match text {
            Some(text) if self.mode != Mode::DryRun => {
                let new = Version {
                    subject,
                    // A retired schema may have the version 0, but a registry's versions start at 1.
                    version: schema.version.max(1),
                    id: schema.id,
                    schema: text,
                };
                Ok(Some(self.register(new, edit)?))
            }
            // This is a dry run, because only a dry run can leave `text` without a value.
            _ => {
                self.record_planned(subject, &catalog.schemas, index)?;
                Ok(None)
            }
        }
    }

    /// Returns `subject` if the schema at `index` may become its latest version, and `fallback` otherwise.
    fn choose_subject(
        &mut self,
        catalog: &Catalog,
        index: usize,
        text: Option<&SchemaText>,
        subject: String,
        fallback: String,
    ) -> Result<String> {
        let schema = &catalog.schemas[index];
        if catalog.is_retired(schema) {
            return Ok(fallback);
        }
        if self.is_newer_than_latest(&subject, schema)? {
            if let Some(level) = catalog.usage.levels.get(&schema.subject) {
                self.give_level_to_new_subject(&subject, level)?;
            }
            self.check_compatible_in_dry_run(&subject, text, parse(&catalog.schemas, index).as_ref())?;
            return Ok(subject);
        }

        // The source's latest version must still be compatible, because the target's consumers will get its records.
        let later_schemas = &catalog.schemas[index + 1..];
        let is_latest_in_source = later_schemas.iter().all(|later| later.subject != schema.subject);
        if is_latest_in_source && self.planned(&subject).is_empty() {
            self.check_compatible_in_dry_run(&subject, text, None)?;
        }

        self.notes.push(format!(
            "subject {subject} keeps its latest version in the target, so version {} of the source goes to {fallback}",
            schema.version
        ));
        Ok(fallback)
    }

    /// A subject that exists in the target keeps its level.
    fn give_level_to_new_subject(&mut self, subject: &str, level: &str) -> Result {
        let is_known = self.mode == Mode::Import || self.new_subjects.contains_key(subject);
        if is_known || ClientError::if_found(self.registry.versions(subject))?.is_some() {
            return Ok(());
        }
        self.new_subjects.insert(subject.to_owned(), level.to_owned());

        // A user who may register schemas may lack the permission to read or change this setting.
        let current = self.registry.setting(Setting::Compatibility, Some(subject));
        if self.mode == Mode::Register
            && current.is_ok_and(|current| current != level)
            && let Err(e) = self.registry.set(Setting::Compatibility, Some(subject), level)
        {
            self.notes.push(format!(
                "warning: subject {subject} did not get the compatibility level {level}: {e}"
            ));
        }
        Ok(())
    }

    /// A new subject gets all versions of its source, also one that was registered there under a laxer level.
    fn register_in_history(&self, subject: &str, schema: &SchemaText) -> Result<(), ClientError> {
        // Older registries use the HTTP status as the code.
        const INCOMPATIBLE: [i64; 2] = [409, 40901];

        let normalize = false;
        let register = || self.registry.register(subject, schema, normalize).map(drop);
        let set_level = |level: &str| self.registry.set(Setting::Compatibility, Some(subject), level);

        match (register(), self.new_subjects.get(subject)) {
            (Err(ClientError::Refused { code, .. }), Some(level)) if INCOMPATIBLE.contains(&code) => {
                set_level("NONE")?;
                let registered = register();
                set_level(level)?;
                registered
            }
            (registered, _) => registered,
        }
    }

    fn planned(&self, subject: &str) -> &[PlannedSchema] {
        self.planned.get(subject).map_or(&[], Vec::as_slice)
    }

    /// Returns the version under which a subject in the target has this schema, if it does.
    fn look_up(&self, subject: &str, text: Option<&SchemaText>) -> Result<Option<Version>> {
        // A schema has no `text` if it references one that is only planned. The target cannot have it then.
        let Some(text) = text else { return Ok(None) };

        let normalize = false;
        Ok(ClientError::if_found(self.registry.look_up(subject, text, normalize))?)
    }

    /// Whether the subject is missing in the target, or its latest version there precedes `schema` in the source.
    fn is_newer_than_latest(&self, subject: &str, schema: &Schema) -> Result<bool> {
        if let Some(last_planned) = self.planned(subject).last() {
            return Ok(last_planned.version < schema.version);
        }
        let Some(latest) = ClientError::if_found(self.registry.version(subject, "latest"))? else {
            return Ok(true);
        };
        if let Some(source_version) = self.source_versions.get(&(latest.subject, latest.version)) {
            return Ok(*source_version < schema.version);
        }

        // The target's latest version may be an earlier version that the source has deleted since it was copied.
        let Some(source) = &self.source else { return Ok(false) };
        let mut earlier_versions = (1..schema.version)
            .rev()
            .filter_map(|number| source.any_version(&schema.subject, number).ok());
        Ok(earlier_versions.any(|earlier| earlier.schema.text == latest.schema.text))
    }

    /// In a dry run, fails if the schema is incompatible with the subject. In the other modes, it does nothing.
    ///
    /// The registry checks the schema against the versions that it has, and kt against those that are only planned.
    /// The first check needs `text`, and the second needs `parsed`. Each is skipped without its input.
    fn check_compatible_in_dry_run(
        &self,
        subject: &str,
        text: Option<&SchemaText>,
        parsed: Option<&kt_schemas::Schema>,
    ) -> Result {
        if self.mode != Mode::DryRun || self.new_subjects.contains_key(subject) {
            return Ok(());
        }

        // Errors are ignored, because a user who may register schemas may lack the permission to read this setting.
        let level = self
            .registry
            .setting(Setting::Compatibility, Some(subject))
            .unwrap_or_default();
        let is_transitive = level.ends_with("TRANSITIVE");
        let planned = self.planned(subject);
        let mut incompatibilities = Vec::new();

        // Unless the level is transitive, only the latest version counts. That is the last planned one, if any.
        if let Some(text) = text
            && (planned.is_empty() || is_transitive)
            && let Ok(Some(messages)) = self.registry.incompatibilities(subject, None, text)
        {
            incompatibilities.push(messages.into_iter().next().unwrap_or_default());
        }

        let versions_to_check = if is_transitive { planned.len() } else { 1 };
        for earlier in planned.iter().rev().take(versions_to_check) {
            let (Some(new), Some(old)) = (parsed, &earlier.parsed) else {
                continue;
            };
            if level.starts_with("BACKWARD") || level.starts_with("FULL") {
                incompatibilities.extend(new.faults(old, Direction::Backward));
            }
            if level.starts_with("FORWARD") || level.starts_with("FULL") {
                incompatibilities.extend(old.faults(new, Direction::Forward));
            }
        }

        let Some(reason) = incompatibilities.first() else {
            return Ok(());
        };
        let why = format!(
            "it is not compatible ({level}): {reason}; give the subject the level that it has in the source, or \
             --rename the topic"
        );
        Err(rejection(subject, why))
    }

    /// Records that a dry run would register the schema at `index`. Fails if the subject's mode would not allow that.
    fn record_planned(&mut self, subject: String, schemas: &[Schema], index: usize) -> Result {
        if let Ok(subject_mode) = self.registry.setting(Setting::Mode, Some(&subject))
            && (subject_mode.starts_with("READONLY") || subject_mode == "IMPORT")
        {
            return Err(rejection(&subject, format!("it is in the mode {subject_mode}")));
        }

        let Schema { id, version, .. } = schemas[index];
        self.planned.entry(subject).or_default().push(PlannedSchema {
            id,
            version,
            parsed: parse(schemas, index),
        });
        Ok(())
    }

    /// Registers a schema, and returns its version in the target. Only an import keeps the id and the number of `new`.
    fn register(&self, new: Version, edit: Edit) -> Result<Version> {
        let subject = &new.subject;
        if self.mode == Mode::Import {
            self.registry.import(&new).map_err(|e| rejection(subject, e))?;
            return Ok(new);
        }

        let register = || self.register_in_history(subject, &new.schema);

        // After some errors, such as a timeout, the registry may have the schema anyway. `may_be_applied` tells the
        // gate which errors those are.
        let result = match self.gate {
            Some(gate) => gate
                .around_unsure(vec![edit], register, ClientError::may_be_applied)
                .map(drop),
            None => register(),
        };
        result.map_err(|e| rejection(subject, e))?;

        let found = self.look_up(subject, Some(&new.schema))?;
        found.ok_or_else(|| {
            refused(format!(
                "the target's registry does not show the new schema of {subject}"
            ))
        })
    }
}
