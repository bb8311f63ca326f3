//! Builds the requests from the options of Kafka's tools for groups.

use std::time::Duration;

use kt_changes::groups::reset::{InternalTopics, OffsetsByGroup, ResetOffsets, Scenario};
use kt_changes::groups::{DeleteGroups, DeleteOffsets};
use kt_client::admin::{GroupState, GroupType};
use kt_frame::args::opts::OptError;
use kt_frame::args::time::{java_date_time, parse_duration, time_ago};
use kt_frame::cluster::Session;
use kt_frame::{CliError, CliResult, Opt, Parsed, Ui};

use super::options::{self, opt, parse_names};
use crate::consumer_groups::reset::needs_old_offsets;
use crate::consumer_groups::{
    DescribeGroups, Groups, Kind, ListGroups, ResetRequest, RowFilter, Topics, View, runtime_exception,
};

pub(super) fn list(options: &Parsed, kind: Kind) -> CliResult<ListGroups> {
    let mut request = ListGroups::default();

    if options.has(opt::TYPE) {
        request.types = Some(types(options.value(opt::TYPE)?.unwrap_or_default())?);
    }
    if options.has(opt::STATE) {
        request.states = Some(states(options.value(opt::STATE)?.unwrap_or_default(), kind)?);
    }
    Ok(request)
}

pub(super) fn describe(ui: &Ui, options: &Parsed) -> CliResult<DescribeGroups> {
    let view = if options.has(opt::MEMBERS) {
        View::Members
    } else if options.has(opt::STATE) {
        View::State
    } else {
        View::Offsets
    };

    Ok(DescribeGroups {
        groups: groups(options),
        view,
        is_verbose: options.has(opt::VERBOSE),
        wait_inactive: wait_inactive(options)?,
        filter: RowFilter::default(),
        skips_failures: ui.dialect().has_safeguards(),
    })
}

pub(super) fn delete(ui: &Ui, session: &Session, options: &Parsed, kind: Kind) -> CliResult<DeleteGroups> {
    Ok(DeleteGroups {
        kind,
        groups: groups(options),
        deletes_internal_topics: options.has(options::DELETE_ALL_INTERNAL_TOPICS),
        wait_inactive: wait_inactive(options)?,
        checks_first: ui.dialect().has_safeguards(),
        is_dry_run: session.is_dry_run(),
    })
}

pub(super) fn delete_offsets(ui: &Ui, options: &Parsed, kind: Kind) -> CliResult<DeleteOffsets> {
    // Only the tool for streams groups can delete the offsets of all topics. The others ignore --all-topics here.
    let topics = if options.has(options::ALL_INPUT_TOPICS) {
        Topics::All
    } else {
        named_topics(options)
    };

    Ok(DeleteOffsets {
        kind,
        group: options.value(opt::GROUP)?.unwrap_or_default().to_owned(),
        topics,
        wait_inactive: wait_inactive(options)?,
        checks_first: ui.dialect().has_safeguards(),
    })
}

pub(crate) fn reset(ui: &mut Ui, options: &Parsed, kind: Kind) -> CliResult<ResetRequest> {
    // If both are given, the tool for share groups follows --topic, and the other two reset all topics.
    let has_all = options.has(options::ALL_TOPICS) || options.has(options::ALL_INPUT_TOPICS);
    let topics = if has_all && !(kind == Kind::Share && options.has(options::TOPIC)) {
        Topics::All
    } else {
        named_topics(options)
    };

    let internal_topics = if options.has(options::DELETE_ALL_INTERNAL_TOPICS) {
        InternalTopics::All
    } else {
        InternalTopics::Named(values(options, options::DELETE_INTERNAL_TOPIC))
    };

    // Kafka parses a time only when it needs it, so the exception waits in the request.
    let (scenario, invalid_time) = match scenario(ui, options) {
        Ok(scenario) => (scenario, None),
        Err(CliError::Exception(e)) if options.has(opt::TO_DATETIME) || options.has(opt::BY_DURATION) => {
            (Scenario::Unusable, Some(e))
        }
        Err(other) => return Err(other),
    };

    let executes = options.has(opt::EXECUTE);
    let checks_first = ui.dialect().has_safeguards();
    let implies_utc = matches!(&scenario, Scenario::DateTime(text) if java_date_time(text).is_ok());
    let reset = ResetOffsets {
        kind,
        exports: options.has(opt::EXPORT),
        implies_utc,
        internal_topics,
        wait_inactive: wait_inactive(options)?,
        checks_first,
        allows_members: checks_first && !executes,
        allows_missing_groups: !checks_first,
        ..ResetOffsets::new(groups(options), topics, scenario, executes)
    };

    let reads_old_offsets = needs_old_offsets(ui, reset.executes, options.has(opt::UNDO_FILE));

    Ok(ResetRequest {
        reset: ResetOffsets {
            reads_old_offsets,
            ..reset
        },
        reads_like_java: ui.dialect().keeps_quirks(),
        invalid_time,
        undo_file: options.value(opt::UNDO_FILE)?.map(str::to_owned),
    })
}

