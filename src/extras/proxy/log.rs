//! Requests and answers as JSON, without what may be secret: bytes, which include records and logins, and the values of configs.

use std::collections::BTreeSet;
use std::time::{Duration, Instant, SystemTime};

use bytes::Bytes;
use kt_formats::internal_topic::outline;
use kt_formats::wire::ErrorCode;
use kt_messages::ApiKey;
use serde_json::Value;
use tokio::sync::mpsc;

use crate::frames::{Call, Request};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    Request,
    Answer,
    /// The proxy's own answer.
    Refusal,
    /// An answer that the client has not got.
    Dropped,
}

#[derive(Debug)]
pub struct Entry {
    pub time: SystemTime,
    pub connection: u64,
    /// `None` on the port for bootstrapping.
    pub broker: Option<i32>,
    pub client_id: String,
    pub event: Event,
    pub api: ApiKey,
    pub version: i16,
    pub correlation_id: i32,
    pub latency: Option<Duration>,
    /// Those anywhere in the body.
    pub errors: BTreeSet<&'static str>,
    /// Null if it cannot be decoded.
    pub body: Value,
}

pub(crate) struct Log {
    pub entries: Option<mpsc::Sender<Entry>>,
    pub connection: u64,
    pub broker: Option<i32>,
}

impl Log {
    pub async fn request(&self, request: &Request) {
        self.add(Event::Request, &request.call, None, || request.outline().ok())
            .await;
    }

    pub async fn answer(&self, event: Event, call: &Call, frame: &Bytes, since: Instant) {
        let body = || {
            let body = call.body_of(frame).ok()?;
            let is_too_new = call.api == ApiKey::ApiVersions && !body.starts_with(&[0, 0]);
            outline(&call.api.schemas()[1], if is_too_new { 0 } else { call.version }, &body).ok()
        };
        self.add(event, call, Some(since.elapsed()), body).await;
    }

    async fn add(&self, event: Event, call: &Call, latency: Option<Duration>, body: impl FnOnce() -> Option<Value>) {
        let Some(entries) = &self.entries else { return };
        let mut entry = Entry {
            time: SystemTime::now(),
            connection: self.connection,
            broker: self.broker,
            client_id: call.client_id.clone(),
            event,
            api: call.api,
            version: call.version,
            correlation_id: call.id,
            latency,
            errors: BTreeSet::new(),
            body: body().unwrap_or_default(),
        };
        // Kafka's complaints about a config quote its value.
        let hidden: &[&str] = match call.api {
            ApiKey::AlterConfigs | ApiKey::IncrementalAlterConfigs => &["value", "errorMessage"],
            _ => &["value", "authBytes"],
        };
        clean(&mut entry.body, hidden, &mut entry.errors);
        // This fails only while the proxy ends.
        let _ = entries.send(entry).await;
    }
}

fn clean(value: &mut Value, hidden: &[&str], errors: &mut BTreeSet<&'static str>) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| clean(item, hidden, errors)),
        Value::Object(fields) => {
            for (name, value) in fields {
                match value.as_i64().and_then(|code| i16::try_from(code).ok()) {
                    Some(code) if code != 0 && name.ends_with("rrorCode") => {
                        errors.extend([ErrorCode::from(code).name()])
                    }
                    _ if value.is_string() && hidden.contains(&name.as_str()) => *value = "<hidden>".into(),
                    _ => clean(value, hidden, errors),
                }
            }
        }
        _ => {}
    }
}
