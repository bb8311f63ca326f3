//! Finds ACLs that Kafka stores although they can match nothing. Such an Allow grants nothing, and such a Deny protects
//! nothing.

use indexmap::IndexSet;
use kt_client::admin::{AclResourceType, Admin, PatternType, ResourcePattern};
use kt_common::harm::{Consent, Harm, HarmId, Refused};
use kt_common::spelling::corrected;
use kt_java::lang::host_address;

use super::rules::Rules;
use super::wording::type_in_words;

#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Flaw {
    #[error("the principal {0}:{1} matches no user, because the type of users is exactly User")]
    PrincipalType(String, String),
    #[error("the principal {0} matches only a user with a * in the name")]
    WildcardInPrincipal(String),
    #[error("the principal '{0}' is one name, with its commas and spaces")]
    ListOfPrincipals(String),
    #[error("the principal {0} matches only a user with quotes in the name")]
    QuotedPrincipal(String),
    #[error(
        "the principal '{given}' matches no certificate, because brokers see its name without blanks between the parts"
    )]
    BlanksInName { given: String, meant: String },
    #[error("the principal '{given}' matches no certificate, because brokers do not see its name in OpenSSL's form")]
    SlashesInName { given: String, meant: String },
    #[error("the host {given} matches no client, because brokers compare it as text with Java's form of the address")]
    FormOfHost { given: String, meant: String },
    #[error("the host {0} matches no client, because brokers compare IP addresses")]
    HostName(String),
    #[error("the host {0} matches no client, because brokers before Kafka 4.4 know no ranges")]
    HostRange(String),
    #[error("{} {} matches no name, because * is a wildcard only as a whole literal name", type_in_words(.0.resource_type), .0.name)]
    WildcardInName(ResourcePattern),
    #[error("topic {0} matches no name, because a topic cannot have such characters")]
    IllegalTopic(String),
}

impl Flaw {
    fn into_harm(self) -> Harm {
        let safe_way = match &self {
            Self::PrincipalType(_, name) => format!("write User:{name}"),
            Self::WildcardInPrincipal(_) => "name each user, or all as User:*".to_owned(),
            Self::ListOfPrincipals(_) => "name each principal by itself, as in User:alice".to_owned(),
            Self::QuotedPrincipal(_) => "remove the quotes".to_owned(),
            Self::BlanksInName { meant, .. } | Self::SlashesInName { meant, .. } => format!("write '{meant}'"),
            Self::FormOfHost { meant, .. } => format!("write {meant}"),
            Self::HostName(_) | Self::HostRange(_) => "name each IP address".to_owned(),
            Self::WildcardInName(pattern) => match pattern.name.strip_suffix('*') {
                Some("") => "use the pattern type literal".to_owned(),
                Some(prefix) if !prefix.contains('*') => format!("use {prefix} with the pattern type prefixed"),
                _ => "name each resource, or use the pattern type prefixed".to_owned(),
            },
            Self::IllegalTopic(_) => "name each topic by itself, or use the pattern type prefixed".to_owned(),
        };

        Harm::new(HarmId::USELESS_ACL, self.to_string(), safe_way)
    }
}

pub async fn check(admin: &Admin, rules: &Rules, consent: Consent) -> Result<(), Refused> {
    if !consent.checks(HarmId::USELESS_ACL) {
        return Ok(());
    }
    let mut flaws = IndexSet::new();

    for (pattern, entries) in rules {
        flaws.extend(of_resource(pattern));

        for entry in entries {
            flaws.extend(of_principal(&entry.principal));
            flaws.extend(of_host(&entry.host));

            // Later brokers refuse a range themselves until they support it.
            if entry.host.contains('/') && admin.is_older_than("4.4").await == Ok(true) {
                flaws.insert(Flaw::HostRange(entry.host.clone()));
            }
        }
    }
    flaws.into_iter().try_for_each(|flaw| consent.permit(flaw.into_harm()))
}

/// Types that do not resemble `User` are left alone, because a principal builder can have its own.
fn of_principal(principal: &str) -> Option<Flaw> {
    let (kind, name) = principal.split_once(':')?;

    if kind != "User" && corrected(kind, ["User"].into_iter()).is_some() {
        return Some(Flaw::PrincipalType(kind.to_owned(), name.to_owned()));
    }

    if name.contains("User:") || name.starts_with(' ') {
        return Some(Flaw::ListOfPrincipals(principal.to_owned()));
    }

    if name.starts_with(['"', '\'']) {
        return Some(Flaw::QuotedPrincipal(principal.to_owned()));
    }

    if kind == "User"
        && let Some(meant) = name_of_openssl(name)
    {
        return Some(Flaw::SlashesInName {
            given: principal.to_owned(),
            meant: format!("{kind}:{meant}"),
        });
    }

    if let Some(compact) = distinguished_name(name).filter(|compact| compact != name) {
        return Some(Flaw::BlanksInName {
            given: principal.to_owned(),
            meant: format!("{kind}:{compact}"),
        });
    }

    // The subject of a wildcard certificate really has one: `CN=*.example.com`.
    let has_wildcard = name != "*" && name.contains('*') && !name.contains('=');
    has_wildcard.then(|| Flaw::WildcardInPrincipal(principal.to_owned()))
}

