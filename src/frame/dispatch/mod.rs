//! Which command a command line means, and what derives from the commands: help, completions and man pages.
//!
//! For `kt --context prod topic --topic a --delete`, `multicall` finds no script's name in argv\[0\]. `arrange` builds
//! the node `topics` of the clap `tree`, and finds its verb. `checks` refuses words that would be misread, and clap parses
//! the rest. Only after an error do the `hints` run.
//!
//! The rarer scripts have a node, too, but `script` hands their arranged words to Kafka's parser.

mod aliases;
pub mod arrange;
pub mod batch;
pub mod checks;
pub mod completions;
pub mod generate;
pub mod help;
pub mod hints;
pub mod line;
pub mod manual;
mod markdown;
pub mod mistake;
pub mod multicall;
pub mod overview;
pub mod parser;
pub mod reference;
pub mod registry;
pub mod removed;
pub mod run_class;
pub mod script;
mod script_node;
pub mod search;
pub mod tokens;
pub mod tree;
mod trial;
