//! What `kt connect` prints about connectors and plugins.

use kt_apply::connect::plugins::Mistake;
use kt_apply::connect::{self, Workers};
use kt_formats::printable;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;

pub static CONNECTORS: Shape = Shape {
    action: "",
    columns: &[
        table::text("name", "name of the connector"),
        table::text("type", "source or sink"),
        table::text(
            "state",
            "RUNNING, PAUSED, STOPPED, RESTARTING, or UNASSIGNED; FAILED or UNREACHABLE, also if only a task is",
        ),
        table::number("tasks", "how many tasks it has"),
        table::number("running", "how many of them are RUNNING"),
        table::text("cause", "what does not work and why, in one line").below_if_narrow(),
    ],
};

pub static CONNECTOR: Shape = Shape {
    action: "",
    columns: &[
        table::text("name", "name of the connector"),
        table::text("type", "source or sink"),
        table::text("state", "state of the connector itself, whatever its tasks do"),
        table::text("worker", "the worker that has it"),
        table::text("cause", "why it has failed, in one line"),
        table::text("trace", "the stack trace of that"),
        table::list("tasks", "task, state, worker, cause and trace of each task"),
        table::list(
            "topics",
            "the topics that it has used, null if the workers do not report them",
        ),
        table::object("config", "its config, without secrets"),
    ],
};

pub static OFFSETS: Shape = Shape {
    action: "",
    columns: &[
        table::object(
            "partition",
            "kafka_topic and kafka_partition for a sink; a source has keys of its own",
        ),
        table::object("offset", "kafka_offset for a sink"),
    ],
};

pub static PLUGINS: Shape = Shape {
    action: "without a class",
    columns: &[
        table::text("class", "the plugin"),
        table::text(
            "type",
            "source, sink, converter, header_converter, transformation or predicate",
        ),
        table::text("version", "its version"),
    ],
};

pub static SETTINGS: Shape = Shape {
    action: "with a class",
    columns: &[
        table::text("name", "name of the setting"),
        table::text("type", "STRING, INT, PASSWORD, ..."),
        table::boolean("required", "whether it has no default"),
        table::text("default", "its default"),
        table::text("importance", "HIGH, MEDIUM or LOW"),
        table::text("documentation", "what it means").below_if_narrow(),
    ],
};

pub static MISTAKES: Shape = Shape {
    action: "",
    columns: &[
        table::text("key", "the setting"),
        table::text("value", "its value, without secrets"),
        table::text("problem", "what is wrong with it").below_if_narrow(),
    ],
};

/// People get a sentence in place of an empty table.
fn print_or(ui: &mut Ui, sheet: &Sheet, nothing: &str) -> CliResult {
    match sheet.is_empty() && matches!(ui.format(), Format::Kafka | Format::Table) {
        true => ui.print_err(nothing),
        false => sheet.print(ui),
    }
}

/// Warns of those that do not work for another reason.
pub fn retain_failed(ui: &mut Ui, connectors: &mut Vec<kt_apply::connect::status::Connector>) -> CliResult {
    for other in connectors.extract_if(.., |one| one.status.failure().is_none()) {
        if let Some(problem) = other.problem() {
            ui.print_err(&format!(
                "warning: connector {} has not failed, but {problem}",
                other.name
            ))?;
        }
    }
    Ok(())
}

pub fn list(ui: &mut Ui, workers: &Workers, only_failed: bool) -> CliResult {
    let mut all = workers.connectors()?;
    if only_failed {
        retain_failed(ui, &mut all)?;
    }

    let sheet = Sheet::of(&CONNECTORS, all.iter().map(connect::rows::connector));
    let which = if only_failed { "failed connectors" } else { "connectors" };
    print_or(ui, &sheet, &format!("no {which} at {}", workers.urls()))
}

pub fn describe(ui: &mut Ui, workers: &Workers, name: &str, with_traces: bool, with_secrets: bool) -> CliResult {
    let one = workers.connector(name)?;
    let (mut config, topics) = (workers.existing(name)?.config, workers.topics(name));
    if !with_secrets {
        config = workers.secrets([&config])?.shown_config(&config);
    }
    if ui.wants_data() && ui.format() != Format::Table {
        return Sheet::of(
            &CONNECTOR,
            [connect::rows::described_connector(&one, topics.as_deref(), &config)],
        )
        .print(ui);
    }
    let mut lines = Vec::new();
    for instance in one.status.instances() {
        let who = match instance.task {
            Some(_) => format!("  {}", instance.name()),
            None => format!("{name} ({})", one.kind.as_deref().unwrap_or("unknown")),
        };
        let place = instance.worker.as_ref().map(|worker| format!(" on {worker}"));
        lines.push(format!("{who}: {}{}", instance.state, place.unwrap_or_default()));
        lines.extend(instance.cause().map(|cause| format!("    {cause}")));
        let trace = instance
            .trace
            .iter()
            .filter(|_| with_traces)
            .flat_map(|trace| trace.lines());
        lines.extend(trace.map(|line| format!("      {}", line.replace('\t', "  "))));
    }
    if let Some(topics) = topics.filter(|topics| !topics.is_empty()) {
        lines.extend([String::new(), format!("Topics: {}", topics.join(", "))]);
    }
    lines.extend([String::new(), "Config".to_owned()]);
    lines.extend(config.iter().map(|(key, value)| format!("  {key}={value}")));
    ui.paged(|ui| {
        Ok(lines
            .iter()
            .try_for_each(|line| writeln!(ui.out(), "{}", printable::line(line)))?)
    })
}

pub fn offsets(ui: &mut Ui, workers: &Workers, name: &str) -> CliResult {
    let mut sheet = Sheet::new(&OFFSETS);
    for one in workers.offsets(name)? {
        let object = |value: serde_json::Value| json!(value.as_object());
        sheet.push(vec![object(one.partition), object(one.offset)]);
    }
    print_or(ui, &sheet, &format!("connector '{name}' has committed no offsets"))
}

pub fn plugins(ui: &mut Ui, workers: &Workers, all: bool) -> CliResult {
    let mut sheet = Sheet::new(&PLUGINS);
    for plugin in workers.plugins(!all)? {
        sheet.push(vec![json!(plugin.class), json!(plugin.kind), json!(plugin.version)]);
    }
    print_or(ui, &sheet, "the workers have no plugins; check their plugin.path")
}

pub fn settings(ui: &mut Ui, workers: &Workers, class: &str) -> CliResult {
    let mut sheet = Sheet::new(&SETTINGS);
    for s in workers.settings(class)? {
        sheet.push(vec![
            json!(s.name),
            json!(s.kind),
            json!(s.required),
            json!(s.default_value),
            json!(s.importance),
            json!(s.documentation),
        ]);
    }
    print_or(ui, &sheet, "it has no settings")
}

pub fn mistakes(ui: &mut Ui, all: &[Mistake]) -> CliResult {
    if ui.wants_data() {
        let mut sheet = Sheet::new(&MISTAKES);
        all.iter()
            .for_each(|one| sheet.push(vec![json!(one.key), json!(one.value), json!(one.why)]));
        ui.announce(|ui| sheet.print(ui))?;
    } else {
        let lines = all.iter().map(ToString::to_string);
        ui.announce(|ui| {
            Ok(lines
                .into_iter()
                .try_for_each(|line| writeln!(ui.out(), "{}", printable::line(&line)))?)
        })?;
    }
    match all.len() {
        0 => ui.print_err("the config is valid"),
        n => Err(CliError::failed(format!("the config has {}", count(n, "error")))),
    }
}
