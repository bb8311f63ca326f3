//! `kt --help` and `kt help --json`: all commands, from the tables that parse them.

use clap::{Arg, Command};
use serde_json::{Value, json};

use super::registry::{self, Target};
use super::tree::{self, Deprecated};
use crate::args::opts::{Arity, Opt, with_common};
use crate::args::tool::{Purpose, Tool};
use crate::{CliError, CliResult, Ui, parts};

pub const OVERVIEW: &str = include_str!("overview.txt");

/// Prints the main tools, the broker, some further commands, and the global options.
pub fn print(ui: &mut Ui) -> CliResult {
    for line in OVERVIEW.lines() {
        // In a build without the extras, an unlisted script stands in for each of them.
        if !names_in(line).any(registry::passes_arguments_on) {
            writeln!(ui.out(), "{line}")?;
        }
    }

    if let Some(note) = parts::overview_note() {
        writeln!(ui.out(), "\n{note}")?;
    }
    Ok(())
}

/// The commands or options in the first column of a row. Other lines have none.
fn names_in(line: &str) -> impl Iterator<Item = &str> {
    let cell = line.strip_prefix("  ").and_then(|row| row.split("  ").next());

    cell.into_iter().flat_map(|cell| cell.split(", "))
}

/// Sorts commands as the help does: first those of `kt --help`, and then the others as in `kt help --all`.
pub(super) fn position(target: Target) -> impl Ord {
    let name = target.name();
    let in_overview = OVERVIEW.lines().flat_map(names_in).position(|listed| listed == name);

    (in_overview.unwrap_or(usize::MAX), target.purpose(), rank(name), name)
}

/// Prints all commands, grouped by purpose.
pub(super) fn print_all(ui: &mut Ui) -> CliResult {
    writeln!(
        ui.out(),
        "kt does what Apache Kafka's scripts do, and runs a Kafka broker for tests.\n\nUsage: kt COMMAND [OPTIONS]"
    )?;

    let mut all: Vec<_> = registry::listed()
        .into_iter()
        .map(|target| (target.purpose(), target.name(), target.summary()))
        .collect();
    all.sort_by_key(|(_, name, _)| (rank(name), *name));
    let width = all.iter().map(|(_, name, _)| name.len()).max().unwrap_or(0);
    for purpose in Purpose::ALL {
        let mut commands = all.iter().filter(|(p, ..)| *p == purpose).peekable();
        if commands.peek().is_some() {
            writeln!(ui.out(), "\n{}", purpose.heading())?;
        }
        for (_, name, summary) in commands {
            writeln!(ui.out(), "  {name:width$}  {summary}")?;
        }
    }
    writeln!(
        ui.out(),
        "\nA cluster is chosen with --bootstrap-server HOST:PORT or --context NAME. The default is localhost:9092.\n\
         'kt COMMAND --help' shows a command's options and examples."
    )?;
    Ok(())
}

/// The commands of daily work come first in their group.
fn rank(name: &str) -> usize {
    const FIRST: [&str; 5] = [
        "produce",
        "consume",
        "console-producer",
        "console-consumer",
        "console-share-consumer",
    ];
    FIRST.iter().position(|first| *first == name).unwrap_or(FIRST.len())
}

/// Prints all commands and their options as JSON.
pub fn print_json(ui: &mut Ui) -> CliResult {
    let root = tree::flattened(Deprecated::Shown);
    let commands: Vec<_> = registry::listed()
        .into_iter()
        .filter_map(|target| target_json(&root, target))
        .collect();

    let all = json!({ "name": "kt", "version": env!("CARGO_PKG_VERSION"), "commands": commands });
    serde_json::to_writer_pretty(&mut *ui.out(), &all).map_err(|e| CliError::Io(e.into()))?;
    writeln!(ui.out())?;
    Ok(())
}

