//! Prints, verifies or salvages the files of a log directory with `kt_dump_log`.

pub(crate) mod command;
mod records;
mod salvage;
pub mod script;
pub(crate) mod shapes;
#[cfg(test)]
mod tests;
mod verify;

use std::io::{self, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kt_common::words::{count, shell_word};
use kt_dump_log::salvage::Extras;
use kt_dump_log::{Dump, Json, Options, OutFile, Shown, Terminal};
use kt_frame::process::system;
use kt_frame::ui::Format;
use kt_frame::ui::progress::Work;
use kt_frame::{CliError, CliResult, Ui};
use kt_records::Filter;
use kt_records::jq::Query;

use self::records::{RecordPrinter, RecordStyle};

/// The default of `--key-decoder-class` and `--value-decoder-class`.
pub(crate) const STRING_DECODER: &str = "org.apache.kafka.tools.api.StringDecoder";

/// The offsets or times of a selection that leaves nothing out.
pub(crate) const UNBOUNDED: Range<i64> = i64::MIN..i64::MAX;

/// The files whose offsets count from the number in their name.
const NUMBERED_EXTENSIONS: [&str; 4] = ["log", "index", "timeindex", "txnindex"];

#[derive(Debug)]
pub(crate) struct DumpLog {
    pub paths: Paths,
    pub action: Action,
    pub options: Options,
    /// `None` if records are printed as Kafka's text or as JSON.
    pub record_style: Option<RecordStyle>,
}

#[derive(Debug)]
pub(crate) enum Action {
    /// Prints the contents of files. Directories are listed instead, unless they are partitions and an option
    /// is about records.
    Print,
    Verify,
    Salvage(Extras),
    /// Salvages partitions into this directory.
    Copy(PathBuf),
}

#[derive(Debug)]
pub(crate) enum Paths {
    /// As in Kafka, each is taken for a file, and a wrong one fails when its turn comes.
    Unchecked(Vec<String>),
    /// All are checked before anything is printed.
    Checked(Vec<String>),
}

/// Says that a decoder class is not one of Kafka's, and which are.
pub(crate) fn unknown_class(class: &str) -> String {
    let advice = "Use StringDecoder, DefaultDecoder, IntegerDecoder or LongDecoder of org.apache.kafka.tools.api.";

    kt_client::java_class::cannot_run(class, advice)
}

/// Fails if a file is damaged. Kafka's script still exits with 0 then.
pub(crate) fn run(ui: &mut Ui, request: DumpLog) -> CliResult {
    let selection = Arc::clone(&request.options.selection);
    let end = ui.paged(|ui| dump(ui, request));

    for warning in selection.warnings() {
        ui.print_err(&warning)?;
    }
    if let Some(warning) = ui.query().and_then(|query| query.warning()) {
        ui.warn(&format!("warning: --jq: {warning}"))?;
    }

    end?;
    Filter::ensure_judged(&selection.filters).map_err(|e| CliError::failed(e.to_string()))
}

fn dump(ui: &mut Ui, request: DumpLog) -> CliResult {
    let is_damaged = match request.paths {
        Paths::Unchecked(files) => print(ui, request.options, None, &files)?,
        Paths::Checked(paths) => act(ui, request.action, request.options, request.record_style, &paths)?,
    };

    if is_damaged {
        return Err(CliError::reported_with_exit_zero());
    }
    Ok(())
}

/// Returns whether any file is damaged.
fn act(
    ui: &mut Ui,
    action: Action,
    mut options: Options,
    style: Option<RecordStyle>,
    names: &[String],
) -> CliResult<bool> {
    let paths: Vec<PathBuf> = names.iter().map(PathBuf::from).collect();
    for path in &paths {
        match path.try_exists() {
            Ok(true) => {}
            Ok(false) if path.as_os_str() == "-" => {
                return Err(CliError::failed(
                    "a file's name tells its kind and its first offset, so standard input cannot be dumped; name the file",
                ));
            }
            Ok(false) => {
                return Err(CliError::failed(format!(
                    "{}: no such file or directory",
                    path.display()
                )));
            }
            Err(e) => return Err(CliError::failed(format!("{}: {e}", path.display()))),
        }
    }

    let dirs: Vec<_> = paths.iter().filter(|path| path.is_dir()).collect();
    let is_search = is_about_records(&options) && dirs.iter().all(|dir| kt_dump_log::has_segments(dir));

    match action {
        Action::Print if !dirs.is_empty() && is_search => {
            options.deep = true;
            options.print_data |= !options.selection.is_everything();

            let records = record_printer(ui, style, &mut options, &paths)?;
            print(ui, options, records, names)
        }
        // A list of files would look like a search that has found nothing.
        Action::Print if !dirs.is_empty() && !options.selection.is_everything() => Err(CliError::usage(
            "a directory without segments cannot be searched; give partitions, as in data/orders-*",
        )),
        Action::Print if !dirs.is_empty() => {
            warn_of_record_options(
                ui,
                &options,
                "a directory without segments; give partitions, as in data/orders-*",
            )?;
            verify::list(ui, &paths)
        }
        Action::Print => {
            paths.iter().try_for_each(|file| check_name(file))?;

            let records = record_printer(ui, style, &mut options, &paths)?;
            print(ui, options, records, names)
        }
        Action::Verify => {
            warn_of_record_options(ui, &options, "--verify")?;
            verify::run(ui, &paths)
        }
        Action::Salvage(extras) => {
            let records = record_printer(ui, style, &mut options, &paths)?;
            salvage::print(ui, options, records, &paths, extras)
        }
        Action::Copy(dir) => {
            warn_of_record_options(ui, &options, "--copy-to")?;
            salvage::copy(ui, &paths, &dir)
        }
    }
}

/// Returns `None` for Kafka's text or JSON, which are the only forms that indexes and producer snapshots have.
fn record_printer(
    ui: &mut Ui,
    style: Option<RecordStyle>,
    options: &mut Options,
    paths: &[PathBuf],
) -> CliResult<Option<RecordPrinter>> {
    let has_template = style.as_ref().is_some_and(|style| style.printing.template.is_some());
    let needs_records = has_template || options.max_records.is_some();

    match (paths.iter().find(|path| !has_records(path)), style) {
        (Some(other), _) if needs_records => Err(CliError::usage(format!(
            "-n and -f are for records, and {} has none; give segments, or the directory of a partition",
            other.display()
        ))),
        (None, Some(style)) => RecordPrinter::new(ui, style, options, paths).map(Some),
        (Some(_), _) | (None, None) => Ok(None),
    }
}

fn has_records(path: &Path) -> bool {
    let name = path.to_string_lossy();

    path.is_dir()
        || [".log", ".log.deleted", ".checkpoint"]
            .iter()
            .any(|end| name.ends_with(end))
}

fn is_about_records(options: &Options) -> bool {
    options.deep || options.skip_record_metadata || !options.selection.is_everything()
}

fn warn_of_record_options(ui: &mut Ui, options: &Options, with: &str) -> CliResult {
    if is_about_records(options) {
        ui.print_err(&format!(
            "warning: options that select or print records have no effect with {with}"
        ))?;
    }
    Ok(())
}

fn check_name(file: &Path) -> CliResult {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let stem = name.split('.').next().unwrap_or_default();
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);

    if NUMBERED_EXTENSIONS.contains(&extension) && stem.parse::<i64>().is_err() {
        return Err(CliError::failed(format!(
            "{}: the name must be the segment's base offset, as in 00000000000000000000.{extension}",
            file.display()
        )));
    }
    Ok(())
}

