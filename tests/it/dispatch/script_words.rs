//! What the parser of one of the rarer scripts gets under `kt`.

use std::io::sink;

use kt_frame::dispatch::registry::Target;
use kt_frame::dispatch::script::words_for_kafka;
use kt_frame::{Invocation, Ui};

use super::{read, refusal};

#[test]
fn words_become_kafkas_options() {
    for (typed, meant) in [
        ("share-groups describe a b", "--describe --group a --group b"),
        (
            "share-groups -b h:1 --describe a",
            "--describe --bootstrap-server h:1 --group a",
        ),
        ("share-groups --state --describe -g a", "--describe --group a --state"),
        ("log-dirs", "--describe"),
        ("log-dirs a -t b", "--describe --topic-list a,b"),
        ("get-offsets a b -X c=d", "--topic a|b"),
        ("transactions desc t", "describe --transactional-id t"),
        ("storage format -t id -g", "format --cluster-id id --ignore-formatted"),
        ("metadata-shell file find -v", "file find -v"),
    ] {
        let mut line = read(typed);
        let Target::Script(tool) = line.target() else {
            panic!("{typed}")
        };
        let mut ui = Ui::with_streams(Invocation::Kt, Box::new(sink()), Box::new(sink()));

        assert_eq!(words_for_kafka(&mut ui, tool, &mut line).join(" "), meant);
    }
}

#[test]
fn a_script_needs_one_action() {
    assert!(refusal("share-groups --group g").starts_with("choose one action: list, describe"));
    assert!(refusal("share-groups list --describe").contains("a second action"));
    assert!(refusal("features upgr").contains("there is no action 'upgr'"));
}
