//! The same as `unix_job.rs`, but Windows has no process groups that can be ended.

use std::io;
use std::process::ExitStatus;

use tokio::process::Command;

/// Runs a command to its end. Ctrl-C and Ctrl-Break reach all processes of a console.
pub async fn run_job(command: &mut Command) -> io::Result<ExitStatus> {
    let _caught = (super::interrupt()?, super::terminate()?);
    command.spawn()?.wait().await
}
