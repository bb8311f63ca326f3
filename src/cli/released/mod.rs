//! The modules that releases have published, where their items now come from several packages.
//!
//! A function that looks up a command, a service or the size of a stack has a wrapper, which installs the parts first.

pub mod commands;
pub mod dispatch;
pub mod process;
pub mod scripts;
