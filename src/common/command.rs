//! A `kt` command line, built from a request.

use std::fmt::{self, Display};

use crate::origin::Origin;
use crate::words::shell_word;

/// Every word that comes from outside is quoted for a shell.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Command {
    line: String,
    /// What comes after `--`, because it would look like an option.
    last_words: Vec<String>,
}

impl Command {
    /// `line` is quoted already.
    pub fn of(line: String) -> Self {
        Self {
            line,
            last_words: Vec::new(),
        }
    }

    /// `words` come after `kt`.
    pub fn new(words: &str) -> Self {
        Self::of(format!("kt {words}"))
    }

    /// A command whose input is this line.
    pub fn fed(input: &str, words: &str) -> Self {
        Self::of(format!("printf '%s\\n' {} | kt {words}", shell_word(input)))
    }

    pub fn word(mut self, word: impl Display) -> Self {
        let word = word.to_string();
        if word.starts_with('-') || !self.last_words.is_empty() {
            self.last_words.push(word);
        } else {
            self.line = format!("{} {}", self.line, shell_word(&word));
        }
        self
    }

    pub fn flag(mut self, name: &str) -> Self {
        self.line = format!("{} --{name}", self.line);
        self
    }

    pub fn flag_if(self, is_set: bool, name: &str) -> Self {
        if is_set { self.flag(name) } else { self }
    }

    pub fn words(self, words: impl IntoIterator<Item = impl Display>) -> Self {
        words.into_iter().fold(self, Self::word)
    }

    /// A value that begins with a dash must not look like an option.
    pub fn option(mut self, name: &str, value: impl Display) -> Self {
        let value = value.to_string();
        let joint = if value.starts_with('-') { '=' } else { ' ' };
        self.line = format!("{} --{name}{joint}{}", self.line, shell_word(&value));
        self
    }

    pub fn options(self, name: &str, values: impl IntoIterator<Item = impl Display>) -> Self {
        values
            .into_iter()
            .fold(self, |command, value| command.option(name, value))
    }

    /// Adds options that are quoted already.
    pub(crate) fn quoted_options(mut self, options: &str) -> Self {
        if !options.is_empty() {
            self.line = format!("{} {options}", self.line);
        }
        self
    }

    /// Adds what names the brokers.
    pub fn at(self, origin: &Origin) -> Self {
        let servers = origin.context.is_none().then_some(&origin.servers);
        self.with_properties_of(origin).options("bootstrap-server", servers)
    }

    /// Adds what names a registry or workers. A context names them itself.
    pub fn at_service(self, origin: &Origin, option: &str, url: &str) -> Self {
        self.with_properties_of(origin)
            .options(option, origin.context.is_none().then_some(url))
    }

    fn with_properties_of(self, origin: &Origin) -> Self {
        let file = origin.command_config.as_ref().map(|file| file.display());
        self.options("context", &origin.context).options("command-config", file)
    }

    pub fn then(self, joint: &str, next: &Self) -> Self {
        Self::of(if self.line.is_empty() {
            next.to_string()
        } else {
            format!("{self} {joint} {next}")
        })
    }
}

impl Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.line)?;
        if !self.last_words.is_empty() {
            f.write_str(" --")?;
        }
        self.last_words
            .iter()
            .try_for_each(|word| write!(f, " {}", shell_word(word)))
    }
}

#[test]
fn names_stay_text_in_a_shell() {
    let origin = Origin {
        context: Some("my prod".to_owned()),
        ..Origin::default()
    };
    let command = Command::new("lag").word("$(id)'").option("shift-by", -5).at(&origin);
    assert_eq!(
        command.to_string(),
        r"kt lag '$(id)'\''' --shift-by=-5 --context 'my prod'"
    );
}
