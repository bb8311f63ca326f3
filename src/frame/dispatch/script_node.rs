//! The nodes of Kafka's scripts in the clap tree, derived from their tables of options.

use clap::{Arg, ArgAction, Command};

use super::completions;
use crate::Invocation;
use crate::args::help::{description, plain_value_name};
use crate::args::kind::LastWins;
use crate::args::opts::{Arity, BOOTSTRAP_SERVER, CONTEXT, Opt, PROPERTY, with_common};
use crate::args::tool::{Grammar, Tool};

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

/// A script as it runs under its own name: without the options that only `kt` has.
pub(super) fn under_own_name(tool: &'static Tool) -> Command {
    fn only_kafkas(command: Command, options: &'static [Opt]) -> Command {
        command.args(options.iter().filter(|option| !option.extension).map(argument))
    }

    let verbs = tool.commands.iter();
    let verbs = verbs.map(|verb| only_kafkas(bare(verb.name).about(verb.about), verb.spec.opts));

    only_kafkas(bare(tool.script), tool.opts).subcommands(verbs)
}

pub(super) fn under_kt(tool: &'static Tool) -> Command {
    let mut node = bare(tool.names[0])
        .about(tool.summary)
        .visible_aliases(tool.names[1..].iter().copied());

    for verb in tool.commands {
        // Options of the tool may also follow the sub-command.
        let shared = tool.opts.iter().filter(|option| !verb.spec.opts.contains(option));
        let options = verb.spec.opts.iter().chain(shared);

        node = node.subcommand(add_options(bare(verb.name).about(verb.about), tool, options));
    }
    add_options(node, tool, tool.opts.iter())
}

fn bare(name: &'static str) -> Command {
    Command::new(name)
        .disable_help_flag(true)
        .disable_help_subcommand(true)
        .disable_version_flag(true)
}

fn add_options(mut node: Command, tool: &'static Tool, options: impl Iterator<Item = &'static Opt>) -> Command {
    let options = with_common(options);

    for option in &options {
        let is_overridden = matches!(tool.grammar, Grammar::Own)
            && option.arity != Arity::Flag
            && !COLLECTED.contains(&option.name)
            && *option != CONTEXT;

        let mut arg = argument(option);
        if is_overridden {
            arg = arg.add(LastWins);
        }
        node = node.arg(arg);
    }
    if !options.contains(&PROPERTY) {
        node = node.arg(argument(PROPERTY).hide(!options.contains(&BOOTSTRAP_SERVER)));
    }

    let subject = tool.subjects.iter().find(|subject| options.contains(subject));
    if subject.is_none() && tool.verbs.is_empty() && !tool.ends_with_command {
        return node;
    }

    let mut words = Arg::new("WORDS").num_args(1..).hide(true);
    if let Some(subject) = subject.filter(|_| !tool.reads_words) {
        words = words.value_name(subject.name.to_uppercase());
    }
    node.arg(
        words
            .trailing_var_arg(tool.ends_with_command)
            .add(completions::of_words(tool)),
    )
}

pub(super) fn argument(option: &Opt) -> Arg {
    let current = Opt {
        deprecated: false,
        ..*option
    };
    let mut arg = Arg::new(option.name)
        .long(option.name)
        .short(option.short)
        .aliases(option.aliases)
        .help(description(&current, Invocation::Kt))
        .hide(option.deprecated);

    if let Some(kind) = option.kind {
        arg = arg.add(kind);
    }

    arg = match option.arity {
        Arity::Flag => return arg.action(ArgAction::SetTrue),
        Arity::Required => arg,
        Arity::Optional => arg.num_args(0..=1),
    };
    arg = arg.action(ArgAction::Append).value_name(value_name(option));

    match completions::of_option(option) {
        Some(completer) => arg.add(completer),
        None if value_name(option) == "FILE" => arg.value_hint(clap::ValueHint::FilePath),
        None => arg,
    }
}

/// Kafka describes some values with a whole sentence.
fn value_name(option: &Opt) -> String {
    let name = plain_value_name(option.value_name);

    match option.name {
        "bootstrap-server" | "bootstrap-controller" => "SERVERS".to_owned(),
        "command-config" => "FILE".to_owned(),
        "command-property" => "KEY=VALUE".to_owned(),
        _ if !name.contains(' ') && name.len() <= 20 => name.to_uppercase(),
        _ if name.to_lowercase().contains("file") => "FILE".to_owned(),
        _ if option.is_number() => "N".to_owned(),
        _ => option.name.rsplit('-').next().unwrap_or_default().to_uppercase(),
    }
}
