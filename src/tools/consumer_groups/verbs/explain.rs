//! `kt groups explain`

use std::time::Duration;

use clap::ArgGroup;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::names;
use kt_frame::args::values;
use kt_frame::cluster::Session;
use kt_frame::cluster::connect_deadline::MAX_LIMIT;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};
use kt_health::findings::{Id, Ignored};

use crate::consumer_groups::explain::{self, CAUSES, ExplainGroup};

pub(super) static COMMAND: Command = Command {
    name: "groups explain",
    is_listed_alone: true,
    about: "Find out why a group is stuck, and how to fix it",
    examples: &[(
        "kt groups explain billing --for 1s || echo stuck",
        "Name the cause, and exit with 1 if there is one",
    )],
    shapes: &[&CAUSES],
    exit_codes: [
        "The group is not stuck.",
        "The group is stuck, that could not be checked, or the command line is invalid.",
    ],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group = ArgGroup::new("which-group").args(["name", "group"]).required(true))]
struct Args {
    /// A consumer, share or streams group.
    #[arg(value_name = "GROUP", value_parser = names::parse)]
    name: Option<String>,
    /// The group, instead of an argument.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse)]
    group: Option<String>,
    /// How long to watch the group (10s if it has lag). It should exceed the group's commit interval.
    #[arg(long = "for", value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_observation)]
    observation: Option<Duration>,
    /// Leave out the findings with these ids, such as hot-partition. Comma-separated.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    ignore: Vec<Id>,
    /// Leave out the findings about topics whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    ignore_topics: Option<String>,
}

fn parse_observation(text: &str) -> Result<Duration, values::InvalidValue> {
    Ok(values::duration(text)?.min(MAX_LIMIT))
}

impl Verb for Args {
    type Request = ExplainGroup;

    fn request(self, _: &Ui) -> CliResult<ExplainGroup> {
        Ok(ExplainGroup {
            group: self.name.or(self.group).unwrap_or_default(),
            observation: self.observation,
            ignored: Ignored {
                ids: self.ignore,
                topics: names::matching("ignore-topics", self.ignore_topics.as_deref())?,
                groups: None,
            },
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: ExplainGroup) -> CliResult {
        let choice = session.choose(ui)?;

        explain::run(ui, session, choice, &request).await
    }
}
