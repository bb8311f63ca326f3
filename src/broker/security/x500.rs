//! Principals of clients with certificates (Kafka: `DefaultKafkaPrincipalBuilder`, `SslPrincipalMapper`, KIP-371).
//! Formats the subject's distinguished name as Java does, and shortens it with `ssl.principal.mapping.rules`.

use fancy_regex::Regex;

use crate::config::ConfigError;
use kt_formats::wire::tls::{Attribute, Name, dotted};

/// Attributes with a keyword in RFC 2253. Others are written as numbers.
const KEYWORDS: &[(&[u8], &str)] = &[
    (&[0x55, 4, 3], "CN"),
    (&[0x55, 4, 6], "C"),
    (&[0x55, 4, 7], "L"),
    (&[0x55, 4, 8], "ST"),
    (&[0x55, 4, 9], "STREET"),
    (&[0x55, 4, 10], "O"),
    (&[0x55, 4, 11], "OU"),
    (&[0x09, 0x92, 0x26, 0x89, 0x93, 0xf2, 0x2c, 0x64, 1, 25], "DC"),
    (&[0x09, 0x92, 0x26, 0x89, 0x93, 0xf2, 0x2c, 0x64, 1, 1], "UID"),
];

/// Formats a certificate's subject like `X500Principal.getName()`: RFC 2253, last part first.
pub fn distinguished_name(certificate: &[u8]) -> Option<String> {
    let parts = Name::subject_of(certificate)?.parts()?;
    let part = |attributes: &Vec<Attribute<'_>>| attributes.iter().map(attribute).collect::<Vec<_>>().join("+");
    Some(parts.iter().rev().map(part).collect::<Vec<_>>().join(","))
}

fn attribute(attribute: &Attribute<'_>) -> String {
    let keyword = KEYWORDS
        .iter()
        .find(|(known, _)| *known == attribute.id)
        .map(|(_, k)| *k);
    match (keyword, attribute.text()) {
        (Some(keyword), Some(text)) => format!("{keyword}={}", escaped(&text)),
        (keyword, _) => {
            let hex = hex::encode(attribute.encoded);
            format!("{}=#{hex}", keyword.map_or_else(|| dotted(attribute.id), str::to_owned))
        }
    }
}

