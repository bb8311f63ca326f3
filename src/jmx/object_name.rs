//! The name of an MBean, or a pattern for names: `DOMAIN:KEY=VALUE,...`.

use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone, Debug)]
pub struct ObjectName {
    text: String,
    canonical: String,
    is_pattern: bool,
}

/// The texts are those that `kafka-jmx.sh` prints.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NameError {
    #[error("Domain part must be specified")]
    NoDomain,
    #[error("Key properties cannot be empty")]
    NoProperties,
    #[error("Invalid key (empty)")]
    EmptyKey,
    #[error("key `{0}' already defined")]
    DuplicateKey(String),
    #[error("Unterminated {0}")]
    Unterminated(&'static str),
    #[error("Invalid character '{}' in {part}", .character.to_string().replace('\n', "\\n"))]
    Character { character: char, part: &'static str },
    #[error("Invalid escape sequence '\\{0}' in quoted value")]
    Escape(char),
    #[error("Invalid ending comma")]
    TrailingComma,
    #[error("Invalid ending character `{0}'")]
    AfterQuote(char),
    #[error("Invalid character found after '*': end of name or ',' expected")]
    AfterWildcard,
    #[error("Cannot have several '*' characters in pattern property list")]
    SeveralWildcards,
}

impl ObjectName {
    /// An empty text matches all MBeans.
    ///
    /// # Errors
    /// The name is malformed.
    pub fn parse(text: &str) -> Result<Self, NameError> {
        let (domain, mut rest) = match text.split_once(':') {
            None if text.is_empty() => ("*", "*"),
            None if text.contains('=') => return Err(NameError::NoDomain),
            None | Some((_, "")) => return Err(NameError::NoProperties),
            Some(parts) => parts,
        };
        forbid(domain, "\n", "domain name")?;

        let mut in_order = Vec::new();
        let mut by_key = BTreeMap::new();
        let mut wildcard = None;
        let mut is_pattern = domain.contains(['*', '?']);

        while !rest.is_empty() {
            if let Some(after) = rest.strip_prefix('*') {
                if wildcard.replace("*").is_some() {
                    return Err(NameError::SeveralWildcards);
                }
                rest = match after {
                    "" => after,
                    _ => after.strip_prefix(',').ok_or(NameError::AfterWildcard)?,
                };
                continue;
            }

            let key = key_at(rest)?;
            let (value, has_wildcard) = value_at(&rest[key.len() + 1..])?;
            let (property, after) = rest.split_at(key.len() + 1 + value.len());

            is_pattern |= has_wildcard;
            in_order.push(property);
            if by_key.insert(key, property).is_some() {
                return Err(NameError::DuplicateKey(key.to_owned()));
            }

            rest = match after.chars().next() {
                None => after,
                Some(',') if after.len() > 1 => &after[1..],
                Some(other) if value.starts_with('"') => return Err(NameError::AfterQuote(other)),
                Some(_) => return Err(NameError::TrailingComma),
            };
        }

        in_order.extend(wildcard);
        let sorted: Vec<_> = by_key.into_values().chain(wildcard).collect();
        Ok(Self {
            text: format!("{domain}:{}", in_order.join(",")),
            canonical: format!("{domain}:{}", sorted.join(",")),
            is_pattern: is_pattern || wildcard.is_some(),
        })
    }

    /// With the keys in their original order.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// With sorted keys. Two names mean the same MBean if this is equal.
    pub fn canonical(&self) -> &str {
        &self.canonical
    }

    pub fn is_pattern(&self) -> bool {
        self.is_pattern
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// The key at the start of a text. An equals sign follows it.
fn key_at(text: &str) -> Result<&str, NameError> {
    let key = text.split_once('=').map(|(key, _)| key);
    forbid(key.unwrap_or(text), "*?,:\n", "key part of property")?;

    match key {
        None => Err(NameError::Unterminated("key property part")),
        Some("") => Err(NameError::EmptyKey),
        Some(key) => Ok(key),
    }
}

/// The value at the start of a text, with its quotes, and whether it has a wildcard.
fn value_at(text: &str) -> Result<(&str, bool), NameError> {
    if !text.starts_with('"') {
        let value = text.split_once(',').map_or(text, |(value, _)| value);
        forbid(value, "=:\"\n", "value part of property")?;
        return Ok((value, value.contains(['*', '?'])));
    }

    let mut has_wildcard = false;
    let mut characters = text.char_indices().skip(1);
    while let Some((at, character)) = characters.next() {
        match character {
            '"' => return Ok((&text[..=at], has_wildcard)),
            '*' | '?' => has_wildcard = true,
            '\\' => match characters.next() {
                None | Some((_, '\\' | '"' | '*' | '?' | 'n')) => {}
                Some((_, other)) => return Err(NameError::Escape(other)),
            },
            '\n' => break,
            _ => {}
        }
    }
    Err(NameError::Unterminated("quoted value"))
}

fn forbid(text: &str, forbidden: &str, part: &'static str) -> Result<(), NameError> {
    match text.chars().find(|character| forbidden.contains(*character)) {
        Some(character) => Err(NameError::Character { character, part }),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_patterns_are_normalized_as_in_java() {
        for (given, text, canonical, is_pattern) in [
            ("", "*:*", "*:*", true),
            ("a:z=1,b=", "a:z=1,b=", "a:b=,z=1", false),
            ("a:z=1,*,b=2", "a:z=1,b=2,*", "a:b=2,z=1,*", true),
            (r#"a:b="\*,:""#, r#"a:b="\*,:""#, r#"a:b="\*,:""#, false),
            (r#"a:b="*""#, r#"a:b="*""#, r#"a:b="*""#, true),
        ] {
            let name = ObjectName::parse(given).unwrap();
            assert_eq!(
                (name.as_str(), name.canonical(), name.is_pattern()),
                (text, canonical, is_pattern)
            );
        }
    }

    #[test]
    fn malformed_names_get_javas_messages() {
        for (given, message) in [
            ("foo", "Key properties cannot be empty"),
            ("a=b", "Domain part must be specified"),
            ("a:b", "Unterminated key property part"),
            ("a:=c", "Invalid key (empty)"),
            ("a:b=c,", "Invalid ending comma"),
            ("a:b=c,b=d", "key `b' already defined"),
            ("a:b=c\n", "Invalid character '\\n' in value part of property"),
            ("a:b,c=d", "Invalid character ',' in key part of property"),
            ("a:b=\"c", "Unterminated quoted value"),
            ("a:b=\"c\"d", "Invalid ending character `d'"),
            ("a:b=\"\\x\"", "Invalid escape sequence '\\x' in quoted value"),
            ("a:*,*", "Cannot have several '*' characters in pattern property list"),
        ] {
            assert_eq!(ObjectName::parse(given).unwrap_err().to_string(), message);
        }
    }
}
