//! The rules of the frame, tried on all commands of the tools and the extras.

mod batch;
mod dialect;
mod examples;
mod hints;
mod names;
mod overview;
mod parts;
mod removed_options;
mod rules;
mod run_class;
mod script_words;
mod shapes;
mod spellings;

use kt_frame::dispatch::arrange::Line;
use kt_frame::dispatch::line::{Meaning, Refusal, meaning};

fn split(line: &str) -> Vec<String> {
    line.split_whitespace().map(str::to_owned).collect()
}

/// Arranges and checks the words after `kt`.
fn read_words(words: &[String]) -> Result<Line, Refusal> {
    crate::support::install_parts();

    match meaning(words)? {
        Meaning::Command(line) => Ok(*line),
        other => panic!("{words:?} is {other:?}"),
    }
}

fn read(line: &str) -> Line {
    read_words(&split(line)).unwrap_or_else(|refusal| panic!("{line}: {refusal}"))
}

/// The line as clap gets it.
fn arranged(line: &str) -> String {
    let line = read(line);

    [line.path(), line.arguments()].concat().join(" ")
}

fn refusal(line: &str) -> String {
    read_words(&split(line)).expect_err(line).to_string()
}
