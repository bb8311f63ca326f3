//! `kt`'s common options, which reach [`crate::cluster`] whatever parser a tool has.

use super::opts::{self, Arity, Opt, OptError, Parsed};
use crate::Invocation;

/// The options that no tool reads itself.
const TAKEN: [&Opt; 6] = [opts::CONTEXT, opts::YES, opts::WAIT, opts::JQ, opts::VIA, opts::MAP];

/// Adds `--context` and the other options that no tool reads to `common`, if `options` has them.
pub fn add(common: &mut Parsed, options: &Parsed) {
    for (given, value) in options.given() {
        if let Some(option) = TAKEN.into_iter().find(|o| o.name == given.name) {
            common.set(option, value.map(str::to_owned));
        }
    }
}

/// Removes `--context` and the other options that no tool reads from `words`, and parses them.
///
/// # Errors
/// A missing value.
pub fn take(words: &mut Vec<String>) -> Result<Parsed, OptError> {
    let mut taken = Vec::new();
    let mut i = 0;
    while i < words.len() {
        let (name, has_value) = match words[i].split_once('=') {
            Some((name, _)) => (name, true),
            None => (words[i].as_str(), false),
        };
        match TAKEN.iter().find(|o| name.strip_prefix("--") == Some(o.name)) {
            Some(o) => {
                let count = if o.arity == Arity::Flag || has_value { 1 } else { 2 };
                taken.extend(words.drain(i..words.len().min(i + count)));
            }
            None => i += 1,
        }
    }
    opts::parse(&[], Invocation::Kt, &taken)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(line: &str) -> Vec<String> {
        line.split(' ').map(String::from).collect()
    }

    #[test]
    fn only_common_options_are_taken() {
        let mut words = split("--topic x --yes --wait 5s --context=a --flag");
        let common = take(&mut words).unwrap();
        assert_eq!(words, ["--topic", "x", "--flag"]);
        assert!(common.has(opts::YES));
        assert_eq!(common.value(opts::WAIT), Ok(Some("5s")));
        assert_eq!(common.value(opts::CONTEXT), Ok(Some("a")));
        assert_eq!(
            take(&mut split("--wait")).unwrap_err(),
            OptError::MissingArgument("wait")
        );
    }
}
