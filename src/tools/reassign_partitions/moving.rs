//! Moves partitions while the user waits: for `reassign-partitions`, `topics alter`, `kt apply` and `kt undo`.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use kt_changes::reassign::mover::{self, Event, Options, Pace, Progress, Stop};
use kt_changes::reassign::planner::Move;
use kt_changes::reassign::survey::{self, Copied};
use kt_changes::reassign::{control, harms};
use kt_client::admin::{Admin, PartitionReassignment};
pub use kt_common::words::{parse_rate, size};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_frame::args::time::short_duration;
use kt_frame::cluster::{Session, changes};
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::ui::progress::{self, Work};
use kt_frame::ui::table::{self, Column};
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
use parking_lot::Mutex;
use serde_json::Value;
pub const BYTES_LEFT: Column = table::number("bytes_left", "what is still to be copied, if the brokers report it");
pub const PERCENT: Column = table::number("percent", "how much has been copied");

/// How often the progress is printed where there is no terminal for bars.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

pub fn time(duration: Duration) -> String {
    short_duration(
        i64::try_from(duration.as_secs().max(1))
            .unwrap_or(i64::MAX)
            .saturating_mul(1000),
    )
}

fn partitions_text(p: &Progress) -> String {
    format!(
        "{} of {} moved, phase {} of {}",
        p.partitions_done,
        count(p.partitions, "partition"),
        p.phase,
        p.phases
    )
}

fn bytes_text(p: &Progress) -> String {
    let left = p
        .time_left
        .filter(|_| p.bytes_left > 0)
        .map(|left| format!(", about {}", time(left)));
    format!(
        "{} of {} left{}",
        size(p.bytes_left),
        size(p.bytes),
        left.unwrap_or_default()
    )
}

/// Starts all moves, unless one of them cannot finish or is not safe.
pub(crate) async fn start_at_once(admin: &Admin, moves: &[Move]) -> CliResult {
    mover::check(admin, moves)
        .await
        .map_err(|stop| CliError::failed(stop.to_string()))?;

    Ok(control::start(admin, moves).await?)
}

/// Whether a run that was killed has left something that [`run`] restores, such as the user's own throttles.
pub(crate) async fn has_left_overs(admin: &Admin) -> CliResult<bool> {
    match changes::journal_of_admin(admin) {
        Ok(Some(journal)) => Ok(mover::is_abandoned(admin, journal.dir()).await?),
        _ => Ok(false),
    }
}

/// Makes the moves, with progress on stderr. Without any, it still cleans up after a run that has crashed.
///
/// # Errors
/// Not all were made, or not everything was cleaned up. The message says how to go on.
pub async fn run(ui: &mut Ui, session: &Session, admin: &Admin, moves: Vec<Move>, pace: Pace) -> CliResult {
    harms::check_min_isr(admin, &moves, ui.consent()).await?;
    harms::check_racks(admin, &moves, ui.consent()).await?;

    reach(ui, session, admin, moves, &Options::at(pace)).await
}

