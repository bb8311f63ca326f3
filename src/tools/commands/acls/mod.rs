//! `kt acls`

mod add;
mod list;
mod remove;
mod selection;

use super::definition::Noun;
use crate::args::tool::Purpose;

pub(crate) static NOUN: Noun = Noun {
    name: "acls",
    about: "List, add and remove access control lists",
    purpose: Purpose::Security,
    aliases: &[],
    verbs: &[&add::COMMAND, &list::COMMAND, &remove::COMMAND],
};
