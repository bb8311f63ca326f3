//! `kt dead-letters`: why records have failed, and how to replay them.

mod list;
mod resend;
mod survey;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(crate) static NOUN: Noun = Noun {
    name: "dead-letters",
    about: "Inspect and replay a dead-letter queue (DLQ)",
    purpose: Purpose::Records,
    aliases: &["dlq"],
    verbs: &[&list::COMMAND, &resend::COMMAND],
};
