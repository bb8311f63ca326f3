//! Man pages, with the examples and exit codes of every command.

use std::io;
use std::path::Path;

use clap::Command;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use super::registry;
use super::tree::{self, Deprecated};
use crate::definition::{Example, SERVER_EXIT_CODES, USUAL_EXIT_CODES};

/// The examples of `man kt`. Each needs the ones before it.
const FIRST_EXAMPLES: [Example; 4] = [
    ("kt broker", "Start a broker on localhost:9092, and leave it running"),
    (
        "kt topics --create --topic greetings",
        "In a second terminal, create a topic with the options of kafka-topics.sh",
    ),
    ("echo hello | kt console-producer --topic greetings", "Write a record"),
    ("kt consume greetings", "Read it, with a short form"),
];

/// When a command exits with 0, and when with 1.
fn exit_codes(name: &str) -> [&'static str; 2] {
    let mut subcommands = registry::commands().flat_map(|command| command.subcommands);

    match (
        registry::command(name),
        subcommands.find(|subcommand| subcommand.name == name),
    ) {
        (Some(command), _) => command.exit_codes,
        (None, Some(subcommand)) => subcommand.exit_codes,
        (None, None) => USUAL_EXIT_CODES,
    }
}

pub fn name_below(parent: &str, command: &Command) -> String {
    format!("{parent} {}", command.get_name()).trim_start().to_owned()
}

/// Writes a page for `kt` and for each command.
pub(super) fn write_pages(dir: &Path) -> io::Result<()> {
    let mut all = tree::sorted(tree::flattened(Deprecated::Shown));
    all.build();
    write_page(&all, "", dir)
}

fn write_page(command: &Command, name: &str, dir: &Path) -> io::Result<()> {
    for below in command.get_subcommands().filter(|below| !below.is_hide_set()) {
        write_page(below, &name_below(name, below), dir)?;
    }
    let mut more = Roff::new();
    let examples = if name.is_empty() {
        FIRST_EXAMPLES.to_vec()
    } else {
        registry::examples(name)
    };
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
    if exit_codes(name) != SERVER_EXIT_CODES && name != "dev" {
        let signals = [roman("Ctrl-C or SIGTERM ended it before it was done.")];
        more.control("TP", []).text([bold("130, 143")]).text(signals);
    }

    let man = Man::new(with_all_letters(command));
    let mut page = Vec::new();
    man.render(&mut page)?;
    page.extend_from_slice(more.to_roff().as_bytes());
    std::fs::write(dir.join(man.get_filename()), page)
}

/// clap_mangen's synopsis omits the letters of the options in a required group, so such a group is shown as optional.
fn with_all_letters(command: &Command) -> Command {
    let mut shown = command.clone();

    for group in command.get_groups().filter(|group| group.is_required_set()) {
        let mut with_letters = command.get_arguments().filter(|arg| arg.get_short().is_some());
        if with_letters.any(|arg| group.get_args().any(|id| id == arg.get_id())) {
            shown = shown.mut_group(group.get_id(), |group| group.required(false));
        }
    }
    shown
}
