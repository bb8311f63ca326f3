//! Command lines: Java's option parsers, and the values that many options take.

pub mod argparse;
pub mod argv;
pub mod byte_size;
pub mod common;
pub mod configs;
pub mod escapes;
pub mod extensions;
pub mod flags;
pub mod help;
pub mod http;
pub mod json_layouts;
pub mod json_value;
pub mod key_values;
pub mod kind;
pub mod lag;
pub mod names;
pub mod opts;
pub mod output;
pub mod plan_file;
pub mod spelling;
pub mod time;
pub mod tool;
pub mod units;
pub mod values;
