//! Command lines of the tools that use argparse4j 0.7: options and sub-commands may be abbreviated, options may take
//! several values, and errors come with the usage.

mod parse;
mod program;
mod suggest;
mod wrap;

use std::fmt;
use std::str::FromStr;

use parse::{Parser, Scope, Stop};
pub use program::{Invoked, Program};

use super::help;
use super::opts::CONNECTION;
use crate::{CliError, CliResult, Opt, Tool, Ui};

/// The options of a program or a command.
#[derive(Debug)]
pub struct Spec {
    /// The program's name in errors and usage.
    pub prog: &'static str,
    /// The lines of the usage text.
    pub usage: &'static [&'static str],
    /// All options except `--help`, which is always there.
    pub opts: &'static [Opt],
    /// Options that take one or more values.
    pub many: &'static [&'static Opt],
    /// Options whose value is a number.
    pub numbers: &'static [(&'static Opt, Number)],
    /// Required options, in the order they are checked: argparse4j reports the last missing one.
    pub required: &'static [&'static Opt],
    /// Exactly one of these is required, if there are any.
    pub one_of: &'static [&'static Opt],
    /// At most one of these can be given.
    pub at_most_one: &'static [&'static Opt],
    /// The name of the positional arguments, if any are allowed.
    pub words: Option<&'static str>,
}

/// Java's class of a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Number {
    Short,
    Integer,
    Long,
    Double,
}

/// A sub-command.
#[derive(Debug)]
pub struct Command {
    pub name: &'static str,
    /// One line for the list of commands.
    pub about: &'static str,
    pub spec: Spec,
}

/// A parsed command line.
#[derive(Debug, Default)]
pub struct Namespace {
    given: Vec<(&'static Opt, Vec<String>)>,
    /// The positional arguments.
    pub words: Vec<String>,
    /// Whether the command finds a cluster without being told, as `kt TOOL` does.
    finds_cluster: bool,
}

/// An invalid command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UsageError {
    prog: &'static str,
    usage: &'static [&'static str],
    text: String,
    similar: Vec<String>,
    /// What `kt TOOL` says instead, in the words of its other parsers.
    plain: Option<Box<str>>,
}

const HELP: &Opt = &Opt::flag("help").short('h').help("Print this help.");

impl Namespace {
    pub fn has(&self, opt: &Opt) -> bool {
        self.given.iter().any(|(o, _)| *o == opt)
    }

    /// See [`Parsed::lacks`](crate::Parsed::lacks).
    pub fn lacks(&self, opt: &Opt) -> bool {
        !(self.has(opt) || self.finds_cluster && CONNECTION.contains(&opt))
    }

    /// The last value given, as in argparse4j.
    pub fn value(&self, opt: &Opt) -> Option<&str> {
        self.values(opt).and_then(<[String]>::last).map(String::as_str)
    }

    /// The values of the option's last occurrence.
    pub fn values(&self, opt: &Opt) -> Option<&[String]> {
        self.given.iter().rfind(|(o, _)| *o == opt).map(|(_, v)| v.as_slice())
    }

    /// The values of all occurrences, for options that may be repeated.
    pub fn all(&self, opt: &Opt) -> impl Iterator<Item = &str> {
        let given = self.given.iter().filter(move |(o, _)| *o == opt);
        given.flat_map(|(_, values)| values).map(String::as_str)
    }

    /// The value of an option listed in [`Spec::numbers`]. The parser has already checked it.
    pub fn number<T: FromStr>(&self, opt: &Opt) -> Option<T> {
        self.value(opt)?.parse().ok()
    }
}

impl Number {
    /// Checks a value. Fails with the message of Java's `NumberFormatException`.
    fn check(self, text: &str) -> Result<(), String> {
        let is_valid = match self {
            Self::Short => match text.parse::<i32>() {
                Ok(n) if i16::try_from(n).is_err() => {
                    return Err(format!("Value out of range. Value:\"{text}\" Radix:10"));
                }
                n => n.is_ok(),
            },
            Self::Integer => text.parse::<i32>().is_ok(),
            Self::Long => text.parse::<i64>().is_ok(),
            Self::Double => text.parse::<f64>().is_ok(),
        };
        is_valid
            .then_some(())
            .ok_or_else(|| format!("For input string: \"{text}\""))
    }
}

