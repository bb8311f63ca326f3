//! `--tombstone`: finds the partitions of a key before the producer starts, and says what the tombstones achieve.

use kt_changes::writes::{Erasure, Miss, WriteGate};
use kt_frame::ui::progress::Work;
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::Writer;
use kt_lines::producer::{Fixed, Record};

pub(super) async fn plan(
    ui: &Ui,
    gate: &mut WriteGate,
    topic: &str,
    fixed: &Fixed,
    writer: &Writer,
) -> CliResult<Erasure> {
    let mut record = Record {
        key: fixed.key.clone().map(String::into_bytes),
        ..Record::default()
    };
    writer.write(&mut record).map_err(CliError::failed)?;
    let key = record.key.unwrap_or_default();
    if key.is_empty() {
        return Err(CliError::usage("--key is empty; is a variable not set?"));
    }

    let bar = ui.progress(Work::Described(0));
    let label = format!("searching {topic} for the key");
    let show = move |done, total| bar.describe(done, total, label.clone());

    Ok(gate.plan_erasure(&key, fixed.partition, Box::new(show)).await?)
}

/// Ends a command whose key no record has. A key that was only mistyped must not count as erased.
pub(super) fn report_miss(ui: &mut Ui, miss: &Miss, if_exists: bool) -> CliResult {
    if miss.is_near() {
        Err(CliError::failed(miss.to_string()))
    } else if if_exists {
        ui.print_err(&format!("note: {miss}"))
    } else {
        Err(CliError::failed(format!("{miss}; --if-exists makes that a success")))
    }
}

/// Call this once the tombstones are written.
pub(super) fn report(ui: &mut Ui, erasure: &Erasure) -> CliResult {
    for note in erasure.notes() {
        ui.print_err(&note)?;
    }

    match erasure.shortfall() {
        Some(why) => Err(CliError::failed(why)),
        None => Ok(()),
    }
}
