//! Shows why a change was refused, in words that fit a page.

use axum::http::StatusCode;
use maud::{Html, html};

use crate::page::{Failure, Page};
use crate::parts::{self, Tone};
use crate::visit::Visit;

/// What separates the sentences of a message, and the alternatives within its advice.
const SEPARATORS: [&str; 4] = [". ", "; ", ", ", ": "];

pub(super) fn notice(failure: &Failure) -> Html {
    parts::notice(Tone::Bad, without_options(&failure.text))
}

/// The page for a refused change that a button has asked for, and that therefore has no form.
pub(super) fn page(visit: &Visit, page: &str, failure: Failure) -> Result<Page, Failure> {
    let is_refusal = [StatusCode::BAD_REQUEST, StatusCode::CONFLICT].contains(&failure.status);
    if !is_refusal || visit.wants_json() {
        return Err(failure);
    }

    let body = html! {
        (notice(&failure))
        div.actions { a.button.primary href=(origin(visit, page)) { "Go back" } }
    };
    Ok(Page {
        status: failure.status,
        ..Page::new("Refused", body)
    })
}

/// The address of the page that has the button for a change.
pub(super) fn origin(visit: &Visit, page: &str) -> String {
    let section = page.split('/').next().unwrap_or_default();
    let (detail, field, list) = match section {
        "topic" | "topics" | "record" | "records" => ("topic", "topic", "topics"),
        "group" => ("group", "group", "groups"),
        "connector" => ("connector", "connector", "connectors"),
        "entry" => ("entry", "id", "journal"),
        list => return visit.url(list, &[]),
    };

    match visit.params.exact(field) {
        Some(name) => visit.url(detail, &[(field, &name)]),
        None => visit.url(list, &[]),
    }
}

/// Drops each piece of advice that needs an option of the command line, because a form has none. A whole `kt` command
/// stays, as does the first clause of a line, which may quote what the user has typed.
pub(super) fn without_options(text: &str) -> String {
    let lines: Vec<String> = text.split('\n').map(line_without_options).collect();

    lines.join("\n")
}

fn line_without_options(line: &str) -> String {
    let mut starts: Vec<usize> = SEPARATORS
        .iter()
        .flat_map(|separator| line.match_indices(separator))
        .map(|(start, _)| start)
        .chain([0, line.len()])
        .collect();
    starts.sort_unstable();

    let mut kept = String::new();
    for bounds in starts.windows(2) {
        let clause = &line[bounds[0]..bounds[1]];
        if bounds[0] == 0 || !names_option(clause) {
            kept += clause;
        }
    }

    if line.ends_with('.') && !kept.ends_with('.') {
        kept.push('.');
    }
    kept
}

fn names_option(clause: &str) -> bool {
    let is_option = |word: &str| {
        let name = word.strip_prefix("--");
        name.is_some_and(|name| name.starts_with(|c: char| c.is_ascii_lowercase()))
    };
    let is_command = clause.split(' ').any(|word| word.trim_start_matches('\'') == "kt");

    !is_command && clause.split(' ').any(is_option)
}

#[test]
fn advice_for_the_command_line_is_dropped_unless_it_is_a_whole_command() {
    for (text, expected) in [
        (
            "g commits\nStop the consumer first. --wait-inactive waits for it.",
            "g commits\nStop the consumer first.",
        ),
        (
            "broker 3 is down; start it, or move them away with --drain 3",
            "broker 3 is down; start it",
        ),
    ] {
        assert_eq!(without_options(text), expected);
    }

    for text in [
        "lift it: kt configs unset --broker 1 x",
        "--a is no name, as '--b' is none.",
    ] {
        assert_eq!(without_options(text), text);
    }
}
