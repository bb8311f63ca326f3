//! Man pages, with the examples and exit codes of every command.

use std::io;
use std::path::Path;

use clap::Command;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use super::{multicall, native};

/// A command line, and what it does.
type Example = (&'static str, &'static str);

/// Those of `kt`'s own commands. Each belongs to the commands that it names. A test runs those that end by themselves
/// and have no word in capitals, in this order.
#[rustfmt::skip] // one per line
const EXAMPLES: &[Example] = &[
    ("kt broker --port 9092 --topic orders:3", "Start a broker with a topic"),
    ("kt broker --nodes 3 --topic orders:3:3 --watch", "Watch three nodes and a topic with three replicas"),
    ("kt broker-ctl show partitions orders", "Show leaders and in-sync replicas"),
    ("kt broker-ctl delay Produce 10ms", "Delay every response to a producer"),
    ("kt broker-ctl heal", "Clear all injected faults"),
    ("kt dev --topic orders:3 -- printenv KT_BOOTSTRAP_SERVER", "Run a command against its own temporary broker"),
    ("kt chaos --topic orders:3 --topic invoices:3 --input orders=orders.jsonl --observe invoices -- APPLICATION", "Check that no crash loses an invoice"),
    ("kt ready --timeout 60s", "Wait until the cluster is up"),
    ("kt ready --round-trip", "Also write and read a record"),
    ("kt status", "Check the cluster's health"),
    ("kt status --jq .problems", "Print only the problems"),
    ("kt ui --port PORT", "Open a console for all contexts"),
    ("kt ui --context NAME --read-only", "Open one cluster read-only"),
    ("kt lag GROUP --partitions", "Evaluate each partition of a group"),
    ("kt lag --allowed-lag 1000", "Fail if any group is in trouble, and more than a little behind"),
    ("kt monitor --context prod,staging --alert-webhook URL", "Watch two clusters, and post each change of a verdict"),
    ("kt monitor --config FILE", "Replace Burrow"),
    ("kt copy --from SOURCE --to TARGET --topic orders --last 10m", "Get some real records"),
    ("kt copy --to ./backup --topic orders --with configs,groups", "Back up a topic"),
    ("kt copy --from ./backup --rename NAME", "Restore it under another name"),
    ("kt copy --from SOURCE --to TARGET --topic orders --verify", "Verify that both sides have the same records"),
    ("kt backup create ./nightly orders", "Back up a topic with its configs and group offsets"),
    ("kt backup restore PLACE --rename 'restored.*'", "Restore all topics under other names"),
    ("kt backup list PLACE", "Show the offsets, times and gaps of each partition"),
    ("kt backup verify PLACE", "Check for corruption"),
    ("kt backup prune PLACE --older-than 30d --dry-run", "Show what is older than a month"),
    ("kt sql 'SELECT country, count(*) FROM orders GROUP BY 1'", "Count the records of a topic by a field"),
    ("kt sql 'SELECT * FROM orders WHERE total > 100 EMIT CHANGES' -o jsonl", "Follow a topic"),
    ("kt sql -f FILE --to-flink", "Print a job for Apache Flink"),
    ("kt connect list --connect-url URL", "List connectors and their failure causes"),
    ("kt connect describe NAME --trace", "Show one with its stack traces"),
    ("kt connect create FILE --wait-running", "Create a connector, and fail if it does not run"),
    ("kt connect create FILE --replace --config tasks.max=4", "Change its config"),
    ("kt connect validate FILE", "Check a config"),
    ("kt connect pause NAME", "Pause a connector"),
    ("kt connect resume NAME --wait-running=5m", "Resume it, and wait for its tasks"),
    ("kt connect restart --all --failed --context NAME", "Restart whatever has failed"),
    ("kt connect stop NAME", "Stop a connector"),
    ("kt connect offsets NAME --reset", "Reset the offsets of a stopped connector"),
    ("kt connect delete NAME", "Delete a connector"),
    ("kt connect plugins CLASS", "Show the settings of a plugin"),
    ("kt export --topics 'orders.*'", "Print some topics as Strimzi's resources"),
    ("kt export DIR", "Write all topics and users to a directory"),
    ("kt apply DIR --dry-run", "Show what would change"),
    ("kt apply DIR --check", "Fail if the cluster differs from the files"),
    ("kt apply DIR --prune --topics 'shop-.*'", "Also delete the shop's topics that no file has"),
    ("kt batch FILE --context staging", "Run the commands in a file, and authenticate only once"),
    ("kt log", "List the changes"),
    ("kt undo --dry-run", "Show how the last change would be reverted"),
    ("kt undo NUMBER", "Revert an earlier change"),
    ("kt tour", "Tour the everyday tools"),
    ("kt tour replication", "See a cluster replace a dead broker"),
    ("kt context add staging --bootstrap-server 127.0.0.1:19092", "Save a cluster as a context"),
    ("kt context edit staging --property client.id=ops", "Set a client property"),
    ("kt context use staging", "Connect to it from now on"),
    ("kt context list", "List the contexts"),
    ("kt context show staging", "Show one, without its passwords"),
    ("kt context remove staging", "Remove it"),
    ("kt proxy --context NAME --read-only", "Let local programs read a cluster at localhost:9092"),
    ("kt proxy --port PORT --log", "See what a client sends"),
    ("kt rest-proxy --port PORT", "Serve a cluster over HTTP"),
    ("kt schema-registry --port 8081", "Serve the schemas of a cluster"),
    ("kt schema list", "List the subjects"),
    ("kt schema register orders-value FILE", "Register a schema"),
    ("kt schema get SUBJECT --version 1", "Print the first version of a subject"),
    ("kt schema check NEW --against OLD", "Check two files, without a registry"),
    ("kt schema config --set FULL", "Set the compatibility level of all subjects"),
    ("kt schema mode", "Show whether the registry accepts changes"),
    ("kt schema contexts", "List the contexts of the registry"),
    ("kt schema delete SUBJECT --version 1", "Delete a version"),
    ("kt perf-test compare BEFORE AFTER --fail-above 1.2", "Fail if a saved result is 20 % worse than another"),
    ("kt completions bash", "Print the script for bash"),
    ("kt install-links DIR", "Create kafka-topics.sh and the others in a directory"),
];

