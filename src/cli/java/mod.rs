//! Java behaviour that shows in Kafka's tools: regular expressions, hash order, number formats, Jackson's errors.

pub mod date_format;
pub mod deserialize;
pub mod hash;
pub mod jackson;
pub mod json_value;
pub mod lang;
pub mod pattern;
pub mod re2;
pub mod regex;
pub mod windowed;
