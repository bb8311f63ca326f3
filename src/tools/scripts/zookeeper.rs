//! ZooKeeper's scripts, for courses and Compose files from before Kafka 4. kt has no ZooKeeper of its own:
//! `zookeeper-server-start.sh` runs a KRaft controller, and brokers with `zookeeper.connect` join it.

use std::path::Path;

use kt_broker::config::Props;
use kt_frame::args::tool::{Grammar, Line};
use kt_frame::cluster::Session;
use kt_frame::process::daemon;
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::server::{LogArgs, read_properties};
use kt_frame::{CliError, CliResult, Tool, Ui};
use kt_node_setup::zookeeper::{self, CONNECT, Config, Mode, Server};

use super::server_stop;

const LOG_CLASS: &str = "org.apache.zookeeper.server.NIOServerCnxnFactory";

pub static SCRIPTS: &[&Tool] = &[&START, &STOP, &SHELL];

pub static START: Tool = Tool {
    script: zookeeper::START_SCRIPT,
    names: &[zookeeper::START_SCRIPT],
    grammar: Grammar::Own,
    run: kt_frame::runs!(start),
    ..Tool::DEFAULT
};

static STOP: Tool = Tool {
    script: "zookeeper-server-stop",
    names: &["zookeeper-server-stop"],
    run: kt_frame::runs!(stop),
    ..START
};

static SHELL: Tool = Tool {
    script: "zookeeper-shell",
    names: &["zookeeper-shell"],
    run: kt_frame::runs!(super::zookeeper_shell::run),
    ..START
};

async fn start(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    match &line.words[..] {
        [option, file] if option == "-daemon" => daemon::start(ui, &START, "zookeeper.out", std::slice::from_ref(file)),
        [file] if !file.starts_with('-') => {
            let props = read_properties(Path::new(file))?;
            let config = Config::new(&props).map_err(|e| CliError::failed(format!("{file}: {e}")))?;

            LogArgs::default().install()?;
            serve(ui, &config).await
        }
        _ => Err(CliError::failed(
            "USAGE: zookeeper-server-start.sh [-daemon] zookeeper.properties",
        )),
    }
}

async fn serve(ui: &mut Ui, config: &Config) -> CliResult {
    let mut signal = ShutdownSignal::listen()?;
    let server = Server::start(config)
        .await
        .map_err(|e| CliError::failed(e.to_string()))?;

    writeln!(
        ui.out(),
        "kt runs a KRaft controller in place of ZooKeeper. Brokers join it through zookeeper.connect."
    )?;
    // Scripts wait for this line of ZooKeeper's.
    let line = format!("binding to port {}/{}", config.host, server.local_addr()?);
    ui.log_to_stdout(&line, LOG_CLASS)?;
    ui.flush()?;

    tokio::select! {
        served = server.serve() => served?,
        _ = signal.requested() => {}
    }

    server.stop().await;
    Ok(())
}

/// Completes the settings of a broker with `zookeeper.connect`, and says how it will run.
pub(super) async fn configure_broker(ui: &mut Ui, props: &mut Props) -> CliResult {
    let mut on_wait = |address: &str| {
        // The broker can start even if nobody reads stderr.
        let _ = writeln!(ui.err(), "waiting for zookeeper-server-start.sh at {address}");
    };
    let mode = zookeeper::configure_broker(props, &mut on_wait).await;

    match mode.map_err(|e| CliError::failed(e.to_string()))? {
        Mode::Kraft => Ok(()),
        Mode::Member { address, broker_id } => {
            ui.print_err(&format!("joining the KRaft controller at {address} as broker {broker_id}"))
        }
        Mode::StillSingleNode { dir } => ui.print_err(&format!(
            "{} has the data of a single-node cluster, so {CONNECT} is not used",
            dir.display()
        )),
        Mode::NewSingleNode(obstacle) => ui.warn(&format!(
            "{obstacle}, so this broker starts as a single-node cluster; to join other brokers later, it needs an empty log.dirs"
        )),
    }
}

async fn stop(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    if line.words.iter().any(|word| word.starts_with('-')) {
        return Err(CliError::failed("USAGE: zookeeper-server-stop.sh"));
    }

    if server_stop::stop_script(START.script)? == 0 {
        writeln!(ui.out(), "No zookeeper server to stop")?;
        return Err(CliError::reported());
    }
    Ok(())
}
