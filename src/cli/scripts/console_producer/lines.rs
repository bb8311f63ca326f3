//! Splits lines like Java's `BufferedReader.readLine`: at `\n`, `\r` and `\r\n`. The last line may lack its line end.

use std::io::{self, BufRead};

use kt_formats::text::Lines;

/// Reads lines. Bytes that are not UTF-8 become U+FFFD, as in Java.
#[derive(Debug)]
pub struct JavaLines<R>(Lines<R>);

impl<R: BufRead> JavaLines<R> {
    pub fn new(input: R) -> Self {
        Self(Lines::as_in_java(input))
    }

    /// Returns the next line without its line end, or `None` at the end of the input.
    pub fn next_line(&mut self) -> io::Result<Option<String>> {
        Ok(self.0.next().transpose()?)
    }

    /// Whether the next line is already buffered.
    pub fn has_whole_line(&self) -> bool {
        self.0.has_whole_line()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::BufReader;

    fn all(input: &[u8], buffer: usize) -> Vec<String> {
        let mut lines = JavaLines::new(BufReader::with_capacity(buffer, input));
        std::iter::from_fn(|| lines.next_line().unwrap()).collect()
    }

    #[test]
    fn all_line_ends_work_with_any_buffer_size() {
        for buffer in 1..8 {
            assert_eq!(
                all(b"a\r\nb\rc\n\nd", buffer),
                ["a", "b", "c", "", "d"],
                "buffer of {buffer}"
            );
            assert_eq!(all(b"a\r", buffer), ["a"]);
            assert_eq!(all(b"a\r\n", buffer), ["a"]);
            assert!(all(b"", buffer).is_empty());
        }
    }

    #[test]
    fn invalid_utf8_is_replaced() {
        assert_eq!(all(b"bad\xffbyte\n", 64), ["bad\u{fffd}byte"]);
    }
}
