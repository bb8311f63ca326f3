//! Compares a schema registry with the files, and exports its subjects as Jikkou resources. All calls block.
//!
//! Schemas can refer to versions of other subjects. So referenced schemas are registered first and deleted last, and
//! the version numbers in the files are translated to those that the registry assigns.
//!
//! "The files" are the input of `kt apply`, which is parsed into a [`DesiredState`]. [`find`] turns the differences
//! into [`Step`]s, and reports each schema that the registry would reject as a [`Fault`]. A "level" is a subject's
//! compatibility level, such as `BACKWARD`.
//!
//! For example, the files have version 3 of `address`, and `order` refers to that version. In an empty registry,
//! `address` is registered first and becomes version 1, so the reference of `order` is rewritten from 3 to 1.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use kt_changes::plan::{Edit, Resource, State, stale};
use kt_common::Names;
use kt_schemas::SchemaType;
use kt_schemas::client::{Client, ClientError, Reference, SchemaText, Setting, Version};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::desired_state::{DesiredState, Subject, VERSION_ANNOTATION};
use super::{Fault, Place};

/// A change of a subject.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Step {
    pub edit: Edit,
    subject: String,
    action: Action,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Action {
    SetLevel(String),
    Register {
        /// `AVRO`, `JSON` or `PROTOBUF`
        kind: String,
        text: String,
        /// Name, subject and version.
        references: Vec<(String, String, i64)>,
        normalize: bool,
    },
    /// A soft delete, so that existing records stay readable.
    Delete,
}

/// The compatibility level that accepts any schema.
const NO_COMPATIBILITY_CHECK: &str = "NONE";

impl Step {
    /// Makes the change, unless the subject has changed since the step was planned.
    ///
    /// # Errors
    /// The subject has changed since the step was planned, or the registry refuses or does not respond.
    pub fn apply(&self, registry: &Client) -> Result<(), ClientError> {
        if let Some(difference) = self.difference(registry)? {
            return Err(ClientError::Refused {
                url: registry.url().to_owned(),
                code: 409,
                message: stale::error(&[difference]).text().to_owned(),
            });
        }
        match self.action.clone() {
            Action::SetLevel(level) => registry
                .set(Setting::Compatibility, Some(&self.subject), &level)
                .map(drop),
            Action::Register {
                kind,
                text,
                references,
                normalize,
            } => {
                let schema = schema_text(&Subject {
                    kind,
                    text,
                    references,
                    ..Subject::default()
                });
                registry.register(&self.subject, &schema, normalize).map(drop)
            }
            Action::Delete => {
                let is_permanent = false;
                registry.delete(&self.subject, None, is_permanent).map(drop)
            }
        }
    }

    /// Describes how the subject has changed since the step was planned, if it has.
    fn difference(&self, registry: &Client) -> Result<Option<String>, ClientError> {
        let present_state = match self.action {
            Action::SetLevel(_) => current_level(registry, &self.subject)?,
            Action::Register { .. } | Action::Delete => version_state(latest_version(registry, &self.subject)?),
        };

        // This is the edit as it would be planned now. It differs from the planned one if its starting point has moved.
        let now = Edit {
            before: present_state,
            ..self.edit.clone()
        };
        Ok(stale::differences(std::slice::from_ref(&self.edit), &[now]).pop())
    }

    /// Describes what has changed since these steps were planned. Only the first step of each resource is checked,
    /// because later steps expect its result.
    ///
    /// # Errors
    /// The registry does not respond.
    pub fn differences_of_all(steps: &[Self], registry: &Client) -> Result<Vec<String>, ClientError> {
        let mut seen = HashSet::new();
        let first = steps.iter().filter(|step| seen.insert(&step.edit.thing));
        first.filter_map(|step| step.difference(registry).transpose()).collect()
    }

    fn set_level(subject: &str, before: State, level: &str) -> Self {
        Self {
            edit: Edit::new(
                Resource::other("compatibility", subject),
                Some(before),
                State::Is(level.into()),
            ),
            subject: subject.to_owned(),
            action: Action::SetLevel(level.to_owned()),
        }
    }
}

