//! The browser's way to an OpenID provider and back.

use std::sync::Arc;
use std::time::Duration;

use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use maud::html;
use serde_json::json;

use super::{Admission, Caller, Login, cookie, is_same, own_address, with_cookie};
use crate::team::GROUP_OVERAGE;
use crate::team::audit::Event;
use crate::team::oidc::{self, Attempt, CALLBACK, Oidc};
use crate::team::sessions::Sessions;
use crate::visit::Params;
use crate::{Shared, layout};

const SESSION: &str = "kt_session";
const ATTEMPT_LIFE: Duration = Duration::from_secs(600);
/// A longer address would not fit into the headers that nginx takes.
const MAX_PAGE_BYTES: usize = 1200;

pub struct Flow<'a> {
    pub shared: &'a Arc<Shared>,
    pub oidc: &'a Oidc,
    pub sessions: &'a Sessions,
    pub request: &'a Parts,
}

/// Several tabs may log in at once.
fn attempt_cookie(state: &str) -> String {
    format!("kt_login_{state:.6}")
}

impl Flow<'_> {
    pub async fn admit(&self, path: &str, stranger: Caller) -> Admission {
        let Parts {
            method, uri, headers, ..
        } = self.request;
        let (params, session) = (
            Params::parse(uri.query().unwrap_or_default().as_bytes()),
            cookie(headers, SESSION),
        );
        let caller = Caller {
            person: session.and_then(|cookie| self.sessions.person(cookie)),
            session: session.map(str::to_owned),
            ..stranger
        };
        let has = |name: &str, text: &str| {
            headers
                .get(name)
                .and_then(|value| value.to_str().ok())
                .is_some_and(|value| value.contains(text))
        };
        let page = format!("{path}{}", params.query());
        Admission::Answered(match path {
            CALLBACK => self.come_back(&params, Caller { person: None, ..caller }).await,
            "/login" => self.send_off(params.get("page").unwrap_or_default()),
            "/logout" if method == Method::POST => self.log_out(&caller).await,
            _ if caller.person.is_some() => return Admission::Of(caller),
            _ if method == Method::POST => self.offer(
                StatusCode::UNAUTHORIZED,
                "Your session has ended",
                "Nothing was changed. Log in, and then go back to your form.",
                "",
            ),
            // Browsers let no form of the console lead to another site.
            _ if has("accept", "text/html") && !has("sec-fetch-site", "same-origin") => self.send_off(&page),
            _ => self.offer(
                StatusCode::UNAUTHORIZED,
                "This console needs a login",
                "Your session may have ended.",
                &page,
            ),
        })
    }

    fn offer(&self, status: StatusCode, title: &str, text: &str, page: &str) -> Response {
        let url = format!(
            "{}/login{}",
            self.shared.site.base,
            Params::default().with("page", page).query()
        );
        layout::alone(
            self.shared,
            status,
            title,
            html! { p { (text) } a.button.primary href=(url) { "Log in" } },
        )
    }

    fn send_off(&self, page: &str) -> Response {
        let (url, attempt) = self
            .oidc
            .begin(if page.len() > MAX_PAGE_BYTES { "" } else { page }.to_owned());
        with_cookie(
            Redirect::to(&url).into_response(),
            &self.shared.site,
            &attempt_cookie(&attempt.state),
            &oidc::packed(&attempt),
            Some(ATTEMPT_LIFE),
        )
    }

    async fn come_back(&self, params: &Params, stranger: Caller) -> Response {
        match self.log_in(params, &stranger).await {
            Ok(response) => response,
            Err(why) => {
                self.shared
                    .note_anyway(Event::Refusal, &stranger, json!({"page": "login", "reason": why}))
                    .await;
                self.offer(
                    StatusCode::UNAUTHORIZED,
                    "The login has failed",
                    &format!("The reason: {why}."),
                    "",
                )
            }
        }
    }

    async fn log_in(&self, params: &Params, stranger: &Caller) -> Result<Response, String> {
        let (site, state) = (&self.shared.site, params.get("state").unwrap_or_default());
        let attempt = cookie(&self.request.headers, &attempt_cookie(state)).and_then(oidc::unpacked::<Attempt>);
        let attempt = attempt
            .filter(|attempt| is_same(state, &attempt.state))
            .ok_or("it took too long, or did not begin in this browser at the console's public_url")?;
        let refusal = || {
            format!(
                "the provider says {:.200}",
                params
                    .get("error_description")
                    .or(params.get("error"))
                    .unwrap_or("nothing")
            )
        };
        let (code, shared) = (params.get("code").ok_or_else(refusal)?.to_owned(), self.shared.clone());
        let onward = Redirect::to(&own_address(site, &attempt.page)).into_response();
        let finished = self.shared.jobs.spawn(async move || {
            if let Login::Oidc(oidc, _) = &shared.login {
                Some(oidc.finish(&attempt, &code))
            } else {
                None
            }
        });
        let person = finished
            .await
            .ok()
            .flatten()
            .flatten()
            .ok_or("the console is stopping")?
            .map_err(|e| e.to_string())?;

        let mut details = json!({"groups": person.groups});
        if person.has_group_overage {
            tracing::warn!("login of {}: {GROUP_OVERAGE}", person.name);
            details["warning"] = json!(GROUP_OVERAGE);
        }

        let caller = Caller {
            person: Some(person.clone()),
            ..stranger.clone()
        };
        self.shared
            .note(Event::Login, Some(&caller), details)
            .await
            .map_err(|failure| failure.text)?;
        let session = self
            .sessions
            .begin(person, self.oidc.session)
            .map_err(|e| format!("the session cannot be saved: {e}"))?;
        let onward = with_cookie(onward, site, &attempt_cookie(state), "", Some(Duration::ZERO));
        Ok(with_cookie(onward, site, SESSION, &session, Some(self.oidc.session)))
    }

    async fn log_out(&self, caller: &Caller) -> Response {
        if let Some(session) = caller.session.as_ref().filter(|_| caller.person.is_some()) {
            if let Err(e) = self.sessions.end(session) {
                return self.offer(
                    StatusCode::INTERNAL_SERVER_ERROR,
                    "The session cannot be ended",
                    &e.to_string(),
                    "",
                );
            }
            self.shared.note_anyway(Event::Logout, caller, json!({})).await;
        }
        let page = self.offer(
            StatusCode::OK,
            "You have logged out",
            "You may still be logged in at your provider.",
            "",
        );
        with_cookie(page, &self.shared.site, SESSION, "", Some(Duration::ZERO))
    }
}
