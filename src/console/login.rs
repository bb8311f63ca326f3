//! Who may use the console: whoever has its token, in the first URL, then in a cookie, or as a bearer token.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use kt_formats::wire::sasl::constant_time_eq;
use parking_lot::Mutex;

use crate::visit::Params;
use crate::{Shared, layout};

pub struct Login {
    token: String,
    /// Stands for the token once.
    ticket: Mutex<Option<String>>,
    /// Browsers keep cookies by host, so each port needs a name.
    cookie_name: String,
}

/// 122 random bits from the system.
pub fn random_text() -> String {
    uuid::Uuid::new_v4().simple().to_string()
}

fn is_same(given: &str, secret: &str) -> bool {
    constant_time_eq(given.as_bytes(), secret.as_bytes())
}

pub fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let lines = headers
        .get_all(header::COOKIE)
        .iter()
        .filter_map(|line| line.to_str().ok());
    lines
        .flat_map(|line| line.split(';'))
        .find_map(|pair| pair.trim().strip_prefix(name)?.strip_prefix('='))
}

impl Login {
    pub fn new(port: u16) -> Self {
        Self {
            token: random_text(),
            ticket: Mutex::default(),
            cookie_name: format!("kt_console_{port}"),
        }
    }

    pub fn token(&self) -> &str {
        &self.token
    }

    pub fn ticket(&self) -> String {
        self.ticket.lock().insert(random_text()).clone()
    }

    fn accepts(&self, given: &str) -> bool {
        is_same(given, &self.token) || self.ticket.lock().take_if(|ticket| is_same(given, ticket)).is_some()
    }

    fn knows(&self, headers: &HeaderMap) -> bool {
        let bearer = headers
            .get(header::AUTHORIZATION)
            .and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        bearer
            .into_iter()
            .chain(cookie(headers, &self.cookie_name))
            .any(|given| is_same(given, &self.token))
    }
}

/// Lets only known requests pass. A token in the URL is exchanged for a cookie, and leaves the address bar.
pub async fn check(State(shared): State<Arc<Shared>>, request: Request, next: Next) -> Response {
    let (login, mut params) = (
        &shared.login,
        Params::parse(request.uri().query().unwrap_or_default().as_bytes()),
    );
    let is_known = login.knows(request.headers());
    match params.remove("token").filter(|_| request.method() == Method::GET) {
        Some(token) if login.accepts(token.trim()) || is_known => {
            let path = request.uri().path().trim_start_matches(['/', '\\']);
            let mut response = Redirect::to(&format!("/{path}{}", params.query())).into_response();
            let cookie = format!("{}={}; Path=/; HttpOnly; SameSite=Lax", login.cookie_name, login.token);
            response
                .headers_mut()
                .extend(HeaderValue::try_from(cookie).map(|value| (header::SET_COOKIE, value)));
            response
        }
        _ if is_known => next.run(request).await,
        token => layout::html(StatusCode::UNAUTHORIZED, layout::login(&params, token.is_some())),
    }
}