fn current_level(registry: &Client, subject: &str) -> Result<State, ClientError> {
    Ok(State::of(ClientError::if_found(
        registry.setting(Setting::Compatibility, Some(subject)),
    )?))
}

fn latest_version(registry: &Client, subject: &str) -> Result<Option<i64>, ClientError> {
    Ok(ClientError::if_found(registry.version(subject, "latest"))?.map(|latest| latest.version))
}

fn version_state(version: Option<i64>) -> State {
    State::of(version.map(|version| format!("version {version}")))
}

/// Returns the edit that registering a schema would make, or `None` if the subject has that schema already.
///
/// # Errors
/// The registry does not respond.
pub fn registration(
    registry: &Client,
    subject: &str,
    schema: &SchemaText,
    normalize: bool,
) -> Result<Option<Edit>, ClientError> {
    let Some(latest) = ClientError::if_found(registry.version(subject, "latest"))? else {
        return Ok(Some(Edit::new(
            Resource::other("schema", subject),
            Some(State::Absent),
            State::Is("a first version".into()),
        )));
    };
    match registry.look_up(subject, schema, normalize) {
        Ok(_) => Ok(None),
        Err(e @ (ClientError::Unreachable { .. } | ClientError::Credentials { .. })) => Err(e),
        // The lookup also fails if the schema refers to a version that has not been registered yet.
        Err(_) => Ok(Some(Edit::new(
            Resource::other("schema", subject),
            Some(version_state(Some(latest.version))),
            State::Is("a new version".into()),
        ))),
    }
}

/// Returns the steps in order, and a fault for each schema that the registry would reject. Changes nothing.
///
/// # Errors
/// The registry does not respond.
pub fn find(
    registry: &Client,
    desired: &DesiredState,
    prune: Option<&Names>,
) -> Result<(Vec<Step>, Vec<Fault>), ClientError> {
    let mut planner = StepPlanner {
        registry,
        steps: Vec::new(),
        faults: Vec::new(),
        registry_versions: BTreeMap::new(),
    };
    let ordered = registration_order(schemas_in(desired));

    let mut remaining_versions: BTreeMap<&str, usize> = BTreeMap::new();
    for schema in &ordered {
        *remaining_versions.entry(schema.name).or_default() += 1;
    }

    let mut started_subjects = BTreeSet::new();
    for schema in &ordered {
        let name = schema.name;
        let (_, newest) = &desired.subjects[name];
        let level = newest.compatibility.as_deref();

        let remaining = remaining_versions.entry(name).or_default();
        *remaining -= 1;
        let is_last_version = *remaining == 0;

        let is_first_version = started_subjects.insert(name);
        if is_first_version {
            // If the files have several versions of a new subject, they are registered without compatibility checks,
            // and the level is set after the last one. The checks could fail, because an export omits versions: it may
            // have 1 and 3, which are each compatible only with 2.
            let restores_history = !is_last_version && level.is_some() && latest_version(registry, name)?.is_none();
            let initial_level = if restores_history {
                Some(NO_COMPATIBILITY_CHECK)
            } else {
                level
            };
            planner.set_level(name, initial_level)?;
        }
        planner.register(schema)?;

        // This adds a step only if the checks were turned off above. Otherwise the subject has its level already.
        if is_last_version {
            planner.set_level(name, level)?;
        }
    }

    let StepPlanner { mut steps, faults, .. } = planner;
    if let Some(is_in_scope) = prune {
        steps.extend(prune_steps(registry, desired, is_in_scope)?);
    }
    Ok((steps, faults))
}

/// Lists the schemas in the files: the numbered versions of each subject, or else its only schema.
fn schemas_in(desired: &DesiredState) -> Vec<DeclaredSchema<'_>> {
    let mut schemas = Vec::new();

    for (name, (place, subject)) in &desired.subjects {
        let all_numbers = (name.clone(), 0)..=(name.clone(), i64::MAX);
        let mut numbered = desired.reach.versions.range(all_numbers).peekable();
        if numbered.peek().is_none() {
            schemas.push(DeclaredSchema {
                name,
                number: None,
                place,
                subject,
            });
        }
        for ((_, number), (place, subject)) in numbered {
            schemas.push(DeclaredSchema {
                name,
                number: Some(*number),
                place,
                subject,
            });
        }
    }
    schemas
}

