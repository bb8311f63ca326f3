//! The paths of the dispatcher.

use crate::Tool;
use crate::commands::{consume, plan_moves, produce};

/// The commands that had a public table of options like the scripts, but are none.
pub static SHORT_FORMS: &[&Tool] = &[&consume::TOOL, &produce::TOOL, &plan_moves::TOOL];

pub mod batch {
    pub use crate::dispatch::batch::{Args, run};
}

pub mod install_links {
    pub use crate::dispatch::install_links::{Args, LINKS, run};
}

pub mod lookup {
    use crate::dispatch::compat::{self, Named};
    use crate::dispatch::multicall::all_scripts;
    use crate::{CliError, CliResult, Tool};

    /// What a command line asks for.
    #[derive(Debug)]
    pub enum Command {
        /// One of Kafka's tools, with its arguments.
        Tool(&'static Tool, Vec<String>),
        /// One of `kt`'s own commands, with its name and arguments.
        Native(Vec<String>),
        /// `kt help`, or no arguments at all.
        Help,
        /// `kt help --json`
        HelpJson,
        Version,
    }

    /// # Errors
    /// The first word is not the name of a command, or could mean several.
    pub fn find(words: &[String]) -> CliResult<Command> {
        let (name, arguments) = match compat::find(words).map_err(|refusal| CliError::usage(refusal.to_string()))? {
            Named::Overview => return Ok(Command::Help),
            Named::OverviewAsJson => return Ok(Command::HelpJson),
            Named::Version => return Ok(Command::Version),
            Named::Command { name, arguments } => (name, arguments),
        };

        let mut tools = all_scripts().chain(super::SHORT_FORMS.iter().copied());
        Ok(match tools.find(|tool| tool.names[0] == name) {
            Some(tool) => Command::Tool(tool, arguments),
            None => Command::Native(name.split(' ').map(str::to_owned).chain(arguments).collect()),
        })
    }
}

pub mod old_options {
    use crate::dispatch::compat::removed;
    use crate::{CliError, CliResult, Tool, Ui};

    /// Returns the arguments of `kt TOOL` with today's names, and tells the user what they are.
    ///
    /// # Errors
    /// An option or class has no direct replacement.
    pub fn update(ui: &mut Ui, tool: &Tool, words: Vec<String>) -> CliResult<Vec<String>> {
        if !ui.dialect().has_extensions() || tool.names.is_empty() {
            return Ok(words);
        }

        let updated = removed::update(tool, &words).map_err(|mistake| CliError::usage(mistake.to_string()))?;

        for warning in &updated.notes.warnings {
            ui.print_err(warning)?;
        }
        Ok(updated.arguments)
    }
}

pub mod native {
    use crate::args::tool::Purpose;
    use crate::dispatch::registry::{self, COMMANDS};
    use crate::dispatch::{line, parser, tree};
    use crate::ui::table::Shape;
    use crate::{CliResult, Ui};

    /// Apache Kafka's command-line tools in one binary, with an embedded Kafka broker.
    #[derive(Debug, clap::Parser)]
    #[command(name = "kt", version, disable_help_subcommand = true, subcommand_required = true)]
    #[command(subcommands = COMMANDS.iter().map(|command| parser::of(command)))]
    #[non_exhaustive]
    pub struct Kt {}

    /// What the commands without verbs print as JSON or CSV.
    pub static SHAPES: &[(&str, &Shape)] = ALL_SHAPES.0.split_at(ALL_SHAPES.1).0;

    /// A constant cannot grow, so this has room to spare, and the number of entries that are used.
    static ALL_SHAPES: ([(&str, &Shape); 256], usize) = {
        let mut all = [("", &crate::ui::edits::EDITS); 256];
        let mut count = 0;

        let mut commands = COMMANDS;
        while let [command, later_commands @ ..] = commands {
            add(&mut all, &mut count, command.name, command.shapes);

            let mut subcommands = command.subcommands;
            while let [subcommand, later_subcommands @ ..] = subcommands {
                add(&mut all, &mut count, subcommand.name, subcommand.shapes);
                subcommands = later_subcommands;
            }
            commands = later_commands;
        }
        (all, count)
    };

    const fn add<'a>(all: &mut [(&'a str, &'a Shape)], count: &mut usize, name: &'a str, mut shapes: &[&'a Shape]) {
        while let [shape, later_shapes @ ..] = shapes {
            all[*count] = (name, shape);
            *count += 1;
            shapes = later_shapes;
        }
    }

    /// What a command is for.
    pub fn purpose(name: &str) -> Purpose {
        registry::canonical_name(name).map_or(Purpose::Broker, |name| registry::target(name, None).purpose())
    }

    /// The complete clap command: `kt`'s own commands, and the scripts with their option tables.
    pub fn command() -> clap::Command {
        tree::all()
    }

    /// Whether `name` is one of `kt`'s own commands.
    pub fn is_command(name: &str) -> bool {
        registry::commands().any(|command| command.noun() == name) && registry::script(name).is_none()
    }

    /// Runs the `kt` command that `words` name.
    pub fn run(ui: &mut Ui, words: &[String]) -> CliResult {
        line::run_silently(ui, words).result
    }
}
