//! The topics on a command line, as words or with `--topic`.

use kt_changes::topics::{Term, Topics};
use kt_frame::args::names;
use kt_frame::{CliError, CliResult};

#[derive(Debug, clap::Args)]
#[group(id = "topics")]
pub(super) struct TopicNames {
    /// Names, or regular expressions (regex) to filter by
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    words: Vec<String>,
    /// The same as TOPIC, for Kafka's spelling
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    #[arg(aliases = ["include", "pattern", "regex", "topics"])]
    topic: Vec<String>,
}

impl TopicNames {
    pub fn arguments(&self) -> Vec<String> {
        [&self.topic[..], &self.words].concat()
    }

    /// Takes out the words such as `retention.ms=7d`.
    pub fn take_configs(&mut self) -> CliResult<Vec<String>> {
        let (configs, names) = std::mem::take(&mut self.words)
            .into_iter()
            .partition(|word| is_config(word));
        self.words = names;

        if self.arguments().is_empty() {
            return Err(CliError::usage("TOPIC is missing"));
        }
        Ok(configs)
    }

    pub fn to_read(&self) -> CliResult<Topics> {
        Ok(match self.arguments().len() {
            0 => Topics::All,
            1 => Topics::Lenient(self.terms()?),
            _ => Topics::Terms(self.terms()?),
        })
    }

    pub fn to_describe(&self) -> CliResult<Topics> {
        match &self.terms()?[..] {
            [Term::Name(name)] if self.topic.is_empty() => Ok(Topics::Name(name.clone())),
            _ => self.to_read(),
        }
    }

    /// With `--if-exists`, a config would pass for a missing topic, and the others would be deleted.
    pub fn refuse_configs(&self) -> CliResult {
        match self.words.iter().find(|word| is_config(word)) {
            Some(word) => Err(CliError::usage(format!(
                "unexpected argument '{word}'; to remove a config, use 'kt configs unset TOPIC KEY'"
            ))),
            None => Ok(()),
        }
    }

    pub fn to_change(&self) -> CliResult<Topics> {
        let terms = self.terms()?;

        for term in &terms {
            term.refuse_glob().map_err(|e| CliError::usage(e.to_string()))?;
        }

        // Kafka documents `--topic` as a regular expression, of whose alternatives only one has to exist.
        match &self.topic[..] {
            [pattern] if self.words.is_empty() && pattern.contains('|') && !pattern.contains(',') => {
                Ok(Topics::Alternatives(terms))
            }
            _ => Ok(Topics::Terms(terms)),
        }
    }

    fn terms(&self) -> CliResult<Vec<Term>> {
        let mut terms = Vec::new();

        for argument in self.arguments() {
            let list = Term::list(&argument);
            if list.is_empty() {
                return Err(CliError::usage(format!("'{argument}' names no topic")));
            }
            terms.extend(list);
        }
        Ok(terms)
    }
}

/// An equals sign in a regular expression comes after a parenthesis.
fn is_config(word: &str) -> bool {
    word.split_once('=').is_some_and(|(key, _)| {
        key.chars()
            .all(|letter| letter.is_ascii_alphanumeric() || letter == '.')
    })
}
