//! `kt groups reset` and `kt consumer-groups reset-offsets`

use kt_changes::groups::ahead;
use kt_changes::groups::kinds;
use kt_changes::groups::reset::Scenario;
use kt_client::net::metadata::Named;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliError, CliResult, Ui};

use super::scope::connect;
use crate::consumer_groups::args::{ResetArgs, ResetCommand, expand_changed_topics, narrow};
use crate::consumer_groups::reset::{RESET, Resetter};
use crate::consumer_groups::{Groups, Kind, ResetRequest, Service};
use crate::front::failure;

pub(super) static OF_ANY_KIND: Command = Command {
    name: "groups reset",
    is_listed_alone: true,
    about: "Reset the offsets of groups of any type\n\nWithout --topic, it resets all topics in which a group has offsets.",
    examples: &[
        ("kt groups reset billing --to-earliest", "Show what a reset would do"),
        (
            "kt groups reset billing --topic orders --to-latest --execute",
            "Skip a topic's backlog",
        ),
    ],
    shapes: &[&RESET],
    ..Command::of::<AnyKindArgs>()
};

fn named(command: &ResetCommand) -> Named {
    let reset = &command.request.reset;

    Named::topics(reset.topics.names()).with_groups(reset.groups.names())
}

#[derive(Debug, clap::Args)]
struct AnyKindArgs {
    #[command(flatten)]
    reset: ResetArgs,
}

impl Verb for AnyKindArgs {
    type Request = ResetCommand;

    fn request(self, ui: &Ui) -> CliResult<ResetCommand> {
        self.reset.into_request(ui)
    }

    async fn run(ui: &mut Ui, session: &Session, mut command: ResetCommand) -> CliResult {
        let session = &session.reading_once(named(&command));
        let executes = command.request.reset.executes;
        let admin = session.admin(ui, Access::change_if(executes)).await?;
        narrow(ui, &admin, &mut command.request.reset.groups, &command.narrowing, None).await?;
        expand_changed_topics(ui, &admin, &mut command.request.reset.topics).await?;

        let service = Service::new(session, &admin, Kind::Consumer, command.timeout.timeout);
        let mut resetter = Resetter::new(ui, service, command.request).await?;

        // A file may decide which groups these are, so their kind is found after it was read.
        let groups = resetter.request.reset.selected_groups().map_err(|e| failure(ui, e))?;
        let names = groups.names();
        let (batches, ()) = tokio::join!(
            kinds::batches(&admin, &groups),
            ahead::read(&admin, Kind::Consumer, &names, resetter.request.reset.needs())
        );
        let batches = batches.map_err(|e| failure(ui, e))?;

        // A file does not record the kinds of its groups. A backup of one kind is still better than none.
        let is_backup = matches!(resetter.request.reset.scenario, Scenario::Current) && !executes;
        let is_partial = is_backup && batches.len() > 1 && !matches!(groups, Groups::Named(_));
        let batches = if is_partial { &batches[..1] } else { &batches[..] };

        let kind = kinds::only_kind(batches).map_err(|e| failure(ui, e))?;
        if kind == Kind::Share {
            check_for_share_group(&resetter.request)?;
        }
        resetter.service.kind = kind;
        resetter.request.reset.kind = kind;

        resetter.run(ui).await?;
        if is_partial {
            return Err(CliError::failed(format!(
                "only the {} groups are included; save each type by itself, as with --of-type classic,consumer",
                kind.name()
            )));
        }
        Ok(())
    }
}

fn check_for_share_group(request: &ResetRequest) -> CliResult {
    let option = match request.reset.scenario {
        Scenario::ShiftBy(_) => "--shift-by",
        Scenario::Age(_) => "--by-duration",
        _ if request.undo_file.is_some() => "--undo-file",
        _ => return Ok(()),
    };

    Err(CliError::usage(format!("{option} does not apply to share groups")))
}

pub(super) static OF_CONSUMERS: Command = Command {
    name: "consumer-groups reset-offsets",
    has_long_flag: true,
    about: "Reset the offsets of consumer groups without members\n\n\
            Without --topic, it resets all topics in which a group has offsets. Written as in Kafka, with \
            --reset-offsets, it needs --topic, --all-topics or --from-file.",
    examples: &[(
        "kt consumer-groups reset-offsets billing --topic orders --to-earliest --dry-run",
        "Show what a reset would do",
    )],
    shapes: &[&RESET],
    flags_of_kafka_form: &["--requires-topics"],
    ..Command::of::<ConsumerArgs>()
};

#[derive(Debug, clap::Args)]
struct ConsumerArgs {
    #[command(flatten)]
    reset: ResetArgs,
}

impl Verb for ConsumerArgs {
    type Request = ResetCommand;

    fn request(self, ui: &Ui) -> CliResult<ResetCommand> {
        self.reset.into_request(ui)
    }

    async fn run(ui: &mut Ui, session: &Session, mut command: ResetCommand) -> CliResult {
        let session = &session.reading_once(named(&command));
        let executes = command.request.reset.executes;
        let service = connect(ui, session, Access::change_if(executes), command.timeout).await?;

        let groups = &mut command.request.reset.groups;
        narrow(ui, &service.admin, groups, &command.narrowing, Some(service.kind)).await?;
        expand_changed_topics(ui, &service.admin, &mut command.request.reset.topics).await?;

        Resetter::new(ui, service, command.request).await?.run(ui).await
    }
}
