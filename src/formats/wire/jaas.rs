//! Parses `sasl.jaas.config`: one login module with its control flag and options (Kafka: `JaasConfig`, which uses
//! Java's `StreamTokenizer`).

pub mod file;

use std::ops::Range;

/// A syntax error, with Kafka's text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct JaasError(pub String);

/// One login module entry.
#[derive(Clone, PartialEq, Eq)]
pub struct JaasEntry {
    /// Java class name.
    pub login_module: String,
    pub options: Vec<(String, String)>,
}

/// Shows only the names of the options, as they contain passwords.
impl std::fmt::Debug for JaasEntry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let keys: Vec<&str> = self.options.iter().map(|(k, _)| k.as_str()).collect();
        f.debug_struct("JaasEntry")
            .field("login_module", &self.login_module)
            .field("options", &keys)
            .finish()
    }
}

impl JaasEntry {
    /// Parses `Module required key="value" ...;`.
    ///
    /// # Errors
    /// The text is malformed, or does not have exactly one module.
    pub fn parse(config: &str) -> Result<JaasEntry, JaasError> {
        let mut entries = parse_all(config)?;
        match entries.len() {
            0 => Err(JaasError("Login module not specified in JAAS config".into())),
            1 => Ok(entries.remove(0)),
            n => Err(JaasError(format!(
                "JAAS config property contains {n} login modules, should be 1 module"
            ))),
        }
    }

    pub fn option(&self, key: &str) -> Option<&str> {
        self.options
            .iter()
            .rev()
            .find(|(k, _)| k == key)
            .map(|(_, v)| v.as_str())
    }
}

/// Formats an option as `name="value"`. Quotes the name, too, unless it is a word.
pub fn option(name: &str, value: &str) -> String {
    let is_word = name.starts_with(|c: char| c.is_ascii_alphabetic()) && name.chars().all(is_word_part);
    match is_word {
        true => format!("{name}={}", quote(value)),
        false => format!("{}={}", quote(name), quote(value)),
    }
}

fn quote(text: &str) -> String {
    let escaped = text.replace('\\', "\\\\").replace('"', "\\\"");
    format!("\"{}\"", escaped.replace('\n', "\\n").replace('\r', "\\r"))
}

/// Returns the text of each login module in a JAAS file's first section `NAME { ... };` or `LISTENER.NAME { ... };`.
pub fn modules_of_section(file: &str, name: &str) -> Vec<String> {
    let chars: Vec<char> = file.chars().collect();
    let tokens = tokenize(&chars);
    let opens_section = |pair: &[(Token, Range<usize>)]| match pair {
        [(Token::Text(text), _), (Token::Char('{'), _)] => text.rsplit('.').next() == Some(name),
        _ => false,
    };
    let Some(start) = tokens.windows(2).position(opens_section) else {
        return Vec::new();
    };
    let mut section = tokens[start + 2..].split(|(token, _)| *token == Token::Char('}'));
    let section = section.next().unwrap_or_default();
    let modules = section.split_inclusive(|(token, _)| *token == Token::Char(';'));
    let text = |module: &[(Token, Range<usize>)]| {
        chars[module[0].1.start..module[module.len() - 1].1.end]
            .iter()
            .collect()
    };
    modules.map(text).collect()
}

#[derive(Debug, PartialEq, Eq)]
enum Token {
    Text(String),
    /// Java's tokenizer does not treat numbers as text, so a numeric value must be quoted.
    Number,
    Char(char),
}

