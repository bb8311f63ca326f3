//! `kt groups list` and `kt consumer-groups list`

use kt_client::admin::{GroupState, GroupType};
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliResult, Ui};

use super::scope::connect;
use crate::consumer_groups::args::{
    ADVANCED, IGNORED_BY_LISTS, List, TYPES, Timeout, ValueError, check_regex, parse_consumer_types, parse_states,
    parse_topic, parse_types,
};
use crate::consumer_groups::list_all::{self, ListAllGroups};
use crate::consumer_groups::{ListGroups, consumer, of_topics};

#[derive(Debug, clap::Args)]
struct Filters {
    /// Only groups whose whole name matches this regular expression.
    #[arg(value_name = "PATTERN", value_parser = check_regex)]
    pattern: Option<String>,
    /// The same as PATTERN.
    #[arg(long, value_name = "REGEX", value_parser = check_regex, conflicts_with = "pattern")]
    regex: Option<String>,
    /// Only groups with an offset or an assignment in this topic. Repeatable.
    #[arg(short, long, alias = "of-topic", value_name = "TOPIC", value_parser = parse_topic)]
    topic: Vec<String>,
    /// Show the states, or only groups in these states: stable,empty.
    #[arg(long, value_name = "STATES", num_args = 0..=1, value_parser = parse_states)]
    #[arg(alias = "in-state")]
    state: Option<Option<List<GroupState>>>,
}

impl Filters {
    fn into_request(self, types: Option<Option<List<GroupType>>>) -> ListGroups {
        ListGroups {
            states: self.state.map(items),
            types: types.map(items),
            topics: self.topic,
            pattern: self.pattern.or(self.regex),
        }
    }
}

/// An option without a value only adds its column, so it has no items.
fn items<T>(list: Option<List<T>>) -> Vec<T> {
    list.map(|list| list.0).unwrap_or_default()
}

pub(super) static OF_ANY_KIND: Command = Command {
    name: "groups list",
    has_long_flag: true,
    about: "List groups of all types",
    examples: &[
        ("kt groups list", "List groups of all types"),
        ("kt groups list --state empty", "List those without members"),
    ],
    shapes: &[&list_all::GROUPS],
    ..Command::of::<AnyKindArgs>()
};

#[derive(Debug, clap::Args)]
struct AnyKindArgs {
    #[command(flatten)]
    filters: Filters,
    /// Only consumer groups, of both protocols.
    #[arg(long, group = "kind", conflicts_with = "protocol")]
    consumer: bool,
    /// Only share groups.
    #[arg(long, group = "kind", conflicts_with = "protocol")]
    share: bool,
    /// Only streams groups.
    #[arg(long, group = "kind", conflicts_with = "protocol")]
    streams: bool,
    /// Only groups of this type: classic, consumer, share or streams.
    #[arg(long, value_name = "TYPE", group = "kind", value_parser = parse_type)]
    group_type: Option<GroupType>,
    /// Only groups of this protocol type, such as connect.
    #[arg(long, value_name = "PROTOCOL")]
    protocol: Option<String>,
    /// Show the types beside the states, or only groups of these types.
    #[arg(
        long,
        value_name = "TYPES",
        num_args = 0..=1,
        value_parser = parse_types,
        help_heading = ADVANCED
    )]
    #[arg(alias = "of-type")]
    r#type: Option<Option<List<GroupType>>>,
    #[command(flatten)]
    timeout: Timeout,
}

fn parse_type(text: &str) -> Result<GroupType, ValueError> {
    match parse_types(text)?.0[..] {
        [only] => Ok(only),
        _ => Err(ValueError::Unknown(TYPES.iter().map(GroupType::to_string).collect())),
    }
}

impl Verb for AnyKindArgs {
    type Request = ListAllGroups;

    fn request(self, _: &Ui) -> CliResult<ListAllGroups> {
        let group_type = if self.share {
            Some(GroupType::Share)
        } else if self.streams {
            Some(GroupType::Streams)
        } else {
            self.group_type
        };

        Ok(ListAllGroups {
            only_consumer_groups: self.consumer,
            group_type,
            protocol: self.protocol,
            columns: self.filters.into_request(self.r#type),
            timeout: self.timeout.timeout,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: ListAllGroups) -> CliResult {
        let admin = session.admin(ui, Access::Read).await?;
        let groups = list_all::fetch(ui, &admin, &request).await?;

        of_topics::print_readers(ui, &admin, &request.columns, groups, |ui, groups| {
            list_all::print(ui, &request, groups)
        })
        .await
    }
}

pub(super) static OF_CONSUMERS: Command = Command {
    name: "consumer-groups list",
    has_long_flag: true,
    about: "List the consumer groups",
    examples: &[
        ("kt consumer-groups list", "List the groups"),
        ("kt consumer-groups list --state empty", "List those without members"),
    ],
    shapes: &[&consumer::list::GROUPS],
    ignores: IGNORED_BY_LISTS,
    ..Command::of::<ConsumerArgs>()
};

#[derive(Debug, clap::Args)]
struct ConsumerArgs {
    #[command(flatten)]
    filters: Filters,
    /// Show the types, or only groups of these types: classic,consumer.
    #[arg(long, value_name = "TYPES", num_args = 0..=1, value_parser = parse_consumer_types)]
    #[arg(alias = "of-type")]
    r#type: Option<Option<List<GroupType>>>,
    #[command(flatten)]
    timeout: Timeout,
}

impl Verb for ConsumerArgs {
    type Request = (ListGroups, Timeout);

    fn request(self, _: &Ui) -> CliResult<Self::Request> {
        Ok((self.filters.into_request(self.r#type), self.timeout))
    }

    async fn run(ui: &mut Ui, session: &Session, (request, timeout): Self::Request) -> CliResult {
        let service = connect(ui, session, Access::Read, timeout).await?;

        service.list(ui, &request).await
    }
}
