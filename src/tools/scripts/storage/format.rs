//! `format`: writes the first files of a new node.

use kt_formats::features::METADATA_VERSION;
use kt_formats::internal_topic::uuid_text;
use kt_frame::args::argparse::Namespace;
use kt_frame::ui::Format;
use kt_frame::ui::table::{Shape, Sheet, text};
use kt_frame::{CliError, CliResult, Ui};
use kt_node_setup::storage::{Event, FormatOptions, Formatter, InitialControllers};
use serde_json::json;

use super::{cli_error, opt};

pub static FORMATTED: Shape = Shape {
    action: super::FORMAT,
    columns: &[
        text("log_dir", "the directory that was formatted"),
        text("directory_id", "its new ID"),
        text("cluster_id", "the cluster it belongs to now"),
        text("metadata_version", "the metadata version of a new cluster"),
    ],
};

pub fn run(ui: &mut Ui, line: &Namespace) -> CliResult {
    let config = super::load_config(ui, line)?;
    let options = options(line);
    let formatter = Formatter::new(config, &options).map_err(cli_error)?;

    let formatted = formatter
        .run(&mut |event| print_event(ui, &formatter, event).map_err(CliError::into_io))
        .map_err(cli_error)?;
    if ui.format() == Format::Kafka {
        return Ok(());
    }

    let mut sheet = Sheet::new(&FORMATTED);
    for directory in formatted {
        sheet.push(vec![
            json!(directory.dir),
            json!(uuid_text(directory.directory_id.as_bytes())),
            json!(options.cluster_id),
            json!(formatter.metadata_version().name()),
        ]);
    }
    sheet.print(ui)
}

fn options(line: &Namespace) -> FormatOptions<'_> {
    // The parser accepts at most one of these options.
    let initial_controllers = match line.value(opt::INITIAL_CONTROLLERS) {
        Some(list) => InitialControllers::Listed(list),
        None if line.has(opt::STANDALONE) => InitialControllers::Standalone,
        None if line.has(opt::NO_INITIAL_CONTROLLERS) => InitialControllers::JoinsLater,
        None => InitialControllers::Unspecified,
    };

    FormatOptions {
        cluster_id: line.value(opt::CLUSTER_ID).unwrap_or_default(),
        release_version: line.value(opt::RELEASE_VERSION),
        features: line.all(opt::FEATURE).collect(),
        scram_users: line.all(opt::ADD_SCRAM).collect(),
        initial_controllers,
        ignore_formatted: line.has(opt::IGNORE_FORMATTED),
    }
}

fn print_event(ui: &mut Ui, formatter: &Formatter, event: Event<'_>) -> CliResult {
    let is_text = ui.format() == Format::Kafka;

    match event {
        Event::Unreadable { file, error } => {
            let text = format!("Error while reading meta.properties file {}\n{error}", file.display());
            ui.log(
                "ERROR",
                &text,
                "org.apache.kafka.metadata.properties.MetaPropertiesEnsemble",
            )?;
        }
        Event::Skipped { dir } => {
            let line = format!("I/O error trying to read log directory {dir}. Ignoring...");
            if is_text {
                writeln!(ui.out(), "{line}")?;
            } else {
                ui.print_err(&line)?;
            }
        }
        // The rows say the rest.
        _ if !is_text => {}
        Event::AllFormatted => writeln!(ui.out(), "All of the log directories are already formatted.")?,
        Event::Bootstrapping => writeln!(ui.out(), "Bootstrap metadata: {}", formatter.bootstrap_text())?,
        Event::Formatting { dir, kind } => {
            let version = formatter.metadata_version();
            writeln!(ui.out(), "Formatting {kind} {dir} with {METADATA_VERSION} {version}.")?;
        }
    }
    Ok(())
}
