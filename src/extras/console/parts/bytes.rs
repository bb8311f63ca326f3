//! Keys and values as text. What is not text is shown as hex.

use std::fmt::Write;

use kt_common::words::size;
use kt_formats::printable;
use maud::{Html, html};

use super::json::Node;

/// How much a row shows, how much a page, and how much of binary data.
const ROW_BYTES: usize = 240;
pub const PAGE_BYTES: usize = 64 << 10;
const DUMP_BYTES: usize = 4 << 10;

/// The start, if it is UTF-8 without control characters other than white space. It does not end within a character.
pub fn text(bytes: &[u8], limit: usize) -> Option<&str> {
    let start = &bytes[..bytes.len().min(limit)];
    let text = match std::str::from_utf8(start) {
        Err(e) if e.error_len().is_none() && start.len() < bytes.len() => {
            std::str::from_utf8(&start[..e.valid_up_to()])
        }
        whole => whole,
    };
    text.ok()
        .filter(|text| !text.chars().any(|c| c.is_ascii_control() && !"\t\r\n".contains(c)))
}

pub fn hex(bytes: &[u8]) -> String {
    Vec::from_iter(bytes.iter().map(|byte| format!("{byte:02x}"))).join(" ")
}

pub fn length(bytes: &[u8]) -> String {
    size(bytes.len().try_into().unwrap_or(i64::MAX))
}

/// On one line.
pub fn brief(bytes: Option<&[u8]>) -> Html {
    let Some(bytes) = bytes else {
        return html! { span.dim { "null" } };
    };
    html! {
        @match text(bytes, ROW_BYTES) {
            Some("") => span.dim { "empty" },
            Some(text) => {
                @if text.len() < bytes.len() { span.tag { (length(bytes)) } }
                (text)
                @if text.len() < bytes.len() { "…" }
            }
            None => {
                span.tag { "hex, " (length(bytes)) }
                (hex(&bytes[..bytes.len().min(ROW_BYTES / 3)]))
                @if bytes.len() > ROW_BYTES / 3 { "…" }
            }
        }
    }
}

/// Like [`brief`], with JSON in colour.
pub fn coloured(bytes: Option<&[u8]>) -> Html {
    let Some(json) = bytes
        .filter(|bytes| bytes.len() <= PAGE_BYTES)
        .and_then(Node::of_container)
    else {
        return brief(bytes);
    };
    let mut room = ROW_BYTES;
    html! { (json.line(&mut room)) @if room == 0 { "…" } }
}

/// JSON with a line for each value, and other text as it is. It ends with a line break.
pub fn spread(text: &str) -> String {
    indented(text).unwrap_or_else(|| text.trim_end().to_owned()) + "\n"
}

/// JSON is indented, and a long text cut.
pub fn whole(name: &str, bytes: &[u8]) -> Html {
    let (shown, count) = match text(bytes, PAGE_BYTES) {
        Some(text) => (indented(text).unwrap_or_else(|| text.replace("\r\n", "\n")), text.len()),
        None => (dump(&bytes[..bytes.len().min(DUMP_BYTES)]), bytes.len().min(DUMP_BYTES)),
    };
    html! {
        pre.block tabindex="0" role="group" aria-label=(name) { code { (printable::text(&shown)) } }
        @if count < bytes.len() { p.hint { "This is the first " (length(&bytes[..count])) " of " (length(bytes)) "." } }
    }
}

fn dump(bytes: &[u8]) -> String {
    let mut all = String::new();
    for (n, line) in bytes.chunks(16).enumerate() {
        let letters = String::from_iter(
            line.iter()
                .map(|b| if b.is_ascii_graphic() { char::from(*b) } else { '.' }),
        );
        // Writing to a string cannot fail.
        let _ = writeln!(all, "{:08x}  {:47}  {letters}", n * 16, hex(line));
    }
    all
}

/// `None` unless it is a JSON object or array. Only white space changes: parsing would round numbers and merge keys.
pub fn indented(json: &str) -> Option<String> {
    const MAX_INDENT: usize = 40;
    serde_json::from_str::<serde::de::IgnoredAny>(json)
        .ok()
        .filter(|_| json.trim_start().starts_with(['{', '[']))?;
    let (mut out, mut depth, mut is_in_string, mut is_escaped, mut last) = (String::new(), 0_usize, false, false, ' ');
    for c in json.chars() {
        if is_in_string {
            (is_in_string, is_escaped) = (c != '"' || is_escaped, c == '\\' && !is_escaped);
        } else if c.is_ascii_whitespace() {
            continue;
        } else {
            let (closes, has_opened) = ("}]".contains(c), "{[".contains(last));
            depth -= usize::from(closes);
            if closes != has_opened || last == ',' {
                out.push('\n');
                out.push_str(&"  ".repeat(depth.min(MAX_INDENT)));
            } else if last == ':' {
                out.push(' ');
            }
            depth += usize::from("{[".contains(c));
            (is_in_string, last) = (c == '"', c);
        }
        out.push(c);
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn indenting_changes_only_white_space() {
        let expected = "{\n  \"a,\\\"{\": [],\n  \"n\": [\n    0.10000000000000000001,\n    {}\n  ]\n}";
        assert_eq!(
            indented(r#" {"a,\"{" :[ ],"n":[0.10000000000000000001,{}]}"#).unwrap(),
            expected
        );
        assert_eq!((indented("{"), indented("12")), (None, None));
    }

    #[test]
    fn a_cut_character_is_not_binary() {
        assert_eq!(text("aä".as_bytes(), 2), Some("a"));
        assert_eq!((text(b"a\xc3", 9), text(b"a\0", 9)), (None, None));
        assert!(brief(Some(b"\0\xff")).into_string().ends_with("00 ff"));
        assert_eq!(brief(Some(b"<b>")).into_string(), "&lt;b&gt;");
    }
}
