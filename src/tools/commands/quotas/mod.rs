//! `kt quotas`: the quotas of users, client ids and IP addresses.

mod alter;
mod delete;
mod entity;
mod list;

pub(super) use list::{QUOTAS, row};

use super::definition::Noun;
use crate::args::tool::Purpose;

pub(crate) static NOUN: Noun = Noun {
    name: "quotas",
    about: "List, set and delete the quotas of users, clients and IP addresses",
    purpose: Purpose::Security,
    aliases: &[],
    verbs: &[&alter::COMMAND, &list::COMMAND, &delete::COMMAND],
};
