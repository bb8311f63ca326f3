//! `kt jmx --watch` on a terminal.

use kt_frame::ui::live::Rounds;
use ratatui::text::Text;
use ratatui::widgets::{Block, Paragraph, Widget, Wrap};

use super::rows::Round;

pub struct Screen {
    lines: Vec<String>,
    read_at: String,
    width: Option<usize>,
}

impl Screen {
    pub fn new(width: Option<usize>) -> Self {
        Self {
            lines: vec!["Reading the MBeans".to_owned()],
            read_at: String::new(),
            width,
        }
    }
}

impl Rounds for Screen {
    type Round = Round;

    fn add(&mut self, round: Round) {
        self.lines = round.problems.iter().map(|problem| format!("! {problem}")).collect();
        self.lines
            .extend(round.sheet.plain_text(self.width).lines().map(str::to_owned));
        self.read_at = chrono::Local::now().format("%H:%M:%S  ").to_string();
    }

    fn view(&self, first_row: usize) -> impl Widget {
        let text: Text<'_> = self.lines.iter().skip(first_row).map(String::as_str).collect();
        let footer = Block::new().title_bottom(format!("{}q quits, the arrow keys scroll", self.read_at));

        Paragraph::new(text).wrap(Wrap { trim: false }).block(footer)
    }

    fn rows(&self) -> usize {
        self.lines.len()
    }
}
