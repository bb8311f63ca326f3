//! File operations that differ between operating systems.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub use system::{FileAt, NULL, create_private_dir, is_out_of_files, lock, read_spare, sync_dir, volume_bytes};
