//! The usual character sets of Java, with its ways to replace what does not fit.

use crate::{Error, Result, class};

const UNKNOWN: char = char::REPLACEMENT_CHARACTER;
/// Where a character set differs from ISO 8859-1: from which byte on, and with which characters.
type Differences = (u8, &'static str);
const WINDOWS_1252: Differences = (
    0x80,
    "€\u{fffd}‚ƒ„…†‡ˆ‰Š‹Œ\u{fffd}Ž\u{fffd}\u{fffd}‘’“”•–—˜™š›œ\u{fffd}žŸ",
);
const LATIN_9: Differences = (0xa4, "€¥Š§š©ª«¬\u{ad}®¯°±²³Žµ¶·ž¹º»ŒœŸ");

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Charset {
    Utf8,
    Ascii,
    Latin(Differences),
    /// UTF-16 or UTF-32, by the bytes of a unit. Without an order, a mark at the start tells it.
    Wide {
        size: usize,
        is_big_endian: Option<bool>,
    },
}

impl Charset {
    pub(super) fn named(name: &str) -> Result<Self> {
        let wide = |size, is_big_endian| Self::Wide { size, is_big_endian };
        Ok(match name.to_ascii_uppercase().replace('_', "-").as_str() {
            "UTF-8" | "UTF8" => Self::Utf8,
            "US-ASCII" | "ASCII" => Self::Ascii,
            "ISO-8859-1" | "ISO8859-1" | "8859-1" | "LATIN1" | "L1" => Self::Latin((0, "")),
            "ISO-8859-15" | "ISO8859-15" | "LATIN-9" | "LATIN9" => Self::Latin(LATIN_9),
            "WINDOWS-1252" | "CP1252" => Self::Latin(WINDOWS_1252),
            "UTF-16" | "UTF16" => wide(2, None),
            "UTF-16BE" => wide(2, Some(true)),
            "UTF-16LE" => wide(2, Some(false)),
            "UTF-32" | "UTF32" => wide(4, None),
            "UTF-32BE" => wide(4, Some(true)),
            "UTF-32LE" => wide(4, Some(false)),
            _ => {
                let known = "kt has UTF-8, UTF-16, UTF-32, US-ASCII, ISO-8859-1, ISO-8859-15 and windows-1252";
                let cause = Error::new(
                    "java.nio.charset.UnsupportedCharsetException",
                    format!("{name} ({known})"),
                );
                return Err(Error::new(class::SERIALIZATION, format!("Unsupported encoding {name}")).caused_by(cause));
            }
        })
    }

    fn char_of(self, byte: u8) -> char {
        match self {
            Self::Latin((first, others)) if byte >= first => {
                others.chars().nth((byte - first).into()).unwrap_or(byte.into())
            }
            Self::Ascii if !byte.is_ascii() => UNKNOWN,
            _ => byte.into(),
        }
    }

    pub(super) fn encode(self, text: &str) -> Vec<u8> {
        let byte_of = |c: char| {
            let same = u8::try_from(c).ok().filter(|byte| self.char_of(*byte) == c);
            same.or_else(|| (0x80..0xc0).find(|byte| c != UNKNOWN && self.char_of(*byte) == c))
                .unwrap_or(b'?')
        };
        match self {
            Self::Utf8 => text.as_bytes().to_vec(),
            Self::Ascii | Self::Latin(_) => text.chars().map(byte_of).collect(),
            Self::Wide { size, is_big_endian } => {
                let mark = (is_big_endian.is_none() && !text.is_empty()).then_some(0xfeff);
                let mut bytes: Vec<u8> = match size {
                    2 => mark
                        .into_iter()
                        .chain(text.encode_utf16())
                        .flat_map(u16::to_be_bytes)
                        .collect(),
                    _ => text.chars().flat_map(|c| u32::from(c).to_be_bytes()).collect(),
                };
                if is_big_endian == Some(false) {
                    bytes.chunks_mut(size).for_each(<[u8]>::reverse);
                }
                bytes
            }
        }
    }

    pub(super) fn decode(self, bytes: &[u8]) -> String {
        match self {
            Self::Utf8 => utf8(bytes),
            Self::Ascii | Self::Latin(_) => bytes.iter().map(|byte| self.char_of(*byte)).collect(),
            Self::Wide { size, is_big_endian } => wide(bytes, size, is_big_endian),
        }
    }
}

fn utf8(mut bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    loop {
        let error = match std::str::from_utf8(bytes) {
            Ok(rest) => return text + rest,
            Err(error) => error,
        };
        let (valid, rest) = bytes.split_at(error.valid_up_to());
        text.push_str(&String::from_utf8_lossy(valid));
        text.push(UNKNOWN);
        // Java replaces an encoded surrogate as a whole.
        bytes = match rest {
            [0xed, 0xa0..=0xbf, 0x80..=0xbf, rest @ ..] | [0xed, 0xa0..=0xbf, rest @ ..] => rest,
            _ => &rest[error.error_len().unwrap_or(rest.len())..],
        };
    }
}

fn wide(bytes: &[u8], size: usize, order: Option<bool>) -> String {
    let is_big_endian = order.unwrap_or(!bytes.starts_with(&[0xff, 0xfe]));
    let add = |unit: u32, byte: &u8| unit << 8 | u32::from(*byte);
    let unit = |bytes: &[u8]| {
        if is_big_endian {
            bytes.iter().fold(0, add)
        } else {
            bytes.iter().rfold(0, add)
        }
    };
    let mut units = bytes.chunks_exact(size).map(unit).peekable();
    units.next_if(|unit| *unit == 0xfeff && (order.is_none() || size == 4));
    let mut text = String::new();
    while let Some(mut code) = units.next() {
        if size == 2 && (0xd800..0xdc00).contains(&code) {
            match units.next() {
                Some(low @ 0xdc00..0xe000) => code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00),
                Some(_) => {}
                None => return text + "\u{fffd}",
            }
        }
        text.push(char::from_u32(code).unwrap_or(UNKNOWN));
    }
    text.extend((!bytes.len().is_multiple_of(size)).then_some(UNKNOWN));
    text
}
