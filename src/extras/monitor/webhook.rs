//! Posts JSON to a URL, in order and with retries, on a thread of its own.

use std::sync::mpsc::{self, Receiver, SyncSender};
use std::time::Duration;

use kt_formats::Backoff;
use kt_formats::wire::http;
use serde_json::Value;

/// How many messages may wait.
const QUEUE: usize = 10_000;
/// Together with the pauses, about a quarter of an hour.
const ATTEMPTS: u32 = 20;
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone, Debug)]
pub struct Webhook(SyncSender<Value>);

impl Webhook {
    /// # Errors
    /// It is no HTTP URL. The message does not repeat it, because such URLs hold secrets.
    pub fn new(url: &str) -> Result<Self, String> {
        let uri: Option<ureq::http::Uri> = url.parse().ok();
        if !uri.is_some_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")) && uri.host().is_some()) {
            return Err("it must be a URL that begins with http:// or https://".to_owned());
        }
        let tls = http::tls_for(url, &|_| None).map_err(|e| e.to_string())?;
        let config = http::config_for(url)
            .timeout_global(Some(TIMEOUT))
            .http_status_as_error(false)
            .max_redirects(0);
        let (agent, url) = (http::agent(config.build(), tls), url.to_owned());
        let (sender, messages) = mpsc::sync_channel(QUEUE);
        let thread = std::thread::Builder::new().name("webhook".to_owned());
        thread
            .spawn(move || deliver(&agent, &url, &messages))
            .map_err(|e| e.to_string())?;
        Ok(Self(sender))
    }

    pub(crate) fn post(&self, message: Value) {
        if self.0.try_send(message).is_err() {
            tracing::warn!("an alert is dropped, because {QUEUE} are waiting for the webhook");
        }
    }
}

fn deliver(agent: &ureq::Agent, url: &str, messages: &Receiver<Value>) {
    let backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(60));
    for message in messages {
        for attempt in 1..=ATTEMPTS {
            let answer = agent
                .post(url)
                .content_type("application/json")
                .send(message.to_string());
            let (why, may_pass) = match answer.map(|answer| answer.status()) {
                Ok(status) if status.is_success() => break,
                Ok(status) => (
                    status.to_string(),
                    status.is_server_error() || [408, 429].contains(&status.as_u16()),
                ),
                Err(e) => (e.to_string().replace(url, "the URL"), true),
            };
            if !may_pass || attempt == ATTEMPTS {
                tracing::error!(
                    "the webhook did not accept an alert: {why}: {}",
                    message.get("text").unwrap_or(&message[0]["labels"])
                );
                break;
            } else if attempt == 1 {
                tracing::warn!("the webhook failed, and kt will retry: {why}");
            }
            std::thread::sleep(backoff.before(attempt));
        }
    }
}
