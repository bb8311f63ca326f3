//! Text that can quote a record is record data: stack traces, error messages and search terms. No mask can find a field
//! in such text, so all of it is hidden from users who cannot read the record unmasked.

use std::sync::LazyLock;

use kt_apply::connect::Workers;
use kt_apply::connect::status::Connector;
use kt_records::decode::LOOK_ALIKES;
use kt_records::path::Part;
use kt_records::{Decoder, DecodingWarning, Received};

use super::mask::{self, Field};
use super::rights::{Right, Rights};
use crate::parts::json::Node;

pub const HIDDEN_CAUSE: &str =
    "the cause is hidden, because it can quote records that are masked or forbidden for your roles";

/// The fields of an audit event that hold search terms or error messages.
pub static AUDIT_FIELDS: LazyLock<[Field; 5]> = LazyLock::new(|| {
    ["filter", "where", "key", "sql", "errors"].map(|name| Field::In(Part::Value, vec![name.to_owned()]))
});

/// Whether a header or field is likely to hold an error message or a stack trace, as those of dead-letter records do.
pub fn is_error_name(name: &str) -> bool {
    const ERROR_WORDS: [&str; 6] = ["error", "exception", "stack", "failure", "cause", "reason"];
    const METADATA_SUFFIXES: [&str; 10] = [
        "topic",
        "partition",
        "offset",
        "timestamp",
        "fqcn",
        "name",
        ".id",
        "stage",
        "count",
        "code",
    ];

    let name = name.to_ascii_lowercase();
    ERROR_WORDS.iter().any(|word| name.contains(word)) && !METADATA_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
}

/// Replaces a schema decoder's warning, and keeps only whether it is a failure.
pub fn redact_warning(warning: &DecodingWarning) -> DecodingWarning {
    if warning.is_failure {
        DecodingWarning::failure(format!(
            "some records cannot be decoded, or the schema registry is unavailable; {HIDDEN_CAUSE}"
        ))
    } else {
        DecodingWarning::look_alike(format!(
            "{LOOK_ALIKES} bytes but do not fit that schema; {HIDDEN_CAUSE}"
        ))
    }
}

/// The topics whose records a connector handles. Returns `None` if its config does not list them.
fn connector_topics(workers: &Workers, name: &str) -> Option<Vec<String>> {
    let config = workers.existing(name).ok()?.config;
    let setting = |key: &str| config.get(key).filter(|value| !value.trim().is_empty());

    let listed = match setting("topics") {
        Some(topics) => topics,
        // A source's transforms can route records to any topic.
        None if setting("topics.regex").or(setting("transforms")).is_some() => return None,
        None => setting("topic").or(setting("kafka.topic"))?,
    };

    let mut topics = workers.topics(name).unwrap_or_default();
    topics.extend(listed.split(',').map(|topic| topic.trim().to_owned()));
    Some(topics)
}

/// May send blocking requests to the workers.
pub fn may_see_traces(rights: &Rights, workers: &Workers, connector: &str) -> bool {
    let is_readable = |topic: &String| rights.allow(Right::Read, topic) && rights.masks(topic).is_empty();

    rights.read_everything()
        || rights.allow_somewhere(Right::Read)
            && connector_topics(workers, connector).is_some_and(|topics| topics.iter().all(is_readable))
}

pub fn redact_connector(rights: &Rights, workers: &Workers, connector: &mut Connector) {
    let status = &mut connector.status;
    let has_trace = status.instances().any(|instance| instance.trace.is_some());
    if !has_trace || may_see_traces(rights, workers, &connector.name) {
        return;
    }

    let instances = status.tasks.iter_mut().chain([&mut status.connector]);
    for trace in instances.filter_map(|instance| instance.trace.as_mut()) {
        HIDDEN_CAUSE.clone_into(trace);
    }
}

/// Masks the stack traces in Connect's status topic. That topic can have any name, so its records are recognized by key.
#[derive(Debug)]
pub struct HideTraces(pub Rights);

impl HideTraces {
    /// Returns the masked value, or `None` if there is nothing to hide.
    pub fn value(&self, record: &Received<'_>) -> Option<String> {
        let key = record.key?;
        let is_status = key.starts_with(b"status-task-") || key.starts_with(b"status-connector-");
        if !is_status || self.0.read_everything() {
            return None;
        }

        let mut status = Node::of_container(record.value?)?;
        mask::hide(&mut status, &["trace".to_owned()]).then(|| status.to_string())
    }
}

impl Decoder for HideTraces {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        match self.value(record) {
            Some(value) => then(&Received {
                value: Some(value.as_bytes()),
                ..record.clone()
            }),
            None => then(record),
        }
        Ok(())
    }
}
