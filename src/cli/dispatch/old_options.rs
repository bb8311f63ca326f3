//! Options and class names that earlier releases of Kafka had, and that runbooks and web pages still show.
//!
//! `kt TOOL` takes those that have one meaning today, and names the replacement of the others. Scripts refuse them all,
//! as Kafka's do, and name the replacement only on a terminal.

use super::tool::Tool;
use crate::args::opts::{self, Arity, Opt};
use crate::{CliError, CliResult, Ui};

/// What has become of an option or a class.
#[derive(Clone, Copy, Debug)]
enum Fate {
    Renamed(&'static str),
    /// It had no effect in the end, or what it chose is the only way now.
    Ignored(Arity),
    /// With what to do instead.
    Gone(&'static str),
}

use Fate::{Gone, Ignored, Renamed};

/// Stands for every tool that has `--bootstrap-server`.
const CLIENTS: &[&str] = &[];
const CONSUMER: &str = "kafka-console-consumer";
const CONSUMER_PERF: &str = "kafka-consumer-perf-test";
const PRODUCER: &str = "kafka-console-producer";

const ASK_A_BROKER: Fate = Gone(
    "the tools ask the brokers, also in a cluster with ZooKeeper. Use --bootstrap-server HOST:PORT with the address \
     of a broker, usually port 9092 and not 2181",
);
const SENDS_BYTES: Fate = Gone("lines are sent as they are. To encode them, use --key-format or --value-format");

/// The old name, the scripts that had it, and its fate. It applies only if the tool has no option of that name.
#[rustfmt::skip] // one per line
const OPTIONS: &[(&str, &[&str], Fate)] = &[
    ("authorizer", &["kafka-acls"], ASK_A_BROKER),
    ("authorizer-properties", &["kafka-acls"], ASK_A_BROKER),
    ("blacklist", &[CONSUMER], Gone("use --include with a regular expression for the topics to read")),
    ("bootstrap-servers", CLIENTS, Renamed("bootstrap-server")),
    ("broker-list", CLIENTS, Renamed("bootstrap-server")),
    ("delete-consumer-offsets", &[CONSUMER], Gone("use 'kt consumer-groups --delete-offsets', or a new --group")),
    ("disable-rack-aware", &["kafka-topics"], Gone("use --replica-assignment to place the replicas yourself")),
    ("downgrade-all", &["kafka-features"], Gone("use 'kt features downgrade --release-version VERSION'")),
    ("execute", &["kafka-streams-application-reset"], Ignored(Arity::Flag)),
    ("force", &["kafka-topics"], Ignored(Arity::Flag)),
    ("key-serializer", &[PRODUCER], SENDS_BYTES),
    ("max-wait-ms", &["kafka-get-offsets"], Ignored(Arity::Required)),
    ("new-consumer", &[CONSUMER, CONSUMER_PERF, "kafka-consumer-groups"], Ignored(Arity::Flag)),
    ("new-producer", &[PRODUCER], Ignored(Arity::Flag)),
    ("num-fetch-threads", &[CONSUMER_PERF], Ignored(Arity::Required)),
    ("offsets", &["kafka-get-offsets"], Ignored(Arity::Required)),
    ("old-producer", &[PRODUCER], Gone("there is only one producer. Omit the option")),
    ("queue-enqueuetimeout-ms", &[PRODUCER], Gone("use --max-block-ms")),
    ("queue-size", &[PRODUCER], Gone("use --max-memory-bytes, which counts bytes and not records")),
    ("threads", &[CONSUMER_PERF], Ignored(Arity::Required)),
    ("topic-white-list", &["kafka-replica-verification"], Renamed("topics-include")),
    ("upgrade-all", &["kafka-features"], Gone("use 'kt features upgrade --release-version VERSION'")),
    ("value-serializer", &[PRODUCER], SENDS_BYTES),
    ("whitelist", &[CONSUMER], Renamed("include")),
    ("zk-tls-config-file", CLIENTS, Gone("the tools do not connect to ZooKeeper. Use --command-config for TLS to the brokers")),
    ("zookeeper", CLIENTS, ASK_A_BROKER),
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

/// Returns the arguments of `kt TOOL` with today's names, and tells the user what they are.
///
/// # Errors
/// An option or class has no direct replacement.
pub fn update(ui: &mut Ui, tool: &Tool, words: Vec<String>) -> CliResult<Vec<String>> {
    if !ui.rules().has_extensions {
        return Ok(words);
    }
    let mut notes = Vec::new();
    let words = rewrite(tool, words, &mut notes).map_err(CliError::usage)?;
    notes.iter().try_for_each(|note| ui.print_err(note))?;
    Ok(words)
}

/// What to type instead of the old options and classes of a script's command line.
pub(super) fn advice(tool: &Tool, words: Vec<String>) -> Vec<String> {
    let mut notes = Vec::new();
    let refusal = rewrite(tool, words, &mut notes).err();
    notes.extend(refusal);
    notes
}

/// What takes the place of one of kcat's options in `kt consume` or `kt produce`.
pub(super) fn instead_of_kcats(tool: &Tool, letter: &str) -> Option<&'static str> {
    match (tool.names[0], letter) {
        ("consume", "e") => Some("omit it, because without -F and -g, kt ends after the last record"),
        ("consume", "c") => Some("-n N ends after N records"),
        ("consume", "G") => Some("-g GROUP reads in a group"),
        ("consume", "J") => Some("-o jsonl prints JSON"),
        ("consume", "C" | "q" | "u") | ("produce", "P" | "q") => Some("omit it"),
        ("produce", "l") => Some("--file FILE reads a file"),
        ("produce", "Z") => Some("--null '' makes empty values null"),
        ("produce", "F") => Some("--command-config FILE reads settings"),
        _ => None,
    }
}

fn rewrite(tool: &Tool, words: Vec<String>, notes: &mut Vec<String>) -> Result<Vec<String>, String> {
    let mut out = Vec::new();
    let mut words = words.into_iter();
    while let Some(word) = words.next() {
        if word == "--" {
            out.extend(std::iter::once(word).chain(words));
            break;
        }
        let Some(option) = word.strip_prefix("--").or(word.strip_prefix('-')) else {
            out.push(word);
            continue;
        };
        let (given, inline) = option.split_once('=').map_or((option, None), |(n, v)| (n, Some(v)));
        let name = match fate(tool, given) {
            None => given,
            Some(Renamed(new)) => {
                notes.push(format!("--{given} is now called --{new}"));
                new
            }
            Some(Ignored(arity)) => {
                notes.push(format!("--{given} is no longer needed, and has no effect"));
                if arity == Arity::Required && inline.is_none() {
                    words.next();
                }
                continue;
            }
            Some(Gone(advice)) => return Err(format!("Kafka no longer has --{given}: {advice}.")),
        };
        let mut value = |text: &str| match CLASS_OPTIONS.contains(&name) {
            true => class_today(text, notes),
            false => Ok(text.to_owned()),
        };
        let dashes = &word[..word.len() - option.len()];
        if let Some(text) = inline {
            out.push(format!("{dashes}{name}={}", value(text)?));
            continue;
        }
        out.push(format!("{dashes}{name}"));
        // A value is not an option, whatever it looks like.
        if find(tool, name).is_some_and(|o| o.arity == Arity::Required)
            && let Some(text) = words.next()
        {
            out.push(value(&text)?);
        }
    }
    Ok(out)
}

fn find(tool: &Tool, name: &str) -> Option<&'static Opt> {
    let of_commands = tool.commands.iter().flat_map(|command| command.spec.opts);
    let mut all = tool.opts.iter().chain(of_commands).chain(opts::COMMON);
    all.find(|o| o.name == name)
}

fn fate(tool: &Tool, name: &str) -> Option<Fate> {
    let (_, scripts, fate) = OPTIONS.iter().find(|(old, ..)| *old == name)?;
    let had_it = match scripts {
        [] => find(tool, opts::BOOTSTRAP_SERVER.name).is_some(),
        _ => scripts.contains(&tool.script),
    };
    (had_it && find(tool, name).is_none()).then_some(*fate)
}

fn class_today(class: &str, notes: &mut Vec<String>) -> Result<String, String> {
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
            let today: Vec<String> = names.iter().map(|name| format!("{package}{name}")).collect();
            return Err(format!(
                "{old} is incomplete: the shell took what follows its $ for a variable. Use {}.",
                today.join(" or ")
            ));
        }
    }
    Ok(class.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dispatch::multicall::find_script;

    fn today(line: &str) -> String {
        let mut words = line.split(' ').map(str::to_owned);
        let tool = find_script(&words.next().unwrap()).unwrap();
        rewrite(tool, words.collect(), &mut Vec::new()).map_or_else(|e| e, |words| words.join(" "))
    }

    #[test]
    fn options_with_one_meaning_are_replaced() {
        for (old, new) in [
            ("kafka-console-producer --broker-list=a:1", "--bootstrap-server=a:1"),
            ("kafka-verifiable-producer --broker-list a:1", "--bootstrap-server a:1"),
            ("kafka-console-consumer --new-consumer -whitelist a.*", "-include a.*"),
            ("kafka-consumer-perf-test --threads 4 --topic t", "--topic t"),
            (
                r"kafka-console-consumer --formatter kafka.coordinator.group.GroupMetadataManager\$OffsetsMessageFormatter",
                "--formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter",
            ),
        ] {
            assert_eq!(today(old), new);
        }
    }

    #[test]
    fn todays_options_and_all_values_stay() {
        for line in [
            "kafka-log-dirs --broker-list 1,2",
            "kafka-reassign-partitions --broker-list 1,2",
            "kafka-console-consumer --group --zookeeper --topic kafka.tools.NoOpMessageFormatter -- --whitelist -",
            "kafka-dump-log --zookeeper",
        ] {
            assert_eq!(today(line), line.split_once(' ').unwrap().1);
        }
    }

    #[test]
    fn a_class_that_the_shell_cut_short_is_not_guessed() {
        let said = today("kafka-console-consumer --formatter kafka.coordinator.group.GroupMetadataManager");
        assert!(
            said.ends_with(
                ".OffsetsMessageFormatter or org.apache.kafka.tools.consumer.GroupMetadataMessageFormatter."
            )
        );
    }

    #[test]
    fn every_entry_applies_and_names_an_option_that_exists() {
        for (old, scripts, _) in OPTIONS {
            for tool in scripts.iter().map(|script| find_script(script).expect(script)) {
                match fate(tool, old) {
                    Some(Renamed(new)) => assert!(find(tool, new).is_some(), "{new}"),
                    other => assert!(other.is_some(), "{} still has --{old}", tool.script),
                }
            }
        }
    }
}
