//! Files that other processes read at the same time.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

pub use kt_formats::files::write_atomically;
use kt_formats::files::{Access, replace_file};

/// Replaces a report as a whole, and creates its directory. Unlike a file with secrets, it keeps its permissions or gets
/// the usual ones.
pub(crate) fn write_report(file: &Path, text: &str) -> io::Result<()> {
    file.parent().map_or(Ok(()), fs::create_dir_all)?;

    // A device or a pipe cannot be replaced, and a link whose target is missing would be lost.
    if file.symlink_metadata().is_ok() && !file.is_file() {
        return fs::write(file, text);
    }

    replace_file(file, Access::Unchanged, |new| new.write_all(text.as_bytes())).map(drop)
}
