//! `kafka-metadata-shell.sh`: shows the metadata in a snapshot or log segment of `__cluster_metadata` as a tree (Kafka:
//! `MetadataShell`).
//!
//! `kt` extensions: the file without `--snapshot`, files of a running broker, and `-o json|jsonl|csv|table` for `ls`,
//! `cat`, `find` and `tree`.

mod prompt;

use std::io::ErrorKind;
use std::path::Path;

use kt_formats::log::inspect::{InspectError, LogFile};
use kt_formats::log::log_dir::{DirLock, LOCK_FILE};
use kt_frame::args::argparse::Spec;
use kt_frame::args::extensions::take_value;
use kt_frame::args::help;
use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::ui::progress::Work;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Tool, Ui};
use kt_metadata_shell::command::{self, Request};
use kt_metadata_shell::{Finding, Node, Session, load};
use serde_json::json;

pub static TOOL: Tool = Tool {
    script: "kafka-metadata-shell",
    names: &["metadata-shell"],
    about: "The Apache Kafka metadata shell",
    opts: opt::TABLE,
    grammar: Grammar::Own,
    run: kt_frame::runs!(run),
    summary: "Browse the metadata in a snapshot or log segment",
    purpose: Purpose::Files,
    ends_with_command: true,
    shapes: &[&NODES],
    examples: &[
        (
            "kt metadata-shell SNAPSHOT",
            "Browse a snapshot of a cluster's metadata",
        ),
        (
            "kt metadata-shell SNAPSHOT tree /image/cluster",
            "Print the registered brokers and controllers",
        ),
    ],
    ..Tool::DEFAULT
};

kt_frame::options! {
    SNAPSHOT = Opt::value("snapshot", "SNAPSHOT")
        .short('s')
        .help("Snapshot (.checkpoint) or log segment (.log) of __cluster_metadata."),
}

static NODES: Shape = Shape {
    action: "",
    columns: &[
        table::text("path", "path of the file or directory"),
        table::text("type", "file or directory"),
        table::text("value", "content of a file"),
    ],
};

const SPEC: Spec = Spec {
    prog: "kafka-metadata-shell",
    usage: &[
        "kafka-metadata-shell [-h] --snapshot SNAPSHOT",
        "                     [command [command ...]]",
    ],
    opts: opt::TABLE,
    required: &[opt::SNAPSHOT],
    words: Some("command"),
    ..Spec::DEFAULT
};

async fn run(ui: &mut Ui, _: &kt_frame::cluster::Session, line: Line) -> CliResult {
    let dialect = ui.dialect();
    let mut words = line.words;
    let mut format = None;
    if dialect.has_extensions() {
        format = take_value(&mut words, &["--output", "-o"])?.filter(|name| name != "kafka");
        if words.first().is_some_and(|word| !word.starts_with('-')) && !words.iter().any(|word| names_snapshot(word)) {
            words.insert(0, format!("--{}", opt::SNAPSHOT));
        }
    }
    let Some(options) = SPEC.parse(&words)? else {
        return Err(help::answer(ui, line.tool)?);
    };
    let path = Path::new(options.value(opt::SNAPSHOT).unwrap_or_default());
    // A file can be read while a broker appends to it, but Kafka's shell refuses.
    let _lock = if dialect.keeps_quirks() { lock(path)? } else { None };
    let log = LogFile::open(path).map_err(|e| cannot_open(ui, e))?;
    let mut rejected = 0;
    let spinner = ui.progress(Work::Waiting("reading the metadata"));
    let image = load(&log, !dialect.keeps_quirks(), &mut |finding| {
        rejected += u64::from(matches!(finding, Finding::Rejected { .. }));
        Ok(report(ui, finding).map_err(CliError::into_io)?)
    })
    .map_err(shell_failed)?;
    drop(spinner);
    if rejected > 0 {
        ui.note(&format!(
            "{rejected} records refer to metadata that is not in this file; it may be in earlier segments"
        ))?;
    }
    let session = Session::new(&image, dialect.keeps_quirks());
    if options.words.is_empty() {
        if format.is_some() {
            return Err(CliError::usage("--output needs a command, such as ls or tree"));
        }
        writeln!(ui.out(), "Loading...\nStarting...")?;
        return prompt::run(ui, &session);
    }
    let all_found = match (command::parse(&options.words, false), format) {
        (Ok(Request::Run(command, arguments)), Some(format)) => {
            ui.set_format(&format)?;
            sheet(session.rows(command, &arguments).map_err(shell_failed)?).print(ui)?;
            true
        }
        (Ok(Request::Run(command, arguments)), None) => {
            session.run(ui.out(), command, &arguments, None).map_err(shell_failed)?
        }
        (Ok(Request::Help(command)), _) => {
            command.print_help(ui.out())?;
            true
        }
        (Ok(Request::Nothing), _) => true,
        (Err(message), _) => {
            writeln!(ui.out(), "{message}")?;
            false
        }
    };
    match all_found {
        true => Ok(()),
        false => Err(CliError::reported_with_exit_zero()),
    }
}

