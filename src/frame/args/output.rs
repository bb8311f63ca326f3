//! Options that name a file or a directory to write. For them, `-` means stdout, and never a file of that name.
//!
//! An option whose result is one text is an [`OptionKind::Output`]. If its value is `-`, the frame mutes the command,
//! so that stdout has only that text. Any other option has the value parser [`path`], which refuses `-`.
//!
//! [`OptionKind::Output`]: super::kind::OptionKind::Output

use std::path::{Path, PathBuf};

use clap::builder::{PathBufValueParser, TypedValueParser};

use super::values::InvalidValue;
use crate::{CliError, CliResult, Ui};

pub fn is_stdout(path: impl AsRef<Path>) -> bool {
    path.as_ref().as_os_str() == "-"
}

/// The value parser for a directory, or for a file that must stay on disk.
pub fn path() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(|path| {
        if is_stdout(&path) {
            return Err(InvalidValue::Stdout);
        }
        Ok(path)
    })
}

/// Runs a command whose stdout is for [`print()`] alone.
pub(crate) fn reserving_stdout(ui: &mut Ui, run: impl FnOnce(&mut Ui) -> CliResult) -> CliResult {
    ui.mute();
    let end = run(ui);
    ui.unmute();

    end
}

/// Prints the text of a file called `-`. The rest of the command's output is dropped.
pub fn print(ui: &mut Ui, text: &str) -> CliResult {
    ui.unmute();
    let printed = ui.announce(|ui| Ok(ui.out().write_all(text.as_bytes())?));
    ui.mute();

    printed
}

/// Prints a report, or replaces its file.
pub fn save_report(ui: &mut Ui, path: impl AsRef<Path>, text: &str) -> CliResult {
    let path = path.as_ref();
    if is_stdout(path) {
        return print(ui, text);
    }

    replace_report(path, text)
}

/// Replaces the file of an earlier run, so that it cannot pass for the result of this one. Stdout has no such report.
pub fn invalidate_report(path: impl AsRef<Path>, placeholder: &str) -> CliResult {
    let path = path.as_ref();
    if is_stdout(path) {
        return Ok(());
    }

    replace_report(path, placeholder)
}

fn replace_report(path: &Path, text: &str) -> CliResult {
    crate::process::files::write_report(path, text).map_err(|e| CliError::failed(format!("{}: {e}", path.display())))
}
