//! Prints the rows of a query as they come. A [`Sheet`](kt_frame::ui::table::Sheet) would need their shape beforehand, and all of
//! them at once.

use kt_frame::ui::Format;
use kt_frame::ui::layout::{Field, Table};
use kt_frame::ui::progress::Progress;
use kt_frame::ui::table::{Place, csv_cell};
use kt_frame::{CliError, CliResult, Ui};
use kt_sql::{Heading, Page, Rows};
use unicode_width::UnicodeWidthStr;

/// A longer table is printed in parts, each with its headings.
const TABLE_ROWS: usize = 10_000;

struct Printer {
    headings: Vec<Heading>,
    format: Format,
    follows: bool,
    has_begun: bool,
    /// The rows of a table that are not printed yet.
    waiting: Vec<Vec<Option<String>>>,
    /// Those of the columns so far, for rows that cannot wait for the others.
    widths: Vec<usize>,
}

/// Ends with the error that `stop` gives, if that comes first.
pub async fn rows(ui: &mut Ui, mut rows: Rows, stop: impl Future<Output = CliError>, bar: &Progress) -> CliResult {
    let (headings, mut stop) = (rows.headings().to_vec(), std::pin::pin!(stop));
    let mut printer = Printer {
        headings,
        format: ui.format(),
        follows: rows.follows,
        has_begun: false,
        waiting: Vec::new(),
        widths: Vec::new(),
    };
    let is_table = matches!(printer.format, Format::Table | Format::Kafka);
    if rows.follows {
        bar.hide();
    }
    let end = loop {
        let page = tokio::select! {
            biased;
            stopped = &mut stop => break Err(stopped),
            page = rows.next() => page,
        };
        match page {
            Ok(Some(page)) => {
                if ui.out_is_terminal() && (!is_table || printer.waiting.len() >= TABLE_ROWS) {
                    bar.hide();
                }
                printer.add(ui, &page)?;
                ui.flush()?;
            }
            Ok(None) => break Ok(()),
            Err(e) => break Err(e.into()),
        }
    };
    bar.hide();
    // A part of a result must not look like all of it. But only Ctrl-C ends one that follows a topic.
    if end.is_ok() || (rows.follows && matches!(end, Err(CliError::Exit(_)))) {
        printer.finish(ui)?;
        ui.flush()?;
    }
    end
}

impl Printer {
    fn add(&mut self, ui: &mut Ui, page: &Page) -> CliResult {
        match self.format {
            Format::Jsonl => page.json()?.iter().try_for_each(|row| writeln!(ui.out(), "{row}"))?,
            Format::Json => {
                for row in page.json()? {
                    let before = if std::mem::replace(&mut self.has_begun, true) {
                        ','
                    } else {
                        '['
                    };
                    write!(ui.out(), "{before}\n  {row}")?;
                }
            }
            Format::Csv => self.csv(ui, page.cells()?)?,
            Format::Table | Format::Kafka => {
                if self.waiting.len() >= TABLE_ROWS {
                    self.table(ui)?;
                }
                let cell = |text: Option<String>| {
                    Some(text.map_or_else(|| "NULL".to_owned(), |text| printable(&text, self.follows)))
                };
                self.waiting
                    .extend(page.cells()?.into_iter().map(|row| row.into_iter().map(cell).collect()));
                if self.follows {
                    self.lines(ui)?;
                }
            }
        }
        Ok(())
    }

    fn finish(&mut self, ui: &mut Ui) -> CliResult {
        match self.format {
            Format::Jsonl => Ok(()),
            Format::Json => Ok(writeln!(ui.out(), "{}]", if self.has_begun { "\n" } else { "[" })?),
            Format::Csv => self.csv(ui, Vec::new()),
            _ if self.follows => Ok(()),
            _ if self.waiting.is_empty() => self.lines(ui),
            _ if self.has_begun => self.table(ui),
            _ => ui.paged(|ui| self.table(ui)),
        }
    }

    fn csv(&mut self, ui: &mut Ui, rows: Vec<Vec<Option<String>>>) -> CliResult {
        let names = (!std::mem::replace(&mut self.has_begun, true))
            .then(|| self.headings.iter().map(|column| Some(column.name.clone())).collect());
        let mut writer = csv::Writer::from_writer(Vec::new());
        for row in names.into_iter().chain(rows) {
            let cells = row
                .iter()
                .map(|cell| csv_cell(cell.as_deref().unwrap_or_default()).into_owned());
            writer.write_record(cells).map_err(std::io::Error::other)?;
        }
        Ok(ui.out().write_all(&writer.into_inner().map_err(|e| e.into_error())?)?)
    }

    fn table(&mut self, ui: &mut Ui) -> CliResult {
        let field = |column: &Heading| Field {
            heading: printable(&column.name, true),
            place: Place::Row,
            is_number: column.is_number,
        };
        let table = Table {
            fields: self.headings.iter().map(field).collect(),
            rows: std::mem::take(&mut self.waiting),
        };
        if std::mem::replace(&mut self.has_begun, true) {
            writeln!(ui.out())?;
        }
        Ok(ui.write_styled(&table.text(ui.screen_width(), ui.out_has_colour()))?)
    }

    /// A line for each row. The headings come again whenever a column has grown.
    fn lines(&mut self, ui: &mut Ui) -> CliResult {
        let rows = std::mem::take(&mut self.waiting);
        let names = Vec::from_iter(self.headings.iter().map(|column| Some(printable(&column.name, true))));
        let width = |n: usize| {
            rows.iter()
                .chain([&names])
                .filter_map(|row| Some(row[n].as_ref()?.width()))
                .chain(self.widths.get(n).copied())
                .max()
        };
        let widths = Vec::from_iter((0..names.len()).filter_map(width));
        let has_grown = widths != std::mem::replace(&mut self.widths, widths.clone());
        for row in has_grown.then_some(&names).into_iter().chain(&rows) {
            let cells = row
                .iter()
                .flatten()
                .zip(&widths)
                .zip(&self.headings)
                .map(|((text, width), column)| {
                    let gap = " ".repeat(width - text.width());
                    if column.is_number {
                        format!("{gap}{text}")
                    } else {
                        format!("{text}{gap}")
                    }
                });
            writeln!(ui.out(), "{}", Vec::from_iter(cells).join("  ").trim_end())?;
        }
        Ok(())
    }
}

/// Without what would control a terminal.
fn printable(text: &str, is_one_line: bool) -> String {
    let text = kt_formats::printable::text(text).replace('\t', "\\t");
    if is_one_line { text.replace('\n', "\\n") } else { text }
}
