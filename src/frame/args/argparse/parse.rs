//! The parser: reads words one by one, as argparse4j's `ArgumentParserImpl` does, so that the first error is the same.

use std::collections::VecDeque;

use super::{Command, HELP, Spec, UsageError, suggest};
use crate::Opt;
use crate::args::opts::{self, Arity};
use kt_formats::text;

/// Why there is nothing to run.
#[derive(Debug)]
pub enum Stop {
    /// `--help`, of the program or of a command.
    Help(Option<&'static Command>),
    Version,
    Error(UsageError),
}

/// The options that are valid at one place in the command line.
#[derive(Debug)]
pub struct Scope<'a> {
    pub spec: &'a Spec,
    pub opts: Vec<&'static Opt>,
    /// The command before this place.
    pub command: Option<&'static Command>,
    /// The commands that may follow.
    pub commands: &'static [Command],
}

#[derive(Debug, Default)]
pub struct Parser {
    words: Words,
    /// Whether `--` was read. No word after it is an option.
    separated: bool,
    pub given: Vec<(&'static Opt, Vec<String>)>,
    pub positional: Vec<String>,
}

impl Parser {
    /// With `expand_files`, the word `@FILE` stands for the lines of that file.
    pub fn new(words: &[String], expand_files: bool) -> Self {
        Self {
            words: Words {
                left: words.iter().cloned().collect(),
                expand_files,
                ..Words::default()
            },
            ..Self::default()
        }
    }

    /// Reads each `@FILE` as it was saved, not as Java does.
    pub fn read_files_as_saved(&mut self) {
        self.words.reads_as_saved = true;
    }

    /// Reads words up to the next command, which it returns, or to the end.
    pub fn read(&mut self, scope: &Scope<'_>) -> Result<Option<&'static Command>, Stop> {
        while let Some(word) = self.next(scope)? {
            if word == "--" && !self.separated {
                self.separated = true;
            } else if self.is_option(&word) {
                self.option(scope, &word)?;
            } else if scope.spec.words.is_some() {
                self.positional.push(word);
            } else if !self.separated && !scope.commands.is_empty() {
                return scope.find_command(&word).map(Some);
            } else {
                let rest = std::iter::once(word).chain(self.words.left.drain(..));
                let text = format!("unrecognized arguments: '{}'", rest.collect::<Vec<_>>().join(" "));
                return Err(scope.error(text + self.words.hint()));
            }
        }
        Ok(None)
    }

    /// Whether this option was given.
    fn has(&self, opt: &Opt) -> bool {
        self.given.iter().any(|(o, _)| *o == opt)
    }

    /// Returns an error if an option that `spec` requires is missing, unless `is_optional` exempts it.
    pub fn missing(&self, spec: &Spec, is_optional: impl Fn(&Opt) -> bool) -> Option<UsageError> {
        if let Some(opt) = spec.required.iter().find(|o| !self.has(o) && !is_optional(o)) {
            let error = spec.refuse(format!("argument {} is required", flags(opt).join("/")));
            return Some(error.in_plain_words(format!("--{opt} is missing")));
        }
        let group = spec.one_of;
        if group.is_empty() || group.iter().any(|o| self.has(o) || is_optional(o)) {
            return None;
        }
        let names: Vec<String> = group.iter().map(|o| flags(o).join("/")).collect();
        Some(spec.refuse(format!("one of the arguments {} is required", names.join(" "))))
    }

    fn next(&mut self, scope: &Scope<'_>) -> Result<Option<String>, Stop> {
        self.words.expand().map_err(|text| scope.error(text))?;
        Ok(self.words.pop())
    }

    /// Whether a word is an option, and not a value or a negative number.
    fn is_option(&self, word: &str) -> bool {
        let is_number = |word: &str| !word.is_empty() && word.bytes().all(|b| b.is_ascii_digit());
        !self.separated
            && word.starts_with('-')
            && (word == "--" || word.bytes().any(|b| b != b'-'))
            && !is_number(&word[1..])
    }

    fn option(&mut self, scope: &Scope<'_>, word: &str) -> Result<(), Stop> {
        let (flag, value) = match word.split_once('=') {
            Some((flag, value)) => (flag, Some(value.to_owned())),
            None => (word, None),
        };
        if let Some(opt) = scope.find(flag)? {
            return self.take(scope, opt, value);
        }
        // Short options written together: -gf a=1. The last one may take a value.
        let hint = self.words.hint();
        let unknown = || scope.unknown(word, hint);
        let letters = word.strip_prefix('-').filter(|rest| !rest.starts_with('-'));
        let letters = letters.ok_or_else(unknown)?;
        for (at, letter) in letters.char_indices() {
            let opt = scope.opts.iter().find(|o| o.short == Some(letter));
            let opt = opt.ok_or_else(unknown)?;
            if opt.arity != Arity::Flag {
                let rest = &letters[at + letter.len_utf8()..];
                return self.take(scope, opt, (!rest.is_empty()).then(|| rest.to_owned()));
            }
            self.take(scope, opt, None)?;
        }
        Ok(())
    }

    /// Adds an option with its values: `inline` from the same word, or the words that follow.
    fn take(&mut self, scope: &Scope<'_>, opt: &'static Opt, inline: Option<String>) -> Result<(), Stop> {
        let refuse = |text: String| Err(scope.error(format!("argument {}: {text}", flags(opt).join("/"))));
        for group in [scope.spec.one_of, scope.spec.at_most_one] {
            let other = group.iter().find(|o| **o != opt && self.has(o));
            if let Some(other) = other.filter(|_| group.contains(&opt)) {
                return refuse(format!("not allowed with argument {}", flags(other).join("/")));
            }
        }
        let mut values = Vec::new();
        match (opt.arity, inline) {
            (Arity::Flag, Some(value)) => return refuse(format!("ignore implicit argument '{value}'")),
            (Arity::Flag, None) => {}
            (_, Some(value)) => values.push(value),
            (_, None) => {
                let many = scope.spec.many.contains(&opt);
                while many || values.is_empty() {
                    self.words.expand().map_err(|text| scope.error(text))?;
                    match self.words.left.front() {
                        Some(word) if !self.is_option(word) => values.extend(self.words.pop()),
                        _ => break,
                    }
                }
                if values.is_empty() {
                    let wanted = if many { "1 argument(s)" } else { "one argument" };
                    return refuse(format!("expected {wanted}"));
                }
            }
        }
        if let Some((_, kind)) = scope.spec.numbers.iter().find(|(o, _)| *o == opt) {
            for value in &values {
                if let Err(why) = kind.check(value) {
                    return refuse(format!("could not convert '{value}' to {kind:?} ({why})"));
                }
            }
        }
        if opt == HELP {
            return Err(Stop::Help(scope.command));
        }
        if opt == opts::VERSION {
            return Err(Stop::Version);
        }
        self.given.push((opt, values));
        Ok(())
    }
}

impl Scope<'_> {
    fn error(&self, text: impl Into<String>) -> Stop {
        Stop::Error(self.spec.refuse(text))
    }

