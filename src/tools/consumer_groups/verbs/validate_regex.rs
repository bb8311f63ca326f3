//! `kt consumer-groups validate-regex`

use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use crate::consumer_groups::consumer::regex;

pub(super) static COMMAND: Command = Command {
    name: "consumer-groups validate-regex",
    has_long_flag: true,
    about: "Check that brokers accept a regular expression for a subscription",
    examples: &[(
        "kt consumer-groups validate-regex 'orders-.*'",
        "Check a pattern against the syntax of RE2",
    )],
    shapes: &[&regex::VALIDATED],
    ignores: &[
        "bootstrap-server",
        "command-config",
        "command-property",
        "context",
        "dry-run",
        "group",
        "map",
        "timeout",
        "topic",
        "via",
        "wait",
    ],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    /// The regular expression.
    regex: String,
}

impl Verb for Args {
    type Request = String;

    const CONNECTS: bool = false;

    fn request(self, _: &Ui) -> CliResult<String> {
        Ok(self.regex)
    }

    async fn run(ui: &mut Ui, _: &Session, regex: String) -> CliResult {
        regex::validate(ui, &regex)
    }
}
