//! `kt users list`

use clap::ArgGroup;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::directory::{self, ShowUsers};
use super::names::{NAMES, UserArgs};

pub(super) static COMMAND: Command = Command {
    name: "users list",
    has_long_flag: true,
    about: "List everybody who has SCRAM credentials, quotas or ACLs",
    examples: &[("kt users list", "List all users")],
    shapes: &[&directory::USERS],
    ignores: &["dry-run"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(NAMES).multiple(true))]
struct Args {
    #[command(flatten)]
    users: UserArgs,
}

impl Verb for Args {
    type Request = ShowUsers;

    fn request(self, _: &Ui) -> CliResult<ShowUsers> {
        Ok(ShowUsers {
            names: self.users.into_names(),
            has_details: false,
            skips_missing: false,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: ShowUsers) -> CliResult {
        let admin = session.admin(ui, Access::Read).await?;

        directory::print(ui, &admin, request).await
    }
}
