//! Options and class names that earlier releases of Kafka had, and that runbooks and web pages still show.
//!
//! Those that have one meaning today work under every name, with a note on stderr. That covers what any release from 2.4
//! on has taken. For the others, `kt TOOL` names the replacement, and a script does so on a terminal.

use super::arrange::{Line, Notes};
use super::mistake::Mistake;
use super::tokens::{self, Given, Token};
use super::{registry, tree};
use crate::Tool;
use crate::args::opts::{Arity, BOOTSTRAP_SERVER};
use crate::cluster::zookeeper;

/// What has become of an option or a class.
#[derive(Clone, Copy, Debug)]
pub enum Fate {
    Renamed(&'static str),
    /// It had no effect in the end, or what it chose is the only way now.
    Ignored(Arity),
    /// Its value is the address of ZooKeeper.
    ZooKeeper,
    /// Its value is a property, which may be that address.
    ZooKeeperProperty,
    /// With what to do instead.
    Gone(&'static str),
}

use Fate::{Gone, Ignored, Renamed, ZooKeeper, ZooKeeperProperty};

/// Stands for every tool that has `--bootstrap-server`.
const CLIENTS: &[&str] = &[];
const CONSUMER: &str = "console-consumer";
const CONSUMER_PERF: &str = "perf-test consumer";
const PRODUCER: &str = "console-producer";

const ZOOKEEPER_CONNECT: &str = "zookeeper.connect";

/// The other tools have refused a broker's address together with ZooKeeper's.
const TOOK_BOTH_ADDRESSES: [&str; 2] = ["reassign-partitions", "streams-application-reset"];

const SENDS_BYTES: Fate = Gone("lines are sent as they are. To encode them, use --key-format or --value-format");

/// The old name, the tools that had it, and its fate. It applies only if the tool has no option of that name.
#[rustfmt::skip] // one per line
pub const OPTIONS: &[(&str, &[&str], Fate)] = &[
    ("authorizer", &["acls"], Ignored(Arity::Required)),
    ("authorizer-properties", &["acls"], ZooKeeperProperty),
    ("blacklist", &[CONSUMER], Gone("use --include with a regular expression for the topics to read")),
    ("bootstrap-servers", CLIENTS, Renamed("bootstrap-server")),
    ("broker-list", CLIENTS, Renamed("bootstrap-server")),
    ("delete-consumer-offsets", &[CONSUMER], Gone("use 'kt consumer-groups --delete-offsets', or a new --group")),
    ("disable-rack-aware", &["topics"], Ignored(Arity::Flag)),
    ("downgrade-all", &["features"], Gone("use 'kt features downgrade --release-version VERSION'")),
    ("execute", &["streams-application-reset"], Ignored(Arity::Flag)),
    ("force", &["configs", "topics"], Ignored(Arity::Flag)),
    ("key-serializer", &[PRODUCER], SENDS_BYTES),
    ("max-wait-ms", &["get-offsets"], Ignored(Arity::Required)),
    ("new-consumer", &[CONSUMER, CONSUMER_PERF, "consumer-groups"], Ignored(Arity::Flag)),
    ("new-producer", &[PRODUCER], Ignored(Arity::Flag)),
    ("num-fetch-threads", &[CONSUMER_PERF], Ignored(Arity::Required)),
    ("offsets", &["get-offsets"], Ignored(Arity::Required)),
    ("old-producer", &[PRODUCER], Gone("there is only one producer. Omit the option")),
    ("queue-enqueuetimeout-ms", &[PRODUCER], Gone("use --max-block-ms")),
    ("queue-size", &[PRODUCER], Gone("use --max-memory-bytes, which counts bytes and not records")),
    ("threads", &[CONSUMER_PERF], Ignored(Arity::Required)),
    ("topic-white-list", &["replica-verification"], Renamed("topics-include")),
    ("upgrade-all", &["features"], Gone("use 'kt features upgrade --release-version VERSION'")),
    ("value-serializer", &[PRODUCER], SENDS_BYTES),
    ("whitelist", &[CONSUMER], Renamed("include")),
    ("zk-tls-config-file", CLIENTS, Gone("kt has no TLS for ZooKeeper. Name a broker with --bootstrap-server instead")),
    ("zookeeper", CLIENTS, ZooKeeper),
];

/// The options whose values are classes.
const CLASS_OPTIONS: [&str; 4] = ["formatter", "line-reader", "key-decoder-class", "value-decoder-class"];

/// The packages and classes that held today's classes in earlier releases, and today's package.
#[rustfmt::skip] // one per line
const MOVED: &[(&str, &[&str], &str)] = &[
    ("kafka.tools.", &["DefaultMessageFormatter", "LoggingMessageFormatter", "NoOpMessageFormatter"], FORMATTERS),
    ("kafka.coordinator.group.GroupMetadataManager$", GROUP_FORMATTERS, FORMATTERS),
    ("kafka.coordinator.GroupMetadataManager$", GROUP_FORMATTERS, FORMATTERS),
    ("kafka.server.OffsetManager$", &["OffsetsMessageFormatter"], FORMATTERS),
    ("kafka.coordinator.transaction.TransactionLog$", &["TransactionLogMessageFormatter"], FORMATTERS),
    ("kafka.tools.ConsoleProducer$", &["LineMessageReader"], "org.apache.kafka.tools."),
    ("kafka.serializer.", &["DefaultDecoder", "IntegerDecoder", "LongDecoder", "StringDecoder"], "org.apache.kafka.tools.api."),
];
const FORMATTERS: &str = "org.apache.kafka.tools.consumer.";
const GROUP_FORMATTERS: &[&str] = &["OffsetsMessageFormatter", "GroupMetadataMessageFormatter"];

/// A script's arguments with today's names, and what to tell its user about them.
#[derive(Debug)]
pub struct Updated {
    pub arguments: Vec<String>,
    pub notes: Notes,
}

pub fn update(tool: &'static Tool, arguments: &[String]) -> Result<Updated, Mistake> {
    let node = tree::of_script(tool);
    let levels: Vec<_> = [&node].into_iter().chain(node.get_subcommands()).collect();
    let mut line = Line {
        name: tool.names[0],
        tokens: tokens::split(&levels, arguments, |word| node.find_subcommand(word).is_some()),
        node,
        verb: None,
        notes: Notes::default(),
    };

    // The arguments of `kafka-run-class.sh` are those of any program.
    if !registry::passes_arguments_on(line.name) {
        line.replace_options(replace)?;
    }

    // Otherwise, Kafka's parser gets the words exactly as they were typed.
    let has_changed = !line.notes.warnings.is_empty();
    Ok(Updated {
        arguments: if has_changed {
            tokens::join(&line.tokens)
        } else {
            arguments.to_vec()
        },
        notes: line.notes,
    })
}

pub(super) fn replace(line: &mut Line, option: &Given) -> Result<Option<Vec<Token>>, Mistake> {
    let name = option.spelling.trim_start_matches('-');

    let fate = fate(line, name);
    if fate.is_some() {
        line.notes.removed_options.push(name.to_owned());
    }

    match (fate, &option.value) {
        // As in the releases that had both.
        (Some(Renamed(new)), _) if line.has(new) => Ok(Some(overridden(line, name, new))),
        (Some(ZooKeeper | ZooKeeperProperty), _) if line.has(BOOTSTRAP_SERVER.name) => {
            if !TOOK_BOTH_ADDRESSES.contains(&line.name) {
                return Err(Mistake::RemovedOption {
                    option: name.to_owned(),
                    instead: "kt takes it only without --bootstrap-server, which could be another cluster",
                });
            }
            Ok(Some(overridden(line, name, BOOTSTRAP_SERVER.name)))
        }

        (Some(Renamed(new)), value) => {
            line.warn(format!("--{name} is now called --{new}"));
            Ok(Some(vec![Token::option(new, value.clone())]))
        }
        (Some(ZooKeeper | ZooKeeperProperty), None) => Err(Mistake::MissingValue(name.to_owned())),
        (Some(ZooKeeper), Some(address)) => Ok(Some(look_up_brokers(line, name, address))),
        (Some(ZooKeeperProperty), Some(property)) => match address_in(property) {
            Some(address) => Ok(Some(look_up_brokers(line, name, address))),
            None if line
                .options()
                .any(|other| other.value.as_deref().and_then(address_in).is_some()) =>
            {
                line.warn(format!("of --{name}, only {ZOOKEEPER_CONNECT} has an effect"));
                Ok(Some(Vec::new()))
            }
            // Without the option, the command would change the default cluster.
            None => Err(Mistake::RemovedOption {
                option: name.to_owned(),
                instead: "kt takes it only with zookeeper.connect=HOST:PORT. Or name a broker with --bootstrap-server",
            }),
        },
        (Some(Ignored(arity)), _) => {
            line.warn(format!("--{name} is no longer needed, and has no effect"));
            let next_argument = option.as_typed.get(1).filter(|_| arity == Arity::Flag);
            Ok(Some(Vec::from_iter(next_argument.cloned().map(Token::Word))))
        }
        (Some(Gone(instead)), _) => Err(Mistake::RemovedOption {
            option: name.to_owned(),
            instead,
        }),
        (None, Some(class)) if CLASS_OPTIONS.contains(&name) => {
            let today = class_today(class, &mut line.notes.warnings)?;
            Ok(Some(vec![Token::option(name, Some(today))]))
        }
        (None, _) => Ok(None),
    }
}

fn overridden(line: &mut Line, old: &str, new: &str) -> Vec<Token> {
    line.warn(format!("--{old} has no effect with --{new}"));
    Vec::new()
}

fn address_in(property: &str) -> Option<&str> {
    let (key, value) = property.split_once('=')?;

    (key.trim() == ZOOKEEPER_CONNECT).then_some(value.trim())
}

fn look_up_brokers(line: &mut Line, option: &str, address: &str) -> Vec<Token> {
    line.warn(format!(
        "Kafka has replaced --{option} with --bootstrap-server; kt looks the brokers up in ZooKeeper"
    ));

    let servers = format!("{}{address}", zookeeper::SCHEME);
    vec![Token::option(BOOTSTRAP_SERVER.name, Some(servers))]
}

/// Whether any of Kafka's tools had an option that is spelled like this.
pub(super) fn has_name(spelling: &str) -> bool {
    OPTIONS.iter().any(|(old, ..)| *old == spelling.trim_start_matches('-'))
}

/// Whether an earlier release of the line's tool had this option.
pub(super) fn had(line: &Line, spelling: &str) -> bool {
    fate(line, spelling.trim_start_matches('-')).is_some()
}

pub fn fate(line: &Line, name: &str) -> Option<Fate> {
    let (_, tools, fate) = OPTIONS.iter().find(|(old, ..)| *old == name)?;
    let script = registry::script(&line.path().join(" ")).or_else(|| registry::script(line.name));
    let is_declared = |long: &str| tokens::find(&line.levels(), &format!("--{long}")).is_some();

    let had_it = match tools {
        [] => is_declared(BOOTSTRAP_SERVER.name),
        _ => script.is_some_and(|tool| tools.contains(&tool.names[0])),
    };

    // `--broker-list` is an option of `reassign-partitions`, though only of one action.
    let has_it = is_declared(name) || script.is_some_and(|tool| tool.opts.iter().any(|option| option.name == name));
    (had_it && !has_it).then_some(*fate)
}

fn class_today(class: &str, notes: &mut Vec<String>) -> Result<String, Mistake> {
    // Web pages escape the `$` for the shell, and readers then add quotes.
    let old = class.replace("\\$", "$");
    for (prefix, names, package) in MOVED {
        if let Some(name) = old.strip_prefix(prefix).filter(|name| names.contains(name)) {
            let is_json = *package == FORMATTERS && prefix.ends_with('$');
            let difference = if is_json { ", which prints JSON" } else { "" };
            notes.push(format!("{old} is now {package}{name}{difference}"));
            return Ok(format!("{package}{name}"));
        }
        if prefix.strip_suffix('$') == Some(&old) {
            return Err(Mistake::TruncatedClass {
                meanings: names.iter().map(|name| format!("{package}{name}")).collect(),
                typed: old,
            });
        }
    }
    Ok(class.to_owned())
}
