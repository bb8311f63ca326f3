//! `kt groups delete-offsets` and `kt consumer-groups delete-offsets`

use kt_changes::groups::Topics;
use kt_changes::topics;
use kt_client::admin::Admin;
use kt_client::net::metadata::Named;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::scope::{AnyKind, Consumers, Scope};
use crate::consumer_groups::args::{
    DeleteOffsetsArgs, DeleteOffsetsRequest, expand_changed_topics, keep_existing, report_nothing_to_delete,
};
use crate::consumer_groups::delete_offsets;
use crate::front::attend;

pub(super) static OF_ANY_KIND: Command = Command {
    name: "groups delete-offsets",
    is_listed_alone: true,
    about: "Delete a group's offsets in some topics",
    examples: &[(
        "kt groups delete-offsets billing orders --dry-run",
        "Show which offsets would be deleted",
    )],
    shapes: &[&delete_offsets::DELETED_OFFSETS],
    ..Command::of::<Args<AnyKind>>()
};

pub(super) static OF_CONSUMERS: Command = Command {
    name: "consumer-groups delete-offsets",
    has_long_flag: true,
    about: "Delete a consumer group's offsets in some topics",
    examples: &[(
        "kt consumer-groups delete-offsets billing --topic orders --dry-run",
        "Show which offsets would be deleted",
    )],
    shapes: &[&delete_offsets::DELETED_OFFSETS],
    ignores: &["all-topics", "execute", "export"],
    ..Command::of::<Args<Consumers>>()
};

#[derive(Debug, clap::Args)]
struct Args<S: Scope> {
    #[command(flatten)]
    delete: DeleteOffsetsArgs,
    #[command(flatten)]
    scope: S,
}

impl<S: Scope> Verb for Args<S> {
    type Request = (DeleteOffsetsRequest, S);

    fn request(self, _: &Ui) -> CliResult<Self::Request> {
        Ok((self.delete.into_request()?, self.scope))
    }

    async fn run(ui: &mut Ui, session: &Session, (mut request, scope): Self::Request) -> CliResult {
        let named = Named::topics(request.delete.topics.names()).with_groups(request.groups.names());
        let session = &session.reading_once(named);

        let access = session.begin_change(ui, request.is_dry_run);
        let admin = session.admin(ui, access).await?;
        if request.allows_missing
            && let Some(missing) = drop_missing(ui, &admin, &mut request).await?
        {
            return report_nothing_to_delete(ui, &delete_offsets::DELETED_OFFSETS, missing);
        }
        expand_changed_topics(ui, &admin, &mut request.delete.topics).await?;

        let service = scope
            .select(ui, session, &admin, &mut request.groups, &request.narrowing)
            .await?;

        delete_offsets::run_for_each(ui, &service, &request.groups, &request.delete).await
    }
}

/// Leaves out the groups and topics that do not exist. Returns which of the two has none left.
async fn drop_missing(
    ui: &mut Ui,
    admin: &Admin,
    request: &mut DeleteOffsetsRequest,
) -> CliResult<Option<&'static str>> {
    if !keep_existing(ui, admin, &mut request.groups).await? {
        return Ok(Some("group"));
    }
    let Topics::Named(named) = &mut request.delete.topics else {
        return Ok(None);
    };

    let existing = attend(ui, admin, async |front| {
        topics::without_missing(admin, named, front).await
    })
    .await?;
    if request.narrowing.topics == *named {
        request.narrowing.topics.clone_from(&existing);
    }

    *named = existing;
    Ok(named.is_empty().then_some("topic"))
}
