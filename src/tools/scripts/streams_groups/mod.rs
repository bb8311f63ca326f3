//! `kafka-streams-groups.sh`: lists, describes and deletes the groups of Kafka Streams applications, and resets their
//! offsets (Kafka: `StreamsGroupCommand`, KIP-1071).
//!
//! These are groups that use the streams protocol (`group.protocol=streams`). Older applications are consumer groups.

mod options;

use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::Session;
use kt_frame::{CliResult, Tool, Ui};

use self::options::opt;
use crate::consumer_groups::reset::RESET;
use crate::consumer_groups::streams::{GROUPS, delete, describe, topology};
use crate::consumer_groups::{Kind, delete_offsets, group_scripts};

pub static TOOL: Tool = Tool {
    script: "kafka-streams-groups",
    names: &["streams-groups"],
    about: "This tool helps to list, describe, delete and manage the offsets of streams groups.",
    opts: opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "List and describe Kafka Streams applications, reset their offsets",
    purpose: Purpose::Groups,
    scopes: crate::consumer_groups::group_scripts::options::SCOPES,
    verbs: &[
        opt::LIST,
        opt::DESCRIBE,
        opt::DELETE,
        opt::RESET_OFFSETS,
        opt::DELETE_OFFSETS,
    ],
    subjects: &[opt::GROUP],
    examples: &[
        ("kt streams-groups list", "List the applications"),
        ("kt streams-groups describe --all-groups", "Show each application's lag"),
    ],
    shapes: &[
        &GROUPS,
        &describe::OFFSETS,
        &describe::MEMBERS,
        &describe::STATES,
        &topology::NODES,
        &RESET,
        &delete::DELETED,
        &delete_offsets::DELETED_OFFSETS,
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let action = options::check(&line.options)?;

    group_scripts::run(ui, session, &line.options, Kind::Streams, action).await
}
