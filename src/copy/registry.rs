//! Takes the schemas of topics from one registry to another. A topic's subjects are `TOPIC-key` and `TOPIC-value`.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_ops::plan::{Edit, Gate, State, Thing};
use kt_schemas::client::{Client, ClientError, Reference, SchemaText};

use crate::Result;
use crate::inventory::{Schema, Topic};
use crate::shape::SchemaIds;

fn if_found<T>(answer: std::result::Result<T, ClientError>) -> Result<Option<T>> {
    ClientError::if_found(answer).map_err(|e| ApiError::kafka(e.to_string()))
}

/// Adds a version after those that it refers to.
fn collect(registry: &Client, subject: &str, version: i64, all: &mut Vec<Schema>, depth: usize) -> Result {
    if all
        .iter()
        .any(|known| known.subject == subject && known.version == version)
    {
        return Ok(());
    }
    if depth > 100 {
        return Err(ApiError::kafka(format!(
            "the references of subject {subject} do not end"
        )));
    }
    let Some(found) = if_found(registry.version(subject, &version.to_string()))? else {
        return Ok(());
    };
    for reference in &found.schema.references {
        collect(registry, &reference.subject, reference.version, all, depth + 1)?;
    }
    all.push(Schema {
        subject: subject.to_owned(),
        version,
        id: found.id,
        kind: found.schema.kind.to_string(),
        text: found.schema.text,
        references: found
            .schema
            .references
            .into_iter()
            .map(|r| (r.name, r.subject, r.version))
            .collect(),
    });
    Ok(())
}

/// Fills in the topic's schemas.
///
/// # Errors
/// The registry does not answer.
pub fn read(registry: &Client, topic: &mut Topic) -> Result {
    let mut all = Vec::new();
    for subject in ["key", "value"].map(|side| format!("{}-{side}", topic.name)) {
        let latest = if_found(registry.version(&subject, "latest"))?.map_or(0, |latest| latest.version);
        (1..=latest).try_for_each(|version| collect(registry, &subject, version, &mut all, 0))?;
    }
    topic.schemas = Some(all);
    Ok(())
}

/// Registers the schemas of a topic for its copy `name`. A dry run only returns the changes.
///
/// # Errors
/// The registry refuses a schema, or does not answer.
pub fn write(
    registry: &Client,
    topic: &Topic,
    name: &str,
    gate: Option<&Gate>,
    is_dry_run: bool,
) -> Result<(SchemaIds, Vec<Edit>)> {
    let (mut ids, mut edits) = (SchemaIds::default(), Vec::new());
    let mut moved: HashMap<(&str, i64), (String, i64)> = HashMap::new();
    for schema in topic.schemas.iter().flatten() {
        let side = schema
            .subject
            .strip_prefix(&topic.name)
            .filter(|side| ["-key", "-value"].contains(side));
        let subject = side.map_or_else(|| schema.subject.clone(), |side| format!("{name}{side}"));
        let reference = |(name, subject, version): &(String, String, i64)| {
            let (subject, version) = moved.get(&(subject.as_str(), *version))?.clone();
            Some(Reference {
                name: name.clone(),
                subject,
                version,
            })
        };
        let references = schema.references.iter().map(reference).collect::<Option<_>>();
        let kind = schema
            .kind
            .parse()
            .map_err(|e| ApiError::kafka(format!("subject {subject}: {e}")))?;
        let text = references.map(|references| SchemaText {
            kind,
            text: schema.text.clone(),
            references,
        });
        let look_up = || {
            text.as_ref()
                .map_or(Ok(None), |text| if_found(registry.look_up(&subject, text, false)))
        };
        let mut found = look_up()?;
        if found.is_none() {
            let after = State::Is(format!("version {} of {} in the source", schema.version, schema.subject).into());
            let edit = Edit::new(Thing::other("schema", &subject), Some(State::Absent), after);
            edits.push(edit.clone());
            if is_dry_run {
                continue;
            }
            let text = text.as_ref().ok_or_else(|| {
                ApiError::kafka(format!("subject {subject} refers to a schema that the source lacks"))
            })?;
            let register = || registry.register(&subject, text, false).map(drop);
            let registered = gate.map_or_else(register, |gate| gate.around(vec![edit], register).map(drop));
            registered
                .map_err(|e| ApiError::kafka(format!("the target's registry refuses a schema for {subject}: {e}")))?;
            found = look_up()?;
        }
        let found = found.ok_or_else(|| {
            ApiError::kafka(format!(
                "the target's registry does not show the new schema of {subject}"
            ))
        })?;
        moved.insert((&schema.subject, schema.version), (subject, found.version));
        let ids = match side {
            Some("-key") => &mut ids.key,
            Some(_) => &mut ids.value,
            None => continue,
        };
        ids.get_or_insert_default().insert(schema.id, found.id);
    }
    Ok((ids, edits))
}
