//! File operations that differ between operating systems.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub use system::{
    FileAt, NULL, create_dir_for_owner, create_file_for_owner, create_private_dir, is_out_of_files, lock, read_spare,
    sync_dir, volume_bytes,
};

/// Creates a temporary directory that only its owner can enter. It is removed when the result is dropped.
pub fn temp_dir(prefix: &str) -> std::io::Result<tempfile::TempDir> {
    let mut builder = tempfile::Builder::new();
    if let Some(permissions) = system::owner_only() {
        builder.permissions(permissions);
    }
    builder.prefix(prefix).tempdir()
}
