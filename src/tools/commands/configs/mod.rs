//! `kt configs`

mod alter;
mod describe;
mod entities;
mod get;
mod unset;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(crate) static NOUN: Noun = Noun {
    name: "configs",
    about: "Show and change the configuration of topics, brokers, users and groups",
    purpose: Purpose::Cluster,
    aliases: &[],
    verbs: &[&describe::COMMAND, &get::COMMAND, &alter::COMMAND, &unset::COMMAND],
};
