//! The commands and scripts of all [`parts`], and how a name leads to one of them.

use super::aliases;
use crate::args::tool::{Grammar, Purpose, Tool};
use crate::definition::{Command, Effect, Example, Noun};
use crate::parts;

/// The scripts that serve until they are stopped.
const SERVERS: [&str; 4] = ["connect-distributed", "connect-standalone", "mirror", "server-start"];

/// What a command line leads to.
#[derive(Clone, Copy, Debug)]
pub enum Target {
    Command(&'static Command),
    /// One of the rarer scripts, which keep Kafka's parser under `kt`.
    Script(&'static Tool),
    /// A noun without a verb.
    Noun(&'static str),
}

impl Target {
    pub fn name(self) -> &'static str {
        match self {
            Self::Command(command) => command.name,
            Self::Script(tool) => tool.names[0],
            Self::Noun(name) => name,
        }
    }

    pub fn summary(self) -> &'static str {
        match self {
            Self::Command(command) => command.summary(),
            Self::Script(tool) => tool.summary,
            Self::Noun(name) => noun(name).map_or("", |noun| noun.about),
        }
    }

    pub fn purpose(self) -> Purpose {
        match self {
            Self::Command(command) => noun(command.noun()).map_or(command.purpose, |noun| noun.purpose),
            Self::Script(tool) => tool.purpose,
            Self::Noun(name) => noun(name).map_or(Purpose::Cluster, |noun| noun.purpose),
        }
    }

    pub fn effect(self) -> Effect {
        match self {
            Self::Command(command) => command.effect,
            Self::Script(tool) => effect_of_script(tool),
            Self::Noun(_) => Effect::Other,
        }
    }

    /// Whether it is a script that reads its raw arguments.
    pub fn has_own_parser(self) -> bool {
        matches!(self, Self::Script(tool) if !matches!(tool.grammar, Grammar::JoptSimple | Grammar::JoptSimpleWithPrefix(_)))
    }
}

fn effect_of_script(tool: &Tool) -> Effect {
    match (tool.names[0], tool.purpose) {
        (name, _) if SERVERS.contains(&name) => Effect::Exclusive,
        ("broker-api-versions" | "jmx" | "replica-verification", _) => Effect::Other,
        ("transactions", _) => Effect::Plans,
        (_, Purpose::Topics | Purpose::Groups | Purpose::Cluster | Purpose::Security) => Effect::Plans,
        _ => Effect::Other,
    }
}

pub fn nouns() -> impl Iterator<Item = &'static Noun> {
    parts::composition().nouns.iter().copied()
}

pub fn commands_without_verbs() -> impl Iterator<Item = &'static Command> {
    parts::composition().commands.iter().copied()
}

/// The scripts that have help, completions and man pages.
pub fn listed_scripts() -> impl Iterator<Item = &'static Tool> {
    parts::composition().scripts.iter().copied()
}

/// All scripts, including those that `kt` cannot run.
pub fn all_scripts() -> impl Iterator<Item = &'static Tool> {
    let unlisted = parts::parts().iter().flat_map(|part| part.unlisted_scripts);

    listed_scripts().chain(unlisted.copied().flatten().copied())
}

/// Finds a script by its file name without `.sh`.
pub fn find_script(name: &str) -> Option<&'static Tool> {
    all_scripts().find(|tool| is_file_name_of(tool, name))
}

/// A tool that stands in for a missing command has no file name.
fn is_file_name_of(tool: &Tool, name: &str) -> bool {
    !name.is_empty() && tool.script == name
}

/// All clap commands, including the verbs of nouns.
pub fn commands() -> impl Iterator<Item = &'static Command> {
    let verbs = nouns().flat_map(|noun| noun.verbs);

    verbs.copied().chain(commands_without_verbs())
}

pub(crate) fn command(name: &str) -> Option<&'static Command> {
    commands().find(|command| command.name == name)
}

pub(crate) fn noun(name: &str) -> Option<&'static Noun> {
    nouns().find(|noun| noun.name == name)
}

/// The script that has this name under `kt`, even if a clap command takes its place there.
pub fn script(name: &str) -> Option<&'static Tool> {
    all_scripts().find(|tool| tool.names[0] == name)
}

/// The scripts that run with Kafka's parser under `kt`.
pub fn rarer_scripts() -> impl Iterator<Item = &'static Tool> {
    listed_scripts().filter(|tool| matches!(target(tool.names[0], None), Target::Script(_)))
}

