//! What the performance tests share about their output.

pub use kt_perf::recorder::{float, megabytes};

#[doc(hidden)]
pub use super::released::Recorder;
use crate::ui::Format;
use crate::{Opt, Ui};

/// `--report`, of every performance test.
pub const REPORT_OPT: Opt = Opt::value("report", "FILE")
    .extension()
    .help("Write an HTML page with charts of throughput over time and latency.");

/// Whether to print Kafka's own lines. `-o json`, `jsonl` and `csv` print one result instead.
pub fn kafka_text(ui: &Ui) -> bool {
    matches!(ui.format(), Format::Kafka | Format::Table)
}
