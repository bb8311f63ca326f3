//! Which view answers which address, and what every answer has in common.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::map_response;
use axum::response::{IntoResponse, Redirect, Response};
use maud::html;
use percent_encoding::percent_decode_str;
use serde_json::json;

use crate::login::{Admission, Caller};
use crate::page::{Answer, Failure, Page};
use crate::team::GROUP_OVERAGE;
use crate::team::audit::Event;
use crate::views::topic::Tab;
use crate::views::{
    acls, analysis, brokers, connectors, dead_letters, groups, history, journal, nodes, overview, reassignments,
    record, records, topic, topics,
};
use crate::visit::{Params, Visit};
use crate::{Shared, assets, change, layout, login};

/// Nothing from other hosts, nothing inline, and no frames.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

pub fn router(shared: &Arc<Shared>) -> Router {
    Router::new()
        .fallback(route)
        .layer(map_response(add_headers))
        .with_state(shared.clone())
}

async fn route(State(shared): State<Arc<Shared>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    if ![Method::GET, Method::HEAD, Method::POST].contains(&head.method) {
        return StatusCode::METHOD_NOT_ALLOWED.into_response();
    }
    // A proxy may have taken the base path off already.
    let below = head
        .uri
        .path()
        .strip_prefix(&shared.site.base)
        .filter(|rest| rest.is_empty() || rest.starts_with('/'));
    let path = below.unwrap_or(head.uri.path());
    if let Some(name) = path.strip_prefix("/assets/") {
        return assets::serve(name);
    }
    if path == "/health" {
        return "ok\n".into_response();
    }
    let caller = match login::admit(&shared, &head, path).await {
        Admission::Of(caller) => caller,
        Admission::Answered(response) => return response,
    };
    let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
    match path.strip_prefix("/c/").and_then(|rest| rest.split_once('/')) {
        Some((cluster, page)) => visit(shared, caller, &decoded(cluster), decoded(page), &head, body).await,
        None if path.len() <= 1 => first_page(&shared, &caller).await,
        None => not_found(&shared, "There is no such page."),
    }
}

