//! `kt users`. Kafka has no list of users: a name exists through its SCRAM credentials, quotas and ACLs.

mod alter;
mod create;
mod credentials;
mod delete;
mod describe;
mod directory;
mod list;
mod names;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(crate) static NOUN: Noun = Noun {
    name: "users",
    about: "List users, show their permissions, and manage their SCRAM passwords",
    purpose: Purpose::Security,
    aliases: &[],
    verbs: &[
        &create::COMMAND,
        &list::COMMAND,
        &describe::COMMAND,
        &alter::COMMAND,
        &delete::COMMAND,
    ],
};
