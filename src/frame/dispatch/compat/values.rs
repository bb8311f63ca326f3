//! Rules for the values of all options: a value is not another option, and a duration has a unit.

use super::syntax::Syntax;
use super::tokens::{GivenOption, Token};
use super::{Line, Mistake, removed, vocabulary};
use crate::args::opts::with_common;
use crate::dispatch::parser;
use crate::dispatch::registry::Target;

/// What word processors and web pages make of `-` and `--`.
const TYPOGRAPHIC_DASHES: [char; 10] = [
    '\u{2010}', '\u{2011}', '\u{2012}', '\u{2013}', '\u{2014}', '\u{2015}', '\u{2212}', '\u{fe58}', '\u{fe63}',
    '\u{ff0d}',
];

/// An empty variable lets an option take the next one for its value, as in `--delete-config $KEY --dry-run`.
pub(super) fn refuse_options_as_values(line: &Line) -> Result<(), Mistake> {
    for token in &line.tokens {
        match token {
            Token::Word(word) if word.starts_with(TYPOGRAPHIC_DASHES) => {
                return Err(Mistake::TypographicDash(word.clone()));
            }
            Token::Option(option) => check_separate_value(line, option)?,
            Token::Word(_) | Token::Rest(_) => {}
        }
    }
    Ok(())
}

fn check_separate_value(line: &Line, option: &GivenOption) -> Result<(), Mistake> {
    let Some(value) = option
        .as_typed
        .last()
        .filter(|word| option.value.as_ref() == Some(word))
    else {
        return Ok(());
    };

    // A dash by itself is a good separator or placeholder.
    let after_dashes = value.trim_start_matches(TYPOGRAPHIC_DASHES).trim_start_matches('-');
    if value.starts_with(TYPOGRAPHIC_DASHES) && after_dashes.starts_with(|letter: char| letter.is_ascii_alphabetic()) {
        return Err(Mistake::TypographicDash(value.clone()));
    }

    if is_option_of_command(line, value) {
        return Err(Mistake::OptionAsValue {
            option: option
                .long
                .as_ref()
                .map_or_else(|| option.spelling.clone(), |long| format!("--{long}")),
            next: spelling_of(value).to_owned(),
        });
    }
    Ok(())
}

/// Without an attached value, which may be a password.
fn spelling_of(word: &str) -> &str {
    word.split_once('=').map_or(word, |(spelling, _)| spelling)
}

fn is_option_of_command(line: &Line, word: &str) -> bool {
    let spelling = spelling_of(word);
    if !spelling.starts_with('-') {
        return false;
    }

    let is_synonym = vocabulary::options(spelling).iter().any(|long| line.syntax.has(long));
    let is_declared = match line.target() {
        Target::Command(command) => !Syntax::of_clap(&parser::of(command)).meanings(spelling).is_empty(),
        Target::Script(tool) => !Syntax::of_script(tool).meanings(spelling).is_empty(),
        Target::Noun(_) => false,
    };

    is_synonym
        || is_declared
        || vocabulary::is_global(spelling)
        || !line.syntax.meanings(spelling).is_empty()
        || removed::was_option(&line.syntax, spelling)
}

/// A number without a unit means milliseconds, but people who write a small one mean seconds, minutes or days.
pub(super) fn require_units(line: &mut Line) -> Result<(), Mistake> {
    let mut warnings = Vec::new();

    for given in line.options() {
        // `--max-lag-time` takes `GROUPS=DURATION`.
        let amount = given.value.as_deref().and_then(|value| value.rsplit('=').next());
        let Some(Ok(number @ 1..)) = amount.map(|text| text.trim().parse::<u64>()) else {
            continue;
        };

        let option = given.long.as_deref().unwrap_or(given.spelling.trim_start_matches('-'));
        if !value_name(line, option).is_some_and(|name| needs_unit(&name)) {
            continue;
        }
        if number < 1000 {
            return Err(Mistake::NoUnit {
                option: option.to_owned(),
                number,
            });
        }
        warnings.push(format!(
            "warning: --{option} {number} is read as milliseconds; add a unit, as in {number}ms or {number}s"
        ));
    }

    line.notes.readings.extend(warnings);
    Ok(())
}

/// Whether a time needs a remark depends on the clock and its zone, which the caller knows.
pub(super) fn collect_times(line: &mut Line) {
    let mut times = Vec::new();

    for given in line.options() {
        let option = given.long.as_deref().unwrap_or(given.spelling.trim_start_matches('-'));
        // `kt get-offsets --time` also takes Kafka's numbers and words, so its value has another name.
        let takes_time = || option == "time" || value_name(line, option).is_some_and(|name| is_time(&name));

        if let Some(value) = given
            .value
            .as_ref()
            .filter(|value| looks_like_date(value) && takes_time())
        {
            times.push(value.clone());
        }
    }

    line.notes.times = times;
}

/// Looking up an option builds the parser, which most values are not worth.
fn looks_like_date(value: &str) -> bool {
    let is_short_number = value.len() < "20261121".len() && value.parse::<u32>().is_ok();

    !is_short_number && kt_ops::time::parse_time(value, chrono::DateTime::UNIX_EPOCH).is_ok()
}

fn is_time(value_name: &str) -> bool {
    ["TIME", "String: datetime"].contains(&value_name)
}

/// An option whose unit is in its name, or is defined by Kafka, calls its value `MS`. In `N|DURATION`, a number is a count.
fn needs_unit(value_name: &str) -> bool {
    ["DURATION", "[GROUPS=]DURATION", "String: duration"].contains(&value_name)
}

/// What the help calls the value of an option.
fn value_name(line: &Line, long: &str) -> Option<String> {
    match line.target() {
        Target::Command(command) => {
            let parser = parser::of(command);
            let subcommand = line.verb.as_ref().and_then(|verb| parser.find_subcommand(&verb.name));
            let mut levels = subcommand.into_iter().chain([&parser]);

            let option = levels.find_map(|level| parser::find_option(level, long))?;
            Some(option.get_value_names()?.first()?.to_string())
        }
        Target::Script(tool) => {
            let option = with_common(tool.opts).into_iter().find(|option| option.name == long)?;
            Some(option.value_name.to_owned())
        }
        Target::Noun(_) => None,
    }
}
