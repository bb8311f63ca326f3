//! Java's behaviour that shows in Kafka's tools and brokers: properties, `ConfigDef`, regular expressions, hash order,
//! the formats of numbers and dates, and JSON as Jackson reads it.
#![warn(unused_crate_dependencies)]

pub mod config_def;
pub mod date_format;
pub mod deserialize;
pub mod duration;
pub mod hash;
pub mod jackson;
pub mod json;
pub mod lang;
pub mod number;
pub mod pattern;
pub mod properties;
pub mod re2;
pub mod regex;

/// The Kafka version that the tools match.
pub const KAFKA_VERSION: &str = "4.3.1";
/// The commit that it was built from.
pub const KAFKA_COMMIT: &str = "26b251a451ce941d";
