//! Which command a command line means, and what derives from the registry of commands: help, completions and man pages.
//!
//! For `kt --context prod topic --del --topic a,b`, `multicall` finds no script's name in argv\[0\].
//! `compat::canonical` then finds the noun `topics` and the verb `delete`, and `parser` builds the clap parser of that
//! one command. Abbreviations are resolved in `compat/released.txt`, which is frozen, so a new option cannot change an
//! old command line.
//!
//! The rarer scripts have no clap parser. Under `kt` they keep their own, behind the checks of `compat::scripts`.

pub(crate) mod batch;
pub(crate) mod compat;
pub mod completions;
pub mod generate;
mod help;
pub(crate) mod install_links;
mod kafka_home;
pub(crate) mod line;
mod manual;
pub mod multicall;
pub mod overview;
pub(crate) mod parser;
pub mod reference;
pub(crate) mod registry;
mod related;
#[cfg(test)]
mod rule_tests;
mod script;
#[doc(hidden)]
pub mod search;
pub(crate) mod tree;
mod trial;

pub use crate::args::tool;
pub use crate::released::dispatch::{lookup, native, old_options};
