//! `kt quotas`: the quotas of users, client ids and IP addresses.

mod alter;
mod delete;
mod entity;
mod list;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(super) use list::{QUOTAS, row};

pub(crate) static NOUN: Noun = Noun {
    name: "quotas",
    about: "List, set and delete the quotas of users, clients and IP addresses",
    purpose: Purpose::Security,
    aliases: &[],
    verbs: &[&alter::COMMAND, &list::COMMAND, &delete::COMMAND],
};