    /// Finds an option by its flag or an unambiguous prefix of it.
    fn find(&self, flag: &str) -> Result<Option<&'static Opt>, Stop> {
        let all = self
            .opts
            .iter()
            .flat_map(|o| flags(o).into_iter().map(|name| (name, *o)));
        let mut found: Vec<(String, &'static Opt)> = all.filter(|(name, _)| name.starts_with(flag)).collect();
        if let Some((_, opt)) = found.iter().find(|(name, _)| name == flag) {
            return Ok(Some(opt));
        }
        found.retain(|(_, opt)| !crate::args::opts::ROUTE.contains(opt));
        found.sort_by(|a, b| a.0.cmp(&b.0));
        match found.as_slice() {
            [] => Ok(None),
            [(_, opt)] => Ok(Some(opt)),
            several => Err(self.ambiguous("option", flag, several.iter().map(|(name, _)| name.as_str()))),
        }
    }

    /// Finds a command by its name or an unambiguous prefix of it.
    fn find_command(&self, word: &str) -> Result<&'static Command, Stop> {
        if let Some(command) = self.commands.iter().find(|c| c.name == word) {
            return Ok(command);
        }
        let mut found: Vec<_> = self.commands.iter().filter(|c| c.name.starts_with(word)).collect();
        found.sort_by_key(|c| c.name);
        match found.as_slice() {
            [one] if !word.is_empty() => Ok(one),
            [_, _, ..] if !word.is_empty() => Err(self.ambiguous("command", word, found.iter().map(|c| c.name))),
            _ => {
                let names: Vec<String> = self.commands.iter().map(|c| format!("'{}'", c.name)).collect();
                let text = format!("invalid choice: '{word}' (choose from {})", names.join(", "));
                let similar = suggest::similar(word, self.commands.iter().map(|c| c.name.to_owned()));
                let choice = opts::choose(&self.commands.iter().map(|c| c.name).collect::<Vec<_>>());
                Err(Stop::Error(
                    self.spec.refuse(text).suggesting(similar).in_plain_words(choice),
                ))
            }
        }
    }

