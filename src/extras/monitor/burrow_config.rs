//! Reads what applies of a `burrow.toml`, and names the rest.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use fancy_regex::Regex;
use kt_client::props::Properties;
use kt_common::Names;
use kt_formats::text;
use kt_health::lag::{self, Rules};
use toml_edit::{Document, Item};

use crate::DEFAULT_INTERVAL;

#[derive(Debug)]
pub struct Config {
    pub clusters: Vec<Cluster>,
    /// The host and port of the first HTTP server.
    pub address: Option<(String, u16)>,
    /// The keys that have no effect, such as `zookeeper.servers`.
    pub ignored: Vec<String>,
}

pub struct Cluster {
    pub name: String,
    /// Comma-separated.
    pub servers: String,
    pub props: Properties,
    pub interval: Duration,
    pub lag: lag::Options,
}

/// Without the secrets.
impl std::fmt::Debug for Cluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cluster")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

/// A section such as `["cluster", "local"]`.
type Section<'a> = [&'a str; 2];

struct Reader<'a> {
    text: &'a str,
    root: &'a Item,
    used: RefCell<BTreeSet<String>>,
}

/// # Errors
/// What is wrong, with the file and its line.
pub fn read(path: &Path) -> Result<Config, String> {
    let text = text::read_settings(path).map_err(|e| format!("{}: {e}", path.display()))?;
    parse(&text).map_err(|fault| format!("{}, {fault}", path.display()))
}

fn line(text: &str, span: Option<std::ops::Range<usize>>) -> usize {
    span.and_then(|span| text.get(..span.start))
        .unwrap_or_default()
        .matches('\n')
        .count()
        + 1
}

fn parse(text: &str) -> Result<Config, String> {
    // The whole error quotes the line, which may have a password.
    let document = Document::parse(text).map_err(|e| format!("line {}: {}", line(text, e.span()), e.message()))?;
    let reader = Reader {
        text,
        root: document.as_item(),
        used: RefCell::default(),
    };
    let clusters = reader
        .sections("cluster")
        .into_iter()
        .map(|section| reader.cluster(section))
        .collect::<Result<Vec<_>, _>>()?;
    if clusters.is_empty() {
        return Err("line 1: there is no [cluster.NAME]".to_owned());
    }
    let address = |text: &str| {
        let (host, port) = text.rsplit_once(':')?;
        Some((
            if host.is_empty() {
                "0.0.0.0"
            } else {
                host.trim_matches(['[', ']'])
            }
            .to_owned(),
            port.parse().ok()?,
        ))
    };
    let server = reader.sections("httpserver").into_iter().next();
    if let Some(item) = server.and_then(|[kind, name]| reader.root.get(kind)?.get(name)?.get("tls")) {
        return Err(format!(
            "line {}: kt monitor serves no TLS; put a proxy in front of it",
            line(text, item.span())
        ));
    }
    let address = server
        .map(|server| reader.value(server, "address", "HOST:PORT", |item| address(item.as_str()?)))
        .transpose()?;
    let mut ignored = Vec::new();
    leaves(reader.root, "", &mut ignored);
    ignored.retain(|key| !reader.used.borrow().contains(key) && !key.ends_with(".class-name"));
    Ok(Config {
        clusters,
        address: address.flatten(),
        ignored,
    })
}

fn leaves(item: &Item, path: &str, all: &mut Vec<String>) {
    match item.as_table_like() {
        Some(table) => table
            .iter()
            .for_each(|(key, item)| leaves(item, format!("{path}.{key}").trim_start_matches('.'), all)),
        None => all.push(path.to_owned()),
    }
}

