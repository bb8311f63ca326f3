//! The examples in help and man pages.

use kt_frame::dispatch::manual::name_below;
use kt_frame::dispatch::{registry, tree};

#[test]
fn each_of_kts_own_commands_has_an_example() {
    crate::support::install_parts();

    for command in registry::commands().filter(|command| !command.is_hidden) {
        let parser = tree::of_command(command);
        let below = parser.get_subcommands().map(|below| name_below(command.name, below));

        for name in below.chain([command.name.to_owned()]) {
            assert!(!registry::examples(&name).is_empty(), "{name}");
        }
    }

    let of_schema = registry::examples("schema");
    assert!(of_schema.iter().all(|(line, _)| line.starts_with("kt schema ")));
}