/// Returns the steps that delete the subjects in scope which the files lack.
fn prune_steps(registry: &Client, desired: &DesiredState, is_in_scope: &Names) -> Result<Vec<Step>, ClientError> {
    let is_kept =
        |name: &String| desired.subjects.contains_key(name) || desired.reach.unmanaged_subjects.contains(name);
    let mut pruned = registry.latest(false)?;
    pruned.retain(|latest| is_in_scope(&latest.subject) && !is_kept(&latest.subject));

    let steps = deletion_order(pruned).into_iter().map(|latest| Step {
        edit: Edit::new(
            Resource::other("schema", &latest.subject),
            Some(version_state(Some(latest.version))),
            State::Absent,
        ),
        subject: latest.subject,
        action: Action::Delete,
    });
    Ok(steps.collect())
}

/// Sorts items so that each comes after those that it depends on. `find_blocked` returns for each remaining item
/// whether it depends on another remaining item. Items in a cycle come last, and the registry will reject them.
fn sort_by_dependencies<T>(mut remaining: Vec<T>, find_blocked: impl Fn(&[T]) -> Vec<bool>) -> Vec<T> {
    let mut ordered = Vec::new();
    loop {
        let is_blocked = find_blocked(&remaining);
        if !is_blocked.contains(&false) {
            ordered.extend(remaining);
            return ordered;
        }

        for (item, has_to_wait) in std::mem::take(&mut remaining).into_iter().zip(is_blocked) {
            if has_to_wait {
                remaining.push(item);
            } else {
                ordered.push(item);
            }
        }
    }
}

/// Orders subjects for deletion: a subject can be deleted only after those that refer to it. Where the references of
/// the latest versions do not decide, the newest schema goes first.
fn deletion_order(mut subjects: Vec<Version>) -> Vec<Version> {
    subjects.sort_by_key(|latest| std::cmp::Reverse(latest.id));
    sort_by_dependencies(subjects, |remaining| {
        let mut referred = HashSet::new();
        for latest in remaining {
            let subjects = latest.schema.references.iter().map(|reference| &reference.subject);
            referred.extend(subjects.filter(|subject| **subject != latest.subject));
        }
        remaining
            .iter()
            .map(|latest| referred.contains(&latest.subject))
            .collect()
    })
}

/// Returns a sentence for each subject whose schema in the files is an old version in the registry. No step fixes that.
///
/// # Errors
/// The registry does not respond.
pub fn overtaken(registry: &Client, desired: &DesiredState, steps: &[Step]) -> Result<Vec<String>, ClientError> {
    let registered = steps
        .iter()
        .filter(|step| matches!(step.action, Action::Register { .. }));
    let mut skipped: HashSet<&String> = registered.map(|step| &step.subject).collect();
    // An export may contain only an old version of a subject, because another schema refers to that version.
    skipped.extend(desired.reach.versions.keys().map(|(name, _)| name));

    let mut outdated = Vec::new();
    for (name, (place, subject)) in desired.subjects.iter().filter(|(name, _)| !skipped.contains(name)) {
        // The lookup can fail because the schema's references have other version numbers in this registry.
        let Ok(found) = registry.look_up(name, &schema_text(subject), subject.normalize) else {
            continue;
        };
        if let Some(latest) = latest_version(registry, name)?.filter(|latest| *latest > found.version) {
            outdated.push(format!(
                "{place}: this is version {} of subject {name}, but the latest is {latest}",
                found.version
            ));
        }
    }
    Ok(outdated)
}

fn schema_text(subject: &Subject) -> SchemaText {
    let kinds = [SchemaType::Json, SchemaType::Protobuf];
    let references = subject.references.iter().cloned();
    SchemaText {
        kind: kinds
            .into_iter()
            .find(|kind| kind.to_string() == subject.kind)
            .unwrap_or(SchemaType::Avro),
        text: subject.text.clone(),
        references: references
            .map(|(name, subject, version)| Reference { name, subject, version })
            .collect(),
    }
}

