//! Ties child processes to this process on Unix.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

/// Kills a child if this process ends first.
///
/// The tie is a watchdog shell that reads from a pipe. The pipe closes when this process ends, and the shell then kills
/// the child. A shell is used because macOS has no other mechanism for this.
#[derive(Debug)]
pub struct Tie(Child);

impl Tie {
    pub(crate) fn of(child: &Child) -> io::Result<Self> {
        // The shell ignores the usual signals, so that it outlives this process. `read` returns when the pipe closes.
        let mut watchdog = shell(&format!("trap '' HUP INT QUIT TERM; read -r line; kill {}", child.id()));
        leave_terminal(&mut watchdog);
        watchdog
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Self)
    }
}

impl Drop for Tie {
    /// Stops the watchdog, because the child's process id may soon be reused by another process.
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Makes a child ignore Ctrl-C. It stays attached to the terminal, so that it can prompt for a password.
pub fn ignore_interrupts(command: &mut Command) {
    // SAFETY: between fork and exec, the closure makes one system call and allocates nothing.
    unsafe {
        command.pre_exec(|| {
            libc::signal(libc::SIGINT, libc::SIG_IGN);
            Ok(())
        });
    }
}

/// Puts a child into its own process group, which the terminal's Ctrl-C does not reach. This is for a child that would
/// install its own signal handler.
pub fn leave_terminal(command: &mut Command) {
    command.process_group(0);
}

pub fn shell(line: &str) -> Command {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", line]);
    command
}
