//! `kt groups describe` and `kt consumer-groups describe`

use kt_changes::topics::Usage;
use kt_client::net::metadata::Named;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::scope::connect;
use crate::consumer_groups::args::{DescribeArgs, GroupNames, IGNORED_BY_LISTS, Selecting, Timeout, narrow};
use crate::consumer_groups::consumer::describe::{MEMBERS, OFFSETS, STATES};
use crate::consumer_groups::{DescribeGroups, any_kind};
use crate::front::expand_topics;

pub(super) static OF_ANY_KIND: Command = Command {
    name: "groups describe",
    is_listed_alone: true,
    about: "Show the offsets, lag or members of groups of any type\n\nWithout a name, it describes all groups.",
    examples: &[("kt groups describe billing", "Show a group's offsets and lag")],
    shapes: &[&OFFSETS, &MEMBERS, &STATES],
    ..Command::of::<AnyKindArgs>()
};

#[derive(Debug, clap::Args)]
struct AnyKindArgs {
    #[command(flatten)]
    describe: DescribeArgs,
}

impl Verb for AnyKindArgs {
    type Request = Selecting<DescribeGroups>;

    fn request(self, _: &Ui) -> CliResult<Self::Request> {
        Ok(self.describe.into_request())
    }

    async fn run(ui: &mut Ui, session: &Session, selecting: Self::Request) -> CliResult {
        let Selecting { mut request, narrowing } = selecting;

        let session = &session.reading_once(Named::default().with_groups(request.groups.names()));
        let admin = session.admin(ui, Access::Read).await?;
        narrow(ui, &admin, &mut request.groups, &narrowing, None).await?;
        expand_topics(ui, &admin, &mut request.filter.topics, Usage::Read).await?;

        any_kind::describe(ui, session, &admin, &request).await
    }
}

pub(super) static OF_CONSUMERS: Command = Command {
    name: "consumer-groups describe",
    has_long_flag: true,
    about: "Show the offsets, lag or members of consumer groups",
    examples: &[("kt consumer-groups describe billing", "Show a group's lag")],
    shapes: &[&OFFSETS, &MEMBERS, &STATES],
    // The first is --all-groups, which this verb obeys.
    ignores: IGNORED_BY_LISTS.split_at(1).1,
    ..Command::of::<ConsumerArgs>()
};

#[derive(Debug, clap::Args)]
#[command(group = GroupNames::required())]
struct ConsumerArgs {
    #[command(flatten)]
    describe: DescribeArgs,
    #[command(flatten)]
    timeout: Timeout,
}

impl Verb for ConsumerArgs {
    type Request = (Selecting<DescribeGroups>, Timeout);

    fn request(self, _: &Ui) -> CliResult<Self::Request> {
        Ok((self.describe.into_request(), self.timeout))
    }

    async fn run(ui: &mut Ui, session: &Session, (selecting, timeout): Self::Request) -> CliResult {
        let Selecting { mut request, narrowing } = selecting;

        let session = &session.reading_once(Named::default().with_groups(request.groups.names()));
        let service = connect(ui, session, Access::Read, timeout).await?;
        narrow(ui, &service.admin, &mut request.groups, &narrowing, Some(service.kind)).await?;
        expand_topics(ui, &service.admin, &mut request.filter.topics, Usage::Read).await?;

        service.describe(ui, &request).await
    }
}
