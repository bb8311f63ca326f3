//! Options that the tools for groups share, and checks of their combinations.

use kt_frame::args::kind::OptionKind;
use kt_frame::args::opts::OptError;
use kt_frame::{CliError, CliResult, Opt, Parsed};
use kt_java::hash::{JavaHash, hash_map_order};

use crate::consumer_groups::{CHOOSE_A_SCENARIO, no_scenario};

kt_frame::options! {
    ALL_GROUPS = Opt::flag("all-groups"),
    BY_DURATION = Opt::value("by-duration", "String: duration").kind(OptionKind::Duration)
        .help("Reset to the first record that is not older than this duration. Format: 'PnDTnHnMnS'"),
    COMMAND_CONFIG = Opt::value("command-config", "String: command config property file")
        .help("Client properties file."),
    DESCRIBE = Opt::flag("describe").help("Describe groups: offsets and lag, members, or state."),
    DRY_RUN = Opt::flag("dry-run").help("Show what --reset-offsets would do, without doing it. As 'kt TOOL', also for deletions."),
    EXECUTE = Opt::flag("execute").help("Commit the new offsets of --reset-offsets."),
    EXPORT = Opt::flag("export").help("Print the new offsets of --reset-offsets as CSV."),
    FROM_FILE = Opt::value("from-file", "String: path to CSV file").help("Reset to the offsets that a CSV file lists."),
    GROUP = Opt::value("group", "String"),
    HELP = Opt::flag("help").help("Print this help."),
    LIST = Opt::flag("list"),
    MEMBERS = Opt::flag("members").help("With --describe: show the group's members."),
    OFFSETS = Opt::flag("offsets").help("With --describe: show committed offsets and lag of each partition. This is the default."),
    RESET_OFFSETS = Opt::flag("reset-offsets"),
    DELETE = Opt::flag("delete"),
    DELETE_OFFSETS = Opt::flag("delete-offsets"),
    SHIFT_BY = Opt::value("shift-by", "Long: number-of-offsets")
        .help("Shift the committed offsets forward by this number, or back if it is negative."),
    STATE = Opt::optional("state", "String").help(
        "With --describe: show the group's state. With --list: show states, or only groups in these states: stable,empty",
    ),
    TIMEOUT = Opt::value("timeout", "Long: timeout (ms)")
        .default("30000")
        .help("Timeout of each request, for example while a group is rebalancing."),
    TO_CURRENT = Opt::flag("to-current").help("Reset to the committed offsets."),
    TO_DATETIME = Opt::value("to-datetime", "String: datetime").kind(OptionKind::Time)
        .help("Reset to the first offset at or after a time. Format: 'YYYY-MM-DDThh:mm:ss.sss'"),
    TO_EARLIEST = Opt::flag("to-earliest").help("Reset to the earliest offsets."),
    TO_LATEST = Opt::flag("to-latest").help("Reset to the end of each partition."),
    TO_OFFSET = Opt::value("to-offset", "Long: offset").help("Reset to this offset."),
    TYPE = Opt::optional("type", "String"),
    UNDO_FILE = Opt::value("undo-file", "FILE")
        .extension()
        .help("With --reset-offsets --execute: save the old offsets to a new file that --from-file can restore."),
    VERBOSE = Opt::flag("verbose").help("With --describe: more columns."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
    WAIT_INACTIVE = Opt::optional("wait-inactive", "DURATION").kind(OptionKind::Duration)
        .extension()
        .help("Before the action, wait up to this long ('5m', default 60s) until the groups have no active members."),
}

// Not every tool has these. Options are equal if their names are, so they also find a tool's own.
pub(super) const TOPIC: &Opt = &Opt::value("topic", "");
pub(super) const ALL_TOPICS: &Opt = &Opt::flag("all-topics");
pub(super) const INPUT_TOPIC: &Opt = &Opt::value("input-topic", "");
pub(super) const ALL_INPUT_TOPICS: &Opt = &Opt::flag("all-input-topics");
pub(super) const DELETE_INTERNAL_TOPIC: &Opt = &Opt::value("delete-internal-topic", "");
pub(super) const DELETE_ALL_INTERNAL_TOPICS: &Opt = &Opt::flag("delete-all-internal-topics");
pub(super) const TOPOLOGY: &Opt = &Opt::flag("topology");

/// What the tools do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    List,
    Describe,
    Delete,
    Reset,
    DeleteOffsets,
}

