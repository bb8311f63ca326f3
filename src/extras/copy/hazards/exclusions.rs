//! Notices an `--exclude` that lets a topic pass which it was clearly meant to stop.
//!
//! An exclusion is one regular expression. It is a harm if it would match a copied topic as a list, as a glob, as a
//! search for a word, or without a typo. The same holds for each of its alternatives. One that simply matches
//! nothing is fine, because its topics may not exist yet.

use kt_common::harm::{Harm, HarmId};
use kt_common::spelling::slip_of;
use kt_java::regex::JavaRegex;

use crate::error::Result;
use crate::inventory::Topic;
use crate::options::Options;
use crate::transfer::source::Source;

/// In a shorter word, another letter more often makes another word.
const SHORTEST_MISTYPED_WORD: usize = 5;

/// `topics` are those that the exclusions have let pass.
pub(crate) async fn check(source: &Source, topics: &[Topic], options: &Options) -> Result {
    for pattern in &options.exclusions {
        for alternative in alternatives(pattern) {
            if let Some((name, safe_way)) = find_missed(source, topics, pattern, alternative).await? {
                let effect = format!("--exclude '{pattern}' does not match topic {name}, which would be copied");
                options.permit(Harm::new(HarmId::UNMATCHED_GUARD, effect, safe_way))?;
            }
        }
    }
    Ok(())
}

/// Returns a topic that `part` of a pattern was meant to match, and how to correct that.
async fn find_missed<'a>(
    source: &Source,
    topics: &'a [Topic],
    pattern: &str,
    part: &str,
) -> Result<Option<(&'a str, String)>> {
    let names = || topics.iter().map(|topic| topic.name.as_str());
    let corrected = |regex: String| {
        if part == pattern {
            format!("write --exclude '{regex}'")
        } else {
            format!("write '{regex}' in place of '{part}'")
        }
    };

    if let Some(name) = names().find(|name| matches_as_list(part, name)) {
        return Ok(Some((name, "give each pattern its own --exclude".to_owned())));
    }
    if let Some(name) = names().find(|name| matches_as_glob(part, name)) {
        let safe_way = format!("it takes a regular expression, so {}", corrected(regex_of_glob(part)));
        return Ok(Some((name, safe_way)));
    }

    let missed = if let Some(name) = names().find(|name| matches_but_for_typo(part, name)) {
        (name, format!("did you mean '{name}'?"))
    } else if let Some(name) = names().find(|name| matches_as_search(part, name)) {
        let found: Vec<_> = names().filter(|name| matches_as_search(part, name)).collect();
        let safe_way = format!("it must match the whole name, so {}", corrected(widened(part, &found)));
        (name, safe_way)
    } else {
        return Ok(None);
    };
    Ok(matches_no_topic(source, part).await?.then_some(missed))
}

/// For a mirror's `topics.exclude`, which has let the topic pass. Its file is MirrorMaker 2's, so only a glob counts.
pub(crate) fn missed_by_glob(pattern: &str, topic: &str) -> Option<Harm> {
    let glob = alternatives(pattern)
        .into_iter()
        .find(|part| matches_as_glob(part, topic))?;

    Some(Harm::new(
        HarmId::UNMATCHED_GUARD,
        format!("'{pattern}' in topics.exclude does not match topic {topic}, which would be copied"),
        format!(
            "it takes regular expressions, so write '{}' in place of '{glob}'",
            regex_of_glob(glob).replace(r"\.", "[.]")
        ),
    ))
}

/// Splits `a|b` and `(a|b)` into `a` and `b`.
fn alternatives(pattern: &str) -> Vec<&str> {
    let unwrapped = pattern.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    let unwrapped = unwrapped.map(|inner| inner.trim_start_matches("?:"));
    let inner = unwrapped
        .filter(|inner| JavaRegex::new(inner).is_ok())
        .unwrap_or(pattern);

    // A bar within a group or a class has no valid expression before it.
    let mut parts = Vec::new();
    let mut start = 0;
    for (bar, _) in inner.match_indices('|') {
        let part = &inner[start..bar];
        if !part.ends_with('\\') && JavaRegex::new(part).is_ok() {
            parts.push(part);
            start = bar + 1;
        }
    }
    parts.push(&inner[start..]);

    parts.retain(|part| !part.is_empty());
    parts
}

/// Two topics may well have similar names, of which only one is excluded.
async fn matches_no_topic(source: &Source, pattern: &str) -> Result<bool> {
    let all_topics = source.list_topics().await?;

    Ok(!all_topics.iter().any(|name| matches(pattern, name)))
}

