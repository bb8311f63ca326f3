//! Reads files in Java's `.properties` format, for clients, brokers and `meta.properties`.
//!
//! [`Encoding`] turns a file into text, and [`kt_java::properties`] turns text into entries.

mod encoding;

use std::io;

use crate::text;
pub use encoding::Encoding;
pub use kt_java::properties::{Entries, PropertiesError, line, parse, parse_lossy, to_ascii};

/// Reads the bytes of a file.
///
/// # Errors
/// See [`Encoding::decode`] and [`parse`].
pub fn read(bytes: &[u8], encoding: Encoding) -> Result<Entries, PropertiesError> {
    parse(&encoding.decode(bytes)?)
}

/// Like [`read`] with [`Encoding::Detected`]. The error also names the line that is not text.
///
/// # Errors
/// As [`read`]. Also a key with a character that cannot be seen, which would make it an unknown one.
pub fn read_as_saved(bytes: &[u8]) -> io::Result<Entries> {
    let text = text::decode_detected(bytes)?;
    for (number, key) in kt_java::properties::written_keys(&text) {
        if let Some(c) = key.chars().find(|&c| text::is_invisible(c))
            && !key.trim_start_matches(text::is_invisible).starts_with(['#', '!'])
            && !key.chars().all(text::is_invisible)
        {
            return Err(io::Error::other(format!(
                "line {number}: the key has a no-break space or an invisible character (U+{:04X}); remove it",
                u32::from(c)
            )));
        }
    }
    parse(&text).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_gives_the_same_entries() {
        for (name, bytes) in text::spellings::of("a=ä,\\\n  2\n\u{a0}\n\nb=\u{a0}\n") {
            let entries = read_as_saved(&bytes).unwrap();
            assert_eq!(entries[0], ("a".into(), "ä,2".into()), "{name}");
            assert_eq!(entries.last(), Some(&("b".into(), "\u{a0}".into())), "{name}");
        }
        for text in ["\nlog.dirs\u{a0}=/d", "\n\u{200b}log.dirs=/d"] {
            let error = read_as_saved(text.as_bytes()).unwrap_err().to_string();
            assert!(error.starts_with("line 2: the key has a no-break space"), "{error}");
        }
    }

    /// Texts of the characters that matter to the format.
    fn hard_texts() -> impl Iterator<Item = String> {
        let alphabet: Vec<char> = "\\\\\n\r\t\u{c} =:#!u0aAé€😀\u{feff}".chars().collect();
        let mut seed = 1u64;
        let mut next = move || {
            seed = seed.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
            alphabet[(seed >> 33) as usize % alphabet.len()]
        };
        (0..5000).map(move |n| (0..n % 24).map(|_| next()).collect())
    }

    #[test]
    fn what_is_written_is_read_in_every_encoding() {
        for text in hard_texts() {
            for encoding in [Encoding::Latin1, Encoding::Detected] {
                let entry = (text.clone(), text.clone());
                assert_eq!(read(line(&text, &text).as_bytes(), encoding), Ok(vec![entry]));
                if let Ok(entries) = parse(&text) {
                    assert_eq!(read(to_ascii(&text).as_bytes(), encoding), Ok(entries), "{text:?}");
                }
            }
        }
    }
}