/// Escapes a value according to RFC 2253, section 2.4.
fn escaped(text: &str) -> String {
    let last = text.chars().count().saturating_sub(1);
    let mut out = String::new();
    for (at, c) in text.chars().enumerate() {
        let is_special = matches!(c, ',' | '+' | '"' | '\\' | '<' | '>' | ';')
            || (c == '#' && at == 0)
            || (c == ' ' && (at == 0 || at == last));
        if is_special {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

/// `ssl.principal.mapping.rules`.
#[derive(Debug, Default)]
pub struct MappingRules(Vec<Rule>);

#[derive(Debug)]
enum Rule {
    Default,
    Replace {
        pattern: Regex,
        replacement: String,
        case: Case,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Case {
    Unchanged,
    Lower,
    Upper,
}

impl MappingRules {
    /// Parses `RULE:PATTERN/REPLACEMENT/[L|U]` and `DEFAULT`, separated by commas or line breaks.
    ///
    /// # Errors
    /// Fails on a malformed rule or an invalid regular expression.
    pub fn parse(text: &str) -> Result<Self, ConfigError> {
        let mut rules = Vec::new();
        let mut rest = text.trim();
        while !rest.is_empty() {
            let (rule, after) = rule(rest)?;
            rules.push(rule);
            rest = after.trim_start();
            rest = match rest.strip_prefix(',') {
                Some(next) => next.trim_start(),
                None => rest,
            };
        }
        if rules.is_empty() {
            rules.push(Rule::Default);
        }
        Ok(Self(rules))
    }

    /// Maps a distinguished name to a principal's name. Returns `None` if no rule matches, which means that the client
    /// is refused.
    pub fn apply(&self, name: &str) -> Option<String> {
        self.0.iter().find_map(|rule| match rule {
            Rule::Default => Some(name.to_owned()),
            Rule::Replace {
                pattern,
                replacement,
                case,
            } => {
                let found = pattern.captures(name).ok()??;
                let mut out = String::new();
                expand(replacement, &found, &mut out);
                Some(match case {
                    Case::Unchanged => out,
                    Case::Lower => out.to_lowercase(),
                    Case::Upper => out.to_uppercase(),
                })
            }
        })
    }
}

fn invalid(text: &str) -> ConfigError {
    ConfigError(format!("Invalid rule: `{text}`"))
}

fn rule(text: &str) -> Result<(Rule, &str), ConfigError> {
    if let Some(rest) = text.strip_prefix("DEFAULT") {
        return Ok((Rule::Default, rest));
    }
    let body = text.strip_prefix("RULE:").ok_or_else(|| invalid(text))?;
    let (pattern, rest) = until_slash(body).ok_or_else(|| invalid(text))?;
    let (replacement, rest) = until_slash(rest).ok_or_else(|| invalid(text))?;
    let (case, rest) = match rest.chars().next() {
        Some('L') => (Case::Lower, &rest[1..]),
        Some('U') => (Case::Upper, &rest[1..]),
        _ => (Case::Unchanged, rest),
    };
    let ends = rest.is_empty() || rest.starts_with([',', '\n', ' ', '\t']);
    if !ends {
        return Err(invalid(text));
    }
    let pattern = Regex::new(&format!("^(?:{pattern})$")).map_err(|_| invalid(text))?;
    let rule = Rule::Replace {
        pattern,
        replacement: replacement.to_owned(),
        case,
    };
    Ok((rule, rest))
}

/// Splits at the first slash that is not escaped.
fn until_slash(text: &str) -> Option<(&str, &str)> {
    let mut escaped = false;
    for (at, c) in text.char_indices() {
        match c {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            '/' => return Some((&text[..at], &text[at + 1..])),
            _ => {}
        }
    }
    None
}

/// Works like Java's `appendReplacement`: `$n` inserts a group, and a backslash escapes the next character. Groups that
/// the pattern does not have are left as written.
fn expand(replacement: &str, found: &fancy_regex::Captures<'_, str>, out: &mut String) {
    let mut chars = replacement.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\\' => out.extend(chars.next()),
            '$' => match chars.peek().and_then(|d| d.to_digit(10)) {
                Some(digit) if (digit as usize) < found.len() => {
                    chars.next();
                    out.push_str(found.get(digit as usize).map_or("", |m| m.as_str()));
                }
                _ => out.push('$'),
            },
            c => out.push(c),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn certificate(parts: &[(rcgen::DnType, &str)]) -> Vec<u8> {
        let mut params = rcgen::CertificateParams::new(Vec::new()).unwrap();
        params.distinguished_name = rcgen::DistinguishedName::new();
        for (kind, value) in parts {
            params.distinguished_name.push(kind.clone(), *value);
        }
        let key = rcgen::KeyPair::generate().unwrap();
        params.self_signed(&key).unwrap().der().to_vec()
    }

    #[test]
    fn names_are_formatted_as_in_java() {
        use rcgen::DnType::{CommonName, CountryName, CustomDnType, OrganizationName, OrganizationalUnitName};
        let encoded = certificate(&[
            (CountryName, "DE"),
            (OrganizationName, "Acme, Inc."),
            (OrganizationalUnitName, " a+b "),
            (CommonName, "kafka"),
        ]);
        assert_eq!(
            distinguished_name(&encoded).as_deref(),
            Some(r"CN=kafka,OU=\ a\+b\ ,O=Acme\, Inc.,C=DE")
        );
        let mail = certificate(&[
            (CustomDnType(vec![1, 2, 840, 113_549, 1, 9, 1]), "a@b"),
            (CommonName, "x"),
        ]);
        assert_eq!(
            distinguished_name(&mail).as_deref(),
            Some("CN=x,1.2.840.113549.1.9.1=#0c03614062")
        );
        for cut in 0..encoded.len() {
            let _ = distinguished_name(&encoded[..cut]);
        }
    }

    #[test]
    fn rules_shorten_names() {
        let text = r"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L,
            RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U,DEFAULT";
        let rules = MappingRules::parse(text).unwrap();
        let apply = |name: &str| rules.apply(name).unwrap();
        assert_eq!(apply("CN=Duke,OU=ServiceUsers,O=Org,C=US"), "Duke");
        assert_eq!(apply("CN=Duke,OU=SME,O=mycp,L=Fulton,ST=MD,C=US"), "duke@sme");
        assert_eq!(apply("cn=duke"), "DUKE");
        assert_eq!(apply("OU=JavaSoft"), "OU=JavaSoft");
        let only = MappingRules::parse("RULE:^CN=(.*?)$/$1/").unwrap();
        assert_eq!(only.apply("OU=x"), None);
        for bad in ["rule:x/y/", "RULE:x", "RULE:x/y/Z", "RULE:(/y/", "Default"] {
            assert!(MappingRules::parse(bad).is_err(), "{bad}");
        }
        assert_eq!(MappingRules::parse("").unwrap().apply("CN=x").as_deref(), Some("CN=x"));
    }
}
