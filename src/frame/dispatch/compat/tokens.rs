//! Separates a command's options, with their values, from its other words.

use super::syntax::{KnownOption, Syntax, Takes};
use super::vocabulary;
use crate::args::byte_size;
use crate::args::time::parse_duration;

#[derive(Clone, Debug)]
pub enum Token {
    Option(GivenOption),
    Word(String),
    /// `--` and all after it.
    Rest(Vec<String>),
}

#[derive(Clone, Debug)]
pub struct GivenOption {
    /// With its dashes.
    pub spelling: String,
    pub value: Option<String>,
    /// The command's name for it. `None` if the spelling is unknown or ambiguous.
    pub long: Option<String>,
    pub as_typed: Vec<String>,
}

impl GivenOption {
    /// The word after an unknown option, which may be its value or the next argument.
    pub fn next_word(&self) -> Option<Token> {
        self.as_typed.get(1).cloned().map(Token::Word)
    }
}

impl Token {
    pub fn option(long: &str, value: Option<String>) -> Self {
        let spelling = format!("--{long}");
        let as_typed = match &value {
            Some(value) if value.starts_with('-') => vec![format!("{spelling}={value}")],
            Some(value) => vec![spelling.clone(), value.clone()],
            None => vec![spelling.clone()],
        };

        Self::Option(GivenOption {
            spelling,
            value,
            long: Some(long.to_owned()),
            as_typed,
        })
    }

    pub fn as_option(&self) -> Option<&GivenOption> {
        match self {
            Self::Option(option) => Some(option),
            Self::Word(_) | Self::Rest(_) => None,
        }
    }

    pub fn long(&self) -> Option<&str> {
        self.as_option()?.long.as_deref()
    }

    pub fn into_words(self) -> Vec<String> {
        match self {
            Self::Option(option) => option.as_typed,
            Self::Word(word) => vec![word],
            Self::Rest(words) => words,
        }
    }
}

pub(super) fn first_word(tokens: &[Token]) -> Option<(usize, String)> {
    tokens.iter().enumerate().find_map(|(index, token)| match token {
        Token::Word(word) => Some((index, word.clone())),
        Token::Option(_) | Token::Rest(_) => None,
    })
}

pub(super) fn join(tokens: Vec<Token>) -> Vec<String> {
    tokens.into_iter().flat_map(Token::into_words).collect()
}

pub(super) fn split(syntax: &Syntax, words: &[String], files: &[String]) -> Vec<Token> {
    let mut reader = Reader {
        syntax,
        files,
        rest: words,
        tokens: Vec::new(),
    };

    while let Some((word, rest)) = reader.rest.split_first() {
        // The commands of the metadata shell have their own options.
        if word == "--" || (!looks_like_option(word) && syntax.name == "metadata-shell") {
            reader.tokens.push(Token::Rest(reader.rest.to_vec()));
            break;
        }

        reader.rest = rest;
        if looks_like_option(word) {
            reader.read_option(word);
        } else {
            reader.tokens.push(Token::Word(word.clone()));
        }
    }
    reader.tokens
}

fn looks_like_option(word: &str) -> bool {
    word.len() > 1 && word.starts_with('-')
}

/// Whether a word is a number, with or without a unit: `-1`, `30s`, `1KiB`.
fn is_amount(word: &str) -> bool {
    let has_unit = parse_duration(word).is_ok() || byte_size::parse::<u64>(word).is_ok();

    word.parse::<i64>().is_ok() || has_unit
}

struct Reader<'a> {
    syntax: &'a Syntax,
    /// The words that name files.
    files: &'a [String],
    rest: &'a [String],
    tokens: Vec<Token>,
}

impl<'a> Reader<'a> {
    fn read_option(&mut self, word: &str) {
        let (spelling, attached) = match word.split_once('=') {
            // `-K=` separates keys with an equals sign.
            Some((letter, "")) if letter.len() == 2 => (letter, Some("=")),
            Some((spelling, value)) => (spelling, Some(value)),
            None => (word, None),
        };

        // Only before a file does this remain the released abbreviation of `--json-schema`.
        let means_output = word == "--json" && !self.rest.first().is_some_and(|next| self.files.contains(next));

        match self.syntax.meanings(spelling)[..] {
            [known] if !means_output => self.push(word, spelling, attached, Some(known)),
            _ if self.read_letters(word) => {}
            _ => self.push(word, spelling, attached, None),
        }
    }

    /// Reads letters as getopt does: `-n5`, `-HF`, `-bhost:9092`. Returns false if the word is no such cluster.
    fn read_letters(&mut self, word: &str) -> bool {
        let Some((first, value)) = word.split_at_checked(2).filter(|(_, value)| !value.is_empty()) else {
            return false;
        };
        if word.starts_with("-broker-list") || word.starts_with("-bootstrap") {
            return false;
        }

        let mut flags = Vec::new();
        let mut letters = word[1..].chars();
        while let Some(known) = letters.next().and_then(|letter| self.syntax.letter(letter)) {
            if known.takes == Takes::Nothing && !letters.as_str().is_empty() {
                flags.push(Token::option(&known.long, None));
                continue;
            }

            let spelling = format!("-{}", known.short.unwrap_or_default());
            let attached = Some(letters.as_str()).filter(|value| !value.is_empty());

            self.tokens.extend(flags);
            self.push(
                &format!("{spelling}{}", letters.as_str()),
                &spelling,
                attached,
                Some(known),
            );
            return true;
        }

        let is_shared = ["-b", "-X"].contains(&first) && !value.starts_with('=');
        if is_shared {
            self.push(word, first, Some(value), None);
        }
        is_shared
    }

    fn push(&mut self, word: &str, spelling: &str, attached: Option<&str>, known: Option<&KnownOption>) {
        let takes = known
            .map(|option| option.takes)
            .or_else(|| vocabulary::arity(spelling).map(Takes::from));
        let separate = if attached.is_none() {
            self.take_value(takes)
        } else {
            None
        };

        let mut as_typed = vec![word.to_owned()];
        as_typed.extend(separate.map(str::to_owned));

        let mut option = GivenOption {
            spelling: spelling.to_owned(),
            value: attached.or(separate).map(str::to_owned),
            long: known.map(|option| option.long.clone()),
            as_typed,
        };
        self.tokens.push(Token::Option(option.clone()));

        // Each further value becomes the same option once more, which still joins to the words as they were typed.
        while takes == Some(Takes::SeveralValues)
            && attached.is_none()
            && let Some(value) = self.take_value(takes)
        {
            option.value = Some(value.to_owned());
            option.as_typed = vec![value.to_owned()];
            self.tokens.push(Token::Option(option.clone()));
        }
    }

    /// `takes` is `None` for an unknown option.
    fn take_value(&mut self, takes: Option<Takes>) -> Option<&'a str> {
        let (next, rest) = self.rest.split_first()?;

        let is_value = match takes {
            Some(Takes::Nothing) => false,
            Some(Takes::Value) => true,
            Some(Takes::OptionalNumber) => is_amount(next),
            Some(Takes::OptionalValue | Takes::SeveralValues) => !looks_like_option(next),
            // The option may belong to the verb that follows it.
            None if self.syntax.has_verb(next) && first_word(&self.tokens).is_none() => false,
            None => !looks_like_option(next),
        };
        if !is_value {
            return None;
        }

        self.rest = rest;
        Some(next)
    }
}
