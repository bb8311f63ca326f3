//! Sends requests to the workers of one Connect cluster.
//!
//! A request goes to the worker that responded last, and fails over to the other URLs. If no worker serves it, as
//! during a rebalance, it is retried with backoff until a timeout. An error says whether the request may still take
//! effect.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use kt_client::net::route;
use kt_client::props::Properties;
use kt_client::rest::{self, NoAnswer, Server};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::liveness::{Probe, Survey};
use super::secrets::Secrets;
use super::{Error, ErrorKind};

/// The prefix of the client properties for Connect.
pub const PREFIX: &str = "connect.";
/// The setting with the workers' URLs, comma-separated.
pub const URL: &str = "connect.url";

/// How long a request may take, including its retries.
const TIMEOUT: Duration = Duration::from_secs(90);
/// The timeout of a GET request before any worker has responded. Such a URL is more likely wrong than busy.
const FIRST_TIMEOUT: Duration = Duration::from_secs(10);
/// The least time for one attempt.
const MIN_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
const MIN_BACKOFF: Duration = Duration::from_millis(50);
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// The user is notified once, after this many failed rounds. Most rebalances are over by then.
const ROUNDS_BEFORE_NOTICE: u64 = 4;

/// Sends one request to one worker. Takes the method, path, body and timeout, and returns the HTTP status and body.
pub(super) type Transport =
    Box<dyn Fn(&str, &str, Option<&str>, Duration) -> Result<(u16, String), NoAnswer> + Send + Sync>;

/// A blocking client for the REST API of one Connect cluster.
pub struct Workers {
    /// The URL and the transport of each worker.
    endpoints: Vec<(String, Transport)>,
    /// The timeout that [`Workers::waiting`] has set. With it, workers that have not started yet are waited for.
    pub(super) explicit_timeout: Option<Duration>,
    /// The timeout if there is no `explicit_timeout`.
    default_timeout: Duration,
    notify: Box<dyn Fn(&str) + Send + Sync>,
    /// The index of the worker that responded last.
    current: AtomicUsize,
    /// Whether any worker has ever responded, which shows that the URLs are right.
    has_responded: AtomicBool,
    /// For each plugin, the keys that it declares as passwords.
    pub(super) passwords: Mutex<HashMap<String, Vec<String>>>,
    pub(super) probe: Probe,
    pub(super) last_survey: Mutex<Option<Survey>>,
}

impl std::fmt::Debug for Workers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Workers")
            .field("urls", &self.urls())
            .finish_non_exhaustive()
    }
}

/// Why the attempts of one request have failed. A round is one attempt at each worker.
#[derive(Default)]
struct FailedAttempts {
    /// The causes in the current round.
    causes: Vec<String>,
    /// Whether any failure in the current round may be temporary.
    is_retriable: bool,
    /// Whether any server has responded in the current round, but could not serve the request yet.
    is_busy: bool,
    /// Whether any attempt, in any round, may have been executed.
    may_have_executed: bool,
}

impl FailedAttempts {
    /// Forgets everything but whether the request may have been executed.
    fn start_next_round(&mut self) {
        *self = Self {
            may_have_executed: self.may_have_executed,
            ..Self::default()
        };
    }
}

/// What an HTTP response means for a request. All kinds but `Final` are retried.
enum ResponseKind {
    Final,
    NotExecuted,
    MaybeExecuted,
}

