//! Text that stays text in a spreadsheet.

use std::borrow::Cow;

/// Puts `'` before text that a spreadsheet would run as a formula. Numbers, lists of numbers and a lone `-` stay as they
/// are.
pub fn csv_cell(text: &str) -> Cow<'_, str> {
    // Spreadsheets skip spaces, and read the wide forms of East Asian scripts like the others.
    let start = text.trim_start();
    let is_formula = start.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']) || text.starts_with(['\t', '\r']);
    let is_number = |part: &str| part.ends_with(|c: char| c.is_ascii_digit()) && part.parse::<f64>().is_ok();
    match is_formula && text != "-" && !text.split(',').all(is_number) {
        true => Cow::Owned(format!("'{text}")),
        false => Cow::Borrowed(text),
    }
}
