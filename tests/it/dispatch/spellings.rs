//! The canonical form of the spellings that releases have accepted.

use kt_frame::dispatch::compat::syntax::Syntax;
use kt_frame::dispatch::compat::*;
use kt_frame::dispatch::registry;

const FILES: &str = "order.json";

fn split(line: &str) -> Vec<String> {
    line.split_whitespace().map(str::to_owned).collect()
}

fn read(line: &str) -> Canonical {
    match canonical(&split(line), &split(FILES)) {
        Ok(Meaning::Command(canonical)) => *canonical,
        Ok(_) => panic!("{line} is no command"),
        Err(refusal) => panic!("{line}: {refusal}"),
    }
}

fn translated(line: &str) -> String {
    let canonical = read(line);

    with_command(canonical.target.name(), canonical.arguments).join(" ")
}

fn refusal(line: &str) -> String {
    match canonical(&split(line), &split(FILES)) {
        Ok(_) => panic!("{line} was accepted"),
        Err(refusal) => refusal.to_string(),
    }
}

/// Every command, with each of its verbs.
fn all_commands() -> Vec<String> {
    let mut names = Vec::new();

    for target in registry::listed() {
        let verbs = Syntax::of(target.name()).verbs;
        names.extend(verbs.iter().map(|verb| format!("{} {}", target.name(), verb.name)));
        if verbs.is_empty() {
            names.push(target.name().to_owned());
        }
    }
    names
}

/// The line after its translation.
fn line_of(text: &str) -> Line {
    let Ok(Named::Command { name, arguments }) = find(&split(text)) else {
        panic!("{text} is no command");
    };

    let mut line = Line::new(name, &arguments, &[]);
    if let Some(other_command) = line.redirect() {
        return line_of(&other_command.join(" "));
    }
    line.translate().unwrap_or_else(|mistake| panic!("{text}: {mistake}"));
    line
}

#[test]
fn every_command_takes_the_shared_options_before_and_after_its_name() {
    crate::support::install_parts();

    const RULES: [(&str, &str); 7] = [
        ("help", "-h -v --yes"),
        ("bootstrap-server", "-b host:1 -X a=b"),
        ("output", "--json"),
        ("context", "--context prod"),
        ("from-time", "--last 10m"),
        ("from-time", "--from-beginning"),
        ("count", "--max-messages 1"),
    ];

    let commands = all_commands();
    assert!(commands.len() > 150);

    for name in commands {
        let syntax = line_of(&name).syntax;

        for (_, options) in RULES.iter().filter(|(idea, _)| syntax.has(idea)) {
            for text in [format!("{options} {name}"), format!("{name} {options}")] {
                let line = line_of(&text);

                assert_eq!(line.syntax.name, syntax.name, "{text}");
                assert!(line.options().all(|option| option.long.is_some()), "{text}");
            }
        }
    }
}

#[test]
fn kafkas_spelling_and_its_abbreviations_become_the_canonical_form() {
    crate::support::install_parts();

    for (typed, meant) in [
        ("topics --create --topic t", "topics create --topic=t"),
        (
            "kafka-topics.sh --cre -topic=t -p3",
            "topics create --topic=t --partitions=3",
        ),
        ("run-class kafka.admin.TopicCommand --list", "topics list"),
        ("topics --describe purge", "topics describe --kafka-order purge"),
        ("topics --create ls", "topics create ls"),
        ("topics alter t --delete a.b", "topics alter t --delete a.b"),
        ("consume -n1 -K:", "consume --count=1 --key-separator=:"),
        ("consume -HFl5 -O-3", "consume --headers --follow --last=5 --offset=-3"),
        ("consume -Hn 2 -K=", "consume --headers --count=2 --key-separator=="),
        (
            "consume -Xa=b=c -n=1 -top t",
            "consume --command-property=a=b=c --count=1 --topic=t",
        ),
    ] {
        assert_eq!(translated(typed), meant);
    }
}

