//! File operations that differ between operating systems.
#![allow(unsafe_code, reason = "it calls the operating system")]

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

mod replace;
mod scratch_dir;

#[doc(hidden)]
pub use replace::{Access, replace_file, write_atomically};
#[doc(hidden)]
pub use scratch_dir::ScratchDir;
pub use system::{
    FileAt, NULL, create_dir_for_owner, create_file_for_owner, create_private_dir, is_out_of_files, lock, read_spare,
    sync_dir, volume_bytes,
};

pub(crate) use system::{is_locked, when_closed, write_parts_at};

/// The user's home directory. Windows has its own variable.
#[doc(hidden)]
pub fn home() -> Option<std::path::PathBuf> {
    let mut values = ["HOME", "USERPROFILE"].into_iter().filter_map(std::env::var_os);
    values.find(|value| !value.is_empty()).map(Into::into)
}

/// Whether names that differ only in case are one file in this directory, as is usual on macOS and Windows. It has to have
/// `file`, whose name is in lower case.
#[doc(hidden)]
pub fn ignores_case(dir: &std::path::Path, file: &str) -> bool {
    dir.join(file.to_ascii_uppercase()).exists()
}

/// Creates a temporary directory that only its owner can enter. It is removed when the result is dropped.
pub fn temp_dir(prefix: &str) -> std::io::Result<tempfile::TempDir> {
    let mut builder = tempfile::Builder::new();
    if let Some(permissions) = system::owner_only() {
        builder.permissions(permissions);
    }
    builder.prefix(prefix).tempdir()
}
