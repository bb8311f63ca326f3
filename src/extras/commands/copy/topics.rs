//! Which topics are copied, and under which names.

use std::collections::BTreeSet;

use kt_copy::{SCHEMAS_TOPIC, Source};
use kt_frame::ui::progress;
use kt_frame::{CliError, CliResult};
use kt_java::regex::JavaRegex;
use kt_ops::records::Pattern;

use crate::errors::copy_failed;

#[derive(Debug, clap::Args)]
pub struct TopicArgs {
    /// A topic to copy. May be repeated. Of a backup, the default is all.
    #[arg(long, value_name = "TOPIC", value_parser = kt_frame::args::names::parse, value_delimiter = ',')]
    topic: Vec<String>,
    /// Also the topics whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    include: Option<String>,
    /// The name in the target, in which * stands for that in the source. OLD=NEW is for one topic. May be repeated.
    #[arg(long, value_name = "[OLD=]NEW")]
    rename: Vec<String>,
}

impl TopicArgs {
    /// `has_registry` is about the target.
    pub async fn choose(&self, source: &Source, is_backup: bool, has_registry: bool) -> CliResult<Vec<String>> {
        let mut names = BTreeSet::from_iter(self.topic.iter().cloned());
        let pattern = self
            .include
            .as_deref()
            .or((is_backup && names.is_empty()).then_some(".*"));
        if let Some(pattern) = pattern {
            let invalid = |why| CliError::usage(format!("--include: {why}"));
            let regex = JavaRegex::new(pattern).map_err(|why| invalid(why.to_string()))?;
            for name in source.list_topics().await.map_err(copy_failed)? {
                if regex.try_matches(&name).map_err(|why| invalid(why.to_string()))? {
                    match has_registry && name == SCHEMAS_TOPIC && !names.contains(&name) {
                        true => progress::tell(&format!(
                            "skipping topic {name}, which would replace the schemas of the target's registry"
                        )),
                        false => drop(names.insert(name)),
                    }
                }
            }
        }
        match (names.is_empty(), pattern) {
            (false, _) => Ok(names.into_iter().collect()),
            (true, Some(pattern)) => Err(CliError::failed(format!("no topic of the source matches '{pattern}'"))),
            (true, None) => Err(CliError::usage("name the topics with --topic or --include")),
        }
    }

    /// What a copy that follows its source looks for: the topics that were named or match, but not its `copies`
    /// or the `skipped` ones.
    pub fn pattern(&self, copies: BTreeSet<String>, skipped: BTreeSet<String>) -> CliResult<Pattern> {
        let invalid = |why| CliError::usage(format!("--include: {why}"));
        let regex = self
            .include
            .as_deref()
            .map(JavaRegex::new)
            .transpose()
            .map_err(invalid)?;
        let named = self.topic.clone();
        Ok(Pattern::new(move |name| match &regex {
            _ if skipped.contains(name) => Ok(false),
            _ if named.iter().any(|named| named == name) => Ok(true),
            Some(regex) if !copies.contains(name) => regex.try_matches(name),
            _ => Ok(false),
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
