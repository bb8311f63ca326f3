//! Which view answers which address, and what every answer has in common.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use maud::html;
use serde_json::json;

use crate::page::{Answer, Failure, Page};
use crate::views::{acls, connectors, groups, journal, nodes, overview, reassignments, record, records, topic, topics};
use crate::visit::{Params, Visit, root_of};
use crate::{Shared, assets, change, layout, login};

/// Nothing from other hosts, nothing inline, and no frames.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

pub fn router(shared: &Arc<Shared>) -> Router {
    Router::new()
        .route("/", get(first_page))
        .route("/c/{cluster}/{*page}", get(visit).post(visit))
        .fallback(async || not_found("There is no such page."))
        .layer(from_fn_with_state(shared.clone(), login::check))
        .route("/assets/{name}", get(assets::serve))
        .layer(map_response(add_headers))
        .with_state(shared.clone())
}

async fn add_headers(mut response: Response) -> Response {
    for (name, value) in [
        ("content-security-policy", POLICY),
        ("x-content-type-options", "nosniff"),
        ("referrer-policy", "same-origin"),
        ("cross-origin-resource-policy", "same-origin"),
        ("cache-control", "no-store"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

fn not_found(text: &str) -> Response {
    let body = html! { p { (text) } a.button href="/" { "Go to the overview" } };
    layout::html(StatusCode::NOT_FOUND, layout::alone("Not found", body))
}

async fn first_page(State(shared): State<Arc<Shared>>) -> Response {
    match shared.clusters.first() {
        Some(first) => Redirect::to(&format!("{}/overview", root_of(first))).into_response(),
        None => not_found("This console has no cluster."),
    }
}

async fn visit(
    State(shared): State<Arc<Shared>>,
    Path((name, page)): Path<(String, String)>,
    request: Request,
) -> Response {
    let Some(cluster) = shared
        .clusters
        .iter()
        .find(|cluster| cluster.given.name == name)
        .cloned()
    else {
        return not_found(&format!("This console has no cluster '{name}'."));
    };
    let (head, body) = request.into_parts();
    let is_post = head.method == Method::POST;
    let form = match is_post {
        true => kt_http::read_body(body).await,
        false => Ok(head.uri.query().unwrap_or_default().to_owned().into()),
    };
    let chosen = login::cookie(&head.headers, "kt_theme");
    let visit = Visit {
        shared: shared.clone(),
        cluster,
        path: head.uri.path().to_owned(),
        params: Params::parse(form.as_deref().unwrap_or_default()),
        theme: ["light", "dark"].into_iter().find(|theme| Some(*theme) == chosen),
    };
    let answered = shared.jobs.spawn(async move || {
        let answer = match form {
            Err(refusal) => Err(Failure::invalid(format!(
                "The form did not arrive: {refusal}. It may have 4 MiB."
            ))),
            Ok(_) if is_post => post(&visit, &page).await,
            Ok(_) => view(&visit, &page).await,
        };
        // A browser cannot ask again for the answer to a form.
        respond(&visit, section(&page), answer, !is_post)
    });
    let stopping = || (StatusCode::SERVICE_UNAVAILABLE, Failure::stopping().title).into_response();
    answered.await.ok().flatten().unwrap_or_else(stopping)
}

/// The part of the navigation that a page belongs to.
fn section(page: &str) -> &str {
    match page.split('/').next().unwrap_or_default() {
        "topic" | "records" | "record" => "topics",
        "group" => "groups",
        "subject" => "schemas",
        "connector" => "connectors",
        "entry" => "journal",
        other => other,
    }
}

async fn view(visit: &Visit, page: &str) -> Result<Answer, Failure> {
    if ["overview", "topics", "groups", "query", "acls", "reassignments"].contains(&section(page)) {
        visit.cluster.check_presence().await?;
    }
    Ok(Answer::from(match page {
        "overview" => overview::page(visit).await?,
        "nodes" => nodes::page(visit).await?,
        "topics" => topics::page(visit).await?,
        "topic" => topic::page(visit).await?,
        "records" => records::page(visit).await?,
        "records/events" => return Ok(records::stream::events(visit).into()),
        "records/export" => return Ok(records::stream::export(visit).await?.into()),
        "record" => record::page(visit).await?,
        "record/download" => return Ok(record::download(visit).await?.into()),
        "groups" => groups::list(visit).await?,
        "group" => groups::one(visit).await?,
        #[cfg(feature = "schemas")]
        "schemas" => crate::views::schemas::list(visit)?,
        #[cfg(feature = "schemas")]
        "subject" => crate::views::schemas::one(visit)?,
        #[cfg(feature = "sql")]
        "query" => crate::views::query::page(visit).await?,
        "connectors" => connectors::list(visit)?,
        "connector" => connectors::one(visit)?,
        "acls" => acls::page(visit).await?,
        "reassignments" => reassignments::page(visit).await?,
        "reassignments/plan" => reassignments::plan(visit).await?,
        "journal" => journal::list(visit).await?,
        "entry" => journal::one(visit).await?,
        _ => change::form(visit, page, None).await?,
    }))
}

async fn post(visit: &Visit, page: &str) -> Result<Answer, Failure> {
    if visit.shared.is_read_only {
        return Err(Failure::forbidden(
            "This console was started with --read-only, so nothing was changed.",
        ));
    }
    // Before a plan is used up.
    if !["nodes", "connectors"].contains(&section(page)) && page != "reassignments/stop" {
        visit.cluster.check_presence().await?;
    }
    match page {
        "reassignments/stop" => Ok(change::moves::stop(visit).into()),
        _ if visit.params.exact("plan").is_some() => change::apply(visit).await,
        _ => Ok(change::propose(visit, page).await?.into()),
    }
}

fn respond(visit: &Visit, section: &str, answer: Result<Answer, Failure>, may_refresh: bool) -> Response {
    let json = |status, text: String| (status, [(header::CONTENT_TYPE, "application/json")], text).into_response();
    let error = |status, text: &str| json(status, json!({"error": text}).to_string());
    let mut page = match answer {
        Ok(Answer::Other(response)) => return response,
        Err(failure) if visit.wants_json() => return error(failure.status, &failure.text),
        Ok(Answer::Page(page)) => *page,
        Err(failure) => Page::from(failure),
    };
    match page.json.take() {
        Some(text) => json(page.status, text),
        None if visit.wants_json() => error(StatusCode::NOT_FOUND, "this page has no JSON"),
        None => {
            page.refresh_ms = page.refresh_ms.filter(|_| may_refresh);
            layout::render(visit, section, &page)
        }
    }
}
