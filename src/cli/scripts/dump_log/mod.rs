//! `kafka-dump-log.sh`: prints the contents of log directory files. Kafka: `DumpLogSegments`.
//!
//! `kt` extensions: files without `--files`, directories, `--verify`, `--from-offset`, `--to-offset`, `--from-time`,
//! `--to-time`, `--filter`, `-o json|jsonl`. `kt dump-log` fails if a file is damaged.

mod blocks;
mod decoder;
mod index;
mod java;
mod json;
mod log;
mod options;
mod render;
mod report;
mod selection;
pub(crate) mod shapes;
mod survey;
#[cfg(test)]
mod tests;
mod text;

use std::path::Path;

use crate::connect::{Choice, ConnectionOptions};
use crate::dispatch::tool::{Line, Purpose};
use crate::records::record_format::{self, Reader};
use crate::ui::Format;
use crate::{CliError, CliResult, Parsed, Tool, Ui};
use kt_client::props::Properties;
use options::Options;
use report::Report;

/// `kafka-dump-log.sh`.
pub static TOOL: Tool = Tool {
    script: "kafka-dump-log",
    names: &["dump-log"],
    about: "This tool helps to parse a log file and dump its contents to the console, useful for debugging a seemingly corrupt log segment.",
    opts: options::opt::TABLE,
    run: crate::runs!(run),
    summary: "Print the contents of Kafka's log files",
    purpose: Purpose::Files,
    reads_words: true,
    shapes: &[
        &shapes::RECORD,
        &shapes::BATCH,
        &shapes::INDEX,
        &shapes::INDEX_CHECK,
        &shapes::TRANSACTION,
        &shapes::PRODUCER,
        &survey::FILES,
    ],
    examples: &[
        ("kt dump-log --verify DIRECTORY", "Check the files of a partition"),
        (
            "kt dump-log --print-data-log --files FILE",
            "Print every record of a segment",
        ),
    ],
    ..Tool::DEFAULT
};

/// One run: options, buffered output, and the findings to report at the end.
struct Dump<'a> {
    ui: &'a mut Ui,
    options: Options,
    report: Report,
    /// Output not yet passed to `ui`.
    buffer: Vec<u8>,
    json: Option<json::Writer>,
}

async fn run(ui: &mut Ui, line: Line) -> CliResult {
    let reader = schema_reader(ui, &line.options)?;
    let options = Options::new(line.options, reader)?;
    let selection = std::sync::Arc::clone(&options.selection);
    let dumped = ui.paged(|ui| dump(ui, options));
    for warning in selection
        .reader()
        .take_warning()
        .into_iter()
        .chain(selection.unseen_fields())
    {
        ui.print_err(&warning)?;
    }
    dumped
}

/// Reads keys and values that were written with schemas, if the options ask for it.
fn schema_reader(ui: &Ui, options: &Parsed) -> CliResult<Reader> {
    let client = match record_format::options::has_format(options) {
        // The context may name a registry.
        true => Choice::new(ui, ConnectionOptions::default())?.props().clone(),
        false => Properties::new(),
    };
    Reader::new(ui, options, &client, &Properties::new(), "")
}

fn dump(ui: &mut Ui, options: Options) -> CliResult {
    if options.files.is_empty() && !options.has_files {
        let error = CliError::usage_with_help("Missing required argument \"[files]\"");
        return Err(error.with_plain_message("say which files to dump"));
    }
    if ui.rules().checks_first
        && let Some(missing) = options.files.iter().find(|f| !Path::new(f).exists())
    {
        return Err(CliError::failed(format!("{missing}: no such file or directory")));
    }
    let survey = options.verify || ui.rules().has_extensions && options.files.iter().any(|f| Path::new(f).is_dir());
    if survey {
        let files = options.files.clone();
        return Dump {
            ui,
            options,
            report: Report::default(),
            buffer: Vec::new(),
            json: None,
        }
        .survey(&files);
    }
    let json = match ui.format() {
        Format::Json => Some(json::Writer::array()),
        Format::Jsonl => Some(json::Writer::lines()),
        Format::Kafka | Format::Table => None,
        Format::Csv => {
            return Err(CliError::usage(
                "dump-log does not support csv. Use kafka, json or jsonl",
            ));
        }
    };
    let files = options.files.clone();
    let mut dump = Dump {
        ui,
        options,
        report: Report::default(),
        buffer: Vec::new(),
        json,
    };
    let mut end = files.iter().try_for_each(|file| dump.file(file));
    if let Some(json) = &mut dump.json {
        json.finish(&mut dump.buffer);
    }
    // Keep the output from before a failure.
    end = dump.flush().and(end);
    end?;
    let Dump { ui, report, .. } = dump;
    report.print(ui)?;
    match report.is_damaged() {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}

impl Dump<'_> {
    /// Prints a line of text, except in JSON output.
    fn print_line(&mut self, line: std::fmt::Arguments<'_>) {
        if self.json.is_none() {
            use std::io::Write as _;
            let _ = writeln!(self.buffer, "{line}");
        }
    }

    fn print_err(&mut self, line: &str) -> CliResult {
        self.flush()?;
        self.ui.print_err(line)
    }

    fn flush(&mut self) -> CliResult {
        self.ui.out().write_all(&self.buffer)?;
        self.buffer.clear();
        Ok(())
    }

    fn flush_if_large(&mut self) -> CliResult {
        if self.buffer.len() >= 256 * 1024 {
            self.flush()
        } else {
            Ok(())
        }
    }

    fn file(&mut self, name: &str) -> CliResult {
        let file = java::normalize(name);
        self.print_line(format_args!("Dumping {file}"));
        let path = Path::new(&file);
        let file_name = path
            .file_name()
            .map(|n| n.to_string_lossy().into_owned())
            .unwrap_or_default();
        let suffix = file_name.rfind('.').map_or("", |at| &file_name[at..]);
        match suffix {
            ".log" | ".checkpoint" => self.log(&file, &file_name),
            ".index" => self.index(&file, &file_name),
            ".timeindex" => self.time_index(&file, &file_name),
            ".snapshot" => self.producer_snapshot(&file),
            ".txnindex" => self.txn_index(&file, &file_name),
            _ => {
                self.report.note_failure();

                self.print_err(&format!("Ignoring unknown file {file}"))
            }
        }
    }
}

/// The base offset in a segment file's name: everything before the first dot.
fn base_offset(file_name: &str) -> CliResult<i64> {
    let stem = file_name.split('.').next().unwrap_or_default();
    java::parse_long(stem).ok_or_else(|| CliError::failed(format!("For input string: \"{stem}\"")))
}
