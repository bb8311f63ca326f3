//! Watches a group, and prints why it is stuck and what to do about it.

use std::ops::ControlFlow;
use std::time::Duration;

use kt_common::words::shell_word;
use kt_formats::boxed;
use kt_formats::check::Truth;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, printable};
use kt_frame::args::argv::quote_without_secrets;
use kt_frame::args::opts::PROPERTY;
use kt_frame::cluster::{Access, Choice, Session};
use kt_frame::records::reading::{self, Clients};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_health::explain::{self, Cause, Explanation};
use kt_health::findings::{Ignored, StatusFinding};
use kt_records::{Event, LeaderTimeouts, Partitions, Reader, Selection, Span};
use serde_json::{Value, json};

#[derive(Debug)]
pub(crate) struct ExplainGroup {
    pub group: String,
    /// How long to watch a group that has lag.
    pub observation: Option<Duration>,
    pub ignored: Ignored,
}

pub(crate) static CAUSES: Shape = Shape {
    action: "",
    columns: &[
        table::text(
            "cause",
            "such as no-members or stuck-record; unknown for what could not be checked",
        ),
        table::text("topic", "the topic, null if it concerns the whole group"),
        table::number("partition", "the partition, null if the topic is null"),
        table::text("evidence", "what kt has seen"),
        table::object(
            "record",
            "the record that the group does not get past, as in 'kt consume'; only for the first five",
        ),
        table::text("advice", "what to do"),
        table::text("command", "the command that the advice refers to"),
        table::text(
            "id",
            "the id of the finding, as in 'kt status'; null for what could not be checked",
        ),
        table::text(
            "severity",
            "error, warning or risk; a risk does not change the exit code",
        ),
        table::text("effect", "what the consumers notice"),
    ],
};

/// A consumer that hangs is stuck in all of its partitions.
const SHOWN_PER_CAUSE: usize = 5;
const MAX_RECORD_CHARS: usize = 1000;

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, session: &Session, choice: Choice, request: &ExplainGroup) -> CliResult {
    let group = request.group.as_str();
    let choice = choice.observing();
    let connect = choice.connect_config().clone();
    let selection = reading::selection(ui, &Default::default(), choice.props())?;
    let clients = Clients::open(ui, session, choice, Access::Read).await?;

    let watching = explain::explain_with(&clients.admin, &connect, group, request.observation, &request.ignored);
    let explanation = match ui.waiting("watching the group", watching).await {
        Ok(Some(explanation)) => explanation,
        Ok(None) => {
            let list = ui.suggestion("groups list");
            return Err(CliError::failed(format!(
                "there is no group '{group}'; see '{list}'. A consumer without Read on the group never creates it, \
                 and some do not while their topic is missing"
            )));
        }
        Err(e) if e.code == ErrorCode::GROUP_AUTHORIZATION_FAILED => {
            return Err(CliError::failed(format!(
                "not authorized: this needs Describe on the group '{group}'"
            )));
        }
        Err(e) => return Err(e.into()),
    };

    let headline = headline(group, &explanation);
    let cluster_options = cluster_options(ui);
    let mut rows: Vec<_> = explanation
        .causes
        .iter()
        .map(|cause| row(cause, group, &cluster_options))
        .collect();

    let with_records = explanation
        .causes
        .iter()
        .zip(&mut rows)
        .filter_map(|(cause, row)| Some((cause.record()?, row)));
    for ((partition, offset), row) in with_records.take(SHOWN_PER_CAUSE) {
        match read_record(ui, &clients, &selection, partition, offset).await {
            Ok(record) => row["record"] = record,
            Err(e) => ui.warn(&format!(
                "cannot read offset {offset} of {partition}: {}",
                e.plain_text()
            ))?,
        }
    }

    rows.extend(explanation.unknown.iter().map(|why| unknown_row(why)));
    if ui.wants_data() {
        ui.announce(|ui| Sheet::of(&CAUSES, rows).print(ui))?;
    } else {
        ui.announce(|ui| print(ui, &headline, &rows))?;
    }

    match explanation.is_healthy() {
        Truth::Yes => Ok(()),
        Truth::No => Err(CliError::reported()),
        Truth::Unknown(why) => Err(CliError::failed(format!(
            "it is not known whether the group is stuck: {why}"
        ))),
    }
}

