//! Breaks text into lines, and keeps names whole.

use textwrap::core::Word;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// A topic's name has up to 249 characters, and a partition adds its number. A longer word is data, and may be broken.
const MAX_NAME_WIDTH: usize = 260;
/// A word that is no name needs this much room.
const MIN_PIECE_WIDTH: usize = 20;

pub(super) fn widest_line(text: &str) -> usize {
    text.split('\n').map(UnicodeWidthStr::width).max().unwrap_or(0)
}

/// Whether a line may end after this character.
fn ends_word(c: char) -> bool {
    matches!(c, ' ' | ',' | ';' | '=')
}

/// Chinese and Japanese text has no spaces, and wide characters.
fn may_be_name(word: &str) -> bool {
    word.width() <= MAX_NAME_WIDTH && word.chars().all(|c| c.width() <= Some(1))
}

/// The width of the longest part that should not be broken.
pub(super) fn longest_word(text: &str) -> usize {
    let words = text.split('\n').flat_map(|line| line.split_inclusive(ends_word));
    let widths = words.map(|word| match word.trim_end_matches(' ') {
        name if may_be_name(name) => name.width(),
        other => other.width().min(MIN_PIECE_WIDTH),
    });
    widths.max().unwrap_or(0)
}

/// Breaks text into lines of at most `first` and then `rest` columns: after a space or comma if possible, else after
/// `=`. A name that is too long makes its line longer.
pub fn wrap(text: &str, first: usize, rest: usize) -> Vec<&str> {
    let mut lines = Vec::new();

    for mut part in text.split('\n') {
        let first = if lines.is_empty() { first } else { rest };
        let words = words(part, first.min(rest));

        for line in wrap_first_fit(&words, &[first as f64, rest as f64]) {
            let len = line.iter().map(|word| word.len() + word.whitespace.len()).sum();
            let (line, after) = part.split_at(len);
            lines.push(line.trim_end_matches(' '));
            part = after;
        }
    }
    lines
}

/// Splits a line into the pieces that stay whole. Only what is wider than `room` is split after `=`, or inside a word.
fn words(line: &str, room: usize) -> Vec<Word<'_>> {
    let mut words = Vec::new();

    for item in split_after(line, &[' ', ',', ';']) {
        if Word::from(item).width <= room {
            words.push(Word::from(item));
            continue;
        }

        for word in split_after(item, &['=']).map(Word::from) {
            if may_be_name(&word) {
                words.push(word);
            } else {
                words.extend(word.break_apart(room));
            }
        }
    }
    words
}

/// Like [`str::split_inclusive`], but a piece also has the spaces that follow it.
fn split_after<'a>(mut text: &'a str, ends: &[char]) -> impl Iterator<Item = &'a str> {
    std::iter::from_fn(move || {
        let after = text
            .split_once(ends)
            .map_or("", |(_, after)| after.trim_start_matches(' '));
        let piece = &text[..text.len() - after.len()];
        text = after;

        (!piece.is_empty()).then_some(piece)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_broken_between_words() {
        assert_eq!(wrap("a=1, b=2, c=3", 9, 9), ["a=1, b=2,", "c=3"]);
        assert_eq!(wrap("in /var/lib/kafka now", 10, 10), ["in", "/var/lib/kafka", "now"]);
        assert_eq!(wrap("retention.ms=604800000", 15, 15), ["retention.ms=", "604800000"]);
        assert_eq!(wrap("one\ntwo", 10, 10), ["one", "two"]);
        assert_eq!(wrap("", 5, 5), [""]);
    }

    #[test]
    fn what_is_no_name_is_broken_anywhere() {
        assert_eq!(wrap("日本語", 4, 4), ["日本", "語"]);
        assert_eq!(wrap("日本", 1, 1), ["日", "本"]);
        assert_eq!(wrap(&"a".repeat(300), 100, 100), vec!["a".repeat(100); 3]);
    }
}
