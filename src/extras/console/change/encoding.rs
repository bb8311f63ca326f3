//! Keys and values of the produce form. A topic with a schema gets plain text only if that is asked for.

use kt_common::command::Command;
use kt_records::decode::Primitive;
use kt_records::{LeaderTimeouts, OwnedRecord, Partitions, Received, Selection, last};
use maud::{Html, html};

use super::schema_text;
use crate::cluster::QUESTION_LIMIT;
use crate::page::Failure;
use crate::parts::{self, Tone, form};
use crate::visit::Visit;

const KEY_FORMATS: [(&str, &str); 6] = [
    ("", "Schema or text"),
    ("short", "Short"),
    ("int", "Integer"),
    ("long", "Long"),
    ("hex", "Hex"),
    ("base64", "Base64"),
];

/// A key or value of the form, ready to be sent.
#[derive(Debug, Default)]
pub struct Encoded {
    pub bytes: Option<Vec<u8>>,
    primitive: Option<Primitive>,
    pub schema: Option<UsedSchema>,
}

#[derive(Debug)]
pub struct UsedSchema {
    pub subject: String,
    pub id: u32,
    /// As `--value-format` names it.
    pub format: &'static str,
    pub message: Option<String>,
    pub warnings: Vec<String>,
}

impl Encoded {
    /// Adds the options with which `kt produce` encodes in the same way.
    pub fn add_options(&self, command: Command, topic: &str, part: &str) -> Command {
        let option = format!("{part}-format");
        let Some(schema) = &self.schema else {
            return command.options(&option, self.primitive.map(Primitive::name));
        };

        let id_option = if part == "key" { "key-schema-id" } else { "schema-id" };
        let is_of_topic = schema.subject == format!("{topic}-{part}");
        command
            .option(&option, schema.format)
            .options(id_option, (!is_of_topic).then(|| schema.id.to_string()))
            .options("message", schema.message.as_deref().filter(|_| part == "value"))
    }

    pub fn notices(&self, visit: &Visit, part: &str) -> Html {
        let Some(schema) = &self.schema else {
            let text = format!("The {part} is sent as text. Consumers that expect a schema fail on it.");
            return html! { @if is_plain(visit, part) { (parts::notice(Tone::Warn, text)) } };
        };

        let message = schema.message.as_ref().map(|name| format!(" as the message {name}"));
        let text = format!(
            "The {part} fits the latest schema of {}, and is encoded with it{}.",
            schema.subject,
            message.unwrap_or_default()
        );
        html! {
            (parts::notice(Tone::Good, text))
            @for warning in &schema.warnings { (parts::notice(Tone::Warn, format!("Note that {warning}."))) }
        }
    }
}

/// `part` is `key` or `value`.
fn is_plain(visit: &Visit, part: &str) -> bool {
    visit.params.get(&format!("{part}_plain")).is_some()
}

fn subject(visit: &Visit, topic: &str, part: &str) -> String {
    let chosen = visit.params.get(&format!("{part}_subject"));

    chosen.map_or_else(|| format!("{topic}-{part}"), str::to_owned)
}

/// What the form has below the field.
pub fn choice(visit: &Visit, topic: &str, part: &str) -> Html {
    let subject = subject(visit, topic, part);
    let plain = form::check(
        visit,
        &format!("{part}_plain"),
        &format!("Send the {part} as text, without a schema"),
    );

    let about_schema = match schema_text::example(visit, &subject, part) {
        Ok(Some(example)) => html! {
            div.about {
                span.hint { "JSON for the latest schema of " a href=(visit.url("subject", &[("subject", &subject)])) { (subject) } }
                @if !example.is_empty() { button type="button" data-fill=(part) data-text=(example) { "Fill in an example" span.unseen { " of a " (part) } } }
            }
            (plain)
        },
        // A form that has come back may have been refused for the topic's other records.
        Ok(None) => html! { @if part == "value" && visit.params.exact(part).is_some() { (plain) } },
        Err(_) => plain,
    };

    html! {
        (about_schema)
        @if part == "key" {
            (form::select(visit, "key_format", "Format of the key", &KEY_FORMATS))
        } @else if visit.registry_url().is_some() {
            (form::text(visit, "value_subject", "Subject", &format!("Empty for {topic}-value.")))
            (form::text(visit, "value_message", "Protobuf message", "Empty for that of the newest record, or the first of the schema."))
        }
    }
}

pub async fn encode(visit: &Visit, topic: &str, part: &str, text: Option<&str>) -> Result<Encoded, Failure> {
    let Some(text) = text else {
        return Ok(Encoded::default());
    };
    let plain = || Encoded {
        bytes: Some(text.into()),
        ..Encoded::default()
    };

    if let Some(name) = visit.params.get(&format!("{part}_format")) {
        return as_primitive(name, part, text);
    }
    if is_plain(visit, part) {
        return Ok(plain());
    }

    let newest = match part {
        "value" => newest_records(visit, topic).await.unwrap_or_default(),
        _ => Vec::new(),
    };
    let subject = subject(visit, topic, part);
    let message = visit.params.get(&format!("{part}_message"));
    if let Some((bytes, schema)) = schema_text::encode(visit, &subject, message, &newest, text)? {
        return Ok(Encoded {
            bytes: Some(bytes),
            primitive: None,
            schema: Some(schema),
        });
    }

    let is_given = |name: &str| visit.params.get(&format!("{part}_{name}")).is_some();
    if is_given("schema") || is_given("subject") {
        return Err(Failure::invalid(format!(
            "No configured schema registry has {subject}."
        )));
    }
    if newest
        .iter()
        .any(|record| record.with(|record| names_schema(&record.received)))
    {
        return Err(Failure::invalid(format!(
            "The newest values of {topic} name a schema, but the console knows no subject {subject}. To send \
             text anyway, tick the box."
        )));
    }
    Ok(plain())
}

fn as_primitive(name: &str, part: &str, text: &str) -> Result<Encoded, Failure> {
    let primitive = Primitive::named(name).ok_or_else(|| Failure::invalid(format!("There is no format '{name}'.")))?;
    let bytes = primitive.encode(text);

    Ok(Encoded {
        bytes: Some(bytes.map_err(|e| Failure::invalid(format!("The {part} cannot be sent: {e}.")))?),
        primitive: Some(primitive),
        schema: None,
    })
}

fn names_schema(record: &Received<'_>) -> bool {
    record.value.and_then(kt_pipeline::schema_id).is_some()
        || record.headers.iter().any(|(name, _)| *name == "__value_schema_id")
}

/// The oldest first. `None` if the topic cannot be read.
async fn newest_records(visit: &Visit, topic: &str) -> Option<Vec<OwnedRecord>> {
    let patience = LeaderTimeouts {
        silent: QUESTION_LIMIT,
        ..LeaderTimeouts::default()
    };
    let admin = visit.cluster.admin().await.ok()?;
    let partitions = Partitions::with(&admin, &visit.cluster.consumer_props(), topic, patience).await;

    let selection = Selection::default();
    let search = last::find(partitions.ok()?, 3, &selection);
    Some(tokio::time::timeout(QUESTION_LIMIT, search).await.ok()?.ok()?.records)
}
