//! Prints the warnings of operations, with the options that help.

use kt_changes::operations::Warning;
use kt_formats::TopicPartition;
use kt_frame::ui::Format;
use kt_frame::{CliResult, Ui};

use crate::consumer_groups::print_error;

const RESET_LOGGER: &str = "org.apache.kafka.tools.GroupOffsetsResetter";

/// `is_exporting` says whether stdout must stay a CSV file that can be imported.
pub(crate) fn print(ui: &mut Ui, warning: &Warning, is_exporting: bool) -> CliResult {
    match warning {
        // Kafka prints this one on stdout, even in an export, which it then cannot import.
        Warning::NoRecordAtTime(TopicPartition { topic, partition })
            if ui.format() == Format::Kafka && !is_exporting =>
        {
            let text =
                format!("Partition {partition} from topic {topic} is empty. Falling back to latest known offset.");
            Ok(writeln!(ui.out(), "\nWarn: {text}")?)
        }
        Warning::OffsetOutOfRange {
            partition,
            requested,
            used,
        } => {
            let side = if requested > used {
                "higher than latest"
            } else {
                "lower than earliest"
            };
            let text = format!(
                "New offset ({requested}) is {side} offset for topic partition {partition}. Value will be set to {used}."
            );
            ui.log("WARN", &text, RESET_LOGGER)
        }
        Warning::TopicsOutsideGroup(_) | Warning::UnusualInternalTopic { .. } | Warning::UnknownInternalTopics(_) => {
            print_error(ui, &warning.to_string())
        }

        // Kafka's scripts have none of the others.
        _ if !ui.dialect().has_safeguards() => Ok(()),

        // A dry run omits notes.
        Warning::NoGroups(_)
        | Warning::MissingGroup { .. }
        | Warning::MissingTopic(_)
        | Warning::UnmatchedPattern(_)
        | Warning::VanishedTopic(_)
        | Warning::ExistingTopic(_)
        | Warning::SamePartitionCount { .. }
        | Warning::NoAclRemoved(_) => ui.note(&with_remedy(warning)),
        Warning::AclsOfEveryone(_) => ui.note(&format!("note: {warning}")),

        Warning::OnlyVisibleGroups
        | Warning::OnlyVisibleTopics
        | Warning::FirstOffsets { .. }
        | Warning::Unselected { .. }
        | Warning::ConsumersNotChecked(_) => ui.print_err(&format!("note: {warning}")),
        Warning::Lookalikes { .. } | Warning::SkippedInternalTopics(_) => ui.print_err(&with_remedy(warning)),
        _ => ui.print_err(&format!("warning: {}", with_remedy(warning))),
    }
}

fn with_remedy(warning: &Warning) -> String {
    let remedy = match warning {
        Warning::ActiveGroup(_) => "stop them before --execute".to_owned(),
        Warning::OtherKind { kind, .. } => format!("'kt groups' takes them with --of-type {}", kind.name()),
        Warning::Lookalikes { name, .. } => format!("to use '{name}' as a regular expression, put it in parentheses"),
        _ => return warning.to_string(),
    };

    format!("{warning}; {remedy}")
}
