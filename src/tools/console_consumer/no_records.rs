//! Tells a person why no record is printed.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use kt_client::ConnectConfig;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consumer::{self, Assignment};
use kt_formats::boxed;
use kt_frame::Ui;
use kt_frame::args::time::describe_time;
use kt_frame::ui::terminal::shell_word;
use kt_records::{Range, storage};

use super::client::Client;
use super::{Extent, Reading, Start};

/// The note is not worth a long wait.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// For a run that has ended without a record, and without one of the reasons below.
pub(super) fn at_end(reading: &Reading, client: &Client) -> &'static str {
    match reading.extent {
        Extent::Live(Start::Latest) if client.is_new_group => {
            "No new record was found. --from-beginning also reads the existing ones."
        }
        Extent::Live(Start::Latest) => {
            "No new record was found. To read the existing ones, use --from-beginning without a group."
        }
        Extent::Backlog => "No record was found after the group's committed offsets.",
        _ if reading.from_group.is_some() => "No record was found after the group's committed offsets.",
        Extent::Latest { .. } => "No current value was found: the keys are absent or deleted, or none matches.",
        _ if reading.key.is_some() => "No record was found: none has this key, or none is in the range and matches.",
        _ => "No record was found: the topic is empty, or none is in the range and matches.",
    }
}

/// `None` unless the user expects the oldest records, and the group resumes after them.
#[boxed(?Send)]
pub(super) async fn because_of_commits(ui: &Ui, client: &Client, assignments: &[Assignment]) -> Option<String> {
    if !client.is_from_beginning || client.is_new_group || !ui.out_is_for_people() {
        return None;
    }

    let topics = topics_with_skipped_records(client, assignments).await?;
    let group = shell_word(client.props.get("group.id")?);

    let mut reset = format!("groups reset {group}");
    reset.extend(topics.iter().map(|topic| format!(" --topic {topic}")));

    Some(format!(
        "note: group {group} resumes at its committed offsets, despite --from-beginning.\n\
         To read all records, omit the group, or stop its members and rewind it:\n  {}",
        ui.suggestion(&format!("{reset} --to-earliest --execute"))
    ))
}

/// A partition without a commit also starts at an offset, which is the first one of its log.
async fn topics_with_skipped_records(client: &Client, assignments: &[Assignment]) -> Option<BTreeSet<String>> {
    let mut positions = HashMap::new();
    for assigned in assignments {
        if let consumer::Start::Offset(offset @ 1..) = assigned.start {
            positions.insert(assigned.partition.clone(), offset);
        }
    }
    if positions.is_empty() {
        return None;
    }

    let admin = Admin::connect(&ConnectConfig::of_client(&client.props)).await.ok()?;
    let admin = admin.with_timeout(LOOKUP_TIMEOUT);
    let partitions = Vec::from_iter(positions.keys().cloned());
    let starts = storage::offsets(
        &admin,
        partitions,
        OffsetSpec::Earliest,
        IsolationLevel::ReadUncommitted,
    );

    let skipped = starts.await.ok()?.into_iter();
    let skipped = skipped.filter(|(partition, start)| positions[partition] > *start);
    let topics: BTreeSet<_> = skipped.map(|(partition, _)| partition.topic.to_string()).collect();
    (!topics.is_empty()).then_some(topics)
}

/// For a range whose start time is after the last record of every partition.
pub(super) fn because_of_time(range: Range) -> Option<String> {
    let time = describe_time(range.times.from?, chrono::Utc::now().timestamp_millis());
    let next = if range.stop_at_end {
        ""
    } else {
        " Waiting for new ones."
    };

    Some(format!("No record is as new as {time}.{next}"))
}