/// The last checks of every tool. Returns the action, or `None` unless there is exactly one. `topic` is the option that
/// names topics, with the actions that refuse it.
pub(crate) fn action(p: &Parsed, topic: (&Opt, &[&Opt]), without_groups: &[&Opt]) -> CliResult<Option<Action>> {
    p.forbid(opt::GROUP, &[opt::ALL_GROUPS, opt::LIST])?;
    p.forbid(topic.0, topic.1)?;
    check_extensions(p, without_groups)?;
    let all = [
        (opt::LIST, Action::List),
        (opt::DESCRIBE, Action::Describe),
        (opt::DELETE, Action::Delete),
        (opt::RESET_OFFSETS, Action::Reset),
        (opt::DELETE_OFFSETS, Action::DeleteOffsets),
    ];
    let mut given = all.into_iter().filter(|(option, _)| p.has(option));
    Ok(given
        .next()
        .filter(|_| given.next().is_none())
        .map(|(_, action)| action))
}

/// Options that require one of those listed after them. jopt-simple itself checks this.
pub(crate) const AVAILABLE_IF: [(&Opt, &[&Opt]); 5] = [
    (opt::MEMBERS, &[opt::DESCRIBE]),
    (opt::VERBOSE, &[opt::DESCRIBE]),
    (opt::OFFSETS, &[opt::DESCRIBE]),
    (opt::STATE, &[opt::DESCRIBE, opt::LIST]),
    (opt::TYPE, &[opt::LIST]),
];

/// Refuses `--dry-run` with `--execute`. Returns whether one of them is given.
pub(crate) fn check_dry_run(p: &Parsed) -> CliResult<bool> {
    match (p.has(opt::DRY_RUN), p.has(opt::EXECUTE)) {
        (true, true) => Err(CliError::usage_with_help(
            "Option [reset-offsets] only accepts one of [execute] and [dry-run]",
        )),
        (dry_run, execute) => Ok(dry_run || execute),
    }
}

/// Requires `--dry-run` or `--execute`.
pub(crate) fn require_dry_run_or_execute(p: &Parsed) -> CliResult {
    if check_dry_run(p)? {
        return Ok(());
    }
    let error = CliError::usage_with_help("Option [reset-offsets] takes the option: [execute] or [dry-run]");
    Err(error.with_plain_message("add --dry-run to see the new offsets, or --execute to commit them"))
}

/// Requires `--group` or `--all-groups`.
pub(crate) fn require_groups(p: &Parsed, action: &Opt) -> CliResult {
    if p.has(opt::GROUP) || p.has(opt::ALL_GROUPS) {
        return Ok(());
    }
    let text = format!("Option [{action}] takes one of these options: [all-groups], [group]");
    Err(CliError::usage_with_help(text).with_plain_message("specify the groups with --group GROUP or --all-groups"))
}

/// The options that determine the new offsets. One of them is required.
pub const SCENARIOS: &[&Opt] = &[
    opt::TO_OFFSET,
    opt::SHIFT_BY,
    opt::TO_DATETIME,
    opt::BY_DURATION,
    opt::TO_EARLIEST,
    opt::TO_LATEST,
    opt::TO_CURRENT,
    opt::FROM_FILE,
];

/// Requires a scenario. Kafka's tools do so only when they reach a group that can be reset.
pub(super) fn require_scenario(p: &Parsed) -> CliResult {
    if SCENARIOS.iter().any(|scenario| p.has(scenario)) {
        return Ok(());
    }

    Err(no_scenario().with_plain_message(CHOOSE_A_SCENARIO))
}

/// Refuses two scenarios.
///
/// # Errors
/// Kafka's message, followed by the help.
pub fn check_scenarios(p: &Parsed) -> CliResult {
    for used in [
        opt::TO_OFFSET,
        opt::TO_DATETIME,
        opt::BY_DURATION,
        opt::TO_EARLIEST,
        opt::TO_LATEST,
        opt::TO_CURRENT,
        opt::SHIFT_BY,
        opt::FROM_FILE,
    ] {
        let others: Vec<&Opt> = SCENARIOS.iter().copied().filter(|s| *s != used).collect();
        p.forbid(used, &others)?;
    }
    Ok(())
}

