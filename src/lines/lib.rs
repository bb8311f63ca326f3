//! Records as lines of text. [`mod@format`] converts keys and values between JSON and their schemas, [`json_record`] reads
//! a whole record from a line of JSON, and [`producer`] sends the lines of a file or a pipe to a topic.
//!
//! This package is an internal of `kt`, and may change with any release.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod exported;
pub mod format;
mod json_line;
pub mod json_record;
pub mod producer;