/// A schema in the files.
#[derive(Clone, Copy)]
struct DeclaredSchema<'a> {
    /// The name of its subject.
    name: &'a str,
    /// The version number by which other files refer to this schema, if it has the annotation.
    number: Option<i64>,
    /// Where the files declare it.
    place: &'a Place,
    /// Its text, references and settings.
    subject: &'a Subject,
}

impl DeclaredSchema<'_> {
    /// Whether `other` must be registered first, because it is an earlier version, or this schema refers to it.
    fn comes_after(&self, other: &DeclaredSchema<'_>) -> bool {
        if self.name == other.name {
            return other.number < self.number;
        }
        let mut references = self.subject.references.iter();
        references
            .any(|(_, subject, version)| subject == other.name && other.number.is_none_or(|number| number == *version))
    }
}

/// Orders schemas for registration: each comes after its earlier versions, and after the schemas that it refers to.
fn registration_order(schemas: Vec<DeclaredSchema<'_>>) -> Vec<DeclaredSchema<'_>> {
    sort_by_dependencies(schemas, |remaining| {
        let mut by_name: BTreeMap<&str, Vec<&DeclaredSchema<'_>>> = BTreeMap::new();
        for schema in remaining {
            by_name.entry(schema.name).or_default().push(schema);
        }
        let waits = |schema: &DeclaredSchema<'_>| {
            let referred = schema.subject.references.iter().map(|(_, subject, _)| subject.as_str());
            let related = referred.chain([schema.name]).filter_map(|name| by_name.get(name));
            related.flatten().any(|other| schema.comes_after(other))
        };
        remaining.iter().map(waits).collect()
    })
}

/// Collects the steps and faults while the schemas are compared in order.
struct StepPlanner<'a> {
    registry: &'a Client,
    steps: Vec<Step>,
    faults: Vec<Fault>,
    /// The version that a schema has or gets in the registry, by its subject and its number in the files.
    registry_versions: BTreeMap<(String, i64), i64>,
}

impl StepPlanner<'_> {
    fn last_step(&self, resource: &Resource) -> Option<&Step> {
        self.steps.iter().rfind(|step| step.edit.thing == *resource)
    }

    /// Adds a step that sets a subject's compatibility level, unless it has that level after the steps so far.
    /// `desired` is `None` if the files name no level, and the level then stays as it is.
    fn set_level(&mut self, name: &str, desired: Option<&str>) -> Result<(), ClientError> {
        let Some(desired) = desired else { return Ok(()) };
        let before = match self.last_step(&Resource::other("compatibility", name)) {
            Some(earlier) => earlier.edit.after.clone(),
            None => current_level(self.registry, name)?,
        };

        let step = Step::set_level(name, before, desired);
        if step.edit.is_change() {
            self.steps.push(step);
        }
        Ok(())
    }

    /// Adds a step that registers a schema, unless its subject has that schema already.
    fn register(&mut self, in_files: &DeclaredSchema<'_>) -> Result<(), ClientError> {
        let DeclaredSchema {
            name,
            number,
            place,
            subject,
        } = *in_files;
        let registry = self.registry;

        // The references get the version numbers of the registry in place of those in the files.
        let mut subject = subject.clone();
        for (_, referred_subject, version) in &mut subject.references {
            if let Some(&in_registry) = self.registry_versions.get(&(referred_subject.clone(), *version)) {
                *version = in_registry;
            }
        }
        let schema = schema_text(&subject);

        // Without an edit, the subject has this schema already, and only its version number is needed.
        let Some(mut edit) = registration(registry, name, &schema, subject.normalize)? else {
            if let Some(number) = number {
                let existing = registry.look_up(name, &schema, subject.normalize)?;
                self.registry_versions
                    .insert((name.to_owned(), number), existing.version);
            }
            return Ok(());
        };

        if let Some(why) = self.predict_rejection(name, &schema, &edit)? {
            self.faults.push(place.fault(why));
        }

        if let Some(number) = number {
            self.predict_version(name, number, &mut edit)?;
        }

        let Subject {
            kind,
            text,
            references,
            normalize,
            ..
        } = subject;
        self.steps.push(Step {
            edit,
            subject: name.to_owned(),
            action: Action::Register {
                kind,
                text,
                references,
                normalize,
            },
        });
        Ok(())
    }

    /// Records which version the registry will give to the schema that has `number` in the files. If earlier steps add
    /// versions to the subject, this also makes `edit` start from the last of those.
    fn predict_version(&mut self, name: &str, number: i64, edit: &mut Edit) -> Result<(), ClientError> {
        // The registry never reuses a number, not even that of a deleted version.
        let highest = self.registry.highest_version(name)?;
        let planned_versions = self.steps.iter().filter(|step| step.edit.thing == edit.thing).count() as i64;
        self.registry_versions
            .insert((name.to_owned(), number), highest + planned_versions + 1);

        if planned_versions > 0 {
            edit.before = version_state(Some(highest + planned_versions));
            edit.after = State::Is("a new version".into());
        }
        Ok(())
    }

    /// Returns why the registry would reject a schema. What depends on an earlier step cannot be checked yet.
    fn predict_rejection(&self, name: &str, schema: &SchemaText, edit: &Edit) -> Result<Option<String>, ClientError> {
        let has_step = |subject: &str| self.steps.iter().any(|step| step.subject == subject);
        if schema.references.iter().any(|reference| has_step(&reference.subject)) {
            return Ok(None);
        }

        if let Err(e) = self.registry.parse(name, schema) {
            return Ok(Some(e.to_string()));
        }

        // A new subject has nothing to be compatible with, and an earlier step changes its level or its versions.
        if edit.before == State::Absent || has_step(name) {
            return Ok(None);
        }

        let reasons = self.registry.incompatibilities(name, None, schema)?;
        Ok(reasons.map(|why| format!("the schema is not compatible: {}", why.join("; "))))
    }
}