/// The examples of a command such as `context use`, and of those below it.
pub(super) fn examples(name: &str) -> Vec<Example> {
    let is_below = |full: &str| {
        full.strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    let names_it = |(line, _): &&Example| line.strip_prefix("kt ").is_some_and(is_below);
    let mut all: Vec<Example> = EXAMPLES.iter().filter(names_it).copied().collect();
    for tool in multicall::with_tables() {
        all.extend(
            tool.examples
                .iter()
                .filter(|example| tool.names[0] == name || names_it(example)),
        );
    }
    all
}

/// When a command exits with 0, and when with 1.
fn exit_codes(name: &str) -> [&'static str; 2] {
    match name {
        "status" => [
            "Nothing is wrong.",
            "Something is wrong with the cluster, or it does not respond.",
        ],
        "lag" => [
            "No group is in error.",
            "A group is in error, does not exist, or cannot be evaluated.",
        ],
        "copy" => [
            "All records have arrived, or would after a dry run.",
            "A check failed, records or the offsets of a group are missing, or --verify has found a difference.",
        ],
        "backup verify" => [
            "The backup is intact.",
            "It has gaps or damaged files, or cannot be read.",
        ],
        "apply" => [
            "The cluster matches the files, or would after a dry run.",
            "A file is bad, a change failed, or --check has found a difference.",
        ],
        "connect validate" => ["The config is valid.", "It is not, or the workers cannot validate it."],
        "ready" => ["The cluster is up.", "It was not up in time."],
        "schema check" => ["The schema is compatible.", "It is not, or the check failed."],
        "perf-test compare" => [
            "The results were compared.",
            "One is worse than --fail-above allows, or cannot be read.",
        ],
        "broker" | "monitor" | "proxy" | "rest-proxy" | "schema-registry" => {
            ["It was stopped by Ctrl-C or SIGTERM.", "It could not start, or failed."]
        }
        "chaos" => [
            "Every scenario that applies has fired, and the guarantee held.",
            "There is a finding, or a scenario could not be evaluated.",
        ],
        "dev" => [
            "The command succeeded. Any other exit code of it is passed on, too.",
            "The broker could not start.",
        ],
        _ => [
            "Everything succeeded.",
            "Anything failed, or the command line is invalid. The reason is on stderr.",
        ],
    }
}

fn name_below(parent: &str, command: &Command) -> String {
    format!("{parent} {}", command.get_name()).trim_start().to_owned()
}

pub(super) fn examples_text(name: &str) -> String {
    let examples = examples(name);
    if examples.is_empty() {
        return String::new();
    }

    let lines: Vec<_> = examples
        .into_iter()
        .map(|(line, what)| format!("  {what}:\n    $ {line}"))
        .collect();
    format!("Examples:\n{}", lines.join("\n"))
}

/// Adds their examples to the help of the commands below `command`, which is called `name`.
pub(super) fn with_examples(command: Command, name: &str) -> Command {
    command.mut_subcommands(|below| {
        let name = name_below(name, &below);

        let before = below.get_after_help().map(|text| format!("{text}\n\n"));
        let help = format!("{}{}", before.unwrap_or_default(), examples_text(&name));
        with_examples(below.after_long_help(help), &name)
    })
}

/// Writes a page for `kt` and for each command.
pub(super) fn write_pages(dir: &Path) -> io::Result<()> {
    let mut all = native::command().disable_help_subcommand(true);
    all.build();
    write_page(&all, "", dir)
}

fn write_page(command: &Command, name: &str, dir: &Path) -> io::Result<()> {
    for below in command.get_subcommands().filter(|below| !below.is_hide_set()) {
        write_page(below, &name_below(name, below), dir)?;
    }
    let mut more = Roff::new();
    let examples = examples(name);
    if !examples.is_empty() {
        more.control("SH", ["EXAMPLES"]);
    }
    for (line, what) in examples {
        more.control("TP", []).text([roman(what)]).text([bold(line)]);
    }
    more.control("SH", ["EXIT STATUS"]);
    for (code, meaning) in ["0", "1"].into_iter().zip(exit_codes(name)) {
        more.control("TP", []).text([bold(code)]).text([roman(meaning)]);
    }
    if !matches!(
        name,
        "broker" | "monitor" | "proxy" | "rest-proxy" | "schema-registry" | "dev"
    ) {
        let signals = [roman("Ctrl-C or SIGTERM ended it before it was done.")];
        more.control("TP", []).text([bold("130, 143")]).text(signals);
    }
    // The examples get a section of their own.
    let man = Man::new(command.clone().after_long_help(None::<&str>));
    let mut page = Vec::new();
    man.render(&mut page)?;
    page.extend_from_slice(more.to_roff().as_bytes());
    std::fs::write(dir.join(man.get_filename()), page)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn each_of_kts_own_commands_has_an_example() {
        let all = native::Kt::command();
        for command in all.get_subcommands().filter(|command| !command.is_hide_set()) {
            let below = command
                .get_subcommands()
                .map(|below| name_below(command.get_name(), below));
            for name in below.chain([command.get_name().to_owned()]) {
                assert!(!examples(&name).is_empty(), "{name}");
            }
        }
        assert!(
            examples("schema")
                .iter()
                .all(|(line, _)| line.starts_with("kt schema "))
        );
    }
}
