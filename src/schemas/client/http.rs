//! Requests to a registry, as JSON. Like Confluent's client, repeats those that may pass later, and tries the other URLs.

use std::io::ErrorKind;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use kt_formats::wire::http;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use ureq::http::{HeaderValue, Method, Request};

use super::connection::Connection;
use super::{ClientError, Settings};

/// The maximum size of a response, in bytes.
const MAX_RESPONSE_BYTES: u64 = 64 << 20;
/// The statuses of a registry that is busy or starting, or of a load balancer that has lost it.
const PASSING: [u16; 6] = [408, 429, 500, 502, 503, 504];

pub(super) struct Http {
    /// One for each URL, because their proxies may differ.
    agents: Vec<ureq::Agent>,
    settings: Settings,
    connection: Connection,
    /// The URL that answered last.
    current: AtomicUsize,
    has_answered: AtomicBool,
}

/// Why a URL did not serve a request.
enum Failure {
    /// With a status of [`PASSING`], and the body.
    Busy(u16, String),
    NoAnswer(ureq::Error),
}

impl Http {
    pub(super) fn new(settings: Settings, mut connection: Connection) -> Self {
        let mut agents = Vec::new();
        for url in &settings.urls {
            let proxy = connection
                .proxy
                .clone()
                .map_or_else(|| http::proxy_for(url), |own| Ok(Some(own)));
            let proxy = proxy.unwrap_or_else(|why| {
                connection.warnings.push(format!("{why}, so {url} is reached directly"));
                None
            });
            let limit = |own: Option<Duration>| Some(own.unwrap_or(settings.timeout)).filter(|time| !time.is_zero());
            let [connect, read] = connection.timeouts.map(limit);
            let config = ureq::Agent::config_builder()
                .proxy(proxy)
                .timeout_global(limit(None).filter(|_| connection.timeouts == [None; 2]))
                .timeout_resolve(connect)
                .timeout_connect(connect)
                .timeout_send_request(read)
                .timeout_send_body(read)
                .timeout_recv_response(read)
                .timeout_recv_body(read)
                .http_status_as_error(false);
            agents.push(http::agent_by(
                connection.route.for_url(url),
                config,
                settings.tls.clone(),
            ));
        }
        let first = match connection.starts_anywhere {
            true => rand::random_range(0..agents.len().max(1)),
            false => 0,
        };
        Self {
            agents,
            settings,
            connection,
            current: AtomicUsize::new(first),
            has_answered: AtomicBool::new(false),
        }
    }

    pub(super) fn url(&self) -> &str {
        let urls = &self.settings.urls;
        urls.get(self.current.load(Ordering::Relaxed))
            .map_or("", String::as_str)
    }

    pub(super) fn warnings(&self) -> &[String] {
        &self.connection.warnings
    }

