//! Builds the request from the values of the options, in Kafka's order and with Kafka's errors.

use kt_changes::configs::alter::ConfigChanges;
use kt_changes::topics::{AlterTopics, CreateTopics, DeleteTopics, Growth, Selection, Topics};
use kt_client::ApiError;
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Parsed, Ui};
use kt_java::lang;
use kt_java::output::Older;

use super::options::{Action, alters_configs, opt};
use crate::topics::Request;
use crate::topics::alter::{Alteration, Change};
use crate::topics::assignment::{self, Assignment, AssignmentError};
use crate::topics::describe::{DescribeTopics, PARTITIONS_PER_RESPONSE, View};
use crate::topics::list::ListTopics;

pub fn read(ui: &Ui, action: Action, options: &Parsed) -> CliResult<Request> {
    Ok(match action {
        Action::List => Request::List(ListTopics {
            selection: selection(options)?,
        }),
        Action::Describe => Request::Describe(describe(ui, options)?),
        Action::Create => Request::Create(create(options)?),
        Action::Alter => Request::Alter(alter(ui, options)?),
        Action::Delete => Request::Delete(DeleteTopics {
            checks_first: false,
            ..DeleteTopics::new(selection(options)?)
        }),
    })
}

fn selection(options: &Parsed) -> CliResult<Selection> {
    let topics = match options.value(opt::TOPIC)? {
        Some(pattern) => Topics::KafkaPattern(pattern.to_owned()),
        None => Topics::All,
    };

    Ok(Selection {
        topics,
        excludes_internal: options.has(opt::EXCLUDE_INTERNAL),
        allows_missing: options.has(opt::IF_EXISTS),
    })
}

fn describe(ui: &Ui, options: &Parsed) -> CliResult<DescribeTopics> {
    let topic_id = options.value(opt::TOPIC_ID)?.map(lang::parse_uuid).transpose();
    let limit = options.parsed(opt::PARTITION_SIZE_LIMIT_PER_RESPONSE)?;

    let topic_id = topic_id.map_err(CliError::illegal_argument)?;

    let mut selection = selection(options)?;
    selection.allows_missing |= Older::MissingTopicIsNoError.applies() && !ui.prints_as_with_zookeeper();

    Ok(DescribeTopics {
        topic_id,
        selection,
        view: View {
            under_replicated: options.has(opt::UNDER_REPLICATED_PARTITIONS),
            unavailable: options.has(opt::UNAVAILABLE_PARTITIONS),
            under_min_isr: options.has(opt::UNDER_MIN_ISR_PARTITIONS),
            at_min_isr: options.has(opt::AT_MIN_ISR_PARTITIONS),
            with_overrides: options.has(opt::TOPICS_WITH_OVERRIDES),
            caps_min_isr: false,
        },
        partitions_per_response: limit.unwrap_or(PARTITIONS_PER_RESPONSE),
        has_kafkas_order: ui.format() == Format::Kafka && !ui.prints_as_with_zookeeper(),
    })
}

fn create(options: &Parsed) -> CliResult<CreateTopics> {
    Ok(CreateTopics {
        names: Vec::from_iter(options.value(opt::TOPIC)?.map(str::to_owned)),
        partitions: options.parsed(opt::PARTITIONS)?,
        replication_factor: options.parsed(opt::REPLICATION_FACTOR)?,
        assignment: replica_assignment(options)?,
        configs: parse_configs(options.values(opt::CONFIG))?,
        allows_existing: options.has(opt::IF_NOT_EXISTS),
        template: None,
        compares_existing: false,
        is_dry_run: false,
    })
}

fn alter(ui: &Ui, options: &Parsed) -> CliResult<Alteration> {
    let selection = selection(options)?;
    let growth = Growth {
        total_count: options.parsed(opt::PARTITIONS)?.unwrap_or_default(),
        assignment: replica_assignment(options)?,
        allows_same_count: false,
    };

    let mut request = AlterTopics {
        selection,
        configs: ConfigChanges::default(),
        growth: Some(growth),
        checks_first: false,
        stops_at_internal: false,
    };
    if alters_configs(ui, options) {
        request.configs = config_changes(options)?;
        if !options.has(opt::PARTITIONS) {
            request.growth = None;
        }
    }

    Ok(Alteration {
        change: Change::ConfigsOrPartitions(request),
        is_dry_run: false,
    })
}

fn config_changes(options: &Parsed) -> CliResult<ConfigChanges> {
    Ok(ConfigChanges {
        added: parse_configs(options.values(opt::CONFIG))?,
        deleted: options
            .values(opt::DELETE_CONFIG)
            .map(|name| name.trim().to_owned())
            .collect(),
    })
}

fn replica_assignment(options: &Parsed) -> CliResult<Assignment> {
    match options.value(opt::REPLICA_ASSIGNMENT)? {
        None | Some("") => Ok(Assignment::new()),
        Some(text) => Ok(assignment::parse(text).map_err(|e| as_exception(&e))?),
    }
}

fn as_exception(error: &AssignmentError) -> ApiError {
    match error {
        AssignmentError::NotAnId(text) => {
            let message = lang::parse_int(text).err().unwrap_or_default();
            ApiError::with_class("java.lang.NumberFormatException", message)
        }
        AssignmentError::Duplicates(_) => {
            ApiError::with_class("org.apache.kafka.tools.AdminCommandFailedException", error.to_string())
        }
        AssignmentError::DifferentFactor { .. } => {
            ApiError::with_class("org.apache.kafka.tools.AdminOperationException", error.to_string())
        }
    }
}

/// Parses `name=value` pairs and trims white space. The last value of a name wins.
fn parse_configs<'a>(given: impl Iterator<Item = &'a str>) -> Result<Vec<(String, String)>, ApiError> {
    let pairs: Vec<Vec<&str>> = given.map(split_pair).collect();
    let mut configs: Vec<(String, String)> = Vec::new();
    for pair in pairs {
        let [name, value] = pair.as_slice() else {
            return Err(ApiError::with_class(
                "java.lang.IllegalArgumentException",
                "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".",
            ));
        };
        let (name, value) = ((*name).to_string(), (*value).to_string());
        match configs.iter_mut().find(|(n, _)| *n == name) {
            Some(entry) => entry.1 = value,
            None => configs.push((name, value)),
        }
    }
    Ok(configs)
}

/// Java's `split("\\s*=\\s*")` with trimmed parts. Drops empty parts at the end.
fn split_pair(s: &str) -> Vec<&str> {
    let mut parts: Vec<&str> = s.split('=').map(str::trim).collect();
    while parts.len() > 1 && parts.last().is_some_and(|p| p.is_empty()) {
        parts.pop();
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configs_are_pairs_and_the_last_one_wins() {
        let read = |all: &[&str]| parse_configs(all.iter().copied());
        let want = vec![("retention.ms".to_string(), "2".to_string())];
        assert_eq!(read(&["retention.ms=1", "retention.ms = 2"]), Ok(want));
        for bad in ["retention.ms", "retention.ms= ", "retention.ms=1=2", "="] {
            assert!(
                read(&[bad]).unwrap_err().text().ends_with("in the format \"key=val\"."),
                "{bad}"
            );
        }
    }
}
