//! The text of `kt --help`.

use kt_frame::dispatch::overview::OVERVIEW;
use kt_frame::dispatch::{help, registry, tree};

/// The first column of the rows below a heading.
fn names_under(heading: &str) -> Vec<&'static str> {
    let rows = OVERVIEW.lines().skip_while(|line| !line.starts_with(heading)).skip(1);
    let cells = rows.map_while(|line| line.strip_prefix("  ")?.split("  ").next());

    cells.flat_map(|cell| cell.split(", ")).collect()
}

#[test]
fn the_overview_fits_a_terminal_and_names_only_real_commands() {
    crate::support::install_parts();

    assert!(OVERVIEW.lines().all(|line| line.len() <= 80));

    let tools = names_under("Kafka's tools");
    assert_eq!(tools.len(), 9);

    for name in [tools, names_under("A Kafka for tests"), names_under("More commands")].concat() {
        assert_eq!(registry::canonical_name(name), Some(name));
    }
}

#[test]
fn the_overview_has_every_global_option() {
    crate::support::install_parts();

    let command = tree::for_parsing("topics");
    let command = command.find_subcommand("list").unwrap();
    let words: Vec<_> = OVERVIEW.split([' ', ',', '\n']).collect();

    for option in command
        .get_arguments()
        .filter(|arg| tree::is_global(arg) && !arg.is_hide_set())
    {
        assert!(words.contains(&help::shortest_spelling(option).as_str()), "{option}");
    }
}
