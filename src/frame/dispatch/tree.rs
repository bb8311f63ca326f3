//! All commands as one clap tree. It parses command lines, and help, completions and man pages derive from it.
//!
//! At run time, only the node of the first word is built.

use clap::{Arg, ArgAction, Args as _, Command};

use super::registry::{self, Target};
use super::{aliases, completions, overview, script_node, tokens};
use crate::args::kind::{LastWins, OptionKind};
use crate::args::opts::{self, ACCEPT, BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMON, HELP, Opt, PROPERTY, VERSION, YES};
use crate::args::tool::{Grammar, Tool};
use crate::args::values;
use crate::cluster::ServerArgs;
use crate::ui::OutputArgs;
use crate::{definition, parts};

pub(super) use super::script_node::under_own_name as of_script;

pub(super) const HEADING: &str = "Global options";

pub(super) const JSON: &Opt = &Opt::flag("json").help("The same as -o json.");
pub(super) const LOG_REQUESTS: &Opt =
    &Opt::flag("log-requests").help("Log the sources of settings, connections and requests to stderr.");

pub fn all() -> Command {
    let nouns = registry::nouns().map(|noun| noun.name);
    let commands = registry::commands_without_verbs().map(|command| command.name);
    let scripts = registry::rarer_scripts().map(|tool| tool.names[0]);
    let names: indexmap::IndexSet<_> = nouns.chain(scripts).chain(commands).collect();

    let mut root = Command::new("kt")
        .version(env!("CARGO_PKG_VERSION"))
        .about("Apache Kafka's command-line tools in one binary, with an embedded Kafka broker")
        .subcommand_required(true)
        .disable_help_subcommand(true);
    for name in names.into_iter().filter(|name| !name.contains(' ')) {
        root = root.subcommand(node(name));
    }
    root
}

/// Gives the commands the order of the help.
pub(super) fn sorted(root: Command) -> Command {
    let mut targets = registry::listed();
    targets.sort_by_key(|target| overview::position(*target));

    root.mut_subcommands(|command| {
        let position = targets.iter().position(|target| target.name() == command.get_name());
        command.display_order(position.unwrap_or(targets.len()))
    })
}

/// The node of a noun, a command or a script, with its verbs.
pub(super) fn node(name: &'static str) -> Command {
    let mut node = match registry::target(name, None) {
        Target::Command(command) => of_command(command),
        Target::Script(tool) => script_node::under_kt(tool).mut_subcommands(add_globals),
        Target::Noun(_) => Command::new(name).about(Target::Noun(name).summary()),
    };

    if registry::command(name).is_none() {
        node = add_globals(node);
    }
    if let Some(noun) = registry::noun(name) {
        let verbs = noun.verbs.iter().map(|verb| aliases::add_to_options(of_command(verb)));
        let script = registry::script(name);
        node = reserve_verbose(add_version(aliases::add_to_options(node), script), script);
        node = node.visible_aliases(noun.aliases.iter().copied()).subcommands(verbs);
    } else {
        node = aliases::add_to_options(node);
    }
    aliases::add_to_verbs(node.disable_help_subcommand(true))
}

/// Like `node`, with Kafka's spelling of the verbs: `--create`.
pub fn for_parsing(name: &'static str) -> Command {
    let node = match registry::target(name, None) {
        Target::Script(tool) if !tool.verbs.is_empty() => {
            let action = |verb: &&Opt| Command::new(verb.name).long_flag(verb.name);
            aliases::add_to_verbs(node(name).subcommands(tool.verbs.iter().map(action)))
        }
        _ => node(name),
    };

    node.mut_subcommands(|verb| match registry::command(&format!("{name} {}", verb.get_name())) {
        Some(command) if command.has_long_flag => verb.long_flag(command.last_word()),
        _ => verb,
    })
}

/// The options that can stand before the command.
pub(super) fn global_options() -> Command {
    let options = OutputArgs::augment_args(ServerArgs::augment_args(Command::new("kt")));

    aliases::add_to_options(add_globals(options))
}

