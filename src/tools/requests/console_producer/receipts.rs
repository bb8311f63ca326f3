//! Prints where records were written.

use kt_client::producer::record::Receipt;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, csv_cell};
use kt_frame::{CliResult, Ui};
use serde_json::json;

pub(crate) static WRITTEN: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "partition that has the record"),
        table::number(
            "offset",
            "its offset, null if the broker has not reported it, as with acks=0",
        ),
        table::number("line", "its line in the input, or its number in an input without lines"),
    ],
};

pub(super) struct Receipts {
    pub topic: String,
    is_on: bool,
    has_started: bool,
}

impl Receipts {
    pub fn new(topic: String, is_on: bool) -> Self {
        Self {
            topic,
            is_on,
            has_started: false,
        }
    }

    /// The records are sent even if nobody reads this.
    pub fn print(&mut self, ui: &mut Ui, receipts: &[Receipt]) -> CliResult {
        ui.announce(|ui| receipts.iter().try_for_each(|receipt| self.print_one(ui, receipt)))
    }

    fn print_one(&mut self, ui: &mut Ui, receipt: &Receipt) -> CliResult {
        let Receipt {
            line,
            partition,
            offset,
            ..
        } = receipt;
        let is_first = !std::mem::replace(&mut self.has_started, true);
        let topic = &self.topic;
        let row = || json!({"topic": topic, "partition": partition, "offset": offset, "line": line});

        let text = match (ui.format(), offset) {
            (Format::Jsonl, _) => format!("{}\n", row()),
            (Format::Json, _) => format!("{}\n{}", if is_first { '[' } else { ',' }, row()),
            (Format::Csv, _) => {
                let header = if is_first { "topic,partition,offset,line\n" } else { "" };
                let offset = offset.map(|offset| offset.to_string()).unwrap_or_default();
                format!("{header}{},{partition},{offset},{line}\n", csv_cell(topic))
            }
            (Format::Kafka | Format::Table, Some(offset)) => {
                format!("written to partition {partition} at offset {offset}\n")
            }
            (Format::Kafka | Format::Table, None) => format!("sent to partition {partition}\n"),
        };
        Ok(ui.out().write_all(text.as_bytes())?)
    }

    /// Ends the JSON array.
    pub fn finish(&self, ui: &mut Ui) -> CliResult {
        if !self.is_on || ui.format() != Format::Json {
            return Ok(());
        }

        ui.announce(|ui| Ok(writeln!(ui.out(), "{}", if self.has_started { "\n]" } else { "[]" })?))
    }
}
