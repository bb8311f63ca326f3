//! Keeps statements from overflowing the stack. The parser limits parentheses, but makes `1 + 1 + ...` a tree of any depth,
//! and DataFusion walks that recursively.

use datafusion::sql::sqlparser::tokenizer::{Token, TokenWithSpan};

use super::cursor::is_word;
use crate::error::{Result, refuse};

/// In tokens, so about 250 comparisons with `OR` between them.
const MAX_DEPTH: usize = 1000;
/// Each of these makes the plan deeper.
const STEPS: [&str; 3] = ["SELECT", "JOIN", "FROM"];
const MAX_STEPS: usize = 400;

/// Between a pair of parentheses.
#[derive(Default)]
struct Level {
    /// The tokens since the last comma, and the depth of the deepest parentheses among them.
    chain: usize,
    inner: usize,
    deepest: usize,
}

pub fn check(tokens: &[TokenWithSpan]) -> Result {
    let (mut outer, mut level) = (Vec::<Level>::new(), Level::default());
    for next in tokens {
        let token = &next.token;
        if matches!(token, Token::LParen | Token::LBracket | Token::LBrace) || is_word(token, "CASE") {
            outer.push(std::mem::take(&mut level));
        } else if (matches!(token, Token::RParen | Token::RBracket | Token::RBrace) || is_word(token, "END"))
            && let Some(around) = outer.pop()
        {
            level = Level {
                chain: around.chain + 1,
                inner: around.inner.max(level.deepest),
                ..around
            };
        } else if *token == Token::Comma || is_word(token, "WHEN") || is_word(token, "SELECT") {
            (level.chain, level.inner) = (0, 0);
        } else {
            level.chain += 1;
        }
        level.deepest = level.deepest.max(level.chain + level.inner);
        if level.deepest > MAX_DEPTH {
            refuse!("an expression may have {MAX_DEPTH} tokens without a comma; use IN (...), or join a file");
        }
    }
    if tokens
        .iter()
        .filter(|next| STEPS.iter().any(|word| is_word(&next.token, word)))
        .count()
        > MAX_STEPS
    {
        refuse!("a statement may have SELECT, FROM and JOIN {MAX_STEPS} times; use VALUES, or join a file");
    }
    Ok(())
}
