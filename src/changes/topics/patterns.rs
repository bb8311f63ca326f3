//! Lets the commands that work on named topics take the patterns of `kt topics`.

use indexmap::IndexSet;
use kt_client::admin::Admin;
use kt_formats::boxed;

use super::{Selection, Term, Topics, internal};
use crate::operations::{Error, Front};

/// What a command does with the topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    Read,
    /// A pattern selects no internal topic then, and one that looks like a shell's is refused.
    Change,
}

/// These make the name of a topic or a group a regular expression.
pub(crate) const PATTERN_CHARACTERS: [char; 10] = ['*', '?', '+', '|', '(', '[', '{', '\\', '^', '$'];

/// Whether an argument is a regular expression or a list. No topic has their characters in its name.
pub fn is_pattern(argument: &str) -> bool {
    let (topic, _) = split_partitions(argument);

    topic.contains(PATTERN_CHARACTERS) || topic.contains(',')
}

/// Splits `orders:0,1` into `orders` and `:0,1`. Any other colon belongs to a regular expression.
fn split_partitions(argument: &str) -> (&str, &str) {
    let is_in_numbers = |letter: char| letter.is_ascii_digit() || letter == ',';

    match argument.rsplit_once(':') {
        Some((topic, numbers)) if numbers.chars().all(is_in_numbers) => argument.split_at(topic.len()),
        _ => (argument, ""),
    }
}

/// Replaces each pattern by the topics that it matches, of which there must be one. They keep its partitions, as in
/// `orders-.*:0`. Plain names stay as they are, and cost no request.
#[boxed]
pub async fn expand_patterns(
    admin: &Admin,
    arguments: &[String],
    usage: Usage,
    front: &mut dyn Front,
) -> Result<Vec<String>, Error> {
    let mut expanded = IndexSet::new();

    for argument in arguments {
        if !is_pattern(argument) {
            expanded.insert(argument.clone());
            continue;
        }

        let (pattern, partitions) = split_partitions(argument);
        for topic in matches(admin, pattern, usage, front).await? {
            expanded.insert(topic + partitions);
        }
    }
    Ok(expanded.into_iter().collect())
}

/// Leaves out the topics that do not exist, and the patterns that match none, for `--if-exists`.
#[boxed]
pub async fn without_missing(admin: &Admin, arguments: &[String], front: &mut dyn Front) -> Result<Vec<String>, Error> {
    let mut existing = Vec::new();

    for argument in arguments {
        let (topics, partitions) = split_partitions(argument);

        for term in Term::list(topics) {
            term.refuse_glob()?;

            let text = term.text().to_owned();
            let selection = Selection {
                topics: Topics::Terms(vec![term]),
                excludes_internal: false,
                allows_missing: true,
            };
            if !selection.existing(admin, front).await?.is_empty() {
                existing.push(text + partitions);
            }
        }
    }
    Ok(existing)
}

async fn matches(admin: &Admin, pattern: &str, usage: Usage, front: &mut dyn Front) -> Result<Vec<String>, Error> {
    let terms = Term::list(pattern);
    if terms.is_empty() {
        return Err(Error::MissingTopics(vec![pattern.to_owned()]));
    }
    if usage == Usage::Change {
        terms.iter().try_for_each(Term::refuse_glob)?;
    }

    let selection = Selection {
        topics: Topics::Terms(terms),
        excludes_internal: false,
        allows_missing: false,
    };
    let mut names = selection.existing(admin, front).await?;

    if usage == Usage::Change {
        internal::skip_unnamed(&selection, &mut names, front)?;
    }
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_make_no_pattern() {
        for name in ["orders", "a.b", "orders:0,1", "no topic"] {
            assert!(!is_pattern(name), "{name}");
        }
        for pattern in ["a.*", "a,b", "(a.b)", "a.*:0,1", "(?:a)"] {
            assert!(is_pattern(pattern), "{pattern}");
        }
    }
}
