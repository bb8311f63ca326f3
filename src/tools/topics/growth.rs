//! Prints the topics that got more partitions.

use kt_changes::topics::changes::AddPartitions;
use kt_client::admin::Items;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use serde_json::json;

use super::{all_ok, error_cell, note_partial_failure};

/// What Kafka's script has printed with `--zookeeper`.
const KEYS_MOVE: &str = "WARNING: If partitions are increased for a topic that has a key, the partition logic or \
                         ordering of the messages will be affected";

pub(crate) static ALTERED: Shape = Shape {
    action: "--alter",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition_count", "requested number of partitions").headed("PARTITIONS"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

pub(super) fn print(ui: &mut Ui, session: &Session, altered: Items<AddPartitions, ()>) -> CliResult {
    if altered.is_empty() {
        ui.note("nothing was changed")?;
    }

    if ui.format() == Format::Kafka {
        let results = altered.iter().map(|(change, result)| (change.topic.as_str(), result));
        note_partial_failure(ui, "changed", results)?;

        if ui.prints_as_with_zookeeper() {
            for _ in altered.iter().filter(|(_, result)| result.is_ok()) {
                writeln!(ui.out(), "{KEYS_MOVE}\nAdding partitions succeeded!")?;
            }
        }
        return all_ok(altered);
    }

    let mut sheet = Sheet::new(&ALTERED);
    for (change, result) in &altered {
        let row = vec![
            json!(change.topic),
            json!(change.partitions.total_count),
            error_cell(result),
        ];
        sheet.push_change(row, session.changes().receipt_of(change));
    }
    sheet.print_and_end(ui, all_ok(altered))
}
