//! Requests to the workers of one Connect cluster. Tries the other URLs, and repeats what a rebalance has held up.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use kt_client::props::Properties;
use kt_client::rest::{self, NoAnswer, Server};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::secrets::Secrets;
use super::{Error, ErrorKind};

/// What the names of the settings begin with.
pub const PREFIX: &str = "connect.";
/// The setting with the workers' URLs, comma-separated.
pub const URL: &str = "connect.url";

/// How long a request is waited for and repeated.
const LIMIT: Duration = Duration::from_secs(90);
/// The same for a question to a URL that has never answered, which is more likely wrong than busy.
const FIRST_LIMIT: Duration = Duration::from_secs(10);
/// The least time for one attempt.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(1);
const PAUSES: [Duration; 2] = [Duration::from_millis(50), Duration::from_secs(1)];

/// Sends a method, a path and a body to one worker, within a time.
pub(super) type Transport =
    Box<dyn Fn(&str, &str, Option<&str>, Duration) -> Result<(u16, String), NoAnswer> + Send + Sync>;

pub struct Workers {
    all: Vec<(String, Transport)>,
    patience: Option<Duration>,
    /// Without `patience`.
    limit: Duration,
    tell: Box<dyn Fn(&str) + Send + Sync>,
    /// The worker that answered last.
    current: AtomicUsize,
    has_answered: AtomicBool,
    /// For each plugin, the keys that it declares as passwords.
    pub(super) passwords: Mutex<HashMap<String, Vec<String>>>,
}

impl std::fmt::Debug for Workers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Workers")
            .field("urls", &self.urls())
            .finish_non_exhaustive()
    }
}

/// A request that no worker has served so far.
#[derive(Default)]
struct Obstacles {
    /// Of the last round.
    causes: Vec<String>,
    may_pass: bool,
    is_busy: bool,
    may_have_arrived: bool,
}

impl Workers {
    /// Reads `connect.url`, `connect.basic.auth.user.info`, `connect.bearer.auth.token` and `connect.ssl.*`.
    ///
    /// # Errors
    /// There is no URL, or a setting is invalid.
    pub fn from_properties(props: &Properties) -> Result<Self, Error> {
        let mut all: Vec<(String, Transport)> = Vec::new();
        for url in rest::urls(props.get(URL).unwrap_or_default()) {
            let server = Server::new(url, props, PREFIX)
                .map_err(|why| Error::new(ErrorKind::Unreachable, format!("cannot use Kafka Connect: {why}")))?;
            let url = server.url().to_owned();
            all.push((
                url,
                Box::new(move |method, path, body, limit| server.send(method, path, body, limit)),
            ));
        }
        match all.is_empty() {
            true => Err(Error::new(ErrorKind::Unreachable, "the URL of Kafka Connect is empty")),
            false => Ok(Self::over(all)),
        }
    }

    pub(super) fn over(all: Vec<(String, Transport)>) -> Self {
        Self {
            all,
            patience: None,
            limit: LIMIT,
            tell: Box::new(|_| {}),
            current: AtomicUsize::new(0),
            has_answered: AtomicBool::new(false),
            passwords: Mutex::default(),
        }
    }

    /// Waits this long for each request, also for workers that have not started yet.
    #[must_use]
    pub fn waiting(self, patience: Option<Duration>) -> Self {
        Self { patience, ..self }
    }

    /// Gives up sooner, unless [`Workers::waiting`] says how long to wait.
    #[must_use]
    pub fn limited_to(self, limit: Duration) -> Self {
        Self { limit, ..self }
    }

    /// `tell` gets a line for each request that has to be repeated.
    #[must_use]
    pub fn telling(self, tell: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self {
            tell: Box::new(tell),
            ..self
        }
    }

    /// Comma-separated, and without logins.
    pub fn urls(&self) -> String {
        Vec::from_iter(self.all.iter().map(|(url, _)| url.as_str())).join(",")
    }

    /// The id of the Kafka cluster that the workers run on, if they tell it.
    ///
    /// # Errors
    /// They do not answer.
    pub fn cluster_id(&self) -> Result<Option<String>, Error> {
        match self.get::<Value>("/") {
            Ok(about) => Ok(about["kafka_cluster_id"].as_str().map(str::to_owned)),
            Err(e) if e.is_general() => Err(e),
            Err(_) => Ok(None),
        }
    }

    pub(super) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Error> {
        self.typed(self.call("GET", path, None, &Secrets::default())?)
    }

    pub(super) fn typed<T: DeserializeOwned>(&self, answer: Value) -> Result<T, Error> {
        // The error would quote a value.
        serde_json::from_value(answer).map_err(|_| self.is_no_worker("its JSON has other fields"))
    }

    fn is_no_worker(&self, why: &str) -> Error {
        let url = &self.all[self.current.load(Ordering::Relaxed)].0;
        Error::new(
            ErrorKind::Unreachable,
            format!("{url} does not seem to be a Connect worker: {why}"),
        )
    }

