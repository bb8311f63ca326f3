//! Separates the options of a command line, with their values, from its other words. The clap tree says which is which.

use clap::{Arg, Command};

#[derive(Clone, Debug)]
pub enum Token {
    Option(Given),
    Word(String),
    /// `--` and all after it.
    Rest(Vec<String>),
}

/// An option on a command line.
#[derive(Clone, Debug)]
pub struct Given {
    /// With its dashes.
    pub spelling: String,
    pub value: Option<String>,
    /// Its name in the tree. `None` if the tree lacks it.
    pub long: Option<String>,
    pub as_typed: Vec<String>,
}

impl Token {
    pub fn option(long: &str, value: Option<String>) -> Self {
        let spelling = format!("--{long}");
        let as_typed = match &value {
            Some(value) if value.starts_with('-') => vec![format!("{spelling}={value}")],
            Some(value) => vec![spelling.clone(), value.clone()],
            None => vec![spelling.clone()],
        };

        Self::Option(Given {
            spelling,
            value,
            long: Some(long.to_owned()),
            as_typed,
        })
    }

    pub fn as_option(&self) -> Option<&Given> {
        match self {
            Self::Option(option) => Some(option),
            Self::Word(_) | Self::Rest(_) => None,
        }
    }

    pub fn long(&self) -> Option<&str> {
        self.as_option()?.long.as_deref()
    }

    pub fn as_typed(&self) -> &[String] {
        match self {
            Self::Option(option) => &option.as_typed,
            Self::Word(word) => std::slice::from_ref(word),
            Self::Rest(words) => words,
        }
    }
}

pub(super) fn join(tokens: &[Token]) -> Vec<String> {
    tokens.iter().flat_map(Token::as_typed).cloned().collect()
}

/// The option that a spelling such as `-t` or `--topic` means. As in Kafka, a long name may have a single dash.
pub fn find<'a>(levels: &[&'a Command], spelling: &str) -> Option<&'a Arg> {
    let name = spelling.strip_prefix("--").or(spelling.strip_prefix('-'))?;
    let is_meant = |arg: &&Arg| match name.parse::<char>() {
        Ok(letter) if spelling.len() == 2 => arg.get_short() == Some(letter),
        _ => arg.get_long() == Some(name) || arg.get_all_aliases().is_some_and(|all| all.contains(&name)),
    };

    // Until the verb is known, several may have the option. An optional value reads the lines of all of them.
    let found = levels.iter().rev().flat_map(|level| level.get_arguments());
    found
        .filter(is_meant)
        .max_by_key(|arg| (!is_flag(arg), may_omit_value(arg)))
}

pub(super) fn is_flag(arg: &Arg) -> bool {
    !arg.get_action().takes_values() || arg.get_num_args().is_some_and(|range| !range.takes_values())
}

pub(super) fn may_omit_value(arg: &Arg) -> bool {
    !is_flag(arg) && arg.get_num_args().is_some_and(|range| range.min_values() == 0)
}

pub(super) fn takes_several(arg: &Arg) -> bool {
    arg.get_num_args().is_some_and(|range| range.max_values() > 1)
}

/// An unknown option takes the next word for its value, unless `is_name` knows that word.
pub(super) fn split(levels: &[&Command], words: &[String], is_name: impl Fn(&str) -> bool) -> Vec<Token> {
    let ends_at_word = levels[0].get_positionals().any(Arg::is_trailing_var_arg_set);
    let is_option = |word: &str| word.len() > 1 && word.starts_with('-');
    let mut tokens = Vec::new();
    let mut words = words.iter().cloned().peekable();

    while let Some(word) = words.next() {
        if word == "--" || (ends_at_word && !is_option(&word)) {
            tokens.push(Token::Rest([word].into_iter().chain(words).collect()));
            break;
        }
        if !is_option(&word) {
            tokens.push(Token::Word(word));
            continue;
        }

        let mut given = read_option(levels, &word, &mut tokens);
        let arg = find(levels, &given.spelling);
        given.long = arg.and_then(Arg::get_long).map(str::to_owned);

        let is_value = |next: &String| match arg {
            _ if given.value.is_some() => false,
            Some(arg) if is_flag(arg) || arg.is_require_equals_set() => false,
            Some(arg) if may_omit_value(arg) => !is_option(next) || next.parse::<i64>().is_ok(),
            Some(_) => true,
            None => !is_option(next) && !is_name(next),
        };
        let separate = words.next_if(is_value);
        let takes_more = separate.is_some() && word.starts_with("--") && arg.is_some_and(takes_several);

        given.as_typed.extend(separate.clone());
        given.value = given.value.or(separate);
        tokens.push(Token::Option(given.clone()));

        // Each further value becomes the same option once more.
        while let Some(value) = words.next_if(|next| takes_more && !is_option(next)) {
            given.as_typed = vec![value.clone()];
            given.value = Some(value);
            tokens.push(Token::Option(given.clone()));
        }
    }
    tokens
}

/// Reads `--name=value`, or letters as getopt does: `-n5`, `-HF`, `-K=`. The flags before the last letter go to `tokens`.
fn read_option(levels: &[&Command], word: &str, tokens: &mut Vec<Token>) -> Given {
    let given = |spelling: &str, value: Option<&str>| Given {
        spelling: spelling.to_owned(),
        value: value.map(str::to_owned),
        long: None,
        as_typed: vec![word.to_owned()],
    };
    let whole = match word.split_once('=') {
        Some((letter, "")) if letter.len() == 2 => given(letter, Some("=")),
        Some((spelling, value)) => given(spelling, Some(value)),
        None => given(word, None),
    };

    // `-broker-list` is one of Kafka's removed options, and not `-b` with a value.
    if find(levels, &whole.spelling).is_some() || super::removed::has_name(&whole.spelling) {
        return whole;
    }

    let mut flags = Vec::new();
    let mut letters = word[1..].chars();
    while let Some(spelling) = letters.next().map(|letter| format!("-{letter}"))
        && let Some(arg) = find(levels, &spelling)
    {
        let rest = Some(letters.as_str()).filter(|rest| !rest.is_empty());
        if !is_flag(arg) || rest.is_none() {
            tokens.append(&mut flags);
            return given(&spelling, rest);
        }

        flags.push(Token::Option(Given {
            long: arg.get_long().map(str::to_owned),
            as_typed: Vec::new(),
            ..given(&spelling, None)
        }));
    }
    whole
}
