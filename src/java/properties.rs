//! Java's `.properties` format (`java.util.Properties`), for clients, brokers and `meta.properties`.
//!
//! `#` and `!` start a comment, a backslash at the end of a line continues it, and `=`, `:` or white space ends a key.
//! [`parse`] turns text into entries, and [`line()`] writes one.

use std::fmt::Write as _;

/// Why a file cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PropertiesError {
    /// Java's `IllegalArgumentException: Malformed \uxxxx encoding.`
    #[error("line {line}: \\u must be followed by four hex digits; write \\\\ for a backslash, or / in a path")]
    MalformedEscape { line: usize },
    #[error("it is not a text file; save it as UTF-8")]
    NotText,
}

/// Keys and values in the order of their lines. Of a repeated key, the last one counts.
pub type Entries = Vec<(String, String)>;

/// Parses the text of a file.
///
/// # Errors
/// A malformed `\uXXXX` escape.
pub fn parse(text: &str) -> Result<Entries, PropertiesError> {
    match entries(text) {
        (entries, None) => Ok(entries),
        (_, Some(line)) => Err(PropertiesError::MalformedEscape { line }),
    }
}

/// Like [`parse`], with U+FFFD for each malformed escape.
pub fn parse_lossy(text: &str) -> Entries {
    entries(text).0
}

/// Returns the keys as they are written, each with the number of its line.
pub fn written_keys(text: &str) -> impl Iterator<Item = (usize, String)> {
    let lines = logical_lines(text).into_iter();
    lines.map(|(number, line)| (number, split_key(&line).0.to_owned()))
}

/// Also returns the first line with a malformed escape.
fn entries(text: &str) -> (Entries, Option<usize>) {
    let mut malformed = None;
    let mut entries = Entries::new();
    for (number, line) in logical_lines(text) {
        let mut unescaped = |text| {
            unescape(text).unwrap_or_else(|lossy| {
                malformed.get_or_insert(number);
                lossy
            })
        };
        let (key, value) = split_key(&line);
        entries.push((unescaped(key), unescaped(value)));
    }
    (entries, malformed)
}

const BLANKS: [char; 3] = [' ', '\t', '\u{c}'];

/// Drops comments and blank lines, and joins continued lines without their indentation. Keeps escapes. Each line comes
/// with the number at which it starts.
fn logical_lines(text: &str) -> Vec<(usize, String)> {
    let text = text.replace("\r\n", "\n");
    let mut natural = (1..).zip(text.split(['\n', '\r']).map(|line| line.trim_start_matches(BLANKS)));
    let mut lines = Vec::new();
    while let Some((number, first)) = natural.next() {
        // Java takes a lone backslash for a blank line, so that a comment may follow it.
        if matches!(first, "" | "\\") || first.starts_with(['#', '!']) {
            continue;
        }
        let mut line = String::new();
        let mut part = first;
        while part.bytes().rev().take_while(|&b| b == b'\\').count() % 2 == 1 {
            line.push_str(&part[..part.len() - 1]);
            part = natural.next().map_or("", |(_, next)| next);
        }
        lines.push((number, line + part));
    }
    lines
}

/// Splits a line at the first unescaped `=`, `:` or white space. Drops one separator and the white space around it.
fn split_key(line: &str) -> (&str, &str) {
    let mut escaped = false;
    let end = line.find(|c| {
        let ends = !escaped && (matches!(c, '=' | ':') || BLANKS.contains(&c));
        escaped = c == '\\' && !escaped;
        ends
    });
    let (key, rest) = line.split_at(end.unwrap_or(line.len()));
    let rest = rest.trim_start_matches(BLANKS);
    let value = rest.strip_prefix(['=', ':']).unwrap_or(rest);
    (key, value.trim_start_matches(BLANKS))
}

