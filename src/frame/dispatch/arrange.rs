//! Puts a command line into the order that clap expects: the command, its verb, and then all options.
//!
//! Kafka's users write `kt --context prod topics --topic t --describe`, which becomes `topics describe --context prod
//! --topic t`. All that this module knows about a command, it reads from the clap tree.

use clap::{Arg, Command};

use super::registry::{self, Target};
use super::tokens::{self, Given, Token};
use super::{run_class, tree};
use crate::args::kind::OptionKind;
use crate::args::opts::{HELP, VERSION};
use crate::args::output;

/// A command line, with its part of the tree.
#[derive(Clone, Debug)]
pub struct Line {
    /// The first word, as the tree spells it.
    pub name: &'static str,
    pub node: Command,
    pub verb: Option<Verb>,
    /// All but the name and the verb.
    pub tokens: Vec<Token>,
    pub notes: Notes,
}

#[derive(Clone, Debug)]
pub struct Verb {
    pub name: String,
    /// If it was written as in Kafka, that word: `--describe`.
    pub as_option: Option<String>,
}

/// What to tell the user about a command line.
#[derive(Clone, Debug, Default)]
pub struct Notes {
    pub warnings: Vec<String>,
    /// How ambiguous words were understood. They are printed only if the parser accepts the line.
    pub readings: Vec<String>,
    /// The names of the options that only earlier releases of Kafka had.
    pub removed_options: Vec<String>,
}

/// The position of the first word that is neither an option nor the value of one.
pub(super) fn position_of_command(words: &[String]) -> usize {
    if words.first().is_none_or(|first| !first.starts_with('-')) {
        return 0;
    }

    let is_command = |word: &str| registry::canonical_name(word).is_some();
    let tokens = tokens::split(&[&tree::global_options()], words, is_command);
    let options = tokens.iter().map_while(Token::as_option);
    options.map(|option| option.as_typed.len()).sum()
}

/// `--context prod topics list` becomes `topics --context prod list`.
pub(super) fn command_first(words: &[String]) -> Vec<String> {
    let mut words = words.to_vec();
    let at = position_of_command(&words);

    if let Some(front) = words.get_mut(..=at) {
        front.rotate_right(1);
    }
    words
}

impl Line {
    /// `None` if the words name no command.
    pub fn read(words: &[String]) -> Option<Self> {
        let at = position_of_command(words);
        let full_name = registry::name_before(words.get(at)?, words.get(at + 1))?;
        let arguments = command_first(words).split_off(1);

        let (full_name, mut arguments) = match registry::script(full_name) {
            Some(tool) => {
                let (tool, arguments) = run_class::resolve(tool, arguments);
                (tool.names[0], arguments)
            }
            None => (full_name, arguments),
        };

        // The name of a script can stand for a verb: `producer-perf-test`.
        let (name, verb) = full_name.split_once(' ').unwrap_or((full_name, ""));
        if !verb.is_empty() {
            arguments.insert(0, verb.to_owned());
        }
        Some(Self::of(name, tree::for_parsing(name), &arguments))
    }

    pub(super) fn of(name: &'static str, node: Command, arguments: &[String]) -> Self {
        let mut line = Self {
            name,
            node,
            verb: None,
            tokens: vec![Token::Rest(arguments.to_vec())],
            notes: Notes::default(),
        };
        if registry::passes_arguments_on(name) {
            return line;
        }

        line.tokens = tokens::split(&line.levels(), arguments, |word| {
            line.node.find_subcommand(word).is_some()
        });
        if let Some((at, verb)) = line.find_verb() {
            // Only the verb says which options take a value.
            line.verb = Some(verb);
            let parts = [&arguments[..at], &arguments[at + 1..]];
            line.tokens = parts
                .map(|part| tokens::split(&line.levels(), part, |_| false))
                .concat();
        }
        line
    }

    /// The first word if it is a verb, or else the first action with dashes. In `topics --create ls`, `ls` is a topic.
    fn find_verb(&self) -> Option<(usize, Verb)> {
        let mut at = 0;
        let mut has_word = false;

        for token in &self.tokens {
            let as_option = token.as_option().and_then(|option| option.as_typed.first());
            let found = match (token, as_option) {
                (Token::Word(word), _) if !has_word => self.node.find_subcommand(word),
                (_, Some(typed)) => self.action(typed),
                _ => None,
            };
            if let Some(verb) = found {
                let name = verb.get_name().to_owned();
                let as_option = as_option.cloned();
                return Some((at, Verb { name, as_option }));
            }

            has_word |= matches!(token, Token::Word(_));
            at += token.as_typed().len();
        }
        None
    }