impl Workers {
    /// Reads `connect.url`, `connect.basic.auth.user.info`, `connect.bearer.auth.token` and `connect.ssl.*`.
    ///
    /// # Errors
    /// There is no URL, or a setting is invalid.
    pub fn from_properties(props: &Properties) -> Result<Self, Error> {
        let mut endpoints: Vec<(String, Transport)> = Vec::new();
        for url in rest::urls(props.get(URL).unwrap_or_default()) {
            let server = Server::new(url, props, PREFIX)
                .map_err(|why| Error::new(ErrorKind::Unreachable, format!("cannot use Kafka Connect: {why}")))?;
            let url = server.url().to_owned();
            endpoints.push((
                url,
                Box::new(move |method, path, body, limit| server.send(method, path, body, limit)),
            ));
        }

        if endpoints.is_empty() {
            return Err(Error::new(ErrorKind::Unreachable, "the URL of Kafka Connect is empty"));
        }

        // The user has not named these addresses, so they get the route, but no credentials.
        let route: Properties = props.iter().filter(|(key, _)| route::KEYS.contains(key)).collect();
        let probe = move |id: &str, timeout| {
            let server = Server::new(&format!("http://{id}"), &route, PREFIX).map_err(NoAnswer::Final)?;
            server.send("GET", "/", None, timeout).map(drop)
        };

        Ok(Self {
            probe: Box::new(probe),
            ..Self::with_transports(endpoints)
        })
    }

    pub(super) fn with_transports(endpoints: Vec<(String, Transport)>) -> Self {
        Self {
            endpoints,
            explicit_timeout: None,
            default_timeout: TIMEOUT,
            notify: Box::new(|_| {}),
            current: AtomicUsize::new(0),
            has_responded: AtomicBool::new(false),
            passwords: Mutex::default(),
            probe: Box::new(|_, _| Ok(())),
            last_survey: Mutex::default(),
        }
    }

    /// Waits this long for each request, also for workers that have not started yet.
    #[must_use]
    pub fn waiting(self, explicit_timeout: Option<Duration>) -> Self {
        Self {
            explicit_timeout,
            ..self
        }
    }

    /// Gives up sooner, unless [`Workers::waiting`] says how long to wait.
    #[must_use]
    pub fn limited_to(self, limit: Duration) -> Self {
        Self {
            default_timeout: limit,
            ..self
        }
    }

    /// Sets a callback that gets one line for each request that is still being retried after a few rounds.
    #[must_use]
    pub fn telling(self, notify: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self {
            notify: Box::new(notify),
            ..self
        }
    }

    /// The workers' URLs, comma-separated and without credentials.
    pub fn urls(&self) -> String {
        let urls: Vec<_> = self.endpoints.iter().map(|(url, _)| url.as_str()).collect();
        urls.join(",")
    }

    /// The id of the Kafka cluster that the workers run on, if they tell it.
    ///
    /// # Errors
    /// They do not respond.
    pub fn cluster_id(&self) -> Result<Option<String>, Error> {
        match self.get::<Value>("/") {
            Ok(about) => Ok(about["kafka_cluster_id"].as_str().map(str::to_owned)),
            Err(e) if e.is_general() => Err(e),
            Err(_) => Ok(None),
        }
    }

    pub(super) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Error> {
        self.parse_as(self.call("GET", path, None, &Secrets::default())?)
    }

    pub(super) fn parse_as<T: DeserializeOwned>(&self, response: Value) -> Result<T, Error> {
        // serde's error is dropped, because it would quote a value, which may be a secret.
        serde_json::from_value(response).map_err(|_| self.not_a_worker_error("its JSON has other fields"))
    }

    fn not_a_worker_error(&self, why: &str) -> Error {
        let (url, _) = &self.endpoints[self.current.load(Ordering::Relaxed)];
        Error::new(
            ErrorKind::Unreachable,
            format!("{url} does not seem to be a Connect worker: {why}"),
        )
    }