async fn add_headers(mut response: Response) -> Response {
    for (name, value) in [
        ("content-security-policy", POLICY),
        ("x-content-type-options", "nosniff"),
        ("referrer-policy", "same-origin"),
        ("cross-origin-resource-policy", "same-origin"),
        ("cache-control", "no-store"),
        // nginx would hold the events of a search back.
        ("x-accel-buffering", "no"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

fn not_found(shared: &Shared, text: &str) -> Response {
    let body = html! { p { (text) } a.button href={ (shared.site.base) "/" } { "Go to the overview" } };
    layout::alone(shared, StatusCode::NOT_FOUND, "Not found", body)
}

async fn first_page(shared: &Shared, caller: &Caller) -> Response {
    match shared.clusters_of(caller).first() {
        Some(first) => Redirect::to(&format!("{}/overview", shared.root_of(first))).into_response(),
        None => no_cluster(shared, caller, None).await,
    }
}

/// A person does not learn which other clusters there are.
async fn no_cluster(shared: &Shared, caller: &Caller, name: Option<&str>) -> Response {
    let quoted = name.map(|name| format!(" '{name:.300}'")).unwrap_or_default();
    let Some(person) = &caller.person else {
        return not_found(shared, &format!("This console has no cluster{quoted}."));
    };
    let why = match name {
        Some(_) => format!("{} has no role in cluster{quoted}, or it does not exist.", person.name),
        None => format!("{} has no role in any cluster.", person.name),
    };
    shared.note_anyway(Event::Refusal, caller, json!({"reason": why})).await;
    let groups = if person.has_group_overage {
        format!("unknown. {GROUP_OVERAGE}")
    } else if person.groups.is_empty() {
        "none".to_owned()
    } else {
        person.groups.join(", ")
    };
    let body = html! { p { (why) " Ask the console's administrator." } p.hint { "Your groups: " (groups) } (layout::log_out(shared)) };
    layout::alone(shared, StatusCode::FORBIDDEN, "Not allowed", body)
}

async fn visit(shared: Arc<Shared>, caller: Caller, name: &str, page: String, head: &Parts, body: Body) -> Response {
    let Some(cluster) = shared
        .clusters_of(&caller)
        .into_iter()
        .find(|cluster| cluster.given.name == name)
        .cloned()
    else {
        return no_cluster(&shared, &caller, Some(name)).await;
    };
    let is_post = head.method == Method::POST;
    let form = match is_post {
        true => kt_http::read_body(body).await,
        false => Ok(head.uri.query().unwrap_or_default().to_owned().into()),
    };
    let chosen = login::cookie(&head.headers, "kt_theme");
    let visit = Visit {
        shared: shared.clone(),
        path: format!("{}/{page}", shared.root_of(&cluster)),
        rights: shared.rights_in(&cluster, &caller),
        caller,
        cluster,
        params: Params::parse(form.as_deref().unwrap_or_default()),
        theme: ["light", "dark"].into_iter().find(|theme| Some(*theme) == chosen),
        http_version: head.version,
    };
    let answered = shared.jobs.spawn(async move || {
        let answer = match form {
            Err(refusal) => Err(Failure::invalid(format!(
                "The form did not arrive: {refusal}. It may have 4 MiB."
            ))),
            Ok(_) if is_post => post(&visit, &page).await,
            Ok(_) => view(&visit, &page).await,
        };
        if let Err(failure) = &answer {
            visit.note_if_refused(&page, failure).await;
        }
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
        "broker" => "brokers",
        "group" => "groups",
        "subject" => "schemas",
        "connector" => "connectors",
        "entry" => "journal",
        other => other,
    }
}

async fn view(visit: &Visit, page: &str) -> Result<Answer, Failure> {
    visit.enter(page).await?;
    if [
        "overview",
        "brokers",
        "topics",
        "groups",
        "query",
        "acls",
        "reassignments",
    ]
    .contains(&section(page))
    {
        visit.cluster.check_presence().await?;
    }
    Ok(Answer::from(match page {
        "overview" => overview::page(visit).await?,
        "nodes" => nodes::page(visit).await?,
        "brokers" => brokers::list(visit).await?,
        "broker" => brokers::detail::page(visit).await?,
        "topics" => topics::page(visit).await?,
        "topic" => topic::page(visit, Tab::Details).await?,
        "topic/partitions" => topic::page(visit, Tab::Partitions).await?,
        "topic/configs" => topic::page(visit, Tab::Configs).await?,
        "topic/clients" => topic::page(visit, Tab::Clients).await?,
        "topics/unused" => analysis::unused(visit).await?,
        "topic/analysis" => analysis::page(visit).await?,
        "topic/dead-letters" => dead_letters::page(visit).await?,
        "records/histogram" => return Ok(records::histogram::fragment(visit).await?.into()),
        "record/history" => history::page(visit).await?,
        "records" => records::page(visit).await?,
        "records/events" => return Ok(records::stream::events(visit).into()),
        "records/export" => return Ok(records::export::download(visit).await?.into()),
        "records/export/outcome" => return Ok(records::export::outcome(visit)?.into()),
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
    visit.enter(page).await?;
    if let Some(id) = visit.params.exact("edit") {
        return Ok(change::edit(visit, page, id).await?.into());
    }
    // Before a plan is used up.
    if !["nodes", "connectors"].contains(&section(page))
        && page != "reassignments/stop"
        && let Err(away) = visit.cluster.check_presence().await
    {
        return match visit.params.exact("plan") {
            Some(_) => Err(away),
            None => Ok(change::form(visit, page, Some(away)).await?.into()),
        };
    }
    match page {
        "reassignments/stop" => {
            visit
                .shared
                .note(Event::Change, Some(&visit.caller), visit.details(page))
                .await?;
            Ok(change::moves::stop(visit).into())
        }
        _ if visit.params.exact("plan").is_some() => change::apply(visit, page).await,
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
