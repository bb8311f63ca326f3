//! One grammar for `kt COMMAND`: global options, the same verbs, and the same names for the same ideas.
//!
//! Three parsers read command lines: clap, and the two that behave like those of Kafka's scripts. This module runs before
//! them, and translates only what they would refuse. So whatever a release accepted keeps its meaning.

mod backup;
pub(super) mod guesses;
mod syntax;
#[cfg(test)]
mod tests;
mod tokens;
pub(super) mod vocabulary;

use self::syntax::Syntax;
use self::tokens::{GivenOption, Token};
use super::lookup::{self, Command};
use super::multicall::with_tables;
use super::tool::Grammar;
use crate::args::time::parse_duration;
use crate::{CliError, CliResult, Tool};

/// The global options that no parser reads.
#[derive(Debug, Default)]
pub(crate) struct Globals {
    /// The values of `-X`.
    pub properties: Vec<String>,
    pub logs_requests: bool,
}

/// Finds the command that the words after `kt` mean, with the arguments that its parser expects.
pub(crate) fn resolve(words: &[String]) -> CliResult<(Command, Globals)> {
    let command = lookup::find(words)?;
    let Some(mut line) = Line::of(&command) else {
        return Ok((command, Globals::default()));
    };

    if let Some(other_command) = line.redirect() {
        return resolve(&other_command);
    }
    line.translate_verb();
    line.name_positionals();
    let globals = line.translate_options()?;
    line.join_lists();

    let words = tokens::join(line.tokens);
    let command = match line.tool {
        Some(tool) => Command::Tool(tool, words),
        None => Command::Native([vec![line.syntax.name], words].concat()),
    };
    Ok((command, globals))
}

fn with_command(name: &str, arguments: Vec<String>) -> Vec<String> {
    name.split(' ').map(str::to_owned).chain(arguments).collect()
}

/// The arguments of a command.
struct Line {
    /// `None` if clap parses them.
    tool: Option<&'static Tool>,
    syntax: Syntax,
    tokens: Vec<Token>,
}

impl Line {
    fn of(command: &Command) -> Option<Self> {
        let (tool, syntax, words) = match command {
            // The others pass their arguments on.
            Command::Tool(tool, words) if with_tables().any(|listed| listed.names == tool.names) => {
                (Some(*tool), Syntax::of_tool(tool), &words[..])
            }
            Command::Native(words) => (None, Syntax::of_native(&words[0]), &words[1..]),
            _ => return None,
        };

        Some(Self {
            tool,
            tokens: tokens::split(&syntax, words),
            syntax,
        })
    }

    fn has(&self, long: &str) -> bool {
        self.tokens.iter().any(|token| token.long() == Some(long))
    }

    /// As in `kt topics --create ls`, where `ls` is a topic.
    fn has_verb_with_dashes(&self) -> bool {
        self.tool
            .is_some_and(|tool| tool.verbs.iter().any(|verb| self.has(verb.name)))
    }

    /// The position of the verb, and the command's name for it.
    fn verb(&self) -> Option<(usize, String)> {
        let (index, word) = tokens::first_word(&self.tokens)?;
        if self.has_verb_with_dashes() {
            return None;
        }
        if self.syntax.has_verb(&word) {
            return Some((index, word));
        }

        let commands = self.tool.map_or(&[][..], |tool| tool.commands);
        let abbreviated: Vec<_> = commands
            .iter()
            .filter(|command| command.name.starts_with(&word))
            .collect();
        let name = match abbreviated[..] {
            [only] => only.name,
            _ => vocabulary::verbs(&word)
                .iter()
                .find(|verb| self.syntax.has_verb(verb))?,
        };
        Some((index, name.to_owned()))
    }

    fn without(&self, index: usize) -> Vec<String> {
        let mut tokens = self.tokens.clone();
        tokens.remove(index);
        tokens::join(tokens)
    }

    /// The whole command line, if another command implements this verb.
    fn redirect(&self) -> Option<Vec<String>> {
        let noun = self.syntax.name.as_str();
        let (index, word) = tokens::first_word(&self.tokens)?;

        match (noun, word.as_str()) {
            ("broker", _) if vocabulary::verbs(&word).contains(&"list") => {
                Some(with_command("brokers", tokens::join(self.tokens.clone())))
            }
            ("groups", "list" | "ls") if self.without(index).iter().any(|word| word.starts_with("--state")) => {
                Some(with_command("consumer-groups list", self.without(index)))
            }
            ("backup", "create" | "restore") => backup::as_copy(&word, &self.without(index)),
            _ => {
                let verb = if noun == "perf-test" { word } else { self.verb()?.1 };
                let name = format!("{noun} {verb}");
                with_tables()
                    .any(|tool| tool.names[0] == name)
                    .then(|| with_command(&name, self.without(index)))
            }
        }
    }

    fn translate_verb(&mut self) {
        let Some((index, verb)) = self.verb() else {
            let is_global =
                |token: &Token| matches!(token, Token::Option(option) if vocabulary::is_global(&option.spelling));
            if self.syntax.has_verb("list")
                && self.tokens.iter().all(is_global)
                && !self.has("version")
                && !["backup", "dead-letters", "connect-plugin-path"].contains(&self.syntax.name.as_str())
            {
                self.tokens.insert(0, Token::Word("list".to_owned()));
            }
            return;
        };

        // The verb goes first, because some options are only known after it.
        self.syntax.enter(&verb);
        self.tokens = tokens::split(&self.syntax, &with_command(&verb, self.without(index)));
    }

