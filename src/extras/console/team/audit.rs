//! The audit log: a line of JSON for each event. What cannot be noted is not done.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::producer::{Options, Outgoing, Producer};
use serde::Serialize;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::Shared;
use crate::cluster::{Opened, QUESTION_LIMIT};
use crate::login::Caller;
use crate::page::Failure;

const VERSION: u32 = 1;

#[derive(Debug)]
pub enum Sink {
    File(PathBuf),
    /// With the place of its cluster among all.
    Topic {
        cluster: usize,
        topic: Arc<str>,
    },
}

#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Event {
    Start,
    Login,
    Logout,
    Refusal,
    Read,
    /// Before it is made.
    Change,
    Outcome,
}

#[derive(Debug, Default)]
pub struct Audit {
    sink: Option<Sink>,
    producer: Mutex<Option<Producer>>,
}

impl Audit {
    pub fn new(sink: Sink) -> Self {
        Self {
            sink: Some(sink),
            ..Self::default()
        }
    }

    pub fn topic(&self) -> Option<&Arc<str>> {
        match self.sink.as_ref()? {
            Sink::Topic { topic, .. } => Some(topic),
            Sink::File(_) => None,
        }
    }

    /// A write that is dropped or fails takes its producer along.
    #[expect(clippy::disallowed_methods, reason = "it writes the console's own topic")]
    async fn send(&self, cluster: &Opened, topic: &Arc<str>, line: &str) -> Result<(), ApiError> {
        let mut kept = self.producer.lock().await;
        let mut producer = match kept.take() {
            Some(producer) => producer,
            None => {
                Producer::start(
                    Admin::connect(&cluster.given.connect)
                        .await?
                        .with_timeout(QUESTION_LIMIT),
                    Options {
                        creates_topics: Some(QUESTION_LIMIT),
                        follows_recreated: true,
                        ..Options::default()
                    },
                )
                .await?
            }
        };
        let (mut outbox, to) = (producer.outbox(), producer.destination(topic, None).await?);
        outbox.add(&to, &Outgoing::new(Some(b"kt-console"), Some(line.as_bytes())))?;
        producer.write_all(outbox).await?;
        *kept = Some(producer);
        Ok(())
    }
}

/// It is opened each time, so it can be rotated.
fn append(path: &Path, line: &str) -> std::io::Result<()> {
    let mut options = std::fs::OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
        .append(true)
        .create(true)
        .open(path)?
        .write_all(format!("{line}\n").as_bytes())
}

impl Shared {
    pub fn is_audit_topic(&self, of: &Arc<Opened>, name: &str) -> bool {
        matches!(&self.audit.sink, Some(Sink::Topic { cluster, topic }) if **topic == *name && Arc::ptr_eq(&self.clusters[*cluster], of))
    }

    /// `details` is an object.
    pub async fn note(&self, event: Event, caller: Option<&Caller>, details: Value) -> Result<(), Failure> {
        let Some(sink) = &self.audit.sink else { return Ok(()) };
        let mut line = json!({
            "version": VERSION,
            "time": chrono::Utc::now().to_rfc3339_opts(chrono::SecondsFormat::Millis, true),
            "event": event,
            "user": caller.and_then(Caller::name),
            "address": caller.map(|caller| caller.address),
        });
        for (name, value) in details.as_object().into_iter().flatten() {
            line[name] = value.clone();
        }
        let written = match sink {
            Sink::File(path) => append(path, &line.to_string()).map_err(|e| e.to_string()),
            Sink::Topic { cluster, topic } => match tokio::time::timeout(
                QUESTION_LIMIT * 3,
                self.audit.send(&self.clusters[*cluster], topic, &line.to_string()),
            )
            .await
            {
                Ok(sent) => sent.map_err(|e| e.full_text()),
                Err(_) => Err("its cluster does not respond".to_owned()),
            },
        };
        written.map_err(|why| {
            tracing::warn!("the audit log lacks this line, because it cannot be written: {why}: {line}");
            Failure::away(
                "The audit log cannot be written",
                format!("Nothing is read or changed without a line in the audit log: {why}"),
            )
        })
    }

    /// For what has happened already. If it cannot be noted, the process's log has it.
    pub async fn note_anyway(&self, event: Event, caller: &Caller, details: Value) {
        let _ = self.note(event, Some(caller), details).await;
    }
}
