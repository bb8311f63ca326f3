//! `kt dead-letters list`

use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use kt_pipeline::dead_letters::Group;

use super::survey::{self, Query, SurveyArgs};

pub(super) static COMMAND: Command = Command {
    name: "dead-letters list",
    has_long_flag: true,
    about: "Count dead letters by origin, cause and state",
    examples: &[("kt dead-letters list TOPIC", "Count dead letters by origin and cause")],
    shapes: &[&GROUPS],
    effect: Effect::Other,
    ignores: &["dry-run"],
    ..Command::of::<Args>()
};

static GROUPS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text(
            "origin",
            "the topic that the records came from, null if no header names it",
        ),
        table::number("count", "number of dead-letter records"),
        table::text(
            "state",
            "waiting, resent, unconfirmed, unknown, no-origin, bad-origin, no-copy, exhausted, duplicate or superseded, unchecked",
        ),
        table::number("first_timestamp", "of the oldest, in ms since 1970"),
        table::number("last_timestamp", "of the newest"),
        table::text("exception", "the class of the cause").below_if_narrow(),
        table::text(
            "message",
            "the message of one record; the others differ only in words with digits",
        )
        .below_if_narrow(),
        table::text("writer", "the framework whose headers that record has"),
        table::number("partition", "where that record is"),
        table::number("offset", "where that record is"),
    ],
};

#[derive(Debug, clap::Args)]
struct Args {
    #[command(flatten)]
    letters: SurveyArgs,
}

impl Verb for Args {
    type Request = Query;

    fn request(self, _: &Ui) -> CliResult<Query> {
        self.letters.query(false)
    }

    async fn run(ui: &mut Ui, session: &Session, query: Query) -> CliResult {
        let survey = query.run(ui, session, Access::Read).await?;

        if let Some(e) = &survey.ledger_error {
            ui.print_err(&format!("cannot determine which dead letters have been replayed: {e}"))?;
        }

        if ui.wants_data() {
            Sheet::of(&GROUPS, survey.groups.iter().map(Group::row)).print(ui)?;
        } else {
            ui.announce(|ui| survey::print_groups(ui, &survey.groups))?;
        }
        survey::fail_with(&survey.pass.gaps)
    }
}