impl<'a> Reader<'a> {
    fn sections(&self, kind: &'a str) -> Vec<Section<'a>> {
        let table = self.root.get(kind).and_then(Item::as_table_like);
        table
            .iter()
            .flat_map(|table| table.iter())
            .map(|(name, _)| [kind, name])
            .collect()
    }

    fn value<T>(
        &self,
        [kind, name]: Section<'_>,
        key: &str,
        expected: &str,
        read: impl Fn(&'a Item) -> Option<T>,
    ) -> Result<Option<T>, String> {
        let Some(item) = self.root.get(kind).and_then(|table| table.get(name)?.get(key)) else {
            return Ok(None);
        };
        self.used.borrow_mut().insert(format!("{kind}.{name}.{key}"));
        read(item)
            .map(Some)
            .ok_or_else(|| format!("line {}: {key} must be {expected}", line(self.text, item.span())))
    }

    fn text(&self, section: Section<'_>, key: &str) -> Result<Option<&'a str>, String> {
        Ok(self
            .value(section, key, "text in quotes", Item::as_str)?
            .filter(|text| !text.is_empty()))
    }

    fn number(&self, section: Section<'_>, key: &str, least: u32) -> Result<Option<u32>, String> {
        let read = |item: &Item| u32::try_from(item.as_integer()?).ok().filter(|number| *number >= least);
        self.value(section, key, &format!("a whole number of at least {least}"), read)
    }

    /// The section of the kind `key` that a key names.
    fn referred(&self, section: Section<'_>, key: &'a str) -> Result<Option<Section<'a>>, String> {
        let exists = |name: &&str| name.is_empty() || self.sections(key).contains(&[key, name]);
        let name = self.value(section, key, &format!("the name of a [{key}.NAME]"), |item| {
            item.as_str().filter(exists)
        })?;
        Ok(name.filter(|name| !name.is_empty()).map(|name| [key, name]))
    }

    fn cluster(&self, section: Section<'a>) -> Result<Cluster, String> {
        let list = |item: &Item| {
            Some(
                item.as_array()?
                    .iter()
                    .map(|server| server.as_str())
                    .collect::<Option<Vec<_>>>()?
                    .join(","),
            )
        };
        let servers = self
            .value(section, "servers", "a list of HOST:PORT", list)?
            .filter(|servers| !servers.is_empty());
        let servers = servers.ok_or_else(|| {
            format!(
                "line {}: the cluster has no servers",
                line(self.text, self.root["cluster"][section[1]].span())
            )
        })?;
        let mut rules = Rules::default();
        let storages = self.sections("storage");
        for storage in &storages {
            rules.window = self
                .number(*storage, "intervals", 1)?
                .map_or(rules.window, |n| n.min(1000) as usize);
            rules.min_distance_ms = self
                .number(*storage, "min-distance", 0)?
                .map_or(0, |seconds| i64::from(seconds) * 1000);
        }
        for evaluator in self.sections("evaluator") {
            let fraction = |item: &Item| {
                item.as_float()
                    .or(item.as_integer().map(|n| n as f64))
                    .filter(|n| (0.0..=1.0).contains(n))
            };
            rules.allowed_lag = self.number(evaluator, "allowed-lag", 0)?.map_or(0, i64::from);
            rules.minimum_complete = self
                .value(evaluator, "minimum-complete", "from 0 to 1", fraction)?
                .unwrap_or(0.0);
        }
        let mut consumers = Vec::new();
        for consumer in self.sections("consumer") {
            if self.text(consumer, "cluster")? == Some(section[1]) {
                consumers.push(self.filter(&[consumer])?);
            }
        }
        // Each consumer brings its groups to the storage, which has the last word.
        let is_stored = self.filter(&storages)?;
        let is_watched = move |group: &str| {
            is_stored(group) && (consumers.is_empty() || consumers.iter().any(|is_read| is_read(group)))
        };
        Ok(Cluster {
            name: section[1].to_owned(),
            servers,
            props: self
                .referred(section, "client-profile")?
                .map(|profile| self.properties(profile))
                .transpose()?
                .unwrap_or_default(),
            interval: self
                .number(section, "offset-refresh", 1)?
                .map_or(DEFAULT_INTERVAL, |seconds| Duration::from_secs(seconds.into())),
            lag: lag::Options {
                rules,
                filter: Some(Box::new(is_watched)),
                ..lag::Options::default()
            },
        })
    }

    fn filter(&self, sections: &[Section<'_>]) -> Result<Names, String> {
        let mut rules = Vec::new();
        let keys = [
            ("group-allowlist", true),
            ("group-whitelist", true),
            ("group-denylist", false),
            ("group-blacklist", false),
        ];
        for (section, (key, must_match)) in sections.iter().flat_map(|section| keys.map(|key| (*section, key))) {
            let regex = self.value(section, key, "a regular expression", |item| {
                Regex::new(item.as_str()?).ok()
            })?;
            rules.extend(
                regex
                    .filter(|regex| !regex.as_str().is_empty())
                    .map(|regex| (regex, must_match)),
            );
        }
        // A group on which an expression gives up is watched.
        Ok(Box::new(move |group| {
            rules
                .iter()
                .all(|(regex, must_match)| regex.is_match(group).map_or(true, |does| does == *must_match))
        }))
    }

    fn properties(&self, profile: Section<'_>) -> Result<Properties, String> {
        let mut props = Properties::new();
        self.text(profile, "client-id")?
            .into_iter()
            .for_each(|id| props.set("client.id", id));
        let (tls, sasl) = (self.referred(profile, "tls")?, self.referred(profile, "sasl")?);
        let transport = if tls.is_some() { "SSL" } else { "PLAINTEXT" };
        props.set(
            "security.protocol",
            if sasl.is_some() {
                format!("SASL_{transport}")
            } else {
                transport.to_owned()
            },
        );
        if let Some(tls) = tls {
            let files = [
                ("cafile", "truststore", "certificates"),
                ("certfile", "keystore", "certificate.chain"),
                ("keyfile", "keystore", "key"),
            ];
            for (key, store, property) in files {
                if let Some(pem) = self.value(tls, key, "a PEM file that can be read", |item| {
                    text::read_settings(item.as_str()?).ok()
                })? {
                    props.set(format!("ssl.{store}.type"), "PEM");
                    props.set(format!("ssl.{store}.{property}"), pem);
                }
            }
        }
        if let Some(sasl) = sasl {
            let mechanism = self.text(sasl, "mechanism")?.unwrap_or("PLAIN").to_uppercase();
            let module = if mechanism == "PLAIN" {
                "plain.PlainLoginModule"
            } else {
                "scram.ScramLoginModule"
            };
            let quoted = |key| {
                Ok::<_, String>(
                    self.text(sasl, key)?
                        .unwrap_or_default()
                        .replace('\\', "\\\\")
                        .replace('"', "\\\""),
                )
            };
            let login = format!(
                "username=\"{}\" password=\"{}\"",
                quoted("username")?,
                quoted("password")?
            );
            props.set(
                "sasl.jaas.config",
                format!("org.apache.kafka.common.security.{module} required {login};"),
            );
            props.set("sasl.mechanism", mechanism);
        }
        Ok(props)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"
[zookeeper]
servers = ["zk:2181"]
[client-profile.p]
sasl = "s"
[sasl.s]
username = "alice"
password = 'se"cret'
[cluster.local]
class-name = "kafka"
servers = ["a:9092", "b:9092"]
client-profile = "p"
offset-refresh = 30
[consumer.local]
cluster = "local"
group-denylist = "^console-"
group-allowlist = ""
[storage.default]
intervals = 15
workers = 20
[httpserver.default]
address = ":8000"
"#;

    #[test]
    fn what_applies_is_read_and_the_rest_is_named() {
        let Config {
            clusters,
            address,
            ignored,
        } = parse(TEXT).unwrap();
        assert_eq!(address, Some(("0.0.0.0".to_owned(), 8000)));
        assert_eq!(ignored, ["zookeeper.servers", "storage.default.workers"]);
        let Cluster {
            servers,
            props,
            interval,
            lag,
            ..
        } = &clusters[0];
        assert_eq!(
            (servers.as_str(), interval.as_secs(), lag.rules.window),
            ("a:9092,b:9092", 30, 15)
        );
        assert_eq!(props.get("security.protocol"), Some("SASL_PLAINTEXT"));
        assert!(
            props
                .get("sasl.jaas.config")
                .unwrap()
                .ends_with(r#"username="alice" password="se\"cret";"#)
        );
        assert_eq!(
            ["billing", "console-1"].map(lag.filter.as_ref().unwrap()),
            [true, false]
        );
    }

    #[test]
    fn each_consumer_adds_its_groups() {
        let consumer = |name| format!("[consumer.{name}]\ncluster='c'\ngroup-allowlist='^{name}'\n");
        let text = format!(
            "[cluster.c]\nservers=['a:1']\n[storage.s]\ngroup-denylist='-test$'\n{}{}",
            consumer("shop"),
            consumer("bill")
        );
        let filter = parse(&text).unwrap().clusters.remove(0).lag.filter.unwrap();
        assert_eq!(
            ["shop", "bill", "other", "shop-test"].map(filter),
            [true, true, false, false]
        );
    }

    #[test]
    fn faults_name_their_line() {
        for (old, new, fault) in [
            ("= 30", "= 0", "line 13: offset-refresh must be"),
            ("= \"p\"", "= \"q\"", "line 12: client-profile must be the name"),
            ("^console-", "(", "line 16: group-denylist"),
            ("'se\"cret'", "hunter2", "line 8: "),
        ] {
            let found = parse(&TEXT.replace(old, new)).unwrap_err();
            assert!(found.starts_with(fault) && !found.contains("hunter2"), "{found}");
        }
    }
}