/// Whether the arguments are not for `kt` to read, like those of `kt run-class`.
pub fn passes_arguments_on(name: &str) -> bool {
    let is_listed = listed_scripts().any(|tool| tool.names[0] == name);

    !is_listed && script(name).is_some()
}

pub fn target(name: &'static str, verb: Option<&str>) -> Target {
    let with_verb = verb.and_then(|verb| command(&format!("{name} {verb}")));
    if let Some(command) = with_verb.or_else(|| command(name)) {
        return Target::Command(command);
    }

    match script(name) {
        Some(tool) if !is_replaced(tool) => Target::Script(tool),
        _ => Target::Noun(name),
    }
}

/// Whether a noun has all the verbs of a script.
fn is_replaced(tool: &Tool) -> bool {
    let Some(noun) = noun(tool.names[0]) else {
        return false;
    };

    let actions = tool.verbs.iter().map(|action| action.name);
    let mut verbs = actions.chain(tool.commands.iter().map(|command| command.name));
    verbs.all(|verb| noun.verbs.iter().any(|command| command.last_word() == verb))
}

/// The name of what is called `typed`: by that name, by its singular, by an alias, or by the file name of its script.
pub fn canonical_name(typed: &str) -> Option<&'static str> {
    exact_name(typed).or_else(|| exact_name(&format!("{typed}s")))
}

/// Like [`canonical_name`]. Before one of its verbs, the singular of a noun wins over a command: `kt broker list`.
pub(super) fn name_before(typed: &str, next: Option<&String>) -> Option<&'static str> {
    let is_verb = |verb: &&Command| {
        next.is_some_and(|next| next == verb.last_word() || aliases::verbs(next).contains(&verb.last_word()))
    };

    match noun(&format!("{typed}s")) {
        Some(plural) if plural.verbs.iter().any(is_verb) => Some(plural.name),
        _ => canonical_name(typed),
    }
}

fn exact_name(typed: &str) -> Option<&'static str> {
    let is_called = |name: &str, aliases: &[&str]| name == typed || aliases.contains(&typed);

    if let Some(noun) = nouns().find(|noun| is_called(noun.name, noun.aliases)) {
        return Some(noun.name);
    }
    if let Some(command) = commands_without_verbs().find(|command| is_called(command.name, command.aliases)) {
        return Some(command.name);
    }

    let file_name = typed.trim_end_matches(".sh");
    let mut scripts = all_scripts();
    let script = scripts.find(|tool| tool.names.contains(&typed) || is_file_name_of(tool, file_name))?;
    Some(script.names[0])
}

/// What `kt help --all` lists: nouns, commands and scripts, and the verbs that are listed alone.
pub fn listed() -> Vec<Target> {
    let nouns = nouns().map(|noun| target(noun.name, None));
    let commands = commands().filter(|command| !command.is_hidden && listed_name(command) == command.name);
    let scripts = rarer_scripts().filter(|tool| noun(tool.names[0]).is_none());

    nouns
        .chain(commands.map(Target::Command))
        .chain(scripts.map(Target::Script))
        .collect()
}

/// The name under which `kt help --json` and `docs/output.md` describe a command.
pub fn listed_name(command: &Command) -> &'static str {
    let stands_alone = command.is_listed_alone || noun(command.noun()).is_none();

    if stands_alone { command.name } else { command.noun() }
}

/// The examples of a name such as `context use`, and of the commands below it.
pub fn examples(name: &str) -> Vec<Example> {
    let is_below = |full: &str| {
        full.strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };

    let of_commands = commands().map(|command| (command.name, command.examples));
    let of_scripts = rarer_scripts().map(|tool| (tool.names[0], tool.examples));

    let mut found = Vec::new();
    for (owner, examples) in of_scripts.chain(of_commands) {
        let names_it = |(line, _): &&Example| line.strip_prefix("kt ").is_some_and(is_below);
        found.extend(examples.iter().filter(|example| is_below(owner) || names_it(example)));
    }

    found.retain(|(line, _)| !has_missing_option(line));
    found
}

/// Whether a command line has an option that this build lacks.
fn has_missing_option(line: &str) -> bool {
    let mut words = line.split([' ', '=']).skip(1);
    let noun = words.next().unwrap_or_default();

    let mut options = words.filter_map(|word| word.strip_prefix("--"));
    options.any(|long| parts::lacks_option(noun, long))
}