    /// Sends a request, with failover and retries. An empty response is returned as null. `secrets` are hidden in
    /// errors.
    pub(super) fn call(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
        secrets: &Secrets,
    ) -> Result<Value, Error> {
        let body = body.map(Value::to_string);
        let started = Instant::now();
        let mut failures = FailedAttempts::default();
        let mut backoff = MIN_BACKOFF;
        let mut failed_rounds = 0;

        loop {
            // A round tries each worker once, beginning with the one that responded last.
            let first = self.current.load(Ordering::Relaxed);
            for attempt in 0..self.endpoints.len() {
                let index = (first + attempt) % self.endpoints.len();
                let (_, send) = &self.endpoints[index];

                let time_left = self.timeout(method).saturating_sub(started.elapsed());
                let response = send(method, path, body.as_deref(), time_left.max(MIN_ATTEMPT_TIMEOUT));
                if let Some((status, text)) = self.accept_or_note_failure(response, &mut failures) {
                    self.current.store(index, Ordering::Relaxed);
                    self.has_responded.store(true, Ordering::Relaxed);
                    return self.parse_response(status, &text, secrets);
                }
            }

            failures.causes.dedup();
            let what = self.describe_round(&failures, secrets);
            let is_out_of_time = started.elapsed() + backoff >= self.timeout(method);
            if !failures.is_retriable || is_out_of_time {
                let is_change = method != "GET" && !path.ends_with("/validate");
                if is_change && failures.may_have_executed {
                    let text = format!("{what}; the change may still take effect");
                    return Err(Error::new(ErrorKind::Unconfirmed, text));
                }
                return Err(Error::new(ErrorKind::Unreachable, what));
            }

            failed_rounds += 1;
            if failed_rounds == ROUNDS_BEFORE_NOTICE {
                let timeout = humantime::format_duration(self.timeout(method));
                (self.notify)(&format!("{what}; trying again for up to {timeout}"));
            }
            std::thread::sleep(backoff);
            backoff = (backoff * 2).min(MAX_BACKOFF);
            failures.start_next_round();
        }
    }

    /// The timeout of a request. It grows during the retries if a worker responds for the first time.
    fn timeout(&self, method: &str) -> Duration {
        match self.explicit_timeout {
            Some(timeout) => timeout,
            None if method == "GET" && !self.has_responded.load(Ordering::Relaxed) => {
                FIRST_TIMEOUT.min(self.default_timeout)
            }
            None => self.default_timeout,
        }
    }

    /// Describes why no worker has served a request in the current round.
    fn describe_round(&self, failures: &FailedAttempts, secrets: &Secrets) -> String {
        let cause = secrets.hide_in(&failures.causes.join("; "));
        let urls = self.urls();

        if failures.is_busy {
            format!("Kafka Connect at {urls} is not ready: {cause}")
        } else {
            format!("no Connect worker responds at {urls}: {cause}")
        }
    }

    /// Returns the status and body of a response that ends the request. Otherwise adds the attempt to `failures`.
    fn accept_or_note_failure(
        &self,
        response: Result<(u16, String), NoAnswer>,
        failures: &mut FailedAttempts,
    ) -> Option<(u16, String)> {
        let (status, text) = match response {
            Ok(response) => response,
            Err(no_response) => {
                self.note_no_response(no_response, failures);
                return None;
            }
        };

        let message = error_message(&text);
        match self.classify(status, message.as_deref()) {
            ResponseKind::Final => return Some((status, text)),
            ResponseKind::NotExecuted => {}
            ResponseKind::MaybeExecuted => failures.may_have_executed = true,
        }

        // Only a worker's own error shows that the URL is right. A bare status may come from a proxy.
        self.has_responded.fetch_or(message.is_some(), Ordering::Relaxed);
        failures.is_busy = true;
        failures.is_retriable = true;
        failures
            .causes
            .push(message.unwrap_or_else(|| format!("HTTP {status}")));
        None
    }

    /// Adds an attempt that has got no HTTP response to `failures`.
    fn note_no_response(&self, no_response: NoAnswer, failures: &mut FailedAttempts) {
        // A worker that is down is waited for only on request, or if the cluster has responded before.
        let is_awaited = self.explicit_timeout.is_some() || self.has_responded.load(Ordering::Relaxed);
        // `Away` means that the request was not sent, `Lost` that it may have arrived, and `Final` that another
        // attempt would fail in the same way.
        failures.is_retriable |= is_awaited && !matches!(no_response, NoAnswer::Final(_));
        failures.may_have_executed |= matches!(no_response, NoAnswer::Lost(_));

        let (NoAnswer::Final(cause) | NoAnswer::Away(cause) | NoAnswer::Lost(cause)) = no_response;
        failures.causes.push(cause);
    }

