//! Command lines: Java's option parsers, and the values that many options take.

pub mod argparse;
pub mod argv;
pub(crate) mod byte_size;
pub mod common;
pub(crate) mod escapes;
pub mod extensions;
pub mod help;
pub(crate) mod http;
pub mod key_values;
pub(crate) mod names;
pub mod opts;
pub mod spelling;
pub mod time;
pub mod tool;
pub(crate) mod units;
pub(crate) mod values;
