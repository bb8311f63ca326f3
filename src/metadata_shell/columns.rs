//! The layout of `ls` (Kafka: `LsCommandHandler`).

use std::io::{self, Write};

/// A directory to list.
#[derive(Debug)]
pub struct Listing {
    pub name: String,
    pub entries: Vec<String>,
}

/// Prints files, and then directories with their names if there is more than one target. Without a width, each name is on
/// a line of its own.
pub fn print(out: &mut dyn Write, width: Option<usize>, files: &[String], directories: &[Listing]) -> io::Result<()> {
    print_entries(out, width, files)?;
    let has_titles = !files.is_empty() || directories.len() > 1;
    let mut is_first = files.is_empty();
    for directory in directories.iter() {
        // An empty directory is not shown, but still counts as the first.
        let separates = has_titles && !std::mem::take(&mut is_first);
        if directory.entries.is_empty() {
            continue;
        }
        if separates {
            writeln!(out)?;
        }
        if has_titles {
            writeln!(out, "{}:", directory.name)?;
        }
        print_entries(out, width, &directory.entries)?;
    }
    Ok(())
}

fn print_entries(out: &mut dyn Write, width: Option<usize>, entries: &[String]) -> io::Result<()> {
    let lengths: Vec<usize> = entries.iter().map(|e| e.encode_utf16().count()).collect();
    let columns = column_widths(width, &lengths);
    let lines = entries.len().div_ceil(columns.len());
    for line in 0..lines {
        for (column, width) in columns.iter().enumerate() {
            let at = line + column * lines;
            let Some(entry) = entries.get(at) else { break };
            let is_last = column + 1 == columns.len();
            let padding = if is_last { 0 } else { width - lengths[at] };
            write!(out, "{entry}{:padding$}", "")?;
        }
        writeln!(out)?;
    }
    Ok(())
}

/// The widths of the most columns that fit. Entries fill them from top to bottom, with two spaces between columns.
fn column_widths(width: Option<usize>, lengths: &[usize]) -> Vec<usize> {
    let width = width.unwrap_or(0);
    let widths = |columns: usize| -> Vec<usize> {
        let lines = lengths.len().div_ceil(columns).max(1);
        let widest = |column: &[usize]| column.iter().max().map_or(0, |longest| longest + 2);
        lengths.chunks(lines).map(widest).collect()
    };
    let most = (width / 4).min(lengths.len());
    (2..=most)
        .rev()
        .map(|columns| (columns, widths(columns)))
        // Fewer lines can leave the last columns empty.
        .find(|(columns, widths)| widths.len() == *columns && widths.iter().sum::<usize>() <= width)
        .map_or_else(|| vec![0], |(_, widths)| widths)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(text: &str) -> Vec<String> {
        text.split(' ')
            .filter(|name| !name.is_empty())
            .map(str::to_owned)
            .collect()
    }

    fn printed(width: Option<usize>, files: &str, directories: &[(&str, &str)]) -> String {
        let directories: Vec<Listing> = directories
            .iter()
            .map(|(name, entries)| Listing {
                name: (*name).to_owned(),
                entries: names(entries),
            })
            .collect();
        let mut out = Vec::new();
        print(&mut out, width, &names(files), &directories).unwrap();
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn names_fill_the_width() {
        let entries = "abc def ghi jkl";
        assert_eq!(printed(None, "", &[("d", entries)]), "abc\ndef\nghi\njkl\n");
        assert_eq!(printed(Some(7), entries, &[]), "abc\ndef\nghi\njkl\n");
        assert_eq!(printed(Some(12), entries, &[]), "abc  ghi\ndef  jkl\n");
        assert_eq!(printed(Some(20), entries, &[]), "abc  def  ghi  jkl\n");
        // Three columns would need only two lines, and leave the third one empty.
        assert_eq!(printed(Some(19), entries, &[]), "abc  ghi\ndef  jkl\n");
    }

    #[test]
    fn several_targets_have_titles() {
        assert_eq!(printed(None, "f", &[("d", "a"), ("e", "b")]), "f\n\nd:\na\n\ne:\nb\n");
        assert_eq!(printed(None, "", &[("empty", ""), ("e", "b")]), "\ne:\nb\n");
    }
}
