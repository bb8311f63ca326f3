//! `kt COMMAND -h` and `kt COMMAND --help`, in one layout for all commands.
//!
//! Both have the usage, the verbs or options, the names of the global options, and examples. `--help` is complete. `-h`
//! fits about one screen: it has one sentence for each option, and only the first options and examples.

use clap::builder::StyledStr;
use clap::{Arg, Command};
use indexmap::IndexSet;

use super::arrange::Line;
use super::registry::{self, Target};
use super::search;
use super::tree::{self, is_global};
use crate::args::opts::NO_PAGER;
use crate::definition::Example;
use crate::ui::layout;
use crate::{CliResult, Tool, Ui};

const WIDTH: usize = 120;

/// The short help drops its last options until it has at most this many lines.
const SHORT_LINES: usize = 46;
const SHORT_WIDTH: usize = 80;
/// The columns of an option's row that are neither its long name nor its description.
const INDENT_AND_GAP: usize = "  -t, ".len() + 2;

/// False for the scripts that take raw arguments, which only their own usage describes.
pub(super) fn covers(line: &Line) -> bool {
    let Target::Script(tool) = line.target() else {
        return true;
    };

    let has_table = !tool.opts.is_empty() || !tool.commands.is_empty();
    has_table && !registry::passes_arguments_on(tool.names[0])
}

pub(super) fn print(ui: &mut Ui, line: &Line) -> CliResult {
    let page = Page::of(line);
    let help = if line.options().any(|option| option.spelling == "-h") {
        page.short()
    } else {
        page.full()
    };

    let text = if ui.out_has_colour() {
        help.ansi().to_string()
    } else {
        help.to_string()
    };

    if line.has(NO_PAGER.name) {
        ui.disable_pager();
    }
    ui.paged(|ui| Ok(ui.write_styled(&text)?))
}

/// The help of one command.
struct Page {
    /// The words after `kt`.
    name: String,
    /// Its global options are hidden.
    command: Command,
    /// The section that names the global options. `kt --help` explains them.
    global_options: String,
}

impl Page {
    fn of(line: &Line) -> Self {
        // Building passes the shared options down to the subcommands.
        let mut command = tree::node(line.name).bin_name(format!("kt {}", line.name));
        command.build();

        let mut name = line.name.to_owned();
        if let Some(below) = line.verb.as_ref().and_then(|verb| command.find_subcommand(&verb.name)) {
            name = format!("{name} {}", below.get_name());
            command = below.clone();
        }

        command = match line.target() {
            Target::Script(tool) => as_script(command, &name, tool),
            Target::Noun(_) => command.override_usage(format!("kt {name} COMMAND [OPTIONS]")),
            Target::Command(_) => command,
        };

        Self {
            name,
            global_options: global_options(&command),
            command: command.max_term_width(WIDTH).mut_args(hide_if_global),
        }
    }

    /// Shows the long texts, but in clap's compact layout.
    fn full(&self) -> StyledStr {
        let mut command = self.command.clone().mut_args(with_full_help);
        if let Some(text) = command.get_long_about().cloned() {
            command = command.about(text).long_about(None);
        }

        let sections = [
            command.get_after_help().map(ToString::to_string),
            Some(self.global_options.clone()),
            examples(&registry::examples(&self.name)),
            self.kafkas_spelling(),
            search::page_of(&self.name).map(|page| format!("Manual: kt help {page}")),
        ];
        render(command, sections)
    }

    fn short(&self) -> StyledStr {
        let mut command = self.command.clone().long_about(None);
        let mut shown = visible_options(&command);

        // clap would put each description on a line of its own if one of them is long, so they are wrapped here.
        let widest = shown.iter().map(|option| option.to_string().len()).max();
        let room = SHORT_WIDTH.saturating_sub(widest.unwrap_or(0) + INDENT_AND_GAP);
        command = command.term_width(0).mut_args(|arg| with_first_sentence(arg, room));

        loop {
            let sections = [
                Some(self.global_options.clone()),
                examples(&self.first_examples()),
                Some(format!("'kt {} --help' has more.", self.name)),
            ];

            let help = render(command.clone(), sections);
            match shown.pop() {
                Some(last) if help.to_string().lines().count() > SHORT_LINES => {
                    command = command.mut_args(|arg| {
                        if *arg.get_id() == *last.get_id() {
                            arg.hide(true)
                        } else {
                            arg
                        }
                    });
                }
                _ => return help,
            }
        }
    }

    /// One example of each verb, or the first two of a command without verbs.
    fn first_examples(&self) -> Vec<Example> {
        if !self.command.has_subcommands() {
            return registry::examples(&self.name).into_iter().take(2).collect();
        }

        let first_of = |verb: &Command| {
            let examples = registry::examples(&format!("{} {}", self.name, verb.get_name()));
            examples.first().copied()
        };
        self.command.get_subcommands().filter_map(first_of).take(6).collect()
    }

