//! A program may call a released function of the command line first, before or without `main`.

use std::io::sink;
use std::process::Command;

use clap::CommandFactory as _;
use kt_cli::args::tool::Line;
use kt_cli::commands::consume;
use kt_cli::dispatch::{generate, lookup, multicall, native, old_options, overview, reference};
use kt_cli::scripts::{jvm_scripts, run_class, topics};
use kt_cli::{Invocation, Parsed, Ui};

use crate::support::process::Process;
use crate::support::user::LIMIT;

/// Tells a child process which of [`CALLS`] to make.
const CALL_VARIABLE: &str = "FIRST_CALL";

const CALLS: &[fn() -> bool] = &[
    || lookup::find(&words("copy --help")).is_ok(),
    || multicall::all_scripts().any(|tool| tool.script == "connect-standalone"),
    || multicall::find_script("kafka-topics").is_some(),
    || native::is_command("monitor"),
    || native::Kt::command().find_subcommand("ui").is_some(),
    || native::run(&mut ui(), &words("proxy --help")).is_ok(),
    || old_options::update(&mut ui(), &topics::TOOL, words("--list")).is_ok(),
    || overview::print_json(&mut ui()).is_ok(),
    || reference::page().contains("kt copy"),
    || generate::add_tool(clap::Command::new("kt"), &topics::TOOL).has_subcommands(),
    resolves_a_class,
    runs_a_short_form,
];

fn ui() -> Ui {
    Ui::with_streams(Invocation::Kt, Box::new(sink()), Box::new(sink()))
}

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(str::to_owned).collect()
}

fn resolves_a_class() -> bool {
    let mut scripts = jvm_scripts::SCRIPTS.iter();
    let tool = scripts.find(|tool| tool.script == jvm_scripts::RUN_CLASS).unwrap();

    run_class::resolve(tool, words("kafka.admin.TopicCommand")).0.script == "kafka-topics"
}

fn runs_a_short_form() -> bool {
    let line = Line {
        tool: &consume::TOOL,
        words: words("--help"),
        options: Parsed::default(),
    };

    let end = kt_cli::process::runtime::block_on((consume::TOOL.run)(&mut ui(), line));
    end.unwrap().is_ok()
}

#[test]
fn a_released_function_can_be_the_first_call() {
    if let Ok(index) = std::env::var(CALL_VARIABLE) {
        assert!(CALLS[index.parse::<usize>().unwrap()]());
        return;
    }

    for index in 0..CALLS.len() {
        let mut child = Command::new(std::env::current_exe().unwrap());
        child
            .arg("a_released_function_can_be_the_first_call")
            .env(CALL_VARIABLE, index.to_string());

        let out = Process::start(&mut child, b"").wait(LIMIT).out();
        assert!(out.contains("1 passed; 0 failed"), "call {index}: {out}");
    }
}
