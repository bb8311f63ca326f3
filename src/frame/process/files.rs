//! Files that other processes read at the same time.

pub use kt_formats::files::write_atomically;
