//! Which topics a command line means.

use std::collections::BTreeSet;

use kt_client::admin::{Admin, Items};
use kt_client::{ApiError, topic_name};
use kt_formats::boxed;
use kt_formats::topic_name::is_internal;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::nearest;
use kt_frame::{CliError, CliResult, Ui};

use crate::shared::topic_filter::TopicFilter;

pub(crate) struct Selection {
    pub topics: Topics,
    pub excludes_internal: bool,
    /// `--if-exists`
    pub allows_missing: bool,
}

pub(crate) enum Topics {
    All,
    /// Kafka's `--topic`: one regular expression, in which `a.b` also matches `a-b`. It needs to match only one topic.
    KafkaPattern(String),
    /// One argument of `kt topics describe`. It matches like Kafka's, and a term without a match gets a warning.
    Lenient(Vec<Term>),
    /// One plain name, given as a word. If no topic has it, it is `Lenient`.
    Name(String),
    /// Each of these must select a topic, and a name selects only that topic.
    Terms(Vec<Term>),
    /// Like `Terms`, but only one of them has to select a topic.
    Alternatives(Vec<Term>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Term {
    Name(String),
    Pattern(String),
}

impl Term {
    /// Splits a list such as `orders,returns,audit-.*`.
    pub fn list(text: &str) -> Vec<Self> {
        // Between brackets, a comma or a bar belongs to the expression.
        if text.contains(['(', '[', '{', '\\']) {
            return vec![Self::Pattern(text.to_owned())];
        }

        let parts = text.split([',', '|']).map(|part| part.trim_matches([' ', '"', '\'']));
        parts.filter(|part| !part.is_empty()).map(Self::of).collect()
    }

    fn of(text: &str) -> Self {
        if text.chars().all(is_in_names) {
            Self::Name(text.to_owned())
        } else {
            Self::Pattern(text.to_owned())
        }
    }

    pub fn text(&self) -> &str {
        match self {
            Self::Name(text) | Self::Pattern(text) => text,
        }
    }

    /// The regular expression that was probably meant, if this looks like a shell's pattern.
    ///
    /// `ev-*` is `ev` with any number of dashes, so it matches the topic `ev`, and not `ev-1`.
    pub fn meant_as_glob(&self) -> Option<String> {
        let text = self.text();
        let is_wildcard = |letter| letter == '*' || letter == '?';
        if !text.chars().all(|letter| is_in_names(letter) || is_wildcard(letter)) {
            return None;
        }

        let mut meant = String::new();
        for letter in text.chars() {
            match letter {
                '*' if !meant.ends_with('.') => meant += ".*",
                '?' if !meant.ends_with(['.', '*']) => meant += ".",
                other => meant.push(other),
            }
        }
        (meant != text).then_some(meant)
    }
}

fn is_in_names(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "._-".contains(letter)
}

impl Selection {
    /// The topics that match, sorted. None need to.
    pub async fn matching(&self, admin: &Admin) -> CliResult<Vec<String>> {
        let all = self.visible(admin).await?;

        match &self.topics {
            Topics::All => Ok(all),
            Topics::KafkaPattern(pattern) | Topics::Name(pattern) => matches(pattern, &all),
            Topics::Lenient(terms) | Topics::Terms(terms) | Topics::Alternatives(terms) => {
                let patterns: Vec<_> = terms.iter().map(Term::text).collect();
                matches(&patterns.join("|"), &all)
            }
        }
    }

    /// The topics that are meant, sorted. All names are checked before any is returned.
    #[boxed]
    pub async fn existing(&self, ui: &mut Ui, admin: &Admin) -> CliResult<Vec<String>> {
        let pattern = match &self.topics {
            Topics::Terms(terms) | Topics::Alternatives(terms) => return self.resolve(ui, admin, terms).await,
            Topics::Lenient(terms) => return self.resolve_leniently(ui, admin, terms).await,
            Topics::Name(name) => return self.resolve_leniently(ui, admin, &[Term::Name(name.clone())]).await,
            Topics::KafkaPattern(pattern) => pattern.as_str(),
            Topics::All => "",
        };

        let names = self.matching(admin).await?;
        if names.is_empty() && !pattern.is_empty() && !self.allows_missing {
            nearest::hint_at_topics(ui, admin, &[pattern]).await;
            return Err(missing(ui, &format!("Topic '{pattern}'")));
        }
        Ok(names)
    }

    /// Empty unless the selection was split into names and patterns.
    pub fn terms(&self) -> &[Term] {
        match &self.topics {
            Topics::Lenient(terms) | Topics::Terms(terms) | Topics::Alternatives(terms) => terms,
            Topics::All | Topics::KafkaPattern(_) | Topics::Name(_) => &[],
        }
    }

    /// Whether these are just the topics that the user has named, so that none can be a surprise.
    pub fn is_exactly(&self, names: &[String]) -> bool {
        match (&self.topics, names) {
            (Topics::Terms(terms), [name]) => terms[..] == [Term::Name(name.clone())],
            _ => false,
        }
    }

    /// With `--if-exists`, drops the results of the topics that another client has deleted since they were listed.
    pub fn skip_vanished<C>(&self, ui: &mut Ui, results: &mut Items<C, ()>, name_of: fn(&C) -> &str) -> CliResult {
        if !self.allows_missing {
            return Ok(());
        }

        let vanished = results.extract_if(
            ..,
            |(_, result)| matches!(result, Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
        );
        for (change, _) in vanished {
            ui.note(&format!("skipping '{}': it has just been deleted", name_of(&change)))?;
        }
        Ok(())
    }

    /// The names to ask for. `None` if other topics could match: as in Kafka, a dot in `--topic` matches any character.
    pub fn literal_names(&self) -> Option<Vec<&str>> {
        let texts = match &self.topics {
            Topics::All => return None,
            Topics::KafkaPattern(text) | Topics::Name(text) => vec![text.as_str()],
            Topics::Lenient(terms) | Topics::Terms(terms) | Topics::Alternatives(terms) => {
                terms.iter().map(Term::text).collect()
            }
        };

        let may_have_dots = matches!(self.topics, Topics::Name(_));
        let are_literal = texts
            .iter()
            .all(|text| topic_name::is_legal(text) && (may_have_dots || !text.contains('.')));
        (are_literal && !texts.is_empty() && !self.excludes_internal).then_some(texts)
    }

    /// The topics among which to select.
    async fn visible(&self, admin: &Admin) -> CliResult<Vec<String>> {
        if let Some(names) = self.literal_names() {
            let existing = admin.existing_topics(&names).await?;
            let may_match_others = existing.is_empty() && names.iter().any(|name| name.contains('.'));
            if !may_match_others {
                return Ok(existing);
            }
        }

        let topics = admin.list_topics(!self.excludes_internal).await?;
        let names = topics.into_iter().map(|topic| topic.name);

        Ok(names
            .filter(|name| !(self.excludes_internal && is_internal(name)))
            .collect())
    }

    async fn resolve(&self, ui: &mut Ui, admin: &Admin, terms: &[Term]) -> CliResult<Vec<String>> {
        let all = self.visible(admin).await?;
        let mut selected = BTreeSet::new();
        let mut unmatched = Vec::new();

        for term in terms {
            let mut found = matches(term.text(), &all)?;
            if let Term::Name(name) = term {
                note_lookalikes(ui, name, &found, terms)?;
                found.retain(|topic| topic == name);
            }

            if found.is_empty() {
                unmatched.push(term.text().to_owned());
            }
            selected.extend(found);
        }

        let has_alternative = matches!(self.topics, Topics::Alternatives(_)) && !selected.is_empty();
        report_unmatched(ui, admin, &unmatched, self.allows_missing || has_alternative).await?;
        Ok(selected.into_iter().collect())
    }

    async fn resolve_leniently(&self, ui: &mut Ui, admin: &Admin, terms: &[Term]) -> CliResult<Vec<String>> {
        let names = self.matching(admin).await?;

        let mut unmatched = Vec::new();
        for term in terms {
            if matches(term.text(), &names)?.is_empty() {
                unmatched.push(term.text().to_owned());
            }
        }

        report_unmatched(ui, admin, &unmatched, self.allows_missing || !names.is_empty()).await?;
        Ok(names)
    }
}

async fn report_unmatched(ui: &mut Ui, admin: &Admin, unmatched: &[String], may_skip: bool) -> CliResult {
    refuse_hidden(admin, unmatched).await?;

    if !may_skip && !unmatched.is_empty() {
        nearest::hint_at_topics(ui, admin, unmatched).await;
        return Err(missing(ui, &format!("Topic '{}'", unmatched.join("' and '"))));
    }

    for name in unmatched {
        // Only a name can be asked for, so an ACL may hide what a pattern matches.
        let why = if topic_name::is_legal(name) {
            "there is no such topic"
        } else {
            "it matches no topic that you are authorized to describe"
        };
        ui.note(&format!("skipping '{name}': {why}"))?;
    }
    Ok(())
}

fn matches(pattern: &str, topics: &[String]) -> CliResult<Vec<String>> {
    let filter =
        TopicFilter::include(pattern).map_err(|why| ApiError::with_class("java.lang.RuntimeException", why))?;

    filter.select(topics.iter().cloned(), false).map_err(CliError::failed)
}

/// Kafka's script would also take these topics, because a dot matches any character.
fn note_lookalikes(ui: &mut Ui, name: &str, found: &[String], terms: &[Term]) -> CliResult {
    let is_named = |topic: &&str| terms.iter().any(|term| term.text() == *topic);
    let others: Vec<_> = found
        .iter()
        .map(String::as_str)
        .filter(|topic| !is_named(topic))
        .collect();
    if others.is_empty() {
        return Ok(());
    }

    ui.print_err(&format!(
        "left alone: {}; to use '{name}' as a regular expression, put it in parentheses",
        others.join(", ")
    ))
}

/// The list of topics omits those that the user is not authorized to describe. Only a request by name reports that.
async fn refuse_hidden(admin: &Admin, unmatched: &[String]) -> CliResult {
    let names: Vec<_> = unmatched
        .iter()
        .filter(|name| topic_name::is_legal(name))
        .cloned()
        .collect();
    if names.is_empty() {
        return Ok(());
    }

    for (name, described) in admin.describe_topics(&names, false).await {
        if let Err(e) = described
            && e.is_authorization()
        {
            let text = format!("not authorized to describe topic '{name}', or it does not exist");
            return Err(ApiError::with_text(e.code, text).into());
        }
    }
    Ok(())
}

/// Kafka says "Topic 't' does not exist as expected".
pub(super) fn missing(ui: &Ui, what: &str) -> CliError {
    CliError::illegal_argument(format!("{what} does not exist{}", ui.worded(" as expected", "")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_split_unless_it_has_brackets() {
        let name = |text: &str| Term::Name(text.to_owned());
        let pattern = |text: &str| Term::Pattern(text.to_owned());

        assert_eq!(Term::list("a.b, c|d-.*,"), [name("a.b"), name("c"), pattern("d-.*")]);
        assert_eq!(Term::list("(a|b)x{1,2}"), [pattern("(a|b)x{1,2}")]);
    }

    #[test]
    fn only_a_shells_wildcards_are_taken_for_a_mistake() {
        let meant = |text: &str| Term::of(text).meant_as_glob();

        assert_eq!(meant("ev-*").as_deref(), Some("ev-.*"));
        assert_eq!(meant("*-v?").as_deref(), Some(".*-v."));
        for regex in ["ev", "ev-.*", "ev.*?", "ev-[0-9]*", "(ev-*)", r"ev\d*"] {
            assert_eq!(meant(regex), None, "{regex}");
        }
    }
}
