//! A tool with sub-commands.

use super::parse::{Parser, Scope, Stop};
use super::{Command, HELP, Namespace, Spec, UsageError, script_opts};
use crate::args::opts::{self, CONNECTION, Parsed};
use crate::args::tool::Line;
use crate::args::{common, help};
use crate::{CliError, CliResult, Dialect, Invocation, Opt, Tool, Ui};
use kt_java::{KAFKA_COMMIT, KAFKA_VERSION};

#[derive(Debug)]
pub struct Program {
    /// Options that stand before the command. `kt TOOL` also accepts them after it.
    pub global: Spec,
    pub commands: &'static [Command],
    /// The script's exit code after `--help`.
    pub help_exit: u8,
    /// Whether `@FILE` stands for the lines of a file.
    pub expand_files: bool,
    /// Whether the script reports a wrong command line in one line, without the usage.
    pub terse_errors: bool,
}

/// A command that was called, with its options.
#[derive(Debug)]
pub struct Invoked {
    pub global: Namespace,
    pub command: &'static str,
    pub options: Namespace,
    /// The options that choose a cluster, for [`Target::open`](crate::cluster::Target::open).
    pub connection: Parsed,
}

impl Program {
    /// Parses the command line. Prints help and errors as the script does.
    ///
    /// # Errors
    /// The command line is invalid, or asks for help and not for a command.
    pub fn read(&self, ui: &mut Ui, line: &Line) -> CliResult<Invoked> {
        let invocation = ui.invocation;
        match self.parse(invocation, &line.words) {
            Ok(invoked) => {
                if let Some(format) = invoked.connection.value(opts::OUTPUT)? {
                    ui.set_format(format)?;
                }
                // Only this parser finds them if they are abbreviated, or in an @FILE.
                common::add(&mut ui.common, &invoked.connection);
                if let Some(expression) = invoked.connection.value(opts::JQ)? {
                    ui.set_jq(expression, crate::ui::Format::Json)?;
                }
                Ok(invoked)
            }
            Err(Stop::Help(command)) => {
                self.print_help(ui, line.tool, command)?;
                Err(CliError::Exit(ui.worded(self.help_exit, 0)))
            }
            Err(Stop::Version) => {
                writeln!(ui.out(), "{KAFKA_VERSION} (Commit:{KAFKA_COMMIT})")?;
                Err(CliError::Exit(0))
            }
            Err(Stop::Error(e)) => Err(self.error(ui, e)?),
        }
    }

    /// Reports an error about the command line that the tool itself has found.
    pub fn refuse(&self, ui: &mut Ui, text: &str) -> CliResult<CliError> {
        self.error(ui, self.global.refuse(text))
    }

    fn error(&self, ui: &mut Ui, e: UsageError) -> CliResult<CliError> {
        if ui.invocation == Invocation::Kt {
            return Ok(CliError::usage(e.plain_text()));
        }
        if !self.terse_errors {
            return Ok(e.into());
        }
        write!(ui.err(), "Command line error: {}. Type --help for help.", e.text)?;
        Ok(CliError::reported())
    }

    pub(super) fn parse(&self, invocation: Invocation, words: &[String]) -> Result<Invoked, Stop> {
        let dialect = invocation.dialect();
        let mut parser = Parser::new(words, self.expand_files);
        if !dialect.keeps_quirks() {
            parser.read_files_as_saved();
        }
        let Some(command) = parser.read(&self.scope(None, dialect))? else {
            let names: Vec<&str> = self.commands.iter().map(|c| c.name).collect();
            let text = if invocation == Invocation::Kt {
                opts::choose(&names)
            } else {
                "too few arguments".to_owned()
            };
            return Err(Stop::Error(self.global.refuse(text)));
        };
        parser.read(&self.scope(Some(command), dialect))?;
        // `kt TOOL` finds a cluster without these options.
        let is_optional = |o: &Opt| dialect.has_extensions() && CONNECTION.contains(&o);
        let missing = [&self.global, &command.spec]
            .into_iter()
            .find_map(|spec| parser.missing(spec, is_optional));
        if let Some(e) = missing {
            return Err(Stop::Error(e));
        }
        let mut connection = Parsed::default();
        for opt in CONNECTION.into_iter().chain(opts::COMMON) {
            let given = Vec::from_iter(parser.given.iter().filter(|(o, _)| *o == opt));
            let overridden = if opt == opts::MAP {
                0
            } else {
                given.len().saturating_sub(1)
            };
            for (opt, values) in &given[overridden..] {
                connection.set(opt, values.last().cloned());
            }
        }
        let (global, of_command) = parser
            .given
            .into_iter()
            .partition(|(o, _)| self.global.opts.contains(o));
        Ok(Invoked {
            global: Namespace {
                given: global,
                words: Vec::new(),
                finds_cluster: dialect.has_extensions(),
            },
            command: command.name,
            options: Namespace {
                given: of_command,
                words: parser.positional,
                finds_cluster: dialect.has_extensions(),
            },
            connection,
        })
    }

    /// What is valid after `command`, or before any command.
    fn scope(&self, command: Option<&'static Command>, dialect: Dialect) -> Scope<'_> {
        let spec = command.map_or(&self.global, |c| &c.spec);
        let mut opts: Vec<&'static Opt> = script_opts(spec.opts).chain([HELP]).collect();
        if dialect.has_extensions() {
            let connects = self
                .commands
                .iter()
                .any(|c| c.spec.opts.contains(opts::BOOTSTRAP_SERVER));
            let connection = CONNECTION.into_iter().filter(|_| connects);
            let others = spec
                .opts
                .iter()
                .chain(self.global.opts)
                .chain(opts::COMMON)
                .chain(connection);
            for opt in others {
                if !opts.contains(&opt) {
                    opts.push(opt);
                }
            }
        }
        Scope {
            spec,
            opts,
            command,
            commands: if command.is_none() { self.commands } else { &[] },
        }
    }

    fn print_help(&self, ui: &mut Ui, tool: &'static Tool, command: Option<&'static Command>) -> CliResult {
        let invocation = ui.invocation;
        let spec = command.map_or(&self.global, |c| &c.spec);
        if invocation == Invocation::Script {
            writeln!(ui.out(), "{}\n", spec.usage_text())?;
        }
        match command {
            None => help::program(ui.out(), tool, invocation)?,
            Some(command) => help::command(ui.out(), tool, command, invocation)?,
        }
        Ok(())
    }
}
