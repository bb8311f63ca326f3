//! `kafka-storage.sh`: formats the directories of a node, and shows what they belong to (Kafka: `StorageTool`).
//!
//! `kt_node_setup::storage` does the work.

mod format;
mod info;

use kt_broker::metadata::topics::new_topic_id;
use kt_formats::internal_topic::uuid_text;
use kt_frame::args::argparse::{Command, Invoked, Namespace, Program, Spec};
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::ui::table::{Shape, Sheet, text};
use kt_frame::{CliError, CliResult, Opt, Ui};
use kt_node_setup::storage::{Error, ServerConfig};
use serde_json::json;

use super::feature_levels;

kt_frame::options! {
    CONFIG = Opt::value("config", "CONFIG").short('c').help("The node's server.properties."),
    CLUSTER_ID = Opt::value("cluster-id", "CLUSTER_ID").short('t').help("The cluster's ID. random-uuid prints a new one."),
    ADD_SCRAM = Opt::value("add-scram", "ADD_SCRAM").short('S').help(
        "A SCRAM user of the new cluster, such as 'SCRAM-SHA-256=[name=alice,password=alice-secret]' or \
         'SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"N3E=\",saltedpassword=\"YCE=\"]'. Repeatable.",
    ),
    IGNORE_FORMATTED = Opt::flag("ignore-formatted").short('g').help(
        "Skip directories that are formatted already. Without this option they are an error.",
    ),
    RELEASE_VERSION = Opt::value("release-version", "RELEASE_VERSION").short('r').help(
        "The metadata version, which determines the level of every feature: 3.3-IV3 or later. The default is the newest.",
    ),
    FEATURE = Opt::value("feature", "FEATURE").short('f').help("A feature and its level, such as group.version=1. Repeatable."),
    STANDALONE = Opt::flag("standalone").short('s').help(
        "Make this controller the only voter of a dynamic quorum. controller.quorum.voters must not be set.",
    ),
    NO_INITIAL_CONTROLLERS = Opt::flag("no-initial-controllers").short('N').help(
        "Format a node that joins a dynamic quorum later. controller.quorum.voters must not be set.",
    ),
    INITIAL_CONTROLLERS = Opt::value("initial-controllers", "INITIAL_CONTROLLERS").short('I').help(
        "The voters of a dynamic quorum, as id@host:port:directory-id,... Use the same list for every node. \
         controller.quorum.voters must not be set.",
    ),
}

const INFO: &str = "info";
const FORMAT: &str = "format";
const VERSION_MAPPING: &str = "version-mapping";
const FEATURE_DEPENDENCIES: &str = "feature-dependencies";
const RANDOM_UUID: &str = "random-uuid";

const PROG: &str = "kafka-storage";

const COMMANDS: &[Command] = &[
    Command {
        name: INFO,
        about: "Show which cluster and node the log directories belong to.",
        spec: Spec {
            prog: PROG,
            usage: &["kafka-storage info [-h] --config CONFIG"],
            opts: &[*opt::CONFIG],
            required: &[opt::CONFIG],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: FORMAT,
        about: "Format the log directories of a new node.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-storage format [-h] --config CONFIG --cluster-id CLUSTER_ID",
                "              [--add-scram ADD_SCRAM] [--ignore-formatted]",
                "              [--release-version RELEASE_VERSION]",
                "              [--feature FEATURE] [--standalone |",
                "              --no-initial-controllers |",
                "              --initial-controllers INITIAL_CONTROLLERS]",
            ],
            opts: opt::TABLE,
            required: &[opt::CLUSTER_ID, opt::CONFIG],
            at_most_one: &[opt::STANDALONE, opt::NO_INITIAL_CONTROLLERS, opt::INITIAL_CONTROLLERS],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: VERSION_MAPPING,
        about: "Show the feature levels that a metadata version stands for.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-storage version-mapping [-h]",
                "              [--release-version RELEASE_VERSION]",
            ],
            opts: &[*opt::RELEASE_VERSION],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: FEATURE_DEPENDENCIES,
        about: "Show what feature levels depend on.",
        spec: Spec {
            prog: PROG,
            usage: &["kafka-storage feature-dependencies [-h] --feature FEATURE"],
            opts: &[*opt::FEATURE],
            required: &[opt::FEATURE],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: RANDOM_UUID,
        about: "Print a random ID for a cluster or a directory.",
        spec: Spec {
            prog: PROG,
            usage: &["kafka-storage random-uuid [-h]"],
            ..Spec::DEFAULT
        },
    },
];