    fn ambiguous<'n>(&self, what: &str, word: &str, names: impl Iterator<Item = &'n str>) -> Stop {
        let names: Vec<&str> = names.collect();
        self.error(format!("ambiguous {what}: {word} could match {}", names.join(", ")))
    }

    fn unknown(&self, word: &str, hint: &str) -> Stop {
        let error = self.spec.refuse(format!("unrecognized arguments: '{word}'{hint}"));
        let known = self
            .opts
            .iter()
            .flat_map(|o| flags(o))
            .filter(|flag| flag.starts_with("--"));
        let is_long = word.trim_start_matches('-').chars().nth(1).is_some();
        let similar = if is_long {
            suggest::similar(word, known)
        } else {
            Vec::new()
        };

        let flag = word.split('=').next().unwrap_or_default();
        let meant = similar
            .first()
            .map(|near| format!("; did you mean {near}?"))
            .unwrap_or_default();
        Stop::Error(
            error
                .suggesting(similar)
                .in_plain_words(format!("there is no option {flag}{meant}")),
        )
    }
}

/// The option's names with dashes. Kafka declares the long name first, except for `-h/--help` and `-v/--version`.
fn flags(opt: &Opt) -> Vec<String> {
    let mut names = vec![format!("--{}", opt.name)];
    names.extend(opt.short.map(|letter| format!("-{letter}")));
    if opt == HELP || opt == opts::VERSION {
        names.reverse();
    }
    names
}

/// The words that are left to read.
#[derive(Debug, Default)]
struct Words {
    left: VecDeque<String>,
    expand_files: bool,
    /// Whether files may have any encoding, blank lines, and blanks around words.
    reads_as_saved: bool,
    /// How many of the words left come from files, and whether the last word read did.
    from_files: usize,
    last_from_file: bool,
    files: usize,
}

impl Words {
    /// Limits how many files are read, as files may name each other.
    const MAX_FILES: usize = 100;
    /// The size of a file. Systems allow about as much for a whole command line.
    const MAX_BYTES: usize = 1 << 20;

    /// Replaces the next word with the lines of a file, if it is `@FILE`.
    fn expand(&mut self) -> Result<(), String> {
        while let Some(file) = self
            .left
            .front()
            .and_then(|word| word.strip_prefix('@'))
            .map(str::to_owned)
        {
            if !self.expand_files || file.is_empty() {
                return Ok(());
            }
            self.files += 1;
            let lines = self.read(&file)?;
            self.pop();
            for line in lines
                .lines()
                .rev()
                .filter(|line| !(self.reads_as_saved && line.is_empty()))
            {
                self.left.push_front(line.to_owned());
                self.from_files += 1;
            }
        }
        Ok(())
    }

    fn read(&self, file: &str) -> Result<String, String> {
        let unreadable = format!("Could not read arguments from file '{file}'");
        if self.files > Self::MAX_FILES || self.left.len() > Self::MAX_BYTES {
            return Err(unreadable);
        }
        match (text::read_bytes(file, Self::MAX_BYTES), self.reads_as_saved) {
            (Ok(bytes), false) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
            (Ok(bytes), true) => match text::decode(&bytes) {
                Ok(text) => Ok(text.lines().map(str::trim).collect::<Vec<_>>().join("\n")),
                Err(e) => Err(format!("{unreadable}: {e}")),
            },
            (Err(e), false) if e.kind() != std::io::ErrorKind::FileTooLarge => Err(unreadable),
            (Err(e), _) => Err(format!("{unreadable}: {e}")),
        }
    }

    fn pop(&mut self) -> Option<String> {
        self.last_from_file = self.from_files > 0;
        self.from_files = self.from_files.saturating_sub(1);
        self.left.pop_front()
    }

    /// What argparse4j adds to an error about a word from a file.
    fn hint(&self) -> &'static str {
        if self.last_from_file {
            "\nChecking trailing white spaces or new lines in @file may help."
        } else {
            ""
        }
    }
}
