//! A parser for JSON as Jackson reads it, for what `serde_json` cannot do: numbers keep their text, comments and half of
//! a surrogate pair may be allowed, and an error says exactly what was expected.
//!
//! The caller builds its own tree ([`Builder`]), and words the errors: [`crate::jackson`] uses Jackson's words.

mod scalars;

use std::collections::HashSet;

/// The longest number that Jackson reads.
pub const MAX_NUMBER: usize = 1000;
/// How many more values an array or an object counts for, as it takes that much more memory.
pub const CONTAINER_VALUES: usize = 4;

/// What a text may have.
#[derive(Debug, Clone, Copy)]
pub struct Rules {
    pub allows_comments: bool,
    /// Whether to refuse what a tree would lose: a key that is repeated, and half of a surrogate pair.
    pub is_exact: bool,
    /// How deep arrays and objects may nest.
    pub max_depth: usize,
    /// See [`CONTAINER_VALUES`].
    pub max_values: usize,
}

/// Makes values of what the parser finds.
pub trait Builder {
    type Value;

    fn null(&self) -> Self::Value;
    fn boolean(&self, value: bool) -> Self::Value;
    /// A number as it was written.
    fn number(&self, text: &str) -> Self::Value;
    fn string(&self, text: String) -> Self::Value;
    fn array(&self, items: Vec<Self::Value>) -> Self::Value;
    /// The entries in the order of the text. Keys may repeat, unless [`Rules::is_exact`].
    fn object(&self, entries: Vec<(String, Self::Value)>) -> Self::Value;
}

/// What is wrong at [`Error::at`], which may be the end of the text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    ExpectedValue,
    ExpectedKey,
    ExpectedColon,
    /// Or the end of the array or object.
    ExpectedComma,
    ExpectedEnd,
    ExpectedDigit,
    /// After the digits.
    LeadingZero,
    /// After the number, which has this many digits.
    LongNumber(usize),
    /// A letter, point or underscore follows a number.
    AfterNumber,
    OpenString,
    ControlCharacter,
    /// After the backslash.
    UnknownEscape,
    /// At the `u`.
    ExpectedHexDigits,
    HalfOfPair(u16),
    /// After the object.
    RepeatedKey(String),
    OpenComment,
    TooDeep,
    TooManyValues,
}

/// Why a text is not JSON. Positions count bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    pub fault: Fault,
    pub at: usize,
    /// Where the innermost array or object begins that has not ended.
    pub inside: Option<usize>,
    pub is_in_key: bool,
}

impl Error {
    /// Whether it is in an object, and not in an array or at the top.
    pub fn is_in_object(&self, text: &str) -> bool {
        self.inside.is_some_and(|start| text.as_bytes()[start] == b'{')
    }
}

/// Parses a text that holds one value and nothing else.
///
/// # Errors
/// It does not, or breaks the rules.
pub fn parse<B: Builder>(text: &str, rules: Rules, builder: &B) -> Result<B::Value, Error> {
    let mut reader = Reader::new(text, rules);
    let whole = reader.value(builder).and_then(|value| {
        reader.skip_blanks()?;
        reader.peek().map_or(Ok(value), |_| Err(Fault::ExpectedEnd))
    });
    whole.map_err(|fault| reader.error(fault))
}

/// Parses the first value of a text, and returns where it ends. What follows is ignored, as Jackson does.
///
/// # Errors
/// The text does not start with a value, or that breaks the rules.
pub fn parse_first<B: Builder>(text: &str, rules: Rules, builder: &B) -> Result<(B::Value, usize), Error> {
    let mut reader = Reader::new(text, rules);
    let value = reader.value(builder).map_err(|fault| reader.error(fault))?;
    Ok((value, reader.at))
}

/// The first key that an earlier entry has, too.
pub fn repeated_key<V>(entries: &[(String, V)]) -> Option<&str> {
    /// Up to here, comparing all pairs is faster than hashing.
    const FEW: usize = 16;
    let mut keys = entries.iter().map(|(key, _)| key.as_str());
    if entries.len() > FEW {
        let mut seen = HashSet::with_capacity(entries.len());
        return keys.find(|key| !seen.insert(*key));
    }
    let is_repeated = |(at, key): &(usize, &str)| entries[..*at].iter().any(|(earlier, _)| earlier == key);
    keys.enumerate().find(is_repeated).map(|(_, key)| key)
}

