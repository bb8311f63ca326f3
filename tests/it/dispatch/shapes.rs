//! The shapes of all commands, and their examples in `docs/output.md`.

use kt_frame::dispatch::reference::*;

fn is_snake_case(name: &str) -> bool {
    let legal = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_';
    name.starts_with(|c: char| c.is_ascii_lowercase()) && name.bytes().all(legal)
}

#[test]
fn names_are_in_snake_case_and_distinct() {
    crate::support::install_parts();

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
fn every_table_has_an_example() {
    crate::support::install_parts();

    let page = page();
    // The introduction has an example of its own.
    let (_, commands) = page.split_once("\n## ").unwrap();
    assert_eq!(commands.matches("| field |").count(), commands.matches("```sh").count());
}

#[test]
fn examples_belong_to_a_shape_and_use_its_fields() {
    crate::support::install_parts();

    for Example {
        command, action, code, ..
    } in examples()
    {
        let all = shapes();
        let found = all.iter().find(|(c, shape)| *c == command && shape.action == action);
        let (_, shape) = found.unwrap_or_else(|| panic!("no shape for {command} {action}"));
        let jq = code.split_once("jq ").and_then(|(_, rest)| rest.split('\'').nth(1));
        let jq = jq.unwrap_or_default();
        for field in fields(jq) {
            assert!(shape.columns.iter().any(|c| c.name == field), "{code}: {field}");
        }
    }
    assert_eq!(fields(".[] | select(.a.b > 1) | {x: .c}"), ["a", "c"]);
}
