//! `kt dump-log --verify`, and the listing of a directory: a verdict with findings, or a row for each file.

use std::collections::{HashMap, HashSet};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use kt_common::words::{count, size};
use kt_dump_log::verify::{self, File, Finding, NodeSummary, OffsetRange, Outcome, Report, Settings, Shutdown};
use kt_formats::log::log_dir::META_PROPERTIES_FILE;
use kt_frame::server::read_properties;
use kt_frame::ui::Format;
use kt_frame::ui::layout::wrap;
use kt_frame::ui::table::Sheet;
use kt_frame::{CliError, CliResult, Ui};
use serde_json::{Value, json};

use super::{DumpTerminal, dump_failed, shapes};

/// A crash can leave the same finding in thousands of partitions.
const MAX_SHOWN_PER_OUTCOME: usize = 10;

/// Returns whether Kafka would do anything but start with all records.
pub(super) fn run(ui: &mut Ui, paths: &[PathBuf]) -> CliResult<bool> {
    let (files, paths): (Vec<_>, Vec<_>) = paths.iter().cloned().partition(|path| is_server_properties(path));
    let settings = read_settings(&files)?;

    let report = verify::verify(&paths, settings.as_ref(), &DumpTerminal::new(ui, None)).map_err(dump_failed)?;
    if report.has_checked_nothing() {
        return Err(CliError::failed(
            "found no file of Kafka's to verify. Give a log directory, a server.properties, a \
             partition's directory, or a segment",
        ));
    }

    let is_harmful = is_harmful(&report);
    if ui.out_is_for_people() && !ui.wants_data() {
        let text = verdict(&report, ui.screen_width());
        ui.out().write_all(text.as_bytes())?;
        return Ok(is_harmful);
    }

    // Programs read the rows. JSON has the findings in them, and otherwise they go to whoever reads the job's log.
    print_rows(ui, &report)?;
    let is_read_only = report.nodes.iter().any(|node| node.is_read_only);
    if lacks_directories(&report) || is_read_only || (is_harmful && !is_json(ui)) {
        ui.print_err(verdict(&report, None).trim_end())?;
    }
    Ok(is_harmful)
}

fn is_server_properties(path: &Path) -> bool {
    path.is_file()
        && path.extension().is_some_and(|extension| extension == "properties")
        && !path.ends_with(META_PROPERTIES_FILE)
}

fn read_settings(files: &[PathBuf]) -> CliResult<Option<Settings>> {
    let file = match files {
        [] => return Ok(None),
        [file] => file,
        _ => return Err(CliError::usage("give the server.properties of one node at a time")),
    };

    match Settings::new(file, &read_properties(file)?) {
        Some(settings) => Ok(Some(settings)),
        None => Err(CliError::failed(format!(
            "{} sets no log.dirs; give the node's server.properties, or its directories",
            file.display()
        ))),
    }
}

/// Like [`run`], with rows also on a terminal.
pub(super) fn list(ui: &mut Ui, paths: &[PathBuf]) -> CliResult<bool> {
    let report = verify::verify(paths, None, &DumpTerminal::new(ui, None)).map_err(dump_failed)?;
    let is_harmful = is_harmful(&report);

    print_rows(ui, &report)?;
    Ok(is_harmful)
}

fn lacks_directories(report: &Report) -> bool {
    report.nodes.iter().any(|node| !node.unchecked_dirs.is_empty())
}

fn is_harmful(report: &Report) -> bool {
    report.outcome() > Some(Outcome::Repaired)
}

fn is_json(ui: &Ui) -> bool {
    matches!(ui.format(), Format::Json | Format::Jsonl)
}

fn print_rows(ui: &mut Ui, report: &Report) -> CliResult {
    let mut by_path: HashMap<&Path, Vec<&Finding>> = HashMap::new();
    for finding in &report.findings {
        by_path.entry(&finding.path).or_default().push(finding);
    }

    // Findings about directories, and about files that do not exist, get rows of their own.
    let mut listed: HashSet<&Path> = report.files.iter().map(|file| file.path.as_path()).collect();
    let unlisted = report.findings.iter().filter(|finding| listed.insert(&finding.path));
    let others: Vec<File> = unlisted.map(|finding| File::unlisted(&finding.path)).collect();

    let mut sheet = Sheet::new(&shapes::FILES);
    let has_findings = is_json(ui);
    if !has_findings {
        sheet.remove_column("findings");
    }

    let rows = report.files.iter().chain(&others).map(|file| {
        let findings = by_path.get(file.path.as_path()).map_or(&[][..], Vec::as_slice);
        let mut row = row(file, findings);
        if has_findings {
            row.push(findings.iter().map(|finding| finding_json(finding)).collect());
        }
        row
    });
    sheet.print_rows(ui, rows)
}

fn row(file: &File, findings: &[&Finding]) -> Vec<Value> {
    let health = match findings {
        [] => "ok".to_owned(),
        [only] => only.problem.to_string(),
        [first, more @ ..] => format!("{} (and {} more)", first.problem, more.len()),
    };

    vec![
        json!(file.path.display().to_string()),
        json!(file.kind),
        json!(file.first_offset),
        json!(file.last_offset),
        json!(file.entries),
        json!(file.bytes),
        json!(health),
    ]
}