fn parse_all(config: &str) -> Result<Vec<JaasEntry>, JaasError> {
    let chars: Vec<char> = config.chars().collect();
    let mut tokens = tokenize(&chars).into_iter().map(|(token, _)| token);
    let mut entries = Vec::new();
    while let Some(first) = tokens.next() {
        let Token::Text(login_module) = first else {
            return Err(JaasError("Login module not specified in JAAS config".into()));
        };
        match tokens.next() {
            None => {
                return Err(JaasError(
                    "Login module control flag not specified in JAAS config".into(),
                ));
            }
            Some(Token::Text(flag)) if file::ControlFlag::parse(&flag).is_some() => {}
            Some(Token::Text(flag)) => {
                return Err(JaasError(format!(
                    "Invalid login module control flag '{flag}' in JAAS config"
                )));
            }
            Some(_) => {
                return Err(JaasError(
                    "Login module control flag is not available in the JAAS config".into(),
                ));
            }
        }
        let mut options = Vec::new();
        loop {
            let key = match tokens.next() {
                None => return Err(JaasError("JAAS config entry not terminated by semi-colon".into())),
                Some(Token::Char(';')) => break,
                Some(Token::Text(key)) => key,
                Some(_) => "null".to_string(),
            };
            match (tokens.next(), tokens.next()) {
                (Some(Token::Char('=')), Some(Token::Text(value))) => options.push((key, value)),
                _ => return Err(JaasError(format!("Value not specified for key '{key}' in JAAS config"))),
            }
        }
        entries.push(JaasEntry { login_module, options });
    }
    Ok(entries)
}

/// Splits like Java's `StreamTokenizer` with its default syntax, both kinds of comment, and `-`, `_`, `$` in words.
/// Returns each token with its place.
fn tokenize(chars: &[char]) -> Vec<(Token, Range<usize>)> {
    let mut tokens = Vec::new();
    let mut start = 0;
    while start < chars.len() {
        let (token, end) = next_token(chars, start);
        tokens.extend(token.map(|token| (token, start..end)));
        start = end;
    }
    tokens
}

/// Returns the token at `start`, or `None` for white space and comments, and the position after it.
fn next_token(chars: &[char], start: usize) -> (Option<Token>, usize) {
    let end_of = |belongs: fn(char) -> bool| {
        (start..chars.len())
            .find(|&i| !belongs(chars[i]))
            .unwrap_or(chars.len())
    };
    let next = chars.get(start + 1).copied();
    match chars[start] {
        c if c <= ' ' => (None, start + 1),
        '/' if next == Some('*') => {
            let length = chars[start + 2..].windows(2).position(|w| w == ['*', '/']);
            (None, length.map_or(chars.len(), |length| start + 2 + length + 2))
        }
        // One slash is enough: it is Java's default comment character.
        '/' => (None, end_of(|c| !matches!(c, '\n' | '\r'))),
        '"' | '\'' => {
            let (text, end) = quoted(chars, start);
            (Some(Token::Text(text)), end)
        }
        c if is_number_part(c) => (Some(Token::Number), end_of(is_number_part)),
        // A minus sign belongs to a number, or is a token of its own.
        '-' if next.is_some_and(is_number_part) => (None, start + 1),
        c if c != '-' && is_word(c) => {
            let end = end_of(is_word_part);
            (Some(Token::Text(chars[start..end].iter().collect())), end)
        }
        c => (Some(Token::Char(c)), start + 1),
    }
}

fn is_number_part(c: char) -> bool {
    c.is_ascii_digit() || c == '.'
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphabetic() || matches!(c, '-' | '_' | '$') || c >= '\u{a0}'
}

fn is_word_part(c: char) -> bool {
    is_word(c) || is_number_part(c)
}

/// Reads a quoted string, which also ends at a line break. Returns it with the position after it.
fn quoted(chars: &[char], open: usize) -> (String, usize) {
    let quote = chars[open];
    let mut out = String::new();
    let mut i = open + 1;
    while let Some(&c) = chars.get(i) {
        match c {
            c if c == quote => return (out, i + 1),
            '\n' | '\r' => return (out, i),
            '\\' => {
                let (c, next) = escaped(chars, i + 1);
                out.extend(c);
                i = next;
            }
            c => {
                out.push(c);
                i += 1;
            }
        }
    }
    (out, i)
}