/// The error is the text with U+FFFD for each malformed escape.
fn unescape(text: &str) -> Result<String, String> {
    // A character outside the basic plane is written as two escapes, so collect UTF-16.
    let mut units = Vec::with_capacity(text.len());
    let mut is_valid = true;
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let c = match c {
            '\\' => match chars.next() {
                Some('u') => {
                    let unit = (0..4).try_fold(0, |unit, _| Some(unit << 4 | chars.next()?.to_digit(16)?));
                    let unit = unit.and_then(|unit| u16::try_from(unit).ok());
                    is_valid &= unit.is_some();
                    units.push(unit.unwrap_or(0xfffd));
                    continue;
                }
                Some('t') => '\t',
                Some('r') => '\r',
                Some('n') => '\n',
                Some('f') => '\u{c}',
                other => other.unwrap_or(c),
            },
            _ => c,
        };
        units.extend_from_slice(c.encode_utf16(&mut [0; 2]));
    }
    let text = String::from_utf16_lossy(&units);
    if is_valid { Ok(text) } else { Err(text) }
}

/// Returns the line for an entry, without its end. It is ASCII, so it means the same in every encoding.
pub fn line(key: &str, value: &str) -> String {
    let mut out = String::new();
    for c in key.chars() {
        push_escaped(&mut out, c, matches!(c, ' ' | '=' | ':' | '#' | '!'));
    }
    out.push('=');
    for (at, c) in value.char_indices() {
        push_escaped(&mut out, c, at == 0 && c == ' ');
    }
    out
}

fn push_escaped(out: &mut String, c: char, is_syntax: bool) {
    match c {
        '\t' => out.push_str("\\t"),
        '\n' => out.push_str("\\n"),
        '\r' => out.push_str("\\r"),
        _ if is_syntax || c == '\\' => out.extend(['\\', c]),
        ' '..='~' => out.push(c),
        _ => push_units(out, c),
    }
}

fn push_units(out: &mut String, c: char) {
    for unit in c.encode_utf16(&mut [0; 2]) {
        // Writing to a `String` cannot fail.
        let _ = write!(out, "\\u{unit:04x}");
    }
}

/// Rewrites the text of a whole file in ASCII, with the same entries.
pub fn to_ascii(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut escaped = false;
    for c in text.chars() {
        if c.is_ascii() {
            out.push(c);
        } else {
            if escaped {
                // `\é` means `é`, and that backslash would escape the next one.
                out.pop();
            }
            push_units(&mut out, c);
        }
        escaped = c == '\\' && !escaped;
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn expect(text: &str, pairs: &[(&str, &str)]) {
        let want: Entries = pairs.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect();
        assert_eq!(parse(text), Ok(want), "{text:?}");
    }

    #[test]
    fn separators_comments_and_blanks() {
        expect(
            "a=1\nb : 2\r\nc 3\r\r#d=4\n  ! e=5\n  f  =  6 \ng\nh=",
            &[("a", "1"), ("b", "2"), ("c", "3"), ("f", "6 "), ("g", ""), ("h", "")],
        );
        expect("a==b", &[("a", "=b")]);
        expect("a = = b", &[("a", "= b")]);
        expect("a\\=b=c\\ d", &[("a=b", "c d")]);
    }

    #[test]
    fn continued_lines_lose_their_indentation() {
        expect("a=1,\\\n    2,\\\r\n\t3\nb=x", &[("a", "1,2,3"), ("b", "x")]);
        expect("a=1\\\\\nb=2", &[("a", "1\\"), ("b", "2")]);
        expect("a=x\\", &[("a", "x")]);
        expect("a=x\\\n#no comment", &[("a", "x#no comment")]);
        expect("a=x\\\n\nb=2", &[("a", "x"), ("b", "2")]);
        expect("#a\\\nb=2", &[("b", "2")]);
        expect("\\\n#a\nb=2", &[("b", "2")]);
    }

    #[test]
    fn escapes_match_java() {
        expect("a=\\t\\n\\q\\u00e9\\ud83d\\ude00", &[("a", "\t\nqé😀")]);
        for text in ["\r\n#\r\na=\\u12", "b=\\\n2\na=C:\\users", "\n\na=\\u+123"] {
            assert_eq!(parse(text), Err(PropertiesError::MalformedEscape { line: 3 }));
        }
        assert_eq!(parse_lossy("a=\\u12"), [("a".into(), "\u{fffd}".into())]);
    }

    #[test]
    fn lines_are_ascii() {
        assert_eq!(line("a", "h:1, x=\"päss\""), "a=h:1, x=\"p\\u00e4ss\"");
        assert_eq!(line("a b", " C:\\users\n😀"), "a\\ b=\\ C:\\\\users\\n\\ud83d\\ude00");
    }
}
