//! Records as JSON and with schemas, for the tools that read and write them.

pub mod json_record;
pub(crate) mod reading;
pub mod record_format;

#[doc(hidden)]
pub use kt_ops::records::decode::windowed;
