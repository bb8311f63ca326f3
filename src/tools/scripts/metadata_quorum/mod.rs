//! `kafka-metadata-quorum.sh` (Kafka: `MetadataQuorumCommand`): shows the controllers' quorum, and adds and removes
//! controllers.

mod controllers;
mod describe;
mod options;

use std::path::Path;

use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::cluster::{Access, Session, Target, report_request};
use kt_frame::{CliError, CliResult, Tool, Ui};

use options::{COMMANDS, PROGRAM, opt};

pub static TOOL: Tool = Tool {
    script: "kafka-metadata-quorum",
    names: &["metadata-quorum", "quorum"],
    about: "This tool describes kraft metadata quorum status.",
    opts: opt::TABLE,
    commands: COMMANDS,
    grammar: Grammar::Own,
    run: kt_frame::runs!(run),
    summary: "Show the controllers and how far they are behind, and add and remove them",
    purpose: Purpose::Cluster,
    examples: &[
        ("kt metadata-quorum describe --status", "Show the leader and the voters"),
        (
            "kt metadata-quorum describe --replication",
            "Show how far each controller and broker is behind",
        ),
    ],
    shapes: &[
        &describe::STATUS,
        &describe::REPLICATION,
        &controllers::ADDED,
        &controllers::REMOVED,
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let invoked = PROGRAM.read(ui, &line)?;
    let options = &invoked.options;
    let config_file = invoked.global.value(opt::COMMAND_CONFIG);
    if let Some(file) = config_file.filter(|file| !Path::new(file).exists()) {
        return Err(CliError::failed(format!("Properties file {file} does not exist.")));
    }
    let target = Target::open_over_controllers(
        ui,
        session,
        &invoked.connection,
        Access::change_if(invoked.command != "describe" && !options.has(options::DRY_RUN)),
    )?;
    let admin = target.admin(ui).await?;
    let end = match invoked.command {
        "describe" => describe::run(ui, &admin, options).await,
        "add-controller" if config_file.is_none() => Err(CliError::failed(
            "You must supply the configuration file of the controller you are adding when using add-controller.",
        )),
        "add-controller" => controllers::add(ui, &admin, options, &target.connect.props).await,
        _ => controllers::remove(ui, &admin, options).await,
    };
    report_request(ui, &target, end)
}
