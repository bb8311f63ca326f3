//! Which topics a request is about.

use std::collections::{BTreeSet, HashSet};

use kt_client::admin::{Admin, Items};
use kt_client::{ApiError, topic_name};
use kt_common::command::Command;
use kt_formats::boxed;
use kt_formats::topic_name::is_internal;
use kt_formats::wire::ErrorCode;

use super::filter::{TopicFilter, matches_of_names, spells_out};
use crate::operations::{Error, Front, Warning};
use crate::plan::{Change, Plan};

#[derive(Clone, Debug)]
pub struct Selection {
    pub topics: Topics,
    pub excludes_internal: bool,
    /// `--if-exists`
    pub allows_missing: bool,
}

#[derive(Clone, Debug)]
pub enum Topics {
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
pub enum Term {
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

    /// A regular expression that matches the same topics. The dots of a name match only dots.
    pub fn regex(&self) -> String {
        match self {
            Self::Name(name) => name.replace('.', "[.]"),
            Self::Pattern(pattern) => pattern.clone(),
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

    /// Keeps a change from selecting other names than the user has in mind.
    pub fn refuse_glob(&self) -> Result<(), Error> {
        match self.meant_as_glob() {
            Some(meant) => Err(Error::Glob {
                typed: self.text().to_owned(),
                meant,
            }),
            None => Ok(()),
        }
    }
}

fn is_in_names(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "._-".contains(letter)
}

impl Selection {
    /// Exactly this topic, which must exist.
    pub fn one(name: &str) -> Self {
        Self {
            topics: Topics::Terms(vec![Term::Name(name.to_owned())]),
            excludes_internal: false,
            allows_missing: false,
        }
    }

    /// The topics that match, sorted. None need to.
    #[boxed]
    pub async fn matching(&self, admin: &Admin) -> Result<Vec<String>, Error> {
        let all = self.visible(admin).await?;

        match &self.topics {
            Topics::All => Ok(all),
            Topics::KafkaPattern(pattern) | Topics::Name(pattern) => matches(pattern, &all),
            Topics::Lenient(terms) | Topics::Terms(terms) | Topics::Alternatives(terms) => {
                let selected: BTreeSet<_> = matches_by_term(terms, &all)?.into_iter().flatten().collect();
                Ok(selected.into_iter().collect())
            }
        }
    }

    /// The topics that are meant, sorted. All names are checked before any is returned.
    #[boxed]
    pub async fn existing(&self, admin: &Admin, front: &mut dyn Front) -> Result<Vec<String>, Error> {
        let pattern = match &self.topics {
            Topics::Terms(terms) | Topics::Alternatives(terms) => return self.resolve(admin, front, terms).await,
            Topics::Lenient(terms) => return self.resolve_leniently(admin, front, terms).await,
            Topics::Name(name) => return self.resolve_leniently(admin, front, &[Term::Name(name.clone())]).await,
            Topics::KafkaPattern(pattern) => pattern.as_str(),
            Topics::All => "",
        };

        let names = self.matching(admin).await?;
        if names.is_empty() && !pattern.is_empty() && !self.allows_missing {
            return Err(Error::MissingTopics(vec![pattern.to_owned()]));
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

    /// Whether the user has spelled this topic out, so that it is not merely the match of a pattern.
    pub fn names(&self, topic: &str) -> bool {
        self.terms().iter().any(|term| spells_out(term.text(), topic))
    }

    /// Whether these are just the topics that the user has named, so that none can be a surprise.
    pub fn is_exactly(&self, names: &[String]) -> bool {
        match (&self.topics, names) {
            (Topics::Terms(terms), [name]) => terms[..] == [Term::Name(name.clone())],
            _ => false,
        }
    }

    /// With `--if-exists`, drops the results of the topics that another client has deleted since they were listed.
    pub(super) fn skip_vanished<C>(&self, results: &mut Items<C, ()>, name_of: fn(&C) -> &str, front: &mut dyn Front) {
        if !self.allows_missing {
            return;
        }

        let vanished = results.extract_if(
            ..,
            |(_, result)| matches!(result, Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
        );
        for (change, _) in vanished {
            front.warn(Warning::VanishedTopic(name_of(&change).to_owned()));
        }
    }

    /// Makes a plan for these topics all or none. With `--if-exists`, a topic that has vanished stops nothing.
    pub(super) fn all_or_none<C: Change>(&self, plan: Plan<C>) -> Plan<C> {
        if self.allows_missing {
            return plan.all_or_none_except(|e| e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        }

        plan.all_or_none()
    }

    pub(super) fn add_to(&self, command: Command) -> Command {
        let command = match &self.topics {
            Topics::All => command.word(".*"),
            Topics::KafkaPattern(text) => command.word(format!("({text})")),
            Topics::Name(name) => command.word(name),
            Topics::Lenient(terms) | Topics::Terms(terms) | Topics::Alternatives(terms) => {
                command.words(terms.iter().map(Term::text))
            }
        };

        command.flag_if(self.allows_missing, "if-exists")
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
    async fn visible(&self, admin: &Admin) -> Result<Vec<String>, Error> {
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

    async fn resolve(&self, admin: &Admin, front: &mut dyn Front, terms: &[Term]) -> Result<Vec<String>, Error> {
        let all = self.visible(admin).await?;
        let mut selected = BTreeSet::new();
        let mut unmatched = Vec::new();
        let given: HashSet<_> = terms.iter().map(Term::text).collect();

        for (term, mut found) in terms.iter().zip(matches_by_term(terms, &all)?) {
            if let Term::Name(name) = term {
                note_lookalikes(front, name, &found, &given);
                found.retain(|topic| topic == name);
            }

            if found.is_empty() {
                unmatched.push(term.text().to_owned());
            }
            selected.extend(found);
        }

        let has_alternative = matches!(self.topics, Topics::Alternatives(_)) && !selected.is_empty();
        report_unmatched(admin, front, &unmatched, self.allows_missing || has_alternative).await?;
        Ok(selected.into_iter().collect())
    }

    async fn resolve_leniently(
        &self,
        admin: &Admin,
        front: &mut dyn Front,
        terms: &[Term],
    ) -> Result<Vec<String>, Error> {
        let names = self.matching(admin).await?;

        let mut unmatched = Vec::new();
        for (term, found) in terms.iter().zip(matches_by_term(terms, &names)?) {
            if found.is_empty() {
                unmatched.push(term.text().to_owned());
            }
        }

        report_unmatched(admin, front, &unmatched, self.allows_missing || !names.is_empty()).await?;
        Ok(names)
    }
}

async fn report_unmatched(
    admin: &Admin,
    front: &mut dyn Front,
    unmatched: &[String],
    may_skip: bool,
) -> Result<(), Error> {
    refuse_hidden(admin, unmatched).await?;

    if !may_skip && !unmatched.is_empty() {
        return Err(Error::MissingTopics(unmatched.to_vec()));
    }

    for name in unmatched {
        front.warn(if topic_name::is_legal(name) {
            Warning::MissingTopic(name.clone())
        } else {
            Warning::UnmatchedPattern(name.clone())
        });
    }
    Ok(())
}

fn matches(pattern: &str, topics: &[String]) -> Result<Vec<String>, Error> {
    select(TopicFilter::include(pattern), topics)
}

fn select(filter: Result<TopicFilter, String>, topics: &[String]) -> Result<Vec<String>, Error> {
    let filter = filter.map_err(|why| ApiError::with_class("java.lang.RuntimeException", why))?;

    filter
        .select(topics.iter().cloned(), false)
        .map_err(Error::CostlyPattern)
}

/// The topics that each term matches as a regular expression, in the order of `terms`.
fn matches_by_term(terms: &[Term], topics: &[String]) -> Result<Vec<Vec<String>>, Error> {
    let names = terms.iter().filter(|term| matches!(term, Term::Name(_)));
    let by_name = matches_of_names(names.map(Term::text), topics);

    let mut by_term = Vec::new();
    for term in terms {
        by_term.push(match term {
            Term::Name(name) => by_name[name.as_str()].clone(),
            Term::Pattern(pattern) => select(TopicFilter::of_term(pattern), topics)?,
        });
    }
    Ok(by_term)
}

fn note_lookalikes(front: &mut dyn Front, name: &str, found: &[String], given: &HashSet<&str>) {
    let mut others = found.to_vec();
    others.retain(|topic| !given.contains(topic.as_str()));

    if !others.is_empty() {
        front.warn(Warning::Lookalikes {
            name: name.to_owned(),
            others,
        });
    }
}

/// The list of topics omits those that the user is not authorized to describe. Only a request by name reports that.
async fn refuse_hidden(admin: &Admin, unmatched: &[String]) -> Result<(), Error> {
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
