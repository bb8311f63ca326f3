//! Escapes CSV cells, so that a spreadsheet does not run them as formulas (CSV injection).

use std::borrow::Cow;

/// Puts `'` before text that a spreadsheet would run as a formula. Numbers, lists of numbers and a lone `-` stay as
/// they are.
pub fn csv_cell(text: &str) -> Cow<'_, str> {
    // Spreadsheets skip leading spaces, and treat the full-width forms of these characters like the ASCII ones.
    let start = text.trim_start();
    let starts_with_sign = start.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
    let is_formula = starts_with_sign || text.starts_with(['\t', '\r']);

    // A number must end with a digit, because Rust also parses `-inf` and `-nan`.
    let is_number = |part: &str| part.ends_with(|c: char| c.is_ascii_digit()) && part.parse::<f64>().is_ok();

    if is_formula && text != "-" && !text.split(',').all(is_number) {
        Cow::Owned(format!("'{text}"))
    } else {
        Cow::Borrowed(text)
    }
}
