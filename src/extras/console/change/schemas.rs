//! Registers a schema. Its plan has the registry's verdict on compatibility.

use kt_apply::schemas::registration;
use kt_changes::plan::{Edit, Gate, Outcome};
use kt_common::command::Command;
use kt_schemas::client::{Client, ClientError, SchemaText, Setting, Version, incompatibility};
use maud::html;

use super::{Form, Proposal, Work};
use crate::page::Failure;
use crate::parts::diff::diff;
use crate::parts::{self, Tone, bytes, form};
use crate::views::schemas::command;
use crate::visit::Visit;

#[derive(Debug)]
pub struct Registration {
    registry: Client,
    subject: String,
    schema: SchemaText,
    /// What the plan has compared it with.
    latest: Option<Version>,
    pub edit: Edit,
}

fn registry(visit: &Visit) -> Result<Client, Failure> {
    visit
        .cluster
        .registry()?
        .ok_or_else(|| Failure::missing("This cluster has no schema registry."))
}

fn latest(registry: &Client, subject: &str) -> Result<Option<Version>, ClientError> {
    ClientError::if_found(registry.version(subject, "latest"))
}

fn refusal(e: ClientError) -> Failure {
    match e {
        ClientError::Schema { why, .. } | ClientError::Refused { message: why, .. } => {
            Failure::invalid(incompatibility::in_words(&why))
        }
        other => other.into(),
    }
}

/// A new version begins with the text of the latest.
pub(super) fn form(visit: &Visit) -> Result<Form, Failure> {
    let mut params = visit.params.clone();
    if let (Some(subject), None) = (params.get("subject"), params.exact("schema"))
        && let Some(Version { schema, .. }) = latest(&registry(visit)?, subject)?
    {
        params = params
            .with("type", schema.kind)
            .with("schema", bytes::spread(&schema.text));
    }
    let visit = &visit.asking(params);
    let fields = html! {
        (form::text(visit, "subject", "Subject", "For the values of a topic, its name and -value."))
        (form::select(visit, "type", "Type", &[("AVRO", "Avro"), ("PROTOBUF", "Protobuf"), ("JSON", "JSON Schema")]))
        (form::area("schema", "Schema", "It keeps the references of the latest version.", visit.params.exact("schema")))
    };
    Ok(Form {
        title: "Register a schema".to_owned(),
        fields,
        back: visit.url("schemas", &[]),
    })
}

pub(super) fn propose(visit: &Visit) -> Result<Proposal, Failure> {
    let (params, registry) = (&visit.params, registry(visit)?);
    let subject = params
        .get("subject")
        .ok_or_else(|| Failure::invalid("A schema needs a subject."))?;
    let latest = latest(&registry, subject)?;
    let schema = SchemaText {
        kind: params
            .get("type")
            .unwrap_or("AVRO")
            .parse()
            .map_err(|e: kt_schemas::InvalidSchema| Failure::invalid(e.0))?,
        text: params.required("schema")?.replace("\r\n", "\n"),
        references: latest
            .as_ref()
            .map(|latest| latest.schema.references.clone())
            .unwrap_or_default(),
    };
    let parsed = registry.parse(subject, &schema).map_err(refusal)?;
    let level = registry
        .setting(Setting::Compatibility, Some(subject))
        .unwrap_or_else(|_| "unknown".to_owned());
    let edit = registration(&registry, subject, &schema, false)?;
    if latest.is_some()
        && edit.is_some()
        && let Some(reasons) = registry.incompatibilities(subject, None, &schema).map_err(refusal)?
    {
        let faults = reasons.iter().filter(|reason| incompatibility::is_fault(reason));
        let lines: Vec<_> = faults.map(|fault| incompatibility::in_words(fault)).collect();
        let reasons = lines.join("\n");
        return Err(Failure::invalid(format!(
            "It is not compatible with {subject}, whose level is {level}:\n{reasons}"
        )));
    }
    let details = html! {
        @if let Some(latest) = latest.as_ref().filter(|_| edit.is_some()) {
            (parts::notice(if level == "NONE" { Tone::Warn } else { Tone::Good }, format!("The registry finds it compatible with {subject}, whose level is {level}.")))
            (diff("Changes to the schema", &latest.schema.text, &parsed.text()).unwrap_or_default())
        }
    };
    let words = Command::fed(&parsed.text(), "schema register")
        .word(subject)
        .word("/dev/stdin")
        .option("type", schema.kind.to_string().to_lowercase());
    Ok(Proposal {
        title: format!("Register a schema for {subject}"),
        command: command(visit, &registry, words),
        name: "schema register",
        details,
        work: Work {
            registration: edit.map(|edit| Registration {
                registry,
                subject: subject.to_owned(),
                schema,
                latest,
                edit,
            }),
            ..Work::default()
        },
        back: visit.url("schemas", &[]),
        onward: Some(visit.url("subject", &[("subject", &subject)])),
        ..Proposal::default()
    })
}

impl Registration {
    pub fn apply(&self, gate: Option<&Gate>) -> Result<Outcome, Failure> {
        if latest(&self.registry, &self.subject)? != self.latest {
            return Err(Failure::invalid(
                "The subject has changed since this plan was made, so nothing was done. Make a new plan.",
            ));
        }
        let register = || self.registry.register(&self.subject, &self.schema, false);
        match gate {
            Some(gate) => gate.around_unsure(vec![self.edit.clone()], register, ClientError::may_be_applied),
            None => register().map(Some),
        }
        .map_err(refusal)?;
        Ok(Outcome {
            edit: self.edit.clone(),
            error: None,
        })
    }
}
