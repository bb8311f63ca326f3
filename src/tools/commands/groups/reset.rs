//! `kt groups reset`

use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliError, CliResult, Ui};

use crate::commands::group_args::{NOT_COMMITTED, ResetArgs, ResetRequest};
use crate::requests::groups::reset::RESET;
use crate::requests::groups::{Kind, ResetOffsets, Scenario, Service, any_kind};

pub(super) static COMMAND: Command = Command {
    name: "groups reset",
    about: "Reset the offsets of groups of any type\n\nWithout --topic, it resets all topics in which a group has offsets.",
    examples: &[
        ("kt groups reset billing --to-earliest", "Show what a reset would do"),
        (
            "kt groups reset billing --topic orders --to-latest --execute",
            "Skip a topic's backlog",
        ),
    ],
    shapes: &[&RESET],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    #[command(flatten)]
    reset: ResetArgs,
}

impl Verb for Args {
    type Request = ResetRequest;

    fn request(self, ui: &Ui) -> CliResult<ResetRequest> {
        self.reset.into_request(ui)
    }

    async fn run(ui: &mut Ui, session: &Session, request: ResetRequest) -> CliResult {
        let ResetRequest { reset, timeout, .. } = request;
        let executes = reset.executes;
        let admin = session.admin(ui, Access::change_if(executes)).await?;

        let kind = any_kind::common_kind(ui, &admin, &reset.groups).await?;
        if kind == Kind::Share {
            check_for_share_group(&reset)?;
        }

        Service::new(session, &admin, kind, timeout.timeout)
            .reset(ui, reset)
            .await?;
        if !executes {
            ui.print_err(NOT_COMMITTED)?;
        }
        Ok(())
    }
}

fn check_for_share_group(request: &ResetOffsets) -> CliResult {
    let option = match request.scenario {
        Scenario::ShiftBy(_) => "--shift-by",
        Scenario::Age(_) => "--by-duration",
        _ if request.undo_file.is_some() => "--undo-file",
        _ => return Ok(()),
    };

    Err(CliError::usage(format!("{option} does not apply to share groups")))
}
