//! `docs/output.md`: what every command prints as JSON, generated from the shapes.

use std::fmt::Write;

use super::registry;
use crate::ui::table::Shape;

const INTRODUCTION: &str = "\
# JSON output

The commands on this page print their results as data if you ask for it with `-o`:

| | |
| --- | --- |
| `-o json` | one array with an object for each row |
| `-o jsonl` | one object per line |
| `-o csv` | a header and a line for each row |
| `-o table` | a table for people, the default on a terminal |
| `-o kafka` | the text of Kafka's script, the default in pipes and files |

`--jq EXPRESSION` passes the JSON through an expression in jq's language, and prints strings without quotes. It gets one array,
as with `-o json`, except that records come one by one. [qj](https://github.com/6/qj), a port of jq 1.8, runs it.
[A few things differ from jq](records/filters.md#differences-from-jq).

```sh
kt topics describe orders --jq '.[] | select(.leader != null) | .partition'
```

Field names do not change between releases, but there may be new ones. A field that does not apply is `null`.
Warnings and progress go to stderr. In CSV, text that a spreadsheet would take for a formula gets a `'` before it.

Commands that change something print a row for each thing they changed, and `error` says why a change failed. If
anything failed, the command exits with 1 and also prints the message to stderr. `kt log ID`, and `--dry-run` where Kafka's
script has none, print the rows of [`kt apply`](#kt-apply). So do `kt topics purge`, `kt topics alter --config`,
`kt groups remove-members`, `kt reassign-partitions move`, and the changes of `kt users` and `kt quotas`.
For share groups and streams groups, `kt groups` prints what `kt share-groups` and `kt streams-groups` do.

`kt status` and the performance tests print a single object.

The other commands have no such result. The console producers print nothing, and the `verifiable-*` tools always print the
events of Kafka's scripts, which have field names of their own.
";

/// The example of one shape.
#[derive(Debug)]
pub struct Example {
    pub command: &'static str,
    /// As in [`Shape::action`].
    pub action: &'static str,
    /// Why the test of the manual leaves it out.
    not_run: Option<&'static str>,
    pub code: &'static str,
}

pub fn examples() -> impl Iterator<Item = Example> {
    include_str!("reference_examples.txt")
        .split("\n\n")
        .filter_map(|paragraph| {
            let (title, rest) = paragraph.trim_end().strip_prefix('[')?.split_once('\n')?;
            let (command, action) = title.split_once(']')?;
            let marked = rest.strip_prefix("not run: ").and_then(|rest| rest.split_once('\n'));
            Some(Example {
                command,
                action: action.trim(),
                not_run: marked.map(|(reason, _)| reason),
                code: marked.map_or(rest, |(_, code)| code),
            })
        })
}

/// All shapes with the commands that print them, sorted by command.
pub fn shapes() -> Vec<(&'static str, &'static Shape)> {
    let of_scripts = registry::rarer_scripts().map(|tool| (tool.names[0], tool.shapes));
    let of_commands = registry::commands().map(|command| (registry::listed_name(command), command.shapes));
    let subcommands = registry::commands().flat_map(|command| command.subcommands);
    let of_subcommands = subcommands.map(|subcommand| (subcommand.name, subcommand.shapes));

    let mut all: Vec<(&str, &Shape)> = Vec::new();
    for (name, shapes) in of_scripts.chain(of_commands).chain(of_subcommands) {
        for shape in shapes {
            // The verbs of a noun may share a shape.
            if !all.iter().any(|known| known.0 == name && std::ptr::eq(known.1, *shape)) {
                all.push((name, shape));
            }
        }
    }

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
    let prints = |other: &str, shape: &Shape| all.iter().any(|(c, s)| *c == other && std::ptr::eq(*s, shape));
    // Of the commands that print the same, the one with the examples gets the tables, and the others follow it.
    let mut sections = Vec::new();
    for section in all.chunk_by(|a, b| a.0 == b.0) {
        let mut described = examples().map(|example| example.command);
        let same = described.find(|other| section.iter().all(|(_, shape)| prints(other, shape)));
        sections.push((same.unwrap_or(section[0].0), section));
    }
    sections.sort_by_key(|(same, section)| (*same, *same != section[0].0));
    for (same, section) in sections {
        let command = section[0].0;
        // Writing to a string cannot fail.
        let _ = writeln!(page, "\n## `kt {command}`");
        if same != command {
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
    if let Some(example) = examples().find(|e| e.command == command && e.action == shape.action) {
        if let Some(reason) = example.not_run {
            let _ = write!(page, "\n<!-- not run: {reason} -->");
        }
        let _ = writeln!(page, "\n```sh\n{}\n```", example.code);
    }
}