pub(crate) fn groups(options: &Parsed) -> Groups {
    if options.has(opt::ALL_GROUPS) {
        return Groups::All;
    }

    Groups::Named(values(options, opt::GROUP))
}

fn named_topics(options: &Parsed) -> Topics {
    let topics = [values(options, options::TOPIC), values(options, options::INPUT_TOPIC)].concat();
    if topics.is_empty() {
        return Topics::Unspecified;
    }

    Topics::Named(topics)
}

fn values(options: &Parsed, option: &Opt) -> Vec<String> {
    options.values(option).map(str::to_owned).collect()
}

pub(crate) fn wait_inactive(options: &Parsed) -> CliResult<Option<Duration>> {
    if !options.has(opt::WAIT_INACTIVE) {
        return Ok(None);
    }

    let limit = options.value(opt::WAIT_INACTIVE)?.unwrap_or("60s");
    parse_duration(limit).map(Some).map_err(CliError::usage)
}

fn scenario(ui: &mut Ui, options: &Parsed) -> CliResult<Scenario> {
    let reads_like_java = ui.dialect().keeps_quirks();

    Ok(if let Some(offset) = to_offset(options)? {
        Scenario::Offset(offset)
    } else if options.has(opt::TO_EARLIEST) {
        Scenario::Earliest
    } else if options.has(opt::TO_LATEST) {
        Scenario::Latest
    } else if options.has(opt::TO_CURRENT) {
        Scenario::Current
    } else if let Some(by) = options.parsed(opt::SHIFT_BY)? {
        Scenario::ShiftBy(by)
    } else if let Some(text) = options.values(opt::TO_DATETIME).next() {
        if reads_like_java {
            let time = java_date_time(text).map_err(|e| runtime_exception(&format!("java.text.ParseException: {e}")));
            Scenario::Timestamp(time?)
        } else {
            Scenario::DateTime(text.to_owned())
        }
    } else if let Some(text) = options.value(opt::BY_DURATION)? {
        if reads_like_java {
            Scenario::Timestamp(time_ago(ui, text)?)
        } else {
            Scenario::Age(parse_duration(text).map_err(CliError::usage)?)
        }
    } else if let Some(path) = options.values(opt::FROM_FILE).next() {
        Scenario::File {
            path: path.to_owned(),
            offsets: OffsetsByGroup::new(),
        }
    } else {
        Scenario::Unusable
    })
}

/// The first value of `--to-offset`. jopt-simple converts all of them.
pub(super) fn to_offset(options: &Parsed) -> Result<Option<i64>, OptError> {
    let mut first = None;

    for value in options.values(opt::TO_OFFSET) {
        let parsed = value.strip_prefix('+').unwrap_or(value).parse();
        let offset = parsed.map_err(|_| OptError::CannotParse {
            value: value.to_owned(),
            name: opt::TO_OFFSET.name,
        })?;
        first.get_or_insert(offset);
    }
    Ok(first)
}

/// Kafka's `groupStatesFromString`.
fn states(input: &str, kind: Kind) -> CliResult<Vec<GroupState>> {
    use GroupState::{Assigning, CompletingRebalance, Dead, Empty, NotReady, PreparingRebalance, Reconciling, Stable};

    // These are in the order of Kafka's message.
    let valid: &[GroupState] = match kind {
        Kind::Consumer => &[
            Empty,
            Assigning,
            CompletingRebalance,
            Stable,
            Dead,
            PreparingRebalance,
            Reconciling,
        ],
        Kind::Share => &[Stable, Empty, Dead],
        Kind::Streams => &[Stable, Empty, Dead, Assigning, Reconciling, NotReady],
    };

    parse_names(input, valid)
        .map_err(|valid| CliError::usage_with_help(format!("Invalid state list '{input}'. Valid states are: {valid}")))
}

/// Kafka's `consumerGroupTypesFromString`.
fn types(input: &str) -> CliResult<Vec<GroupType>> {
    parse_names(input, &Kind::Consumer.types())
        .map_err(|valid| CliError::usage_with_help(format!("Invalid types list '{input}'. Valid types are: {valid}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message<T: std::fmt::Debug>(r: CliResult<T>) -> String {
        match r.unwrap_err() {
            CliError::Usage { message, .. } => message,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn states_and_types_are_case_insensitive() {
        assert_eq!(
            states("stable, EMPTY", Kind::Consumer).unwrap(),
            [GroupState::Stable, GroupState::Empty]
        );
        assert_eq!(types("Classic,,").unwrap(), [GroupType::Classic]);
        assert!(states(",", Kind::Consumer).unwrap().is_empty());
        assert!(
            message(states("stable,,empty", Kind::Consumer))
                .starts_with("Invalid state list 'stable,,empty'. Valid states are: ")
        );
        assert_eq!(
            message(types("share")),
            "Invalid types list 'share'. Valid types are: Classic, Consumer"
        );
    }
}
