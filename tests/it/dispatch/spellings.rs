//! The spellings that a command takes besides those of its help.

use kt_frame::dispatch::hints::guesses;
use kt_frame::dispatch::{tokens, tree};

use super::{arranged, read, refusal, split};

/// Every command, with each of its verbs.
fn all_commands() -> Vec<String> {
    crate::support::install_parts();
    let mut names = Vec::new();

    for node in tree::all().get_subcommands() {
        let verbs = node.get_subcommands();
        names.extend(verbs.map(|verb| format!("{} {}", node.get_name(), verb.get_name())));
        if !node.has_subcommands() {
            names.push(node.get_name().to_owned());
        }
    }
    names
}

#[test]
fn every_command_takes_the_shared_options_before_and_after_its_name() {
    const RULES: [(&str, &str); 6] = [
        ("--help", "-h -v --yes --accept no-undo"),
        ("--bootstrap-server", "-b host:1 -X a=b"),
        ("--output", "--json"),
        ("--context", "--context prod"),
        ("--from-time", "--since 10m"),
        ("--count", "--max-messages 1"),
    ];

    let commands = all_commands();
    assert!(commands.len() > 150);

    for name in commands {
        let bare = read(&format!("{name} --help"));
        let has = |option| tokens::find(&bare.levels(), option).is_some();

        for (_, options) in RULES.iter().filter(|(idea, _)| has(idea)) {
            for text in [format!("{options} {name}"), format!("{name} {options}")] {
                // With --help, a noun needs no verb.
                let line = read(&format!("{text} --help"));

                assert_eq!(line.path(), bare.path(), "{text}");
                assert!(line.options().all(|option| option.long.is_some()), "{text}");
            }
        }
    }
}

#[test]
fn kafkas_spelling_and_getopts_become_claps() {
    for (typed, meant) in [
        ("topics --topic t --create", "topics create --topic t"),
        (
            "kafka-topics.sh -create -topic=t -p3",
            "topics create --topic t --partitions 3",
        ),
        ("run-class kafka.admin.TopicCommand --list", "topics list"),
        ("topics --describe purge", "topics describe purge"),
        ("topics --create ls", "topics create ls"),
        ("topics create rm", "topics create rm"),
        ("topics alter t --delete a.b", "topics alter t --delete-config a.b"),
        (
            "reassign-partitions --wait --execute",
            "reassign-partitions execute --wait",
        ),
        (
            "reassign-partitions plan --execute",
            "reassign-partitions plan --execute",
        ),
        (
            "consumer-groups --validate-regex=-a",
            "consumer-groups validate-regex -- -a",
        ),
        ("consume -n1 -K:", "consume --count 1 --key-separator :"),
        ("consume -HFl5 -O-3", "consume --headers --follow --last 5 --offset=-3"),
        ("consume -Hn 2 -K=", "consume --headers --count 2 --key-separator ="),
        ("consume -Xa=b=c -n=1", "consume --command-property a=b=c --count 1"),
        ("produce t -k-v --header=--json", "produce t --key=-v --header=--json"),
        ("dev -v -- app -b -h --json", "dev --verbose -- app -b -h --json"),
        (
            "perf-test producer -X a=b t --command-property c=d e=f",
            "perf-test producer --command-property=a=b t --command-property=c=d --command-property=e=f",
        ),
    ] {
        assert_eq!(arranged(typed), meant);
    }
}

#[test]
fn a_word_that_could_change_the_meaning_is_refused() {
    for (typed, why) in [
        ("topics list --delete", "--delete is a second action"),
        ("topics --list --delete", "--delete is a second action"),
        ("topics --delete=t", "--delete takes no value"),
        ("groups reset g --execute=false", "--execute takes no value"),
        ("groups reset g --execute false", "--execute takes no value"),
        (
            "groups reset g -t a b --to-latest",
            "'b' would be taken for another group",
        ),
    ] {
        assert!(refusal(typed).contains(why), "{typed}: {}", refusal(typed));
    }
}

#[test]
fn a_harmless_word_gets_a_warning() {
    for typed in [
        "topics delete t --if-exists=true",
        "topics delete t --if-exists --if-exists",
        "topics create t --if-not-exists true",
        "topics list --list",
        "topics list --dry-run",
        "broker --port 0 --port 1",
        "transactions describe --transactional-id a --transactional-id b",
    ] {
        assert_eq!(read(typed).notes.warnings.len(), 1, "{typed}");
    }
}

