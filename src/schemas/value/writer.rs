use super::{Value, push_f64};

/// How numbers with a point or an exponent are printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Numbers {
    /// As Java's `double`: `1e3` becomes `1000.0`.
    Doubles,
    /// As Java's `BigDecimal`: `1e3` becomes `1E+3`.
    Decimals,
}

impl Value {
    pub fn text(&self, numbers: Numbers) -> String {
        let mut text = String::new();
        self.push(&mut text, numbers);
        text
    }

    /// The text with each number as it was written.
    pub fn exact_text(&self) -> String {
        let mut text = String::new();
        self.push_as(&mut text, None);
        text
    }

    /// The start of the text, for errors.
    pub(crate) fn excerpt(&self) -> String {
        let text = self.exact_text();
        match text.char_indices().nth(60) {
            Some((end, _)) => format!("{}...", &text[..end]),
            None => text,
        }
    }

    pub fn push(&self, text: &mut String, numbers: Numbers) {
        self.push_as(text, Some(numbers));
    }

    fn push_as(&self, text: &mut String, numbers: Option<Numbers>) {
        match self {
            Self::Null => text.push_str("null"),
            Self::Bool(true) => text.push_str("true"),
            Self::Bool(false) => text.push_str("false"),
            Self::Number(number) => match (number.integer(), numbers) {
                (Some(integer), _) => text.push_str(integer),
                (None, None) => text.push_str(&number.to_string()),
                (None, Some(Numbers::Doubles)) => push_f64(text, number.as_f64()),
                (None, Some(Numbers::Decimals)) => text.push_str(&number.decimal()),
            },
            Self::String(string) => push_string(text, string),
            Self::Array(items) => {
                text.push('[');
                for (index, item) in items.iter().enumerate() {
                    if index > 0 {
                        text.push(',');
                    }
                    item.push_as(text, numbers);
                }
                text.push(']');
            }
            Self::Object(object) => {
                text.push('{');
                for (index, (key, value)) in object.iter().enumerate() {
                    if index > 0 {
                        text.push(',');
                    }
                    push_string(text, key);
                    text.push(':');
                    value.push_as(text, numbers);
                }
                text.push('}');
            }
        }
    }

    /// The same with the keys of all objects in order. Lists stay as they are.
    pub fn sorted(&self) -> Self {
        match self {
            Self::Array(items) => Self::Array(items.iter().map(Self::sorted).collect()),
            Self::Object(object) => {
                let mut entries: Vec<_> = object
                    .0
                    .iter()
                    .map(|(key, value)| (key.clone(), value.sorted()))
                    .collect();
                // Java compares UTF-16, which sorts differently only outside the Basic Multilingual Plane.
                entries.sort_by(|(left, _), (right, _)| left.encode_utf16().cmp(right.encode_utf16()));
                Self::Object(super::Object(entries))
            }
            _ => self.clone(),
        }
    }
}

/// Like `position`, and tests 16 bytes at a time. The compiler vectorizes that if `is_wanted` has no branches.
#[inline]
pub(crate) fn find_byte(text: &str, is_wanted: impl Fn(u8) -> bool) -> Option<usize> {
    let has_none = |part: &&[u8; 16]| !part.iter().fold(false, |any, byte| any | is_wanted(*byte));
    let skipped = 16 * text.as_bytes().as_chunks().0.iter().take_while(has_none).count();
    if text.len() - skipped < 16 && text.as_bytes().last_chunk().is_some_and(|end| has_none(&end)) {
        return None;
    }
    let found = text.as_bytes()[skipped..].iter().position(|byte| is_wanted(*byte));
    found.map(|at| skipped + at)
}

/// A string in quotes, with the escape sequences that Jackson uses.
pub fn push_string(text: &mut String, string: &str) {
    text.push('"');
    let mut rest = string;
    while let Some(at) = find_byte(rest, |byte| (byte < b' ') | (byte == b'"') | (byte == b'\\')) {
        text.push_str(&rest[..at]);
        match rest.as_bytes()[at] {
            b'"' => text.push_str("\\\""),
            b'\\' => text.push_str("\\\\"),
            b'\n' => text.push_str("\\n"),
            b'\r' => text.push_str("\\r"),
            b'\t' => text.push_str("\\t"),
            0x8 => text.push_str("\\b"),
            0xc => text.push_str("\\f"),
            control => text.push_str(&format!("\\u{control:04X}")),
        }
        rest = &rest[at + 1..];
    }
    text.push_str(rest);
    text.push('"');
}
