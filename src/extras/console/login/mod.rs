//! Who is asking: whoever has the `token`, or a person whom an OpenID `provider` or a proxy vouches for.

mod provider;
mod token;

use std::collections::HashSet;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use kt_formats::wire::sasl::constant_time_eq;
use maud::html;
use parking_lot::Mutex;
use serde_json::json;
pub use token::Token;

use crate::team::Person;
use crate::team::audit::Event;
use crate::team::config::Site;
use crate::team::oidc::Oidc;
use crate::team::proxy::Proxy;
use crate::team::sessions::Sessions;
use crate::{Shared, layout};

#[derive(Debug)]
pub enum Login {
    Token(Token),
    Oidc(Box<Oidc>, Sessions),
    Proxy(Proxy),
}

#[derive(Clone, Debug)]
pub struct Caller {
    /// `None` for the holder of the token.
    pub person: Option<Person>,
    pub address: IpAddr,
    /// The value of its cookie.
    session: Option<String>,
}

impl Caller {
    pub fn name(&self) -> Option<&str> {
        self.person.as_ref().map(|person| person.name.as_str())
    }

    /// For answers that go on for long.
    pub fn has_left(&self, login: &Login) -> bool {
        matches!((login, &self.session), (Login::Oidc(_, sessions), Some(cookie)) if sessions.person(cookie).is_none())
    }
}

/// Those whom the proxy has named today. It tells of no login, so the first request of a day counts as one.
pub type Greeted = Mutex<(chrono::NaiveDate, HashSet<String>)>;

/// 122 random bits from the system.
pub fn random_text() -> String {
    uuid::Uuid::new_v4().simple().to_string()
}

fn is_same(given: &str, secret: &str) -> bool {
    constant_time_eq(given.as_bytes(), secret.as_bytes())
}

pub fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    // Other applications on the same host may set cookies with any bytes.
    headers
        .get_all(header::COOKIE)
        .iter()
        .flat_map(|line| line.as_bytes().split(|byte| *byte == b';'))
        .filter_map(|pair| str::from_utf8(pair).ok())
        .find_map(|pair| pair.trim().strip_prefix(name)?.strip_prefix('='))
}

/// Without a `life`, the cookie ends with the browser.
fn with_cookie(mut response: Response, site: &Site, name: &str, value: &str, life: Option<Duration>) -> Response {
    let mut line = format!(
        "{name}={value}; Path=/{}; HttpOnly; SameSite=Lax",
        site.base.trim_start_matches('/')
    );
    line.extend(life.map(|life| format!("; Max-Age={}", life.as_secs())));
    line.extend(site.is_secure.then_some("; Secure"));
    if let Ok(line) = HeaderValue::try_from(line) {
        response.headers_mut().append(header::SET_COOKIE, line);
    }
    response
}

/// An address of this console, whatever `page` is.
fn own_address(site: &Site, page: &str) -> String {
    let page = if page.bytes().all(|byte| byte.is_ascii_graphic()) {
        page
    } else {
        ""
    };
    format!("{}/{}", site.base, page.trim_start_matches(['/', '\\']))
}

/// What becomes of a request.
pub enum Admission {
    Of(Caller),
    Answered(Response),
}

/// `path` is below the base path.
pub async fn admit(shared: &Arc<Shared>, request: &Parts, path: &str) -> Admission {
    let peer = request
        .extensions
        .get()
        .map_or(Ipv4Addr::UNSPECIFIED.into(), |peer: &kt_http::Peer| peer.0.ip());
    let stranger = Caller {
        person: None,
        address: shared.site.proxies.client_address(peer, &request.headers),
        session: None,
    };
    match &shared.login {
        Login::Token(token) => token
            .refusal(shared, request, path)
            .map_or(Admission::Of(stranger), Admission::Answered),
        Login::Oidc(oidc, sessions) => {
            provider::Flow {
                shared,
                oidc,
                sessions,
                request,
            }
            .admit(path, stranger)
            .await
        }
        Login::Proxy(proxy) => match proxy.person(peer, &request.headers) {
            Ok(person) => Admission::Of(greet(shared, person, stranger).await),
            Err(why) => {
                shared
                    .note_anyway(Event::Refusal, &stranger, json!({"reason": why}))
                    .await;
                Admission::Answered(layout::alone(
                    shared,
                    StatusCode::UNAUTHORIZED,
                    "This console needs a login",
                    html! { p { (why) } },
                ))
            }
        },
    }
}

async fn greet(shared: &Shared, person: Person, stranger: Caller) -> Caller {
    let is_new = {
        let (mut greeted, today) = (shared.greeted.lock(), chrono::Utc::now().date_naive());
        if greeted.0 != today {
            *greeted = (today, HashSet::new());
        }
        greeted.1.insert(person.name.clone())
    };
    let (details, caller) = (
        json!({"groups": person.groups}),
        Caller {
            person: Some(person),
            ..stranger
        },
    );
    if is_new {
        shared.note_anyway(Event::Login, &caller, details).await;
    }
    caller
}