fn escaped(chars: &[char], at: usize) -> (Option<char>, usize) {
    let Some(&c) = chars.get(at) else { return (None, at) };
    let octal_len = match c {
        '0'..='3' => 3,
        '4'..='7' => 2,
        _ => 0,
    };
    if octal_len > 0 {
        let digits = chars[at..]
            .iter()
            .take(octal_len)
            .take_while(|c| ('0'..='7').contains(*c))
            .count();
        let value = chars[at..at + digits]
            .iter()
            .fold(0, |v, c| v * 8 + c.to_digit(8).unwrap_or(0));
        return (char::from_u32(value), at + digits);
    }
    let c = match c {
        'a' => '\u{7}',
        'b' => '\u{8}',
        'f' => '\u{c}',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\u{b}',
        other => other,
    };
    (Some(c), at + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_entries_are_parsed() {
        let entry = JaasEntry::parse(
            "org.apache.kafka.common.security.plain.PlainLoginModule required \\\n username=\"al ice\" // who\n \
             password='s\"e\\\\cr\\101et' /* not\n this */ extra=word-1_$x;",
        );
        // The properties parser removes line continuations. Java treats a stray backslash as an ordinary character.
        assert!(entry.is_err());
        let entry = JaasEntry::parse(
            "org.apache.kafka.common.security.plain.PlainLoginModule required\n username=\"al ice\" // who\n \
             password='s\"e\\\\cr\\101et' /* not\n this */ extra=word-1_$x;",
        )
        .unwrap();
        assert_eq!(
            entry.login_module,
            "org.apache.kafka.common.security.plain.PlainLoginModule"
        );
        assert_eq!(entry.option("username"), Some("al ice"));
        assert_eq!(entry.option("password"), Some("s\"e\\crAet"));
        assert_eq!(entry.option("extra"), Some("word-1_$x"));
        assert!(!format!("{entry:?}").contains("crA"), "passwords are hidden");
    }

    #[test]
    fn errors_match_kafka() {
        let cases = [
            ("", "Login module not specified in JAAS config"),
            ("a.B required a=-1;", "Value not specified for key 'a' in JAAS config"),
            ("a.B required a=b/c;", "JAAS config entry not terminated by semi-colon"),
            ("a.B", "Login module control flag not specified in JAAS config"),
            ("a.B maybe;", "Invalid login module control flag 'maybe' in JAAS config"),
            ("a.B required a=b", "JAAS config entry not terminated by semi-colon"),
            ("a.B required a;", "Value not specified for key 'a' in JAAS config"),
            ("a.B required a=1;", "Value not specified for key 'a' in JAAS config"),
            (
                "a.B required; c.D required;",
                "JAAS config property contains 2 login modules, should be 1 module",
            ),
        ];
        for (config, text) in cases {
            assert_eq!(JaasEntry::parse(config).unwrap_err().0, text, "{config}");
        }
    }

    #[test]
    fn any_option_can_be_written_and_read_back() {
        let (name, value) = ("user_al@ice", "a\"b\\n;\r\n//");
        let entry = JaasEntry::parse(&format!("a.B required {};", option(name, value))).unwrap();
        assert_eq!(entry.option(name), Some(value));
    }

    #[test]
    fn a_section_does_not_end_inside_quotes_or_comments() {
        let file = "/* Server { old.A required; }; */ Client { a.A required x=\"Server {\"; };\n\
                    inner.Server { b.B required x=\"a;};\"; // };\n c.C optional; };";
        assert_eq!(
            modules_of_section(file, "Server"),
            ["b.B required x=\"a;};\";", "c.C optional;"]
        );
        assert!(modules_of_section(file, "Other").is_empty());
    }

    #[test]
    fn arbitrary_text_does_not_panic() {
        let mut seed = 3u64;
        for _ in 0..20_000 {
            let text: String = (0..24)
                .map(|_| {
                    seed = seed.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
                    [
                        'a', '=', ';', '"', '\'', '\\', '/', '*', '\n', ' ', '7', '.', 'é', '\u{1}',
                    ][(seed >> 33) as usize % 14]
                })
                .collect();
            let _ = JaasEntry::parse(&text);
            let _ = modules_of_section(&format!("a {{{text}"), "a");
        }
    }
}
