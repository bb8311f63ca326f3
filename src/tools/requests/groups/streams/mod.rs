//! The groups of Kafka Streams applications that use the streams protocol (Kafka: `StreamsGroupCommand`, KIP-1071).

pub(crate) mod delete;
pub(crate) mod describe;
pub(crate) mod internal_topics;
mod print;
pub(super) mod reset;
pub(crate) mod topology;

use kt_client::admin::StreamsGroupDescription;
use kt_frame::ui::table::{self, Shape};

pub(crate) static GROUPS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("group", "id of the group"),
        table::text("state", "Stable, Empty and so on"),
    ],
};

/// The application's input topics.
fn source_topics(group: &StreamsGroupDescription) -> Vec<String> {
    group
        .subtopologies
        .iter()
        .flat_map(|s| s.source_topics.clone())
        .collect()
}

/// All topics for which the application commits offsets: its input topics and its repartition topics.
fn consumed_topics(group: &StreamsGroupDescription) -> Vec<String> {
    let repartition = group.subtopologies.iter().flat_map(|s| s.repartition_topics.clone());
    source_topics(group).into_iter().chain(repartition).collect()
}
