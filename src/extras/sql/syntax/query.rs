//! Takes ksqlDB's clauses out of a query. DataFusion parses the rest.

use datafusion::sql::sqlparser::tokenizer::{Token, TokenWithSpan};

use super::cursor::{Cursor, Tokens, is_word};
use crate::error::{Result, refuse};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Emit {
    Changes,
    /// Each window once, when it closes.
    Final,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WindowKind {
    Tumbling,
    /// With the milliseconds between two windows.
    Hopping(i64),
    Session,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    pub kind: WindowKind,
    pub size_ms: i64,
    pub grace_ms: Option<i64>,
    pub has_retention: bool,
}

const MAX_OVERLAP: usize = 10_000;

impl Window {
    /// From the start of one to that of the next.
    pub fn step_ms(self) -> i64 {
        if let WindowKind::Hopping(step) = self.kind {
            step
        } else {
            self.size_ms
        }
    }

    /// In how many a record can be.
    pub fn overlap(self) -> usize {
        usize::try_from((self.size_ms - 1) / self.step_ms() + 1).unwrap_or(usize::MAX)
    }
}

#[derive(Clone, Debug, Default)]
pub struct Query {
    pub tokens: Tokens,
    pub emit: Option<Emit>,
    pub window: Option<Window>,
    pub partition_by: Option<Tokens>,
    /// For each join of two streams: how many milliseconds the second record may come before and after the first.
    pub within: Vec<(i64, i64)>,
}

impl Query {
    pub fn parse(whole: Cursor<'_>) -> Result<Self> {
        let tokens = without_assignments(whole.0);
        let mut at = Cursor(&tokens);
        let (mut query, mut depth) = (Self::default(), 0);
        let is_select = !is_word(at.peek(), "COPY") && !is_word(at.peek(), "CREATE");
        while let [next, rest @ ..] = at.0 {
            let mut ahead = at;
            if depth == 0 && ahead.eat("EMIT CHANGES") {
                query.emit = Some(Emit::Changes);
            } else if depth == 0 && ahead.eat("EMIT FINAL") {
                query.emit = Some(Emit::Final);
            } else if depth == 0 && is_select && ahead.eat("PARTITION BY") {
                query.partition_by = Some(Vec::new());
            } else if let Some(window) = window(&mut ahead)? {
                if depth > 0 {
                    refuse!("only the outermost SELECT can have a WINDOW; use date_bin() in others");
                }
                query.window = Some(window);
            } else if let Some(range) = within(&mut ahead)? {
                query.within.push(range);
            } else {
                depth += i32::from(next.token == Token::LParen) - i32::from(next.token == Token::RParen);
                // ksqlDB's `address->city`.
                let is_field = next.token == Token::Arrow && matches!(Cursor(rest).peek(), Token::Word(_));
                let token = if is_field {
                    TokenWithSpan::new(Token::Period, next.span)
                } else {
                    next.clone()
                };
                match &mut query.partition_by {
                    Some(key) if query.emit.is_none() => key.push(token),
                    _ => query.tokens.push(token),
                }
                ahead = Cursor(rest);
            }
            at = ahead;
        }
        if query.emit == Some(Emit::Final) && query.window.is_none() {
            refuse!("EMIT FINAL needs a window, such as WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 5 SECONDS)");
        }
        Ok(query)
    }

    pub fn mentions(&self, word: &str) -> bool {
        self.tokens
            .iter()
            .chain(self.partition_by.iter().flatten())
            .any(|next| is_word(&next.token, word))
    }

    /// The same for all spellings that differ only in blanks, comments and case.
    pub fn fingerprint(&self) -> String {
        let spell = |next: &TokenWithSpan| match &next.token {
            Token::Word(word) if word.quote_style.is_none() => word.value.to_lowercase(),
            other => other.to_string(),
        };
        let window = self.window.map(|window| match window.kind {
            WindowKind::Hopping(step) => format!("window {} ms every {step} ms", window.size_ms),
            _ => format!("window {} ms", window.size_ms),
        });
        let emit = (self.emit == Some(Emit::Final)).then(|| "emit final".to_owned());
        Vec::from_iter(self.tokens.iter().map(spell).chain(window).chain(emit)).join(" ")
    }
}

/// `STRUCT(a := 1)` is `named_struct('a', 1)`, and `MAP('a' := 1)` is `make_map('a', 1)`.
fn without_assignments(written: &[TokenWithSpan]) -> Tokens {
    // The place before each open parenthesis.
    let (mut tokens, mut calls) = (written.to_vec(), Vec::new());
    for n in 1..written.len() {
        match (&written[n].token, calls.last().copied()) {
            (Token::LParen, _) => calls.push(n - 1),
            (Token::RParen, _) => drop(calls.pop()),
            (Token::Assignment, Some(call)) => {
                let function = match &written[n - 1].token {
                    Token::Word(field) if is_word(&written[call].token, "STRUCT") => {
                        tokens[n - 1].token = Token::SingleQuotedString(field.value.clone());
                        "named_struct"
                    }
                    _ if is_word(&written[call].token, "MAP") => "make_map",
                    _ => continue,
                };
                (tokens[call].token, tokens[n].token) = (Token::make_word(function, None), Token::Comma);
            }
            _ => {}
        }
    }
    tokens
}

/// Moves on only if a window comes next.
fn window(at: &mut Cursor<'_>) -> Result<Option<Window>> {
    let kinds = [
        ("TUMBLING", WindowKind::Tumbling),
        ("HOPPING", WindowKind::Hopping(0)),
        ("SESSION", WindowKind::Session),
    ];
    let Some((_, kind)) = kinds.into_iter().find(|(name, _)| at.eat(&format!("WINDOW {name}"))) else {
        return Ok(None);
    };
    at.expect_token(&Token::LParen)?;
    if kind != WindowKind::Session {
        at.expect("SIZE")?;
    }
    let mut window = Window {
        kind,
        size_ms: at.duration()?,
        grace_ms: None,
        has_retention: false,
    };
    while at.eat_token(&Token::Comma) {
        match kind {
            _ if at.eat("GRACE PERIOD") => window.grace_ms = Some(at.duration()?),
            // A closed window is in the job's topic, not in its state.
            _ if at.eat("RETENTION") => window.has_retention = at.duration().map(|_| true)?,
            WindowKind::Hopping(_) if at.eat("ADVANCE BY") => window.kind = WindowKind::Hopping(at.duration()?),
            _ => return Err(at.expected("GRACE PERIOD")),
        }
    }
    if window.size_ms == 0 || window.kind == WindowKind::Hopping(0) {
        refuse!("a window needs a size above 0, and a hopping one also ADVANCE BY");
    }
    if window.step_ms() > window.size_ms || window.overlap() > MAX_OVERLAP {
        refuse!("the SIZE of a hopping window must be 1 to {MAX_OVERLAP} times its ADVANCE BY");
    }
    at.expect_token(&Token::RParen).map(|()| Some(window))
}

/// Moves on only if `WITHIN 1 HOUR` or `WITHIN (1 HOUR, 2 HOURS)` comes next.
fn within(at: &mut Cursor<'_>) -> Result<Option<(i64, i64)>> {
    let mut ahead = *at;
    if !ahead.eat("WITHIN") || !matches!(ahead.peek(), Token::Number(..) | Token::LParen) {
        return Ok(None);
    }
    let both = if *ahead.peek() == Token::LParen {
        ahead.enclosed(Cursor::duration)?
    } else {
        vec![ahead.duration()?]
    };
    if ahead.eat("GRACE PERIOD") {
        ahead.duration()?;
    }
    *at = ahead;
    Ok(Some((both[0], both[both.len() - 1])))
}
