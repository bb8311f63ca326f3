//! `kt acls`

mod add;
mod list;
mod remove;
mod selection;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(crate) static NOUN: Noun = Noun {
    name: "acls",
    about: "List, add and remove access control lists",
    purpose: Purpose::Security,
    aliases: &[],
    verbs: &[&add::COMMAND, &list::COMMAND, &remove::COMMAND],
};