    fn name_positionals(&mut self) {
        let mut options = vocabulary::positional(&self.syntax.name).iter();
        let Some(option) = options.find(|option| self.syntax.has(option)) else {
            return;
        };

        let has_verb = self.verb().is_some();
        if !has_verb && self.syntax.verbs.len() > 1 && !self.has_verb_with_dashes() {
            return;
        }

        for token in self.tokens.iter_mut().skip(has_verb.into()) {
            // `@FILE` stands for more arguments.
            if let Token::Word(word) = token
                && !word.starts_with('@')
            {
                *token = Token::option(option, Some(word.clone()));
            }
        }
    }

    fn join_lists(&mut self) {
        let Some((_, long, separator)) = vocabulary::LISTS
            .into_iter()
            .find(|(name, ..)| *name == self.syntax.name)
        else {
            return;
        };

        let value = |token: &Token| match token {
            Token::Option(option) if token.long() == Some(long) => option.value.clone(),
            _ => None,
        };
        let values: Vec<_> = self.tokens.iter().filter_map(value).collect();

        if values.len() > 1 {
            self.tokens.retain(|token| value(token).is_none());
            self.tokens.insert(0, Token::option(long, Some(values.join(separator))));
        }
    }

    fn translate_options(&mut self) -> CliResult<Globals> {
        let mut globals = Globals::default();
        let mut translated = Vec::new();

        for token in &self.tokens {
            match token {
                Token::Option(option) => translated.extend(self.translate_option(option, &mut globals)?),
                Token::Word(_) | Token::Rest(_) => translated.push(token.clone()),
            }
        }

        self.tokens = translated;
        Ok(globals)
    }

    fn translate_option(&self, option: &GivenOption, globals: &mut Globals) -> CliResult<Vec<Token>> {
        let syntax = &self.syntax;
        let spelling = option.spelling.as_str();
        let renamed = |long| vec![Token::option(long, option.value.clone())];

        if let Some(range) = self.as_time_range(option) {
            return Ok(range);
        }
        if option.long.is_some() {
            return Ok(vec![Token::Option(option.clone())]);
        }

        // In argparse4j, a second `--command-property` would replace the first.
        let reads_properties =
            syntax.has("command-property") && !self.tool.is_some_and(|tool| matches!(tool.grammar, Grammar::Own));

        Ok(match (spelling, &option.value) {
            ("-v" | "--verbose", None) => {
                globals.logs_requests = true;
                Vec::new()
            }
            ("-X" | "--command-property", Some(pair)) if self.tool.is_some() && !reads_properties => {
                globals.properties.push(pair.clone());
                Vec::new()
            }
            ("--json", None) if syntax.has("output") => vec![Token::option("output", Some("json".to_owned()))],
            ("--json", None) => return Err(CliError::usage(format!("'kt {}' has no JSON output", syntax.name))),

            // These ask for what the command does anyway.
            ("-y" | "--yes", None) if !syntax.has("yes") => Vec::new(),
            ("--from-beginning", None) if syntax.has("from-time") && !self.has("from-time") && !self.has("last") => {
                Vec::new()
            }
            ("--password-stdin", None) if syntax.name == "users" => Vec::new(),

            _ if syntax.name == "users" && vocabulary::is_password(spelling) => {
                return Err(CliError::usage(
                    "other users can read a command line; type the password at the prompt, or pipe it to standard input",
                ));
            }

            // Here, one option takes both names and patterns.
            ("--include" | "--pattern" | "--topics", _)
                if ["topics", "get-offsets"].contains(&syntax.name.as_str()) =>
            {
                renamed("topic")
            }
            ("-t" | "--topic", _) if ["lag", "export", "monitor"].contains(&syntax.name.as_str()) => renamed("topics"),
            ("-g" | "--group", Some(group)) if syntax.name == "lag" => vec![Token::Word(group.clone())],

            _ => match vocabulary::options(spelling).iter().find(|long| syntax.has(long)) {
                Some(long) => renamed(long),
                None => vec![Token::Option(option.clone())],
            },
        })
    }

    /// `--last 10m` and `--since 10m` mean `--from-time '10m ago'`. `--until 5m` also counts back from now.
    fn as_time_range(&self, option: &GivenOption) -> Option<Vec<Token>> {
        let value = option.value.as_ref()?;
        let is_duration = value.parse::<i64>().is_err() && parse_duration(value).is_ok();

        if is_duration && option.spelling == "--until" && self.syntax.has("until-time") {
            return Some(vec![Token::option("until-time", Some(format!("{value} ago")))]);
        }

        // The ledger of `kt copy`, which reads durations itself, depends on the options as they were given.
        let is_last = option.long.as_deref() == Some("last") && self.tool.is_some();
        let is_shared = option.long.is_none() && ["--last", "--since"].contains(&option.spelling.as_str());
        if !(is_duration && (is_last || is_shared) && self.syntax.has("from-time")) {
            return None;
        }

        let mut range = vec![Token::option("from-time", Some(format!("{value} ago")))];
        if is_last && self.syntax.has("stop-at-end") && !self.has("follow") {
            range.push(Token::option("stop-at-end", None));
        }
        Some(range)
    }
}
