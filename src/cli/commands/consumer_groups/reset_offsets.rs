//! `kt consumer-groups reset-offsets`

use crate::cluster::{Access, Session};
use crate::commands::definition::{Command, Verb};
use crate::commands::group_args::{NOT_COMMITTED, ResetArgs, Timeout, TopicsAre};
use crate::tools::groups::ResetOffsets;
use crate::tools::groups::reset::RESET;
use crate::{CliResult, Ui};

pub(super) static COMMAND: Command = Command {
    name: "consumer-groups reset-offsets",
    about: "Reset the offsets of consumer groups without members\n\n\
            It needs --topic, --all-topics or --from-file.",
    examples: &[(
        "kt consumer-groups reset-offsets billing --topic orders --to-earliest --dry-run",
        "Show what a reset would do",
    )],
    shapes: &[&RESET],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    #[command(flatten)]
    reset: ResetArgs,
    #[command(flatten)]
    timeout: Timeout,
}

struct Request {
    reset: ResetOffsets,
    /// Whether the user has asked for a dry run, and so needs no reminder that nothing is committed.
    is_dry_run: bool,
    timeout: Timeout,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        Ok(Request {
            is_dry_run: self.reset.dry_run,
            reset: self.reset.into_request(ui, TopicsAre::Required)?,
            timeout: self.timeout,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let executes = request.reset.executes;
        let service = super::connect(ui, session, Access::change_if(executes), request.timeout).await?;

        service.reset(ui, request.reset).await?;
        if !executes && !request.is_dry_run {
            ui.print_err(NOT_COMMITTED)?;
        }
        Ok(())
    }
}