    /// Says that the command also takes the command line of Kafka's script, if there is one.
    fn kafkas_spelling(&self) -> Option<String> {
        let of_first_verb = || registry::script(registry::noun(&self.name)?.verbs.first()?.name);
        let tool = registry::script(&self.name).or_else(of_first_verb)?;

        let name = tool.names[0];
        let script = Some(tool.script).filter(|script| !script.is_empty())?;
        let action = tool.verbs.first().map(|verb| format!(", such as --{}", verb.name));

        Some(format!(
            "Kafka's spelling works, too: 'kt {name}' takes the options of {script}.sh{}.",
            action.unwrap_or_default()
        ))
    }
}

fn render(command: Command, sections: impl IntoIterator<Item = Option<String>>) -> StyledStr {
    let sections: Vec<_> = sections.into_iter().flatten().collect();

    command.after_help(sections.join("\n\n")).render_help()
}

/// The visible options in the order of the help: section by section, with clap's own "Options" first.
fn visible_options(command: &Command) -> Vec<Arg> {
    let visible = command
        .get_arguments()
        .filter(|arg| !arg.is_hide_set() && !arg.is_positional());
    let mut options: Vec<_> = visible.cloned().collect();

    let mut headings = IndexSet::from([None]);
    headings.extend(command.get_arguments().map(Arg::get_help_heading));

    options.sort_by_key(|option| {
        (
            headings.get_index_of(&option.get_help_heading()),
            option.get_display_order(),
        )
    });
    options
}

fn with_full_help(arg: Arg) -> Arg {
    let Some(mut text) = arg.get_long_help().or(arg.get_help()).map(ToString::to_string) else {
        return arg;
    };

    // clap drops the last full stop of a doc comment, which looks like a mistake after several sentences. After an
    // example or a list of values, though, a full stop would look like a part of it.
    if text.contains(". ") && text.ends_with(|last: char| last.is_ascii_lowercase()) && !text.contains(": ") {
        text.push('.');
    }
    arg.help(text).long_help(None)
}

fn with_first_sentence(arg: Arg, width: usize) -> Arg {
    let text = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let sentence = text.split(". ").next().unwrap_or_default().trim_end_matches('.');

    let lines = layout::wrap(sentence, width, width);
    arg.help(lines.join("\n")).long_help(None)
}

fn hide_if_global(arg: Arg) -> Arg {
    if is_global(&arg) { arg.hide(true) } else { arg }
}

/// `-b` for `--bootstrap-server`, and `--context` for an option without a letter.
pub fn shortest_spelling(option: &Arg) -> String {
    match option.get_short() {
        Some(letter) => format!("-{letter}"),
        None => format!("--{}", option.get_long().unwrap_or_default()),
    }
}

/// Names the global options of a command, or those of its verbs.
fn global_options(command: &Command) -> String {
    let of_verbs = command.get_subcommands().flat_map(Command::get_arguments);
    let mut options: Vec<_> = command
        .get_arguments()
        .chain(of_verbs)
        .filter(|arg| is_global(arg) && !arg.is_hide_set())
        .collect();
    options.sort_by_key(|option| option.get_display_order());

    let spellings: IndexSet<_> = options.into_iter().map(shortest_spelling).collect();
    let text = format!(
        "{}: {}; see 'kt --help'",
        tree::HEADING,
        Vec::from_iter(spellings).join(", ")
    );

    layout::wrap(&text, SHORT_WIDTH, SHORT_WIDTH - 2).join("\n  ")
}

fn as_script(command: Command, name: &str, tool: &Tool) -> Command {
    let arguments = if name != tool.names[0] {
        String::new()
    } else if tool.commands.is_empty() {
        crate::args::help::arguments(tool)
    } else {
        " COMMAND".to_owned()
    };

    command
        .mut_args(reveal_deprecated)
        .override_usage(format!("kt {name}{arguments} [OPTIONS]"))
}

/// A script's deprecated options are hidden only from completions and man pages.
fn reveal_deprecated(arg: Arg) -> Arg {
    if !arg.is_hide_set() || arg.is_positional() || is_global(&arg) {
        return arg;
    }

    let help = format!("(deprecated) {}", arg.get_help().cloned().unwrap_or_default());
    arg.hide(false).help(help)
}

fn examples(examples: &[Example]) -> Option<String> {
    let mut text = "Examples:".to_owned();

    for (line, what) in examples {
        text += &format!("\n  {what}:\n    $ {line}");
    }
    (!examples.is_empty()).then_some(text)
}
