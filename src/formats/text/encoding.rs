//! Turns the bytes of a whole file into text.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

use super::Problem;

pub(super) const MARK: char = '\u{feff}';

/// The number of the line in which `before` ends.
fn line_after(before: &[u8]) -> u64 {
    let ends = memchr::memchr2_iter(b'\n', b'\r', before).filter(|&at| !before[at..].starts_with(b"\r\n"));
    ends.count() as u64 + 1
}

/// Returns the text of a file in UTF-8, or in UTF-16 with a byte order mark. The text has no marks, and `\n` for every
/// line end.
///
/// # Errors
/// The bytes are in another encoding, or are not text.
pub fn decode(bytes: &[u8]) -> Result<String, Problem> {
    decode_keeping_line_ends(bytes).map(with_line_feeds)
}

pub(super) fn with_line_feeds(text: String) -> String {
    match text.contains('\r') {
        true => text.replace("\r\n", "\n").replace('\r', "\n"),
        false => text,
    }
}

/// Like [`decode`], for formats that know all line ends, and in which one can be data.
///
/// # Errors
/// As [`decode`].
pub fn decode_keeping_line_ends(bytes: &[u8]) -> Result<String, Problem> {
    decode_as(UTF_8, bytes)
}

/// Like [`decode_keeping_line_ends`], for formats that can also be in Latin-1, such as Java's properties.
///
/// # Errors
/// The bytes are not text.
pub fn decode_detected(bytes: &[u8]) -> Result<String, Problem> {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);

    // The few letters of a password are too little to tell one code page from another, and Java reads Latin-1.
    let is_utf8 = detector.guess(None, Utf8Detection::Allow) == UTF_8;
    decode_as(if is_utf8 { UTF_8 } else { WINDOWS_1252 }, bytes)
}

/// A byte order mark overrides `encoding`.
fn decode_as(encoding: &'static Encoding, bytes: &[u8]) -> Result<String, Problem> {
    let (text, encoding, is_malformed) = encoding.decode(bytes);

    if let Some(at) = text.find('\0') {
        let line = line_after(&text.as_bytes()[..at]);
        return Err(Problem::ZeroByte { line });
    }
    if is_malformed && encoding == UTF_8 {
        let (valid, rest) = bytes.split_at(Encoding::utf8_valid_up_to(bytes));
        let line = line_after(valid);
        return Err(Problem::NotUtf8 { line, byte: rest[0] });
    }
    if is_malformed {
        let valid = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        let line = line_after(valid.as_bytes());
        return Err(Problem::NotUtf16 { line });
    }

    if !text.contains(MARK) {
        return Ok(text.into_owned());
    }

    // Files that were joined have marks further down, too.
    let lines = text.split_inclusive(['\n', '\r']);
    Ok(lines.map(|line| line.trim_start_matches(MARK)).collect())
}

#[cfg(test)]
mod tests {
    use super::super::spellings;
    use super::*;

    #[test]
    fn every_spelling_gives_the_same_text() {
        for text in spellings::texts(300) {
            for (name, bytes) in spellings::of(&text) {
                assert_eq!(decode(&bytes).unwrap(), text, "{name}");
            }
        }
    }

    #[test]
    fn marks_of_joined_files_are_dropped() {
        assert_eq!(decode("\u{feff}a\r\n\u{feff}b".as_bytes()).unwrap(), "a\nb");
    }

    #[test]
    fn other_bytes_are_refused_with_their_line() {
        for (bytes, start) in [
            (&b"a\r\nb\rgr\xfcn\n"[..], "line 3 is not UTF-8: it has the byte 0xFC"),
            (b"\xff\xfea\0\n\0\0\xd8b\0", "line 2 is not valid UTF-16"),
            (b"\xff\xfea\0b", "line 1 is not valid UTF-16"),
            (b"a=1\r\nb\0=\0\xe4\0", "line 2 has a zero byte"),
            (b"\xff\xfe\0\0a\0\0\0", "line 1 has a zero byte"),
            (b"a\0=\0b\0", "line 1 has a zero byte"),
            (b"PK\x03\x04\x14\0", "line 1 has a zero byte"),
        ] {
            let error = decode(bytes).unwrap_err().to_string();
            assert!(error.starts_with(start), "{error}");
        }
    }
}
