//! Records as JSON and with schemas, for the tools that read and write them.

pub(crate) mod consuming;
pub(crate) mod formats;
pub mod json_record;
mod line_syntax;
pub(crate) mod old_names;
pub(crate) mod position;
mod producer_tuning;
pub(crate) mod producing;
pub(crate) mod reading;

pub use crate::released::record_format;
pub use kt_ops::records::decode::windowed;
