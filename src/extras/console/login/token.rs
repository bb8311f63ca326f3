//! The token: in the first URL, then in a cookie, or as a bearer token.

use std::io::{self, Write};
use std::path::Path;

use axum::http::request::Parts;
use axum::http::{Method, header};
use axum::response::{IntoResponse, Redirect, Response};
use parking_lot::Mutex;

use super::{cookie, is_same, own_address, random_text, with_cookie};
use crate::visit::Params;
use crate::{Shared, layout};

pub struct Token {
    pub text: String,
    /// Stands for the token once.
    ticket: Mutex<Option<String>>,
}

impl std::fmt::Debug for Token {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Token").finish_non_exhaustive()
    }
}

impl Token {
    pub fn random() -> Self {
        Self {
            text: random_text(),
            ticket: Mutex::default(),
        }
    }

    /// The same after each start.
    pub fn kept_in(path: &Path) -> io::Result<Self> {
        let mut token = Self::random();
        match std::fs::read_to_string(path) {
            Ok(text) if text.trim().len() == token.text.len() => token.text = text.trim().to_owned(),
            _ => kt_formats::files::create_file_for_owner(path)?.write_all(token.text.as_bytes())?,
        }
        Ok(token)
    }

    pub fn ticket(&self) -> String {
        self.ticket.lock().insert(random_text()).clone()
    }

    fn accepts(&self, given: &str) -> bool {
        is_same(given, &self.text) || self.ticket.lock().take_if(|ticket| is_same(given, ticket)).is_some()
    }

    /// The answer to a request that does not pass. A token in the URL is exchanged for a cookie, and leaves the address bar.
    pub(super) fn refusal(&self, shared: &Shared, request: &Parts, path: &str) -> Option<Response> {
        // Browsers keep cookies by host, so each port needs a name.
        let name = format!("kt_console_{}", shared.port);
        let bearer = request
            .headers
            .get(header::AUTHORIZATION)
            .and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        let is_known = bearer
            .into_iter()
            .chain(cookie(&request.headers, &name))
            .any(|given| is_same(given, &self.text));
        let mut params = Params::parse(request.uri.query().unwrap_or_default().as_bytes());
        match params.remove("token").filter(|_| request.method == Method::GET) {
            Some(token) if self.accepts(token.trim()) || is_known => {
                let onward = Redirect::to(&(own_address(&shared.site, path) + &params.query()));
                Some(with_cookie(
                    onward.into_response(),
                    &shared.site,
                    &name,
                    &self.text,
                    None,
                ))
            }
            _ if is_known => None,
            token => Some(layout::login(shared, &params, token.is_some())),
        }
    }
}
