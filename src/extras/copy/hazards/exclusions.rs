//! Notices an `--exclude` that lets a topic pass which it was clearly meant to stop.
//!
//! An exclusion is one regular expression. It is a harm if it would match a copied topic as a list, as a glob, as a
//! search, or without a typo. One that simply matches nothing is fine, because its topics may not exist yet.

use kt_java::regex::JavaRegex;
use kt_ops::harm::{Harm, HarmId};
use kt_ops::spelling::slip_of;

use crate::error::Result;
use crate::inventory::Topic;
use crate::options::Options;
use crate::transfer::source::Source;

/// In a shorter word, another letter more often makes another word.
const SHORTEST_MISTYPED_WORD: usize = 5;

/// `topics` are those that the exclusions have let pass.
pub(crate) async fn check(source: &Source, topics: &[Topic], options: &Options) -> Result {
    for pattern in &options.exclusions {
        let refuse = |name: &str, safe_way: String| {
            let effect = format!("--exclude '{pattern}' does not match topic {name}, which would be copied");
            options.permit(Harm::new(HarmId::UNMATCHED_GUARD, effect, safe_way))
        };
        let names = || topics.iter().map(|topic| topic.name.as_str());
        let as_search = regex_of_search(pattern);

        if let Some(name) = names().find(|name| matches_as_list(pattern, name)) {
            refuse(name, "give each pattern its own --exclude".to_owned())?;
        } else if let Some(name) = names().find(|name| matches_as_glob(pattern, name)) {
            let regex = regex_of_glob(pattern);
            refuse(
                name,
                format!("it takes a regular expression, so write --exclude '{regex}'"),
            )?;
        } else if let Some(name) = names().find(|name| matches_but_for_typo(pattern, name)) {
            if matches_no_topic(source, pattern).await? {
                refuse(name, format!("did you mean '{name}'?"))?;
            }
        } else if let Some(name) = names().find(|name| matches(&as_search, name))
            && matches_no_topic(source, pattern).await?
        {
            refuse(
                name,
                format!("it must match the whole name, so write --exclude '{as_search}'"),
            )?;
        }
    }
    Ok(())
}

/// Two topics may well have similar names, of which only one is excluded.
async fn matches_no_topic(source: &Source, pattern: &str) -> Result<bool> {
    let all_topics = source.list_topics().await?;

    Ok(!all_topics.iter().any(|name| matches(pattern, name)))
}

/// Matches the whole of each name in which `grep` would find the pattern. Slashes around it are dropped.
fn regex_of_search(pattern: &str) -> String {
    let mut regex = pattern.trim_matches('/').to_owned();

    if regex.contains('|') {
        regex = format!("({regex})");
    }
    if !regex.starts_with('^') && !regex.starts_with(".*") {
        regex.insert_str(0, ".*");
    }
    if !regex.ends_with('$') && !regex.ends_with(".*") {
        regex.push_str(".*");
    }
    regex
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
    let is_glob = pattern
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "._-*?".contains(c));

    is_glob && pattern.contains(['*', '?']) && matches(&regex_of_glob(pattern), name)
}

fn regex_of_glob(glob: &str) -> String {
    glob.replace('.', r"\.").replace('*', ".*").replace('?', ".")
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
            matches_as_list(pattern, name) || matches_as_glob(pattern, name) || matches_but_for_typo(pattern, name)
        };

        for pattern in [
            "a,pii.cards",
            "a, pii.*",
            "a pii*",
            "pii*",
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
