//! `kt consumer-groups reset-offsets`

use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use crate::commands::group_args::{NOT_COMMITTED, ResetArgs, ResetRequest};
use crate::requests::groups::reset::RESET;

pub(super) static COMMAND: Command = Command {
    name: "consumer-groups reset-offsets",
    about: "Reset the offsets of consumer groups without members\n\n\
            Without --topic, it resets all topics in which a group has offsets. Written as in Kafka, with \
            --reset-offsets, it needs --topic, --all-topics or --from-file.",
    examples: &[(
        "kt consumer-groups reset-offsets billing --topic orders --to-earliest --dry-run",
        "Show what a reset would do",
    )],
    shapes: &[&RESET],
    flags_of_kafka_form: &["--requires-topics"],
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
        let executes = request.reset.executes;
        let service = super::connect(ui, session, Access::change_if(executes), request.timeout).await?;

        service.reset(ui, request.reset).await?;
        if !executes && !request.is_dry_run {
            ui.print_err(NOT_COMMITTED)?;
        }
        Ok(())
    }
}
