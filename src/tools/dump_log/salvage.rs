//! `kt dump-log --salvage`: prints or copies what is intact, and reports the rest on stderr.

use std::path::{Path, PathBuf};

use kt_common::harm::{Harm, HarmId};
use kt_common::words::count;
use kt_dump_log::salvage::{Copy, CopyError, Extras, Loss, NewMarker, Salvage};
use kt_dump_log::verify::{OtherReplicas, Surroundings};
use kt_dump_log::{Dump, Options};
use kt_frame::ui::table::Sheet;
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;

use super::records::RecordPrinter;
use super::verify::offsets_json;
use super::{DumpTerminal, dump_failed, json_of, shapes};

/// Returns whether anything is lost.
pub(super) fn print(
    ui: &mut Ui,
    options: Options,
    mut records: Option<RecordPrinter>,
    paths: &[PathBuf],
    extras: Extras,
) -> CliResult<bool> {
    let json = json_of(ui.format())?;
    let from_offset = options.selection.offsets.start;
    let salvages = read(ui, paths)?;

    Dump::new(&mut DumpTerminal::new(ui, records.as_mut()), options, json)
        .print_salvaged(&salvages, extras)
        .map_err(dump_failed)?;

    for (path, salvage) in paths.iter().zip(&salvages) {
        report_losses(ui, path, salvage)?;

        let surroundings = Surroundings::of(path);
        if surroundings.is_broker_running {
            ui.print_err("The broker is still running, so these are only the records that it has written so far.")?;
        }
        point_to_replicas(ui, &surroundings.replicas, salvage)?;

        if !extras.uncommitted {
            report_left_out(ui, salvage)?;
        }
        if let Some(start) = salvage
            .log_start_offset
            .filter(|start| !extras.deleted && *start > from_offset)
        {
            ui.print_err(&format!(
                "Left out the records below offset {start}, which have been deleted. --deleted prints them."
            ))?;
        }
    }
    Ok(has_losses(&salvages))
}

/// Returns whether anything is lost.
pub(super) fn copy(ui: &mut Ui, paths: &[PathBuf], parent: &Path) -> CliResult<bool> {
    let surroundings: Vec<_> = paths.iter().map(|path| Surroundings::of(path)).collect();
    if surroundings.iter().any(|found| found.is_broker_running) {
        ui.consent().permit(Harm::new(
            HarmId::RUNNING_BROKER,
            "the broker is still running, so the copy would lack the records that it writes from now on",
            "stop the broker first",
        ))?;
    }

    let salvages = read(ui, paths)?;
    for salvage in &salvages {
        salvage.destination(parent).map_err(copy_failed)?;
    }

    let mut sheet = Sheet::new(&shapes::COPY);
    for ((path, salvage), surroundings) in paths.iter().zip(&salvages).zip(&surroundings) {
        let copy = salvage
            .copy_to(parent, &DumpTerminal::new(ui, None))
            .map_err(copy_failed)?;
        report_losses(ui, path, salvage)?;
        point_to_replicas(ui, &surroundings.replicas, salvage)?;
        report_copy(ui, path, &copy, salvage)?;

        let lost = salvage.losses.iter().filter_map(|loss| loss.offsets.as_ref());
        sheet.push(vec![
            json!(path.display().to_string()),
            json!(copy.dir.display().to_string()),
            json!(salvage.intact_batches()),
            lost.map(offsets_json).collect(),
        ]);
    }

    if ui.wants_data() {
        sheet.print(ui)?;
    }
    Ok(has_losses(&salvages))
}

fn read(ui: &mut Ui, paths: &[PathBuf]) -> CliResult<Vec<Salvage>> {
    paths
        .iter()
        .map(|path| Salvage::read(path, &DumpTerminal::new(ui, None)).map_err(dump_failed))
        .collect()
}

fn has_losses(salvages: &[Salvage]) -> bool {
    salvages.iter().any(|salvage| !salvage.losses.is_empty())
}