    /// The verb that a word such as `--describe` stands for.
    pub(super) fn action(&self, word: &str) -> Option<&Command> {
        let long = word.trim_start_matches('-').split('=').next();

        self.node.get_subcommands().find(|verb| verb.get_long_flag() == long)
    }

    /// The nodes whose options apply, from the verb up. Without a verb, that may be any of them.
    pub fn levels(&self) -> Vec<&Command> {
        match self
            .verb
            .as_ref()
            .and_then(|verb| self.node.find_subcommand(&verb.name))
        {
            Some(verb) => vec![verb, &self.node],
            None => [&self.node].into_iter().chain(self.node.get_subcommands()).collect(),
        }
    }

    pub fn declaration(&self, option: &Given) -> Option<&Arg> {
        tokens::find(&self.levels(), &format!("--{}", option.long.as_ref()?))
    }

    pub(super) fn kind(&self, option: &Given) -> Option<OptionKind> {
        self.declaration(option)?.get().copied()
    }

    /// The options that name `-` as the file to write.
    pub(super) fn files_on_stdout(&self) -> impl Iterator<Item = &Given> {
        self.options().filter(|option| {
            option.value.as_ref().is_some_and(output::is_stdout) && self.kind(option) == Some(OptionKind::Output)
        })
    }

    /// The option that means the same as the command's words: `topic` if they are called `TOPIC`.
    pub(super) fn subject(&self) -> Option<String> {
        let levels = self.levels();
        let positionals = levels.iter().flat_map(|level| level.get_positionals());
        let words = positionals.min_by_key(|words| words.get_index())?;
        let long = words.get_value_names()?.first()?.to_lowercase();

        tokens::find(&levels, &format!("--{long}"))
            .and_then(Arg::get_long)
            .filter(|found| *found == long)?;
        Some(long)
    }

    pub fn asks_for_help(&self) -> bool {
        self.has(HELP.name)
    }

    /// In `kt schema`, `--version` has a value, and is that of a schema.
    pub fn asks_for_version(&self) -> bool {
        self.has(VERSION.name) && tokens::find(&self.levels(), "--version").is_some_and(tokens::is_flag)
    }

    pub fn options(&self) -> impl Iterator<Item = &Given> {
        self.tokens.iter().filter_map(Token::as_option)
    }

    pub fn has(&self, long: &str) -> bool {
        self.tokens.iter().any(|token| token.long() == Some(long))
    }

    pub fn target(&self) -> Target {
        registry::target(self.name, self.verb.as_ref().map(|verb| verb.name.as_str()))
    }

    /// The name, and the verb if there is one.
    pub fn path(&self) -> Vec<String> {
        let verb = self.verb.iter().map(|verb| verb.name.clone());

        [self.name.to_owned()].into_iter().chain(verb).collect()
    }

    /// The options under their names in the tree, and the other words. It lacks the [`Line::path`].
    pub fn arguments(&self) -> Vec<String> {
        // An option without its optional value goes last, where it cannot take a word for that value.
        let mut tokens = self.tokens.clone();
        tokens.sort_by_key(|token| match token {
            Token::Option(option) if option.value.is_none() => {
                self.declaration(option).is_some_and(tokens::may_omit_value)
            }
            Token::Option(_) | Token::Word(_) => false,
            Token::Rest(_) => true,
        });

        let spell = |token: &Token| {
            let (Some(option), Some(long)) = (token.as_option(), token.long()) else {
                return token.as_typed().to_vec();
            };
            let has_open_end = |arg: &Arg| tokens::may_omit_value(arg) || tokens::takes_several(arg);

            match &option.value {
                Some(value) if self.declaration(option).is_some_and(has_open_end) => vec![format!("--{long}={value}")],
                value => Token::option(long, value.clone()).as_typed().to_vec(),
            }
        };
        tokens.iter().flat_map(spell).collect()
    }

    /// Replaces each option by what `replace` returns for it. `None` keeps the option.
    pub(super) fn replace_options<E>(
        &mut self,
        mut replace: impl FnMut(&mut Self, &Given) -> Result<Option<Vec<Token>>, E>,
    ) -> Result<(), E> {
        let mut replaced = Vec::new();

        for token in self.tokens.clone() {
            let replacement = token.as_option().map(|option| replace(self, option)).transpose()?;
            replaced.extend(replacement.flatten().unwrap_or_else(|| vec![token]));
        }

        self.tokens = replaced;
        Ok(())
    }

    pub(super) fn warn(&mut self, warning: String) {
        self.notes.warnings.push(warning);
    }
}
