//! Finds the name that a word is a typo of.

/// A word of this length may have two typos, and a shorter word one.
const LONG_WORD: usize = 10;

/// The name that `word` is a typo of. Separators and case do not count.
///
/// A name that only looks similar is not enough, because a verb or an option
/// can do something else: `--to-oldest` is not `--to-latest`.
pub fn corrected<'a>(word: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let letters = |text: &str| text.to_lowercase().replace(['-', '_', '.'], "");
    let typed = letters(word);
    let max_typos = if typed.len() < LONG_WORD { 1 } else { 2 };

    names
        .map(|name| (strsim::osa_distance(&typed, &letters(name)), name))
        .filter(|(typos, _)| *typos <= max_typos && *typos < typed.len() / 2)
        .min_by_key(|(typos, _)| *typos)
        .map(|(_, name)| name)
}

/// A shorter name is too often one letter away from another.
const SHORTEST_SLIP: usize = 5;

/// The existing topic or group that a new `name` is a plain slip for: it differs in case or separators, or has two
/// neighbouring letters swapped, or lacks a letter.
///
/// A slip refuses a command, so the rule is narrower than [`corrected`]. Digits never count, nor does a replaced or an
/// added letter: `orders-2` and `events-b` are new beside `orders-1` and `events-a`.
pub fn slip_of<'a>(name: &str, existing: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    if name.chars().filter(|c| c.is_alphabetic()).count() < SHORTEST_SLIP {
        return None;
    }

    let existing = Vec::from_iter(existing);
    if existing.contains(&name) {
        return None;
    }
    existing
        .into_iter()
        .filter(|known| differs_by(name, known, is_mistyped_word))
        .min()
}

/// The existing name that a guard, such as a check or an exclusion, was probably meant to have.
///
/// A mistyped guard protects nothing, so the rule is wider than [`slip_of`]: a short name counts, and so does an added
/// letter, or a replaced one in a long word. Digits still never count.
pub fn near_miss_of<'a>(name: &str, existing: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let existing = Vec::from_iter(existing);
    if existing.contains(&name) {
        return None;
    }

    let is_near = |known: &&str| differs_by(name, known, is_near_word);
    existing.into_iter().filter(is_near).min()
}

fn is_near_word(typed: &str, known: &str) -> bool {
    // Shorter words are often one letter apart, as `loans` and `loads` are.
    const SHORTEST_WITH_REPLACED_LETTER: usize = 6;

    let has_replaced_letter = known.len() >= SHORTEST_WITH_REPLACED_LETTER && strsim::hamming(typed, known) == Ok(1);

    has_replaced_letter || is_mistyped_word(typed, known) || is_mistyped_word(known, typed)
}

/// Whether two names differ only in case and separators, or in one word for which `is_typo` holds.
fn differs_by(typed: &str, known: &str, is_typo: fn(&str, &str) -> bool) -> bool {
    let numbers = |name| words(name, |c| !c.is_ascii_digit());
    if numbers(typed) != numbers(known) {
        return false;
    }

    let typed_words = words(typed, is_separator);
    let known_words = words(known, is_separator);
    if typed_words.concat() == known_words.concat() {
        return true;
    }
    if typed_words.len() != known_words.len() {
        return false;
    }

    let pairs = typed_words.iter().zip(&known_words);
    match Vec::from_iter(pairs.filter(|(typed, known)| typed != known))[..] {
        [(typed, known)] => is_typo(typed, known),
        _ => false,
    }
}

fn is_separator(c: char) -> bool {
    matches!(c, '-' | '_' | '.' | ' ')
}

fn words(name: &str, is_boundary: fn(char) -> bool) -> Vec<String> {
    let words = name.split(is_boundary).filter(|word| !word.is_empty());

    words.map(str::to_lowercase).collect()
}

fn is_mistyped_word(typed: &str, known: &str) -> bool {
    // A short word is a label, as in `events-a` and `events-ab`.
    const SHORTEST_WORD: usize = 4;

    let typed = Vec::from_iter(typed.chars());
    let known = Vec::from_iter(known.chars());
    if known.iter().filter(|c| c.is_alphabetic()).count() < SHORTEST_WORD {
        return false;
    }

    let same_start = typed.iter().zip(&known).take_while(|(a, b)| a == b).count();
    match (&typed[same_start..], &known[same_start..]) {
        (rest, [missing, known_rest @ ..]) if rest == known_rest => missing.is_alphabetic(),
        ([a, b, rest @ ..], [c, d, known_rest @ ..]) => {
            a == d && b == c && a.is_alphabetic() && b.is_alphabetic() && rest == known_rest
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_slip_counts() {
        let names = [
            "payments",
            "billing",
            "order-events",
            "events-a",
            "events-ab",
            "logs",
            "orders-12",
        ];

        for slip in [
            "paymnets",
            "biling",
            "Payments",
            "payment",
            "order_events",
            "orderevents",
            "ordr-events",
        ] {
            assert!(slip_of(slip, names).is_some(), "{slip}");
        }
        for new in [
            "payments",
            "payments2",
            "events-b",
            "events-ba",
            "events",
            "lgos",
            "orders-21",
            "orders-1",
        ] {
            assert_eq!(slip_of(new, names), None, "{new}");
        }
    }

    #[test]
    fn a_guard_may_also_have_an_added_or_a_replaced_letter() {
        let names = ["status", "total", "order_id", "id", "line1", "users-eu", "loans"];

        for miss in ["stauts", "statuss", "statis", "totl", "orderId", "ID"] {
            assert!(near_miss_of(miss, names).is_some(), "{miss}");
        }
        for new in ["status", "ip", "line2", "users-us", "loads", "error"] {
            assert_eq!(near_miss_of(new, names), None, "{new}");
        }
    }

    #[test]
    fn only_a_typo_is_corrected() {
        let names = ["to-latest", "partitions", "list", "delete", "dry-run"];
        let correct = |word| corrected(word, names.into_iter());

        assert_eq!(correct("partitoins"), Some("partitions"));
        assert_eq!(correct("lsit"), Some("list"));
        assert_eq!(correct("dry_run"), Some("dry-run"));

        for word in ["to-oldest", "to-lowest", "to-timestamp", "retention", "delete-config"] {
            assert_eq!(correct(word), None, "{word}");
        }
    }
}
