//! The arguments that `kt groups` and `kt consumer-groups` have in common.

use std::time::Duration;

use clap::{ArgGroup, Args};
use kt_changes::groups::partitions::topic_with_partitions;
use kt_changes::groups::reset::{OffsetsByGroup, ResetOffsets, Scenario};
use kt_changes::groups::{DeleteGroups, DeleteOffsets, Narrowing};
use kt_changes::topics::Usage;
use kt_client::admin::{Admin, GroupState, GroupType};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::names;
use kt_frame::args::time::{java_date_time, parse_duration, parse_time};
use kt_frame::args::values::InvalidValue;
use kt_frame::ui::Format;
use kt_frame::ui::table::{Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::regex::JavaRegex;

use super::{CHOOSE_A_SCENARIO, DescribeGroups, Groups, Kind, ResetRequest, RowFilter, Topics, View};
use crate::front::{attend, expand_topics};

pub(super) const ADVANCED: &str = "Advanced";

/// Kafka's tool takes the options of a reset with every action. A list cannot do harm by ignoring them.
pub(super) const IGNORED_BY_LISTS: &[&str] = &[
    "all-groups",
    "all-topics",
    "by-duration",
    "dry-run",
    "execute",
    "export",
    "from-file",
    "shift-by",
    "to-current",
    "to-datetime",
    "to-earliest",
    "to-latest",
    "to-offset",
];

#[derive(Debug, Args)]
pub(super) struct GroupNames {
    /// Names, or regular expressions.
    #[arg(value_name = "GROUP", value_parser = names::parse)]
    groups: Vec<String>,
    /// A group, instead of an argument. Repeatable.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse)]
    group: Vec<String>,
    /// All groups.
    #[arg(long, conflicts_with_all = ["groups", "group"])]
    all_groups: bool,
    /// The groups whose whole name matches this regular expression.
    #[arg(long, value_name = "REGEX", value_parser = check_regex, conflicts_with_all = ["groups", "group", "all_groups"])]
    regex: Option<String>,
    #[command(flatten)]
    filters: Filters,
}

#[derive(Debug, Args)]
struct Filters {
    /// Only the groups in these states: stable,empty.
    #[arg(long, value_name = "STATES", value_parser = parse_states)]
    in_state: Option<List<GroupState>>,
    /// Only the groups of these types: classic,consumer,share,streams.
    #[arg(long, alias = "type", value_name = "TYPES", value_parser = parse_types)]
    of_type: Option<List<GroupType>>,
    /// Only the groups with an offset or an assignment in this topic. Repeatable.
    #[arg(long, value_name = "TOPIC", value_parser = parse_topic)]
    #[arg(add = OptionKind::Resource)]
    of_topic: Vec<String>,
}

impl Filters {
    fn to_narrowing(&self) -> Narrowing {
        Narrowing {
            topics: self.of_topic.clone(),
            states: self.in_state.iter().flat_map(|states| states.0.clone()).collect(),
            types: self.of_type.iter().flat_map(|types| types.0.clone()).collect(),
        }
    }
}

/// A request whose groups are still to be narrowed.
#[derive(Debug)]
pub(super) struct Selecting<Request> {
    pub request: Request,
    pub narrowing: Narrowing,
}

/// Resolves the patterns in `groups`, narrows them, and names those that it leaves out. `kind` is `None` for a command
/// that takes groups of any kind.
pub(super) async fn narrow(
    ui: &mut Ui,
    admin: &Admin,
    groups: &mut Groups,
    narrowing: &Narrowing,
    kind: Option<Kind>,
) -> CliResult {
    let mut narrowing = narrowing.clone();
    expand_topics(ui, admin, &mut narrowing.topics, Usage::Read).await?;

    *groups = attend(ui, admin, async |front| {
        let selected = groups.clone().with_patterns_resolved(admin).await?;
        narrowing.apply(admin, selected, kind, front).await
    })
    .await?;

    Ok(())
}

/// Leaves out the groups that do not exist. Returns whether any is left.
pub(super) async fn keep_existing(ui: &mut Ui, admin: &Admin, groups: &mut Groups) -> CliResult<bool> {
    let existing = attend(ui, admin, async |_| groups.clone().without_missing(admin).await).await?;
    let is_any_left = existing.is_some();

    *groups = existing.unwrap_or(Groups::Named(Vec::new()));
    Ok(is_any_left)
}

/// Ends a deletion with `--if-exists` that has found nothing to delete.
pub(super) fn report_nothing_to_delete(ui: &mut Ui, shape: &'static Shape, missing: &str) -> CliResult {
    if ui.format() != Format::Kafka {
        Sheet::new(shape).print(ui)?;
    }

    ui.note(&format!("there is no such {missing}, so nothing was deleted"))
}

/// Replaces the patterns among the topics whose offsets change.
pub(super) async fn expand_changed_topics(ui: &mut Ui, admin: &Admin, topics: &mut Topics) -> CliResult {
    match topics {
        Topics::Named(arguments) => expand_topics(ui, admin, arguments, Usage::Change).await,
        Topics::All | Topics::Unspecified => Ok(()),
    }
}

pub(super) const TYPES: [GroupType; 4] = [
    GroupType::Classic,
    GroupType::Consumer,
    GroupType::Share,
    GroupType::Streams,
];

pub(super) fn parse_types(text: &str) -> Result<List<GroupType>, ValueError> {
    parse_list(text, &TYPES)
}

impl GroupNames {
    /// Makes it an error to choose no group.
    pub fn required() -> ArgGroup {
        ArgGroup::new("which-groups")
            .args(["groups", "group", "all_groups", "regex"])
            .multiple(true)
            .required(true)
    }

    fn is_empty(&self) -> bool {
        self.groups.is_empty() && self.group.is_empty() && !self.all_groups && self.regex.is_none()
    }

    fn into_groups(self) -> Groups {
        if let Some(pattern) = self.regex {
            return Groups::Matching(pattern);
        }

        let names = [self.group, self.groups].concat();
        if self.all_groups || names.is_empty() {
            return Groups::All;
        }

        Groups::Named(names)
    }
}

#[derive(Debug, Args)]
pub(super) struct WaitInactive {
    /// First wait up to this long (60s) until the members have left.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, default_missing_value = "60s", value_parser = parse_duration)]
    #[arg(add = OptionKind::Duration)]
    wait_inactive: Option<Duration>,
}

#[derive(Debug, Args)]
pub(super) struct Timeout {
    /// The timeout of each request.
    #[arg(long, value_name = "MS", default_value = "30s", value_parser = parse_duration, help_heading = ADVANCED)]
    pub timeout: Duration,
}

#[derive(Debug, Args)]
pub(super) struct DescribeArgs {
    #[command(flatten)]
    groups: GroupNames,
    /// Show the offset and the lag of each partition. This is the default.
    #[arg(long, group = "view")]
    offsets: bool,
    /// Show the members and what they read.
    #[arg(long, group = "view")]
    members: bool,
    /// Show the state and the coordinator.
    #[arg(long, group = "view")]
    state: bool,
    /// Show only the offsets in this topic. Repeatable.
    #[arg(short, long, value_name = "TOPIC", value_parser = parse_whole_topic, conflicts_with_all = ["members", "state"])]
    topic: Vec<String>,
    /// Omit the partitions in which the group has caught up.
    #[arg(long, conflicts_with_all = ["members", "state"])]
    only_with_lag: bool,
    /// Add epochs and assignments to Kafka's text.
    #[arg(long)]
    verbose: bool,
    #[command(flatten)]
    wait: WaitInactive,
}

fn parse_whole_topic(text: &str) -> Result<String, InvalidValue> {
    if text.contains(':') {
        return Err(InvalidValue::Expected("a topic, without partitions"));
    }

    names::parse(text).map_err(|_| InvalidValue::Expected("a topic"))
}

impl DescribeArgs {
    pub fn into_request(self) -> Selecting<DescribeGroups> {
        let narrowing = self.groups.filters.to_narrowing();
        let view = if self.members {
            View::Members
        } else if self.state {
            View::State
        } else {
            View::Offsets
        };

        let request = DescribeGroups {
            groups: self.groups.into_groups(),
            view,
            is_verbose: self.verbose,
            filter: RowFilter {
                topics: self.topic,
                needs_lag: self.only_with_lag,
            },
            skips_failures: true,
            wait_inactive: self.wait.wait_inactive,
        };
        Selecting { request, narrowing }
    }
}

#[derive(Debug, Args)]
#[command(group = GroupNames::required())]
#[command(mut_arg("in_state", |option| option.alias("state")))]
pub(super) struct DeleteArgs {
    #[command(flatten)]
    groups: GroupNames,
    /// Succeed if a group does not exist.
    #[arg(long)]
    pub if_exists: bool,
    /// Show what would be deleted, and change nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    wait: WaitInactive,
}

impl DeleteArgs {
    pub fn into_request(self) -> Selecting<DeleteGroups> {
        let narrowing = self.groups.filters.to_narrowing();
        let request = DeleteGroups {
            kind: Kind::Consumer,
            groups: self.groups.into_groups(),
            deletes_internal_topics: false,
            wait_inactive: self.wait.wait_inactive,
            checks_first: true,
            is_dry_run: self.dry_run,
        };

        Selecting { request, narrowing }
    }
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("which-group").args(["group", "all_groups", "regex"]))]
#[command(mut_arg("in_state", |option| option.alias("state")))]
pub(super) struct DeleteOffsetsArgs {
    /// The group, unless an option chooses the groups.
    #[arg(value_name = "GROUP", value_parser = names::parse, required_unless_present = "which-group")]
    name: Option<String>,
    /// Topics, or some of their partitions: orders:0,1.
    #[arg(value_name = "TOPIC", value_parser = parse_topic, conflicts_with = "topic")]
    topics: Vec<String>,
    /// The group, instead of an argument.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse)]
    group: Option<String>,
    /// All groups that read the topics.
    #[arg(long)]
    all_groups: bool,
    /// The groups that read the topics, and whose whole name matches this regular expression.
    #[arg(long, value_name = "REGEX", value_parser = check_regex)]
    regex: Option<String>,
    #[command(flatten)]
    filters: Filters,
    /// A topic, instead of an argument. Repeatable.
    #[arg(short, long, value_name = "TOPIC", value_parser = parse_topic)]
    topic: Vec<String>,
    /// Succeed if the group or a topic does not exist.
    #[arg(long)]
    if_exists: bool,
    /// Show what would be deleted, and change nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    wait: WaitInactive,
}

