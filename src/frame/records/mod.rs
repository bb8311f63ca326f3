//! The options and clients of the commands that read or write records, and their schema registry.

pub mod formats;
pub mod reading;
#[cfg(feature = "schemas")]
pub mod registry;
