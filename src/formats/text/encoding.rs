//! Finds out how bytes were saved, and turns them into text.

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_16BE, UTF_16LE, WINDOWS_1252};

use super::Problem;

pub(super) const MARK: char = '\u{feff}';

const UNPACK: &str = "unpack it first";
const EXPORT: &str = "save it as text in UTF-8, such as CSV";
const CONVERT: &str = "save it as UTF-8";

/// How files start that people take for text, what they are, and what to do.
const SIGNATURES: &[(&[u8], &str, &str)] = &[
    (b"\xff\xfe\0\0", "in the encoding UTF-32", CONVERT),
    (b"\0\0\xfe\xff", "in the encoding UTF-32", CONVERT),
    (b"\x1f\x8b", "compressed with gzip", UNPACK),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd", UNPACK),
    (b"\xfd7zXZ\0", "compressed with xz", UNPACK),
    (b"\x04\x22\x4d\x18", "compressed with lz4", UNPACK),
    (b"BZh91AY&SY", "compressed with bzip2", UNPACK),
    (b"7z\xbc\xaf", "a 7z archive", UNPACK),
    (
        b"PK\x03\x04",
        "a zip archive, such as an Excel workbook (.xlsx)",
        EXPORT,
    ),
    (b"\xd0\xcf\x11\xe0", "an Excel or Word file (.xls, .doc)", EXPORT),
    (b"{\\rtf1", "rich text (RTF)", "save it as plain text"),
    (b"%PDF-1.", "a PDF document", EXPORT),
    (b"PAR1\x15", "a Parquet file", EXPORT),
    (b"Obj\x01", "an Avro container file", EXPORT),
    (
        b"\xfe\xed\xfe\xed",
        "a Java keystore (JKS)",
        "a text file is needed here",
    ),
];

/// Names a file by its first bytes, if it is not text that kt reads.
pub(super) fn foreign(start: &[u8]) -> Option<Problem> {
    let found = SIGNATURES.iter().find(|(signature, ..)| start.starts_with(signature));
    found.map(|&(_, kind, advice)| Problem::Foreign { kind, advice })
}

/// Whether more bytes must be seen to know that input has no signature and no mark of UTF-16.
pub(super) fn is_undecided(start: &[u8]) -> bool {
    let mut signatures = SIGNATURES.iter().map(|(signature, ..)| *signature);
    start == b"\xfe" || signatures.any(|signature| signature.len() > start.len() && signature.starts_with(start))
}

pub(super) fn marked_utf16(start: &[u8]) -> Option<&'static Encoding> {
    match start {
        [0xff, 0xfe, ..] => Some(UTF_16LE),
        [0xfe, 0xff, ..] => Some(UTF_16BE),
        _ => None,
    }
}

/// Without a mark, the first character tells: every format starts with ASCII.
pub(super) fn unmarked_utf16(start: &[u8]) -> Option<&'static Encoding> {
    match start {
        [1..=0x7f, 0, ..] => Some(UTF_16LE),
        [0, 1..=0x7f, ..] => Some(UTF_16BE),
        _ => None,
    }
}

/// Appends the text of UTF-16 up to the first fault, and returns whether there was none.
pub(super) fn append_utf16(decoder: &mut Decoder, bytes: &[u8], is_last: bool, text: &mut String) -> bool {
    let most = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
    text.reserve(most.unwrap_or_default());
    decoder.decode_to_string_without_replacement(bytes, text, is_last).0 == DecoderResult::InputEmpty
}

pub(super) fn windows_1252(bytes: &[u8]) -> String {
    WINDOWS_1252.decode_without_bom_handling(bytes).0.into_owned()
}

/// The number of the line in which `before` ends.
fn line_after(before: &[u8]) -> u64 {
    let ends = memchr::memchr2_iter(b'\n', b'\r', before).filter(|&at| !before[at..].starts_with(b"\r\n"));
    ends.count() as u64 + 1
}

/// Returns the text of a file in UTF-8 or UTF-16, without byte order marks, and with `\n` for every line end.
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
    decode_with(bytes, |bytes| match str::from_utf8(bytes) {
        Ok(text) => Ok(text.to_owned()),
        Err(e) => {
            let (before, rest) = bytes.split_at(e.valid_up_to());
            refuse_zero(before)?;
            Err(Problem::NotUtf8 {
                line: line_after(before),
                byte: rest[0],
            })
        }
    })
}

/// Like [`decode_keeping_line_ends`], for formats that Java reads in Latin-1: a line that is not UTF-8 is Windows-1252.
/// It decides for each line, as a file may have been through several editors.
///
/// # Errors
/// The bytes are not text.
pub fn decode_or_windows_1252(bytes: &[u8]) -> Result<String, Problem> {
    decode_with(bytes, |bytes| {
        let lines = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
        let decode = |line| str::from_utf8(line).map_or_else(|_| windows_1252(line), str::to_owned);
        Ok(lines.split_inclusive(|&b| b == b'\n').map(decode).collect())
    })
}

fn decode_with(bytes: &[u8], single_bytes: fn(&[u8]) -> Result<String, Problem>) -> Result<String, Problem> {
    if let Some(problem) = foreign(bytes) {
        return Err(problem);
    }
    let text = match marked_utf16(bytes).or_else(|| unmarked_utf16(bytes)) {
        Some(encoding) => {
            let mut text = String::new();
            if !append_utf16(&mut encoding.new_decoder_without_bom_handling(), bytes, true, &mut text) {
                let line = line_after(text.as_bytes());
                return Err(Problem::NotUtf16 { line });
            }
            text
        }
        None => single_bytes(bytes)?,
    };
    refuse_zero(text.as_bytes())?;
    if !text.contains(MARK) {
        return Ok(text);
    }
    // Files that were joined have marks further down, too.
    let lines = text.split_inclusive(['\n', '\r']);
    Ok(lines.map(|line| line.trim_start_matches(MARK)).collect())
}

fn refuse_zero(text: &[u8]) -> Result<(), Problem> {
    let line = memchr::memchr(0, text).map(|at| line_after(&text[..at]));
    line.map_or(Ok(()), |line| Err(Problem::ZeroByte { line }))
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
    fn other_encodings_and_files_are_named() {
        for (bytes, start) in [
            (
                &b"a\r\nb\rgr\xfcn\n"[..],
                "line 3 is not UTF-8: it has the byte 0xFC, which is \"ü\" in the encoding Windows-1252",
            ),
            (b"\xff\xfea\0\n\0\0\xd8b\0", "line 2 is not valid UTF-16"),
            (b"\xff\xfea\0b", "line 1 is not valid UTF-16"),
            (b"a=1\r\nb\0=\0\xe4\0", "line 2 has a zero byte"),
            (b"\xff\xfe\0\0a\0\0\0", "it is in the encoding UTF-32"),
            (b"\x1f\x8b\x08\0", "it is compressed with gzip"),
            (b"PK\x03\x04\x14\0", "it is a zip archive, such as an Excel workbook"),
        ] {
            let error = decode(bytes).unwrap_err().to_string();
            assert!(error.starts_with(start), "{error}");
        }
    }
}
