//! What surrounds every page.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use maud::{DOCTYPE, Html, html};

use crate::Shared;
use crate::login::Login;
use crate::page::{Failure, Page};
use crate::visit::{Params, Visit};

/// The path, the name and the icon of each part of the navigation.
const SECTIONS: &[(&str, &str, &str)] = &[
    ("overview", "Overview", "M1.5 8h3l2-5 3 10 2-5h3"),
    (
        "nodes",
        "Nodes",
        "M6 2h4v4H6zM1.5 10h4v4h-4zM10.5 10h4v4h-4zM8 6v2M3.5 10V8h9v2",
    ),
    (
        "brokers",
        "Brokers",
        "M2 2.5h12V7H2zM2 9h12v4.5H2zM4.5 4.75h.5M4.5 11.25h.5",
    ),
    ("topics", "Topics", "M2 4h12M2 8h9M2 12h11"),
    (
        "groups",
        "Groups",
        "M6 7.5a2.3 2.3 0 1 0-.01 0M1.5 13.5c.5-4.7 8.5-4.7 9 0M11 3c2.5.7 2.5 3.8 0 4.5M12.5 10c1.2.6 1.8 1.8 2 3.5",
    ),
    #[cfg(feature = "sql")]
    ("query", "Query", "M7 2.5a4.5 4.5 0 1 0 .01 0M10.3 10.3 14 14"),
    #[cfg(feature = "schemas")]
    (
        "schemas",
        "Schemas",
        "M6 2C2.5 2 6 8 2 8c4 0 .5 6 4 6M10 2c3.5 0 0 6 4 6-4 0-.5 6-4 6",
    ),
    (
        "connectors",
        "Connectors",
        "M6 1.5V5M10 1.5V5M3.5 5h9v2a4.5 4.5 0 0 1-9 0zM8 11.5v3",
    ),
    ("acls", "ACLs", "M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2"),
    ("reassignments", "Reassignments", "M2 5h11l-3-3M14 11H3l3 3"),
    ("journal", "Journal", "M8 2a6 6 0 1 0 .01 0M8 4.5V8l2.5 1.5"),
];

pub fn html(status: StatusCode, page: Html) -> Response {
    (
        status,
        [(header::CONTENT_TYPE, "text/html; charset=utf-8")],
        page.into_string(),
    )
        .into_response()
}

fn document(base: &str, title: &str, theme: Option<&str>, body: Html) -> Html {
    html! {
        (DOCTYPE)
        html lang="en" data-theme=[theme] {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · kt" }
                link rel="icon" href={ (base) "/assets/icon.svg" };
                link rel="stylesheet" href={ (base) "/assets/console.css" };
                script type="module" src={ (base) "/assets/console.mjs" } {}
            }
            body { (body) }
        }
    }
}

/// A page that belongs to no cluster.
pub fn alone(shared: &Shared, status: StatusCode, title: &str, body: Html) -> Response {
    let base = &shared.site.base;
    let main = html! { main.alone { img src={ (base) "/assets/icon.svg" } alt="kt" width="40" height="40"; h1 { (title) } (body) } };
    html(status, document(base, title, None, main))
}

/// The form leads to the page that was asked for.
pub fn login(shared: &Shared, params: &Params, was_wrong: bool) -> Response {
    let body = html! {
        p { "Open the address that kt printed when it started, or paste the token at its end." }
        @if was_wrong { p.notice.bad role="alert" { "That is not this console's token. Each start has a new one." } }
        form {
            @for (name, value) in params.iter() { input type="hidden" name=(name) value=(value); }
            label.field { span { "Token" } input name="token" type="password" required autofocus autocomplete="off"; }
            button.primary { "Open the console" }
        }
    };
    alone(shared, StatusCode::UNAUTHORIZED, "This console needs its token", body)
}

impl From<Failure> for Page {
    fn from(failure: Failure) -> Self {
        let is_away = failure.status == StatusCode::SERVICE_UNAVAILABLE;
        let body = html! {
            div.state.failed role="alert" {
                p.cause { (failure.text) }
                @if is_away { p.waiting { "This page keeps trying." } }
            }
        };
        Self {
            status: failure.status,
            refresh_ms: is_away.then_some(1000),
            ..Self::new(failure.title, body)
        }
    }
}

pub fn log_out(shared: &Shared) -> Html {
    html! {
        @match &shared.login {
            Login::Oidc(..) => form method="post" action={ (shared.site.base) "/logout" } { button.quiet { "Log out" } },
            Login::Proxy(proxy) => { @if let Some(url) = &proxy.logout_url { a.button.quiet href=(url) { "Log out" } } }
            Login::Token(_) => {}
        }
    }
}

fn sidebar(visit: &Visit, section: &str) -> Html {
    let (cluster, all) = (&visit.cluster.given, visit.shared.clusters_of(&visit.caller));
    let base = &visit.shared.site.base;
    let roles = Vec::from_iter(visit.rights.roles().iter().map(|role| role.name.as_str())).join(", ");
    let about = html! { strong { (cluster.name) } small { (cluster.origin.servers) } };
    let shown = SECTIONS
        .iter()
        .filter(|(path, ..)| (*path != "nodes" || cluster.nodes.is_some()) && visit.may_open(path));
    html! {
        header.side {
            a.brand href={ (base) "/" } { img src={ (base) "/assets/icon.svg" } alt="" width="26" height="26"; "kt console" }
            @if all.len() > 1 {
                details.cluster {
                    summary { span.unseen { "Cluster: " } (about) }
                    ul { @for other in all { li { a href={ (visit.shared.root_of(other)) "/overview" } { (other.given.name) } } } }
                }
            } @else {
                div.cluster { (about) }
            }
            nav aria-label="Sections" {
                @for (path, name, icon) in shown {
                    a href=(visit.url(path, &[])) aria-current=[(*path == section).then_some("page")] {
                        svg viewBox="0 0 16 16" aria-hidden="true" { path d=(icon) {} }
                        (name)
                    }
                }
            }
            div.foot {
                @if let Some(name) = visit.caller.name() { div.person { strong { (name) } small { (roles) } } }
                @if visit.shared.is_read_only { span.badge.warn { "Read-only" } }
                @else if cluster.is_protected { span.badge.warn { "Protected" } }
                button.quiet #theme type="button" { "Light or dark" }
                button.quiet #zone type="button" { "Show local time" }
                (log_out(&visit.shared))
            }
        }
    }
}

pub fn render(visit: &Visit, section: &str, page: &Page) -> Response {
    let body = html! {
        a.skip href="#main" { "Skip to the page" }
        (sidebar(visit, section))
        main #main tabindex="-1" data-refresh=[page.refresh_ms] data-status=(page.status.as_u16()) {
            div.head {
                div {
                    @if !page.trail.is_empty() {
                        nav.trail aria-label="Pages above this one" {
                            @for (title, url) in &page.trail { a href=(url) { (title) } }
                        }
                    }
                    h1 { (page.title) }
                }
                div.actions { (page.actions) }
            }
            div.body { (page.body) }
            @if let Some(command) = &page.command {
                section.command aria-label="The same as a command" {
                    code { (command) }
                    button.quiet type="button" data-copy { "Copy" }
                    @if page.has_json { a.button.quiet href=(visit.url_with("format", "json")) { "JSON" } }
                }
            }
        }
        div #offline role="status" {}
    };
    let title = format!("{} · {}", page.title, visit.cluster.given.name);
    html(
        page.status,
        document(&visit.shared.site.base, &title, visit.theme, body),
    )
}
