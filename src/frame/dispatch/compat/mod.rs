//! Maps every spelling that a release has accepted to the canonical one.
//!
//! `kt --context prod topic --cre --top t` and `kt kafka-topics.sh --create --topic t --context prod` both become
//! `topics create --context=prod --topic=t`, which clap then parses once. [`canonical`] is a pure function.
//! A new command or option needs no entry here.

mod backup;
pub mod guesses;
mod names;
pub mod released;
pub mod removed;
mod scripts;
mod stray_words;
mod strict;
mod synonyms;
pub mod syntax;
mod tokens;
mod values;
mod verbs;
pub(super) mod vocabulary;

pub(super) use self::backup::with_forms_of_copy;
pub(super) use self::names::spell_out;
pub use self::names::{Named, find};
use self::syntax::Syntax;
use self::tokens::{GivenOption, Token};
pub(super) use self::verbs::{names_entity, put_verb_first};
use super::registry::{self, Target};
use crate::args::opts;

/// What the words after `kt` ask for.
#[derive(Debug)]
pub enum Meaning {
    Overview,
    OverviewAsJson,
    Version,
    Command(Box<Canonical>),
}

/// A command with the arguments that its parser expects.
#[derive(Debug)]
pub struct Canonical {
    pub target: Target,
    /// For a script, they begin with its verb if that was typed as a word.
    pub arguments: Vec<String>,
    pub asks_for_help: bool,
    /// Whether it asks with `-h`, and not with `--help`.
    pub wants_short_help: bool,
    pub asks_for_version: bool,
    /// The user's options that choose the cluster, for suggested commands.
    pub connection: Vec<String>,
    pub notes: Notes,
}

/// What the translation has taken out of a command line.
#[derive(Debug, Default)]
pub struct Notes {
    /// The values of `-X`, for a script whose parser lacks that option.
    pub properties: Vec<String>,
    /// The values of `--accept`.
    pub accepted_harms: Vec<String>,
    /// `-v`
    pub logs_requests: bool,
    pub warnings: Vec<String>,
    /// How ambiguous words were understood. They are printed only if the parser accepts the line.
    pub readings: Vec<String>,
    /// The values of the options that take a time.
    pub times: Vec<String>,
    /// The names of the options that only earlier releases of Kafka had.
    pub removed_options: Vec<String>,
    /// About options that a script ignores, unless its own checks refuse them.
    pub warnings_after_success: Vec<String>,
}

/// Why a command line has no canonical form.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    #[error("{0} must come after a command; try 'kt topics {0}'")]
    OptionWithoutCommand(String),
    #[error("there is no command '{0}'; see 'kt --help'")]
    UnknownCommand(String),
    #[error("there is no command '{typed}'; did you mean 'kt {closest}'?")]
    MistypedCommand { typed: String, closest: String },
    #[error("'{typed}' could be {}", .meanings.join(" or "))]
    AmbiguousCommand { typed: String, meanings: Vec<String> },
    #[error("{mistake}\nTry 'kt {command} --help'.")]
    Arguments { command: &'static str, mistake: Mistake },
}

