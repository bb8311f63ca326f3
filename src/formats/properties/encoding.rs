//! How the bytes of a properties file become text.

use super::PropertiesError;
use crate::text;

/// A way to read the bytes of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// As Java does. A byte order mark becomes part of the first key, and UTF-8 turns into other characters.
    Latin1,
    /// As the file was saved: UTF-8, UTF-16 with a byte order mark, or Windows-1252.
    Detected,
}

impl Encoding {
    /// Returns the text of a file.
    ///
    /// # Errors
    /// The encoding is detected, and the bytes are not text in any of them.
    pub fn decode(self, bytes: &[u8]) -> Result<String, PropertiesError> {
        match self {
            Self::Latin1 => Ok(bytes.iter().map(|&b| char::from(b)).collect()),
            Self::Detected => text::decode_detected(bytes).map_err(|_| PropertiesError::NotText),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MARK: char = '\u{feff}';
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
        ] {
            assert_eq!(Encoding::Detected.decode(&bytes).as_deref(), Ok(TEXT), "{bytes:x?}");
        }
        for bytes in [TEXT.as_bytes(), b"a=\xe4\x80\r\nb=2\r\n"] {
            assert_eq!(Encoding::Detected.decode(bytes).as_deref(), Ok(TEXT));
        }

        // These bytes are a word in Cyrillic code pages, too.
        let letters = Encoding::Detected.decode(b"a=\xef\xe0\xf0\xee\xeb\xfc");
        assert_eq!(letters.as_deref(), Ok("a=ïàðîëü"));
    }

    #[test]
    fn java_reads_everything_as_latin1() {
        let decoded = Encoding::Latin1.decode("\u{feff}a=ä".as_bytes());
        assert_eq!(decoded.as_deref(), Ok("ï»¿a=Ã¤"));
    }

    #[test]
    fn other_bytes_are_refused() {
        let appended_in_utf16 = b"a=1\r\nb\0=\0x\0";
        for bytes in [
            &b"\xff\xfea\0="[..],
            b"\xff\xfe\0\0a\0\0\0",
            b"a\0=\0",
            appended_in_utf16,
        ] {
            assert_eq!(Encoding::Detected.decode(bytes), Err(PropertiesError::NotText));
        }
    }
}