const PROGRAM: Program = Program {
    global: Spec {
        prog: PROG,
        usage: &[
            "kafka-storage [-h]",
            "              {info,format,version-mapping,feature-dependencies,random-uuid}",
            "              ...",
        ],
        ..Spec::DEFAULT
    },
    commands: COMMANDS,
    help_exit: 0,
    expand_files: true,
    terse_errors: false,
};

static UUID: Shape = Shape {
    action: RANDOM_UUID,
    columns: &[text("uuid", "a random ID")],
};

pub static TOOL: Tool = Tool {
    script: PROG,
    names: &["storage"],
    about: "The Kafka storage tool.",
    commands: COMMANDS,
    grammar: Grammar::Own,
    run: kt_frame::runs!(run),
    summary: "Format the directories of a node",
    purpose: Purpose::Files,
    examples: &[
        ("kt storage random-uuid", "Print an ID for a new cluster"),
        (
            "kt storage version-mapping --release-version 4.2",
            "Show the feature levels of clusters formatted for Kafka 4.2",
        ),
    ],
    shapes: &[
        &info::DIRECTORIES,
        &format::FORMATTED,
        &feature_levels::LEVELS,
        &feature_levels::DEPENDENCIES,
        &UUID,
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let Invoked { command, options, .. } = PROGRAM.read(ui, &line)?;
    match command {
        INFO => info::run(ui, &options),
        FORMAT => format::run(ui, &options),
        VERSION_MAPPING => feature_levels::version_mapping(ui, options.value(opt::RELEASE_VERSION)),
        FEATURE_DEPENDENCIES => {
            let features = options.all(opt::FEATURE).map(parse_dependent);
            feature_levels::dependencies(ui, features, |name, level, _| {
                format!("Feature level {level} is not supported for feature {name}")
            })
        }
        _ => random_uuid(ui),
    }
}

fn random_uuid(ui: &mut Ui) -> CliResult {
    let id = uuid_text(new_topic_id().as_bytes());
    if ui.format() == Format::Kafka {
        return Ok(writeln!(ui.out(), "{id}")?);
    }
    let mut sheet = Sheet::new(&UUID);
    sheet.push(vec![json!(id)]);
    sheet.print(ui)
}

/// Reads the file that `--config` names.
fn load_config(ui: &Ui, options: &Namespace) -> CliResult<ServerConfig> {
    let path = options.value(opt::CONFIG).unwrap_or_default();
    ServerConfig::load(path, options.has(opt::STANDALONE)).map_err(|e| match e {
        // Kafka prints only the path.
        Error::ConfigFile(e) if e.exception() == "NoSuchFileException" => {
            let plain = format!("there is no file {path}; --config names the node's server.properties");
            ui.worded(e.into(), CliError::failed(plain))
        }
        e => cli_error(e),
    })
}

fn cli_error(error: Error) -> CliError {
    match error {
        Error::Refused(message) => CliError::failed(message),
        Error::Exception(e) => CliError::Exception(e),
        Error::ConfigFile(e) => CliError::Request(e),
        Error::Io(e) => CliError::Io(e),
    }
}

/// Parses the value of `feature-dependencies --feature`, whose errors Kafka words differently from those of `format`.
///
/// # Errors
/// It is not `FEATURE=LEVEL`.
fn parse_dependent(text: &str) -> CliResult<(String, i16)> {
    let Some((name, level)) = text.split_once('=') else {
        return Err(CliError::failed(format!(
            "Invalid feature format: {text}. Expected format: 'feature=version' (e.g. 'group.version=1')"
        )));
    };
    let name = name.trim();
    let level = level.trim();

    let number = level.parse();
    let number = number.map_err(|_| CliError::failed(format!("Invalid version format: {level} for feature {name}")))?;
    Ok((name.to_owned(), number))
}
