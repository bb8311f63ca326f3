//! The errors of operations as those of commands: with Kafka's exceptions for a script, and with options for `kt`.

use kt_changes::groups::Kind;
use kt_changes::operations::Error;
use kt_client::ApiError;
use kt_frame::ui::edits;
use kt_frame::{CliError, Ui};

use crate::consumer_groups::{future_failed, listing_failed, no_scenario};

pub(crate) fn failure(ui: &Ui, error: Error) -> CliError {
    let text = error.to_string();

    match error {
        Error::Request(e) => e.into(),
        Error::Lookup(e) => future_failed(&e),
        Error::Listing { kind, cause } => listing_failed(kind, &cause),
        Error::Topic { topic, cause } => {
            let named = cause.about(format!("cannot describe topic '{topic}'"));
            ui.worded(cause, named).into()
        }
        Error::Group {
            kind: Kind::Share,
            cause,
            ..
        } => CliError::failed(cause.text()),
        Error::Group { group, cause, .. } => {
            let named = cause.about(format!("cannot describe group '{group}'"));
            ui.worded(future_failed(&cause), named.into())
        }
        Error::Invalid(e) => CliError::Exception(e),

        Error::MixedKinds => CliError::usage(format!(
            "{text}, as '{}' shows; name those of one type, or choose it with --of-type; JSON can describe all types",
            ui.suggestion("groups list")
        )),
        Error::SeveralShareGroups | Error::Glob { .. } => CliError::usage(text),
        Error::TopicArgument(_) => CliError::usage_with_help(text),
        Error::NoTopics(Kind::Streams) => {
            CliError::usage_with_help("One of the reset scopes should be defined: --all-input-topics, --input-topic.")
        }
        Error::NoTopics(_) => {
            CliError::usage_with_help("One of the reset scopes should be defined: --all-topics, --topic.")
        }
        Error::DuplicatePartition { partition, offset } => {
            // Java's message includes both values, which are reproduced only for `--to-offset`.
            let values = offset.map(|offset| format!(" (attempted merging values {offset} and {offset})"));
            let kafkas = format!("Duplicate key {partition}{}", values.unwrap_or_default());
            CliError::exception("java.lang.IllegalStateException", ui.worded(kafkas, text))
        }
        Error::NothingToShift(partition) => CliError::usage_with_help(format!(
            "Cannot shift offset for partition {partition} since there is no current committed offset"
        )),
        Error::UnusableScenario => no_scenario(),
        Error::NothingToCopy { .. } => CliError::failed(format!("--to-group: {text}")),
        Error::NoVisibleGroup | Error::HiddenOffsets { .. } => CliError::failed_with_exit_zero(text),

        Error::MissingTopics(_) => CliError::illegal_argument(text + ui.worded(" as expected", "")),
        Error::MissingTemplate(_) => CliError::failed(format!("--like: {text}")),
        Error::UnknownFactor { .. } => CliError::failed(format!(
            "--like: {text}; add --replication-factor, or try again when it is in sync"
        )),
        Error::FewerPartitions { topic, present } => CliError::failed(format!(
            "--partitions cannot be below the {present} of topic {topic}; nothing was changed"
        )),
        Error::WouldBeRefused(cause) => ApiError::with_text(cause.code, text).into(),
        Error::WrongPartitions(lines) => {
            let shortened = edits::fail_with(lines, "no records were deleted");
            shortened.err().unwrap_or(CliError::failed(text))
        }
        Error::UnlistedBroker { .. } => CliError::failed(format!("{text}. If it is starting, wait longer with --wait")),
        _ => CliError::failed(text),
    }
}
