//! The options that say which topics, users and subjects are meant.

use kt_apply::Scope;
use kt_apply::desired_state::Kind;
use kt_frame::CliResult;
use kt_frame::args::names;

#[derive(Debug, clap::Args)]
#[group(id = "scope", multiple = true)]
pub struct ScopeArgs {
    /// The topics whose whole name matches. Never those that begin with '_'.
    #[arg(short, long, alias = "topic", value_name = "REGEX")]
    topics: Vec<String>,
    /// The ACLs, quotas and passwords of the users whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    users: Option<String>,
    /// The subjects of the schema registry whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    subjects: Option<String>,
}

impl ScopeArgs {
    pub fn is_given(&self) -> bool {
        !self.topics.is_empty() || self.users.is_some() || self.subjects.is_some()
    }

    pub fn by_kind(&self) -> [(Kind, Option<String>); 3] {
        [
            (Kind::Topics, names::any_of(&self.topics)),
            (Kind::Users, self.users.clone()),
            (Kind::Subjects, self.subjects.clone()),
        ]
    }

    /// # Errors
    /// An expression is invalid.
    pub fn scope(&self) -> CliResult<Scope> {
        Ok(Scope {
            topics: names::matching("topics", names::any_of(&self.topics).as_deref())?,
            users: names::matching("users", self.users.as_deref())?,
            subjects: names::matching("subjects", self.subjects.as_deref())?,
        })
    }
}
