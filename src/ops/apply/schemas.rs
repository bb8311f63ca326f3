//! How a schema registry differs from the files, and its subjects as Jikkou's resources. The calls block.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use kt_schemas::SchemaType;
use kt_schemas::client::{Client, ClientError, Reference, SchemaText, Setting, Version};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::desired_state::{DesiredState, Subject, VERSION_ANNOTATION};
use super::{Fault, Place};
use crate::Names;
use crate::plan::{Edit, Resource, State, stale};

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
    /// Softly, so that records stay readable.
    Delete,
}

/// The level under which a subject takes any schema.
const UNCHECKED: &str = "NONE";

impl Step {
    /// # Errors
    /// The subject has changed since the step was planned, or the registry refuses or does not answer.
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
                let schema = text_of(&Subject {
                    kind,
                    text,
                    references,
                    ..Subject::default()
                });
                registry.register(&self.subject, &schema, normalize).map(drop)
            }
            Action::Delete => registry.delete(&self.subject, None, false).map(drop),
        }
    }

    fn difference(&self, registry: &Client) -> Result<Option<String>, ClientError> {
        let before = match self.action {
            Action::SetLevel(_) => level(registry, &self.subject)?,
            Action::Register { .. } | Action::Delete => version_state(latest(registry, &self.subject)?),
        };
        let now = Edit {
            before,
            ..self.edit.clone()
        };
        Ok(stale::differences(std::slice::from_ref(&self.edit), &[now]).pop())
    }

    /// What has changed since these steps were planned. A later step of a thing builds on its first.
    ///
    /// # Errors
    /// The registry does not answer.
    #[doc(hidden)]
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

fn level(registry: &Client, subject: &str) -> Result<State, ClientError> {
    Ok(State::of(ClientError::if_found(
        registry.setting(Setting::Compatibility, Some(subject)),
    )?))
}

fn latest(registry: &Client, subject: &str) -> Result<Option<i64>, ClientError> {
    Ok(ClientError::if_found(registry.version(subject, "latest"))?.map(|latest| latest.version))
}

fn version_state(version: Option<i64>) -> State {
    State::of(version.map(|version| format!("version {version}")))
}

/// What registering a schema does, or `None` if the subject has it already.
///
/// # Errors
/// The registry does not answer.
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
        // It may also refer to a version that is still to come.
        Err(_) => Ok(Some(Edit::new(
            Resource::other("schema", subject),
            Some(version_state(Some(latest.version))),
            State::Is("a new version".into()),
        ))),
    }
}

/// The steps in their order, and the schemas that the registry would refuse. Only reads.
///
/// # Errors
/// The registry does not answer.
pub fn find(
    registry: &Client,
    wanted: &DesiredState,
    prune: Option<&Names>,
) -> Result<(Vec<Step>, Vec<Fault>), ClientError> {
    let mut finder = Finder {
        registry,
        steps: Vec::new(),
        faults: Vec::new(),
        numbers: BTreeMap::new(),
    };
    let mut schemas = Vec::new();
    for (name, (place, subject)) in &wanted.subjects {
        let numbered = wanted
            .reach
            .versions
            .range((name.clone(), 0)..=(name.clone(), i64::MAX));
        let before = schemas.len();
        schemas.extend(numbered.map(|((_, number), (place, subject))| Schema {
            name,
            number: Some(*number),
            place,
            subject,
        }));
        if schemas.len() == before {
            schemas.push(Schema {
                name,
                number: None,
                place,
                subject,
            });
        }
    }
    let ordered = referred_first(schemas);
    let mut left: BTreeMap<&str, usize> = BTreeMap::new();
    ordered
        .iter()
        .for_each(|schema| *left.entry(schema.name).or_default() += 1);
    let mut begun = BTreeSet::new();
    for schema in &ordered {
        let (name, level) = (schema.name, wanted.subjects[schema.name].1.compatibility.as_deref());
        let later = left.entry(name).or_default();
        *later -= 1;
        if begun.insert(name) {
            // The versions that an export leaves out may be what made the others compatible.
            let is_history = *later > 0 && level.is_some() && latest(registry, name)?.is_none();
            finder.set_level(name, if is_history { Some(UNCHECKED) } else { level })?;
        }
        finder.register(schema)?;
        if *later == 0 {
            finder.set_level(name, level)?;
        }
    }
    let Finder { mut steps, faults, .. } = finder;
    if let Some(is_in_scope) = prune {
        let mut unwanted = registry.latest(false)?;
        let is_kept =
            |name: &String| wanted.subjects.contains_key(name) || wanted.reach.unmanaged_subjects.contains(name);
        unwanted.retain(|latest| is_in_scope(&latest.subject) && !is_kept(&latest.subject));
        steps.extend(referring_first(unwanted).into_iter().map(|latest| Step {
            edit: Edit::new(
                Resource::other("schema", &latest.subject),
                Some(version_state(Some(latest.version))),
                State::Absent,
            ),
            subject: latest.subject,
            action: Action::Delete,
        }));
    }
    Ok((steps, faults))
}

