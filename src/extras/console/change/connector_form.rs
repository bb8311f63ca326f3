//! The form for a connector's config: a field for each setting, and a box for JSON or properties. A form that comes
//! back with an error has lost the secrets that were entered.

use std::collections::BTreeMap;

use kt_apply::connect::secrets::{Secrets, is_secret_key};
use kt_apply::connect::{Config, Workers};
use maud::{Html, html};

use super::{Form, connector_json};
use crate::page::Failure;
use crate::parts::configs::{self, FIELD_PREFIX, Field};
use crate::parts::{self, Tone, form};
use crate::views::connectors::workers;
use crate::visit::Visit;

/// Hidden fields remember what the form showed, so that only what the user has edited is changed.
const SHOWN_PREFIX: &str = "shown.";
const CLASS: &str = "connector.class";

/// The settings that most connectors need. Older workers do not list them with a plugin's own.
const WORKER_SETTINGS: [(&str, &str); 5] = [
    (CLASS, "The plugin that runs the connector."),
    ("tasks.max", "The largest number of tasks that run in parallel."),
    ("topics", "For a sink: the topics to consume, separated by commas."),
    (
        "key.converter",
        "The class that serializes keys. By default, the worker's.",
    ),
    (
        "value.converter",
        "The class that serializes values. By default, the worker's.",
    ),
];

fn submitted(visit: &Visit, prefix: &str) -> Config {
    let setting = |(name, value): (&str, &str)| (name.to_owned(), value.replace("\r\n", "\n"));
    visit.params.with_prefix(prefix).map(setting).collect()
}

/// The fields that the user has changed.
pub fn edited(visit: &Visit) -> Config {
    let shown = submitted(visit, SHOWN_PREFIX);
    let mut fields = submitted(visit, FIELD_PREFIX);

    fields.retain(|name, value| value != shown.get(name).map_or("", String::as_str));
    fields
}

fn property(line: &str) -> Option<(String, String)> {
    let (key, value) = line.split_once('=')?;
    Some((key.trim().to_owned(), value.trim().to_owned()))
}

fn redact(text: &str, secrets: &Secrets) -> String {
    if connector_json::is_json(text) {
        return connector_json::redact(text, secrets);
    }

    let is_public = |line: &&str| match property(line) {
        Some((key, value)) => secrets.shown(&key, &value) == value && !is_secret_key(&key),
        None => line.trim().is_empty(),
    };
    text.split_inclusive('\n').filter(is_public).collect()
}

/// Finds the secrets in the fields and in the text box. Without the workers, only names and shapes reveal them.
fn secrets(workers: &Workers, fields: &Config, text: &str) -> Secrets {
    let pasted = match connector_json::is_json(text) {
        true => connector_json::recognizable(text),
        false => text.lines().filter_map(property).collect(),
    };
    workers.secrets([fields, &pasted]).unwrap_or_default()
}

fn fields(workers: &Workers, values: Config) -> Vec<Field> {
    let mut fields = BTreeMap::<String, Field>::new();

    // Workers before Kafka 3.2 do not describe their plugins.
    let settings = values.get(CLASS).and_then(|class| workers.settings(class.trim()).ok());
    for setting in settings.into_iter().flatten().filter(|setting| setting.name != "name") {
        let field = Field {
            default: setting.default_value,
            description: setting.documentation.unwrap_or_default(),
            choices: if setting.kind.as_deref() == Some("BOOLEAN") {
                &["true", "false"]
            } else {
                &[]
            },
            is_required: setting.required,
            is_common: setting.required || setting.importance.as_deref() == Some("HIGH"),
            ..Field::default()
        };
        fields.insert(setting.name, field);
    }

    for (name, description) in WORKER_SETTINGS {
        let field = fields.entry(name.to_owned()).or_default();
        field.description = description.to_owned();
        field.is_common = true;
    }

    for (name, value) in values {
        fields.entry(name).or_default().value = value;
    }

    let mut fields: Vec<_> = fields
        .into_iter()
        .map(|(name, field)| Field { name, ..field })
        .collect();
    fields.sort_by_key(|field| field.name != CLASS);
    fields
}

fn plugin_links(visit: &Visit, workers: &Workers) -> Html {
    let field = format!("{FIELD_PREFIX}{CLASS}");

    html! {
        div.field {
            span { "Choose a plugin to see its configs, or paste the settings below" }
            div.chips {
                @for plugin in workers.plugins(true).unwrap_or_default() {
                    a.chip href=(visit.url("connectors/create", &[(&field, &plugin.class)])) title=(plugin.class) {
                        (plugin.class.rsplit('.').next().unwrap_or_default())
                    }
                }
            }
        }
    }
}

pub(super) fn form(visit: &Visit, exists: bool) -> Result<Form, Failure> {
    let workers = workers(visit)?;
    let name = exists.then(|| visit.params.required("connector")).transpose()?;
    let text = visit.params.exact("settings").unwrap_or_default();

    let mut shown = submitted(visit, SHOWN_PREFIX);
    if let Some(name) = name
        && shown.is_empty()
    {
        let current = workers
            .existing(name)
            .and_then(|it| Ok(workers.secrets([&it.config])?.shown_config(&it.config)));
        // A failure must not take away what the user has typed.
        shown = if text.is_empty() {
            current?
        } else {
            current.unwrap_or_default()
        };
    }

    let mut values = shown.clone();
    values.extend(edited(visit));

    let secrets = secrets(&workers, &values, text);
    let public_values = secrets.shown_config(&values);
    let public_text = redact(text, &secrets);
    let is_redacted = public_values != values || public_text != text;

    let (fields_hint, text_hint) = match exists {
        true => (
            "Clear a field to remove its setting. A secret that you leave as [hidden] keeps its value.",
            " Omitted settings stay. To remove one, use null in JSON, or NAME= in a line.",
        ),
        false => ("An empty field uses the default.", ""),
    };
    let text_hint = format!("JSON as Connect's REST API takes it, or one NAME=VALUE in each line.{text_hint}");

    let fields = html! {
        @if is_redacted { (parts::notice(Tone::Warn, "Enter the secrets again, and any malformed line.")) }
        @if exists { (form::hidden(visit, &["connector"])) } @else {
            (plugin_links(visit, &workers))
            (form::text(visit, "connector", "Name", "Can be empty if the settings have a name."))
        }
        @for (key, value) in &shown { input type="hidden" name={ (SHOWN_PREFIX) (key) } value=(value); }
        @if !values.is_empty() { div data-secrets { (configs::fieldset(fields_hint, &fields(&workers, public_values), None)) } }
        (form::area("settings", "Settings", &text_hint, Some(&public_text)))
    };

    Ok(match name {
        Some(name) => Form {
            title: format!("Change connector {name}"),
            fields,
            back: super::connectors::url(visit, name),
        },
        None => Form {
            title: "Create a connector".to_owned(),
            fields,
            back: visit.url("connectors", &[]),
        },
    })
}
