//! `/schemas`.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::ask::ApiRequest;
use super::routes::Reply;
use super::subjects::prefix;
use crate::registry::state::{BY_GUID, BY_ID, Field, Guid, Refusal, STORED, State, Version, describe, names};
use crate::registry::topic::Store;

type EndpointResult = Result<Reply, Refusal>;

pub fn list(store: &Store, request: &ApiRequest) -> EndpointResult {
    // Rule sets are not kept, so no schema has a rule.
    if !request.text("ruleType").is_empty() {
        return Ok(Reply::Json(json!([])));
    }
    let version_filter = request.version_filter();
    let versions = store.read(|state| {
        let subjects = state.subjects(&prefix(request), version_filter).into_iter();
        let all = subjects.flat_map(|subject| {
            let count = if request.flag("latestOnly") { 1 } else { usize::MAX };
            let mut newest: Vec<_> = state
                .versions(subject, version_filter)
                .rev()
                .take(count)
                .cloned()
                .collect();
            newest.reverse();
            newest
        });
        all.collect::<Vec<_>>()
    });
    let page = request.page(versions)?;
    let mut entries: Vec<_> = page
        .iter()
        .map(|version| describe(version, STORED, &version.content.text))
        .collect();
    if request.flag("aliases") {
        store.read(|state| {
            let aliases = state.aliases();
            for (entry, version) in entries.iter_mut().zip(&page) {
                if let Some(names) = aliases.get(&*version.subject) {
                    entry["aliases"] = json!(names);
                }
            }
        });
    }
    Ok(Reply::Json(Value::Array(entries)))
}

/// The context in which to look up an id: the path's, or that of the subject in the query.
fn context(state: &State, request: &ApiRequest, id: i32) -> String {
    let subject = match request.text("subject") {
        "" => return request.context.clone(),
        subject => state.resolve_alias(&names::within(&request.context, subject)),
    };
    let context = match names::context_of(&subject) {
        "" => state.context_with(id, &subject),
        context => context,
    };
    context.to_owned()
}

/// The version with an id, of the subject in the query if that has one.
fn version_of_id<'a>(state: &'a State, request: &ApiRequest, id: i32) -> Result<&'a Version, Refusal> {
    let context = context(state, request, id);
    let subject = state.resolve_alias(&names::within(&context, request.text("subject")));
    Ok(state.by_id(&context, id, &subject)?)
}

fn entry(state: &State, request: &ApiRequest, version: &Version, fields: &[Field]) -> Value {
    let mut entry = describe(version, fields, &state.text(version, request.text("format")));
    if request.flag("fetchMaxId")
        && let Some(fields) = entry.as_object_mut()
    {
        fields.insert(
            "maxId".to_owned(),
            json!(state.last_id(names::context_of(&version.subject))),
        );
    }
    entry
}

pub fn by_id(store: &Store, request: &ApiRequest) -> EndpointResult {
    let id = request.id()?;
    store.read(|state| {
        let version = version_of_id(state, request, id)?;
        Ok(Reply::Json(entry(state, request, version, BY_ID)))
    })
}

pub fn text_by_id(store: &Store, request: &ApiRequest) -> EndpointResult {
    let id = request.id()?;
    store.read(|state| {
        let version = version_of_id(state, request, id)?;
        Ok(Reply::Text(state.text(version, request.text("format")).into_owned()))
    })
}

/// The subjects and numbers of the versions with an id.
fn find_versions(store: &Store, request: &ApiRequest) -> Result<Vec<(String, i32)>, Refusal> {
    let id = request.id()?;
    store.read(|state| {
        let versions = state.versions_with_id(&context(state, request, id), id);
        if versions.is_empty() {
            return Err(Refusal::no_schema());
        }
        let version_filter = request.version_filter();
        let seen = versions.into_iter().filter(|version| version_filter.includes(version));
        Ok(seen
            .map(|version| (version.subject.to_string(), version.version))
            .collect())
    })
}

pub fn subjects_of_id(store: &Store, request: &ApiRequest) -> EndpointResult {
    let subjects: BTreeSet<String> = find_versions(store, request)?
        .into_iter()
        .map(|(subject, _)| subject)
        .collect();
    Ok(Reply::Json(json!(request.page(subjects.into_iter().collect())?)))
}

pub fn versions_of_id(store: &Store, request: &ApiRequest) -> EndpointResult {
    let page = request.page(find_versions(store, request)?)?;
    let entry = |(subject, version)| json!({ "subject": subject, "version": version });
    Ok(Reply::Json(page.into_iter().map(entry).collect()))
}

fn guid(request: &ApiRequest) -> &str {
    request.captured.first().map_or("", String::as_str)
}

pub fn by_guid(store: &Store, request: &ApiRequest) -> EndpointResult {
    let guid = guid(request);
    store.read(|state| {
        let mut ids = state.by_guid(guid).into_iter();
        let found = ids.find_map(|(context, id)| {
            let version = state.by_id(context, id, "").ok()?;
            // An import can give the id of a deleted schema to another one.
            (Some(version.content.guid) == Guid::parse(guid)).then_some(version)
        });
        let missing = || Refusal::new(40403, format!("Schema {guid} not found"));
        Ok(Reply::Json(entry(state, request, found.ok_or_else(missing)?, BY_GUID)))
    })
}

pub fn ids_of_guid(store: &Store, request: &ApiRequest) -> EndpointResult {
    let entry = |(context, id): (&str, i32)| json!({ "context": names::context_name(context), "id": id });
    let all = store.read(|state| state.by_guid(guid(request)).into_iter().map(entry).collect());
    Ok(Reply::Json(all))
}
