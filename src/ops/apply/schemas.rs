//! How a schema registry differs from the files, and its subjects as Jikkou's resources. The calls block.

use std::collections::{BTreeMap, BTreeSet};

use kt_schemas::SchemaType;
use kt_schemas::client::{Client, ClientError, Reference, SchemaText, Setting};
use serde_json::{Value, json};

use super::wanted::{Subject, Wanted};
use super::{Fault, Place};
use crate::Names;
use crate::plan::{Edit, State, Thing};

/// A change of a subject.
#[derive(Debug)]
pub struct Step {
    pub edit: Edit,
    subject: String,
    action: Action,
}

#[derive(Debug)]
enum Action {
    SetLevel(String),
    Register {
        schema: SchemaText,
        normalize: bool,
    },
    /// Softly, so that records stay readable.
    Delete,
}

impl Step {
    /// # Errors
    /// The registry refuses, or does not answer.
    pub fn apply(&self, registry: &Client) -> Result<(), ClientError> {
        match &self.action {
            Action::SetLevel(level) => registry
                .set(Setting::Compatibility, Some(&self.subject), level)
                .map(drop),
            Action::Register { schema, normalize } => registry.register(&self.subject, schema, *normalize).map(drop),
            Action::Delete => registry.delete(&self.subject, None, false).map(drop),
        }
    }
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
            Thing::other("schema", subject),
            Some(State::Absent),
            State::Is("a first version".into()),
        )));
    };
    match registry.look_up(subject, schema, normalize) {
        Ok(_) => Ok(None),
        Err(e @ (ClientError::Unreachable { .. } | ClientError::Credentials { .. })) => Err(e),
        // It may also refer to a version that is still to come.
        Err(_) => Ok(Some(Edit::new(
            Thing::other("schema", subject),
            Some(version_state(Some(latest.version))),
            State::Is("a new version".into()),
        ))),
    }
}

/// The steps in their order, and the schemas that the registry would refuse. Only reads.
///
/// # Errors
/// The registry does not answer.
pub fn find(registry: &Client, wanted: &Wanted, prune: Option<&Names>) -> Result<(Vec<Step>, Vec<Fault>), ClientError> {
    let (mut steps, mut faults) = (Vec::<Step>::new(), Vec::new());
    for (name, (place, subject)) in referred_first(&wanted.subjects) {
        let step = |edit, action| Step {
            edit,
            subject: name.clone(),
            action,
        };
        if let Some(level) = &subject.compatibility {
            let before = Some(State::of(ClientError::if_found(
                registry.setting(Setting::Compatibility, Some(name)),
            )?));
            let edit = Edit::new(
                Thing::other("compatibility", name),
                before,
                State::Is(level.as_str().into()),
            );
            steps.extend(edit.is_change().then(|| step(edit, Action::SetLevel(level.clone()))));
        }
        let schema = text_of(subject);
        let Some(edit) = registration(registry, name, &schema, subject.normalize)? else {
            continue;
        };
        let changes = |subject: &str| steps.iter().any(|step| step.subject == subject);
        // The registry can judge it only once what it depends on is there.
        if !subject.references.iter().any(|(_, other, _)| changes(other)) {
            let why = match registry.parse(name, &schema) {
                Err(e) => Some(e.to_string()),
                Ok(_) if edit.before == State::Absent || changes(name) => None,
                Ok(_) => registry
                    .incompatibilities(name, None, &schema)?
                    .map(|why| format!("the schema is not compatible: {}", why.join("; "))),
            };
            faults.extend(why.map(|why| place.fault(why)));
        }
        steps.push(step(
            edit,
            Action::Register {
                schema,
                normalize: subject.normalize,
            },
        ));
    }
    if let Some(is_in_scope) = prune {
        let mut unwanted = registry.latest(false)?;
        unwanted.retain(|latest| is_in_scope(&latest.subject) && !wanted.subjects.contains_key(&latest.subject));
        // A schema is younger than those that it refers to, and has to go before them.
        unwanted.sort_by_key(|latest| std::cmp::Reverse(latest.id));
        steps.extend(unwanted.into_iter().map(|latest| Step {
            edit: Edit::new(
                Thing::other("schema", &latest.subject),
                Some(version_state(Some(latest.version))),
                State::Absent,
            ),
            subject: latest.subject,
            action: Action::Delete,
        }));
    }
    Ok((steps, faults))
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

/// Subjects that refer to each other in a circle come last, for the registry to refuse.
fn referred_first(all: &BTreeMap<String, (Place, Subject)>) -> Vec<(&String, &(Place, Subject))> {
    let (mut ordered, mut open) = (Vec::new(), BTreeSet::from_iter(all.keys()));
    while !open.is_empty() {
        let is_ready = |name: &&String| {
            all[*name]
                .1
                .references
                .iter()
                .all(|(_, other, _)| other == *name || !open.contains(other))
        };
        let ready = Some(Vec::from_iter(open.iter().copied().filter(is_ready))).filter(|ready| !ready.is_empty());
        for name in ready.unwrap_or_else(|| open.iter().copied().collect()) {
            open.remove(name);
            ordered.push((name, &all[name]));
        }
    }
    ordered
}

/// The latest version of each subject in scope.
///
/// # Errors
/// The registry does not answer.
pub fn export(registry: &Client, is_in_scope: &Names) -> Result<Vec<Value>, ClientError> {
    let global = registry.setting(Setting::Compatibility, None)?;
    let mut all = registry.latest(false)?;
    all.retain(|latest| is_in_scope(&latest.subject));
    all.sort_by(|a, b| a.subject.cmp(&b.subject));
    let one = |latest: kt_schemas::client::Version| {
        let mut spec = json!({"schemaType": latest.schema.kind.to_string(), "schema": latest.schema.text});
        let level = registry.setting(Setting::Compatibility, Some(&latest.subject))?;
        if level != global {
            spec["compatibilityLevel"] = level.into();
        }
        if !latest.schema.references.is_empty() {
            let reference = |r: &Reference| json!({"name": r.name, "subject": r.subject, "version": r.version});
            spec["references"] = latest.schema.references.iter().map(reference).collect();
        }
        Ok(
            json!({"apiVersion": "schemaregistry.jikkou.io/v1", "kind": "SchemaRegistrySubject", "metadata": {"name": latest.subject}, "spec": spec}),
        )
    };
    all.into_iter().map(one).collect()
}