/// Takes those that need not wait for another, again and again. `waits` tells that for each of those that are left. Those
/// that wait for each other in a circle come last, for the registry to refuse.
fn in_turns<T>(mut open: Vec<T>, waits: impl Fn(&[T]) -> Vec<bool>) -> Vec<T> {
    let mut ordered = Vec::new();
    loop {
        let waiting = waits(&open);
        if !waiting.contains(&false) {
            ordered.extend(open);
            return ordered;
        }
        for (one, has_to_wait) in std::mem::take(&mut open).into_iter().zip(waiting) {
            match has_to_wait {
                true => open.push(one),
                false => ordered.push(one),
            }
        }
    }
}

/// A subject can be deleted only after those that refer to it. Where no latest version tells, the youngest goes first.
fn referring_first(mut all: Vec<Version>) -> Vec<Version> {
    all.sort_by_key(|latest| std::cmp::Reverse(latest.id));
    in_turns(all, |open| {
        let mut referred = HashSet::new();
        for latest in open {
            let subjects = latest.schema.references.iter().map(|reference| &reference.subject);
            referred.extend(subjects.filter(|subject| **subject != latest.subject));
        }
        open.iter().map(|latest| referred.contains(&latest.subject)).collect()
    })
}

/// Says of each subject whose schema in the files is not its latest that there is a later one. No step changes that.
///
/// # Errors
/// The registry does not answer.
#[doc(hidden)]
pub fn overtaken(registry: &Client, wanted: &DesiredState, steps: &[Step]) -> Result<Vec<String>, ClientError> {
    let registered = steps
        .iter()
        .filter(|step| matches!(step.action, Action::Register { .. }));
    let mut passed = HashSet::<&String>::from_iter(registered.map(|step| &step.subject));
    // An export may have of a subject only the version that another refers to.
    passed.extend(wanted.reach.versions.keys().map(|(name, _)| name));
    let mut all = Vec::new();
    for (name, (place, subject)) in wanted.subjects.iter().filter(|(name, _)| !passed.contains(name)) {
        // Its references may have other numbers here.
        let Ok(found) = registry.look_up(name, &text_of(subject), subject.normalize) else {
            continue;
        };
        if let Some(latest) = latest(registry, name)?.filter(|latest| *latest > found.version) {
            all.push(format!(
                "{place}: this is version {} of subject {name}, but the latest is {latest}",
                found.version
            ));
        }
    }
    Ok(all)
}

fn text_of(subject: &Subject) -> SchemaText {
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
struct Schema<'a> {
    name: &'a str,
    /// What references in the files call it, if it says.
    number: Option<i64>,
    place: &'a Place,
    subject: &'a Subject,
}

impl Schema<'_> {
    fn comes_after(&self, other: &Schema<'_>) -> bool {
        if self.name == other.name {
            return other.number < self.number;
        }
        let mut references = self.subject.references.iter();
        references.any(|(_, subject, version)| subject == other.name && other.number.is_none_or(|n| n == *version))
    }
}

fn referred_first(all: Vec<Schema<'_>>) -> Vec<Schema<'_>> {
    in_turns(all, |open| {
        let mut by_name: BTreeMap<&str, Vec<&Schema<'_>>> = BTreeMap::new();
        for schema in open {
            by_name.entry(schema.name).or_default().push(schema);
        }
        let waits = |schema: &Schema<'_>| {
            let referred = schema.subject.references.iter().map(|(_, subject, _)| subject.as_str());
            let related = referred.chain([schema.name]).filter_map(|name| by_name.get(name));
            related.flatten().any(|other| schema.comes_after(other))
        };
        open.iter().map(waits).collect()
    })
}

struct Finder<'a> {
    registry: &'a Client,
    steps: Vec<Step>,
    faults: Vec<Fault>,
    /// The version that a schema has or gets in the registry, by its subject and its number in the files.
    numbers: BTreeMap<(String, i64), i64>,
}

