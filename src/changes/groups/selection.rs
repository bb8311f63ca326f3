//! Which groups a request is about.

use std::collections::HashSet;

use indexmap::IndexSet;
use kt_client::ApiError;
use kt_client::admin::{Admin, GroupListing, GroupState, GroupType, ListGroupsOptions};
use kt_common::command::Command;
use kt_common::visibility::Visibility;
use kt_formats::boxed;
use kt_formats::check::Truth;
use kt_java::hash::hash_map_order;
use kt_java::regex::JavaRegex;

use super::kinds::{KINDS, find_kinds, kind_of};
use crate::groups::{self, Kind};
use crate::operations::{Error, Front, Warning};
use crate::topics::{PATTERN_CHARACTERS, Term};

#[derive(Clone, Debug)]
pub enum Groups {
    All,
    /// As they were given, so a name may repeat.
    Named(Vec<String>),
    /// Those whose whole name matches this regular expression. At least one must.
    Matching(String),
    /// What a [`super::Narrowing`] has left. Like the matches of a pattern, the user has not named these.
    Selected(Vec<String>),
}

impl Groups {
    pub fn one(name: &str) -> Self {
        Self::Named(vec![name.to_owned()])
    }

    /// Each name once. Empty unless the groups are named.
    pub fn names(&self) -> Vec<String> {
        let Self::Named(names) = self else {
            return Vec::new();
        };

        let distinct: IndexSet<&String> = names.iter().collect();
        distinct.into_iter().cloned().collect()
    }

    /// The name, if exactly one was given. Kafka's CSV then has no column for the group.
    pub fn single(&self) -> Option<&str> {
        match self {
            Self::Named(names) if names.len() == 1 => Some(&names[0]),
            _ => None,
        }
    }

    /// Whether a name looks like a regular expression.
    pub fn may_have_patterns(&self) -> bool {
        matches!(self, Self::Named(names) if names.iter().any(|name| may_be_pattern(name)))
    }

    /// Takes the names that look like regular expressions for that, as commands for topics do. But a group's name can
    /// have any character, so the name of an existing group stays a name.
    #[boxed]
    pub async fn with_patterns_resolved(self, admin: &Admin) -> Result<Self, Error> {
        if !self.may_have_patterns() {
            return Ok(self);
        }
        let listed = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
        let mut existing: Vec<_> = listed.into_iter().map(|group| group.group_id).collect();
        existing.sort();

        let mut names = Vec::new();
        let mut patterns = Vec::new();
        let mut selected = Vec::new();
        for word in self.names() {
            match matches_of_word(&word, &existing)? {
                Some(matches) => {
                    selected.extend(matches);
                    patterns.push(word);
                }
                None => names.push(word),
            }
        }

        match (&patterns[..], names.is_empty()) {
            ([], _) => return Ok(self),
            ([pattern], true) => return Ok(Self::Matching(pattern.clone())),
            _ => {}
        }
        if let Some(missing) = names.iter().find(|name| !existing.contains(name)) {
            return Err(Error::UnlistedGroup(missing.clone()));
        }

        selected.extend(names);
        selected.sort();
        selected.dedup();
        Ok(Self::Selected(selected))
    }

    /// Leaves out the names that no group has, and the patterns that none matches, for `--if-exists`. Returns `None` if
    /// nothing is left. A group that this user may not describe stays, so that its deletion fails.
    #[boxed]
    pub async fn without_missing(self, admin: &Admin) -> Result<Option<Self>, Error> {
        let has_match = async |pattern: &str| {
            let listed = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;

            match Self::Matching(pattern.to_owned()).filter(listed, |group| &group.group_id) {
                Err(Error::NoMatchingGroup(_)) => Ok(false),
                matches => matches.map(|_| true),
            }
        };

        let mut names = match &self {
            Self::Named(_) => self.names(),
            Self::Matching(pattern) => return Ok(has_match(pattern).await?.then_some(self)),
            Self::All | Self::Selected(_) => return Ok(Some(self)),
        };

        for word in find_kinds(admin, &names, &KINDS).await?.missing {
            let is_pattern = may_be_pattern(&word) && JavaRegex::new(&word).is_ok();
            if is_pattern {
                Term::Pattern(word.clone()).refuse_glob()?;
            }
            if !is_pattern || !has_match(&word).await? {
                names.retain(|name| *name != word);
            }
        }
        Ok((!names.is_empty()).then_some(Self::Named(names)))
    }