fn sheet(nodes: Vec<Node>) -> Sheet {
    let mut sheet = Sheet::new(&NODES);
    for Node { path, content } in nodes {
        let kind = if content.is_some() { "file" } else { "directory" };
        sheet.push(vec![json!(path), json!(kind), json!(content)]);
    }
    sheet
}

fn shell_failed(e: kt_metadata_shell::Error) -> CliError {
    match e {
        kt_metadata_shell::Error::Output(e) => CliError::Io(e),
        other => CliError::failed(other.to_string()),
    }
}

/// Whether a word is `--snapshot`, `-s` or a shorter form.
fn names_snapshot(word: &str) -> bool {
    word.starts_with("-s") || word.starts_with("--s")
}

/// Locks the log directory that the file belongs to, if a broker has used it.
fn lock(file: &Path) -> CliResult<Option<DirLock>> {
    let parent = |path: &Path| path.parent().filter(|p| !p.as_os_str().is_empty()).map(Path::to_owned);
    let partition = parent(file).unwrap_or_else(|| file.to_owned());
    let log_dir = parent(&partition).unwrap_or(partition);
    if !log_dir.join(LOCK_FILE).exists() {
        return Ok(None);
    }
    let locked = DirLock::acquire(&log_dir);
    locked.map(Some).map_err(|_| {
        let log_dir = std::path::absolute(&log_dir).unwrap_or(log_dir);
        CliError::failed(format!(
            "Unexpected error: Unable to lock {}. Please ensure that no broker or controller process is using this \
             directory before proceeding.",
            log_dir.display()
        ))
    })
}

/// Reports what Kafka's shell logs. `kt` only reports damage.
fn report(ui: &mut Ui, finding: Finding) -> CliResult {
    const READER: &str = "org.apache.kafka.metadata.util.SnapshotFileReader";
    match finding {
        Finding::Damaged { position } => {
            ui.print_err(&format!("the checksum of the batch at position {position} is wrong"))
        }
        Finding::Control { kind, offset } => ui.log_again(
            &format!("Ignoring control record with type {} at offset {offset}", kind.name()),
            READER,
        ),
        Finding::Unreadable { offset, why } => {
            ui.report(&format!("cannot read the record at offset {offset}: {why}"), |ui| {
                ui.log(
                    "ERROR",
                    &format!("unable to read metadata record at offset {offset}"),
                    READER,
                )?;
                ui.print_err(&why)
            })
        }
        Finding::Rejected { offset, why } => ui.as_in_kafka(|ui| {
            let text = format!("Encountered shell fault: Error loading metadata log record from offset {offset}");
            ui.log("ERROR", &text, "org.apache.kafka.server.fault.LoggingFaultHandler")?;
            ui.print_err(&why)
        }),
    }
}

/// Kafka's script reports Java's exception.
fn cannot_open(ui: &Ui, e: InspectError) -> CliError {
    let InspectError::Io { path, source } = &e else {
        return e.into();
    };
    let class = match source.kind() {
        ErrorKind::NotFound => "java.nio.file.NoSuchFileException",
        ErrorKind::PermissionDenied => "java.nio.file.AccessDeniedException",
        _ => return e.into(),
    };
    ui.worded(CliError::failed(format!("Unexpected error: {class}: {path}")), e.into())
}
