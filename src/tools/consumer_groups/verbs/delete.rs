//! `kt groups delete` and `kt consumer-groups delete`

use kt_changes::groups::DeleteGroups;
use kt_client::net::metadata::Named;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::scope::{AnyKind, Consumers, Scope};
use crate::consumer_groups::args::{DeleteArgs, Selecting, keep_existing, report_nothing_to_delete};
use crate::consumer_groups::delete_groups;

pub(super) static OF_ANY_KIND: Command = Command {
    name: "groups delete",
    is_listed_alone: true,
    about: "Delete groups of any type",
    examples: &[(
        "kt groups delete billing --dry-run",
        "Show what deleting a group would remove",
    )],
    shapes: &[&delete_groups::DELETED],
    ..Command::of::<Args<AnyKind>>()
};

pub(super) static OF_CONSUMERS: Command = Command {
    name: "consumer-groups delete",
    has_long_flag: true,
    about: "Delete consumer groups and their offsets",
    examples: &[(
        "kt consumer-groups delete billing --dry-run",
        "Show what deleting a group would remove",
    )],
    shapes: &[&delete_groups::DELETED],
    ignores: &["all-topics", "execute", "export"],
    ..Command::of::<Args<Consumers>>()
};

#[derive(Debug, clap::Args)]
struct Args<S: Scope> {
    #[command(flatten)]
    delete: DeleteArgs,
    #[command(flatten)]
    scope: S,
}

struct Request<S> {
    selecting: Selecting<DeleteGroups>,
    allows_missing: bool,
    scope: S,
}

impl<S: Scope> Verb for Args<S> {
    type Request = Request<S>;

    fn request(self, _: &Ui) -> CliResult<Self::Request> {
        Ok(Request {
            allows_missing: self.delete.if_exists,
            selecting: self.delete.into_request(),
            scope: self.scope,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Self::Request) -> CliResult {
        let Request {
            selecting,
            allows_missing,
            scope,
        } = request;
        let Selecting { mut request, narrowing } = selecting;

        let session = &session.reading_once(Named::default().with_groups(request.groups.names()));
        let access = session.begin_change(ui, request.is_dry_run);
        let admin = session.admin(ui, access).await?;
        if allows_missing && !keep_existing(ui, &admin, &mut request.groups).await? {
            return report_nothing_to_delete(ui, &delete_groups::DELETED, "group");
        }

        let service = scope
            .select(ui, session, &admin, &mut request.groups, &narrowing)
            .await?;

        delete_groups::run(ui, &service, request).await
    }
}
