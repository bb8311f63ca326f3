//! Makes text that others chose harmless on a terminal, where control characters can move the cursor, hide text, set the
//! clipboard or type into the shell. They are shown as JSON spells them, so JSON stays valid.

use std::borrow::Cow;
use std::fmt::Write;

/// Whether a character controls a terminal, or reorders the text around it.
pub fn is_control(c: char) -> bool {
    c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Escapes all control characters but line breaks and tabs.
pub fn text(text: &str) -> Cow<'_, str> {
    escape(text, |c| is_control(c) && !matches!(c, '\n' | '\t'))
}

/// Escapes all control characters, so that the text cannot begin a line of its own.
pub fn line(text: &str) -> Cow<'_, str> {
    escape(text, is_control)
}

fn escape(text: &str, is_escaped: fn(char) -> bool) -> Cow<'_, str> {
    if !text.contains(is_escaped) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len() + 16);
    for c in text.chars() {
        match c {
            _ if !is_escaped(c) => out.push(c),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            _ => {
                // Writing to a string cannot fail.
                let _ = write!(out, "\\u{:04x}", u32::from(c));
            }
        }
    }
    Cow::Owned(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_become_visible() {
        let given = "é\x1b]0;x\x07\r\n\t\u{9b}\x7f\u{202e}";
        assert_eq!(text(given), "é\\u001b]0;x\\u0007\\r\n\t\\u009b\\u007f\\u202e");
        assert_eq!(line("a\nb\tc"), "a\\nb\\tc");
    }
}
