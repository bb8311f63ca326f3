//! `kt brokers`

mod can_restart;
mod describe;
mod ids;
mod list;
pub(crate) mod load_columns;
mod roll;
mod rows;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(crate) static NOUN: Noun = Noun {
    name: "brokers",
    about: "List brokers, describe their disks and configs, and restart them safely",
    purpose: Purpose::Cluster,
    aliases: &["nodes"],
    verbs: &[
        &list::COMMAND,
        &describe::COMMAND,
        &can_restart::COMMAND,
        &roll::COMMAND,
    ],
};
