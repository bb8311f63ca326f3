//! `kt status --watch` on a terminal.

use kt_client::{ApiError, wording};
use kt_formats::printable;
use kt_frame::ui::live::Rounds;
use kt_health::findings::StatusFinding;
use kt_health::status::Status;
use ratatui::style::{Color, Style};
use ratatui::text::Line;
use ratatui::widgets::{Block, Paragraph, Widget, Wrap};

use super::report;

pub struct Screen {
    lines: Vec<String>,
    asked_at: String,
    has_colour: bool,
}

impl Screen {
    pub fn new(has_colour: bool) -> Self {
        Self {
            lines: vec!["Asking the brokers".to_owned()],
            asked_at: String::new(),
            has_colour,
        }
    }
}

impl Rounds for Screen {
    type Round = Result<(Status, Vec<StatusFinding>), ApiError>;

    fn add(&mut self, round: Self::Round) {
        let mut text = Vec::new();
        match round {
            // Writing to memory cannot fail.
            Ok((status, findings)) => drop(report::write_text(&mut text, &status, &findings)),
            Err(e) => text.extend(format!("! the cluster does not respond: {}", wording::obstacle(&e)).bytes()),
        }
        let text = String::from_utf8_lossy(&text);
        self.lines = text.lines().map(|line| printable::line(line).into_owned()).collect();
        self.asked_at = chrono::Local::now().format("%H:%M:%S  ").to_string();
    }

    fn view(&self, first_row: usize) -> impl Widget {
        let lines = self.lines.iter().skip(first_row).map(|line| match line.as_str() {
            line if !self.has_colour => Line::raw(line),
            line @ "All is well." => Line::styled(line, Style::new().fg(Color::Green)),
            line if line.starts_with("! ") => Line::styled(line, Style::new().fg(Color::Red)),
            line => Line::raw(line),
        });
        let footer = Block::new().title_bottom(format!("{}q quits, the arrow keys scroll", self.asked_at));
        Paragraph::new(Vec::from_iter(lines))
            .wrap(Wrap { trim: false })
            .block(footer)
    }

    fn rows(&self) -> usize {
        self.lines.len()
    }
}
