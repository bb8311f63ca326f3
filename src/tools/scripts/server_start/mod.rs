//! `kafka-server-start.sh`: starts the embedded broker with a server.properties, as Kafka's script starts the real one.
//!
//! Formats the data directory if necessary. Kafka requires `kafka-storage.sh format` first.

mod jaas_file;

use kt_broker::Cluster;
use kt_frame::args::help;
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::server;
use kt_frame::{CliError, CliResult, Ui};

pub static TOOL: Tool = Tool {
    script: "kafka-server-start",
    names: &["server-start"],
    about: "Starts the embedded broker with a server.properties.",
    opts: &[],
    grammar: Grammar::Own,
    run: kt_frame::runs!(run),
    summary: "Start a broker with a server.properties",
    purpose: Purpose::Broker,
    ..Tool::DEFAULT
};

const USAGE: &str = "USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*";

async fn run(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let mut words = line.words.as_slice();
    let mut in_background = false;
    if let [first, rest @ ..] = words
        && first == "-daemon"
    {
        words = rest;
        in_background = true;
    }
    let [file, rest @ ..] = words else {
        return Err(CliError::usage(USAGE));
    };
    if file == "--help" {
        return help::answer_with_usage(ui, &TOOL, USAGE);
    }
    let mut overrides = Vec::new();
    let mut rest = rest.iter();
    while let Some(word) = rest.next() {
        match (word.strip_prefix("--override="), word.as_str()) {
            (Some(pair), _) => overrides.push(pair.to_owned()),
            (None, "--override") => {
                overrides.push(
                    rest.next()
                        .cloned()
                        .ok_or_else(|| CliError::usage("--override requires property=value"))?,
                );
            }
            _ => return Err(CliError::usage(format!("Found non argument parameters: {word}"))),
        }
    }
    if in_background {
        // The script's name is how `kafka-server-stop.sh` finds the broker.
        return kt_frame::process::daemon::start(ui, &TOOL, "kafkaServer.out", words);
    }

    let mut props = server::read_properties(std::path::Path::new(file))?;
    props.extend(server::parse_overrides(&overrides)?);
    super::zookeeper::configure_broker(ui, &mut props).await?;

    let builder = Cluster::builder()
        .configs(jaas_file::settings(&std::env::var("KAFKA_OPTS").unwrap_or_default())?)
        .configs(props);
    // The server blocks on its own multi-threaded runtime, so it needs a thread outside this one.
    std::thread::scope(|scope| {
        let served = scope.spawn(|| server::serve_as_kafka(ui, builder)).join();
        served.unwrap_or_else(|_| Err(CliError::failed("the broker panicked")))
    })
}