impl Spec {
    /// Defaults for the fields that a command does not need.
    pub const DEFAULT: Self = Self {
        prog: "",
        usage: &[],
        opts: &[],
        many: &[],
        numbers: &[],
        required: &[],
        one_of: &[],
        at_most_one: &[],
        words: None,
    };

    /// Parses `words`. Returns `None` as soon as it finds `--help` or `-h`.
    ///
    /// # Errors
    /// argparse4j's message and the usage.
    pub fn parse(&self, words: &[String]) -> CliResult<Option<Namespace>> {
        let scope = Scope {
            spec: self,
            // Extensions have been removed from the words already.
            opts: script_opts(self.opts).chain([HELP]).collect(),
            command: None,
            commands: &[],
        };
        let mut parser = Parser::new(words, false);
        match parser.read(&scope) {
            Ok(_) => {}
            Err(Stop::Help(_) | Stop::Version) => return Ok(None),
            Err(Stop::Error(e)) => return Err(e.into()),
        }
        if let Some(e) = parser.missing(self, |_| false) {
            return Err(e.into());
        }
        Ok(Some(Namespace {
            given: parser.given,
            words: parser.positional,
            finds_cluster: false,
        }))
    }

    /// Parses the command line of a tool whose script prints its help if it has no arguments.
    ///
    /// # Errors
    /// Those of [`Spec::parse`], or the exit code after the help.
    pub fn read(&self, ui: &mut Ui, tool: &Tool, words: &[String]) -> CliResult<Namespace> {
        if words.is_empty() && !ui.dialect().has_extensions() {
            help::print(ui, tool)?;
            return Err(CliError::Exit(0));
        }
        match self.parse(words)? {
            Some(options) => Ok(Namespace {
                finds_cluster: ui.dialect().has_extensions(),
                ..options
            }),
            None => Err(help::answer(ui, tool)?),
        }
    }

    /// An error that the tool itself finds in its options, with the usage.
    pub fn error(&self, text: &str) -> CliError {
        self.refuse(text).into()
    }

    fn refuse(&self, text: impl Into<String>) -> UsageError {
        UsageError {
            prog: self.prog,
            usage: self.usage,
            text: text.into(),
            similar: Vec::new(),
            plain: None,
        }
    }

    fn usage_text(&self) -> String {
        format!("usage: {}", self.usage.join("\n       "))
    }
}

fn script_opts(opts: &'static [Opt]) -> impl Iterator<Item = &'static Opt> {
    opts.iter().filter(|o| !o.extension)
}

impl UsageError {
    fn suggesting(self, similar: Vec<String>) -> Self {
        Self { similar, ..self }
    }

    fn in_plain_words(self, text: String) -> Self {
        Self {
            plain: Some(text.into()),
            ..self
        }
    }

    fn plain_text(&self) -> String {
        self.plain.as_deref().map_or_else(|| self.to_string(), str::to_owned)
    }

    fn suggestions(&self) -> String {
        match self.similar.as_slice() {
            [] => String::new(),
            names => format!("\n\nDid you mean:\n\t{}", names.join("\n\t")),
        }
    }
}

/// Prints the message without the usage.
impl fmt::Display for UsageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.text, self.suggestions())
    }
}

/// With the usage, as argparse4j's `handleError` prints it.
impl From<UsageError> for CliError {
    fn from(e: UsageError) -> Self {
        let usage = e.usage.join("\n       ");
        let message = wrap::wrap(&format!("{}: error: {}\n", e.prog, e.text));
        let message = format!("usage: {usage}\n{}{}", message.trim_end_matches('\n'), e.suggestions());
        Self::usage(message).with_plain_message(e.plain_text())
    }
}

#[cfg(test)]
mod tests;
