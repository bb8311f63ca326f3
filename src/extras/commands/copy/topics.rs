//! Which topics are copied, and under which names.

use std::collections::BTreeSet;

use kt_copy::{SCHEMAS_TOPIC, Source};
use kt_frame::ui::progress;
use kt_frame::{CliError, CliResult};
use kt_java::regex::JavaRegex;
use kt_records::Pattern;

use crate::errors::copy_failed;

#[derive(Debug, clap::Args)]
pub struct TopicArgs {
    /// The topics to copy.
    #[arg(value_name = "TOPIC", value_parser = kt_frame::args::names::parse, value_delimiter = ',')]
    names: Vec<String>,
    /// A topic to copy. May be repeated. Of a backup, the default is all.
    #[arg(long, value_name = "TOPIC", value_parser = kt_frame::args::names::parse, value_delimiter = ',')]
    topic: Vec<String>,
    /// Also the topics whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    include: Option<String>,
    /// Skip the topics whose whole name matches. May be repeated.
    #[arg(long, value_name = "REGEX")]
    pub exclude: Vec<String>,
    /// The name in the target, in which * stands for that in the source. OLD=NEW is for one topic. May be repeated.
    #[arg(long, value_name = "[OLD=]NEW")]
    rename: Vec<String>,
}

/// The patterns of `--include` and `--exclude`.
struct Patterns {
    include: Option<JavaRegex>,
    exclude: Vec<JavaRegex>,
}

impl Patterns {
    fn excludes(&self, name: &str) -> Result<bool, String> {
        for regex in &self.exclude {
            if regex.try_matches(name)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn selects(&self, name: &str) -> Result<bool, String> {
        match &self.include {
            Some(include) => Ok(include.try_matches(name)? && !self.excludes(name)?),
            None => Ok(false),
        }
    }
}

fn gave_up(why: String) -> CliError {
    CliError::usage(format!("--include or --exclude: {why}"))
}

impl TopicArgs {
    /// From here on, it makes no difference how a topic was named.
    pub fn take_words(&mut self) {
        self.topic.append(&mut self.names);
    }

    pub fn default_to_all(&mut self) {
        if self.names.is_empty() && self.topic.is_empty() {
            self.include.get_or_insert_with(|| ".*".to_owned());
        }
    }

    /// Of a backup, the default is all topics.
    fn include(&self, is_backup: bool) -> Option<&str> {
        let default = (is_backup && self.topic.is_empty()).then_some(".*");
        self.include.as_deref().or(default)
    }

    fn patterns(&self, is_backup: bool) -> CliResult<Patterns> {
        let parse = |option: &str, text: &str| {
            JavaRegex::new(text).map_err(|why| CliError::usage(format!("--{option}: {why}")))
        };

        Ok(Patterns {
            include: self.include(is_backup).map(|text| parse("include", text)).transpose()?,
            exclude: self
                .exclude
                .iter()
                .map(|text| parse("exclude", text))
                .collect::<CliResult<_>>()?,
        })
    }

    /// `has_registry` is about the target.
    pub async fn choose(&self, source: &Source, is_backup: bool, has_registry: bool) -> CliResult<Vec<String>> {
        let patterns = self.patterns(is_backup)?;

        let mut names = BTreeSet::new();
        for name in &self.topic {
            if !patterns.excludes(name).map_err(gave_up)? {
                names.insert(name.clone());
            }
        }

        if patterns.include.is_some() {
            let listed = source.list_topics().await.map_err(copy_failed)?;
            for name in self.matching(listed, is_backup)? {
                if has_registry && name == SCHEMAS_TOPIC && !names.contains(&name) {
                    progress::tell(&format!(
                        "skipping topic {name}, which would replace the schemas of the target's registry"
                    ));
                } else {
                    names.insert(name);
                }
            }
        }

        if !names.is_empty() {
            return Ok(names.into_iter().collect());
        }
        match self.include(is_backup) {
            None if self.topic.is_empty() => Err(CliError::usage("name the topics with --topic or --include")),
            Some(pattern) if self.exclude.is_empty() => {
                Err(CliError::failed(format!("no topic of the source matches '{pattern}'")))
            }
            _ => Err(CliError::failed("--exclude leaves no topic to copy")),
        }
    }

    /// Returns the names that match `--include`, and not `--exclude`.
    pub fn matching(&self, names: impl IntoIterator<Item = String>, is_backup: bool) -> CliResult<Vec<String>> {
        let patterns = self.patterns(is_backup)?;

        let mut matching = Vec::new();
        for name in names {
            if patterns.selects(&name).map_err(gave_up)? {
                matching.push(name);
            }
        }
        Ok(matching)
    }

    /// What a copy that follows its source looks for: the topics that were named or match, but not its `copies`
    /// or the `skipped` ones.
    pub fn pattern(&self, copies: BTreeSet<String>, skipped: BTreeSet<String>) -> CliResult<Pattern> {
        let is_backup = false;
        let patterns = self.patterns(is_backup)?;
        let named = self.topic.clone();

        Ok(Pattern::new(move |name| {
            if skipped.contains(name) {
                Ok(false)
            } else if named.iter().any(|named| named == name) {
                Ok(!patterns.excludes(name)?)
            } else {
                Ok(!copies.contains(name) && patterns.selects(name)?)
            }
        }))
    }

    /// Whether topics can be added to these.
    pub fn may_grow(&self, names: &[String]) -> bool {
        self.include.is_some() || self.topic.iter().any(|named| !names.contains(named))
    }

    /// Unless the names `are_all`, a rule may be for a topic that is missing.
    pub fn rename(&self, names: &[String], are_all: bool) -> CliResult<Vec<String>> {
        let rules = Vec::from_iter(
            self.rename
                .iter()
                .map(|rule| rule.split_once('=').unwrap_or(("*", rule))),
        );
        for (n, (old, _)) in rules.iter().enumerate() {
            if are_all && *old != "*" && !names.iter().any(|name| name == old) {
                return Err(CliError::usage(format!("--rename: '{old}' is not among the topics")));
            }
            if rules[..n].iter().any(|(other, _)| other == old) {
                return Err(CliError::usage(format!("--rename gives '{old}' two names")));
            }
        }
        let new = |name: &String| {
            let rule = |wanted: &str| rules.iter().find(|(old, _)| *old == wanted);
            rule(name)
                .or(rule("*"))
                .map_or_else(|| name.clone(), |(_, new)| new.replace('*', name))
        };
        Ok(names.iter().map(new).collect())
    }
}
