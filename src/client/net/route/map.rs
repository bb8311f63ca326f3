//! Rewrites advertised addresses by the rules in `kt.map`, such as `kafka-*:9092=localhost:1909*`.
//!
//! The first rule that matches applies. Each `*` on the right is replaced with the text that the corresponding `*` on
//! the left has matched. A rule without a port on the right keeps the advertised port. So the rule above turns
//! `kafka-2:9092` into `localhost:19092`.

use std::io;

use fancy_regex::Regex;

use crate::config::Address;

#[derive(Debug, Default)]
pub(super) struct Map(Vec<Rule>);

#[derive(Debug)]
struct Rule {
    /// Matches `HOST PORT`, with a group for each star.
    from: Regex,
    to: Pattern,
}

/// One side of a rule: `HOST`, `HOST:PORT` or `[IPV6]:PORT`, where each part may contain stars.
#[derive(Debug)]
struct Pattern {
    host: String,
    port: Option<String>,
}

impl Pattern {
    fn parse(text: &str) -> Option<Self> {
        let (host, port) = split_host_and_port(text)?;

        // The stars are replaced with sample characters, so that the usual checks of hosts and ports apply.
        let is_port = |port: &str| !port.starts_with('+') && port.replace('*', "0").parse::<u16>().is_ok();
        let is_valid = super::is_plain_host(&host.replace('*', "x")) && port.is_none_or(is_port);

        is_valid.then(|| Self {
            host: host.to_owned(),
            port: port.map(str::to_owned),
        })
    }
}

/// Splits `HOST`, `HOST:PORT`, `[IPV6]` or `[IPV6]:PORT`. Returns `None` if the brackets are malformed.
fn split_host_and_port(text: &str) -> Option<(&str, Option<&str>)> {
    if let Some(bracketed) = text.strip_prefix('[') {
        let (host, rest) = bracketed.split_once(']')?;
        let port = if rest.is_empty() {
            None
        } else {
            Some(rest.strip_prefix(':')?)
        };
        return Some((host, port));
    }

    match text.split_once(':') {
        Some((host, port)) => Some((host, Some(port))),
        None => Some((text, None)),
    }
}

impl Rule {
    fn parse(text: &str) -> Result<Self, String> {
        let malformed = || {
            format!("'{text}' is not ADVERTISED=REACHABLE, such as kafka:9092=localhost:29092 or 'kafka-*=localhost'")
        };
        let (from, to) = text.split_once('=').ok_or_else(malformed)?;
        if to.matches('*').count() > from.matches('*').count() {
            return Err(format!("'{text}' has more stars on the right than on the left"));
        }

        let from = Pattern::parse(from.trim()).ok_or_else(malformed)?;
        let to = Pattern::parse(to.trim()).ok_or_else(malformed)?;

        // The expression matches `HOST PORT`, ignoring case. A space separates the two, because IPv6 hosts have colons.
        let to_regex = |part: &str| part.replace('.', r"\.").replace('*', "([^ ]*?)");
        let port = from.port.as_deref().map_or("[0-9]+".to_owned(), to_regex);
        let from = Regex::new(&format!("(?i)^{} {port}$", to_regex(&from.host))).map_err(|_| malformed())?;
        Ok(Self { from, to })
    }
}

impl Map {
    pub fn parse(list: &str) -> Result<Self, String> {
        let rules = list.split(',').map(str::trim).filter(|rule| !rule.is_empty());
        rules.map(Rule::parse).collect::<Result<_, _>>().map(Self)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the rewritten address, or the same address if no rule matches.
    pub fn apply(&self, address: &Address) -> io::Result<Address> {
        let text = format!("{} {}", address.host, address.port);
        // A fully qualified name may end with a dot, which rules need not have.
        let without_dot = format!("{} {}", address.host.trim_end_matches('.'), address.port);

        for rule in &self.0 {
            let mut spellings = [&text, &without_dot].into_iter();
            let Some(groups) = spellings.find_map(|text| rule.from.captures(text).ok()?) else {
                continue;
            };

            // Group 0 is the whole match. The others are the texts that the stars have matched, from left to right.
            let mut captures = groups.iter().skip(1).flatten().map(|group| group.as_str());
            let host = fill_stars(&rule.to.host, &mut captures);
            let port = rule.to.port.as_deref().map(|port| fill_stars(port, &mut captures));
            let port = match port {
                Some(port) => port
                    .parse()
                    .map_err(|_| io::Error::other(format!("--map gives it the invalid port '{port}'")))?,
                None => address.port,
            };
            return Ok(Address { host, port });
        }
        Ok(address.clone())
    }
}

/// Replaces each star in `pattern` with the next of the `captures`.
fn fill_stars<'a>(pattern: &str, captures: &mut impl Iterator<Item = &'a str>) -> String {
    let mut parts = pattern.split('*');
    let mut filled = parts.next().unwrap_or_default().to_owned();

    for (part, capture) in parts.zip(captures) {
        filled.push_str(capture);
        filled.push_str(part);
    }
    filled
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::parse_address;

    #[test]
    fn the_first_rule_that_matches_counts() {
        let map = Map::parse("a.b:1=c:2, a.b=[::1], Kafka-*.*:9092=localhost:1909*, [fd00::*]:*=host-*:1*").unwrap();
        let apply = |address| map.apply(&parse_address(address).unwrap()).map(|to| to.to_string());
        for (from, to) in [
            ("a.b:1", "c:2"),
            ("a.b:11", "[::1]:11"),
            ("a.b.:1", "c:2"),
            ("axb:1", "axb:1"),
            ("kafka-2.kafka.svc:9092", "localhost:19092"),
            ("kafka-2.kafka.svc:9093", "kafka-2.kafka.svc:9093"),
            ("[fd00::7]:9092", "host-7:19092"),
        ] {
            assert_eq!(apply(from).unwrap(), to);
        }
        assert!(apply("kafka-10.x:9092").unwrap_err().to_string().contains("'190910'"));
    }

    #[test]
    fn malformed_rules_are_named() {
        for rule in [
            "a",
            "a=",
            "=b",
            "a:x=b",
            "a=b:70000",
            "a=*",
            "a=b=c",
            "a b=c",
            "::1=a",
            "a=PLAINTEXT://b:1",
        ] {
            assert!(Map::parse(rule).unwrap_err().contains(&format!("'{rule}'")));
        }
    }
}
