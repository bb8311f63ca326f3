//! Requests to a registry, as JSON.

use std::sync::atomic::{AtomicUsize, Ordering};

use kt_formats::wire::http;
use serde_json::Value;
use ureq::http::{Method, Request};

use super::{ClientError, Settings};

/// The maximum size of a response, in bytes.
const MAX_RESPONSE_BYTES: u64 = 64 << 20;

pub(super) struct Http {
    agent: ureq::Agent,
    settings: Settings,
    /// The URL that answered last.
    current: AtomicUsize,
}

impl Http {
    pub(super) fn new(settings: Settings) -> Self {
        let config = ureq::Agent::config_builder()
            .timeout_global(Some(settings.timeout))
            .http_status_as_error(false);
        Self {
            agent: http::agent(config.build(), settings.tls.clone()),
            settings,
            current: AtomicUsize::new(0),
        }
    }

    pub(super) fn url(&self) -> &str {
        let urls = &self.settings.urls;
        urls.get(self.current.load(Ordering::Relaxed))
            .map_or("", String::as_str)
    }

    /// Sends a request to the first URL that answers.
    pub(super) fn call(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Value, ClientError> {
        let urls = &self.settings.urls;
        let first = self.current.load(Ordering::Relaxed);
        let mut cause = String::new();
        for n in (0..urls.len()).map(|n| (first + n) % urls.len()) {
            match self.send(&method, &format!("{}{path}", urls[n]), body) {
                Ok((status, text)) => {
                    self.current.store(n, Ordering::Relaxed);
                    return read(&urls[n], status, &text);
                }
                Err(e) => cause = error_text(&e),
            }
        }
        Err(ClientError::Unreachable {
            urls: urls.join(", "),
            cause,
        })
    }

    fn send(&self, method: &Method, url: &str, body: Option<&Value>) -> Result<(u16, String), ureq::Error> {
        const JSON: &str = "application/vnd.schemaregistry.v1+json";
        let mut request = Request::builder()
            .method(method.clone())
            .uri(url)
            .header("Accept", format!("{JSON}, application/json"));
        if let Some(authorization) = &self.settings.authorization {
            request = request.header("Authorization", authorization);
        }
        let mut answer = match body {
            Some(body) => self
                .agent
                .run(request.header("Content-Type", JSON).body(body.to_string())?),
            None => self.agent.run(request.body(())?),
        }?;
        let text = answer
            .body_mut()
            .with_config()
            .limit(MAX_RESPONSE_BYTES)
            .read_to_string()?;
        Ok((answer.status().as_u16(), text))
    }
}

/// Reads a response. Without a body, it counts as null.
fn read(url: &str, status: u16, text: &str) -> Result<Value, ClientError> {
    let url = url.to_owned();
    let json: Option<Value> = match text.trim() {
        "" => Some(Value::Null),
        text => serde_json::from_str(text).ok(),
    };
    let error = json.as_ref().and_then(|json| {
        let message = json.get("message")?.as_str()?;
        Some((json.get("error_code")?.as_i64()?, message.to_owned()))
    });
    match (status, json, error) {
        (200..=299, Some(json), _) => Ok(json),
        (401 | 403, ..) => Err(ClientError::Credentials { url, status }),
        (_, _, Some((code, message))) => Err(ClientError::Refused { url, code, message }),
        _ => Err(ClientError::Unexpected {
            url,
            what: format!("HTTP {status}, {}", text.trim().chars().take(60).collect::<String>()),
        }),
    }
}

/// What went wrong, in plain words.
fn error_text(e: &ureq::Error) -> String {
    match e {
        ureq::Error::Io(e) if e.kind() == std::io::ErrorKind::ConnectionRefused => "connection refused".to_owned(),
        ureq::Error::Io(e) => e.to_string(),
        ureq::Error::HostNotFound => "unknown host".to_owned(),
        other => other.to_string(),
    }
}

/// A name as a segment of a path.
pub(super) fn segment(name: &str) -> String {
    let plain = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.' | b'~');
    let one = |b: u8| match plain(b) {
        true => char::from(b).to_string(),
        false => format!("%{b:02X}"),
    };
    name.bytes().map(one).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn responses_and_errors_are_read() {
        let read = |status, text| read("http://r", status, text).map_err(|e| e.to_string());
        assert_eq!(read(200, "[1]"), Ok(serde_json::json!([1])));
        assert_eq!(read(204, ""), Ok(Value::Null));
        assert_eq!(
            read(404, r#"{"error_code":40401,"message":"Subject 'x' not found."}"#).unwrap_err(),
            "Subject 'x' not found. (http://r, error 40401)"
        );
        assert!(read(401, "").unwrap_err().contains("basic.auth.user.info"));
        assert!(
            read(200, "<html>")
                .unwrap_err()
                .starts_with("http://r does not seem to be a schema registry")
        );
    }

    #[test]
    fn subjects_may_have_any_characters() {
        assert_eq!(segment(":.c:a b/é-value"), "%3A.c%3Aa%20b%2F%C3%A9-value");
    }
}
