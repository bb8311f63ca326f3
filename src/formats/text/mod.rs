//! The one way to read a user's file: bytes become text here, and each format's own rules come after that.
//!
//! UTF-8, UTF-16 with a byte order mark, and all three line ends give the same text. Anything else is an error that
//! names the line. [`read_file`] reads a whole file, [`Lines`] input of any length, and [`json`] says what is wrong with
//! JSON.

mod encoding;
pub mod json;
mod lines;
#[doc(hidden)]
pub mod spellings;
#[doc(hidden)]
pub mod stdin;
mod stream;

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

pub use encoding::{decode, decode_detected, decode_keeping_line_ends};
pub use lines::{Block, Lines};

/// The size of a file that is read as a whole: plans, schemas.
pub const MAX_FILE_BYTES: usize = 128 << 20;
/// The size of a file with the payloads of a performance test.
pub const MAX_PAYLOAD_BYTES: usize = 256 << 20;
/// The size of a file with settings or secrets: properties, logins, certificates, tokens.
pub const MAX_SETTINGS_BYTES: usize = 4 << 20;
/// The size of a line of input, unless a setting allows larger records.
pub const MAX_LINE_BYTES: usize = 64 << 20;

/// What word processors make of quotes.
pub const CURLY_QUOTES: [char; 8] = ['“', '”', '„', '‘', '’', '‚', '«', '»'];

/// Whether a character looks like a space or like nothing, and is not ASCII. Text from web pages has them.
pub fn is_invisible(c: char) -> bool {
    !c.is_ascii() && (c.is_whitespace() || matches!(c, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}'))
}

/// Why input is not text. The messages do not name the file; those of [`TextError`] do.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Problem {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("it is too large: kt reads at most {} of such a file", size(*limit))]
    TooLarge { limit: usize },
    #[error("line {line} is too long: kt reads at most {} in one line", size(*limit))]
    LongLine { line: u64, limit: usize },
    #[error("line {line} is not UTF-8: it has the byte 0x{byte:02X}; save it as UTF-8 text")]
    NotUtf8 { line: u64, byte: u8 },
    #[error("line {line} is not valid UTF-16, although the text starts in that encoding; save it as UTF-8")]
    NotUtf16 { line: u64 },
    #[error("line {line} has a zero byte, so it is binary data or in an unsupported encoding; save it as UTF-8 text")]
    ZeroByte { line: u64 },
}

fn size(bytes: usize) -> String {
    match bytes.is_multiple_of(1 << 20) {
        true => format!("{} MiB", bytes >> 20),
        false => format!("{bytes} bytes"),
    }
}

impl Problem {
    /// Says which file has the problem.
    pub fn in_file(self, path: impl AsRef<Path>) -> TextError {
        let path = path.as_ref();
        let name = if stdin::is_named_by(path) {
            Path::new(stdin::NAME)
        } else {
            path
        };

        TextError {
            path: name.to_owned(),
            problem: self,
        }
    }
}

/// Keeps an error of the system as it is.
impl From<Problem> for io::Error {
    fn from(problem: Problem) -> Self {
        match problem {
            Problem::Io(e) => e,
            Problem::TooLarge { .. } => Self::new(io::ErrorKind::FileTooLarge, problem),
            _ => Self::new(io::ErrorKind::InvalidData, problem),
        }
    }
}

/// Why a file cannot be read: `plan.csv: line 3 is not UTF-8: ...`
#[derive(Debug, thiserror::Error)]
#[error("{}: {problem}", path.display())]
#[non_exhaustive]
pub struct TextError {
    pub path: PathBuf,
    pub problem: Problem,
}

/// Reads a file of at most [`MAX_FILE_BYTES`]. The text has no byte order mark, and its lines end with `\n`.
///
/// # Errors
/// The file cannot be read, is too large, or is not text in UTF-8 or UTF-16.
pub fn read_file(path: impl AsRef<Path>) -> Result<String, TextError> {
    let bytes = read_bytes(&path, MAX_FILE_BYTES).map_err(Problem::Io);
    bytes.and_then(|bytes| decode(&bytes)).map_err(|e| e.in_file(path))
}

/// Like [`read_file`], for standard input.
///
/// # Errors
/// As [`read_file`], and those of [`stdin::take`].
#[doc(hidden)]
pub fn read_stdin() -> Result<String, TextError> {
    let bytes = stdin::take().and_then(|input| read_to_limit(input, MAX_FILE_BYTES));
    let text = bytes.map_err(Problem::Io).and_then(|bytes| decode(&bytes));

    text.map_err(|e| e.in_file(stdin::NAME))
}

/// Like [`read_file`], for at most [`MAX_SETTINGS_BYTES`]. It takes the place of [`std::fs::read_to_string`].
///
/// # Errors
/// As [`read_file`], without the path.
pub fn read_settings(path: impl AsRef<Path>) -> io::Result<String> {
    Ok(decode(&read_bytes(path, MAX_SETTINGS_BYTES)?)?)
}

/// Like [`read_settings`], for files that Java accepts in any encoding: see [`decode_detected`].
///
/// # Errors
/// The file cannot be read, is too large, or is not text.
pub fn read_settings_or_windows_1252(path: impl AsRef<Path>) -> io::Result<String> {
    let text = decode_detected(&read_bytes(path, MAX_SETTINGS_BYTES)?)?;
    Ok(encoding::with_line_feeds(text))
}

/// Reads a file as it is, for binary formats and for scripts that decode it as Java does. It takes the place of
/// [`std::fs::read`], and also ends on a device or a pipe that does not.
///
/// # Errors
/// The file cannot be read, or has more than `limit` bytes ([`io::ErrorKind::FileTooLarge`]).
pub fn read_bytes(path: impl AsRef<Path>, limit: usize) -> io::Result<Vec<u8>> {
    if stdin::is_named_by(path.as_ref()) {
        return read_to_limit(stdin::take()?, limit);
    }

    let file = File::open(path)?;
    // Windows' NUL has no metadata.
    if file.metadata().is_ok_and(|about| about.len() > limit as u64) {
        return Err(Problem::TooLarge { limit }.into());
    }
    read_to_limit(file, limit)
}

/// Like [`read_bytes`], for input that is already open.
///
/// # Errors
/// As [`read_bytes`].
pub fn read_to_limit(mut input: impl Read, limit: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    input.by_ref().take(limit as u64).read_to_end(&mut bytes)?;
    if bytes.len() == limit && io::copy(&mut input.take(1), &mut io::sink())? > 0 {
        return Err(Problem::TooLarge { limit }.into());
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn input_ends_at_the_limit() {
        assert_eq!(read_to_limit(&b"abc"[..], 3).unwrap(), b"abc");
        let endless = read_to_limit(io::repeat(b'a'), 1 << 20).unwrap_err();
        assert_eq!(endless.kind(), io::ErrorKind::FileTooLarge);
        assert_eq!(
            endless.to_string(),
            "it is too large: kt reads at most 1 MiB of such a file"
        );
    }

    #[test]
    fn errors_name_the_file() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let path = file.path().display();
        std::fs::write(&file, b"a\r\n\xe4").unwrap();
        let error = read_file(&file).unwrap_err().to_string();
        assert!(error.starts_with(&format!("{path}: line 2 is not UTF-8")), "{error}");
        file.as_file().set_len(MAX_FILE_BYTES as u64 + 1).unwrap();
        let error = read_file(&file).unwrap_err().to_string();
        assert!(error.starts_with(&format!("{path}: it is too large")), "{error}");
    }
}
