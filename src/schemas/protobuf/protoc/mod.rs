//! `.proto` files as `protoc` reads them. It knows more syntax than the registry, and refuses much that the registry
//! accepts.
//!
//! - [`tokens`], [`grammar`]: from text to a tree
//! - [`symbols`]: what names mean
//! - [`rules`]: what a file must not say

mod grammar;
mod rules;
mod symbols;
#[cfg(test)]
mod tests;
mod tokens;

use std::collections::HashMap;

pub use grammar::parse;
pub use rules::check;

use super::tree::File;

/// The lines that declare messages, fields and so on, by their names without the package.
pub type Lines = HashMap<String, usize>;

/// A file to check.
#[derive(Debug, Clone, Copy)]
pub struct Input<'a> {
    /// What imports call it.
    pub name: &'a str,
    pub file: &'a File,
    /// Whether it is built in, and known to be right.
    pub is_trusted: bool,
}

/// Which rules count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Strictness {
    All,
    /// Without a few that files from a registry often break, and that do not bear on records.
    Records,
}

/// A rule that a file breaks.
#[derive(Debug)]
pub struct Fault {
    /// The full name of what breaks it. Empty for the file itself.
    pub name: String,
    pub why: String,
}

impl Fault {
    fn new(name: &str, why: impl Into<String>) -> Self {
        Self {
            name: name.to_owned(),
            why: why.into(),
        }
    }
}
