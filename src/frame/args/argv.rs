//! Hides passwords given on the command line from `ps`.

use std::ffi::OsString;

use kt_client::config_def;
use kt_common::words::shell_word;

/// `kt --script kafka-topics.sh ...` is that script. The links of `kt install-links` start `kt` so, because `sh` cannot
/// choose the name of a program that it starts. Installed links depend on it.
pub const SCRIPT_OPTION: &str = "--script";

/// Returns where a secret starts in an option's value, if there is one. The secret runs to the end of the argument.
/// `option` is the name without dashes.
pub type SecretAt = fn(option: &str, value: &str) -> Option<usize>;

/// Overwrites secrets in the process's arguments with `*`. Does nothing on systems without `/proc`. Read the arguments
/// before calling this.
pub fn hide_secrets(secret_at: SecretAt) {
    hide_where(&secret_at);
}

type Finder<'a> = &'a dyn Fn(&str, &str) -> Option<usize>;

/// Declares that the value of a clap option has a secret that [`client_secret_at`] would not recognize:
/// `#[arg(add = Secret(find))]`. The function returns where in the value it starts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Secret(pub fn(&str) -> Option<usize>);

impl clap::builder::ArgExt for Secret {}

/// Hides the values of the options that are a [`Secret`], however the options were spelled.
pub(crate) fn hide_declared(parser: &clap::Command, matches: &clap::ArgMatches) {
    for arg in parser.get_arguments() {
        let Some(Secret(find)) = arg.get::<Secret>() else {
            continue;
        };

        for given in matches.get_raw(arg.get_id().as_str()).into_iter().flatten() {
            hide_where(&|_, value| if given == value { find(value) } else { None });
        }
    }
}

fn hide_where(secret_at: Finder<'_>) {
    let words: Vec<_> = std::env::args_os().map(OsString::into_encoded_bytes).collect();
    // Most commands have none, and `/proc` is slow.
    if !secrets(&words.join(&0), secret_at).is_empty() {
        // If this fails, the arguments stay visible, but the command can still run.
        let _ = hide(secret_at);
    }
}

/// Finds a password by what it looks like: the login of a URL, or the value of a secret property.
///
/// A list of options would miss their aliases and abbreviations, and the words that stand for an option.
pub fn client_secret_at(option: &str, value: &str) -> Option<usize> {
    if option.starts_with("jmx-a") {
        return value.find('=').map(|at| at + 1);
    }

    [password_of_url(value), secret_property(value)]
        .into_iter()
        .flatten()
        .min()
}

fn password_of_url(text: &str) -> Option<usize> {
    let start = text.find("://")? + "://".len();
    let (login, _) = text[start..].rsplit_once('@')?;

    // Over HTTP, a login without a password is a token.
    match login.find(':') {
        Some(at) => Some(start + at + 1),
        None if text[..start].ends_with("http://") || text[..start].ends_with("https://") => Some(start),
        None => None,
    }
}

fn secret_property(value: &str) -> Option<usize> {
    // Values may be lists: a=1,b=2 and SCRAM-SHA-256=[iterations=4096,password=x].
    let mut at = 0;
    value.split_inclusive([',', '[']).find_map(|part| {
        let start = at;
        at += part.len();
        let (key, _) = part.split_once('=')?;

        config_def::is_password(key.trim()).then_some(start + key.len() + 1)
    })
}

/// A command line that is ready to paste, unless it has passwords: those are hidden.
pub(crate) fn for_shell(words: &[String]) -> String {
    format!("kt {}", quote_without_secrets(words))
}

pub fn quote_without_secrets(words: &[String]) -> String {
    let mut quoted = Vec::new();
    let mut previous = "";

    for word in words {
        if may_be_secret(previous, word) {
            quoted.push("HIDDEN".to_owned());
        } else {
            quoted.push(shell_word(word).to_string());
        }
        previous = word;
    }
    quoted.join(" ")
}

fn may_be_secret(previous: &str, word: &str) -> bool {
    const MARKS: [&str; 9] = [
        "auth-prop",
        "pass",
        "secret",
        "token",
        "jaas",
        "hmac",
        "scram",
        "user.info",
        "--sasl",
    ];

    let is_marked = |name: &str| MARKS.iter().any(|mark| name.to_lowercase().contains(mark));
    let (names, _) = word.rsplit_once('=').unwrap_or_default();
    // A token often takes the place of the user in a URL, but not in that of an SSH tunnel.
    let has_login = word.contains("://") && word.contains('@') && !word.contains("ssh://");

    (previous.starts_with('-') && is_marked(previous))
        || is_marked(names)
        || has_login
        || client_secret_at("X", word.trim_start_matches("-X")).is_some()
}