/// An array or an object that has not ended yet.
enum Open<V> {
    Array(Vec<V>),
    /// The entries so far, and the key of the next.
    Object(Vec<(String, V)>, String),
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
    rules: Rules,
    inside: Option<usize>,
    is_in_key: bool,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str, rules: Rules) -> Self {
        Self {
            text,
            at: 0,
            rules,
            inside: None,
            is_in_key: false,
        }
    }

    fn error(&self, fault: Fault) -> Error {
        Error {
            fault,
            at: self.at,
            inside: self.inside,
            is_in_key: self.is_in_key,
        }
    }

    #[inline]
    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    /// Takes the byte if it comes next.
    #[inline]
    fn take(&mut self, byte: u8) -> bool {
        let found = self.peek() == Some(byte);
        self.at += usize::from(found);
        found
    }

    #[inline]
    fn take_word(&mut self, word: &str) -> bool {
        let found = self.text.as_bytes()[self.at..].starts_with(word.as_bytes());
        self.at += if found { word.len() } else { 0 };
        found
    }

    #[inline]
    fn skip_blanks(&mut self) -> Result<(), Fault> {
        loop {
            while matches!(self.peek(), Some(b' ' | b'\t' | b'\n' | b'\r')) {
                self.at += 1;
            }
            if !self.rules.allows_comments || self.peek() != Some(b'/') {
                return Ok(());
            }
            let rest = &self.text[self.at..];
            self.at += match rest.as_bytes().get(1) {
                Some(b'/') => rest.find('\n').unwrap_or(rest.len()),
                Some(b'*') => 2 + rest[2..].find("*/").ok_or(Fault::OpenComment)? + 2,
                _ => return Ok(()),
            };
        }
    }

    /// Reads a value. Unfinished arrays and objects are kept in a `Vec`, not on the call stack.
    fn value<B: Builder>(&mut self, builder: &B) -> Result<B::Value, Fault> {
        // Each with the start of the one around it.
        let mut open: Vec<(Open<B::Value>, Option<usize>)> = Vec::new();
        let mut values = 0;
        loop {
            self.skip_blanks()?;
            values += 1;
            if values > self.rules.max_values {
                return Err(Fault::TooManyValues);
            }
            let mut value = match self.peek() {
                Some(b'{' | b'[') if open.len() == self.rules.max_depth => return Err(Fault::TooDeep),
                Some(bracket @ (b'{' | b'[')) => {
                    values += CONTAINER_VALUES;
                    let outer = self.inside.replace(self.at);
                    self.at += 1;
                    self.skip_blanks()?;
                    let empty = match bracket {
                        b'{' if self.take(b'}') => builder.object(Vec::new()),
                        b'[' if self.take(b']') => builder.array(Vec::new()),
                        b'{' => {
                            open.push((Open::Object(Vec::new(), self.key()?), outer));
                            continue;
                        }
                        _ => {
                            open.push((Open::Array(Vec::new()), outer));
                            continue;
                        }
                    };
                    self.inside = outer;
                    empty
                }
                Some(b'"') => builder.string(self.string()?),
                Some(b'-' | b'0'..=b'9') => builder.number(self.number()?),
                _ if self.take_word("true") => builder.boolean(true),
                _ if self.take_word("false") => builder.boolean(false),
                _ if self.take_word("null") => builder.null(),
                _ => return Err(Fault::ExpectedValue),
            };
            // The value may end the array or object around it, which may in turn end the one around that.
            loop {
                let Some((around, outer)) = open.last_mut() else {
                    return Ok(value);
                };
                self.skip_blanks()?;
                value = match around {
                    Open::Array(items) => {
                        items.push(value);
                        if self.has_more(b']')? {
                            break;
                        }
                        builder.array(std::mem::take(items))
                    }
                    Open::Object(entries, key) => {
                        entries.push((std::mem::take(key), value));
                        if self.has_more(b'}')? {
                            self.skip_blanks()?;
                            *key = self.key()?;
                            break;
                        }
                        if self.rules.is_exact
                            && let Some(key) = repeated_key(entries)
                        {
                            return Err(Fault::RepeatedKey(key.to_owned()));
                        }
                        builder.object(std::mem::take(entries))
                    }
                };
                self.inside = *outer;
                open.pop();
            }
        }
    }

    /// Takes a comma, or else the closing bracket.
    #[inline]
    fn has_more(&mut self, end: u8) -> Result<bool, Fault> {
        let has_more = self.take(b',');
        if has_more || self.take(end) {
            Ok(has_more)
        } else {
            Err(Fault::ExpectedComma)
        }
    }

    /// A key and the colon after it.
    #[inline]
    fn key(&mut self) -> Result<String, Fault> {
        if self.peek() != Some(b'"') {
            return Err(Fault::ExpectedKey);
        }
        let key = self.string().inspect_err(|_| self.is_in_key = true)?;
        self.skip_blanks()?;
        if self.take(b':') {
            Ok(key)
        } else {
            Err(Fault::ExpectedColon)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_key_is_found_among_few_and_many() {
        for count in [3, 100] {
            let mut entries: Vec<_> = (0..count).map(|n| (n.to_string(), ())).collect();
            assert_eq!(repeated_key(&entries), None);
            entries.extend(["2", "1"].map(|key| (key.to_owned(), ())));
            assert_eq!(repeated_key(&entries), Some("2"));
        }
    }
}
