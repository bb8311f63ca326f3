//! An analysis for people.

use kt_common::words::size;
use kt_frame::args::time::describe_time;
use kt_frame::ui::count;
use kt_frame::{CliResult, Ui};
use kt_pipeline::analyze::Analysis;

const BAR_WIDTH: u64 = 36;
/// Of more partitions, only the largest and the smallest are shown.
const MAX_ROWS: usize = 32;

pub fn analysis(ui: &mut Ui, all: &Analysis) -> CliResult {
    let (width, now) = (ui.screen_width().unwrap_or(100).clamp(40, 120), kt_java::lang::now_ms());
    let mut lines = vec![format!(
        "{}: {} of {}, stored in {}",
        all.topic,
        count(all.records as usize, "record"),
        size(all.bytes as i64),
        size(all.stored_bytes as i64)
    )];
    lines.extend(
        all.first_timestamp
            .zip(all.last_timestamp)
            .map(|(first, last)| format!("from {} to {}", describe_time(first, now), describe_time(last, now))),
    );
    if all.records > 0 {
        lines.extend(partitions(all));
        let row = |name: &str, cells: &[String]| {
            format!(
                "{name:18}{}",
                String::from_iter(cells.iter().map(|cell| format!(" {cell:>10}")))
            )
        };
        lines.extend([
            String::new(),
            row("SIZE", &["MIN", "P50", "P90", "P99", "MAX"].map(str::to_owned)),
        ]);
        lines.extend(all.sizes().iter().map(|(name, cells)| row(name, cells)));
        lines.push(String::new());
        for (heading, facts) in all.facts() {
            lines.extend(
                facts
                    .iter()
                    .enumerate()
                    .map(|(index, fact)| format!("{:24} {fact}", if index == 0 { heading } else { "" })),
            );
        }
        lines.push(
            if all.advice.is_empty() {
                "\nNo changes are recommended."
            } else {
                "\nWhat to do"
            }
            .to_owned(),
        );
        all.advice.iter().for_each(|advice| add_item(&mut lines, advice, width));
    }
    Ok(writeln!(ui.out(), "{}", lines.join("\n"))?)
}

fn partitions(all: &Analysis) -> Vec<String> {
    let mut shares = Vec::from_iter(&all.partitions);
    let (largest, hidden) = (
        shares.iter().map(|share| share.bytes).fold(1, u64::max),
        shares.len().saturating_sub(MAX_ROWS),
    );
    if hidden > 0 {
        shares.sort_by_key(|share| std::cmp::Reverse(share.bytes));
        shares.drain(MAX_ROWS / 2..MAX_ROWS / 2 + hidden);
    }
    let mut lines = vec![format!(
        "\nPARTITION    RECORDS      BYTES{}",
        all.skew
            .map(|skew| format!("  the largest has {skew} times its share"))
            .unwrap_or_default()
    )];
    for (index, share) in shares.iter().enumerate() {
        lines.extend((hidden > 0 && index == MAX_ROWS / 2).then(|| format!("{:>9} and {hidden} in between", "...")));
        let bar = "█".repeat((share.bytes * BAR_WIDTH).div_ceil(largest) as usize);
        lines.push(match share.is_complete {
            true => format!(
                "{:9} {:10} {:>10}  {bar}",
                share.partition,
                share.records,
                size(share.bytes as i64)
            ),
            false => format!("{:9} {:>10} {:>10}  not read completely", share.partition, "?", "?"),
        });
    }
    lines
}

/// Wraps a text, but not the command that it may end with.
fn add_item(lines: &mut Vec<String>, text: &str, width: usize) {
    let (prose, command) = text.split_at(text.find("kt consume ").unwrap_or(text.len()));
    let mut line = "-".to_owned();
    for word in prose
        .split_whitespace()
        .chain(Some(command).filter(|command| !command.is_empty()))
    {
        if line.len() + word.len() >= width {
            lines.push(std::mem::replace(&mut line, " ".to_owned()));
        }
        line.extend([" ", word]);
    }
    lines.push(line);
}