    /// Keeps the items whose group is selected.
    pub fn filter<T>(&self, mut items: Vec<T>, name_of: fn(&T) -> &String) -> Result<Vec<T>, Error> {
        match self {
            Self::All => Ok(items),
            Self::Named(names) | Self::Selected(names) => {
                let names: HashSet<_> = names.iter().collect();
                items.retain(|item| names.contains(name_of(item)));
                Ok(items)
            }
            Self::Matching(pattern) => {
                let regex = JavaRegex::new(pattern).map_err(|why| Error::illegal_argument(&why.to_string()))?;

                let mut matching = Vec::new();
                for item in items {
                    if regex.try_matches(name_of(&item)).map_err(Error::CostlyPattern)? {
                        matching.push(item);
                    }
                }
                if matching.is_empty() {
                    return Err(Error::NoMatchingGroup(pattern.clone()));
                }
                Ok(matching)
            }
        }
    }

    /// The ids of the groups, each once.
    #[boxed]
    pub async fn resolve(&self, admin: &Admin, kind: Kind) -> Result<Vec<String>, Error> {
        if let Self::Named(_) = self {
            return Ok(self.names());
        }

        let listed = self.list_all(admin, kind).await?;
        self.filter(listed.into_iter().map(|group| group.group_id).collect(), |name| name)
    }

    /// All groups of a kind, in Kafka's order. The list may be incomplete as long as it has the named ones.
    #[boxed]
    pub async fn list_all(&self, admin: &Admin, kind: Kind) -> Result<Vec<GroupListing>, Error> {
        let listed = list_in_kafkas_order(admin, kind, kind.types(), Vec::new()).await;
        let listed = listed.map_err(|cause| Error::Listing { kind, cause })?;

        let named = self.names();
        let ids: HashSet<&String> = listed.iter().map(|group| &group.group_id).collect();
        if !named.is_empty() && named.iter().all(|name| ids.contains(name)) {
            // The request is about these groups alone, so others that are offline do not matter.
            admin.observer().take_gaps();
        }

        Ok(listed)
    }

    /// Names what a request for groups of one kind leaves out: groups of other kinds, and those that ACLs hide. Brokers
    /// omit the groups that a user may not describe from their lists, without an error.
    pub(super) async fn warn_of_left_out(&self, admin: &Admin, kind: Kind, front: &mut dyn Front) {
        if let Self::Named(_) = self {
            return;
        }

        let all = ListGroupsOptions::default();
        let (sees_all, listed) = tokio::join!(Visibility::lists_all_groups(admin), admin.list_groups(&all));
        if matches!(sees_all, Truth::No) {
            front.warn(Warning::OnlyVisibleGroups);
        }

        // The request itself reports a list that fails, and a pattern without a match.
        let selected = self.filter(listed.unwrap_or_default().groups, |group| &group.group_id);
        let selected = selected.unwrap_or_default();

        for other in KINDS.into_iter().filter(|other| *other != kind) {
            let of_kind = selected.iter().filter(|group| kind_of(group) == Some(other));
            let mut groups: Vec<_> = of_kind.map(|group| group.group_id.clone()).collect();
            groups.sort();

            if !groups.is_empty() {
                front.warn(Warning::OtherKind { kind: other, groups });
            }
        }
    }

    pub(super) fn add_to(&self, command: Command) -> Command {
        match self {
            Self::All => command.flag("all-groups"),
            Self::Named(names) | Self::Selected(names) => command.options("group", names),
            Self::Matching(pattern) => command.option("regex", pattern),
        }
    }
}

fn may_be_pattern(word: &str) -> bool {
    word.contains(PATTERN_CHARACTERS)
}

/// The groups that a word matches, or `None` if it is a name.
fn matches_of_word(word: &str, existing: &[String]) -> Result<Option<Vec<String>>, Error> {
    if !may_be_pattern(word) || existing.iter().any(|name| name == word) {
        return Ok(None);
    }

    Term::Pattern(word.to_owned()).refuse_glob()?;
    if JavaRegex::new(word).is_err() {
        return Ok(None);
    }

    match Groups::Matching(word.to_owned()).filter(existing.to_vec(), |name| name) {
        // A reset may be about to create a group such as `app[1]` or `auth0|42`.
        Err(Error::NoMatchingGroup(_)) if !word.contains('*') && !word.contains(".+") => Ok(None),
        matches => matches.map(Some),
    }
}

/// The groups with one of the types and states. An empty list allows all.
#[boxed]
pub async fn list_in_kafkas_order(
    admin: &Admin,
    kind: Kind,
    types: Vec<GroupType>,
    states: Vec<GroupState>,
) -> Result<Vec<GroupListing>, ApiError> {
    let listings = groups::list(admin, kind, types, states).await?;

    Ok(hash_map_order(listings, |group| &group.group_id))
}