/// The user's options that choose the cluster, each after a space. People pass a report on, so it hides the values of
/// client properties, whether or not they look like secrets. Only the protocol, the SASL mechanism and the JMX port
/// are shown.
fn cluster_options(ui: &Ui) -> String {
    let mut options = Vec::new();
    let mut properties = String::new();

    let mut words = ui.connection_options.iter();
    while let Some(word) = words.next() {
        if word.strip_prefix("--") != Some(PROPERTY.name) {
            options.push(word.clone());
        } else if let Some(pair) = words.next() {
            let key = pair.split('=').next().unwrap_or_default();
            properties += &match key {
                "security.protocol" | "sasl.mechanism" | "kt.jmx.port" => format!(" -X {}", shell_word(pair)),
                _ => format!(" -X {}=HIDDEN", shell_word(key)),
            };
        }
    }

    if options.is_empty() {
        return properties;
    }
    format!(" {}{properties}", quote_without_secrets(&options))
}

fn row(cause: &Cause, group: &str, cluster_options: &str) -> Value {
    let finding = StatusFinding::of_cause(cause, group);

    json!({
        "cause": cause.name(),
        "topic": cause.partition().map(|partition| &*partition.topic),
        "partition": cause.partition().map(|partition| partition.partition),
        "evidence": finding.what,
        "record": null,
        "advice": finding.advice,
        "command": finding.command.map(|command| command + cluster_options),
        "id": finding.id.name(),
        "severity": finding.severity.name(),
        "effect": finding.effect,
    })
}

fn unknown_row(why: &str) -> Value {
    let mut row: Value = CAUSES.columns.iter().map(|column| (column.name, Value::Null)).collect();

    row["cause"] = "unknown".into();
    row["evidence"] = why.into();
    row
}

/// A record that cannot be decoded is the usual poison pill, so it is shown as it is.
async fn read_record(
    ui: &mut Ui,
    clients: &Clients,
    selection: &Selection,
    partition: &TopicPartition,
    offset: i64,
) -> CliResult<Value> {
    let mut props = clients.props.clone();
    props.set("isolation.level", "read_uncommitted");

    let partitions = Partitions::with(&clients.admin, &props, &partition.topic, LeaderTimeouts::default()).await?;
    let span = Span {
        partition: partition.clone(),
        start: offset,
        end: Some(offset + 1),
    };
    let mut reader = Reader::of_spans(partitions, vec![span], true)?;

    let mut json = Vec::new();
    let mut decoding = Ok(());
    while json.is_empty() {
        let chunk = match reader.next().await? {
            Event::Records(chunk) => chunk,
            Event::Missing(gap) => return Err(CliError::failed(gap.to_string())),
            Event::End => return Err(CliError::failed("there is no record at this offset")),
        };

        chunk.visit(&mut |raw| {
            decoding = selection
                .apply(&raw.received, &mut |decoded| {
                    kt_records::json::write(raw, decoded, &mut json)
                })
                .map(drop);
            if json.is_empty() {
                kt_records::json::write(raw, &raw.received, &mut json);
            }
            ControlFlow::Break(())
        })?;
    }

    if let Err(kt_records::SelectionError::Undecodable(why)) = decoding {
        ui.warn(&why)?;
    }
    serde_json::from_slice(&json).map_err(|e| CliError::failed(e.to_string()))
}

fn headline(group: &str, explanation: &Explanation) -> String {
    let verdict = match explanation.is_healthy() {
        Truth::Yes if !explanation.is_partial => " is not stuck",
        Truth::Yes | Truth::No | Truth::Unknown(_) => "",
    };

    format!("group {}{verdict}: {}", printable::line(group), explanation.summary)
}

fn print(ui: &mut Ui, headline: &str, rows: &[Value]) -> CliResult {
    let out = ui.out();
    writeln!(out, "{headline}")?;

    let text = |value: &Value| printable::line(value.as_str().unwrap_or_default()).into_owned();
    for same in rows.chunk_by(|a, b| a["advice"] == b["advice"]) {
        let shown = &same[..same.len().min(SHOWN_PER_CAUSE)];
        writeln!(out, "\n{}", same[0]["id"].as_str().unwrap_or("unknown"))?;

        for row in shown {
            writeln!(out, "  {}", text(&row["evidence"]))?;
            if !row["record"].is_null() {
                let record = row["record"].to_string();
                let ellipsis = if record.chars().count() > MAX_RECORD_CHARS {
                    "..."
                } else {
                    ""
                };
                writeln!(out, "    {record:.MAX_RECORD_CHARS$}{ellipsis}")?;
            }
        }
        if same.len() > shown.len() {
            writeln!(out, "  and {} more; --json lists all", same.len() - shown.len())?;
        }

        if let Some(advice) = same[0]["advice"].as_str() {
            writeln!(out, "  {}", text(&same[0]["effect"]))?;
            writeln!(out, "  {advice}")?;

            let mut commands: Vec<_> = shown.iter().map(|row| text(&row["command"])).collect();
            commands.dedup();
            writeln!(out, "    {}", commands.join("\n    "))?;
        }
    }
    Ok(())
}
