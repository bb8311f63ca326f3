//! The users that a command line names.

use kt_frame::args::names;

/// The group of the arguments that name a user. The verbs that change something require one.
pub(super) const NAMES: &str = "names";

#[derive(clap::Args)]
pub(super) struct UserArgs {
    /// Users, with or without 'User:'.
    #[arg(value_name = "USER", value_parser = names::parse_user, group = NAMES)]
    users: Vec<String>,
    /// A user. Repeatable.
    #[arg(long, value_name = "USER", value_parser = names::parse_user, group = NAMES)]
    user: Vec<String>,
}

impl UserArgs {
    /// In the order in which their passwords are read.
    pub fn into_names(self) -> Vec<String> {
        [self.user, self.users].concat()
    }
}