/// Exports the latest version of each subject in scope, and every version that these refer to.
///
/// # Errors
/// The registry does not respond.
pub fn export(registry: &Client, is_in_scope: &Names) -> Result<Vec<Value>, ClientError> {
    /// The compatibility level of a registry in which none has been set.
    const DEFAULT_LEVEL: &str = "BACKWARD";
    let global = registry.setting(Setting::Compatibility, None)?;
    let mut remaining = registry.latest(false)?;
    remaining.retain(|latest| is_in_scope(&latest.subject));

    // Each exported schema adds the versions that it refers to, until none is missing.
    let mut schemas = BTreeMap::new();
    let mut referred = BTreeSet::new();
    while let Some(exported) = remaining.pop() {
        for Reference { subject, version, .. } in &exported.schema.references {
            if referred.insert((subject.clone(), *version)) {
                remaining.push(registry.version(subject, &version.to_string())?);
            }
        }
        schemas.insert((exported.subject, exported.version), exported.schema);
    }

    // The versions of a referenced subject are annotated with their numbers, so that the references can be resolved.
    let numbered: BTreeSet<_> = referred.iter().map(|(subject, _)| subject).collect();
    let mut documents = Vec::new();
    for ((subject, version), schema) in schemas {
        let mut spec = json!({"schemaType": schema.kind.to_string(), "schema": schema.text});
        let mut metadata = json!({"name": subject});

        let level = registry.setting(Setting::Compatibility, Some(&subject))?;
        // The level is omitted only if it is the default everywhere. A subject with numbered versions always gets it,
        // because `find` turns the checks off for its history only if it has a level to set afterwards.
        if level != global || level != DEFAULT_LEVEL || numbered.contains(&subject) {
            spec["compatibilityLevel"] = level.into();
        }
        if numbered.contains(&subject) {
            metadata["annotations"] = json!({VERSION_ANNOTATION: version.to_string()});
        }
        if !schema.references.is_empty() {
            spec["references"] = schema.references.iter().map(reference_json).collect();
        }

        documents.push(json!({
            "apiVersion": "schemaregistry.jikkou.io/v1",
            "kind": "SchemaRegistrySubject",
            "metadata": metadata,
            "spec": spec,
        }));
    }
    Ok(documents)
}

fn reference_json(reference: &Reference) -> Value {
    json!({"name": reference.name, "subject": reference.subject, "version": reference.version})
}
