//! Names, numbers, strings and punctuation.

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    Name,
    /// Decimal, octal or hexadecimal, without a sign.
    Integer,
    Float,
    String(Vec<u8>),
    Symbol,
    End,
}

#[derive(Debug, Clone)]
pub struct Token<'a> {
    pub kind: Kind,
    /// As it is written.
    pub text: &'a str,
    pub line: usize,
    /// Where it begins in the text.
    pub at: usize,
}

/// The value of an integer in any of its spellings.
pub fn integer(text: &str) -> Option<i128> {
    let (sign, text) = text.strip_prefix('-').map_or((1, text), |rest| (-1, rest));
    let number = match text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")) {
        Some(hex) => u64::from_str_radix(hex, 16),
        None if text.starts_with('0') => u64::from_str_radix(text, 8),
        None => text.parse(),
    };
    Some(sign * i128::from(number.ok()?))
}

/// Errors are `LINE:COLUMN: why`.
type Result<T> = std::result::Result<T, String>;

#[derive(Debug, Clone, Copy)]
pub struct Tokens<'a> {
    text: &'a str,
    at: usize,
    line: usize,
}

impl<'a> Tokens<'a> {
    pub fn new(text: &'a str) -> Self {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        Self { text, at: 0, line: 1 }
    }

    pub fn error_at(&self, at: usize, why: impl std::fmt::Display) -> String {
        let before = &self.text.as_bytes()[..at];
        let mut lines = before.rsplit(|byte| *byte == b'\n');
        let column = String::from_utf8_lossy(lines.next().unwrap_or_default())
            .chars()
            .count();
        format!("{}:{}: {why}", lines.count() + 1, column + 1)
    }

    fn fail<T>(&self, why: impl std::fmt::Display) -> Result<T> {
        Err(self.error_at(self.at, why))
    }