    /// Decides whether a response ends the request. `message` is that of the worker's error, if the body is one.
    fn classify(&self, status: u16, message: Option<&str>) -> ResponseKind {
        const AMBIGUOUS_ERRORS: [&str; 3] = [
            "Request timed out",
            "IO Error trying to forward",
            "Error trying to forward",
        ];
        let starts_with = |prefix: &str| message.is_some_and(|message| message.starts_with(prefix));

        match status {
            409 if message.is_some_and(|message| message.ends_with("already exists")) => ResponseKind::Final,
            409 | 429 | 503 => ResponseKind::NotExecuted,
            500 if starts_with("Request cannot be completed because a rebalance") => ResponseKind::NotExecuted,
            500 if AMBIGUOUS_ERRORS.into_iter().any(starts_with) => ResponseKind::MaybeExecuted,
            502 | 504 => ResponseKind::MaybeExecuted,
            // A starting worker accepts connections before it has registered its routes.
            404 if message.is_none() && self.explicit_timeout.is_some() => ResponseKind::NotExecuted,
            _ => ResponseKind::Final,
        }
    }

    /// Turns a final response into its JSON, or into an error with advice.
    fn parse_response(&self, status: u16, text: &str, secrets: &Secrets) -> Result<Value, Error> {
        let denied = |advice: &str| {
            let text = format!(
                "Kafka Connect at {} denied access (HTTP {status}); {advice}",
                self.urls()
            );
            Err(Error::new(ErrorKind::Unreachable, text))
        };
        match (status, error_message(text)) {
            (200..=299, _) if text.trim().is_empty() => Ok(Value::Null),
            (200..=299, _) => {
                serde_json::from_str(text).map_err(|_| self.not_a_worker_error("it does not respond with JSON"))
            }
            (401, _) => denied("set or correct connect.basic.auth.user.info=USER:PASSWORD"),
            (403, _) => denied("check the permissions of this user"),
            // A worker's 404 names the missing connector. The generic text means that the path itself is unknown.
            (404, Some(message)) if message != "HTTP 404 Not Found" => {
                Err(Error::new(ErrorKind::NotFound, secrets.hide_in(&message)))
            }
            (404 | 405, Some(_)) => Err(Error::refused(format!(
                "{} does not know this request; check the URL, and whether its release of Connect is too old",
                self.urls()
            ))),
            (_, Some(message)) => Err(Error::refused(secrets.hide_in(&message))),
            (400, None) if text.contains("Ambiguous URI") || text.contains("Suspicious Path") => Err(Error::refused(
                "the workers' web server refuses names with /, \\, % or a control character",
            )),
            (404, None) => Err(self.not_a_worker_error("HTTP 404; if it is still starting, use --wait")),
            (_, None) => Err(self.not_a_worker_error(&format!("HTTP {status}"))),
        }
    }
}

/// The message of a worker's error, in one line. `None` if the body is not such an error, as when it comes from a
/// proxy.
fn error_message(body: &str) -> Option<String> {
    let error: Value = serde_json::from_str(body).ok()?;
    let is_workers_error = error.get("error_code").is_some();
    if !is_workers_error {
        return None;
    }

    let mut message = error["message"]
        .as_str()
        .unwrap_or("the worker gives no reason; see its log");

    // The text from these phrases on is long, and of no use to kt's users.
    for phrase in ["\nYou can also find the above list", ", available connectors are"] {
        if let Some((before, _)) = message.split_once(phrase) {
            message = before;
        }
    }
    Some(message.trim().replace('\n', " "))
}
