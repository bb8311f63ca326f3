//! The option `-daemon` of the scripts that start servers.

use std::fs::File;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use super::system;
use crate::{CliError, CliResult, Tool, Ui};

/// Starts a script as a process of its own. Like Kafka's, it writes to a file in `$LOG_DIR`, which is `logs` by default.
pub fn start(ui: &mut Ui, tool: &Tool, log: &str, words: &[String]) -> CliResult {
    let dir = std::env::var_os("LOG_DIR").filter(|dir| !dir.is_empty());
    let dir = dir.map_or_else(|| PathBuf::from("logs"), PathBuf::from);
    let output = dir.join(log);
    let failed = |e: std::io::Error| CliError::failed(format!("{}: {e}", output.display()));
    std::fs::create_dir_all(&dir).map_err(failed)?;
    let file = File::create(&output).map_err(failed)?;
    let mut command = Command::new(std::env::current_exe()?);
    system::run_as(&mut command, tool.script);
    command
        .args(words)
        .stdin(Stdio::null())
        .stdout(file.try_clone()?)
        .stderr(file);
    // Otherwise, closing the terminal would end it.
    system::detach(&mut command);
    let (pid, output) = (command.spawn()?.id(), output.display());
    ui.note(&format!("started in the background: process {pid}, output in {output}"))
}
