//! The words without dashes that Kafka's scripts take under `kt`.

use kt_frame::args::opts;
use kt_frame::dispatch::script::{apply_positional, plain_error};
use kt_frame::{Invocation, Tool};

fn script(name: &str) -> &'static Tool {
    crate::support::scripts().find(|tool| tool.script == name).unwrap()
}

fn parsed_options(tool: &Tool, line: &str) -> String {
    let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
    let mut p = match opts::parse(tool.opts, Invocation::Kt, &words) {
        Ok(p) => p,
        Err(e) => return plain_error(tool, &e),
    };
    if let Err(e) = apply_positional(tool, &mut p) {
        return e.to_string();
    }
    let given = p.given().map(|(o, value)| match value {
        Some(value) => format!("--{o} {value}"),
        None => format!("--{o}"),
    });
    given.collect::<Vec<_>>().join(" ")
}

#[test]
fn actions_and_names_need_no_dashes() {
    let groups = script("kafka-share-groups");
    assert_eq!(parsed_options(groups, "list"), "--list");
    assert_eq!(parsed_options(groups, "describe jobs"), "--describe --group jobs");
    assert_eq!(parsed_options(groups, "--describe jobs"), "--describe --group jobs");
    assert_eq!(parsed_options(groups, "--delete list"), "--delete --group list");
    assert_eq!(parsed_options(script("kafka-log-dirs"), ""), "--describe");
}

#[test]
fn what_cannot_be_understood_is_named() {
    let groups = script("kafka-share-groups");
    let choice = "choose one action: list, describe, delete, reset-offsets or delete-offsets";
    assert_eq!(parsed_options(groups, ""), choice);
    assert_eq!(parsed_options(groups, "--list --delete"), choice);
    assert_eq!(
        parsed_options(groups, "--descibe x"),
        "there is no option --descibe; did you mean --describe?"
    );
    assert_eq!(parsed_options(groups, "--group"), "--group needs a value");
    assert_eq!(parsed_options(script("kafka-log-dirs"), "x"), "unexpected argument 'x'");
}
