//! The case of names, which edition 2024 enforces.

use super::{Checked, Fault};
use crate::protobuf::features::Features;

#[derive(Debug, Clone, Copy)]
pub enum Case {
    Title,
    LowerSnake,
    UpperSnake,
}

/// Checks the last part of a full name.
pub fn check(features: Features, full_name: &str, case: Case) -> Checked {
    if !features.needs_style {
        return Ok(());
    }
    let name = full_name.rsplit('.').next().unwrap_or_default();
    let is_snake = |is_letter: fn(&char) -> bool| {
        let is_word = |word: &str| {
            word.starts_with(|c| is_letter(&c)) && word.chars().all(|c| is_letter(&c) || c.is_ascii_digit())
        };
        name.split('_').all(is_word)
    };
    let (fits, example) = match case {
        Case::Title => (
            name.starts_with(|c: char| c.is_ascii_uppercase()) && !name.contains('_'),
            "TitleCase",
        ),
        Case::LowerSnake => (
            is_snake(char::is_ascii_lowercase),
            "lower_snake_case, with a letter after each underscore",
        ),
        Case::UpperSnake => (
            is_snake(char::is_ascii_uppercase),
            "UPPER_SNAKE_CASE, with a letter after each underscore",
        ),
    };
    if fits {
        return Ok(());
    }
    let why = format!("the name must be in {example}; or set features.enforce_naming_style = STYLE_LEGACY");
    Err(Fault::new(full_name, why))
}
