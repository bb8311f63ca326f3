//! How the bytes of a properties file become text.

use super::PropertiesError;

/// A way to read the bytes of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// As Java does. A byte order mark becomes part of the first key, and UTF-8 turns into other characters.
    Latin1,
    /// As the file was saved: UTF-16 or UTF-8, with or without a byte order mark, or else Windows-1252.
    Detected,
}

const MARK: char = '\u{feff}';

/// The characters of Windows-1252 from 0x80 on, where Latin-1 has control characters.
#[rustfmt::skip]
const WINDOWS_1252: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}',
    '\u{90}', '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];

impl Encoding {
    /// Returns the text of a file.
    ///
    /// # Errors
    /// The encoding is detected, and the bytes are not text in any of them.
    pub fn decode(self, bytes: &[u8]) -> Result<String, PropertiesError> {
        let text = match (self, bytes) {
            (Self::Latin1, _) => return Ok(latin1(bytes)),
            // Without a mark, the first character tells: keys and comments start with ASCII.
            (_, [0xff, 0xfe, ..] | [1..=0x7f, 0, ..]) => utf16(bytes, u16::from_le_bytes)?,
            (_, [0xfe, 0xff, ..] | [0, 1..=0x7f, ..]) => utf16(bytes, u16::from_be_bytes)?,
            (_, [0xef, 0xbb, 0xbf, rest @ ..]) => utf8_or_windows(rest),
            (Self::Detected, _) => utf8_or_windows(bytes),
        };
        if text.contains('\0') {
            return Err(PropertiesError::NotText);
        }
        // Files that were joined have marks further down, too.
        let lines = text.split_inclusive(['\n', '\r']);
        Ok(lines.map(|line| line.trim_start_matches(MARK)).collect())
    }
}

fn latin1(bytes: &[u8]) -> String {
    bytes.iter().map(|&b| char::from(b)).collect()
}

/// Decides for each line, as a file may have been through several editors.
fn utf8_or_windows(bytes: &[u8]) -> String {
    let windows = |&b: &u8| match b {
        0x80..=0x9f => WINDOWS_1252[usize::from(b - 0x80)],
        _ => char::from(b),
    };
    let decode = |line: &[u8]| str::from_utf8(line).map_or_else(|_| line.iter().map(windows).collect(), str::to_owned);
    bytes.split_inclusive(|&b| b == b'\n').map(decode).collect()
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, PropertiesError> {
    let (pairs, []) = bytes.as_chunks() else {
        return Err(PropertiesError::NotText);
    };
    let chars = char::decode_utf16(pairs.iter().copied().map(unit));
    chars.collect::<Result<_, _>>().map_err(|_| PropertiesError::NotText)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "a=ä€\r\nb=2\r\n";

    fn in_utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn files_saved_by_windows_are_detected() {
        let marked = format!("{MARK}{TEXT}");
        for bytes in [
            marked.clone().into_bytes(),
            format!("{MARK}a=ä€\r\n{MARK}b=2\r\n").into_bytes(),
            in_utf16(&marked, u16::to_le_bytes),
            in_utf16(&marked, u16::to_be_bytes),
            in_utf16(TEXT, u16::to_le_bytes),
            in_utf16(TEXT, u16::to_be_bytes),
        ] {
            assert_eq!(Encoding::Detected.decode(&bytes).as_deref(), Ok(TEXT), "{bytes:x?}");
        }
        for bytes in [TEXT.as_bytes(), b"a=\xe4\x80\r\nb=2\r\n"] {
            assert_eq!(Encoding::Detected.decode(bytes).as_deref(), Ok(TEXT));
        }
        let mixed = Encoding::Detected.decode(b"#\xe4\na=\xc3\xa4");
        assert_eq!(mixed.as_deref(), Ok("#ä\na=ä"));
    }

    #[test]
    fn java_reads_everything_as_latin1() {
        let decoded = Encoding::Latin1.decode("\u{feff}a=ä".as_bytes());
        assert_eq!(decoded.as_deref(), Ok("ï»¿a=Ã¤"));
    }

    #[test]
    fn other_bytes_are_refused() {
        let appended_in_utf16 = b"a=1\r\nb\0=\0x\0";
        for bytes in [&b"\xff\xfea\0="[..], b"\xff\xfe\0\0a\0\0\0", appended_in_utf16] {
            assert_eq!(Encoding::Detected.decode(bytes), Err(PropertiesError::NotText));
        }
    }
}