/// Prints the contents of the files. Returns whether any is damaged.
fn print(ui: &mut Ui, options: Options, mut records: Option<RecordPrinter>, files: &[String]) -> CliResult<bool> {
    if !options.verify_only && !options.sanity_only {
        ui.stop_at_closed_pipe();
    }

    let json = json_of(ui.format())?;
    let selection = Arc::clone(&options.selection);
    let wants_records = options.max_records != Some(0);

    let is_damaged = Dump::new(&mut DumpTerminal::new(ui, records.as_mut()), options, json)
        .print(files)
        .map_err(dump_failed)?;

    if let Some(records) = &records {
        records.report_left_out(ui)?;
    }

    if ui.shows_tables() && wants_records {
        if selection.has_found_nothing() {
            ui.note("No record matches. These files may not cover the offsets or the time.")?;
        } else if records.is_some_and(|records| !records.has_printed()) {
            ui.note("No record was found.")?;
        }
    }
    Ok(is_damaged)
}

fn json_of(format: Format) -> CliResult<Option<Json>> {
    match format {
        Format::Json => Ok(Some(Json::array())),
        Format::Jsonl => Ok(Some(Json::lines())),
        Format::Kafka | Format::Table => Ok(None),
        Format::Csv => Err(CliError::usage(
            "dump-log does not support csv. Use kafka, json or jsonl",
        )),
    }
}

/// Where the engine prints.
struct DumpTerminal<'a> {
    ui: &'a mut Ui,
    records: Option<&'a mut RecordPrinter>,
}

impl<'a> DumpTerminal<'a> {
    fn new(ui: &'a mut Ui, records: Option<&'a mut RecordPrinter>) -> Self {
        Self { ui, records }
    }
}

impl Terminal for DumpTerminal<'_> {
    fn out(&mut self) -> &mut dyn Write {
        self.ui.out()
    }

    fn query(&self) -> Option<Arc<Query>> {
        let query = self.ui.query().filter(|query| query.always_ends());

        // With `-o json`, the expression gets all records as one array.
        query.filter(|_| self.ui.format() == Format::Jsonl).cloned()
    }

    fn out_after_query(&mut self) -> &mut dyn Write {
        self.ui.out_after_query()
    }

    fn out_file(&self) -> io::Result<Option<OutFile>> {
        let Some(file) = self.ui.out_file()? else {
            return Ok(None);
        };
        let is_append_mode = system::is_append_mode(&file)?;
        Ok(Some(OutFile { file, is_append_mode }))
    }

    fn record(&mut self, shown: &Shown) -> kt_dump_log::Result<bool> {
        match &mut self.records {
            Some(records) => records.print(self.ui, shown),
            None => Ok(false),
        }
    }

    fn tell(&mut self, line: &str) -> io::Result<()> {
        self.ui.print_err(line).map_err(CliError::into_io)
    }

    fn warn_of_damage(&mut self, file: &str, bad_checksums: u64) -> io::Result<()> {
        let damage = match bad_checksums {
            0 => "has bytes that are not a batch".to_owned(),
            _ => format!(
                "has {}, whose records may be wrong",
                count(bad_checksums as usize, "bad checksum")
            ),
        };
        let salvage = format!("kt dump-log --salvage {}", shell_word(file));

        let warning = format!("warning: {file} {damage}. To get only its intact records: {salvage}");
        self.ui.note(&warning).map_err(CliError::into_io)
    }

    fn progress(&self, total_bytes: u64, while_printing: bool) -> Box<dyn Fn(u64) + Sync> {
        let is_shown = !(while_printing && self.ui.out_is_terminal());
        let bar = self.ui.progress_if(is_shown, Work::Bytes(Some(total_bytes)));
        Box::new(move |done| bar.set(done))
    }
}

fn dump_failed(e: kt_dump_log::Error) -> CliError {
    match e {
        kt_dump_log::Error::Output(e) => CliError::Io(e),
        other => CliError::failed(other.to_string()),
    }
}
