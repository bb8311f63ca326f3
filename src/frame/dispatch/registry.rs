//! The commands under `kt`. A new one is registered here, or in the list of its noun.

use super::parser;
use crate::args::tool::{Grammar, Purpose, Tool};
use crate::commands;
use crate::commands::definition::{Command, Effect, Example, Noun};
use crate::scripts::table::{TOOLS, all_scripts};

#[rustfmt::skip] // one per line
pub(crate) static NOUNS: &[&Noun] = &[
    &commands::acls::NOUN,
    &commands::brokers::NOUN,
    &commands::cluster::NOUN,
    &commands::configs::NOUN,
    &commands::consumer_groups::NOUN,
    &commands::dead_letters::NOUN,
    &commands::groups::NOUN,
    &commands::perf_test::NOUN,
    &commands::quotas::NOUN,
    &commands::reassign_partitions::NOUN,
    &commands::topics::NOUN,
    &commands::users::NOUN,
];

/// The commands that have no verbs.
#[rustfmt::skip] // one per line
pub(crate) static COMMANDS: &[&Command] = &[
    &commands::analyze::COMMAND,
    &commands::apply::COMMAND,
    &commands::backup::COMMAND,
    &super::batch::COMMAND,
    &commands::broker::COMMAND,
    &commands::broker_ctl::COMMAND,
    &commands::chaos::COMMAND,
    &super::completions::COMMAND,
    &commands::connect::COMMAND,
    &commands::console_consumer::COMMAND,
    &commands::console_producer::COMMAND,
    &commands::consume::COMMAND,
    &commands::container::COMMAND,
    &commands::context::COMMAND,
    &commands::copy::COMMAND,
    #[cfg(feature = "schemas")]
    &commands::datagen::COMMAND,
    &commands::delete_records::COMMAND,
    &commands::dev::COMMAND,
    &commands::dump_log::COMMAND,
    &commands::expect::COMMAND,
    &commands::export::COMMAND,
    &super::generate::COMMAND,
    &super::install_links::COMMAND,
    &commands::lag::COMMAND,
    &commands::log::COMMAND,
    &commands::monitor::COMMAND,
    &commands::produce::COMMAND,
    &commands::proxy::COMMAND,
    &commands::ready::COMMAND,
    &commands::rest_proxy::COMMAND,
    #[cfg(feature = "schemas")]
    &commands::schema::COMMAND,
    #[cfg(feature = "schemas")]
    &commands::schema_registry::COMMAND,
    &commands::schema_console::AVRO_CONSUMER,
    &commands::schema_console::AVRO_PRODUCER,
    &commands::schema_console::JSON_SCHEMA_CONSUMER,
    &commands::schema_console::JSON_SCHEMA_PRODUCER,
    &commands::schema_console::PROTOBUF_CONSUMER,
    &commands::schema_console::PROTOBUF_PRODUCER,
    &commands::sql::COMMAND,
    &commands::status::COMMAND,
    &commands::tour::COMMAND,
    &commands::console::COMMAND,
    &commands::undo::COMMAND,
];

/// The scripts that serve until they are stopped.
const SERVERS: [&str; 4] = ["connect-distributed", "connect-standalone", "mirror", "server-start"];

/// What a command line leads to.
#[derive(Clone, Copy)]
pub(crate) enum Target {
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

    /// Whether it is a clap command with an option that is spelled like this, dashes included.
    pub fn has_option(self, spelling: &str) -> bool {
        let (Self::Command(command), Some(long)) = (self, spelling.strip_prefix("--")) else {
            return false;
        };

        parser::find_option(&parser::of(command), long).is_some()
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

/// All clap commands, including the verbs of nouns.
pub(crate) fn commands() -> impl Iterator<Item = &'static Command> {
    let verbs = NOUNS.iter().flat_map(|noun| noun.verbs);

    verbs.chain(COMMANDS).copied()
}

pub(crate) fn command(name: &str) -> Option<&'static Command> {
    commands().find(|command| command.name == name)
}

pub(crate) fn noun(name: &str) -> Option<&'static Noun> {
    NOUNS.iter().copied().find(|noun| noun.name == name)
}

/// The script that has this name under `kt`, even if a clap command takes its place there.
pub(crate) fn script(name: &str) -> Option<&'static Tool> {
    all_scripts().find(|tool| tool.names[0] == name)
}

/// The scripts that run with Kafka's parser under `kt`.
pub(crate) fn rarer_scripts() -> impl Iterator<Item = &'static Tool> {
    let tools = TOOLS.iter().copied();

    tools.filter(|tool| matches!(target(tool.names[0], None), Target::Script(_)))
}

/// Whether the arguments are not for `kt` to read, like those of `kt run-class`.
pub(crate) fn passes_arguments_on(name: &str) -> bool {
    let is_listed = TOOLS.iter().any(|tool| tool.names[0] == name);

    !is_listed && script(name).is_some()
}

/// The last words of the commands and scripts whose names begin with a noun.
pub(crate) fn verbs_of(noun: &str) -> impl Iterator<Item = &'static str> {
    let scripts = TOOLS.iter().map(|tool| tool.names[0]);
    let names = commands().map(|command| command.name).chain(scripts);

    names.filter_map(move |name| name.strip_prefix(noun)?.strip_prefix(' '))
}

pub(crate) fn target(name: &'static str, verb: Option<&str>) -> Target {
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

/// The name of what is called `typed`: by that name, by an alias, or by the file name of its script.
pub(crate) fn canonical_name(typed: &str) -> Option<&'static str> {
    let is_called = |name: &str, aliases: &[&str]| name == typed || aliases.contains(&typed);

    if let Some(noun) = NOUNS.iter().find(|noun| is_called(noun.name, noun.aliases)) {
        return Some(noun.name);
    }
    if let Some(command) = COMMANDS.iter().find(|command| is_called(command.name, command.aliases)) {
        return Some(command.name);
    }
    if let Some(verb) = command(typed) {
        return Some(verb.name);
    }

    let file_name = typed.trim_end_matches(".sh");
    let mut scripts = all_scripts();
    let script = scripts.find(|tool| tool.names.contains(&typed) || tool.script == file_name)?;
    Some(script.names[0])
}

/// What `kt help --all` lists: nouns, commands and scripts, and the verbs that were released as commands.
pub(crate) fn listed() -> Vec<Target> {
    let nouns = NOUNS.iter().map(|noun| target(noun.name, None));
    let commands = commands().filter(|command| !command.is_hidden && listed_name(command) == command.name);
    let scripts = rarer_scripts().filter(|tool| noun(tool.names[0]).is_none());

    nouns
        .chain(commands.map(Target::Command))
        .chain(scripts.map(Target::Script))
        .collect()
}

/// The name under which `kt help --json` and `docs/output.md` describe a command.
pub(crate) fn listed_name(command: &Command) -> &'static str {
    let stands_alone =
        command.is_standalone || noun(command.noun()).is_none() || super::compat::released::has_entry(command.name);

    if stands_alone { command.name } else { command.noun() }
}

/// The examples of a name such as `context use`, and of the commands below it.
pub(crate) fn examples(name: &str) -> Vec<Example> {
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
    found
}
