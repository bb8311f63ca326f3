//! What somebody may do in one cluster. What no role allows is refused.

use std::sync::Arc;

use serde::Deserialize;

use super::Person;
use super::mask::{Field, Mask};
use super::quotes::AUDIT_FIELDS;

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
    pub const NAMES: [(Self, &'static str); 4] = [
        (Self::Look, "look"),
        (Self::Read, "read"),
        (Self::Write, "write"),
        (Self::Change, "change"),
    ];

    pub fn verb(self) -> &'static str {
        match self {
            Self::Look => "view",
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

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether some name matches both patterns.
    pub fn overlaps(&self, other: &Self) -> bool {
        let Some(((prefix, suffix), (other_prefix, other_suffix))) = self.affixes().zip(other.affixes()) else {
            return self.matches(&other.0) || other.matches(&self.0);
        };

        (prefix.starts_with(other_prefix) || other_prefix.starts_with(prefix))
            && (suffix.ends_with(other_suffix) || other_suffix.ends_with(suffix))
    }

    /// The text before the first `*` and after the last.
    fn affixes(&self) -> Option<(&str, &str)> {
        Some((self.0.split_once('*')?.0, self.0.rsplit_once('*')?.1))
    }

    /// Email addresses ignore case, but opaque ids do not. Unicode's case folding would let the Kelvin sign pass as `k`.
    fn matches_user(&self, user: &str) -> bool {
        if user.contains('@') {
            Self(self.0.to_ascii_lowercase()).matches(&user.to_ascii_lowercase())
        } else {
            self.matches(user)
        }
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
    pub masks: Vec<Mask>,
    pub line: super::file::Line,
}

impl Role {
    pub fn applies_in(&self, cluster: &str) -> bool {
        self.clusters.iter().any(|pattern| pattern.matches(cluster))
    }

    fn allows_everywhere(&self, right: Right) -> bool {
        self.has(right) && self.names.iter().any(|pattern| pattern.0 == "*")
    }

    fn has(&self, right: Right) -> bool {
        right == Right::Look || self.rights.contains(&right)
    }

    pub fn allows(&self, right: Right, name: &str) -> bool {
        self.has(right) && self.names.iter().any(|pattern| pattern.matches(name))
    }
}

#[derive(Clone, Debug)]
pub enum Rights {
    /// Of whoever has the token.
    All,
    Of {
        roles: Vec<Arc<Role>>,
        /// The audit topic, if the search terms in it are masked.
        audit_topic: Option<Arc<str>>,
    },
}

impl Rights {
    pub fn of(person: Option<&Person>, roles: &[Arc<Role>], cluster: &str) -> Self {
        let Some(person) = person else { return Self::All };
        let is_own = |role: &&Arc<Role>| {
            role.users.iter().any(|user| user.matches_user(&person.name))
                || role.groups.iter().any(|group| person.groups.contains(group))
        };
        Self::Of {
            roles: roles
                .iter()
                .filter(is_own)
                .filter(|role| role.applies_in(cluster))
                .cloned()
                .collect(),
            audit_topic: None,
        }
    }

    /// Whether no record of the cluster is forbidden or masked.
    pub fn read_everything(&self) -> bool {
        self.any(|role| role.allows_everywhere(Right::Read) && role.masks.is_empty())
    }

    pub fn roles(&self) -> &[Arc<Role>] {
        match self {
            Self::All => &[],
            Self::Of { roles, .. } => roles,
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
        self.any(|role| role.allows_everywhere(right))
    }

    /// Nothing if one role may read the topic without masks, and otherwise what any role masks.
    pub fn masks(&self, topic: &str) -> Vec<&Field> {
        let applies = |mask: &Mask| mask.topics.matches(topic);
        let mut fields = Vec::new();

        if !self.any(|role| role.allows(Right::Read, topic) && !role.masks.iter().any(applies)) {
            let masks = self.roles().iter().flat_map(|role| &role.masks);
            fields.extend(masks.filter(|mask| applies(mask)).map(|mask| &mask.field));
        }

        if matches!(self, Self::Of { audit_topic: Some(name), .. } if **name == *topic) {
            fields.extend(AUDIT_FIELDS.iter());
        }
        fields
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
