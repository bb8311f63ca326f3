//! Which function answers which request.

use axum::http::Method;
use serde_json::{Value, json};

use super::ask::{ApiRequest, decoded, not_found};
use super::{compatibility, schemas, settings, subjects};
use crate::registry::state::{Refusal, names};
use crate::registry::topic::{Plan, Store};

/// How a request is answered.
pub enum Reply {
    Json(Value),
    /// The text of a schema.
    Text(String),
    /// A change to make first. Its plan has the answer.
    Change(Plan),
}

/// Answers a request from the state, or plans a change.
pub type Endpoint = fn(&Store, &ApiRequest) -> Result<Reply, Refusal>;

const GET: Method = Method::GET;
const POST: Method = Method::POST;
const PUT: Method = Method::PUT;
const DELETE: Method = Method::DELETE;

/// `*` stands for any segment. Any path may begin with `/contexts/X`, where `X` is the context.
const ROUTES: &[(Method, &str, Endpoint)] = &[
    (GET, "/", nothing),
    (POST, "/", nothing),
    (GET, "/subjects", subjects::list),
    (POST, "/subjects/*", subjects::look_up),
    (DELETE, "/subjects/*", subjects::delete),
    (GET, "/subjects/*/metadata", subjects::with_metadata),
    (GET, "/subjects/*/versions", subjects::versions),
    (POST, "/subjects/*/versions", subjects::register),
    (GET, "/subjects/*/versions/*", subjects::version),
    (DELETE, "/subjects/*/versions/*", subjects::delete_version),
    (GET, "/subjects/*/versions/*/schema", subjects::version_text),
    (GET, "/subjects/*/versions/*/referencedby", subjects::referenced_by),
    (GET, "/schemas", schemas::list),
    (GET, "/schemas/types", types),
    (GET, "/schemas/ids/*", schemas::by_id),
    (GET, "/schemas/ids/*/schema", schemas::text_by_id),
    (GET, "/schemas/ids/*/subjects", schemas::subjects_of_id),
    (GET, "/schemas/ids/*/versions", schemas::versions_of_id),
    (GET, "/schemas/guids/*", schemas::by_guid),
    (GET, "/schemas/guids/*/ids", schemas::ids_of_guid),
    (POST, "/compatibility/subjects/*/versions", compatibility::with_all),
    (POST, "/compatibility/subjects/*/versions/*", compatibility::with_one),
    (GET, "/config", settings::config),
    (PUT, "/config", settings::set_config),
    (DELETE, "/config", settings::delete_config),
    (GET, "/config/*", settings::config),
    (PUT, "/config/*", settings::set_config),
    (DELETE, "/config/*", settings::delete_config),
    (GET, "/mode", settings::mode),
    (PUT, "/mode", settings::set_mode),
    (DELETE, "/mode", settings::delete_mode),
    (GET, "/mode/*", settings::mode),
    (PUT, "/mode/*", settings::set_mode),
    (DELETE, "/mode/*", settings::delete_mode),
    (GET, "/contexts", subjects::contexts),
    (DELETE, "/contexts/*", subjects::delete_context),
    (GET, "/v1/metadata/id", cluster),
    (GET, "/v1/metadata/version", version),
];

/// Finds the function for a request.
///
/// # Errors
/// There is no such path, or it has other methods.
pub fn find(method: &Method, path: &str, query: Option<&str>) -> Result<(Endpoint, ApiRequest), Refusal> {
    // What follows a semicolon is a parameter of its segment. Empty segments do not count, nor does a dot at the end.
    let segments = path.strip_suffix("/.").unwrap_or(path).split('/');
    let segments = segments.map(|segment| segment.split_once(';').map_or(segment, |(name, _)| name));
    let segments: Vec<&str> = segments.filter(|segment| !segment.is_empty()).collect();
    let (context, segments) = match &segments[..] {
        ["contexts", context, rest @ ..] if !rest.is_empty() => (names::context_named(&decoded(context)), rest),
        all => (String::new(), all),
    };
    // HEAD is answered like GET, without the body.
    let method = if *method == Method::HEAD { &GET } else { method };
    let mut has_path = false;
    for (known, path, endpoint) in ROUTES {
        let Some(captured) = captures(path, segments) else {
            continue;
        };
        if known == method {
            let captured = captured.into_iter().map(decoded).collect();
            return Ok((*endpoint, ApiRequest::new(context, captured, query)));
        }
        has_path = true;
    }
    Err(match has_path {
        true => Refusal::new(405, "HTTP 405 Method Not Allowed"),
        false => not_found(),
    })
}

/// Returns the segments that `*` stands for. `None` if the path does not match.
fn captures<'a>(path: &str, segments: &[&'a str]) -> Option<Vec<&'a str>> {
    let mut expected = path.split('/').filter(|segment| !segment.is_empty());
    let mut captured = Vec::new();
    for segment in segments {
        match expected.next()? {
            "*" => captured.push(*segment),
            name if name == *segment => {}
            _ => return None,
        }
    }
    expected.next().is_none().then_some(captured)
}

fn nothing(_: &Store, _: &ApiRequest) -> Result<Reply, Refusal> {
    Ok(Reply::Json(json!({})))
}

fn types(_: &Store, _: &ApiRequest) -> Result<Reply, Refusal> {
    Ok(Reply::Json(json!(["JSON", "PROTOBUF", "AVRO"])))
}

fn cluster(store: &Store, _: &ApiRequest) -> Result<Reply, Refusal> {
    let clusters = json!({ "kafka-cluster": store.cluster_id, "schema-registry-cluster": "schema-registry" });
    Ok(Reply::Json(json!({ "scope": { "path": [], "clusters": clusters } })))
}

fn version(_: &Store, _: &ApiRequest) -> Result<Reply, Refusal> {
    let version = env!("CARGO_PKG_VERSION");
    Ok(Reply::Json(json!({ "version": version, "commitId": "" })))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(method: &Method, path: &str) -> Result<(String, Vec<String>), u32> {
        let found = find(method, path, None).map_err(|refusal| refusal.code);
        found.map(|(_, request)| (request.context, request.captured))
    }

    #[test]
    fn paths_are_split_before_they_are_decoded() {
        let found = request(&GET, "/subjects/a%2Fb/versions/latest");
        assert_eq!(found, Ok((String::new(), vec!["a/b".into(), "latest".into()])));
        // An empty segment does not count, so that `versions` is the subject.
        assert_eq!(
            request(&POST, "/subjects//versions"),
            Ok((String::new(), vec!["versions".into()]))
        );
    }

    #[test]
    fn a_context_precedes_any_path() {
        assert_eq!(request(&GET, "/contexts/.eu/subjects"), Ok((":.eu:".into(), vec![])));
        assert_eq!(
            request(&DELETE, "/contexts/.eu"),
            Ok((String::new(), vec![".eu".into()]))
        );
        assert_eq!(request(&GET, "/contexts"), Ok((String::new(), vec![])));
    }

    #[test]
    fn other_methods_and_paths_are_told_apart() {
        assert_eq!(request(&GET, "/subjects/a"), Err(405));
        assert_eq!(request(&GET, "/nowhere"), Err(404));
        assert_eq!(request(&Method::HEAD, "/subjects"), Ok((String::new(), vec![])));
    }
}
