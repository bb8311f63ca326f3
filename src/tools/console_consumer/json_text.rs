//! Lays out and colours JSON without parsing its numbers, so that every digit stays as it was sent.

use kt_formats::printable;
use serde::de::IgnoredAny;

/// The text attributes of a terminal, as SGR codes.
pub mod style {
    pub const BOLD: &str = "1";
    pub const DIM: &str = "2";
    pub const STRING: &str = "32";
    pub const LITERAL: &str = "33";
    pub const NAME: &str = "34";
    pub const KEY: &str = "36";
}

/// Adds a style to text, if there are colours.
pub fn paint(text: &str, style: &str, colour: bool) -> String {
    let mut painted = String::new();

    push_painted(&mut painted, text, style, colour);
    painted
}

/// Like [`paint`], without a string of its own.
pub fn push_painted(out: &mut String, text: &str, style: &str, colour: bool) {
    if colour {
        out.extend(["\x1b[", style, "m", text, "\x1b[0m"]);
    } else {
        out.push_str(text);
    }
}

/// A JSON object or array, split into tokens.
#[derive(Debug)]
pub struct Json<'a>(Vec<&'a str>);

/// How to print JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    OneLine,
    /// One line without blanks.
    Compact,
    Indented,
}

impl<'a> Json<'a> {
    /// Returns `None` for everything that is not a valid object or array.
    pub fn read(bytes: &'a [u8]) -> Option<Self> {
        if !matches!(bytes.trim_ascii_start().first(), Some(b'{' | b'[')) {
            return None;
        }
        let text = std::str::from_utf8(bytes).ok()?;
        serde_json::from_str::<IgnoredAny>(text).ok()?;
        let mut tokens = Vec::with_capacity(text.len().min(64));
        let mut rest = text.trim_ascii_start();
        while let Some(first) = rest.bytes().next() {
            let length = match first {
                b'"' => string_length(rest),
                b'{' | b'}' | b'[' | b']' | b',' | b':' => 1,
                _ => rest
                    .find(|c: char| c.is_ascii_whitespace() || matches!(c, ',' | ']' | '}'))
                    .unwrap_or(rest.len()),
            };
            let (token, after) = rest.split_at(length);
            tokens.push(token);
            rest = after.trim_ascii_start();
        }
        Some(Self(tokens))
    }

    /// Indented lines start two columns in.
    pub fn print(&self, layout: Layout, colour: bool) -> String {
        let mut out = String::with_capacity(self.0.iter().map(|token| token.len() + 1).sum());
        let mut depth = 1;
        let line_break = |out: &mut String, depth: usize| {
            if layout == Layout::Indented {
                out.push('\n');
                out.push_str(&"  ".repeat(depth));
            }
        };
        for (i, token) in self.0.iter().enumerate() {
            let next = self.0.get(i + 1).copied().unwrap_or_default();
            match *token {
                "{" | "[" => {
                    out.push_str(token);
                    depth += 1;
                    if !matches!(next, "}" | "]") {
                        line_break(&mut out, depth);
                    }
                }
                "}" | "]" => {
                    depth -= 1;
                    if !matches!(self.0[i - 1], "{" | "[") {
                        line_break(&mut out, depth);
                    }
                    out.push_str(token);
                }
                "," if layout == Layout::Indented => {
                    out.push(',');
                    line_break(&mut out, depth);
                }
                "," | ":" if layout == Layout::Compact => out.push_str(token),
                "," | ":" => {
                    out.push_str(token);
                    out.push(' ');
                }
                text => {
                    let style = match (text.starts_with('"'), next) {
                        (true, ":") => style::NAME,
                        (true, _) => style::STRING,
                        (false, _) => style::LITERAL,
                    };
                    push_painted(&mut out, &printable::text(text), style, colour);
                }
            }
        }
        out
    }
}

/// The length of the string at the start of `text`, with its quotes.
fn string_length(text: &str) -> usize {
    let mut escaped = false;
    for (i, byte) in text.bytes().enumerate().skip(1) {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => return i + 1,
            _ => {}
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_layout_changes_only_blanks() {
        let text = r#" {"a":1.10,"big":123456789012345678901234567890,"s":"x, \"y\": {","e":{},"l":[true,null,[]]} "#;
        let json = Json::read(text.as_bytes()).unwrap();
        assert_eq!(
            json.print(Layout::OneLine, false),
            r#"{"a": 1.10, "big": 123456789012345678901234567890, "s": "x, \"y\": {", "e": {}, "l": [true, null, []]}"#
        );
        let json = Json::read(br#"{"a":[1,{}],"b":"c"}"#).unwrap();
        assert_eq!(
            json.print(Layout::Indented, false),
            "{\n    \"a\": [\n      1,\n      {}\n    ],\n    \"b\": \"c\"\n  }"
        );
    }

    #[test]
    fn names_strings_and_literals_have_different_colours() {
        let json = Json::read(br#"{"a":"b","c":1}"#).unwrap();
        assert_eq!(
            json.print(Layout::OneLine, true),
            "{\x1b[34m\"a\"\x1b[0m: \x1b[32m\"b\"\x1b[0m, \x1b[34m\"c\"\x1b[0m: \x1b[33m1\x1b[0m}"
        );
    }

    #[test]
    fn only_whole_objects_and_arrays_count() {
        for text in ["1", "\"a\"", "{", "{\"a\":}", "[1] 2", "", "{\"a\":\"\x1b\"}"] {
            assert!(Json::read(text.as_bytes()).is_none(), "{text}");
        }
    }
}
