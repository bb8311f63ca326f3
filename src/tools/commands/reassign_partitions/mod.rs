//! `kt reassign-partitions`

mod cancel;
mod execute;
mod generate;
mod list;
mod move_partition;
mod plan;
mod shared;
mod throttle;
mod verify;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(crate) static NOUN: Noun = Noun {
    name: "reassign-partitions",
    about: "Move partitions to other brokers or disks",
    purpose: Purpose::Cluster,
    aliases: &[],
    verbs: &[
        &plan::COMMAND,
        &move_partition::COMMAND,
        &generate::COMMAND,
        &execute::COMMAND,
        &list::COMMAND,
        &verify::COMMAND,
        &throttle::COMMAND,
        &cancel::COMMAND,
    ],
};
