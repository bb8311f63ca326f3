//! The tests neither read nor change the developer's variables, contexts and journal.

use std::fs;
use std::process::Command;

use crate::support::broker::Broker;
use crate::support::process::Process;
use crate::support::user::{LIMIT, User};
use crate::support::{kt, root};

#[test]
fn a_plain_command_has_no_context_and_no_cluster() {
    let run = |line: &str| Process::start(Command::new(kt()).args(line.split(' ')), b"").wait(LIMIT);
    let broker = Broker::start();

    let contexts = run("context list -o json");
    let created = run(&format!("topics create t --bootstrap-server {}", broker.bootstrap()));

    assert_eq!(contexts.out().trim(), "[]", "{}", contexts.err());
    assert_eq!(created.exit, 0, "{}", created.err());
    assert_eq!(std::env::var_os("KT_BOOTSTRAP_SERVER"), None);
}

#[test]
fn the_setup_of_a_developer_is_ignored() {
    let developer = User::of("127.0.0.1:1");
    developer.succeed("kt context add prod --bootstrap-server 127.0.0.1:1");

    let mut tests = Command::new(std::env::current_exe().expect("this test binary"));
    tests
        .arg("hermetic::a_plain_command_has_no_context_and_no_cluster")
        .arg("github_action::the_broker_gets_the_options_of_all_lines")
        .env("HOME", developer.path(""))
        .env("XDG_CONFIG_HOME", developer.path(".config"))
        .env("XDG_STATE_HOME", developer.path("state"))
        .env("KT_JOURNAL", developer.path("state"))
        .env("KT_BOOTSTRAP_SERVER", &developer.servers)
        .env("KT_CLIENT_CONFIG", "missing.properties")
        .env("KT_SQL", "true");
    let outcome = Process::start(&mut tests, b"").wait(LIMIT);

    assert!(outcome.out().contains("2 passed; 0 failed"), "{}", outcome.out());
    assert!(!developer.path("state").exists());
}

#[test]
fn the_variables_that_reach_the_tests_are_documented() {
    let page = fs::read_to_string(root().join("docs/development.md")).expect("the page");

    for name in kt_test_env::TEST_VARIABLES {
        assert!(page.contains(&format!("`{name}")), "docs/development.md lacks {name}");
    }
}