#[test]
fn every_command_takes_the_shared_verbs() {
    let pairs = [
        ("list", "ls"),
        ("show", "describe"),
        ("add", "create"),
        ("edit", "alter"),
        ("delete", "rm"),
        ("remove", "delete"),
    ];

    for name in all_commands() {
        for (verb, shared) in pairs {
            if let Some(noun) = name.strip_suffix(&format!(" {verb}")) {
                assert_eq!(arranged(&format!("{noun} {shared}")), arranged(&name));
            }
        }
    }
}

#[test]
fn an_alias_applies_only_where_the_command_has_no_other_meaning_for_it() {
    for (typed, meant) in [
        ("-bhost:1 topic ls", "topics list --bootstrap-server host:1"),
        ("group -b host:1 rm a b", "groups delete --bootstrap-server host:1 a b"),
        ("topics -o csv", "topics list --output csv"),
        ("configs set t --config a=b", "configs alter t --add-config a=b"),
        ("consume t --until 5m", "consume t --until-time 5m"),
        ("groups reset g --last 5m", "groups reset g --by-duration 5m"),
        ("consume t --format %s", "consume t --format %s"),
        ("ready --brokers 3", "ready --brokers 3"),
        ("transactions -v", "transactions --version"),
    ] {
        assert_eq!(arranged(typed), meant);
    }
}

#[test]
fn a_wrong_guess_gets_a_command_with_the_users_arguments() {
    crate::support::install_parts();

    for (typed, meant) in [
        ("-b host:1 get topics", "kt -b host:1 topics list"),
        ("describe topic a;b", "kt topics describe 'a;b'"),
        ("group seek g --to start", "kt groups reset g --to-earliest"),
        ("acl user create ann -psecret", "kt users create ann"),
        ("list topics -X pass=secret", "kt topics list -X HIDDEN"),
        (
            "jmx --jmx-auth-prop a=b --one-tim true",
            "kt jmx --jmx-auth-prop HIDDEN --one-time true",
        ),
        (
            "group seek g --to 5 --topics a,b",
            "kt groups reset g --to-offset 5 --topic a --topic b",
        ),
        ("produce t --value a;b", r"printf '%s\n' 'a;b' | kt produce t"),
        (
            "topics purge t -p 1",
            "kt delete-records t --partition 1 '--before-offset=-1'",
        ),
        ("topic consume t -o :end", "kt consume t"),
        ("consume --print-keys t --exit", "kt consume --key-separator : t"),
        (
            "group commit g -t t --offset oldest --all-partitions",
            "kt groups reset g -t t --to-earliest",
        ),
        (
            "reset offset g --topic t --partition 1 --newest",
            "kt groups reset g --topic t:1 --to-latest",
        ),
        (
            "delete consumer-group-offset g -t t -p 1",
            "kt groups delete-offsets g --topic t:1",
        ),
        (
            "topic trim-prefix t -o 1 -p 0",
            "kt delete-records t --before-offset 1 -p 0",
        ),
        ("-C -t t -o s@17 -J", "kt consume -t t --from-time 17 --output jsonl"),
        ("-G g t", "kt consume --group g t"),
        ("-Q -t t:0:17", "kt get-offsets --topic-partitions t:0 --time 17"),
        ("kafka topic list", "kt topic list"),
        (
            "kafka topic produce t --parse-key --delimiter :",
            "kt produce t --key-separator :",
        ),
        ("kafka consumer group lag summarize g", "kt lag g"),
        ("describe topic/t", "kt topics describe t"),
        ("cluster", "kt cluster describe"),
        ("get nodes", "kt brokers list"),
        (
            "group seek g -p 1 --to end",
            "kt groups reset g -p 1 --to-latest\nBut it has no option -p; see 'kt groups reset --help'.",
        ),
        ("consume t --from-beg", "kt consume t --from-beginning"),
        ("topics --cre --topic t", "kt topics --create --topic t"),
        ("topics cre t", "kt topics create t"),
        ("tpoics lsit --jq .", "kt topics list --jq ."),
        ("topics create t --partitoins 3", "kt topics create t --partitions 3"),
        ("-C -t t -o beginning -e", "kt consume -t t --offset beginning"),
        ("topic consume t -X sasl.password=x", "kt consume t -X HIDDEN"),
    ] {
        assert_eq!(guesses::suggest(&split(typed), true).as_deref(), Some(meant));
    }

    assert_eq!(guesses::suggest(&split("topics describe t"), true), None);
}