impl Finder<'_> {
    fn last_step(&self, thing: &Resource) -> Option<&Step> {
        self.steps.iter().rfind(|step| step.edit.thing == *thing)
    }

    fn set_level(&mut self, name: &str, wanted: Option<&str>) -> Result<(), ClientError> {
        let Some(wanted) = wanted else { return Ok(()) };
        let before = match self.last_step(&Resource::other("compatibility", name)) {
            Some(earlier) => earlier.edit.after.clone(),
            None => level(self.registry, name)?,
        };
        self.steps
            .extend(Some(Step::set_level(name, before, wanted)).filter(|step| step.edit.is_change()));
        Ok(())
    }

    fn register(
        &mut self,
        Schema {
            name,
            number,
            place,
            subject,
        }: &Schema<'_>,
    ) -> Result<(), ClientError> {
        let (registry, mut subject) = (self.registry, (*subject).clone());
        for (_, other, version) in &mut subject.references {
            *version = self
                .numbers
                .get(&(other.clone(), *version))
                .copied()
                .unwrap_or(*version);
        }
        let schema = text_of(&subject);
        let key = number.map(|number| ((*name).to_owned(), number));
        let Some(mut edit) = registration(registry, name, &schema, subject.normalize)? else {
            if let Some(key) = key {
                self.numbers
                    .insert(key, registry.look_up(name, &schema, subject.normalize)?.version);
            }
            return Ok(());
        };
        let changes = |subject: &str| self.steps.iter().any(|step| step.subject == subject);
        // The registry can judge it only once what it depends on is there.
        if !subject.references.iter().any(|(_, other, _)| changes(other)) {
            let why = match registry.parse(name, &schema) {
                Err(e) => Some(e.to_string()),
                Ok(_) if edit.before == State::Absent || changes(name) => None,
                Ok(_) => registry
                    .incompatibilities(name, None, &schema)?
                    .map(|why| format!("the schema is not compatible: {}", why.join("; "))),
            };
            self.faults.extend(why.map(|why| place.fault(why)));
        }
        if let Some(key) = key {
            // The number of a version that was deleted is not used again.
            let taken = registry.highest_version(name)?;
            let planned = self.steps.iter().filter(|step| step.edit.thing == edit.thing).count() as i64;
            self.numbers.insert(key, taken + planned + 1);
            if planned > 0 {
                (edit.before, edit.after) = (version_state(Some(taken + planned)), State::Is("a new version".into()));
            }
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
            subject: (*name).to_owned(),
            action: Action::Register {
                kind,
                text,
                references,
                normalize,
            },
        });
        Ok(())
    }
}

/// The latest version of each subject in scope, and every version that these refer to.
///
/// # Errors
/// The registry does not answer.
pub fn export(registry: &Client, is_in_scope: &Names) -> Result<Vec<Value>, ClientError> {
    /// The level of a registry that nobody has set one in.
    const DEFAULT_LEVEL: &str = "BACKWARD";
    let global = registry.setting(Setting::Compatibility, None)?;
    let mut open = registry.latest(false)?;
    open.retain(|latest| is_in_scope(&latest.subject));
    let (mut all, mut referred) = (BTreeMap::new(), BTreeSet::new());
    while let Some(one) = open.pop() {
        for Reference { subject, version, .. } in &one.schema.references {
            if referred.insert((subject.clone(), *version)) {
                open.push(registry.version(subject, &version.to_string())?);
            }
        }
        all.insert((one.subject, one.version), one.schema);
    }
    let numbered = BTreeSet::from_iter(referred.iter().map(|(subject, _)| subject));
    let mut documents = Vec::new();
    for ((subject, version), schema) in all {
        let mut spec = json!({"schemaType": schema.kind.to_string(), "schema": schema.text});
        let mut metadata = json!({"name": subject});
        let level = registry.setting(Setting::Compatibility, Some(&subject))?;
        if level != global || level != DEFAULT_LEVEL || numbered.contains(&subject) {
            spec["compatibilityLevel"] = level.into();
        }
        if numbered.contains(&subject) {
            metadata["annotations"] = json!({VERSION_ANNOTATION: version.to_string()});
        }
        if !schema.references.is_empty() {
            let reference = |r: &Reference| json!({"name": r.name, "subject": r.subject, "version": r.version});
            spec["references"] = schema.references.iter().map(reference).collect();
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
