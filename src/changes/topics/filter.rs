//! Selects topics by a regular expression, as `--include` does.

use std::collections::{HashMap, HashSet};

use kt_formats::topic_name::is_internal;
use kt_java::regex::JavaRegex;

/// Kafka's `TopicFilter.IncludeList`: `,` means `|`, spaces and surrounding quotes are ignored. Matches whole names.
#[derive(Debug)]
pub struct TopicFilter {
    regex: JavaRegex,
    text: String,
}

impl TopicFilter {
    /// Compiles a filter.
    ///
    /// # Errors
    /// `PATTERN is an invalid regex.`
    pub fn include(raw: &str) -> Result<Self, String> {
        Self::compile(&raw.replace(',', "|"))
    }

    /// Like [`Self::include`], but the comma of a quantifier such as `{1,4}` stays.
    pub(super) fn of_term(raw: &str) -> Result<Self, String> {
        let mut is_in_braces = false;
        let letters = raw.chars().map(|letter| {
            is_in_braces = letter == '{' || (is_in_braces && letter != '}');
            if letter == ',' && !is_in_braces { '|' } else { letter }
        });

        Self::compile(&letters.collect::<String>())
    }

    fn compile(raw: &str) -> Result<Self, String> {
        let regex = raw.trim().replace(' ', "");
        let regex = regex.trim_matches(|c| c == '"' || c == '\'');
        match JavaRegex::new(regex) {
            Ok(compiled) => Ok(Self {
                regex: compiled,
                text: regex.to_owned(),
            }),
            Err(_) => Err(format!("{regex} is an invalid regex.")),
        }
    }

    /// Whether the filter selects the topic. `exclude_internal` rejects internal topics.
    ///
    /// # Errors
    /// The pattern gave up.
    pub fn try_allows(&self, topic: &str, exclude_internal: bool) -> Result<bool, String> {
        Ok(!(exclude_internal && is_internal(topic)) && self.regex.try_matches(topic)?)
    }

    /// Whether the filter spells this topic out, and does not merely match it.
    pub fn names(&self, topic: &str) -> bool {
        spells_out(&self.text, topic)
    }

    /// Returns the topics that the filter selects.
    ///
    /// # Errors
    /// The pattern gave up.
    pub fn select(
        &self,
        topics: impl IntoIterator<Item = String>,
        exclude_internal: bool,
    ) -> Result<Vec<String>, String> {
        let mut selected = Vec::new();
        for topic in topics {
            if self.try_allows(&topic, exclude_internal)? {
                selected.push(topic);
            }
        }
        Ok(selected)
    }
}

/// The topics that each plain name matches as a regular expression, in which only its dots are special.
///
/// A command can name thousands of topics, which is too many to try each name on each topic. But names have their dots
/// in few different places. So each topic is looked up with dots in those places.
pub(super) fn matches_of_names<'a>(
    names: impl Iterator<Item = &'a str>,
    topics: &[String],
) -> HashMap<&'a str, Vec<String>> {
    let mut by_name = HashMap::<_, Vec<String>>::new();
    let mut dots_by_length = HashMap::<usize, HashSet<Vec<usize>>>::new();
    for name in names {
        let dots = name.match_indices('.').map(|(index, _)| index).collect();

        dots_by_length.entry(name.len()).or_default().insert(dots);
        by_name.insert(name, Vec::new());
    }

    for topic in topics {
        // A topic's own dots can make two places give the same name.
        let mut candidates = HashSet::new();
        for dots in dots_by_length.get(&topic.len()).into_iter().flatten() {
            let letters = topic.char_indices();
            let dotted = letters.map(|(index, letter)| if dots.contains(&index) { '.' } else { letter });
            candidates.insert(dotted.collect::<String>());
        }

        for name in candidates {
            if let Some(found) = by_name.get_mut(name.as_str()) {
                found.push(topic.clone());
            }
        }
    }
    by_name
}

/// Whether one alternative of a regular expression is just this name, as in `^(orders|shop[.]returns)$`.
pub(super) fn spells_out(pattern: &str, topic: &str) -> bool {
    let unescaped = pattern.replace("[.]", ".").replace('\\', "");
    let alternatives = unescaped.trim_matches(['^', '$', '(', ')']).split('|');

    alternatives
        .map(|name| name.trim_matches(['^', '$']))
        .any(|name| name == topic)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_whole_name_matches() {
        let f = TopicFilter::include("a.*,b").unwrap();
        assert!(
            f.try_allows("abc", false).unwrap()
                && f.try_allows("b", false).unwrap()
                && !f.try_allows("bc", false).unwrap()
                && !f.try_allows("xa", false).unwrap()
        );
    }

    #[test]
    fn plain_names_match_what_their_regular_expressions_match() {
        let topics = ["a.b", "a-b", "a_b", "ab", "a.b.c", "a-b.c", "a.b-c", "abc", "..."].map(String::from);
        let names = ["a.b", "a-b", "a.b.c", "a-b.c", "...", "a.", "none"];
        let by_name = matches_of_names(names.into_iter(), &topics);

        for name in names {
            let expected = TopicFilter::include(name).unwrap().select(topics.clone(), false);
            assert_eq!(by_name[name], expected.unwrap(), "{name}");
        }
    }

    #[test]
    fn only_a_whole_alternative_names_a_topic() {
        let names = |pattern| TopicFilter::include(pattern).unwrap().names("a.b");

        for pattern in ["a.b", "c, a.b", "^(c|a[.]b)$", r"a\.b|c.*"] {
            assert!(names(pattern), "{pattern}");
        }
        for pattern in [".*", "a.b.*", "a.(b|c)"] {
            assert!(!names(pattern), "{pattern}");
        }
    }

    #[test]
    fn look_ahead_and_internal_topics() {
        let f = TopicFilter::include("(?!x).*").unwrap();
        assert!(
            f.try_allows("__consumer_offsets", false).unwrap()
                && !f.try_allows("__consumer_offsets", true).unwrap()
                && !f.try_allows("xy", false).unwrap()
        );
        assert_eq!(TopicFilter::include("a[").unwrap_err(), "a[ is an invalid regex.");
    }

    #[test]
    fn a_pattern_that_gives_up_is_an_error() {
        let (costly, name) = (r"(a|a)*\1b", "a".repeat(64));
        let selected = TopicFilter::include(costly).unwrap().select([name.clone()], false);
        assert!(selected.unwrap_err().contains("is too costly for 'aaa"));
    }
}
