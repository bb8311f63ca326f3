//! `zookeeper-shell.sh`: the commands `ls` and `get`, on a real ZooKeeper or on the stand-in. Courses and health checks
//! use them to see which brokers are up.

use kt_client::props::Properties;
use kt_frame::args::tool::Line;
use kt_frame::cluster::Session;
use kt_frame::cluster::zookeeper::connect_timeout;
use kt_frame::{CliError, CliResult, Ui};
use kt_node_setup::zookeeper::Reader;
use tokio::io::{AsyncBufReadExt, BufReader};

const USAGE: &str = "USAGE: zookeeper-shell.sh zookeeper_host:port[/path] [args...]";

/// What ZooKeeper's client prints once it has a session. Scripts skip it with `tail -1`.
const CONNECTED: &str = "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null";

pub(super) async fn run(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let Some((address, command)) = line.words.split_first().filter(|(first, _)| !first.starts_with('-')) else {
        return Err(CliError::failed(USAGE));
    };

    writeln!(ui.out(), "Connecting to {address}")?;
    if command.is_empty() {
        writeln!(ui.out(), "Welcome to ZooKeeper!\nJLine support is disabled")?;
    }
    ui.flush()?;

    let reader = connect(ui, address).await?;
    writeln!(ui.out(), "{CONNECTED}")?;

    if command.is_empty() {
        return read_commands(ui, address).await;
    }
    let words: Vec<_> = command.iter().flat_map(|word| word.split_whitespace()).collect();
    execute(ui, &reader, &words).await
}

async fn connect(ui: &Ui, address: &str) -> CliResult<Reader> {
    let connected = Reader::connect(address, connect_timeout(ui, &Properties::new())?).await;

    connected.map_err(|e| CliError::failed(e.to_string()))
}

/// As in ZooKeeper's shell, the last command decides the exit code.
async fn read_commands(ui: &mut Ui, address: &str) -> CliResult {
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    let mut last = Ok(());
    ui.flush()?;

    while let Some(line) = lines.next_line().await? {
        let words: Vec<_> = line.split_whitespace().collect();
        match words[..] {
            [] => continue,
            ["quit"] => break,
            _ => {}
        }

        // A reader of the stand-in has the nodes of the moment at which it has connected.
        let reader = connect(ui, address).await?;
        last = execute(ui, &reader, &words).await;
        if let Err(e) = &last {
            ui.print_err(&e.to_string())?;
        }
        ui.flush()?;
    }
    last.map_err(|_| CliError::reported())
}

async fn execute(ui: &mut Ui, reader: &Reader, words: &[&str]) -> CliResult {
    let printed = match *words {
        ["ls" | "get", path] if !path.starts_with('/') => {
            return Err(CliError::failed("Path must start with / character"));
        }
        ["ls", path] => {
            let children = reader.children(path).await;
            children.map(|names| format!("[{}]", names.into_iter().collect::<Vec<_>>().join(", ")))
        }
        ["get", path] => {
            let data = reader.data(path).await;
            data.map(|text| if text.is_empty() { "null".to_owned() } else { text })
        }
        _ => {
            return Err(CliError::failed(
                "kt only reads ZooKeeper, with 'ls PATH' and 'get PATH'. Change a cluster through its brokers, as with \
                 kafka-topics.sh",
            ));
        }
    };

    let text = printed.map_err(|e| CliError::failed(e.to_string()))?;
    Ok(writeln!(ui.out(), "{text}")?)
}