fn target_json(root: &Command, target: Target) -> Option<Value> {
    let name = target.name();
    let node = name
        .split(' ')
        .try_fold(root, |command, word| command.find_subcommand(word))?;

    if let Target::Script(tool) = target {
        return Some(tool_json(tool));
    }

    let script = registry::script(name);
    let verbs = registry::noun(name).into_iter().flat_map(|noun| noun.verbs);
    let actions: Vec<_> = verbs
        .filter(|verb| verb.has_long_flag)
        .map(|verb| verb.last_word())
        .collect();

    let mut entry = command_json(node, name, script);
    entry["name"] = json!(name);
    entry["actions"] = json!(actions);
    entry["script"] = json!(script.map(|tool| format!("{}.sh", tool.script)));
    entry["aliases"] = match script {
        Some(tool) => json!(tool.names[1..]),
        None => json!(Vec::from_iter(node.get_visible_aliases())),
    };
    Some(entry)
}

fn tool_json(tool: &Tool) -> Value {
    let commands = tool.commands.iter().map(|c| {
        json!({
            "name": c.name,
            "summary": c.about,
            "options": c.spec.opts.iter().map(option_json).collect::<Vec<_>>(),
        })
    });
    json!({
        "name": tool.names[0],
        "aliases": &tool.names[1..],
        "script": (!tool.script.is_empty()).then(|| format!("{}.sh", tool.script)),
        "summary": tool.summary,
        "actions": tool.verbs.iter().map(|o| o.name).collect::<Vec<_>>(),
        "options": with_common(tool.opts).into_iter().map(option_json).collect::<Vec<_>>(),
        "commands": commands.collect::<Vec<_>>(),
        "examples": examples_json(tool.names[0]),
    })
}

fn examples_json(name: &str) -> Vec<Value> {
    let all = registry::examples(name).into_iter();
    all.map(|(line, what)| json!({"command": line, "what": what})).collect()
}

fn option_json(o: &Opt) -> Value {
    json!({
        "name": o.name,
        "short": o.short,
        "value": (o.arity != Arity::Flag).then_some(o.value_name),
        "value_optional": o.arity == Arity::Optional,
        "default": o.default,
        "deprecated": o.deprecated,
        "only_kt": o.extension,
        "help": o.help,
    })
}

/// An option that the command shares with Kafka's script is described as in the script.
fn argument_json(arg: &Arg, script: Option<&Tool>) -> Value {
    let mut of_script = script.into_iter().flat_map(|tool| tool.opts);
    if let Some(option) = of_script.find(|option| arg.get_long() == Some(option.name)) {
        let short = arg.get_short();
        return option_json(&Opt { short, ..*option });
    }

    let takes_value = arg.get_action().takes_values();
    let value_name = arg.get_value_names().and_then(|names| names.first());
    let default = arg.get_default_values().first().filter(|_| takes_value);

    json!({
        "name": arg.get_long().unwrap_or(arg.get_id().as_str()),
        "positional": arg.is_positional(),
        "short": arg.get_short(),
        "value": value_name.filter(|_| takes_value).map(ToString::to_string),
        "value_optional": takes_value && arg.get_num_args().is_some_and(|range| range.min_values() == 0),
        "default": default.map(|value| value.to_string_lossy()),
        "deprecated": arg.is_hide_set(),
        "only_kt": true,
        "help": arg.get_help().map(ToString::to_string),
    })
}

fn command_json(command: &Command, name: &str, script: Option<&Tool>) -> Value {
    let arguments = command.get_arguments().filter(|arg| !arg.is_hide_set());
    let commands = command.get_subcommands().filter(|below| !below.is_hide_set());
    let commands = commands.map(|below| command_json(below, &format!("{name} {}", below.get_name()), None));

    json!({
        "name": command.get_name(),
        "summary": command.get_about().map(ToString::to_string),
        "options": arguments.map(|arg| argument_json(arg, script)).collect::<Vec<_>>(),
        "commands": commands.collect::<Vec<_>>(),
        "examples": examples_json(name),
    })
}