/// Makes the moves, with progress on stderr. Without any, it still cleans up after a run that has crashed.
/// The caller has checked them for [`harms`].
#[boxed]
pub(crate) async fn reach(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    moves: Vec<Move>,
    options: &Options<'_>,
) -> CliResult {
    if session.is_dry_run() {
        return start_at_once(admin, &moves).await;
    }

    let edits: Vec<_> = moves.iter().map(Move::edit).collect();
    crate::front::review(ui, admin, &edits, kt_changes::plan::Occasion::Named).await?;

    let journal = changes::journal_of_admin(admin).ok().flatten();
    let (bars, has_bars) = ([0; 2].map(|_| ui.progress(Work::Described(0))), ui.err_is_terminal());
    let (began, last_line) = (Instant::now(), Mutex::new((0, Instant::now())));
    let tell = |event| match event {
        Event::Note(text) => progress::tell(&text),
        Event::Progress(p) => {
            bars[0].describe(p.partitions_done as u64, p.partitions as u64, partitions_text(&p));
            bars[1].describe(
                (p.bytes - p.bytes_left).unsigned_abs(),
                p.bytes.unsigned_abs(),
                bytes_text(&p),
            );
            let mut last = last_line.lock();
            if !has_bars && (last.0 != p.phase || last.1.elapsed() >= LINE_INTERVAL) {
                *last = (p.phase, Instant::now());
                progress::tell(&format!("{}; {}", partitions_text(&p), bytes_text(&p)));
            }
        }
    };
    let mut signal = ShutdownSignal::listen()?;
    let mut after_signal = signal.clone();
    let stop = async {
        signal.requested().await;
        // Each answer counts as progress, so the cleaning up gets its time.
        let changes = admin.changes();
        shutdown::report_progress(move || {
            let answers = changes.answered();
            format!("moves and throttles may be left after {answers} requests; run the same command again")
        });
    };
    let report = mover::reach(admin, moves, options, journal.as_ref().map(|j| j.dir()), &tell, stop).await;
    drop(bars);
    let (done, all) = (
        report.progress.partitions_done,
        count(report.progress.partitions, "partition"),
    );
    let way_on = match &report.stop {
        None if report.left_over.is_empty() && done == 0 => return Ok(()),
        None if report.left_over.is_empty() => {
            let copied = size(report.progress.bytes);
            return ui.print_err(&format!(
                "moved {all}, and copied {copied} in {}",
                time(began.elapsed())
            ));
        }
        None => "run the same command again to clean up".to_owned(),
        Some(Stop::BrokersDown(ids)) => format!(
            "once it is back, run the same command again; if it stays down, drain it with '{}'",
            ui.suggestion(&format!(
                "reassign-partitions plan --drain {}",
                Vec::from_iter(ids.iter().map(i32::to_string)).join(",")
            ))
        ),
        Some(Stop::Failed(_)) => {
            "if the rest should still move, remove any cause and run the same command again".to_owned()
        }
        Some(Stop::Interrupted) => "run the same command again to continue".to_owned(),
    };
    let mut lines = report.troubles();
    lines.push(way_on);
    ui.print_err(&lines.join("\n"))?;
    match report.stop {
        Some(Stop::Interrupted) => Err(after_signal.requested().await),
        _ => Err(CliError::reported()),
    }
}

/// How far running moves are. Kafka's text has no place for that, so with it, the sum goes to stderr.
///
/// # Errors
/// Stderr cannot be written.
pub async fn copied(
    ui: &mut Ui,
    admin: &Admin,
    moving: &[(TopicPartition, PartitionReassignment)],
) -> CliResult<HashMap<TopicPartition, Copied>> {
    let copied = if ui.takes_notes() {
        survey::progress(admin, moving).await
    } else {
        HashMap::new()
    };
    if ui.format() == Format::Kafka && !copied.is_empty() {
        let [left, total] =
            [|c: &Copied| c.bytes_left, |c: &Copied| c.bytes_total].map(|part| copied.values().map(part).sum());
        ui.note(&format!(
            "{} of {} left to copy for {}",
            size(left),
            size(total),
            count(copied.len(), "partition")
        ))?;
    }
    Ok(copied)
}

/// The cells of [`BYTES_LEFT`] and [`PERCENT`].
pub fn cells(copied: Option<&Copied>) -> [Value; 2] {
    [copied.map(|c| c.bytes_left).into(), copied.map(Copied::percent).into()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_may_have_units() {
        let rates = ["1024", "50MB", "1.5 MiB/s", "2k"].map(|text| parse_rate(text).unwrap());
        assert_eq!(rates, [1024, 50_000_000, 1_572_864, 2000]);
        for text in ["0", "-1", "fast", ""] {
            assert!(parse_rate(text).is_err(), "{text}");
        }
    }
}
