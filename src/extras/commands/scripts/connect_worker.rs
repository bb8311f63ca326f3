//! `connect-distributed.sh` and `connect-standalone.sh` (Kafka: `ConnectDistributed`, `ConnectStandalone`): run a worker.

use kt_client::props::Properties;
use kt_connect::{Access, Mode, Worker};
use kt_formats::text;
use kt_frame::args::help;
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::cluster::properties_file;
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::server::LogArgs;
use kt_frame::{CliError, CliResult, Ui, runs};

pub static DISTRIBUTED: Tool = Tool {
    script: "connect-distributed",
    names: &["connect-distributed"],
    about: "Runs a Kafka Connect worker with a connect-distributed.properties, until it is stopped. It keeps its \
            connectors in the same topics as Apache Kafka's worker, has the built-in plugins, and serves its group alone.",
    grammar: Grammar::Own,
    run: runs!(distributed),
    summary: "Run a Connect worker that keeps its connectors in topics",
    purpose: Purpose::Records,
    examples: &[(
        "kt connect-distributed FILE",
        "Serve Connect's REST API, on 127.0.0.1:8083 by default",
    )],
    ..Tool::DEFAULT
};

pub static STANDALONE: Tool = Tool {
    script: "connect-standalone",
    names: &["connect-standalone"],
    about: "Runs a Kafka Connect worker with a connect-standalone.properties, until it is stopped. Each further file is \
            a connector, as properties or as JSON. The offsets of sources are kept in a file.",
    grammar: Grammar::Own,
    run: runs!(standalone),
    summary: "Run connectors from files in a Connect worker",
    purpose: Purpose::Records,
    examples: &[("kt connect-standalone FILE FILE", "Run a worker with one connector")],
    ..Tool::DEFAULT
};

/// The script's exit codes if the worker does not start, and if a connector does not.
const WORKER_EXIT: u8 = 2;
const CONNECTOR_EXIT: u8 = 3;

async fn distributed(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let usage = "USAGE: connect-distributed.sh [-daemon] connect-distributed.properties";
    run(ui, line, Mode::Distributed, usage).await
}

async fn standalone(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let usage = "USAGE: connect-standalone.sh [-daemon] connect-standalone.properties [connector1.properties \
                 connector2.json ...]";
    run(ui, line, Mode::Standalone, usage).await
}

fn failed(file: &str, why: &str, script_exit: u8) -> CliError {
    let message = format!("{file}: {why}");
    CliError::Failed { message, script_exit }
}

fn load(ui: &Ui, file: &str, script_exit: u8) -> CliResult<Properties> {
    std::fs::metadata(file).map_err(|e| failed(file, &e.to_string(), script_exit))?;
    properties_file::read(ui.dialect(), file).map_err(|e| CliError::Failed {
        message: e.text().to_owned(),
        script_exit,
    })
}

/// A connector's file as text, and as properties unless it is JSON.
fn read_connector(ui: &Ui, file: &str) -> CliResult<(String, Properties)> {
    let text = text::read_settings_or_windows_1252(file).map_err(|e| failed(file, &e.to_string(), CONNECTOR_EXIT))?;
    let props = match text.trim_start().starts_with('{') {
        true => Properties::new(),
        false => load(ui, file, CONNECTOR_EXIT)?,
    };
    Ok((text, props))
}

async fn run(ui: &mut Ui, line: Line, mode: Mode, usage: &str) -> CliResult {
    let is_daemon = line.words.first().is_some_and(|word| word == "-daemon");
    let words = &line.words[usize::from(is_daemon)..];
    let (file, connector_files) = match words {
        _ if words.iter().any(|word| word == "--help") => return help::answer_with_usage(ui, line.tool, usage),
        [] => return Err(CliError::usage(usage)),
        [file, rest @ ..] if mode == Mode::Standalone => (file, rest),
        [_, _, ..] if ui.dialect().has_safeguards() => {
            return Err(CliError::usage(
                "a distributed worker takes one file, and its connectors through the REST API",
            ));
        }
        [file, ..] => (file, &[][..]),
    };
    if is_daemon {
        let log = if mode == Mode::Standalone {
            "connectStandalone.out"
        } else {
            "connectDistributed.out"
        };
        return kt_frame::process::daemon::start(ui, line.tool, log, words);
    }
    let mut props = load(ui, file, WORKER_EXIT)?;
    props.override_with(&kt_frame::cluster::route::properties(&ui.common)?);
    let connectors = connector_files
        .iter()
        .map(|file| read_connector(ui, file))
        .collect::<CliResult<Vec<_>>>()?;
    LogArgs::default().install()?;
    let mut signal = ShutdownSignal::listen()?;
    let access = Access {
        defaults_to_all_interfaces: !ui.dialect().has_safeguards(),
        ..Access::default()
    };
    let worker = tokio::select! {
        started = Worker::start(&props, mode, access) => started.map_err(|e| failed(file, e.text(), WORKER_EXIT))?,
        interrupted = signal.requested() => return Err(interrupted),
    };
    for (file, (text, props)) in connector_files.iter().zip(connectors) {
        if let Err(e) = worker.create_connector(text, props).await {
            // The connector's error is the one that matters.
            let _ = worker.stop().await;
            return Err(failed(file, e.text(), CONNECTOR_EXIT));
        }
    }
    tracing::info!("Kafka Connect started at {}", worker.bound_urls().join(", "));
    let end = worker.run_until(async { drop(signal.requested().await) }).await;
    end.map_err(|e| CliError::failed(e.text()))
}
