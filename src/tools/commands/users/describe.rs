//! `kt users describe`

use clap::ArgGroup;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::directory::{self, ShowUsers};
use super::names::{NAMES, UserArgs};

pub(super) static COMMAND: Command = Command {
    name: "users describe",
    has_long_flag: true,
    about: "Show the credentials, quotas and ACLs of users\n\n\
            This includes what applies to all users. Super users need no ACLs.",
    examples: &[(
        "kt users describe alice",
        "Show a user's credentials, quotas and effective ACLs",
    )],
    shapes: &[&directory::DETAILS],
    ignores: &["dry-run"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(NAMES).multiple(true))]
struct Args {
    #[command(flatten)]
    users: UserArgs,
    /// Skip users that do not exist.
    #[arg(long, requires = NAMES)]
    if_exists: bool,
}

impl Verb for Args {
    type Request = ShowUsers;

    fn request(self, _: &Ui) -> CliResult<ShowUsers> {
        Ok(ShowUsers {
            names: self.users.into_names(),
            has_details: true,
            skips_missing: self.if_exists,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: ShowUsers) -> CliResult {
        let admin = session.admin(ui, Access::Read).await?;

        directory::print(ui, &admin, request).await
    }
}
