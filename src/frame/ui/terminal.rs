//! Keeps users' text from controlling a terminal or a shell.

use std::io::{self, IsTerminal, Write};

pub use kt_common::words::shell_word;
use kt_formats::printable;

/// A stream that can escape control characters, and bytes that are not UTF-8 (`\xff`).
#[derive(Debug)]
pub struct Escaping<W> {
    /// For what needs no escaping.
    pub(crate) inner: W,
    pub(crate) is_on: bool,
    /// The start of a character that the next write completes.
    partial: Vec<u8>,
}

impl<W> Escaping<W> {
    pub(crate) fn new(inner: W, is_on: bool) -> Self {
        Self {
            inner,
            is_on,
            partial: Vec::new(),
        }
    }
}

impl<W: Write> Write for Escaping<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !self.is_on {
            return self.inner.write(bytes);
        }
        let bytes = &bytes[..bytes.len().min(64 << 10)];
        let all = [&std::mem::take(&mut self.partial), bytes].concat();
        let last = all.utf8_chunks().last().map_or(&[][..], |chunk| chunk.invalid());
        let is_cut = std::str::from_utf8(last).is_err_and(|e| e.error_len().is_none());
        let (whole, cut) = all.split_at(all.len() - if is_cut { last.len() } else { 0 });
        self.partial = cut.to_vec();
        self.inner.write_all(escape(whole).as_bytes())?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

/// Escapes control characters, as in JSON, and bytes that are not UTF-8 (`\xff`). Keeps line breaks and tabs.
pub fn escape(bytes: &[u8]) -> String {
    printable::text(&escape_invalid(bytes)).into_owned()
}

/// Escapes only the bytes that are not UTF-8.
pub fn escape_invalid(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        out.push_str(chunk.valid());
        for byte in chunk.invalid() {
            out.push_str(&format!("\\x{byte:02x}"));
        }
    }
    out
}

/// The process's stderr, which escapes if it is a terminal. For threads that have no `Ui`.
pub fn stderr() -> Escaping<io::Stderr> {
    Escaping::new(io::stderr(), io::stderr().is_terminal())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_result_does_not_depend_on_how_the_bytes_are_split() {
        let bytes = ["a\x1b[2J € \u{9b}1m ".as_bytes(), b"\x9b\xe2\x82 \n"].concat();
        for size in 1..=bytes.len() {
            let mut stream = Escaping::new(Vec::new(), true);
            bytes.chunks(size).for_each(|part| stream.write_all(part).unwrap());
            let seen = String::from_utf8(stream.inner).unwrap();
            assert_eq!(seen, "a\\u001b[2J € \\u009b1m \\x9b\\xe2\\x82 \n", "{size}");
        }
    }

    #[test]
    fn words_are_quoted_if_a_shell_would_read_them() {
        assert_eq!(shell_word("orders.v1"), "orders.v1");
        assert_eq!(shell_word("x$(id) y"), "'x$(id) y'");
        assert_eq!(shell_word("it's"), r"'it'\''s'");
        assert_eq!(shell_word(""), "''");
    }
}
