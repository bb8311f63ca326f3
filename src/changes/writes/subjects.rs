//! Whether a topic may get keys or values without a schema.

use std::sync::Arc;
use std::time::Duration;

use kt_common::command::Command;
use kt_common::harm::{Harm, HarmId};
use kt_records::decode::plausible_schema_id;
use kt_records::path::Part;
use kt_records::{OwnedRecord, Record};
use kt_schemas::client::{Client, ClientError, Rule};
use kt_schemas::framing::SchemaId;
use tokio::sync::oneshot;

use super::WriteGate;
use super::topic::TargetTopic;

/// How long a write waits for a registry that the command line names, and for one that it only knows of.
const NAMED_REGISTRY_WAIT: Duration = Duration::from_secs(10);
const KNOWN_REGISTRY_WAIT: Duration = Duration::from_secs(3);

/// The request for the subject of the keys, or of the values.
#[derive(Debug)]
pub(super) struct SubjectLookup {
    part: Part,
    registry: Arc<Client>,
    /// The registry's URL, if the command line names it.
    named_url: Option<String>,
    rules: oneshot::Receiver<Result<Vec<Rule>, ClientError>>,
}

impl WriteGate {
    /// Begins to look for the subjects of the parts for which the user has chosen no format, while the writer connects.
    /// `is_named` says that the command line names the registry.
    pub fn ask_registry(&mut self, registry: Client, parts: &[Part], is_named: bool) {
        let registry = Arc::new(registry);

        for &part in parts {
            let subject = format!("{}-{}", self.topic.topic, part.name());
            let named_url = is_named.then(|| registry.url().to_owned());
            let client = registry.clone();
            let (response, rules) = oneshot::channel();

            // The runtime would wait for one of its own threads at the exit, also for a registry that hangs.
            std::thread::spawn(move || drop(response.send(client.rules_of(&subject))));
            self.topic.subjects.push(SubjectLookup {
                part,
                registry: registry.clone(),
                named_url,
                rules,
            });
        }
    }
}

impl TargetTopic {
    /// The first subject that [`WriteGate::ask_registry`] has found.
    pub async fn find_subject(&mut self) -> Option<String> {
        let deadline = tokio::time::Instant::now() + KNOWN_REGISTRY_WAIT;

        for lookup in std::mem::take(&mut self.subjects) {
            if let Ok(Ok(Ok(_))) = tokio::time::timeout_at(deadline, lookup.rules).await {
                return Some(format!("{}-{}", self.topic, lookup.part.name()));
            }
        }
        None
    }

    /// Checks a key or a value that names no schema, although the user has not asked for text. Only the first call for
    /// each part finds anything.
    pub async fn check_text(&mut self, part: Part) -> Option<Harm> {
        let index = self.subjects.iter().position(|lookup| lookup.part == part)?;
        let lookup = self.subjects.swap_remove(index);
        let wait = match lookup.named_url {
            Some(_) => NAMED_REGISTRY_WAIT,
            None => KNOWN_REGISTRY_WAIT,
        };

        let topic = self.topic.clone();
        let name = part.name();
        let harm = |effect: String, safe_way: String| Some(Harm::new(HarmId::MISSING_SCHEMA, effect, safe_way));
        let choose_format =
            format!("add '--{name}-format auto' to encode them, or '--{name}-format string' to write text");

        let (response, records) = tokio::join!(tokio::time::timeout(wait, lookup.rules), self.last_records());
        let records = records.unwrap_or_default();
        let has_schema_ids = has_schema_ids(records, part);

        match response {
            Ok(Ok(Ok(rules))) => {
                if let Some(rule) = rules.iter().find(|rule| rule.encrypts()) {
                    return harm(
                        format!(
                            "the schema for the {name}s of topic {topic} has the encryption rule '{}', but they would \
                             be written as text, in the clear",
                            rule.name
                        ),
                        "write them with a serializer that applies the rule".to_owned(),
                    );
                }

                // Some topics have a subject only to document their JSON.
                if has_schema_ids == Some(false) {
                    return None;
                }
                harm(
                    format!(
                        "the registry has a schema for the {name}s of topic {topic}, but they would be written without \
                         it, so its consumers would fail on them"
                    ),
                    choose_format,
                )
            }
            Ok(Ok(Err(ClientError::Refused { code: 40400..40500, .. }))) => {
                // The subjects may be named after the records' types.
                let id = registered_id(lookup.registry, schema_ids(records, part), wait).await?;
                let option = match part {
                    Part::Key => "--key-schema-id",
                    Part::Value => "--schema-id",
                };
                let number = match id {
                    SchemaId::Id(number) => number.to_string(),
                    SchemaId::Guid(_) => "ID".to_owned(),
                };

                harm(
                    format!(
                        "the {name}s of topic {topic} carry schema ids, but these would be written as text, so its \
                         consumers would fail on them"
                    ),
                    format!("add '{option} {number}' to encode them, or '--{name}-format string' to write text"),
                )
            }
            response => {
                // The registry does not tell, so the topic's records have to.
                let is_denied = matches!(response, Ok(Ok(Err(ClientError::Credentials { status: 403, .. }))));

                match (has_schema_ids, lookup.named_url) {
                    (Some(true), _) => harm(
                        format!(
                            "the {name}s of topic {topic} carry schema ids, but these would be written as text, so its \
                             consumers would fail on them"
                        ),
                        choose_format,
                    ),
                    (None, Some(url)) if !is_denied => {
                        let command = Command::new("schema list").option("schema-registry", url);

                        harm(
                            format!("kt cannot tell whether the {name}s of topic {topic} need a schema or encryption"),
                            format!(
                                "add '--{name}-format string' to write text, or see what is wrong with the registry"
                            ),
                        )
                        .map(|harm| harm.with_command(command))
                    }
                    _ => None,
                }
            }
        }
    }
}

/// Whether one of the keys or values carries a schema id. `None` if there is none.
fn has_schema_ids(records: &[OwnedRecord], part: Part) -> Option<bool> {
    let verdicts = records
        .iter()
        .map(|record| record.with(|record| Some(schema_id(&record, part)?.is_some())));

    verdicts.flatten().max()
}

fn schema_ids(records: &[OwnedRecord], part: Part) -> Vec<SchemaId> {
    let mut ids = Vec::new();

    for record in records.iter().rev() {
        let id = record.with(|record| schema_id(&record, part)).flatten();
        let unseen = id.filter(|id| !ids.contains(id));
        ids.extend(unseen);
    }
    ids
}

/// Binary data can begin like a schema id, so only one that the registry has counts.
async fn registered_id(registry: Arc<Client>, ids: Vec<SchemaId>, wait: Duration) -> Option<SchemaId> {
    if ids.is_empty() {
        return None;
    }

    let (response, found) = oneshot::channel();
    std::thread::spawn(move || drop(response.send(ids.into_iter().find(|id| registry.text(id).is_ok()))));

    tokio::time::timeout(wait, found).await.ok()?.ok()?
}

/// `None` if the part is null, and `Some(None)` if it has no id.
fn schema_id(record: &Record<'_>, part: Part) -> Option<Option<SchemaId>> {
    let received = &record.received;
    let (data, header) = match part {
        Part::Key => (received.key?, kt_schemas::framing::KEY_HEADER),
        Part::Value => (received.value?, kt_schemas::framing::VALUE_HEADER),
    };

    let mut headers = received.headers.iter().filter(|(name, _)| *name == header);
    let in_header = headers.find_map(|(_, value)| Some(SchemaId::read((*value)?)?.0));

    Some(in_header.or(plausible_schema_id(data).map(SchemaId::Id)))
}