pub fn is_global(arg: &Arg) -> bool {
    arg.get_help_heading() == Some(HEADING)
}

pub fn of_command(command: &'static definition::Command) -> Command {
    let has_paragraphs = command.about.contains('\n');
    let mut node = (command.add_options)(Command::new(command.last_word()))
        .about(command.summary())
        .long_about(has_paragraphs.then_some(command.about))
        .visible_aliases(command.aliases.iter().copied())
        .hide(command.is_hidden);

    node = completions::add_to_arguments(node, command.noun());
    node = node.mut_args(|arg| match arg.get_long() {
        Some(long) if parts::lacks_option(command.noun(), long) => arg.hide(true),
        _ => arg,
    });

    let script = registry::script(command.name).or_else(|| registry::script(command.noun()));
    for long in command.ignores {
        node = node.arg(ignored(long, script));
    }
    if let Some(tool) = script {
        node = node.mut_args(|arg| as_in_script(arg, tool));
    }
    reserve_verbose(add_globals(add_version(node, script)), script)
}

/// Where Kafka's script has `--verbose`, another action must not take it for `-v`.
fn reserve_verbose(node: Command, script: Option<&Tool>) -> Command {
    if script.is_some_and(|tool| tool.opts.iter().any(|option| option.name == "verbose")) {
        return node.mut_arg(LOG_REQUESTS.name, |arg| arg.alias(None));
    }
    node
}

fn ignored(long: &'static str, script: Option<&'static Tool>) -> Arg {
    let of_script = script.into_iter().flat_map(|tool| tool.opts);
    let option = of_script
        .chain(COMMON)
        .chain([PROPERTY])
        .find(|option| option.name == long);

    let arg = script_node::argument(option.unwrap_or(&Opt::flag(long)));
    arg.hide(true).add(OptionKind::Ignored)
}

/// Gives an option the habits that it has in Kafka's script for the same work.
fn as_in_script(arg: Arg, tool: &Tool) -> Arg {
    let is_property = arg.get_long() == Some(PROPERTY.name) && tool.opts.contains(PROPERTY);

    match tool.grammar {
        // Two contexts are refused, so that no load goes to a cluster by mistake.
        Grammar::Own if matches!(arg.get_action(), ArgAction::Set) && arg.get_long() != Some(opts::CONTEXT.name) => {
            arg.add(LastWins)
        }
        Grammar::JoptSimple if is_property => arg.value_parser(values::property),
        _ => arg,
    }
}

/// `--version` prints Kafka's version, as in the script.
fn add_version(node: Command, script: Option<&'static Tool>) -> Command {
    let of_script = script.and_then(|tool| tool.opts.iter().find(|option| *option == VERSION));

    match of_script {
        Some(version) if tokens::find(&[&node], "--version").is_none() => {
            node.arg(script_node::argument(version).hide(true))
        }
        _ => node,
    }
}