    /// An empty response counts as null. `secrets` are kept out of errors.
    pub(super) fn call(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
        secrets: &Secrets,
    ) -> Result<Value, Error> {
        let (body, started) = (body.map(Value::to_string), Instant::now());
        let (mut obstacles, mut pause) = (Obstacles::default(), PAUSES[0]);
        let limit = || {
            let is_first = method == "GET" && !self.has_answered.load(Ordering::Relaxed);
            self.patience.unwrap_or(if is_first {
                FIRST_LIMIT.min(self.limit)
            } else {
                self.limit
            })
        };
        loop {
            let first = self.current.load(Ordering::Relaxed);
            for n in (0..self.all.len()).map(|n| (first + n) % self.all.len()) {
                let left = limit().saturating_sub(started.elapsed()).max(ATTEMPT_LIMIT);
                let answer = (self.all[n].1)(method, path, body.as_deref(), left);
                if let Some((status, text)) = self.served(answer, &mut obstacles) {
                    self.current.store(n, Ordering::Relaxed);
                    self.has_answered.store(true, Ordering::Relaxed);
                    return self.read(status, &text, secrets);
                }
            }
            obstacles.causes.dedup();
            let cause = secrets.hide_in(&std::mem::take(&mut obstacles.causes).join("; "));
            let (urls, is_busy) = (self.urls(), std::mem::take(&mut obstacles.is_busy));
            let what = match is_busy {
                true => format!("Kafka Connect at {urls} is not ready: {cause}"),
                false => format!("no Connect worker responds at {urls}: {cause}"),
            };
            if !std::mem::take(&mut obstacles.may_pass) || started.elapsed() + pause >= limit() {
                return Err(
                    match obstacles.may_have_arrived && method != "GET" && !path.ends_with("/validate") {
                        true => Error::new(
                            ErrorKind::Unconfirmed,
                            format!("{what}; the change may still take effect"),
                        ),
                        false => Error::new(ErrorKind::Unreachable, what),
                    },
                );
            }
            // Most rebalances are over before anybody would wonder.
            if pause == PAUSES[0] * 8 {
                (self.tell)(&format!(
                    "{what}; trying again for up to {}",
                    humantime::format_duration(limit())
                ));
            }
            std::thread::sleep(pause);
            pause = (pause * 2).min(PAUSES[1]);
        }
    }

    /// Returns a response that is final, and notes anything else.
    fn served(&self, answer: Result<(u16, String), NoAnswer>, obstacles: &mut Obstacles) -> Option<(u16, String)> {
        let is_awaited = self.patience.is_some() || self.has_answered.load(Ordering::Relaxed);
        let (cause, may_pass, may_have_arrived) = match answer {
            Err(NoAnswer::Final(cause)) => (cause, false, false),
            Err(NoAnswer::Away(cause)) => (cause, is_awaited, false),
            Err(NoAnswer::Lost(cause)) => (cause, is_awaited, true),
            Ok((status, text)) => {
                let message = message(&text);
                let begins = |start: &str| message.as_ref().is_some_and(|message| message.starts_with(start));
                let is_open = match status {
                    409 if !message
                        .as_ref()
                        .is_some_and(|message| message.ends_with("already exists")) =>
                    {
                        false
                    }
                    500 if begins("Request cannot be completed because a rebalance") => false,
                    500 if [
                        "Request timed out",
                        "IO Error trying to forward",
                        "Error trying to forward",
                    ]
                    .into_iter()
                    .any(begins) =>
                    {
                        true
                    }
                    429 | 503 => false,
                    502 | 504 => true,
                    // A worker listens before it has its routes.
                    404 if message.is_none() && self.patience.is_some() => false,
                    _ => return Some((status, text)),
                };
                obstacles.is_busy = true;
                self.has_answered.fetch_or(message.is_some(), Ordering::Relaxed);
                (message.unwrap_or_else(|| format!("HTTP {status}")), true, is_open)
            }
        };
        obstacles.causes.push(cause);
        obstacles.may_pass |= may_pass;
        obstacles.may_have_arrived |= may_have_arrived;
        None
    }

    fn read(&self, status: u16, text: &str, secrets: &Secrets) -> Result<Value, Error> {
        let denied = |advice: &str| {
            let text = format!(
                "Kafka Connect at {} denied access (HTTP {status}); {advice}",
                self.urls()
            );
            Err(Error::new(ErrorKind::Unreachable, text))
        };
        match (status, message(text)) {
            (200..=299, _) if text.trim().is_empty() => Ok(Value::Null),
            (200..=299, _) => {
                serde_json::from_str(text).map_err(|_| self.is_no_worker("it does not respond with JSON"))
            }
            (401, _) => denied("set or correct connect.basic.auth.user.info=USER:PASSWORD"),
            (403, _) => denied("check the permissions of this user"),
            (404, Some(message)) if message != "HTTP 404 Not Found" => {
                Err(Error::new(ErrorKind::NotFound, secrets.hide_in(&message)))
            }
            (404 | 405, Some(_)) => Err(Error::refused(format!(
                "{} does not know this request; check the URL, and whether its release of Connect is too old",
                self.urls()
            ))),
            (_, Some(message)) => Err(Error::refused(secrets.hide_in(&message))),
            (400, None)
                if ["Ambiguous URI", "Suspicious Path"]
                    .iter()
                    .any(|words| text.contains(words)) =>
            {
                Err(Error::refused(
                    "the workers' web server refuses names with /, \\, % or a control character",
                ))
            }
            (404, None) => Err(self.is_no_worker("HTTP 404; if it is still starting, use --wait")),
            (_, None) => Err(self.is_no_worker(&format!("HTTP {status}"))),
        }
    }
}

/// The message of a worker's error, in one line.
fn message(text: &str) -> Option<String> {
    let error: Value = serde_json::from_str(text).ok()?;
    let message = error["message"]
        .as_str()
        .unwrap_or("the worker gives no reason; see its log");
    // What follows is long, and of no use to kt's users.
    let ends = ["\nYou can also find the above list", ", available connectors are"];
    let message = ends
        .iter()
        .fold(message, |message, end| message.split(end).next().unwrap_or(message));
    error.get("error_code").map(|_| message.trim().replace('\n', " "))
}
