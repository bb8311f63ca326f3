//! `docs/output.md`: what every command prints as JSON, generated from the shapes.

use std::fmt::Write;

use super::{multicall, native};
use crate::ui::table::{Kind, Shape};

const INTRODUCTION: &str = "\
# JSON output

Every command of `kt` prints its result as data if you ask for it with `-o`:

| | |
| --- | --- |
| `-o json` | one array with an object for each row |
| `-o jsonl` | one object per line |
| `-o csv` | a header and a line for each row |
| `-o table` | a table for people, the default on a terminal |
| `-o kafka` | the text of Kafka's script, the default in pipes and files |

Field names do not change between releases, but there may be new ones. A field that does not apply is `null`.
Warnings and progress go to stderr.

Commands that change something print a row for each thing they changed, and `error` says why a change failed. If
anything failed, the command exits with 1 and also prints the message to stderr.

`kt status` and the performance tests print a single object.

`verifiable-producer` and `verifiable-consumer` always print the events of Kafka's scripts, which have field names of
their own.
";

/// Examples by command and [`Shape::action`]. Shapes without one get a generic example.
#[rustfmt::skip] // one per line
const EXAMPLES: &[(&str, &str, &str)] = &[
    ("broker", "", "kt broker --port 0 -o json | jq -r '.[].bootstrap_servers'"),
    ("broker-api-versions", "", "kt broker-api-versions -o json | jq '.[] | select(.api == \"Produce\") | .max_version'"),
    ("broker-ctl", "compact or retain", "kt broker-ctl compact orders -o json | jq 'map(.bytes_before - .bytes_after) | add'"),
    ("configs", "--describe", "kt configs describe --entity-type topics --all -o json | jq '.[] | select(.name == \"retention.ms\") | {entity, value}'"),
    ("configs", "--describe of users, clients and ips", "kt configs describe --entity-type users -o json | jq '.[] | select(.name == \"producer_byte_rate\") | {user, value}'"),
    ("console-consumer", "", "kt console-consumer orders --stop-at-end -o jsonl | jq -r 'select(.key == \"alice\") | .value'"),
    ("consumer-groups", "--describe", "kt consumer-groups describe --all-groups -o json | jq 'map(select(.lag > 1000)) | map(.group) | unique'"),
    ("consumer-groups", "--describe --members", "kt consumer-groups describe billing --members -o json | jq -r '.[] | \"\\(.host) \\(.partitions)\"'"),
    ("consumer-groups", "--describe --state", "kt consumer-groups describe --all-groups --state -o json | jq -r '.[] | select(.members == 0) | .group'"),
    ("consumer-groups", "--list", "kt consumer-groups list -o json | jq -r '.[] | select(.state == \"Empty\") | .group'"),
    ("consumer-groups", "--reset-offsets", "kt consumer-groups reset-offsets billing --all-topics --to-latest --dry-run -o json | jq 'map(.change) | add'"),
    ("context list", "", "kt context list -o json | jq -r '.[] | select(.protected) | .name'"),
    ("context show", "", "kt context show -o json | jq -r '.[].bootstrap_server'"),
    ("dump-log", "--print-data-log or --deep-iteration", "kt dump-log --print-data-log 00000000000000000000.log -o jsonl | kt console-producer --topic restored --input-format jsonl"),
    ("dump-log", "--verify, or of a directory", "kt dump-log --verify /var/lib/kafka -o json | jq '.[] | select(.health != \"ok\")'"),
    ("dump-log", "without these options", "kt dump-log 00000000000000000000.log -o jsonl | jq -s 'map(.size) | add'"),
    ("get-offsets", "", "kt get-offsets orders -o json | jq 'map(.offset) | add'"),
    ("groups", "", "kt groups -o json | jq 'group_by(.type) | map({(.[0].type): length}) | add'"),
    ("log-dirs", "", "kt log-dirs -o json | jq 'group_by(.broker) | map({broker: .[0].broker, bytes: (map(.size) | add)})'"),
    ("perf-test compare", "", "kt perf-test compare before.json after.json -o json | jq -r '.[] | select(.better == \"a\") | .figure'"),
    ("perf-test consumer", "-o json or jsonl", "kt perf-test consumer --topic orders --num-records 1000000 -o json | jq '.records_per_sec'"),
    ("reassign-partitions", "--generate", "kt reassign-partitions generate --topics-to-move-json-file topics.json --broker-list 1,2,3 -o json | jq '{version: 1, partitions: map({topic, partition, replicas: .new_replicas})}' > plan.json"),
    ("reassign-partitions", "--list", "kt reassign-partitions list -o json | jq length"),
    ("reassign-partitions", "--verify", "kt reassign-partitions verify --reassignment-json-file plan.json -o json | jq 'all(.state == \"completed\")'"),
    ("status", "", "kt status -o json | jq -r '.problems[].what'"),
    ("topics", "--create", "kt topics create orders -o json | jq -r '.[].topic_id'"),
    ("topics", "--describe", "kt topics describe -o json | jq '.[] | select(.leader == null) | {topic, partition}'"),
    ("topics", "--describe --topics-with-overrides", "kt topics describe --topics-with-overrides -o json | jq -r '.[] | select(.configs[\"cleanup.policy\"] == \"compact\") | .topic'"),
];

