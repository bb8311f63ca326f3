//! Escapes CSV cells, so that a spreadsheet does not run them as formulas (CSV injection).

use std::borrow::Cow;

/// Puts `'` before text that a spreadsheet would run as a formula. Numbers, lists of numbers and a lone `-` stay as
/// they are.
pub fn csv_cell(text: &str) -> Cow<'_, str> {
    // Spreadsheets skip leading spaces, and treat the full-width forms of these characters like the ASCII ones.
    let start = text.trim_start();
    let is_formula = start.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']) || text.starts_with(['\t', '\r']);
    let is_number = |part: &str| part.ends_with(|c: char| c.is_ascii_digit()) && part.parse::<f64>().is_ok();

    if is_formula && text != "-" && !text.split(',').all(is_number) {
        Cow::Owned(format!("'{text}"))
    } else {
        Cow::Borrowed(text)
    }
}
