//! Which command a command line means, and what derives from the registry of commands: help, completions and man pages.

pub mod lookup;
pub mod multicall;
pub mod native;

pub use kt_frame::args::tool;
#[doc(hidden)]
pub use kt_frame::dispatch::search;

/// Completions for shells.
pub mod completions {
    use std::ffi::OsString;

    pub use kt_frame::dispatch::completions::{
        Args, of_contexts, of_control_commands, of_option, of_words, run, script,
    };

    /// Answers a completion script. Returns false if this is an ordinary call.
    pub fn answer(argv: &[OsString]) -> bool {
        crate::install_parts();
        kt_frame::dispatch::completions::answer(argv)
    }
}

/// `kt generate DIR`
pub mod generate {
    use std::path::Path;

    use crate::{CliResult, Tool};

    /// Writes `DIR/completions`, `DIR/man` and `DIR/docs/output.md`.
    pub fn run(dir: &Path) -> CliResult {
        crate::install_parts();
        kt_frame::dispatch::generate::run(dir)
    }

    /// Adds a script to the clap command.
    pub fn add_tool(root: clap::Command, tool: &'static Tool) -> clap::Command {
        crate::install_parts();
        kt_frame::dispatch::tree::add_tool(root, tool)
    }
}

/// The options that only earlier releases of Kafka had.
pub mod old_options {
    use crate::{CliError, CliResult, Tool, Ui};
    use kt_frame::dispatch::compat::removed;

    /// Returns the arguments of `kt TOOL` with today's names, and tells the user what they are.
    ///
    /// # Errors
    /// An option or class has no direct replacement.
    pub fn update(ui: &mut Ui, tool: &Tool, words: Vec<String>) -> CliResult<Vec<String>> {
        if !ui.dialect().has_extensions() || tool.names.is_empty() {
            return Ok(words);
        }

        crate::install_parts();
        let updated = removed::update(tool, &words).map_err(|mistake| CliError::usage(mistake.to_string()))?;

        for warning in &updated.notes.warnings {
            ui.print_err(warning)?;
        }
        Ok(updated.arguments)
    }
}

/// `kt --help` and `kt help --json`
pub mod overview {
    pub use kt_frame::dispatch::overview::print;

    use crate::{CliResult, Ui};

    /// Prints all commands and their options as JSON.
    pub fn print_json(ui: &mut Ui) -> CliResult {
        crate::install_parts();
        kt_frame::dispatch::overview::print_json(ui)
    }
}

/// The reference of JSON output.
pub mod reference {
    use kt_frame::ui::table::Shape;

    /// Every shape, with the command that prints it.
    pub fn shapes() -> Vec<(&'static str, &'static Shape)> {
        crate::install_parts();
        kt_frame::dispatch::reference::shapes()
    }

    /// Whether a command has declared that it prints this shape.
    pub fn is_registered(shape: &'static Shape) -> bool {
        crate::install_parts();
        kt_frame::dispatch::reference::is_registered(shape)
    }

    /// The text of `docs/output.md`.
    pub fn page() -> String {
        crate::install_parts();
        kt_frame::dispatch::reference::page()
    }
}
