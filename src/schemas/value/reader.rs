use std::collections::HashSet;

use super::{Object, Value};
use crate::InvalidSchema;

/// How deep lists and objects may nest. Jackson allows twice the depth, which would take more stack than threads have.
pub const MAX_DEPTH: usize = 500;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comments {
    Allowed,
    Refused,
}

/// Reads a text that holds one value and nothing else.
pub fn read(text: &str, comments: Comments) -> Result<Value, InvalidSchema> {
    Reader::new(text, comments).whole()
}

/// Like [`read`], but refuses what the value would lose: a key that is repeated, and half of a surrogate pair.
pub fn read_exact(text: &str) -> Result<Value, InvalidSchema> {
    let mut reader = Reader::new(text, Comments::Refused);
    reader.is_exact = true;
    reader.whole()
}

/// Reads the first value of a text. What follows is ignored, as Jackson does.
pub fn read_first(text: &str) -> Result<Value, InvalidSchema> {
    Reader::new(text, Comments::Refused).value()
}

/// A list or an object that has not ended yet.
enum Open {
    Array(Vec<Value>),
    /// The entries so far, and the key of the next.
    Object(Vec<(String, Value)>, String),
}

pub(super) struct Reader<'a> {
    pub(super) text: &'a str,
    pub(super) at: usize,
    comments: Comments,
    pub(super) is_exact: bool,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str, comments: Comments) -> Self {
        Self {
            text,
            at: 0,
            comments,
            is_exact: false,
        }
    }

    fn whole(mut self) -> Result<Value, InvalidSchema> {
        let value = self.value()?;
        self.skip_blanks()?;
        if self.at < self.text.len() {
            return Err(self.error("unexpected text after the end of the value"));
        }
        Ok(value)
    }

    fn object(&self, entries: Vec<(String, Value)>) -> Result<Object, InvalidSchema> {
        if !self.is_exact {
            return Ok(Object::new(entries));
        }
        let mut seen = HashSet::new();
        match entries.iter().find(|(key, _)| !seen.insert(key)) {
            Some((key, _)) => Err(self.error(&format!("the object has the key \"{key}\" twice"))),
            None => Ok(Object(entries)),
        }
    }

    pub(super) fn error(&self, reason: &str) -> InvalidSchema {
        let before = &self.text.as_bytes()[..self.at];
        let line = before.iter().filter(|&&byte| byte == b'\n').count() + 1;
        let column = before.iter().rev().take_while(|&&byte| byte != b'\n').count() + 1;
        InvalidSchema(format!("Invalid JSON at line {line}, column {column}: {reason}"))
    }

    pub(super) fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    /// Takes the byte if it comes next.
    pub(super) fn take(&mut self, byte: u8) -> bool {
        let found = self.peek() == Some(byte);
        self.at += usize::from(found);
        found
    }

    fn take_word(&mut self, word: &str) -> bool {
        let found = self.text.as_bytes()[self.at..].starts_with(word.as_bytes());
        self.at += if found { word.len() } else { 0 };
        found
    }

    fn skip_blanks(&mut self) -> Result<(), InvalidSchema> {
        loop {
            while matches!(self.peek(), Some(b' ' | b'\t' | b'\n' | b'\r')) {
                self.at += 1;
            }
            if self.comments == Comments::Refused || self.peek() != Some(b'/') {
                return Ok(());
            }
            let rest = &self.text[self.at..];
            let length = match rest.as_bytes().get(1) {
                Some(b'/') => rest.find('\n').unwrap_or(rest.len()),
                Some(b'*') => {
                    2 + rest[2..]
                        .find("*/")
                        .ok_or_else(|| self.error("the comment is not closed"))?
                        + 2
                }
                _ => return Ok(()),
            };
            self.at += length;
        }
    }

    /// Reads a value. Unfinished lists and objects are kept in a `Vec`, not on the call stack.
    fn value(&mut self) -> Result<Value, InvalidSchema> {
        let mut open: Vec<Open> = Vec::new();
        loop {
            self.skip_blanks()?;
            let mut value = match self.peek() {
                Some(b'{' | b'[') if open.len() == MAX_DEPTH => {
                    return Err(self.error(&format!(
                        "lists and objects are nested more than {MAX_DEPTH} levels deep"
                    )));
                }
                Some(b'{') => {
                    self.at += 1;
                    self.skip_blanks()?;
                    if !self.take(b'}') {
                        open.push(Open::Object(Vec::new(), self.key()?));
                        continue;
                    }
                    Value::Object(Object::default())
                }
                Some(b'[') => {
                    self.at += 1;
                    self.skip_blanks()?;
                    if !self.take(b']') {
                        open.push(Open::Array(Vec::new()));
                        continue;
                    }
                    Value::Array(Vec::new())
                }
                _ => self.simple()?,
            };
            // The value may end the list or object around it, which may in turn end the one around that.
            loop {
                let Some(around) = open.pop() else { return Ok(value) };
                self.skip_blanks()?;
                value = match around {
                    Open::Array(mut items) => {
                        items.push(value);
                        if self.take(b',') {
                            open.push(Open::Array(items));
                            break;
                        }
                        if !self.take(b']') {
                            return Err(self.error("expected a comma or ]"));
                        }
                        Value::Array(items)
                    }
                    Open::Object(mut entries, key) => {
                        entries.push((key, value));
                        if self.take(b',') {
                            self.skip_blanks()?;
                            open.push(Open::Object(entries, self.key()?));
                            break;
                        }
                        if !self.take(b'}') {
                            return Err(self.error("expected a comma or }"));
                        }
                        Value::Object(self.object(entries)?)
                    }
                };
            }
        }
    }

    /// A value without others inside.
    fn simple(&mut self) -> Result<Value, InvalidSchema> {
        match self.peek() {
            Some(b'"') => self.string().map(Value::String),
            Some(b'-' | b'0'..=b'9') => self.number().map(Value::Number),
            Some(_) if self.take_word("true") => Ok(Value::Bool(true)),
            Some(_) if self.take_word("false") => Ok(Value::Bool(false)),
            Some(_) if self.take_word("null") => Ok(Value::Null),
            Some(_) => Err(self.error("expected a value")),
            None => Err(self.error("unexpected end of the text")),
        }
    }

    /// A key and the colon after it.
    fn key(&mut self) -> Result<String, InvalidSchema> {
        if self.peek() != Some(b'"') {
            return Err(self.error("expected a key in quotes"));
        }
        let key = self.string()?;
        self.skip_blanks()?;
        if self.take(b':') {
            Ok(key)
        } else {
            Err(self.error("expected a colon"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::Numbers;

    #[test]
    fn texts_come_back_as_jackson_prints_them() {
        for (text, printed) in [
            (
                r#" { "b" : [ 1 , true , null ] , "a" : { } } "#,
                r#"{"b":[1,true,null],"a":{}}"#,
            ),
            (r#"{"a":1,"b":2,"a":3}"#, r#"{"a":3,"b":2}"#),
            (r#""\u00e9\/\n\u0001\ud83d\ude00""#, "\"é/\\n\\u0001😀\""),
            (r#""\ud83d!""#, "\"\u{fffd}!\""),
        ] {
            let value = read(text, Comments::Refused).unwrap();
            assert_eq!(value.text(Numbers::Decimals), printed, "{text}");
        }
    }

    #[test]
    fn broken_texts_are_refused() {
        for text in [
            "",
            " ",
            "{",
            "[1,]",
            "{\"a\"}",
            "{a:1}",
            "01",
            "1.",
            "-",
            "1e",
            "1x",
            "tru",
            "\"\t\"",
            "\"\\x\"",
            "\"a",
            "1 2",
            "\"\\u12g4\"",
            "\"\\u12",
            "// a\n1",
            "\"\\ud83d\\u12",
        ] {
            assert!(read(text, Comments::Refused).is_err(), "{text}");
        }
        assert!(read("/* a */ 1 // b", Comments::Allowed).is_ok());
        assert!(read("/* a ", Comments::Allowed).is_err());
        assert!(read("/", Comments::Allowed).is_err());
    }

    #[test]
    fn depth_is_limited() {
        let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
        assert!(read(&nested(MAX_DEPTH), Comments::Refused).is_ok());
        assert!(read(&nested(1_000_000), Comments::Refused).is_err());
    }
}
