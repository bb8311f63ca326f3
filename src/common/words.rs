//! Formats numbers and names for messages, and quotes them for suggested shell commands.

use std::borrow::Cow;

use bytesize::ByteSize;

/// Shown in place of a secret (Kafka: `Password.HIDDEN`).
pub const HIDDEN: &str = "[hidden]";

/// Formats a number with its noun: `1 broker`, `2 brokers`.
pub fn count(n: usize, what: &str) -> String {
    format!("{n} {what}{}", if n == 1 { "" } else { "s" })
}

/// Makes the first letter a capital, so that a message can begin a sentence.
pub fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);

    first.chain(letters).collect()
}

/// Formats a number of bytes with its unit. The sign is dropped.
pub fn size(bytes: i64) -> String {
    ByteSize(bytes.unsigned_abs()).to_string()
}

/// Parses a positive rate in bytes per second: `1048576`, `50MB` or `1.5 MiB/s`.
///
/// # Errors
/// The text is not a rate. The message gives examples.
pub fn parse_rate(text: &str) -> Result<i64, String> {
    let bytes = text.trim().trim_end_matches("/s").parse::<ByteSize>().ok();
    let rate = bytes
        .and_then(|bytes| i64::try_from(bytes.0).ok())
        .filter(|rate| *rate > 0);
    rate.ok_or_else(|| format!("'{text}' is not a rate; give bytes per second, such as 1048576 or 50MB"))
}

/// Quotes a word of a command that a message suggests, so that a shell passes it on as it is.
pub fn shell_word(word: &str) -> Cow<'_, str> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:,@+".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return Cow::Borrowed(word);
    }
    let mut quoted = String::from("'");
    for c in word.chars() {
        match c {
            // These are escaped outside the quotes, because fish interprets backslashes even inside them.
            '\'' | '\\' => quoted.extend(['\'', '\\', c, '\'']),
            _ => quoted.push(c),
        }
    }
    Cow::Owned(quoted + "'")
}

/// An option with its value, for a suggested command. A value that begins with a dash must not become an option.
pub fn argument(option: &str, value: &str) -> String {
    let separator = if value.starts_with('-') { '=' } else { ' ' };

    format!("--{option}{separator}{}", shell_word(value))
}

/// Returns the message of an error. For some errors, Kafka's message is a dump of the whole request, so the standard
/// text of the error code is used instead.
pub fn error_text(e: &kt_client::ApiError) -> &str {
    if e.text().starts_with("Request ") || e.text().starts_with("Request(") {
        return e.code.message();
    }
    e.text()
}