/// What is wrong with the arguments of a command.
#[derive(Debug, thiserror::Error)]
pub enum Mistake {
    #[error("{}", opts::choose(&.0.iter().map(String::as_str).collect::<Vec<_>>()))]
    NoVerb(Vec<String>),
    #[error("there is no action '{word}'; {}", opts::choose(&.verbs.iter().map(String::as_str).collect::<Vec<_>>()))]
    UnknownVerb { word: String, verbs: Vec<String> },
    #[error("{second} is a second action after '{first}'; choose one action")]
    SecondVerb { first: String, second: String },
    #[error("{spelling} could be --{}", .meanings.join(" or --"))]
    AmbiguousOption { spelling: String, meanings: Vec<String> },
    #[error("--{0} needs a value")]
    MissingValue(String),
    #[error(
        "{option} needs a value, and {next} is an option; is a variable not set? If it is the value, write {option}={next}"
    )]
    OptionAsValue { option: String, next: String },
    #[error(
        "'{0}' starts with a typographic dash; type an option with plain hyphens. A value can follow its option after ="
    )]
    TypographicDash(String),
    #[error("--{option}: add a unit, as in {number}d, {number}h, {number}m, {number}s or {number}ms")]
    NoUnit { option: String, number: u64 },
    #[error(
        "unexpected argument '{0}', which Kafka's tool would ignore; each option takes one value, so repeat the option"
    )]
    StrayWord(String),
    #[error("--{0} takes no value; to turn it off, omit it")]
    ValueOfFlag(String),
    #[error("'{0}' would be taken for another group; put --topic before each topic, and the groups before --topic")]
    WordAfterTopic(String),
    #[error("--{0} is empty; is a variable not set?")]
    EmptyName(String),
    #[error("--{option} cannot be used with '{verb}'{}", strict::where_it_belongs(.belongs_to))]
    OptionOfOtherVerb {
        option: String,
        verb: &'static str,
        belongs_to: Vec<&'static str>,
    },
    #[error("there is no option {spelling}; {instead}")]
    OptionOfKcat { spelling: String, instead: &'static str },
    #[error("Kafka no longer has --{option}: {instead}.")]
    RemovedOption { option: String, instead: &'static str },
    #[error("{typed} is incomplete: the shell took what follows its $ for a variable. Use {}.", .meanings.join(" or "))]
    TruncatedClass { typed: String, meanings: Vec<String> },
    #[error("'kt {0}' has no JSON output")]
    NoJson(String),
    #[error("other users can read a command line; type the password at the prompt, or pipe it to standard input")]
    PasswordAsArgument,
}

/// Finds the command that the words after `kt` mean.
///
/// `files` are the words after a `--json` that name a file. Before one of them, `--json` is the released abbreviation
/// of `--json-schema`, and otherwise it is the output format.
pub fn canonical(words: &[String], files: &[String]) -> Result<Meaning, Refusal> {
    let mut line = match names::find(words)? {
        Named::Overview => return Ok(Meaning::Overview),
        Named::OverviewAsJson => return Ok(Meaning::OverviewAsJson),
        Named::Version => return Ok(Meaning::Version),
        Named::Command { name, arguments } => Line::new(name, &arguments, files),
    };

    if let Some(other_command) = line.redirect() {
        return canonical(&other_command, files);
    }
    if line.means_consumer_groups() {
        line = Line::new("consumer-groups", &tokens::join(line.tokens), files);
        line.warn("running 'kt consumer-groups', since 'kt consume' has no such action".to_owned());
    }

    match line.translate() {
        Ok(target) => Ok(Meaning::Command(Box::new(line.finish(target)))),
        Err(mistake) => Err(Refusal::Arguments {
            command: line.target().name(),
            mistake,
        }),
    }
}

pub fn with_command(name: &str, arguments: Vec<String>) -> Vec<String> {
    name.split(' ').map(str::to_owned).chain(arguments).collect()
}

/// The arguments of a command, on their way to the canonical form.
#[derive(Debug)]
pub struct Line {
    name: &'static str,
    pub syntax: Syntax,
    tokens: Vec<Token>,
    files: Vec<String>,
    /// Once it has been taken out of the tokens.
    verb: Option<verbs::Verb>,
    /// Whether the line had `-h` before that was translated.
    wants_short_help: bool,
    notes: Notes,
}

impl Line {
    pub fn new(name: &'static str, arguments: &[String], files: &[String]) -> Self {
        let syntax = Syntax::of(name);
        let tokens = if registry::passes_arguments_on(name) {
            vec![Token::Rest(arguments.to_vec())]
        } else {
            tokens::split(&syntax, arguments, files)
        };

        let mut options = tokens.iter().filter_map(Token::as_option);
        let wants_short_help = options.any(|option| option.spelling == "-h");

        Self {
            name,
            wants_short_help,
            syntax,
            tokens,
            files: files.to_vec(),
            verb: None,
            notes: Notes::default(),
        }
    }

    pub fn options(&self) -> impl Iterator<Item = &GivenOption> {
        self.tokens.iter().filter_map(Token::as_option)
    }

    fn has(&self, long: &str) -> bool {
        self.tokens.iter().any(|token| token.long() == Some(long))
    }

    fn without(&self, index: usize) -> Vec<String> {
        let mut tokens = self.tokens.clone();
        tokens.remove(index);

        tokens::join(tokens)
    }

    fn warn(&mut self, warning: String) {
        self.notes.warnings.push(warning);
    }

    /// Replaces each option by what `replace` returns for it. `None` keeps the option.
    fn replace_options(
        &mut self,
        mut replace: impl FnMut(&mut Self, &GivenOption) -> Result<Option<Vec<Token>>, Mistake>,
    ) -> Result<(), Mistake> {
        let mut replaced = Vec::new();

        for token in self.tokens.clone() {
            let replacement = match &token {
                Token::Option(option) => replace(self, option)?,
                Token::Word(_) | Token::Rest(_) => None,
            };
            replaced.extend(replacement.unwrap_or_else(|| vec![token]));
        }

        self.tokens = replaced;
        Ok(())
    }

    fn target(&self) -> Target {
        registry::target(self.name, self.verb.as_ref().map(|verb| verb.name.as_str()))
    }

    pub fn translate(&mut self) -> Result<Target, Mistake> {
        values::refuse_options_as_values(self)?;
        self.replace_options(removed::replace)?;
        strict::attach_values_of_flags(self);
        self.replace_options(strict::drop_value_of_flag)?;
        self.take_verb()?;

        // The verb has brought options of its own.
        values::refuse_options_as_values(self)?;

        self.replace_options(synonyms::replace)?;
        if !self.asks_for_help() {
            stray_words::check(self)?;
            values::require_units(self)?;
            values::collect_times(self);
        }
        self.name_positionals();
        self.join_lists();

        let target = self.target();
        if !self.asks_for_help() && !self.asks_for_version() {
            strict::check(self, target)?;
        }
        Ok(target)
    }

    fn asks_for_help(&self) -> bool {
        self.has(opts::HELP.name)
    }

    /// In `kt schema`, `--version` is that of a schema.
    fn asks_for_version(&self) -> bool {
        self.syntax.is_released_table && self.has(opts::VERSION.name)
    }

    fn finish(mut self, target: Target) -> Canonical {
        Canonical {
            target,
            asks_for_help: self.asks_for_help(),
            wants_short_help: self.wants_short_help,
            asks_for_version: self.asks_for_version(),
            connection: self.connection(),
            notes: std::mem::take(&mut self.notes),
            arguments: self.into_arguments(target),
        }
    }

    fn connection(&self) -> Vec<String> {
        let chooses_cluster = |token: &&Token| token.long().is_some_and(vocabulary::chooses_cluster);
        let options = self.tokens.iter().filter(chooses_cluster).cloned().collect();

        tokens::join(options)
    }

    fn into_arguments(self, target: Target) -> Vec<String> {
        let mut arguments = Vec::new();
        match (target, &self.verb) {
            (Target::Command(command), Some(verb)) if command.name != self.name => {
                if verb.has_dashes {
                    arguments.extend(command.flags_of_kafka_form.iter().map(|flag| (*flag).to_owned()));
                }
            }
            (_, Some(verb)) if verb.has_dashes => arguments.push(format!("--{}", verb.name)),
            (_, Some(verb)) => arguments.push(verb.name.clone()),
            (_, None) => {}
        }

        // clap's own commands take no abbreviations, and argparse4j resolves them by Kafka's rules.
        if !self.syntax.is_released_table || target.has_own_parser() {
            arguments.extend(tokens::join(self.tokens));
            return arguments;
        }

        // An option without its optional value goes last, where it cannot take a word for that value.
        let (valueless, others): (Vec<_>, Vec<_>) = self.tokens.iter().partition(|token| self.omits_value(token));
        let end_of_options = others
            .iter()
            .take_while(|token| !matches!(token, Token::Rest(_)))
            .count();
        let (front, rest) = others.split_at(end_of_options);

        for token in front.iter().chain(&valueless).chain(rest) {
            match (token.long(), token.as_option().and_then(|option| option.value.as_ref())) {
                (Some(long), Some(value)) => arguments.push(format!("--{long}={value}")),
                (Some(long), None) => arguments.push(format!("--{long}")),
                (None, _) => arguments.extend((*token).clone().into_words()),
            }
        }
        arguments
    }

    fn omits_value(&self, token: &Token) -> bool {
        let is_bare = token.as_option().is_some_and(|option| option.value.is_none());

        is_bare
            && self
                .takes(token.long())
                .is_some_and(|takes| takes != syntax::Takes::Nothing)
    }

    fn takes(&self, long: Option<&str>) -> Option<syntax::Takes> {
        let known = self
            .syntax
            .options
            .iter()
            .find(|option| Some(option.long.as_str()) == long);

        known.map(|option| option.takes)
    }
}