fn finding_json(finding: &Finding) -> Value {
    let outcome = match finding.outcome() {
        Outcome::Repaired => "repaired",
        Outcome::Unknown => "unknown",
        Outcome::DropsOffsets => "drops_offsets",
        Outcome::ConsumersFail => "consumers_fail",
        Outcome::DoesNotStart => "does_not_start",
    };

    json!({
        "outcome": outcome,
        "problem": finding.problem.to_string(),
        "effect": finding.effect(),
        "offsets": finding.offsets.iter().map(offsets_json).collect::<Value>(),
        "next_step": finding.next_step.to_string(),
        "command": finding.next_step.command(),
    })
}

pub(super) fn offsets_json(range: &OffsetRange) -> Value {
    json!({
        "topic": range.partition.as_ref().map(|partition| &*partition.topic),
        "partition": range.partition.as_ref().map(|partition| partition.partition),
        "first": range.first,
        "last": range.last,
    })
}

fn verdict(report: &Report, width: Option<usize>) -> String {
    let mut text = format!("{}\n", headline(report));
    for node in &report.nodes {
        let _ = writeln!(text, "{}", describe_node(node));
        if node.shutdown == Shutdown::Running {
            text += "A process holds its lock, so another broker cannot start on it.\n";
        }
        if node.is_read_only {
            text += "Its volume is read-only. That is fine for a copy, but Kafka cannot start on it.\n";
        }
        for dir in &node.unchecked_dirs {
            let _ = writeln!(
                text,
                "It also has {}, which was not checked. Verify them together.",
                dir.display()
            );
        }
    }

    let bytes: u64 = report.files.iter().map(|file| file.bytes).sum();
    let _ = writeln!(
        text,
        "Checked {} of {}, {}.",
        count(report.files.len(), "file"),
        count(report.partitions, "partition"),
        size(bytes as i64)
    );
    if report.outcome() != Some(Outcome::DoesNotStart) {
        text += "Not checked:\n";
        text.extend(not_checked(report).iter().map(|item| format!("  {item}\n")));
    }

    for findings in report.findings.chunk_by(|a, b| a.outcome() == b.outcome()) {
        for finding in findings.iter().take(MAX_SHOWN_PER_OUTCOME) {
            write_finding(&mut text, finding, width);
        }

        if findings.len() > MAX_SHOWN_PER_OUTCOME {
            let more = count(findings.len() - MAX_SHOWN_PER_OUTCOME, "more finding");
            let _ = writeln!(text, "\n... and {more} with this outcome. -o json lists all.");
        }
    }
    text
}

fn not_checked(report: &Report) -> Vec<&'static str> {
    let mut items = Vec::new();

    if report.nodes.is_empty() {
        items.push("the node's other files");
    }
    if report.nodes.iter().any(|node| !node.is_id_checked) {
        items.push("node.id and log.dirs; give server.properties for that");
    }
    items.push("the cluster id and topic ids that the controllers or ZooKeeper have");
    items.push("other settings, ports, memory, and the limit on open files");
    items
}

fn headline(report: &Report) -> &'static str {
    // What kt could not read may keep Kafka from starting.
    let has_unknown = report
        .findings
        .iter()
        .any(|finding| finding.outcome() == Outcome::Unknown);
    let outcome = match report.outcome() {
        Some(Outcome::DropsOffsets | Outcome::ConsumersFail) if has_unknown => Some(Outcome::Unknown),
        worst => worst,
    };

    match outcome {
        None => "No damage found.",
        Some(Outcome::Repaired) => "No damage found that Kafka does not repair without loss.",
        Some(Outcome::Unknown) => "kt cannot tell whether Kafka starts.",
        Some(Outcome::DropsOffsets) => "Kafka starts, but drops or hides offsets.",
        Some(Outcome::ConsumersFail) => "Kafka starts, but consumers fail.",
        Some(Outcome::DoesNotStart) => "Kafka does not start.",
    }
}

fn describe_node(node: &NodeSummary) -> String {
    let mut text = node.node_id.map_or("The node".to_owned(), |id| format!("Node {id}"));
    if let Some(id) = &node.cluster_id {
        let _ = write!(text, " of cluster {id}");
    }

    let dirs = match node.log_dirs {
        1 => "1 log directory".to_owned(),
        count => format!("{count} log directories"),
    };
    let shutdown = match node.shutdown {
        Shutdown::Unknown => "",
        Shutdown::Clean => ", and stopped cleanly",
        Shutdown::Unclean => ", and did not stop cleanly",
        Shutdown::Running => ", and is running",
    };
    format!("{text} has {dirs}{shutdown}.")
}

fn write_finding(text: &mut String, finding: &Finding, width: Option<usize>) {
    const INDENT: usize = 11;

    let _ = writeln!(text, "\n{}", finding.path.display());
    let parts = [
        ("Problem:", finding.problem.to_string()),
        ("Effect:", finding.effect()),
        ("Next:", finding.next_step.to_string()),
    ];

    for (label, part) in parts {
        let room = width.map_or(usize::MAX, |width| width.saturating_sub(INDENT).max(40));
        for (index, line) in wrap(&part, room, room).into_iter().enumerate() {
            let label = if index == 0 { label } else { "" };
            let _ = writeln!(text, "  {label:<9}{line}");
        }
    }

    // A command stays on one line, so that it can be pasted.
    if let Some(command) = finding.next_step.command() {
        let _ = writeln!(text, "{:INDENT$}{command}", "");
    }
}