/// The name as Java's `X500Principal` writes it (RFC 2253), or `None` if it is no distinguished name.
fn distinguished_name(name: &str) -> Option<String> {
    let mut previous = ' ';
    let is_separator = |letter: char| std::mem::replace(&mut previous, letter) != '\\' && letter == ',';

    let mut parts = Vec::new();
    for part in name.split(is_separator) {
        let (attribute, value) = part.split_once('=')?;
        let attribute = attribute.trim();

        if !attribute
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || letter == '.')
        {
            return None;
        }
        parts.push(format!("{attribute}={}", value.trim_start()));
    }
    Some(parts.join(","))
}

/// Turns OpenSSL's `/C=US/CN=app` into Java's `CN=app,C=US`. `None` if the name has another form, or Java would escape a
/// part of it.
fn name_of_openssl(name: &str) -> Option<String> {
    const ATTRIBUTES: [&str; 8] = ["C", "CN", "DC", "L", "O", "OU", "ST", "UID"];

    let mut parts = Vec::new();
    for part in name.strip_prefix('/')?.rsplit('/') {
        let (attribute, value) = part.split_once('=')?;

        let is_plain = value == value.trim() && !value.contains([',', '=', '+', '<', '>', '#', ';', '"', '\\']);
        if !ATTRIBUTES.contains(&attribute) || !is_plain {
            return None;
        }
        parts.push(part);
    }
    Some(parts.join(","))
}

/// Whether a range such as `10.0.0.0/8` can match depends on the brokers.
fn of_host(host: &str) -> Option<Flaw> {
    let bracketed = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    if let Some(Ok(parsed)) = bracketed.map(str::parse) {
        return Some(Flaw::FormOfHost {
            given: host.to_owned(),
            meant: host_address(parsed),
        });
    }

    let address = host.split(['/', '%']).next().unwrap_or(host);

    let Ok(parsed) = address.parse() else {
        return (host != "*").then(|| Flaw::HostName(host.to_owned()));
    };

    let canonical = host_address(parsed);
    if host.contains('/') || canonical == address {
        return None;
    }
    Some(Flaw::FormOfHost {
        given: host.to_owned(),
        meant: host.replacen(address, &canonical, 1),
    })
}

fn of_resource(pattern: &ResourcePattern) -> Option<Flaw> {
    let name = &pattern.name;
    if name == "*" && pattern.pattern_type == PatternType::Literal {
        return None;
    }

    if name.contains('*') {
        return Some(Flaw::WildcardInName(pattern.clone()));
    }

    let is_legal = |letter: char| letter.is_ascii_alphanumeric() || "._-".contains(letter);
    let is_illegal = pattern.resource_type == AclResourceType::Topic && !name.chars().all(is_legal);
    is_illegal.then(|| Flaw::IllegalTopic(name.clone()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_can_match_nothing_is_a_flaw() {
        for principal in [
            "User:*",
            "User:app",
            "Group:ops",
            "User:CN=*.example.com",
            r"User:CN=Ann Lee,O=Shop\, Inc.",
        ] {
            assert_eq!(of_principal(principal), None, "{principal}");
        }
        for principal in [
            "user:app",
            "USER:*",
            "Users:app",
            "User:app-*",
            "User:a,User:b",
            "User: app",
            "User:CN=app, O=shop",
            "User:CN = app",
            "User:\"app\"",
        ] {
            assert!(of_principal(principal).is_some(), "{principal}");
        }

        for (host, is_flawed) in [
            ("*", false),
            ("::1", true),
            ("0:0:0:0:0:0:0:1", false),
            ("2001:db8::/32", false),
            ("10.0.0.0/8", false),
            ("app.local", true),
            ("::ffff:10.0.0.1", true),
            ("10.0.*", true),
        ] {
            assert_eq!(of_host(host).is_some(), is_flawed, "{host}");
        }

        for (name, pattern_type, is_flawed) in [
            ("*", PatternType::Literal, false),
            ("shop.", PatternType::Prefixed, false),
            ("*", PatternType::Prefixed, true),
            ("shop.*", PatternType::Literal, true),
            ("a,b", PatternType::Literal, true),
        ] {
            let pattern = ResourcePattern {
                resource_type: AclResourceType::Topic,
                name: name.to_owned(),
                pattern_type,
            };
            assert_eq!(of_resource(&pattern).is_some(), is_flawed, "{name}");
        }
    }
}