/// Whether the pattern finds a word of the name, or its plural: `user` in `eu.users`, but not `test` in `contest`.
/// Anchors and slashes show that a search was meant, and then any part of the name counts.
fn matches_as_search(pattern: &str, name: &str) -> bool {
    const SEPARATORS: [char; 3] = ['.', '_', '-'];

    let is_search = pattern.starts_with(['^', '/']) || pattern.ends_with(['$', '/']);
    let before = if is_search || pattern.trim_start_matches('\\').starts_with(SEPARATORS) {
        ".*"
    } else {
        "(.*[._-])?"
    };
    let after = if is_search || pattern.ends_with(SEPARATORS) {
        ".*"
    } else {
        "s?([._0-9-].*)?"
    };

    matches(&format!("{before}(?:{}){after}", pattern.trim_matches('/')), name)
}

/// Adds `.*` only on the sides of the pattern on which the names need it.
fn widened(pattern: &str, names: &[&str]) -> String {
    let regex = pattern.trim_matches('/');

    let narrow = [regex.to_owned(), format!("{regex}.*"), format!(".*{regex}")];
    let narrowest = narrow
        .into_iter()
        .find(|candidate| names.iter().all(|name| matches(candidate, name)));
    narrowest.unwrap_or_else(|| format!(".*{regex}.*"))
}

fn matches(pattern: &str, name: &str) -> bool {
    JavaRegex::new(pattern).is_ok_and(|regex| regex.try_matches(name) == Ok(true))
}

/// No topic has one of these separators in its name.
fn matches_as_list(pattern: &str, name: &str) -> bool {
    let is_separator = |c: char| c == ',' || c == ';' || c.is_whitespace();
    if !pattern.contains(is_separator) {
        return false;
    }

    let mut items = pattern.split(is_separator);
    items.any(|item| matches(item, name) || matches_as_glob(item, name) || matches_but_for_typo(item, name))
}

fn matches_as_glob(pattern: &str, name: &str) -> bool {
    pattern.contains(['*', '?']) && matches(&regex_of_glob(pattern), name)
}

fn regex_of_glob(glob: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-*?".contains(c);
    if glob.chars().all(is_plain) {
        return glob.replace('.', r"\.").replace('*', ".*").replace('?', ".");
    }

    // Within a regular expression, only a star after a separator or a list of words is mistaken: `(pii|hr)-*`.
    let mut regex = glob.replace("-*", "-.*").replace("_*", "_.*").replace(r"\.*", r"\..*");
    if regex.contains('|') {
        regex = regex.replace(")*", ").*");
    }
    regex
}

fn matches_but_for_typo(pattern: &str, name: &str) -> bool {
    matches(&format!("(?i){pattern}"), name) || is_near_miss(&pattern.replace(r"\.", "."), name)
}

/// Whether two names differ only by a typo: in case or separators, or by one missing, swapped or replaced letter.
pub(crate) fn is_near_miss(typed: &str, existing: &str) -> bool {
    slip_of(typed, [existing]).is_some() || slip_of(existing, [typed]).is_some() || has_replaced_letter(typed, existing)
}

fn has_replaced_letter(typed: &str, existing: &str) -> bool {
    let is_boundary = |c: char| !c.is_ascii_alphabetic();
    let differences: Vec<_> = typed.bytes().zip(existing.bytes()).filter(|(a, b)| a != b).collect();

    let is_one_letter = matches!(differences[..], [(a, b)] if a.is_ascii_alphabetic() && b.is_ascii_alphabetic());
    let mut words = typed.split(is_boundary).zip(existing.split(is_boundary));

    typed.len() == existing.len() && is_one_letter && words.any(|(a, b)| a != b && a.len() >= SHORTEST_MISTYPED_WORD)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_reading_or_a_typo_counts() {
        let is_meant = |pattern, name| {
            alternatives(pattern).into_iter().any(|part| {
                matches_as_list(part, name) || matches_as_glob(part, name) || matches_but_for_typo(part, name)
            })
        };

        for pattern in [
            "a,pii.cards",
            "a, pii.*",
            "a pii*",
            "pii*",
            "a|pii*",
            "(a|pii*)",
            "(hr|pii)*",
            r"(hr|pii)\.*",
            "a|pii.crads",
            "pii.?ards",
            "PII.*",
            r"pii\.crads",
            "pii.cardss",
            "pii.carts",
            "pii_cards",
        ] {
            assert!(is_meant(pattern, "pii.cards"), "{pattern}");
        }
        for (pattern, name) in [
            ("tmp.*", "orders"),
            ("a,b", "orders"),
            ("orders-2", "orders-1"),
            ("events-b", "events-a"),
            ("orders", "orders.dlq"),
            ("t[0-9]{1,3}", "t"),
        ] {
            assert!(!is_meant(pattern, name), "{pattern}");
        }
    }
}
