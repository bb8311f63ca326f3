//! What somebody may do in one cluster. What no role allows is refused.

use std::sync::Arc;

use serde::Deserialize;

use super::Person;
use super::mask::Field;

/// Each includes `Look`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Right {
    Look,
    Read,
    Write,
    Change,
}

impl Right {
    pub fn verb(self) -> &'static str {
        match self {
            Self::Look => "look at",
            Self::Read => "read the records of",
            Self::Write => "write records to",
            Self::Change => "change",
        }
    }
}

/// `*` stands for any text, and all else for itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern(String);

impl Pattern {
    pub fn new(text: &str) -> Self {
        Self(text.to_owned())
    }

    /// A regular expression would match nothing, and so mask nothing.
    pub fn of_topics(text: &str) -> Result<Self, &'static str> {
        let is_valid = !text.is_empty()
            && !text.starts_with(".*")
            && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-*".contains(c));
        is_valid
            .then(|| Self::new(text))
            .ok_or("write the name of a topic, in which * stands for any text")
    }

    pub fn matches(&self, name: &str) -> bool {
        let mut parts = self.0.split('*');
        let rest = name.strip_prefix(parts.next().unwrap_or_default());
        let Some(last) = parts.next_back() else {
            return rest == Some("");
        };
        let middle = rest.and_then(|rest| rest.strip_suffix(last));
        middle
            .and_then(|middle| parts.try_fold(middle, |rest, part| Some(rest.split_once(part)?.1)))
            .is_some()
    }
}

#[derive(Debug)]
pub struct Role {
    pub name: String,
    pub users: Vec<Pattern>,
    pub groups: Vec<String>,
    pub clusters: Vec<Pattern>,
    pub names: Vec<Pattern>,
    pub rights: Vec<Right>,
    /// Each field with its topics.
    pub masks: Vec<(Pattern, Field)>,
}

impl Role {
    fn has(&self, right: Right) -> bool {
        right == Right::Look || self.rights.contains(&right)
    }

    fn allows(&self, right: Right, name: &str) -> bool {
        self.has(right) && self.names.iter().any(|pattern| pattern.matches(name))
    }
}

#[derive(Clone, Debug)]
pub enum Rights {
    /// Of whoever has the token.
    All,
    Of(Vec<Arc<Role>>),
}

impl Rights {
    pub fn of(person: Option<&Person>, roles: &[Arc<Role>], cluster: &str) -> Self {
        let Some(person) = person else { return Self::All };
        let is_own = |role: &&Arc<Role>| {
            role.users.iter().any(|user| user.matches(&person.name))
                || role.groups.iter().any(|group| person.groups.contains(group))
        };
        Self::Of(
            roles
                .iter()
                .filter(is_own)
                .filter(|role| role.clusters.iter().any(|pattern| pattern.matches(cluster)))
                .cloned()
                .collect(),
        )
    }

    pub fn roles(&self) -> &[Arc<Role>] {
        match self {
            Self::All => &[],
            Self::Of(roles) => roles,
        }
    }

    fn any(&self, test: impl Fn(&Role) -> bool) -> bool {
        matches!(self, Self::All) || self.roles().iter().any(|role| test(role))
    }

    pub fn allow(&self, right: Right, name: &str) -> bool {
        self.any(|role| role.allows(right, name))
    }

    /// A subject also goes by the name of its topic.
    pub fn allow_subject(&self, right: Right, subject: &str) -> bool {
        self.allow(right, subject)
            || subject
                .strip_suffix("-value")
                .or(subject.strip_suffix("-key"))
                .is_some_and(|topic| self.allow(right, topic))
    }

    pub fn allow_somewhere(&self, right: Right) -> bool {
        self.any(|role| role.has(right))
    }

    pub fn allow_everywhere(&self, right: Right) -> bool {
        self.any(|role| role.has(right) && role.names.iter().any(|pattern| pattern.0 == "*"))
    }

    /// Nothing if one role may read the topic without masks, and otherwise what any role masks.
    pub fn masks(&self, topic: &str) -> Vec<&Field> {
        let is_meant = |(topics, _): &&(Pattern, Field)| topics.matches(topic);
        if self.any(|role| role.allows(Right::Read, topic) && !role.masks.iter().any(|mask| is_meant(&mask))) {
            return Vec::new();
        }
        self.roles()
            .iter()
            .flat_map(|role| &role.masks)
            .filter(is_meant)
            .map(|(_, field)| field)
            .collect()
    }
}

#[test]
fn only_a_star_is_special() {
    for (pattern, name, matches) in [
        ("a", "a", true),
        ("a", "ab", false),
        ("a.*", "ab", false),
        ("a*a", "a", false),
        ("*", "", true),
        ("a*b*c", "axbxc", true),
        ("a*c*c", "ac", false),
        ("*@x.org", "a@x.org.evil", false),
    ] {
        assert_eq!(Pattern::new(pattern).matches(name), matches, "{pattern} {name}");
    }
}
