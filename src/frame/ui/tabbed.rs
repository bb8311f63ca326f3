//! Tables of several of Kafka's tools (Kafka: `ToolsUtils.prettyPrintTable`): padded cells, each followed by a tab.

use std::io::{self, Write};

pub fn print(out: &mut dyn Write, headers: &[&str], rows: &[Vec<String>]) -> io::Result<()> {
    let width = |text: &str| text.encode_utf16().count();
    let headers: Vec<String> = headers.iter().map(ToString::to_string).collect();
    let mut widths: Vec<usize> = headers.iter().map(|h| width(h)).collect();
    for row in rows {
        for (widest, cell) in widths.iter_mut().zip(row) {
            *widest = width(cell).max(*widest);
        }
    }
    for row in std::iter::once(&headers).chain(rows) {
        for (widest, cell) in widths.iter().zip(row) {
            write!(out, "{cell}{}\t", " ".repeat(widest - width(cell)))?;
        }
        writeln!(out)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_cell_is_padded_and_ends_with_a_tab() {
        let mut out = Vec::new();
        let row = vec!["long cell".to_owned(), String::new()];
        print(&mut out, &["A", "Bee"], &[row]).unwrap();
        assert_eq!(String::from_utf8(out).unwrap(), "A        \tBee\t\nlong cell\t   \t\n");
    }
}
