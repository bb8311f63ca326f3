//! Configs with their units: as a table, and as the fields of a form.

use std::time::Duration;

use kt_apply::connect::secrets::hide_embedded;
use kt_client::admin::{ConfigEntry, ConfigSource};
use kt_common::time::{parse_duration, short_duration};
use kt_common::words;
use maud::{Html, html};

/// A config's form field has this before the config's name.
pub const FIELD_PREFIX: &str = "config.";

#[derive(Clone, Copy, Debug)]
pub enum Unit {
    Milliseconds,
    Bytes,
}

impl Unit {
    pub fn of(config: &str) -> Option<Self> {
        match config.rsplit('.').next()? {
            "ms" => Some(Self::Milliseconds),
            "bytes" => Some(Self::Bytes),
            _ => None,
        }
    }
}

/// `7d` for a `retention.ms` of 604800000. Returns `None` if there is nothing to add to the value.
pub fn readable(name: &str, value: &str) -> Option<String> {
    match (Unit::of(name), value.parse::<i64>().ok()?) {
        (_, i64::MAX) => Some("unlimited".to_owned()),
        (_, -1) if name.contains("retention") => Some("unlimited".to_owned()),
        (Some(Unit::Milliseconds), ms @ 1..) => {
            let text = short_duration(ms);
            let is_exact = parse_duration(&text) == Ok(Duration::from_millis(ms.unsigned_abs()));
            Some(if is_exact { text } else { format!("about {text}") })
        }
        (Some(Unit::Bytes), bytes @ 1..) => Some(words::size(bytes)),
        _ => None,
    }
}

fn source(config: &ConfigEntry) -> &'static str {
    match config.source {
        ConfigSource::DynamicTopicConfig => "Topic",
        ConfigSource::DynamicBrokerConfig => "Broker, dynamic",
        ConfigSource::DynamicDefaultBrokerConfig => "Cluster, dynamic",
        ConfigSource::DefaultConfig => "Default",
        _ => "Broker",
    }
}

/// The configs that differ from the defaults come first.
pub fn table<'a>(name: &str, configs: impl IntoIterator<Item = &'a ConfigEntry>) -> Html {
    let mut configs: Vec<_> = configs.into_iter().collect();
    configs.sort_by_key(|config| (config.is_default(), &config.name));

    let rows = html! {
        @for config in configs {
            @let value = if config.is_sensitive { None } else { config.value.as_deref() };
            tr {
                th.wrap scope="row" { code { (config.name) } }
                td.wrap {
                    @match value {
                        None if config.is_sensitive => span.dim { "secret" },
                        None => span.dim { "not set" },
                        Some("") => span.dim { "empty" },
                        Some(value) if value.contains([':', '=']) => code { (hide_embedded(value)) },
                        Some(value) => code { (value) },
                    }
                }
                td { (value.and_then(|value| readable(&config.name, value)).unwrap_or_default()) }
                td.dim[config.is_default()] { (source(config)) }
            }
        }
    };
    html! { div.dense { (super::table(name, &["Name", "Value", "Meaning", "Source"], rows)) } }
}

#[derive(Debug, Default)]
pub struct Field {
    pub name: String,
    pub value: String,
    /// What applies while the field is empty.
    pub default: Option<String>,
    pub description: String,
    pub choices: &'static [&'static str],
    pub is_required: bool,
    /// Whether it is shown even while it is empty. Other fields are folded away.
    pub is_common: bool,
}

impl Field {
    fn render(&self) -> Html {
        let id = format!("{FIELD_PREFIX}{}", self.name);
        let hint_id = format!("{id}-hint");
        let list_id = (!self.choices.is_empty()).then(|| format!("{id}-choices"));

        let default = self.default.as_deref().filter(|default| !default.is_empty());
        let unit = Unit::of(&self.name).map(|unit| match unit {
            Unit::Milliseconds => "Milliseconds.",
            Unit::Bytes => "Bytes.",
        });

        html! {
            div.setting {
                div {
                    label for=(id) { code { (self.name) } }
                    @if self.is_required { " " span.tag { "required" } }
                    small id=(hint_id) { (without_tags(&self.description)) }
                }
                div {
                    @if self.value.contains(['\r', '\n']) {
                        textarea id=(id) name=(id) aria-describedby=(hint_id) spellcheck="false" { "\n" (self.value) }
                    } @else {
                        input id=(id) name=(id) value=(self.value) placeholder=[default] list=[&list_id]
                            aria-describedby=(hint_id) autocomplete="off" spellcheck="false";
                    }
                    @if let Some(list_id) = &list_id {
                        datalist id=(list_id) { @for choice in self.choices { option value=(choice) {} } }
                    }
                    small {
                        (unit.unwrap_or_default())
                        @if let Some(text) = readable(&self.name, &self.value) { " " (self.value) " is " (text) "." }
                        @if let Some(default) = default { " Default: " (readable(&self.name, default).as_deref().unwrap_or(default)) }
                    }
                }
            }
        }
    }
}

/// `last` follows the fields that are folded away.
pub fn fieldset(hint: &str, fields: &[Field], last: Option<Html>) -> Html {
    let (shown, folded): (Vec<_>, Vec<_>) = fields
        .iter()
        .partition(|field| field.is_common || !field.value.is_empty());

    html! {
        fieldset {
            legend { "Configs" }
            p.hint { (hint) }
            @for field in shown { (field.render()) }
            @if !folded.is_empty() || last.is_some() {
                details.fold {
                    summary { "More configs" }
                    @for field in folded { (field.render()) }
                    (last.unwrap_or_default())
                }
            }
        }
    }
}

/// Kafka's descriptions are HTML.
fn without_tags(description: &str) -> String {
    let mut pieces = description.split('<');
    let mut text = pieces.next().unwrap_or_default().to_owned();

    for piece in pieces {
        let (tag, rest) = piece.split_once('>').unwrap_or_default();
        match tag.trim_matches('/').split(' ').next() {
            Some("a" | "b" | "i" | "em" | "code" | "strong") => text.push_str(rest),
            Some("p" | "br" | "ul" | "ol" | "li") => text.extend([" ", rest]),
            _ => text.extend(["<", piece]),
        }
    }
    text
}

#[test]
fn descriptions_lose_only_their_markup() {
    assert_eq!(
        without_tags("<a href=\"#x\">See</a> <code>a</code>.<p>0 < <id>"),
        "See a. 0 < <id>"
    );
}