/// Adds the options that every command takes, and puts all global options under one heading.
///
/// A command that has no use for one of them takes it, too, but its help omits it.
fn add_globals(mut node: Command) -> Command {
    let has = |spelling: &str| tokens::find(&[&node], spelling).is_some();
    let connects = has("--bootstrap-server");

    let mut log_requests = script_node::argument(LOG_REQUESTS).hide(!connects || has("-v"));
    if !has("-v") {
        log_requests = log_requests.short('v');
    }
    if !has("--verbose") {
        log_requests = log_requests.alias("verbose");
    }

    let mut added = vec![
        log_requests,
        script_node::argument(ACCEPT).hide(!has("--yes")),
        script_node::argument(YES).hide(true),
        script_node::argument(&HELP.help("Print this help.")),
    ];
    added.extend(has("--output").then(|| script_node::argument(JSON)));
    added.retain(|arg| !has(&format!("--{}", arg.get_id())));

    // Those of a command with clap's subcommands apply to all of them.
    let applies_below = registry::command(node.get_name()).is_some();
    for arg in added {
        node = node.arg(arg.global(applies_below));
    }

    let arrange = |arg: Arg| {
        let mut globals = [BOOTSTRAP_SERVER, COMMAND_CONFIG, PROPERTY]
            .into_iter()
            .chain(COMMON)
            .chain([ACCEPT, HELP, JSON, LOG_REQUESTS]);

        match globals.position(|global| arg.get_long() == Some(global.name)) {
            Some(position) => arg.help_heading(HEADING).display_order(position),
            None => arg,
        }
    };
    node.disable_help_flag(true).mut_args(arrange)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deprecated {
    Shown,
    Hidden,
}

/// The tree for man pages, completions and `kt help --json`.
///
/// There, a noun has the options of its actions, because they may come first: `kt topics --topic t --describe`.
pub fn flattened(deprecated: Deprecated) -> Command {
    all().mut_subcommands(|node| {
        let name = node.get_name().to_owned();
        let reveal = |node: Command, name: &str| match deprecated {
            Deprecated::Shown => reveal_options_of_script(node, name),
            Deprecated::Hidden => node,
        };

        reveal(add_options_of_actions(node), &name).mut_subcommands(|verb| {
            let name = format!("{name} {}", verb.get_name());
            reveal(verb, &name)
        })
    })
}

fn add_options_of_actions(mut noun: Command) -> Command {
    let verbs = registry::noun(noun.get_name()).map_or(&[][..], |noun| noun.verbs);
    let mut options = Vec::new();

    for verb in verbs {
        if verb.has_long_flag {
            let action = script_node::argument(&Opt::flag(verb.last_word()).help(verb.summary()));
            options.insert(0, action.display_order(0));
        }

        let declared = noun.find_subcommand(verb.last_word()).into_iter();
        let declared = declared.flat_map(Command::get_arguments);
        let may_come_first = declared.filter(|option| verb.has_long_flag || is_global(option));
        options.extend(may_come_first.filter_map(without_rules));
    }
    options.sort_by_key(|option| (option.is_hide_set(), option.get_long().map(str::to_owned)));

    for option in options {
        let same = format!("--{}", option.get_id());
        let is_letter_free = |letter: &char| tokens::find(&[&noun], &format!("-{letter}")).is_none();
        let letter = option.get_short().filter(is_letter_free);

        match tokens::find(&[&noun], &same).map(|known| known.get_id().clone()) {
            None => noun = noun.arg(option.short(letter)),
            Some(id) if !option.is_hide_set() => noun = noun.mut_arg(id, |known| known.hide(false)),
            Some(_) => {}
        }
    }
    noun
}

/// A copy of an option that refers to no other, and so can stand in another command.
fn without_rules(option: &Arg) -> Option<Arg> {
    let long = option.get_long()?.to_owned();
    let mut copy = Arg::new(long.clone())
        .long(long)
        .short(option.get_short())
        .help(option.get_help().cloned().unwrap_or_default())
        .help_heading(is_global(option).then_some(HEADING))
        .display_order(if is_global(option) {
            option.get_display_order()
        } else {
            0
        })
        .hide(option.is_hide_set())
        .action(ArgAction::SetTrue);

    if let Some([value_name, ..]) = option.get_value_names().filter(|_| !tokens::is_flag(option)) {
        let optional = if tokens::may_omit_value(option) { 0 } else { 1 };
        copy = copy
            .action(ArgAction::Append)
            .value_name(value_name.clone())
            .num_args(optional..=1);
        copy = completions::add_completer(copy, "");
    }
    Some(copy)
}

/// The help hides the deprecated options of Kafka's script. The man page has them all.
fn reveal_options_of_script(node: Command, name: &str) -> Command {
    let Some(tool) =
        registry::script(name).filter(|tool| !matches!(registry::target(tool.names[0], None), Target::Script(_)))
    else {
        return node;
    };

    node.mut_args(|arg| {
        let is_kafkas = tool.opts.iter().any(|option| arg.get_long() == Some(option.name));
        if is_kafkas { arg.hide(false) } else { arg }
    })
}