pub(super) struct DeleteOffsetsRequest {
    pub groups: Groups,
    pub narrowing: Narrowing,
    /// The request for each of the groups, still without its name.
    pub delete: DeleteOffsets,
    pub allows_missing: bool,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

impl DeleteOffsetsArgs {
    pub fn into_request(self) -> CliResult<DeleteOffsetsRequest> {
        let mut words = self.name.into_iter().chain(self.topics);
        let groups = match (self.group, self.regex) {
            (Some(group), _) => Groups::one(&group),
            (None, Some(pattern)) => Groups::Matching(pattern),
            (None, None) if self.all_groups => Groups::All,
            (None, None) => Groups::Named(words.next().into_iter().collect()),
        };

        let words: Vec<_> = words.collect();
        let topics = match (words.is_empty(), self.topic.is_empty()) {
            (true, true) => return Err(CliError::usage("specify TOPIC or --topic")),
            (false, false) => return Err(CliError::usage(format!("'{}' is one argument too many", words[0]))),
            _ => [words, self.topic].concat(),
        };

        let mut narrowing = self.filters.to_narrowing();
        if narrowing.topics.is_empty() && (groups.single().is_none() || groups.may_have_patterns()) {
            narrowing.topics.clone_from(&topics);
        }

        let delete = DeleteOffsets {
            kind: Kind::Consumer,
            group: String::new(),
            topics: Topics::Named(topics),
            wait_inactive: self.wait.wait_inactive,
            checks_first: true,
        };
        Ok(DeleteOffsetsRequest {
            groups,
            narrowing,
            delete,
            allows_missing: self.if_exists,
            is_dry_run: self.dry_run,
        })
    }
}

#[derive(Debug, Args)]
#[command(mut_arg("in_state", |option| option.alias("state")))]
pub(super) struct ResetArgs {
    #[command(flatten)]
    groups: GroupNames,
    /// A topic, a regular expression, or some partitions: orders:0,1. Repeatable.
    #[arg(short, long, value_name = "TOPIC", value_parser = parse_topic)]
    topic: Vec<String>,
    /// All topics in which the group has offsets, and that you may describe.
    #[arg(long, conflicts_with = "topic")]
    all_topics: bool,
    /// Apply the reset: commit the new offsets.
    #[arg(long)]
    execute: bool,
    /// Only show the new offsets. This is the default.
    #[arg(long, conflicts_with = "execute")]
    dry_run: bool,
    /// Skip groups with members, and rows of the file whose topics or partitions are gone.
    #[arg(long)]
    skip_unavailable: bool,
    /// Print the new offsets as CSV.
    #[arg(long)]
    export: bool,
    /// Save the old offsets to a new file, for --from-file.
    #[arg(long, value_name = "FILE")]
    undo_file: Option<String>,
    #[command(flatten)]
    wait: WaitInactive,
    #[command(flatten)]
    scenario: ScenarioArgs,
    #[command(flatten)]
    timeout: Timeout,
    // `compat` adds this to `--reset-offsets`. Kafka refuses that form without topics, and reads its times as UTC.
    // Scripts rely on both.
    #[arg(long, hide = true)]
    requires_topics: bool,
}

pub(super) struct ResetCommand {
    pub request: ResetRequest,
    pub narrowing: Narrowing,
    pub timeout: Timeout,
}

impl ResetArgs {
    pub fn into_request(self, ui: &Ui) -> CliResult<ResetCommand> {
        let scenario = self.scenario.to_scenario();
        self.check_completeness(ui, &scenario)?;
        if self.undo_file.is_some() && !self.execute {
            return Err(CliError::usage("--undo-file requires --execute"));
        }

        let topics = if !self.topic.is_empty() {
            Topics::Named(self.topic)
        } else if scenario.names_partitions() {
            Topics::Unspecified
        } else {
            Topics::All
        };
        if self.all_topics && matches!(scenario, Scenario::File { .. }) {
            ui.warn("warning: --all-topics has no effect with --from-file, whose rows name the topics")?;
        }

        // The cluster does not know the state or the type of a deleted group, which a file restores too.
        let narrowing = self.groups.filters.to_narrowing();
        if matches!(scenario, Scenario::File { .. }) && !narrowing.allows_all() {
            return Err(CliError::usage(
                "the rows of --from-file choose the groups; omit --of-type, --of-topic and --in-state",
            ));
        }

        let is_kafkas_time = matches!(&scenario, Scenario::DateTime(text) if java_date_time(text).is_ok());
        let request = ResetRequest {
            reset: ResetOffsets {
                exports: self.export,
                implies_utc: self.requires_topics && is_kafkas_time,
                skips_unavailable: self.skip_unavailable,
                wait_inactive: self.wait.wait_inactive,
                reads_old_offsets: super::reset::needs_old_offsets(ui, self.execute, self.undo_file.is_some()),
                ..ResetOffsets::new(self.groups.into_groups(), topics, scenario, self.execute)
            },
            reads_like_java: false,
            invalid_time: None,
            undo_file: self.undo_file,
        };
        Ok(ResetCommand {
            request,
            narrowing,
            timeout: self.timeout,
        })
    }