fn report_losses(ui: &mut Ui, path: &Path, salvage: &Salvage) -> CliResult {
    for loss in &salvage.losses {
        ui.print_err(&describe(loss))?;
    }

    if salvage.presumed_committed() > 0 {
        ui.print_err(&format!(
            "Took {} for committed, because no transaction index lists an abort among the lost offsets. That is wrong \
             if an index was deleted or cut off.",
            count(salvage.presumed_committed() as usize, "record")
        ))?;
    }

    let ranges = salvage.losses.iter().filter_map(|loss| loss.offsets.as_ref());
    let counts: Vec<Option<i64>> = ranges.map(|range| Some(range.last? - range.first + 1)).collect();
    let known = count(counts.iter().flatten().sum::<i64>() as usize, "offset");
    let lost = match &counts[..] {
        [] => "no offset".to_owned(),
        [None] => "an unknown number of offsets".to_owned(),
        _ if counts.contains(&None) => format!("at least {known}"),
        _ => known,
    };

    let batches = match salvage.intact_batches() {
        1 => "1 batch".to_owned(),
        count => format!("{count} batches"),
    };
    // Nothing here tells whether retention has deleted earlier segments, or whether they are missing.
    let start = match salvage.base_offset() {
        0 => String::new(),
        offset => format!(" from offset {offset} on"),
    };
    ui.print_err(&format!("{}: {batches} intact, {lost} lost{start}.", path.display()))
}

fn point_to_replicas(ui: &mut Ui, replicas: &OtherReplicas, salvage: &Salvage) -> CliResult {
    if *replicas != OtherReplicas::None && !salvage.losses.is_empty() {
        ui.print_err(&format!(
            "warning: another replica may have the lost offsets. {replicas} If one is intact, restore from it; kt \
             dump-log --verify tells how. --salvage on a damaged one prints the records that it still has"
        ))?;
    }
    Ok(())
}

fn describe(loss: &Loss) -> String {
    let path = loss.path.display();
    let cause = match &loss.damage {
        Some((kind, bytes)) => format!(
            "{kind} at position {}, {} bytes skipped",
            bytes.start,
            bytes.end - bytes.start
        ),
        None => "the records after its last batch are missing".to_owned(),
    };

    match &loss.offsets {
        Some(offsets) => format!("Lost {offsets}. {path}: {cause}."),
        None => format!("{path}: {cause}."),
    }
}

fn report_left_out(ui: &mut Ui, salvage: &Salvage) -> CliResult {
    let left_out = salvage.left_out();

    let kinds = [
        (left_out.aborted, "aborted transactions"),
        (left_out.unfinished, "unfinished transactions"),
        (left_out.undecided, "transactions whose outcome is lost"),
    ];

    for (records, kind) in kinds {
        if records > 0 {
            let records = count(records as usize, "record");
            ui.print_err(&format!("Left out {records} of {kind}. --uncommitted prints them."))?;
        }
    }
    Ok(())
}

fn report_copy(ui: &mut Ui, original: &Path, copy: &Copy, salvage: &Salvage) -> CliResult {
    for marker in salvage.new_markers() {
        ui.print_err(&describe_marker(marker))?;
    }

    ui.print_err(&format!(
        "Wrote {}. It is the last resort, if no other replica is intact. With the broker stopped, move {} out of the \
         log directory, put the copy in its place, and give it to the broker's user. If there are other replicas, stop \
         their brokers too, and put the same copy on each: a leader without it makes the others delete theirs.",
        copy.dir.display(),
        original.display()
    ))?;

    if !copy.has_topic_id {
        ui.print_err(
            "warning: the original has no valid partition.metadata, which a KRaft broker needs. Once the copy is in \
             place, kt dump-log --verify tells how to write it",
        )?;
    }
    if salvage.left_out().unfinished > 0 {
        ui.print_err(
            "warning: a transaction is still open in the copy. If consumers with read_committed stop there, see kt \
             transactions find-hanging",
        )?;
    }
    Ok(())
}

fn describe_marker(marker: &NewMarker) -> String {
    let transaction = format!(
        "the transaction of producer {} that has offset {}",
        marker.producer_id, marker.first_offset
    );
    let verb = if marker.is_commit { "commits" } else { "aborts" };

    match marker.offset {
        Some(offset) if marker.is_certain => format!("A new marker at offset {offset} {verb} {transaction}."),
        Some(offset) => format!(
            "warning: the outcome of {transaction} is lost. A new marker at offset {offset} aborts it, so only \
             consumers with read_uncommitted get its records"
        ),
        None => format!(
            "warning: no offset is free for the marker that {verb} {transaction}. The producer's next one ends it"
        ),
    }
}

fn copy_failed(e: CopyError) -> CliError {
    CliError::failed(e.to_string())
}
