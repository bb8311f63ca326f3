//! Decodes UTF-8 like Java's `new String(bytes, UTF_8)`, with U+FFFD for malformed bytes exactly where Java puts it.
//!
//! Rust's lossy decoding differs for encoded surrogates, where Java replaces all three bytes with one character, and
//! for sequences truncated at the end.

use std::borrow::Cow;

const REPLACEMENT: &str = "\u{fffd}";

/// Decodes `bytes` as Java does. Borrows them if they are well-formed.
pub fn decode(bytes: &[u8]) -> Cow<'_, str> {
    match std::str::from_utf8(bytes) {
        Ok(text) => Cow::Borrowed(text),
        Err(_) => {
            let mut out = String::with_capacity(bytes.len() + 16);
            push(bytes, &mut out);
            Cow::Owned(out)
        }
    }
}

fn push(mut bytes: &[u8], out: &mut String) {
    while !bytes.is_empty() {
        let good = match std::str::from_utf8(bytes) {
            Ok(text) => return out.push_str(text),
            Err(bad) => bad.valid_up_to(),
        };
        let (head, tail) = bytes.split_at(good);
        out.push_str(&String::from_utf8_lossy(head));
        out.push_str(REPLACEMENT);
        bytes = tail.get(malformed_length(tail)..).unwrap_or_default();
    }
}

fn is_continuation(byte: u8) -> bool {
    byte & 0xc0 == 0x80
}

/// Returns how many of the malformed bytes at the start of `tail` Java replaces with one U+FFFD.
fn malformed_length(tail: &[u8]) -> usize {
    match tail[0] {
        0xc2..=0xdf => 1,
        0xe0..=0xef => malformed_length_3(tail),
        0xf0..=0xf7 => malformed_length_4(tail),
        _ => 1,
    }
}

fn malformed_length_3(tail: &[u8]) -> usize {
    let bad_second = |second: u8| (tail[0] == 0xe0 && second & 0xe0 == 0x80) || !is_continuation(second);
    match *tail {
        [_, second, ..] if bad_second(second) => 1,
        [_, _, third, ..] if !is_continuation(third) => 2,
        // An encoded surrogate.
        [_, _, _, ..] => 3,
        // Truncated.
        _ => tail.len(),
    }
}

fn malformed_length_4(tail: &[u8]) -> usize {
    let bad_second = |second: u8| match tail[0] {
        0xf0 => !(0x90..=0xbf).contains(&second),
        0xf4 => second & 0xf0 != 0x80,
        first => first > 0xf4 || !is_continuation(second),
    };
    match *tail {
        [first, ..] if first > 0xf4 => 1,
        [_, second, ..] if bad_second(second) => 1,
        [_, _, third, ..] if !is_continuation(third) => 2,
        [_, _, _, _, ..] => 3,
        _ => tail.len(),
    }
}

#[cfg(test)]
mod tests {
    use super::decode;

    /// The expected values are from `new String(bytes, UTF_8)` on Java 17.
    #[test]
    fn replacements_match_java() {
        let cases: &[(&[u8], &str)] = &[
            (b"plain", "plain"),
            ("h\u{e9}\u{1f600}".as_bytes(), "h\u{e9}\u{1f600}"),
            (b"a\xffb", "a\u{fffd}b"),
            (b"\xc3", "\u{fffd}"),
            (b"\xc3(", "\u{fffd}("),
            (b"\xc0\x80", "\u{fffd}\u{fffd}"),
            (b"\xe2\x82", "\u{fffd}"),
            (b"\xe2\x82A", "\u{fffd}A"),
            (b"\xe2AB", "\u{fffd}AB"),
            (b"\xed\xa0\x80x", "\u{fffd}x"),
            (b"\xed\xa0", "\u{fffd}"),
            (b"\xe0\x80\x80", "\u{fffd}\u{fffd}\u{fffd}"),
            (b"\xf0\x9f\x98", "\u{fffd}"),
            (b"\xf0\x9f\x98A", "\u{fffd}A"),
            (b"\xf0\x80\x80\x80", "\u{fffd}\u{fffd}\u{fffd}\u{fffd}"),
            (b"\xf4\x90\x80\x80", "\u{fffd}\u{fffd}\u{fffd}\u{fffd}"),
            (b"\xf8\x88\x80\x80\x80", "\u{fffd}\u{fffd}\u{fffd}\u{fffd}\u{fffd}"),
            (b"\xf5", "\u{fffd}"),
        ];
        for (bytes, text) in cases {
            assert_eq!(decode(bytes), *text, "{bytes:x?}");
        }
    }
}
