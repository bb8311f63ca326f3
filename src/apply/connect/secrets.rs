//! Recognizes the secrets in connector configs, and hides them. Workers return secrets in plain text.
//!
//! A value is secret if its plugin declares the key as a password, or if the key looks like one. A secret can also be
//! embedded in a value, like the password in a URL. Known secrets are hidden in error messages and stack traces, too.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use fancy_regex::Regex;
use kt_client::config_def;
use kt_common::words::HIDDEN;

use super::Config;

/// A key that contains one of these words is secret, unless its last word is in [`HARMLESS_LAST_WORDS`].
const SECRET_WORDS: [&str; 7] = [
    "password",
    "passwd",
    "passphrase",
    "secret",
    "token",
    "credential",
    "apikey",
];
/// A key with one of these last words only describes a secret, as `token.endpoint.url` does.
#[rustfmt::skip] // a table
const HARMLESS_LAST_WORDS: [&str; 21] = [
    "class", "dir", "enable", "enabled", "endpoint", "field", "file", "location", "method", "mode", "ms", "name",
    "path", "provider", "region", "seconds", "size", "source", "type", "uri", "url",
];
/// The endings of other secret keys, with the separators removed: `datadog.api.key` ends with `apikey`.
#[rustfmt::skip] // a table
const SECRET_ENDINGS: [&str; 17] = [
    "accesskey", "accountkey", "apikey", "authorization", "encryptionkey", "jaasconfig", "keyfile", "keystorekey",
    "licensekey", "license", "privatekey", "pwd", "saskey", "sharedkey", "sslkey", "subscriptionkey", "userinfo",
];
/// A secret shorter than this could be part of another word. In a text, it is hidden only where it stands alone.
const UNMISTAKABLE_BYTES: usize = 12;

/// Matches secrets within URLs, connection strings, JAAS entries, headers and JSON. The secret is a capture group.
static EMBEDDED: LazyLock<Regex> = LazyLock::new(|| {
    let name = "(?:password|passwd|pwd|secret|token|api[_-]?key|account[_-]?key|access[_-]?key|[?&]sig)";
    let patterns = [
        // scheme://user:SECRET@host
        r#"://[^/@:\s]*:([^\s,"]+)@"#.to_owned(),
        // jdbc:oracle:thin:user/SECRET@host
        r"jdbc:oracle:\w+:\w+/([^@\s]+)@".to_owned(),
        // password="SECRET" in JAAS, or "password": "SECRET" in JSON
        format!(r#"{name}(?:\s*=|"\s*:)\s*(?:"([^"]+)"|'([^']+)')"#),
        // password=SECRET in a query or a connection string
        format!(r#"{name}=([^&;,"'\s]+)"#),
        // Authorization: Bearer SECRET
        r#"(?:authorization|api-?key)"?\s*[:=]\s*"?(?:(?:basic|bearer) )?([^\s,;|"]+)"#.to_owned(),
    ];
    Regex::new(&format!("(?i){}", patterns.join("|"))).expect("a valid expression")
});

/// Whether the name of a setting says that it is a secret.
pub fn is_secret_key(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    let words: Vec<_> = key.split(['.', '_', '-']).collect();
    let joined = words.concat();
    let last = words.last().copied().unwrap_or_default();
    let has_secret_word = SECRET_WORDS.iter().any(|word| key.contains(word)) && !HARMLESS_LAST_WORDS.contains(&last);
    let has_secret_ending = SECRET_ENDINGS.iter().any(|end| joined.ends_with(end));

    // `pass` counts only as a whole word, so that `DB_PASS` is secret, but `bypass` is not.
    has_secret_word || last == "pass" || has_secret_ending || config_def::is_password(&key)
}

/// Whether a value only tells a config provider where to look: `${file:/run/secrets:password}`.
fn is_reference(value: &str) -> bool {
    let inner = value.strip_prefix("${").and_then(|rest| rest.strip_suffix('}'));
    inner.is_some_and(|inner| inner.contains(':') && !inner.contains('}'))
}

/// Returns the byte ranges of the secrets that are embedded in a text.
fn embedded(text: &str) -> impl Iterator<Item = std::ops::Range<usize>> {
    let found = EMBEDDED.captures_iter(text).map_while(Result::ok);

    // Group 0 is the whole match. Of the other groups, only that of the matching pattern is set.
    let secrets = found.filter_map(|groups| groups.iter().skip(1).flatten().next());
    secrets
        .filter(|secret| !is_reference(secret.as_str()))
        .map(|secret| secret.range())
}

/// Hides the secrets that are embedded in a text, such as the password in a URL.
pub fn hide_embedded(text: &str) -> String {
    hide_ranges(text, embedded(text).collect())
}

/// Replaces byte ranges with [`HIDDEN`]. Overlapping ranges are replaced once.
fn hide_ranges(text: &str, mut ranges: Vec<std::ops::Range<usize>>) -> String {
    ranges.sort_by_key(|range| range.start);

    let mut shown = String::new();
    let mut position = 0;
    for range in ranges {
        if range.start >= position {
            shown.push_str(&text[position..range.start]);
            shown.push_str(HIDDEN);
        }
        position = position.max(range.end);
    }
    shown + &text[position..]
}

/// The secrets of a connector.
#[derive(Clone, Default)]
pub struct Secrets {
    /// The keys that plugins declare as passwords.
    declared: BTreeSet<String>,
    values: BTreeSet<String>,
}

impl std::fmt::Debug for Secrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Secrets").finish_non_exhaustive()
    }
}

