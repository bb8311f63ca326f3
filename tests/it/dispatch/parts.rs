//! The composition of the tools and the extras.

use std::collections::BTreeSet;

#[test]
fn a_build_without_the_extras_knows_all_of_their_names() {
    let extras = &kt_extra_commands::PART;
    let of_nouns = extras
        .nouns
        .iter()
        .map(|noun| ("", [&[noun.name], noun.aliases].concat()));
    let of_commands = extras
        .commands
        .iter()
        .map(|command| ("", [&[command.name], command.aliases].concat()));
    let of_scripts = extras.scripts.iter().map(|tool| (tool.script, tool.names.to_vec()));
    let mut expected: BTreeSet<_> = of_nouns.chain(of_commands).chain(of_scripts).collect();

    // The feature `core` has schemas.
    if cfg!(not(feature = "schemas")) {
        expected.insert(("", vec!["datagen"]));
    }

    let stand_ins = kt_tools::MISSING_EXTRAS.unlisted_scripts.concat();
    let known: BTreeSet<_> = stand_ins
        .iter()
        .map(|tool| (tool.script, tool.names.to_vec()))
        .collect();
    assert_eq!(known, expected);
}
