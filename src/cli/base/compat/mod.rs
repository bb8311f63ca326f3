//! Java behaviour that shows in Kafka's tools: option parsers, regular expressions, number formats.

pub mod argparse;
pub mod common;
pub mod date_format;
pub mod deserialize;
pub mod help;
pub mod jackson;
pub mod java;
pub mod java_hash;
pub mod java_pattern;
pub mod java_regex;
pub mod json_value;
pub mod key_values;
pub mod opts;
pub mod re2;
pub mod tabbed;
pub mod time;
pub mod windowed;