#[test]
fn a_word_that_could_change_the_meaning_is_refused() {
    crate::support::install_parts();

    for (typed, why) in [
        ("topics list --delete", "--delete is a second action"),
        ("topics --list --delete", "--delete is a second action"),
        ("groups reset g --execute=false", "--execute takes no value"),
        ("groups reset g --execute false", "--execute takes no value"),
        (
            "groups reset g -t a b --to-latest",
            "'b' would be taken for another group",
        ),
        ("topics delete t --delete-config a.b", "it is for 'alter'"),
        ("share-groups delete g --topic t", "cannot be used with 'delete'"),
        ("get-offsets --topic=", "--topic is empty"),
        ("topics create t --part 3", "--part could be"),
        ("consume t -e", "there is no option -e; omit it"),
    ] {
        assert!(refusal(typed).contains(why), "{typed}: {}", refusal(typed));
    }
}

#[test]
fn a_harmless_word_gets_a_warning() {
    crate::support::install_parts();

    for typed in [
        "topics delete t --if-exists=true",
        "topics delete t --if-exists --if-exists",
        "topics create t --if-not-exists true",
        "topics list --list",
        "topics list --dry-run",
        "transactions describe --transactional-id a --transactional-id b",
    ] {
        assert_eq!(read(typed).notes.warnings.len(), 1, "{typed}");
    }

    assert_eq!(
        read("share-groups list --verbose").notes.warnings_after_success.len(),
        1
    );
}

#[test]
fn every_command_takes_the_shared_verbs() {
    crate::support::install_parts();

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
                assert_eq!(translated(&format!("{noun} {shared}")), translated(&name));
            }
        }
    }
}

#[test]
fn released_meanings_and_values_stay() {
    crate::support::install_parts();

    for line in [
        "topics create rm",
        "copy --to ./b --last 10m",
        "dev -v -- app -b -h --json",
        "ready --brokers 3",
        "transactions -v",
        "storage format -t id -c file -g",
    ] {
        assert_eq!(translated(line), line);
    }

    assert_eq!(
        translated("produce t -k-v --header=--json"),
        "produce t --key=-v --header=--json"
    );
    assert_eq!(
        translated("consume t --json order.json --from 1h --last 5"),
        "consume t --json-schema=order.json --from-time=1h --last=5"
    );
}

#[test]
fn shared_spellings_are_translated() {
    crate::support::install_parts();

    for (typed, meant) in [
        ("-bhost:1 topic ls", "topics list --bootstrap-server=host:1"),
        ("consume --json t -l10m", "consume --output=json t --from-time=10m ago"),
        ("group -b host:1 rm a b", "groups delete --bootstrap-server=host:1 a b"),
        ("broker ls", "brokers list"),
        ("topics -o csv", "topics list --output=csv"),
        ("get-offsets a b", "get-offsets --topic=a|b"),
        ("backup restore b --rename r", "copy --from ./b --with all --rename r"),
        ("configs set t --config a=b", "configs alter t --add-config=a=b"),
        ("backups create nightly t", "copy --to ./nightly --topic t"),
    ] {
        assert_eq!(translated(typed), meant);
    }
}

#[test]
fn an_end_time_can_be_a_duration() {
    crate::support::install_parts();

    assert_eq!(translated("consume t --until 5m"), "consume t --until-time=5m ago");
    assert_eq!(translated("consume t --until 5"), "consume t --until-time=5");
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
        ("tpoics lsit --jq .", "kt topics list --jq ."),
        ("topics create t --partitoins 3", "kt topics create t --partitions 3"),
        ("-C -t t -o beginning -e", "kt consume -t t --offset beginning"),
        ("topic consume t -X sasl.password=x", "kt consume t -X HIDDEN"),
    ] {
        assert_eq!(guesses::suggest(&split(typed), true).as_deref(), Some(meant));
    }

    assert_eq!(guesses::suggest(&split("topics describe t"), true), None);
}