    /// Sends a request to the first URL that serves it. Waits only when all have failed, and then tries again.
    pub(super) fn call(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Value, ClientError> {
        let (urls, retries) = (&self.settings.urls, self.connection.retries);
        let first = self.current.load(Ordering::Relaxed);
        let mut retry = 0;
        loop {
            let mut failures = Vec::new();
            for n in (0..urls.len()).map(|n| (first + n) % urls.len()) {
                let authorization = self.connection.login.authorization(n)?;
                match self.send(n, &method, path, authorization.as_ref(), body) {
                    Ok((status, text)) if PASSING.contains(&status) => failures.push((n, Failure::Busy(status, text))),
                    Ok((status, text)) => {
                        self.current.store(n, Ordering::Relaxed);
                        self.has_answered.store(true, Ordering::Relaxed);
                        return read(&urls[n], status, &text);
                    }
                    Err(e) => failures.push((n, Failure::NoAnswer(e))),
                }
            }
            if retry >= retries.count || !failures.iter().any(|(_, failure)| self.may_pass(failure)) {
                return Err(self.give_up(&failures, retry));
            }
            std::thread::sleep(retries.longest_wait(retry).mul_f64(rand::random()));
            retry += 1;
        }
    }

    fn may_pass(&self, failure: &Failure) -> bool {
        // A URL that has never answered is more likely wrong than down for a moment.
        let is_awaited = self.connection.retries.is_set || self.has_answered.load(Ordering::Relaxed);
        match failure {
            Failure::Busy(..) => true,
            Failure::NoAnswer(ureq::Error::Io(e)) => match e.kind() {
                // TLS was refused, and stays so.
                ErrorKind::InvalidData => false,
                ErrorKind::ConnectionAborted
                | ErrorKind::ConnectionReset
                | ErrorKind::BrokenPipe
                | ErrorKind::UnexpectedEof => true,
                _ => is_awaited,
            },
            Failure::NoAnswer(ureq::Error::Timeout(_) | ureq::Error::HostNotFound | ureq::Error::ConnectionFailed) => {
                is_awaited
            }
            Failure::NoAnswer(_) => false,
        }
    }

    /// The registry's own error if there is one, and else what happened at each URL.
    fn give_up(&self, failures: &[(usize, Failure)], retries: u32) -> ClientError {
        let urls = &self.settings.urls;
        let mut causes = Vec::new();
        for (n, failure) in failures {
            let cause = match failure {
                Failure::Busy(status, text) => match read(&urls[*n], *status, text) {
                    Err(refused @ ClientError::Refused { .. }) => return refused,
                    _ => format!("HTTP {status}"),
                },
                Failure::NoAnswer(e) => error_text(e),
            };
            causes.push(match self.agents[*n].config().proxy() {
                Some(proxy) if !cause.contains("proxy") => {
                    format!("{cause} through the proxy {}:{}", proxy.host(), proxy.port())
                }
                _ => cause,
            });
        }
        causes.dedup();
        let attempts = match retries {
            0 => String::new(),
            _ => format!(" ({} attempts)", u64::from(retries) + 1),
        };
        let urls: Vec<&str> = failures.iter().map(|(n, _)| urls[*n].as_str()).collect();
        ClientError::Unreachable {
            urls: urls.join(", "),
            cause: causes.join(", ") + &attempts,
        }
    }

    fn send(
        &self,
        url: usize,
        method: &Method,
        path: &str,
        authorization: Option<&String>,
        body: Option<&Value>,
    ) -> Result<(u16, String), ureq::Error> {
        const JSON: &str = "application/vnd.schemaregistry.v1+json";
        let mut request = Request::builder()
            .method(method.clone())
            .uri(format!("{}{path}", self.settings.urls[url]))
            .header("Accept", format!("{JSON}, application/json"));
        if let Some(authorization) = authorization.or(self.settings.authorization.as_ref()) {
            request = request.header("Authorization", authorization);
        }
        if let Some(headers) = request.headers_mut() {
            headers.extend(body.map(|_| (ureq::http::header::CONTENT_TYPE, HeaderValue::from_static(JSON))));
            for (name, value) in &self.connection.headers {
                headers.insert(name, value.clone());
            }
        }
        let mut answer = match body {
            Some(body) => self.agents[url].run(request.body(body.to_string())?),
            None => self.agents[url].run(request.body(())?),
        }?;
        let body = answer.body_mut().with_config().limit(MAX_RESPONSE_BYTES);
        let text = body.read_to_vec()?;
        let status = answer.status().as_u16();
        // The error pages of proxies may have any encoding.
        let text = String::from_utf8(text).unwrap_or_else(|_| "a text that is not UTF-8".to_owned());
        Ok((status, text))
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
        (407, ..) => Err(ClientError::Unreachable {
            urls: url,
            cause: "the proxy requires authentication (HTTP 407): set http_proxy=http://USER:PASSWORD@HOST:PORT"
                .to_owned(),
        }),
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
        ureq::Error::Io(e) if e.kind() == ErrorKind::ConnectionRefused && !e.to_string().contains("proxy") => {
            "connection refused".to_owned()
        }
        ureq::Error::Io(e) => e.to_string(),
        ureq::Error::HostNotFound => "unknown host".to_owned(),
        other => other.to_string(),
    }
}

/// A name as a segment of a path.
pub(super) fn segment(name: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

    utf8_percent_encode(name, RESERVED).to_string()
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