/// All shapes with the commands that print them, sorted by command.
pub fn shapes() -> Vec<(&'static str, &'static Shape)> {
    let tools = multicall::TOOLS
        .iter()
        .flat_map(|tool| tool.shapes.iter().map(|shape| (tool.names[0], *shape)));
    let mut all: Vec<_> = tools.chain(native::SHAPES.iter().copied()).collect();
    all.sort_by_key(|(command, _)| *command);
    all
}

/// Whether a tool or command declares this shape.
pub fn is_registered(shape: &'static Shape) -> bool {
    shapes().iter().any(|(_, known)| std::ptr::eq(*known, shape))
}

/// The text of `docs/output.md`.
pub fn page() -> String {
    let mut page = INTRODUCTION.to_owned();
    let all = shapes();
    for section in all.chunk_by(|a, b| a.0 == b.0) {
        let command = section[0].0;
        // Writing to a string cannot fail.
        let _ = writeln!(page, "\n## `kt {command}`");
        let prints = |other: &str, shape: &Shape| all.iter().any(|(c, s)| *c == other && std::ptr::eq(*s, shape));
        let same = all.iter().map(|(other, _)| *other).take_while(|other| *other < command);
        let mut same = same.filter(|other| section.iter().all(|(_, shape)| prints(other, shape)));
        if let Some(same) = same.next() {
            let _ = writeln!(page, "\nThe same as `kt {same}`.");
            continue;
        }
        for (_, shape) in section {
            describe(&mut page, command, shape);
        }
    }
    page
}

fn describe(page: &mut String, command: &str, shape: &Shape) {
    if !shape.action.is_empty() {
        let quoted = |word: &str| match (word.starts_with('-'), word.strip_suffix(',')) {
            (true, Some(option)) => format!("`{option}`,"),
            (true, None) => format!("`{word}`"),
            (false, _) => word.to_owned(),
        };
        let action: Vec<String> = shape.action.split(' ').map(quoted).collect();
        let _ = writeln!(page, "\n### {}", action.join(" ").replace("` `", " "));
    }
    page.push_str("\n| field | type | meaning |\n| --- | --- | --- |\n");
    for c in shape.columns {
        let meaning = c.meaning.replace('|', "\\|").replace('<', "\\<");
        let _ = writeln!(page, "| `{}` | {} | {meaning} |", c.name, c.kind.json_name());
    }
    let _ = writeln!(page, "\n```sh\n{}\n```", example(command, shape));
}

fn example(command: &str, shape: &Shape) -> String {
    let written = EXAMPLES
        .iter()
        .find(|(c, action, _)| *c == command && *action == shape.action);
    if let Some((_, _, example)) = written {
        return (*example).to_owned();
    }
    // If there are several actions, the example shows the first one.
    let first = shape.action.split(',').next().unwrap_or_default();
    let options: Vec<&str> = first.split(' ').take_while(|word| word.starts_with("--")).collect();
    let options = options.join(" ");
    let line = format!("kt {command} {options}");
    let filter = match shape.columns {
        [.., last] if last.kind == Kind::Error => ".[] | select(.error)".to_owned(),
        [first, ..] => format!(".[].{}", first.name),
        [] => ".".to_owned(),
    };
    format!("{} -o json | jq '{filter}'", line.trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_snake_case(name: &str) -> bool {
        let legal = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_';
        name.starts_with(|c: char| c.is_ascii_lowercase()) && name.bytes().all(legal)
    }

    #[test]
    fn names_are_in_snake_case_and_distinct() {
        for (command, shape) in shapes() {
            for (n, column) in shape.columns.iter().enumerate() {
                assert!(is_snake_case(column.name), "{command}: {}", column.name);
                let earlier = &shape.columns[..n];
                assert!(
                    earlier.iter().all(|c| c.name != column.name),
                    "{command}: {}",
                    column.name
                );
            }
        }
    }

    /// The fields that a jq program reads from each row: names after a dot that does not follow another name.
    fn fields(jq: &str) -> Vec<&str> {
        let starts = jq.match_indices('.').filter(|(at, _)| {
            let before = jq[..*at].chars().next_back();
            before.is_none_or(|c| !c.is_alphanumeric() && !"_])\"".contains(c))
        });
        let name = |at: usize| {
            let rest = &jq[at + 1..];
            &rest[..rest
                .find(|c: char| !c.is_alphanumeric() && c != '_')
                .unwrap_or(rest.len())]
        };
        starts.map(|(at, _)| name(at)).filter(|name| !name.is_empty()).collect()
    }

    #[test]
    fn examples_belong_to_a_shape_and_use_its_fields() {
        for (command, action, example) in EXAMPLES {
            let all = shapes();
            let found = all.iter().find(|(c, shape)| c == command && shape.action == *action);
            let (_, shape) = found.unwrap_or_else(|| panic!("no shape for {command} {action}"));
            let jq = example.split_once("jq ").map_or("", |(_, jq)| jq);
            for field in fields(jq) {
                assert!(shape.columns.iter().any(|c| c.name == field), "{example}: {field}");
            }
        }
        assert_eq!(fields(".[] | select(.a.b > 1) | {x: .c}"), ["a", "c"]);
    }
}
