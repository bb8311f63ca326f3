//! Backslashes in options, for what is hard to type: `\t`, `\x1f`.

use crate::{CliError, CliResult};

/// The byte that the characters after a backslash stand for.
pub fn escaped(chars: &mut std::str::Chars<'_>) -> Result<u8, String> {
    let bad = |given: &str| format!("unknown escape '\\{given}': use \\n, \\t, \\r, \\\\ or \\x and two hex digits");
    match chars.next() {
        Some('n') => Ok(b'\n'),
        Some('t') => Ok(b'\t'),
        Some('r') => Ok(b'\r'),
        Some('\\') => Ok(b'\\'),
        Some('x') => {
            let digits: String = chars.by_ref().take(2).collect();
            let is_hex = digits.len() == 2 && digits.bytes().all(|b| b.is_ascii_hexdigit());
            let byte = u8::from_str_radix(&digits, 16).ok().filter(|_| is_hex);
            byte.ok_or_else(|| bad(&format!("x{digits}")))
        }
        other => Err(bad(&other.map(String::from).unwrap_or_default())),
    }
}

/// Reads the value of an option that is a separator.
pub fn separator(text: &str, option: &str) -> CliResult<String> {
    let invalid = |why: &str| CliError::usage(format!("--{option}: {why}"));

    let mut chars = text.chars();
    let mut bytes = Vec::new();
    while let Some(c) = chars.next() {
        match c {
            '\\' => bytes.push(escaped(&mut chars).map_err(|why| invalid(&why))?),
            _ => bytes.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    let text = String::from_utf8(bytes).ok().filter(|text| !text.is_empty());
    text.ok_or_else(|| invalid("it must be text in UTF-8, and not empty"))
}