fn hide(secret_at: Finder<'_>) -> std::io::Result<()> {
    use std::io::{Read, Seek, SeekFrom, Write};
    let stat = std::fs::read_to_string("/proc/self/stat")?;
    let Some((start, end)) = argument_range(&stat) else {
        return Ok(());
    };
    let mut memory = std::fs::OpenOptions::new()
        .read(true)
        .write(true)
        .open("/proc/self/mem")?;
    let mut words = vec![0; usize::try_from(end - start).unwrap_or(0)];
    memory.seek(SeekFrom::Start(start))?;
    memory.read_exact(&mut words)?;
    for secret in secrets(&words, secret_at) {
        memory.seek(SeekFrom::Start(start + secret.start as u64))?;
        memory.write_all(&vec![b'*'; secret.len()])?;
    }
    Ok(())
}

/// Returns the address range of the arguments: fields 48 and 49 of `/proc/PID/stat`. Counts from the last `)`, because
/// the program name in field 2 may contain anything.
fn argument_range(stat: &str) -> Option<(u64, u64)> {
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(45);
    let (start, end) = (fields.next()?.parse().ok()?, fields.next()?.parse().ok()?);
    (start < end && end - start < 1 << 21).then_some((start, end))
}

/// Returns the ranges of secrets in a list of NUL-terminated arguments.
fn secrets(words: &[u8], secret_at: Finder<'_>) -> Vec<std::ops::Range<usize>> {
    let mut found = Vec::new();
    let (mut at, mut option) = (0, "");
    for word in words.split(|b| *b == 0) {
        let text = std::str::from_utf8(word).unwrap_or_default();
        let value = match (text.starts_with('-'), text.split_once('=')) {
            (true, _) if text.starts_with("-X") || (text.starts_with("-c") && text.contains('.')) => {
                option = &text[1..2];
                &text[2..]
            }
            (true, Some((name, value))) => {
                option = name.trim_start_matches('-');
                value
            }
            (true, None) => {
                option = text.trim_start_matches('-');
                ""
            }
            // Some options take several values.
            (false, _) => text,
        };
        if let Some(from) = secret_at(option, value) {
            found.push(at + text.len() - value.len() + from..at + word.len());
        }
        at += word.len() + 1;
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hidden(words: &str, secret_at: SecretAt) -> Vec<&str> {
        let found = secrets(words.as_bytes(), &secret_at);
        found.into_iter().map(|range| &words[range]).collect()
    }

    #[test]
    fn client_passwords_are_found_in_every_syntax() {
        let words = "kt\0--command-property\0ssl.key.password=abc\0--group\0a.key=seen\0\
                     -producer-property=sasl.jaas.config=x required password=\"a,b\";\0--producer-props\0acks=1\0\
                     ssl.truststore.password=def\0--command-property\0client.id=me\0--add-config\0\
                     max.connections=1,listener.name.a.ssl.keystore.password=g,h\0\
                     --add-config=SCRAM-SHA-256=[iterations=4096,password=ijk]\0";
        let found = hidden(words, client_secret_at);
        assert_eq!(found, ["abc", "x required password=\"a,b\";", "def", "g,h", "ijk]"]);
        assert!(hidden("", client_secret_at).is_empty() && hidden("--add-config\0", client_secret_at).is_empty());
    }

    #[test]
    fn a_password_is_found_whatever_its_option_is_called() {
        let words = "kt\0configs\0set\0--user\0ann\0SCRAM-SHA-256=[password=abc]\0--set\0ssl.key.password=def\0\
                     -cssl.key.password=ghi\0--connect-url=http://ann:jkl@host\0--via\0ssh://ann@host:22\0\
                     --schema-registry\0https://token@host\0";

        assert_eq!(
            hidden(words, client_secret_at),
            ["abc]", "def", "ghi", "jkl@host", "token@host"]
        );
    }

    #[test]
    fn headers_and_the_token_command_are_secrets() {
        let words = "kt\0-X\0request.header.Authorization=Bearer abc\0-Xschema.registry.request.header.X-Key=def\0\
                     --property=kt.token.command=echo ghi\0-X\0request.timeout.ms=5\0";

        assert_eq!(hidden(words, client_secret_at), ["Bearer abc", "def", "echo ghi"]);
    }

    #[test]
    fn the_argument_range_is_parsed_from_stat() {
        let mut fields: Vec<String> = (3..=52).map(|n| n.to_string()).collect();
        fields[45] = "1000".into();
        fields[46] = "1010".into();
        let stat = format!("1 (a ) name) {}", fields.join(" "));
        assert_eq!(argument_range(&stat), Some((1000, 1010)));
        assert_eq!(argument_range("1 (kt) S 1"), None);
    }
}
