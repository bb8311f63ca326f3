//! Words, numbers and strings of a `.proto` file.

use crate::InvalidSchema;

#[derive(Debug)]
pub struct Lexer<'a> {
    text: &'a str,
    at: usize,
}

/// Why the registry refuses some comments that `protoc` accepts.
pub const AFTER_COMMENT: &str = "no syntax may follow trailing comment";

type Result<T> = std::result::Result<T, InvalidSchema>;

impl<'a> Lexer<'a> {
    pub fn new(text: &'a str) -> Self {
        Self { text, at: 0 }
    }

    pub fn position(&self) -> usize {
        self.at
    }

    /// Returns to an earlier position.
    pub fn go_back(&mut self, position: usize) {
        self.at = position;
    }

    /// `:line:column`, both counted from 1.
    pub fn line_and_column(&self, at: usize) -> String {
        let before = &self.text[..at];
        let line = before.matches('\n').count() + 1;
        let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
        format!(":{line}:{column}")
    }

    pub fn error(&self, why: impl std::fmt::Display) -> InvalidSchema {
        self.error_at(self.at, why)
    }

    pub fn error_at(&self, at: usize, why: impl std::fmt::Display) -> InvalidSchema {
        InvalidSchema(format!(
            "Could not parse Protobuf - Syntax error in {}: {why}",
            self.line_and_column(at)
        ))
    }

    fn byte(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    /// Skips whitespace and comments.
    fn skip(&mut self) -> Result<()> {
        while let Some(byte) = self.byte() {
            match byte {
                b' ' | b'\t' | b'\r' | b'\n' => self.at += 1,
                b'/' => self.comment()?,
                _ => break,
            }
        }
        Ok(())
    }

    fn comment(&mut self) -> Result<()> {
        let rest = &self.text[self.at..];
        if rest.starts_with("//") {
            self.at += rest.find('\n').unwrap_or(rest.len());
            Ok(())
        } else if let Some(comment) = rest.strip_prefix("/*") {
            match comment.find("*/") {
                Some(end) => self.at += end + 4,
                None => return Err(self.error("unterminated comment")),
            }
            Ok(())
        } else {
            Err(self.error("unexpected '/'"))
        }
    }

    /// After a field or an enum's value, the registry takes a comment on the same line as documentation, and rejects
    /// anything that follows a `/* */` comment there.
    pub fn end_of_declaration(&mut self) -> Result<()> {
        let blank = |lexer: &mut Self| {
            while matches!(lexer.byte(), Some(b' ' | b'\t')) {
                lexer.at += 1;
            }
        };
        blank(self);
        let rest = &self.text[self.at..];
        if !rest.starts_with('/') || rest.starts_with("//") {
            return Ok(());
        }
        if !rest.starts_with("/*") {
            return Err(self.error("expected '//' or '/*'"));
        }
        self.comment()?;
        blank(self);
        match self.byte() {
            None | Some(b'\n') => Ok(()),
            Some(_) => Err(self.error(AFTER_COMMENT)),
        }
    }

    pub fn at_end(&mut self) -> Result<bool> {
        self.skip()?;
        Ok(self.byte().is_none())
    }

    /// The next character after whitespace and comments.
    pub fn peek(&mut self) -> Result<char> {
        self.skip()?;
        self.text[self.at..]
            .chars()
            .next()
            .ok_or_else(|| self.error("unexpected end of file"))
    }

    pub fn next(&mut self) -> Result<char> {
        let found = self.peek()?;
        self.at += found.len_utf8();
        Ok(found)
    }

    /// Takes the next character if it is this one.
    pub fn take(&mut self, wanted: char) -> Result<bool> {
        let found = self.peek()? == wanted;
        if found {
            self.at += wanted.len_utf8();
        }
        Ok(found)
    }

    pub fn require(&mut self, wanted: char) -> Result<()> {
        let found = self.next()?;
        if found == wanted {
            Ok(())
        } else {
            Err(self.error(format!("expected '{wanted}' but was '{found}'")))
        }
    }

    pub fn word(&mut self) -> Result<&'a str> {
        self.skip()?;
        let rest = &self.text[self.at..];
        let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.');
        let word = &rest[..rest.find(|c| !is_part(c)).unwrap_or(rest.len())];
        if word.is_empty() {
            return Err(self.error("expected a word"));
        }
        self.at += word.len();
        Ok(word)
    }

    /// A word. If it is in parentheses or brackets, they are left out.
    pub fn name(&mut self) -> Result<&'a str> {
        let close = match self.peek()? {
            '(' => ')',
            '[' => ']',
            _ => return self.word(),
        };
        self.at += 1;
        let word = self.word()?;
        if self.take(close)? {
            Ok(word)
        } else {
            Err(self.error(format!("expected '{close}'")))
        }
    }

    pub fn integer(&mut self) -> Result<i32> {
        let word = self.word()?;
        let number = match word.strip_prefix("0x").or_else(|| word.strip_prefix("0X")) {
            Some(hex) => i32::from_str_radix(hex, 16),
            None => word.parse(),
        };
        number.map_err(|_| self.error(format!("expected an integer but was {word}")))
    }

    /// A string in quotes, or a word.
    pub fn string(&mut self) -> Result<String> {
        match self.peek()? {
            '"' | '\'' => self.quoted(),
            _ => self.word().map(str::to_owned),
        }
    }

    /// Quoted strings that follow each other are joined into one.
    pub fn quoted(&mut self) -> Result<String> {
        let mut text = String::new();
        loop {
            let quote = self.next()?;
            if !matches!(quote, '"' | '\'') {
                return Err(self.error("expected a string"));
            }
            loop {
                match self.raw()? {
                    '\\' => text.push(self.escaped()?),
                    found if found == quote => break,
                    found => text.push(found),
                }
            }
            if self.at_end()? || !matches!(self.peek()?, '"' | '\'') {
                return Ok(text);
            }
        }
    }

    /// A character inside a string.
    fn raw(&mut self) -> Result<char> {
        let found = self.text[self.at..]
            .chars()
            .next()
            .ok_or_else(|| self.error("unterminated string"))?;
        self.at += found.len_utf8();
        Ok(found)
    }

    fn escaped(&mut self) -> Result<char> {
        Ok(match self.raw()? {
            'a' => '\u{7}',
            'b' => '\u{8}',
            'f' => '\u{c}',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\u{b}',
            'x' | 'X' => self.code(16, 2)?,
            '0'..='7' => {
                self.at -= 1;
                self.code(8, 3)?
            }
            other => other,
        })
    }

    fn code(&mut self, radix: u32, most: usize) -> Result<char> {
        let digits = self.text[self.at..]
            .chars()
            .take(most)
            .take_while(|c| c.is_digit(radix))
            .count();
        let code = u32::from_str_radix(&self.text[self.at..self.at + digits], radix);
        self.at += digits;
        code.ok()
            .and_then(char::from_u32)
            .ok_or_else(|| self.error("expected a digit after \\x or \\X"))
    }
}
