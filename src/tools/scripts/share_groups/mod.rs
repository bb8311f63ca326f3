//! `kafka-share-groups.sh`: lists, describes and deletes share groups, and resets their offsets (Kafka:
//! `ShareGroupCommand`).
//!
//! As a script, prints most failures to stdout and exits 0, like Kafka's. `kt share-groups` exits 1.

mod options;

use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::Session;
use kt_frame::{CliResult, Tool, Ui};

use self::options::opt;
use crate::consumer_groups::reset::RESET;
use crate::consumer_groups::share::{GROUPS, deleted_offsets, describe};
use crate::consumer_groups::{Kind, delete_groups, group_scripts};

pub static TOOL: Tool = Tool {
    script: "kafka-share-groups",
    names: &["share-groups"],
    about: "This tool helps to list, describe, delete and manage the offsets of share groups.",
    opts: opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "List and describe share groups, reset their offsets",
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
        ("kt share-groups list", "List the groups"),
        (
            "kt share-groups reset-offsets packing --topic orders --to-earliest --execute",
            "Let a group without members read a topic from the start",
        ),
        (
            "kt share-groups describe packing",
            "Show how many records are left for a group",
        ),
    ],
    shapes: &[
        &GROUPS,
        &describe::OFFSETS,
        &describe::MEMBERS,
        &describe::STATES,
        &RESET,
        &delete_groups::DELETED,
        &deleted_offsets::DELETED_OFFSETS,
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let action = options::check(&line.options)?;

    group_scripts::run(ui, session, &line.options, Kind::Share, action).await
}
