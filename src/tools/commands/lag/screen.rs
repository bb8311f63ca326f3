//! `kt lag --watch` on a terminal.

use std::collections::{HashMap, VecDeque};

use kt_client::{ApiError, wording};
use kt_common::time::rough_duration;
use kt_formats::printable;
use kt_frame::ui::live::Rounds;
use kt_health::lag::{Group, Report, Verdict};
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::style::{Color, Style};
use ratatui::symbols::bar;
use ratatui::widgets::{Block, Row, Table, Widget};

/// How many rounds a sparkline shows.
const ROUNDS: usize = 16;

pub struct Screen {
    report: Report,
    /// The lags of each group, the latest last.
    history: HashMap<String, VecDeque<Option<i64>>>,
    footer: String,
    has_colour: bool,
}

impl Screen {
    pub fn new(has_colour: bool) -> Self {
        Self {
            report: Report::default(),
            history: HashMap::new(),
            footer: "asking the brokers".to_owned(),
            has_colour,
        }
    }

    fn row(&self, group: &Group) -> Row<'static> {
        let (now_ms, known) = (self.report.time_ms, |text: Option<String>| {
            text.unwrap_or_else(|| "-".to_owned())
        });
        let colour = match group.verdict() {
            _ if !self.has_colour => Color::Reset,
            Verdict::Ok => Color::Reset,
            Verdict::Warn | Verdict::Unknown => Color::Yellow,
            _ => Color::Red,
        };
        let cells = [
            printable::line(&group.name).into_owned(),
            group.verdict().name().to_owned(),
            known(group.lag().map(|lag| lag.to_string())),
            self.history.get(&group.name).map(sparkline).unwrap_or_default(),
            known(group.lag_ms().map(rough_duration)),
            known(group.rate(now_ms).map(|rate| format!("{rate:.0}/s"))),
            known(group.catch_up_ms(now_ms).map(rough_duration)),
            group.reason().unwrap_or_default(),
        ];
        Row::new(cells).style(Style::new().fg(colour))
    }
}

/// From 0 to the greatest lag. A round without one is a gap.
fn sparkline(lags: &VecDeque<Option<i64>>) -> String {
    let set = bar::NINE_LEVELS;
    let bars = [
        set.one_eighth,
        set.one_quarter,
        set.three_eighths,
        set.half,
        set.five_eighths,
        set.three_quarters,
        set.seven_eighths,
        set.full,
    ];
    let greatest = lags.iter().flatten().max().map_or(1.0, |lag| (*lag as f64).max(1.0));
    lags.iter()
        .map(|lag| lag.map_or(set.empty, |lag| bars[(lag as f64 / greatest * 7.0).ceil() as usize]))
        .collect()
}

impl Rounds for Screen {
    type Round = Result<Report, ApiError>;

    fn add(&mut self, round: Self::Round) {
        let problem = match round {
            Ok(report) => {
                self.report = report;
                self.report.survey.gaps.first().cloned()
            }
            Err(e) => {
                self.report.groups.iter_mut().for_each(|group| {
                    *group = Group {
                        name: group.name.clone(),
                        ..Group::default()
                    }
                });
                Some(format!("the cluster does not respond: {}", wording::obstacle(&e)))
            }
        };
        let remark = problem.unwrap_or_else(|| "q quits, the arrow keys scroll".to_owned());
        self.footer = format!(
            "{}  {}",
            chrono::Local::now().format("%H:%M:%S"),
            printable::line(&remark)
        );
        self.history.retain(|name, _| self.report.group(name).is_some());
        for group in &self.report.groups {
            let lags = self.history.entry(group.name.clone()).or_default();
            lags.push_back(group.lag());
            lags.drain(..lags.len().saturating_sub(ROUNDS));
        }
    }

    fn view(&self, first_row: usize) -> impl Widget {
        /// More than any terminal has.
        const MAX_ROWS: usize = 300;
        let rows = self
            .report
            .by_urgency()
            .into_iter()
            .skip(first_row)
            .take(MAX_ROWS)
            .map(|group| self.row(group));
        let widths = [
            Fill(2),
            Length(7),
            Length(9),
            Length(ROUNDS as u16),
            Length(8),
            Length(8),
            Length(8),
            Fill(3),
        ];
        let heading = Row::new(["GROUP", "VERDICT", "LAG", "", "LAG-TIME", "RATE", "CATCH-UP", "REASON"]);
        Table::new(rows, widths)
            .header(heading)
            .block(Block::new().title_bottom(self.footer.as_str()))
    }

    fn rows(&self) -> usize {
        self.report.groups.len()
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_lag_that_is_not_known_looks_different_from_none() {
        assert_eq!(
            super::sparkline(&[Some(0), Some(1), None, Some(50), Some(100)].into()),
            "▁▂ ▅█"
        );
    }
}
