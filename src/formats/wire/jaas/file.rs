//! The JAAS file that `-Djava.security.auth.login.config` names (Java: `sun.security.provider.ConfigFile`).

use std::path::{Path, PathBuf};

use super::{JaasEntry, JaasError, Token, tokenize};
use crate::text::CURLY_QUOTES;
use crate::wire::system_properties::SystemProperties;

/// The system property with the file's path or `file:` URL.
pub const PROPERTY: &str = "java.security.auth.login.config";

/// What a login module's result means for the whole login.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ControlFlag {
    Required,
    Requisite,
    Sufficient,
    Optional,
}

impl ControlFlag {
    pub(super) fn parse(word: &str) -> Option<Self> {
        match word.to_ascii_lowercase().as_str() {
            "required" => Some(Self::Required),
            "requisite" => Some(Self::Requisite),
            "sufficient" => Some(Self::Sufficient),
            "optional" => Some(Self::Optional),
            _ => None,
        }
    }
}

/// Returns the file that [`PROPERTY`] names.
///
/// # Errors
/// Its name refers to a property that is not set.
pub fn path(properties: &SystemProperties) -> Result<Option<PathBuf>, JaasError> {
    let Some(name) = properties.get(PROPERTY) else {
        return Ok(None);
    };
    // `==` tells Java to read no other file.
    let name = properties
        .expand(name.strip_prefix('=').unwrap_or(name))
        .map_err(not_set)?;
    Ok(Some(crate::wire::file_url::path(&name).unwrap_or(name).into()))
}

/// Reads the login modules of a section. There are none if the section is missing.
///
/// # Errors
/// The file is unreadable or malformed. The text has its name, and never a value from it.
pub fn section(path: &Path, name: &str, properties: &SystemProperties) -> Result<Vec<JaasEntry>, JaasError> {
    let modules = modules(path, name, properties)?;

    Ok(modules.into_iter().map(|(_, entry)| entry).collect())
}

/// Like [`section`], with the flag of each module.
///
/// # Errors
/// Those of [`section`].
#[doc(hidden)]
pub fn modules(
    path: &Path,
    name: &str,
    properties: &SystemProperties,
) -> Result<Vec<(ControlFlag, JaasEntry)>, JaasError> {
    let in_file = |why: String| JaasError(format!("{}: {why}", path.display()));
    let text = crate::text::read_settings_or_windows_1252(path).map_err(|e| in_file(e.to_string()))?;
    parse(&text, name, properties).map_err(|e| in_file(e.0))
}

fn not_set(name: String) -> JaasError {
    JaasError(format!(
        "the system property {name} is not set; add -D{name}=VALUE to KAFKA_OPTS"
    ))
}

fn parse(text: &str, wanted: &str, properties: &SystemProperties) -> Result<Vec<(ControlFlag, JaasEntry)>, JaasError> {
    let mut parser = Parser::new(text);
    let mut found = Vec::new();
    while parser.at < parser.tokens.len() {
        let name = parser.text("the name of a section")?;
        parser.expect('{')?;
        while !parser.skip('}') {
            let entry = parser.entry()?;
            if name == wanted {
                found.push(entry);
            }
        }
        parser.expect(';')?;
    }
    for (_, value) in found.iter_mut().flat_map(|(_, entry)| &mut entry.options) {
        *value = properties.expand(value).map_err(not_set)?;
    }
    Ok(found)
}

struct Parser {
    chars: Vec<char>,
    tokens: Vec<(Token, std::ops::Range<usize>)>,
    at: usize,
}

impl Parser {
    fn new(text: &str) -> Self {
        let lines = text.trim_start_matches('\u{feff}').lines();
        let lines = lines.map(|line| if line.trim_start().starts_with('#') { "" } else { line });
        let chars: Vec<char> = lines.flat_map(|line| line.chars().chain(['\n'])).collect();
        let tokens = tokenize(&chars);
        Self { chars, tokens, at: 0 }
    }

    fn entry(&mut self) -> Result<(ControlFlag, JaasEntry), JaasError> {
        let login_module = self.text("a login module or '}'")?;
        const FLAG: &str = "'required', 'requisite', 'sufficient' or 'optional'";
        let Some(flag) = ControlFlag::parse(&self.text(FLAG)?) else {
            self.at -= 1;
            return Err(self.expected(FLAG));
        };

        let mut options = Vec::new();
        while !self.skip(';') {
            let key = self.text("an option or ';'")?;
            self.expect('=')?;
            let value = match self.skip('*') {
                true => "*".to_owned(),
                false if self.is_at_curly_quote() => return Err(self.expected("straight quotes (\"), not curly ones")),
                false => self.text("a value in quotes")?,
            };
            options.push((key, value));
        }
        Ok((flag, JaasEntry { login_module, options }))
    }