/// Checks the options of `--describe`.
///
/// # Errors
/// Kafka's message, followed by the help.
pub fn check_describe(p: &Parsed) -> CliResult {
    check_views(p, &[opt::MEMBERS, opt::OFFSETS, opt::STATE])
}

/// Like [`check_describe`], for a tool with these kinds of descriptions.
pub(crate) fn check_views(p: &Parsed, views: &[&Opt]) -> CliResult {
    let usage = |m: &str| Err(CliError::usage_with_help(m));
    require_groups(p, opt::DESCRIBE)?;
    if views.iter().filter(|o| p.has(o)).count() > 1 {
        let views = Vec::from_iter(views.iter().map(|view| format!("[{view}]"))).join(", ");
        return usage(&format!(
            "Option [describe] takes at most one of these options: {views}"
        ));
    }
    if p.has(opt::STATE) && p.value(opt::STATE)?.is_some() {
        return usage("Option [describe] does not take a value for [state]");
    }
    Ok(())
}

/// Checks `kt`'s own options. `without_groups` are the actions that need no group.
///
/// # Errors
/// An option does not fit the action.
pub fn check_extensions(p: &Parsed, without_groups: &[&Opt]) -> CliResult {
    if p.has(opt::UNDO_FILE) && !(p.has(opt::RESET_OFFSETS) && p.has(opt::EXECUTE)) {
        return Err(CliError::usage("--undo-file requires --reset-offsets --execute"));
    }
    if p.has(opt::WAIT_INACTIVE) && without_groups.iter().any(|action| p.has(action)) {
        return Err(CliError::usage(
            "--wait-inactive requires --describe, --delete, --delete-offsets or --reset-offsets",
        ));
    }
    Ok(())
}

/// jopt-simple's `availableIf`: each option of `table` requires one of those listed after it.
///
/// # Errors
/// jopt-simple's `UnavailableOptionException`. Its names are in the order of a `HashMap` with lists of names as keys.
pub fn check_available(p: &Parsed, table: &[(&'static Opt, &[&Opt])]) -> CliResult {
    let unavailable = |(name, needs): &&(&Opt, &[&Opt])| p.has(name) && !needs.iter().any(|n| p.has(n));
    let unavailable: Vec<&'static str> = table.iter().filter(unavailable).map(|(o, _)| o.name).collect();
    if unavailable.is_empty() {
        return Ok(());
    }
    let unavailable = hash_map_order(unavailable.into_iter().map(ListOfOne).collect(), |n| n);
    let names = unavailable.into_iter().map(|n| n.0).collect();
    Err(OptError::Unavailable(names).into())
}

struct ListOfOne(&'static str);

impl JavaHash for ListOfOne {
    fn java_hash(&self) -> i32 {
        31i32.wrapping_add(self.0.java_hash())
    }
}

/// Parses comma-separated names. If one is invalid, returns the list of valid names as the error.
pub fn parse_names<T>(input: &str, valid: &[T]) -> Result<Vec<T>, String>
where
    T: std::str::FromStr + PartialEq + Copy + std::fmt::Display,
{
    // Java's split drops empty strings at the end.
    let names = input.trim_end_matches(',');
    let names: Vec<&str> = if names.is_empty() {
        Vec::new()
    } else {
        names.split(',').collect()
    };
    let known = |name: &&str| name.trim().parse().ok().filter(|t| valid.contains(t));
    let found: Vec<T> = names.iter().filter_map(known).collect();
    match found.len() == names.len() {
        true => Ok(found),
        false => Err(valid.iter().map(T::to_string).collect::<Vec<_>>().join(", ")),
    }
}

/// The options of share groups and streams groups that only some actions obey.
#[rustfmt::skip] // one per line
pub const SCOPES: &[(&[&str], &[&str])] = &[
    (&["by-duration", "from-file", "shift-by"], &["reset-offsets"]),
    (&["to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"], &["reset-offsets"]),
    (&["all-topics", "delete-internal-topic", "execute", "export", "undo-file"], &["reset-offsets"]),
    (&["all-groups", "group"], &["describe", "delete", "delete-offsets", "reset-offsets"]),
    (&["all-input-topics", "input-topic", "topic"], &["delete-offsets", "reset-offsets"]),
    (&["delete-all-internal-topics"], &["delete", "reset-offsets"]),
    (&["members", "offsets", "topology", "verbose"], &["describe"]),
    (&["state"], &["describe", "list"]),
];
