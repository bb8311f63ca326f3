//! The strict mode of the rarer scripts, whose parsers take any option with any verb, and any number of times.

use super::strict::{Replacement, drop_repeated};
use super::syntax::Takes;
use super::tokens::GivenOption;
use super::{Line, Mistake};
use crate::Tool;
use crate::args::tool::Grammar;

/// The options in which an empty value would select nothing, or everything.
const NAMES: [&str; 6] = [
    "application-id",
    "context",
    "group",
    "topic",
    "topic-list",
    "transactional-id",
];

/// The options of argparse4j's tools that collect their values. Of any other, only the last value applies.
const COLLECTED: [&str; 7] = [
    "add-scram",
    "command-property",
    "feature",
    "map",
    "plugin-location",
    "plugin-path",
    "worker-config",
];

/// These name a part of what a verb deletes. Without them, it would delete more than its user means.
const NARROWING: [&str; 6] = [
    "delete-internal-topic",
    "input-topic",
    "interval",
    "match",
    "metrics",
    "topic",
];

const RESET_OPTIONS: &[&str] = &[
    "by-duration",
    "execute",
    "export",
    "from-file",
    "shift-by",
    "to-current",
    "to-datetime",
    "to-earliest",
    "to-latest",
    "to-offset",
    "undo-file",
];

/// Options that only some verbs of a script obey.
struct Scope {
    scripts: &'static [&'static str],
    options: &'static [&'static str],
    verbs: &'static [&'static str],
}

const fn scope(
    scripts: &'static [&'static str],
    options: &'static [&'static str],
    verbs: &'static [&'static str],
) -> Scope {
    Scope {
        scripts,
        options,
        verbs,
    }
}

const GROUPS: &[&str] = &["share-groups", "streams-groups"];
const METRICS: &[&str] = &["client-metrics"];
const TOKENS: &[&str] = &["delegation-tokens"];

#[rustfmt::skip] // one per line
const SCOPES: &[Scope] = &[
    scope(GROUPS, RESET_OPTIONS, &["reset-offsets"]),
    scope(GROUPS, &["all-groups", "group"], &["describe", "delete", "delete-offsets", "reset-offsets"]),
    scope(GROUPS, &["all-input-topics", "input-topic", "topic"], &["delete-offsets", "reset-offsets"]),
    scope(GROUPS, &["all-topics", "delete-internal-topic"], &["reset-offsets"]),
    scope(GROUPS, &["delete-all-internal-topics"], &["delete", "reset-offsets"]),
    scope(GROUPS, &["members", "offsets", "topology", "verbose"], &["describe"]),
    scope(GROUPS, &["state"], &["describe", "list"]),
    scope(METRICS, &["generate-name", "interval", "match", "metrics"], &["alter"]),
    scope(METRICS, &["name"], &["alter", "delete", "describe"]),
    scope(TOKENS, &["expiry-time-period"], &["expire"]),
    scope(TOKENS, &["hmac"], &["expire", "renew"]),
    scope(TOKENS, &["max-life-time-period", "renewer-principal"], &["create"]),
    scope(TOKENS, &["owner-principal"], &["create", "describe"]),
    scope(TOKENS, &["renew-time-period"], &["renew"]),
];

pub(super) fn check(line: &mut Line, tool: &Tool) -> Result<(), Mistake> {
    let mut seen = Vec::new();

    line.replace_options(|line, option| {
        let Some(long) = &option.long else {
            return Ok(None);
        };
        check_scope(line, long)?;

        match &option.value {
            Some(value) if NAMES.contains(&long.as_str()) && value.trim().is_empty() => {
                Err(Mistake::EmptyName(long.clone()))
            }
            Some(_) if matches!(tool.grammar, Grammar::Own) => check_overridden(line, option, &mut seen),
            Some(_) => Ok(None),
            None => Ok(drop_repeated(line, option, &mut seen)),
        }
    })
}

fn check_scope(line: &mut Line, long: &str) -> Result<(), Mistake> {
    let scope = SCOPES
        .iter()
        .find(|scope| scope.scripts.contains(&line.name) && scope.options.contains(&long));
    let (Some(scope), Some(verb)) = (scope, &line.verb) else {
        return Ok(());
    };
    if scope.verbs.contains(&verb.name.as_str()) {
        return Ok(());
    }

    if verb.name == "delete" && NARROWING.contains(&long) {
        return Err(Mistake::OptionOfOtherVerb {
            option: long.to_owned(),
            verb: "delete",
            belongs_to: scope.verbs.to_vec(),
        });
    }

    let warning = format!("warning: --{long} has no effect on 'kt {} {}'", line.name, verb.name);
    line.notes.warnings_after_success.push(warning);
    Ok(())
}

fn check_overridden(line: &mut Line, option: &GivenOption, seen: &mut Vec<GivenOption>) -> Replacement {
    let long = option.long.as_deref().unwrap_or_default();
    let is_repeatable = COLLECTED.contains(&long) || line.takes(Some(long)) == Some(Takes::SeveralValues);

    if !is_repeatable && seen.iter().any(|earlier| earlier.long == option.long) {
        line.warn(format!(
            "warning: --{long} was given twice, and only its last value applies"
        ));
    }
    seen.push(option.clone());
    Ok(None)
}