impl Secrets {
    /// Learns the secrets of `config`, and the keys that a plugin has `declared` as passwords.
    pub fn add(&mut self, config: &Config, declared: impl IntoIterator<Item = String>) {
        self.declared.extend(declared);
        for (key, value) in config {
            if self.is_secret_value(key, value) {
                self.values.insert(value.trim().to_owned());
            }
            self.values.extend(embedded(value).map(|range| value[range].to_owned()));
        }
    }

    /// Whether the entire value of a setting is a secret.
    fn is_secret_value(&self, key: &str, value: &str) -> bool {
        let is_plain = matches!(value.trim(), "" | "true" | "false") || is_reference(value);
        !is_plain && (self.declared.contains(key) || is_secret_key(key))
    }

    /// Whether the workers have already hidden the secret in a value, as some distributions do.
    pub(super) fn is_masked(&self, key: &str, value: &str) -> bool {
        let is_mask = |text: &str| text == HIDDEN || (!text.is_empty() && text.chars().all(|c| "*•●".contains(c)));

        (self.is_secret_value(key, value) && is_mask(value)) || embedded(value).any(|range| is_mask(&value[range]))
    }

    /// The value of a setting as it may be shown.
    pub fn shown(&self, key: &str, value: &str) -> String {
        if self.is_secret_value(key, value) {
            HIDDEN.to_owned()
        } else {
            hide_embedded(value)
        }
    }

    pub fn shown_config(&self, config: &Config) -> Config {
        config
            .iter()
            .map(|(key, value)| (key.clone(), self.shown(key, value)))
            .collect()
    }

    /// A message or a stack trace as it may be shown.
    pub fn hide_in(&self, text: &str) -> String {
        let mut ranges: Vec<_> = embedded(text).collect();

        for secret in &self.values {
            for (start, _) in text.match_indices(secret.as_str()) {
                let end = start + secret.len();
                let is_inside_word =
                    text[..start].ends_with(char::is_alphanumeric) || text[end..].starts_with(char::is_alphanumeric);
                if secret.len() >= UNMISTAKABLE_BYTES || !is_inside_word {
                    ranges.push(start..end);
                }
            }
        }
        hide_ranges(text, ranges)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_judged_by_their_words() {
        let secret = "database.password aws.secret.access.key aws.access.key producer.override.sasl.jaas.config \
                      value.converter.basic.auth.user.info snowflake.private.key splunk.hec.token clientSecret \
                      gcs.credentials.json datadog.api.key DB_PASS azblob.account.key ssl.keystore.key";
        let plain = "key.converter topics basic.auth.credentials.source sasl.oauthbearer.token.endpoint.url \
                     message.key.columns transforms.key.type partition.key s3.credentials.provider.class bypass";
        secret.split(' ').for_each(|key| assert!(is_secret_key(key), "{key}"));
        plain.split(' ').for_each(|key| assert!(!is_secret_key(key), "{key}"));
    }

    #[test]
    fn secrets_within_values_are_hidden() {
        for value in [
            "mongodb://app:X@db:27017,db2:27017/shop",
            "https://a:X@one,https://b:X@two",
            "jdbc:postgresql://db:5432/shop?user=app&password=X&ssl=true",
            "jdbc:sqlserver://db;Password=X;user=app",
            "jdbc:oracle:thin:app/X@db",
            "Module required username=\"app\" password=\"X\";",
            "Accept:text/plain,Authorization: Bearer X",
            r#"{"user":"app","client_secret": "X"}"#,
        ] {
            assert_eq!(
                hide_embedded(&value.replace('X', "hunter2")),
                value.replace('X', HIDDEN)
            );
        }
        let plain = "http://db:8080/a jdbc:x://db?password=${env:PASSWORD}&a=b Unexpected token: x";
        assert_eq!(hide_embedded(plain), plain);
    }

    #[test]
    fn values_are_hidden_in_texts_and_references_stay() {
        let config = [
            ("db.password", "org"),
            ("pin", "correct-horse"),
            ("a.secret", "${file:/s:a}"),
        ];
        let config = Config::from(config.map(|(key, value)| (key.to_owned(), value.to_owned())));
        let mut secrets = Secrets::default();
        secrets.add(&config, ["pin".to_owned()]);
        let shown: Vec<_> = secrets.shown_config(&config).into_values().collect();
        assert_eq!(shown, ["${file:/s:a}", HIDDEN, HIDDEN]);
        assert_eq!(
            secrets.hide_in("forgot 'org', xcorrect-horsey"),
            "forgot '[hidden]', x[hidden]y"
        );
    }
}
