//! Runs the shell command of an option, such as `--check`.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::process::ExitStatus;
use std::time::Duration;

use tokio::process::Command;

use crate::instance::{Instance, exit_code};
use crate::{Error, Result, Sandbox};

pub enum ShellResult {
    Printed(String),
    /// With the exit code, and the last line of the output.
    Failed(String),
}

pub struct Shell {
    option: &'static str,
    instance: Instance,
    /// Unlike pipes, files do not make `kt` wait for a process that the command leaves behind.
    stdout: File,
    stderr: File,
}

impl Shell {
    pub fn command(sandbox: &dyn Sandbox, line: &str) -> Command {
        let mut command = sandbox.command("/bin/sh".as_ref());
        command.args(["-c", line]);
        command
    }

    pub fn spawn(option: &'static str, mut command: Command) -> io::Result<Self> {
        let stdout = tempfile::tempfile()?;
        let stderr = tempfile::tempfile()?;
        command.stdout(stdout.try_clone()?).stderr(stderr.try_clone()?);

        Ok(Self {
            option,
            instance: Instance::spawn(command)?,
            stdout,
            stderr,
        })
    }

    pub async fn wait(mut self, limit: Duration) -> Result<ShellResult> {
        let ended = tokio::time::timeout(limit, self.instance.child.wait()).await;
        let status = ended.map_err(|_| Error::ShellTimedOut(self.option))??;

        Ok(self.result(status)?)
    }

    /// `None` while it runs.
    pub fn try_wait(&mut self) -> io::Result<Option<ShellResult>> {
        let status = self.instance.child.try_wait()?;
        status.map(|status| self.result(status)).transpose()
    }

    fn result(&mut self, status: ExitStatus) -> io::Result<ShellResult> {
        let printed = read_text(&mut self.stdout)?;
        if status.success() {
            return Ok(ShellResult::Printed(printed));
        }

        let all = printed + &read_text(&mut self.stderr)?;
        let last_line = kt_formats::printable::line(all.trim().lines().last().unwrap_or("no message"));
        Ok(ShellResult::Failed(format!(
            "{} exited with code {}: {last_line}",
            self.option,
            exit_code(status)
        )))
    }
}

fn read_text(file: &mut File) -> io::Result<String> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