    fn text(&mut self, what: &str) -> Result<String, JaasError> {
        let Some((Token::Text(text), _)) = self.tokens.get(self.at) else {
            return Err(self.expected(what));
        };
        self.at += 1;
        Ok(text.clone())
    }

    /// Java takes them for a part of the value.
    fn is_at_curly_quote(&self) -> bool {
        let first = self.tokens.get(self.at).map(|(_, place)| self.chars[place.start]);
        first.is_some_and(|c| CURLY_QUOTES.contains(&c))
    }

    fn skip(&mut self, c: char) -> bool {
        let is_next = self
            .tokens
            .get(self.at)
            .is_some_and(|(token, _)| *token == Token::Char(c));
        self.at += usize::from(is_next);
        is_next
    }

    fn expect(&mut self, c: char) -> Result<(), JaasError> {
        match self.skip(c) {
            true => Ok(()),
            false => Err(self.expected(&format!("'{c}'"))),
        }
    }

    fn expected(&self, what: &str) -> JaasError {
        JaasError(match self.tokens.get(self.at) {
            Some((_, place)) => {
                let line = 1 + self.chars[..place.start].iter().filter(|c| **c == '\n').count();
                format!("line {line}: expected {what}")
            }
            None => format!("expected {what} at the end of the file"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_gives_the_same_login() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let read = |bytes: &[u8]| {
            std::fs::write(&file, bytes).unwrap();
            section(file.path(), "KafkaClient", &SystemProperties::parse(""))
        };
        let text = "# a comment\nKafkaClient {\n M required password=\"ä\";\n};\n";
        for (name, bytes) in crate::text::spellings::of(text) {
            assert_eq!(read(&bytes).unwrap()[0].option("password"), Some("ä"), "{name}");
        }
        let error = read(text.replace('"', "”").as_bytes()).unwrap_err().0;
        assert!(
            error.ends_with("line 3: expected straight quotes (\"), not curly ones"),
            "{error}"
        );
    }

    fn client(text: &str) -> Result<Vec<(ControlFlag, JaasEntry)>, JaasError> {
        parse(text, "KafkaClient", &SystemProperties::parse("-Duser.home=/home/a"))
    }

    #[test]
    fn only_the_section_of_that_name_is_read() {
        let text = "\u{feff}KafkaClient {\r\n # old\r\n a.A required // };\r\n keyTab=\"${user.home}/k\" x=true;\r\n \
                    b.B optional; };\r\nKafkaServer { c.C required principal=* y=\"${unset}\"; };\r\n\
                    inner.KafkaClient { d.D required; };";
        let (flags, entries): (Vec<_>, Vec<_>) = client(text).unwrap().into_iter().unzip();
        assert_eq!(flags, [ControlFlag::Required, ControlFlag::Optional]);
        let modules: Vec<_> = entries.iter().map(|entry| entry.login_module.as_str()).collect();
        assert_eq!(modules, ["a.A", "b.B"]);
        assert_eq!(entries[0].option("keyTab"), Some("/home/a/k"));
        assert_eq!(entries[0].option("x"), Some("true"));
        assert!(client("Client { a.A required; };").unwrap().is_empty());
    }

    #[test]
    fn errors_name_the_line() {
        for (text, error) in [
            (
                "KafkaClient {\n a.A required x=\"y\"\n};",
                "line 3: expected an option or ';'",
            ),
            (
                "KafkaClient {\n a.A required\n x=12;\n};",
                "line 3: expected a value in quotes",
            ),
            ("KafkaClient { a.A required; }", "expected ';' at the end of the file"),
            ("a.A required;", "line 1: expected '{'"),
            (
                "KafkaClient {\n a.A x=\"y\"; };",
                "line 2: expected 'required', 'requisite', 'sufficient' or 'optional'",
            ),
            (
                "KafkaClient { a.A required x=\"${p}\"; };",
                "the system property p is not set; add -Dp=VALUE to KAFKA_OPTS",
            ),
        ] {
            assert_eq!(client(text).unwrap_err().0, error, "{text}");
        }
    }

    #[test]
    fn the_file_may_be_a_path_or_a_url() {
        for name in ["/a b/j", "=/a b/j", "file:/a%20b/j", "file:///a b/j", "${d}/j"] {
            let properties = SystemProperties::parse(&format!("-Dd='/a b' -D{PROPERTY}='{name}'"));
            assert_eq!(path(&properties).unwrap(), Some("/a b/j".into()), "{name}");
        }
    }
}
