//! What records are made from: schemas, a sample, and the keys of other topics.

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::ops::ControlFlow;

use kt_client::props::Properties;
use kt_datagen::Model;
use kt_formats::text;
use kt_frame::records::formats;
use kt_frame::records::reading::{self, Clients, RangeArgs};
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::{Format, Formats, Framing, Setup, Writer};
use kt_pipeline::Pass;
use kt_records::Received;
use kt_schemas::client::{Client, ClientError};
use kt_schemas::value::{self, Value};

use super::Request;
use crate::errors::failed;
use crate::pass;

const OTHER_WAYS: &str = "describe the values with --avsc, --proto, --json-schema or --sample";

/// Of a topic with more keys, the smallest are taken.
const MAX_KEYS: usize = 1_000_000;

pub struct Models {
    pub key: Model,
    pub value: Model,
}

pub struct Inputs<'a> {
    /// Those of the request, and those that the registry implies.
    formats: Formats,
    props: &'a Properties,
    topic: &'a str,
    sample: Option<&'a Value>,
}

impl<'a> Inputs<'a> {
    pub(super) fn find(request: &'a Request, props: &'a Properties) -> CliResult<Self> {
        let mut formats = request.formats.clone();
        let describes_values = formats.value_file.is_some() || request.sample.is_some();

        match &request.topic {
            Some(topic) => add_registry_formats(request, topic, props, &mut formats)?,
            None if describes_values => {}
            None => {
                return Err(CliError::usage(format!(
                    "name a topic that has a schema, or {OTHER_WAYS}"
                )));
            }
        }

        Ok(Self {
            formats,
            props,
            topic: request.topic.as_deref().unwrap_or_default(),
            sample: request.sample.as_ref(),
        })
    }

    /// Unless it `registers` them, the schemas of files have no id.
    pub fn models(&self, registers: bool) -> CliResult<Models> {
        let mut formats = self.formats.clone();
        if !registers && formats.has_files() {
            formats.framing = Some(Framing::None);
        }

        // There is no line reader, so settings such as `auto.register.schemas` come from the client's properties.
        let setup = Setup {
            own: self.props,
            is_for_people: std::io::stdin().is_terminal(),
            ..formats::setup(&formats, self.props)
        };
        let (key, value) = Writer::new(setup, self.topic)?.into_encoders()?;

        Ok(Models {
            key: key.map(Model::of).transpose().map_err(failed)?.unwrap_or(Model::Text),
            value: match value {
                Some(encoder) => Model::of(encoder).map_err(failed)?,
                None => self.sample.cloned().map_or(Model::Text, Model::Sample),
            },
        })
    }
}

/// Uses the topic's schemas for the keys and values that the command line does not describe.
fn add_registry_formats(request: &Request, topic: &str, props: &Properties, formats: &mut Formats) -> CliResult {
    let registry = match formats.framing {
        Some(Framing::None) => None,
        _ => formats::setup(formats, props).known_registry()?,
    };
    let registry = registry.as_ref();

    if request.sample.is_some() {
        if !request.prints && has_subject(registry, topic, "value")? {
            return Err(CliError::failed(format!(
                "the values of {topic} have a schema, and --sample makes plain JSON; omit it"
            )));
        }
    } else if formats.value.is_none() {
        if registry.is_none() {
            return Err(CliError::usage(format!(
                "name the registry with --schema-registry, or {OTHER_WAYS}"
            )));
        }
        if !has_subject(registry, topic, "value")? {
            return Err(CliError::failed(format!(
                "the registry has no subject {topic}-value; {OTHER_WAYS}"
            )));
        }
        formats.value = Some(Format::Auto);
    }

    if formats.key.is_none() && formats.key_file.is_none() && has_subject(registry, topic, "key")? {
        formats.key = Some(Format::Auto);
    }
    Ok(())
}

/// `part` is `key` or `value`.
fn has_subject(registry: Option<&Client>, topic: &str, part: &str) -> CliResult<bool> {
    let Some(registry) = registry else { return Ok(false) };
    let versions = ClientError::if_found(registry.versions(&format!("{topic}-{part}")))?;

    Ok(versions.is_some())
}

/// Reads the value of `--sample`, which is JSON or the name of a file.
pub fn read_sample(given: &str) -> CliResult<Value> {
    let (name, json) = if given.trim_start().starts_with(['{', '[']) {
        ("--sample", given.to_owned())
    } else {
        (given, text::read_file(given)?)
    };
    text::json::check(&json).map_err(|e| CliError::failed(format!("{name}: {e}")))?;
    value::read_exact(&json).map_err(|e| CliError::failed(format!("{name}: {e}")))
}

/// The keys of a topic whose last record is no tombstone, sorted.
pub async fn keys_of(ui: &Ui, formats: &Formats, clients: &Clients, topic: &str) -> CliResult<Vec<String>> {
    // The other options describe the records that are made.
    let of_registry = Formats {
        registry_url: formats.registry_url.clone(),
        ..Formats::default()
    };
    let selection = reading::selection(ui, &of_registry, &clients.props)?;

    let source = pass::source(ui, clients, topic, RangeArgs::default().scope()?).await?;
    let mut pass = Pass::over(&source).await.map_err(failed)?;

    let mut keys = BTreeSet::new();
    let mut is_binary = false;
    let mut note = |record: &kt_records::Record<'_>| {
        let is_deleted = record.received.value.is_none();
        let decoded = selection.apply(
            &Received {
                value: None,
                ..record.received.clone()
            },
            &mut |r| match r.key.map(std::str::from_utf8) {
                Some(Ok(key)) if is_deleted => drop(keys.remove(key)),
                Some(Ok(key)) if !key.contains('\0') => drop(keys.insert(key.to_owned())),
                Some(_) => is_binary = true,
                None => {}
            },
        );
        is_binary |= decoded.is_err();
        if keys.len() > MAX_KEYS {
            keys.pop_last();
        }
        ControlFlow::Continue(())
    };
    pass.read(&|_, _| {}, |chunk| Ok(chunk.visit(&mut note).map(drop)?))
        .await
        .map_err(failed)?;
    match pass.gaps.pop() {
        Some(gap) => Err(CliError::failed(gap)),
        None if is_binary => Err(CliError::failed(format!(
            "the keys of {topic} are neither text nor of a schema that the registry has"
        ))),
        None if keys.is_empty() => Err(CliError::failed(format!("topic {topic} has no keys; fill it first"))),
        None => Ok(keys.into_iter().collect()),
    }
}
