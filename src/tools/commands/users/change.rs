//! `kt users create`, `alter` and `delete`

use clap::ArgGroup;
use kt_client::admin::ScramMechanism;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::credentials::{self, Action, ChangeUsers, parse_mechanism};
use super::names::{NAMES, UserArgs};

pub(super) static CREATE: Command = Command {
    name: "users create",
    has_long_flag: true,
    about: "Create users with SCRAM passwords\n\n\
            Each password comes from a prompt, or from a line of standard input.",
    examples: &[(
        "echo secret | kt users create alice",
        "Create a user; on a terminal, kt asks for the password",
    )],
    ..Command::of::<Args<Create>>()
};

pub(super) static ALTER: Command = Command {
    name: "users alter",
    has_long_flag: true,
    about: "Change the passwords of users\n\n\
            Each password comes from a prompt, or from a line of standard input.",
    examples: &[("echo changed | kt users alter alice", "Change a password")],
    ..Command::of::<Args<Alter>>()
};

pub(super) static DELETE: Command = Command {
    name: "users delete",
    has_long_flag: true,
    about: "Delete the SCRAM credentials of users\n\n\
            Their ACLs and quotas remain.",
    examples: &[("kt users delete alice", "Delete a user's credentials")],
    ..Command::of::<Args<Delete>>()
};

/// How the three verbs differ.
trait Change {
    const ACTION: Action;
    const MECHANISM_HELP: &str = "Only SCRAM-SHA-256 or SCRAM-SHA-512. By default, all that a user has";
    const SKIP_OPTION: &str = "if-exists";
    const SKIP_HELP: &str;
}

struct Create;
struct Alter;
struct Delete;

impl Change for Create {
    const ACTION: Action = Action::Create;
    const MECHANISM_HELP: &str = "Only SCRAM-SHA-256 or SCRAM-SHA-512. By default, a user gets both";
    const SKIP_OPTION: &str = "if-not-exists";
    const SKIP_HELP: &str = "Skip users that exist. Standard input still has a line for each user";
}

impl Change for Alter {
    const ACTION: Action = Action::Alter;
    const SKIP_HELP: &str = "Skip users that do not exist. Standard input still has a line for each user";
}

impl Change for Delete {
    const ACTION: Action = Action::Delete;
    const SKIP_HELP: &str = "Skip users that do not exist";
}

#[derive(clap::Args)]
#[command(group = ArgGroup::new(NAMES).required(true).multiple(true))]
// The password always comes from the prompt or from stdin. Users of other tools expect to ask for that.
#[command(arg(clap::arg!(--"password-stdin").hide(true)))]
struct Args<C: Change> {
    #[command(flatten)]
    users: UserArgs,
    #[arg(long, value_name = "NAME", value_parser = parse_mechanism, help = C::MECHANISM_HELP)]
    mechanism: Option<ScramMechanism>,
    #[arg(long = C::SKIP_OPTION, help = C::SKIP_HELP)]
    skips_inapplicable: bool,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    #[arg(skip)]
    change: std::marker::PhantomData<C>,
}

impl<C: Change> Verb for Args<C> {
    type Request = ChangeUsers;

    fn request(self, _: &Ui) -> CliResult<ChangeUsers> {
        Ok(ChangeUsers {
            action: C::ACTION,
            users: self.users.into_names(),
            mechanism: self.mechanism,
            skips_inapplicable: self.skips_inapplicable,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: ChangeUsers) -> CliResult {
        credentials::change(ui, session, request).await
    }
}