    /// clap would list all nine scenarios, in the error and in the usage line, where three of them say more.
    fn check_completeness(&self, ui: &Ui, scenario: &Scenario) -> CliResult {
        let mut messages = Vec::new();
        let mut missing = Vec::new();

        if self.groups.is_empty() {
            messages.push("specify GROUP, --group or --all-groups");
            missing.push("GROUP");
        }
        if self.requires_topics && self.topic.is_empty() && !self.all_topics && !scenario.names_partitions() {
            messages.push("specify --topic or --all-topics");
            missing.push("--topic TOPIC");
        }
        if let Scenario::Unusable = scenario {
            messages.push(CHOOSE_A_SCENARIO);
            missing.push("--to-earliest");
        }

        if missing.is_empty() {
            return Ok(());
        }
        Err(ui.incomplete(&messages.join("\n"), &missing.join(" ")))
    }
}

const NEW_OFFSETS: &str = "New offsets (choose one)";

#[derive(Debug, Args)]
#[group(multiple = false)]
struct ScenarioArgs {
    /// The beginning of each partition: its oldest record.
    #[arg(long, help_heading = NEW_OFFSETS)]
    to_earliest: bool,
    /// The end of each partition, after its newest record.
    #[arg(long, help_heading = NEW_OFFSETS)]
    to_latest: bool,
    /// A time or timestamp, such as 2026-11-21T09:00:00Z or '1h ago'.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, value_parser = check_time, help_heading = NEW_OFFSETS)]
    to_datetime: Option<String>,
    /// This long ago, such as 10m or PT2H.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, help_heading = NEW_OFFSETS)]
    #[arg(add = OptionKind::Duration)]
    by_duration: Option<Duration>,
    /// This offset.
    #[arg(long, value_name = "OFFSET", allow_negative_numbers = true, help_heading = NEW_OFFSETS)]
    to_offset: Option<i64>,
    /// Skip this many records, or rewind if it is negative.
    #[arg(long, value_name = "N", allow_negative_numbers = true, help_heading = NEW_OFFSETS)]
    shift_by: Option<i64>,
    /// The committed offsets.
    #[arg(long, help_heading = NEW_OFFSETS)]
    to_current: bool,
    /// The committed offsets of another group.
    #[arg(long, value_name = "GROUP", value_parser = names::parse, help_heading = NEW_OFFSETS)]
    to_group: Option<String>,
    /// The offsets in a CSV file.
    #[arg(long, value_name = "FILE", help_heading = NEW_OFFSETS)]
    from_file: Option<String>,
}

impl ScenarioArgs {
    fn to_scenario(&self) -> Scenario {
        let given = [
            self.to_earliest.then_some(Scenario::Earliest),
            self.to_latest.then_some(Scenario::Latest),
            self.to_datetime.clone().map(Scenario::DateTime),
            self.by_duration.map(Scenario::Age),
            self.to_offset.map(Scenario::Offset),
            self.shift_by.map(Scenario::ShiftBy),
            self.to_current.then_some(Scenario::Current),
            self.to_group.clone().map(Scenario::Group),
            self.from_file.clone().map(|path| Scenario::File {
                path,
                offsets: OffsetsByGroup::new(),
            }),
        ];

        given.into_iter().flatten().next().unwrap_or(Scenario::Unusable)
    }
}

/// The states that brokers report, of all types of groups.
const STATES: [GroupState; 8] = [
    GroupState::Stable,
    GroupState::Empty,
    GroupState::Dead,
    GroupState::PreparingRebalance,
    GroupState::CompletingRebalance,
    GroupState::Assigning,
    GroupState::Reconciling,
    GroupState::NotReady,
];

/// The value of an option that takes a comma-separated list. It has at least one item.
#[derive(Clone, Debug)]
pub(super) struct List<T>(pub Vec<T>);

#[derive(Debug, thiserror::Error)]
pub(crate) enum ValueError {
    #[error(transparent)]
    Empty(#[from] names::EmptyName),
    #[error("give a topic, or a topic and its partitions, such as orders:0,1")]
    Partitions,
    #[error("{0}")]
    Time(String),
    #[error("{0}")]
    Regex(String),
    #[error("choose from {}", .0.join(", "))]
    Unknown(Vec<String>),
}

pub(super) fn parse_states(text: &str) -> Result<List<GroupState>, ValueError> {
    parse_list(text, &STATES)
}

pub(super) fn parse_list<T>(text: &str, valid: &[T]) -> Result<List<T>, ValueError>
where
    T: std::str::FromStr + PartialEq + ToString,
{
    let unknown = || ValueError::Unknown(valid.iter().map(T::to_string).collect());
    let mut list = Vec::new();

    for name in text.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        match name.parse() {
            Ok(item) if valid.contains(&item) => list.push(item),
            _ => return Err(unknown()),
        }
    }

    // An empty filter would select every group, and is most often a variable that was not set.
    if list.is_empty() {
        return Err(unknown());
    }
    Ok(List(list))
}

pub(super) fn parse_consumer_types(text: &str) -> Result<List<GroupType>, ValueError> {
    parse_list(text, &[GroupType::Classic, GroupType::Consumer])
}

pub(crate) fn parse_topic(text: &str) -> Result<String, ValueError> {
    let Some((topic, _)) = text.split_once(':') else {
        return Ok(names::parse(text)?);
    };
    names::parse(topic)?;

    match topic_with_partitions(text) {
        Ok(partitions) if !partitions.is_empty() => Ok(text.to_owned()),
        _ => Err(ValueError::Partitions),
    }
}

fn check_time(text: &str) -> Result<String, ValueError> {
    parse_time(text, chrono::Utc::now()).map_err(ValueError::Time)?;

    Ok(text.to_owned())
}

pub(super) fn check_regex(text: &str) -> Result<String, ValueError> {
    JavaRegex::new(&names::parse(text)?).map_err(ValueError::Regex)?;

    Ok(text.to_owned())
}
