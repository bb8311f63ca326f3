//! `kafka-consumer-groups.sh`: lists, describes and deletes groups, and resets their offsets (Kafka:
//! `ConsumerGroupCommand`, `OffsetsUtils`).
//!
//! It prints most failures to stdout and exits 0, like Kafka's.

mod options;

use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::Session;
use kt_frame::{CliError, CliResult, Tool, Ui};

use self::options::opt;
use super::consumer::regex;
use super::{Kind, group_scripts};

pub static TOOL: Tool = Tool {
    script: "kafka-consumer-groups",
    names: &["consumer-groups"],
    about: "This tool helps to list, describe, delete and manage the offsets of consumer groups.",
    opts: options::opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "List and describe consumer groups, reset their offsets",
    purpose: Purpose::Groups,
    verbs: &[
        opt::LIST,
        opt::DESCRIBE,
        opt::DELETE,
        opt::RESET_OFFSETS,
        opt::DELETE_OFFSETS,
        opt::VALIDATE_REGEX,
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let options = &line.options;
    if let Some(action) = options::check(ui, options)? {
        return group_scripts::run(ui, session, options, Kind::Consumer, action).await;
    }

    let regex = options.value(opt::VALIDATE_REGEX);
    let regex = regex.map_err(|e| CliError::usage_with_help(e.to_string()))?;
    regex::validate(ui, regex.unwrap_or_default())
}
