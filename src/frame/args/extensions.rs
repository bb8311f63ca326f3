//! Options that `kt` adds to tools whose own parser does not know them.

use crate::{CliError, CliResult};

/// Removes an option from `words` and returns its last value.
pub fn take_value(words: &mut Vec<String>, names: &[&str]) -> CliResult<Option<String>> {
    let mut found = None;
    let mut at = 0;
    while at < words.len() {
        let (name, inline) = match words[at].split_once('=') {
            Some((name, value)) => (name, Some(value.to_owned())),
            None => (words[at].as_str(), None),
        };
        if !names.contains(&name) {
            at += 1;
            continue;
        }
        let name = words.remove(at);
        found = match inline {
            Some(value) => Some(value),
            None if at < words.len() => Some(words.remove(at)),
            None => return Err(CliError::usage(format!("{name} needs a value"))),
        };
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extension_options_are_removed_from_the_words() {
        let words = |line: &str| line.split(' ').map(String::from).collect::<Vec<_>>();
        let mut line = words("--topic t -o json --clients=3 --throughput -1 --clients 4");
        assert_eq!(
            take_value(&mut line, &["--clients"]).expect("a value"),
            Some("4".to_owned())
        );
        assert_eq!(
            take_value(&mut line, &["--output", "-o"]).expect("a value"),
            Some("json".to_owned())
        );
        assert_eq!(take_value(&mut line, &["--duration"]).expect("none"), None);
        assert_eq!(line, words("--topic t --throughput -1"));
        assert!(take_value(&mut words("--clients"), &["--clients"]).is_err());
    }
}
