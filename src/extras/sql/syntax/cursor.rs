//! Walks through the tokens of a statement.

use datafusion::sql::sqlparser::tokenizer::{Token, TokenWithSpan};

use crate::error::{Error, Result};

/// Without whitespace and comments.
pub type Tokens = Vec<TokenWithSpan>;

/// With their milliseconds.
pub const UNITS: [(&str, i64); 5] = [
    ("MILLISECOND", 1),
    ("SECOND", 1000),
    ("MINUTE", 60_000),
    ("HOUR", 3_600_000),
    ("DAY", 86_400_000),
];

/// Whether a token is this keyword, which is in upper case.
pub fn is_word(token: &Token, word: &str) -> bool {
    matches!(token, Token::Word(own) if own.quote_style.is_none() && own.value.eq_ignore_ascii_case(word))
}

/// The tokens of a text that kt has written.
pub fn words(text: &str) -> Tokens {
    let token = |word| match word {
        "(" => Token::LParen,
        ")" => Token::RParen,
        "*" => Token::Mul,
        _ => Token::make_keyword(word),
    };
    text.split(' ').map(token).map(TokenWithSpan::wrap).collect()
}

/// The length of the name that `tokens` begin with, and its text. Topics have `-` and `.` in their names.
pub fn long_name(tokens: &[TokenWithSpan]) -> Option<(usize, String)> {
    let part = |token: &Token| match token {
        Token::Word(word) if word.quote_style.is_none() => Some(word.value.clone()),
        Token::Number(..) | Token::Minus | Token::Period => Some(token.to_string()),
        _ => None,
    };
    let touches = |n: usize| n == 0 || tokens[n - 1].span.end == tokens[n].span.start;
    let parts = Vec::from_iter((0..tokens.len()).map_while(|n| part(&tokens[n].token).filter(|_| touches(n))));
    (!parts.is_empty()).then(|| (parts.len(), parts.concat()))
}

#[derive(Clone, Copy, Debug)]
pub struct Cursor<'a>(pub &'a [TokenWithSpan]);

impl Cursor<'_> {
    pub fn peek(&self) -> &Token {
        self.0.first().map_or(&Token::EOF, |first| &first.token)
    }

    pub fn skip(&mut self, count: usize) {
        self.0 = self.0.get(count..).unwrap_or_default();
    }

    /// Passes these keywords if all of them come next.
    pub fn eat(&mut self, words: &str) -> bool {
        let all = Vec::from_iter(words.split(' '));
        let is_there =
            all.len() <= self.0.len() && all.iter().zip(self.0).all(|(word, next)| is_word(&next.token, word));
        self.skip(if is_there { all.len() } else { 0 });
        is_there
    }

    pub fn eat_token(&mut self, token: &Token) -> bool {
        let is_there = self.peek() == token;
        self.skip(is_there.into());
        is_there
    }

    pub fn expected(&self, what: &str) -> Error {
        Error::Other(match self.0.first() {
            Some(found) => format!(
                "syntax error: Expected: {what}, found: {}{}",
                found.token, found.span.start
            ),
            None => format!("syntax error: Expected: {what}, found: the end of the statement"),
        })
    }

    pub fn expect(&mut self, words: &str) -> Result {
        self.eat(words).then_some(()).ok_or_else(|| self.expected(words))
    }

    pub fn expect_token(&mut self, token: &Token) -> Result {
        self.eat_token(token)
            .then_some(())
            .ok_or_else(|| self.expected(&token.to_string()))
    }

    pub fn expect_end(&self) -> Result {
        self.0
            .is_empty()
            .then_some(())
            .ok_or_else(|| self.expected("the end of the statement"))
    }

    /// A name as it was typed, or a text or a number.
    pub fn text(&mut self, what: &str) -> Result<String> {
        let (length, text) = match (self.peek(), long_name(self.0)) {
            (_, Some(name)) => name,
            (Token::Word(word), _) => (1, word.value.clone()),
            (Token::SingleQuotedString(text), _) => (1, text.clone()),
            _ => return Err(self.expected(what)),
        };
        self.skip(length);
        Ok(text)
    }

    pub fn number<T: std::str::FromStr>(&mut self) -> Result<T> {
        let number = if let Token::Number(digits, _) = self.peek() {
            digits.parse().ok()
        } else {
            None
        };
        let number = number.ok_or_else(|| self.expected("a whole number"))?;
        self.skip(1);
        Ok(number)
    }

    /// `5 MINUTES`, in milliseconds.
    pub fn duration(&mut self) -> Result<i64> {
        let count: u32 = self.number()?;
        let unit = UNITS
            .into_iter()
            .find(|(name, _)| self.eat(name) || self.eat(&format!("{name}S")));
        unit.map(|(_, ms)| i64::from(count) * ms)
            .ok_or_else(|| self.expected("MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS"))
    }

    /// Items between commas.
    pub fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut all = vec![item(self)?];
        while self.eat_token(&Token::Comma) {
            all.push(item(self)?);
        }
        Ok(all)
    }

    /// A list in parentheses.
    pub fn enclosed<T>(&mut self, item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        self.expect_token(&Token::LParen)?;
        let all = self.list(item)?;
        self.expect_token(&Token::RParen).map(|()| all)
    }
}