    fn rest(&self) -> &'a [u8] {
        &self.text.as_bytes()[self.at..]
    }

    /// Takes up to `most` bytes of a kind, and returns how many.
    fn take(&mut self, most: usize, is_wanted: impl Fn(&u8) -> bool) -> usize {
        let count = self.rest().iter().take(most).take_while(|byte| is_wanted(byte)).count();
        self.at += count;
        count
    }

    fn take_one_of(&mut self, bytes: &[u8]) -> bool {
        self.take(1, |byte| bytes.contains(byte)) == 1
    }

    fn digits(&mut self) -> bool {
        self.take(usize::MAX, u8::is_ascii_digit) > 0
    }

    pub fn read(&mut self) -> Result<Token<'a>> {
        self.skip()?;
        let at = self.at;
        let kind = match self.rest() {
            [] => Kind::End,
            [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => self.number()?,
            [b'a'..=b'z' | b'A'..=b'Z' | b'_', ..] => {
                self.take(usize::MAX, is_in_name);
                Kind::Name
            }
            [quote @ (b'"' | b'\''), ..] => Kind::String(self.string(*quote)?),
            [byte, ..] if byte.is_ascii_graphic() => {
                self.at += 1;
                Kind::Symbol
            }
            _ => {
                let found = self.text[at..].chars().next().unwrap_or_default();
                return self.fail(format!(
                    "the character U+{:04X} is only allowed in strings and comments",
                    u32::from(found)
                ));
            }
        };
        Ok(Token {
            kind,
            text: &self.text[at..self.at],
            line: self.line,
            at,
        })
    }

    /// Skips whitespace and comments.
    fn skip(&mut self) -> Result<()> {
        loop {
            let rest = &self.text[self.at..];
            let length = if rest.starts_with("//") {
                rest.find('\n').unwrap_or(rest.len())
            } else if let Some(comment) = rest.strip_prefix("/*") {
                match comment.find("*/") {
                    Some(end) if comment[..=end].contains("/*") => return self.fail("comments cannot be nested"),
                    Some(end) => end + 4,
                    None => return self.fail("the comment has no end"),
                }
            } else if rest.starts_with([' ', '\t', '\r', '\n', '\u{b}', '\u{c}']) {
                1
            } else {
                return Ok(());
            };
            self.line += rest[..length].matches('\n').count();
            self.at += length;
        }
    }

    fn number(&mut self) -> Result<Kind> {
        let mut kind = Kind::Integer;
        match self.rest() {
            [b'0', b'x' | b'X', ..] => {
                self.at += 2;
                if self.take(usize::MAX, u8::is_ascii_hexdigit) == 0 {
                    return self.fail("expected hexadecimal digits");
                }
            }
            [b'0', b'0'..=b'9', ..] => {
                self.take(usize::MAX, is_octal);
                if self.digits() {
                    return self.fail("a number that begins with 0 is octal, and has no 8 or 9");
                }
            }
            _ => {
                self.digits();
                if self.take_one_of(b".") {
                    kind = Kind::Float;
                    self.digits();
                }
                if self.take_one_of(b"eE") {
                    kind = Kind::Float;
                    self.take_one_of(b"+-");
                    if !self.digits() {
                        return self.fail("expected an exponent");
                    }
                }
            }
        }
        match self.rest().first() {
            Some(byte) if is_in_name(byte) || *byte == b'.' => self.fail("expected the end of the number"),
            _ => Ok(kind),
        }
    }

    fn string(&mut self, quote: u8) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.at += 1;
        loop {
            let Some(&byte) = self.rest().first().filter(|byte| !matches!(byte, b'\n' | 0)) else {
                return self.fail("the string does not end on its line");
            };
            self.at += 1;
            match byte {
                b'\\' => self.escaped(&mut bytes)?,
                _ if byte == quote => return Ok(bytes),
                _ => bytes.push(byte),
            }
        }
    }

    fn escaped(&mut self, bytes: &mut Vec<u8>) -> Result<()> {
        let letter = self.rest().first().copied().unwrap_or_default();
        if let Some(place) = b"abfnrtv\\?'\"".iter().position(|known| *known == letter) {
            self.at += 1;
            bytes.push(b"\x07\x08\x0c\n\r\t\x0b\\?'\""[place]);
        } else if is_octal(&letter) {
            bytes.push(self.code(8, 1, 3)? as u8);
        } else if self.take_one_of(b"xX") {
            bytes.push(self.code(16, 1, 2)? as u8);
        } else if self.take_one_of(b"uU") {
            let digits = if letter == b'u' { 4 } else { 8 };
            let mut code = self.code(16, digits, digits)?;
            if (0xd800..0xdc00).contains(&code)
                && matches!(self.rest(), [b'\\', b'u', b'd' | b'D', b'c'..=b'f' | b'C'..=b'F', ..])
            {
                self.at += 2;
                code = 0x1_0000 + ((code & 0x3ff) << 10) + (self.code(16, 4, 4)? & 0x3ff);
            }
            match char::from_u32(code) {
                Some(found) => bytes.extend(found.encode_utf8(&mut [0; 4]).bytes()),
                // Half of a surrogate pair is encoded like a character.
                None if code < 0x1_0000 => {
                    bytes.extend([0xed, 0x80 | (code >> 6 & 0x3f) as u8, 0x80 | (code & 0x3f) as u8])
                }
                None => return self.fail("there is no character with this number"),
            }
        } else {
            return self.fail("unknown escape sequence");
        }
        Ok(())
    }

    fn code(&mut self, radix: u32, least: usize, most: usize) -> Result<u32> {
        let start = self.at;
        if self.take(most, |byte| char::from(*byte).is_digit(radix)) < least {
            return self.fail("the escape sequence lacks digits");
        }
        u32::from_str_radix(&self.text[start..self.at], radix).or_else(|e| self.fail(e))
    }
}

fn is_in_name(byte: &u8) -> bool {
    byte.is_ascii_alphanumeric() || *byte == b'_'
}

fn is_octal(byte: &u8) -> bool {
    matches!(byte, b'0'..=b'7')
}
