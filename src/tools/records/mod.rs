//! Records as JSON, for the tools that read and write them.

pub mod json_record;

pub use crate::released::record_format;
pub use kt_ops::records::decode::windowed;
