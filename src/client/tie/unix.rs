use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

/// Ends a child if this process ends first. It is a shell that waits for the end of a pipe, because macOS has nothing else.
#[derive(Debug)]
pub struct Tie(Child);

impl Tie {
    pub(crate) fn of(child: &Child) -> io::Result<Self> {
        let mut guard = shell(&format!("trap '' HUP INT QUIT TERM; read -r line; kill {}", child.id()));
        leave_terminal(&mut guard);
        guard
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Self)
    }
}

impl Drop for Tie {
    /// The child's id may soon be that of another process.
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// For a child that may ask for a password, and so has to stay with the terminal.
pub fn ignore_interrupts(command: &mut Command) {
    // SAFETY: between fork and exec, the closure makes one system call and allocates nothing.
    unsafe {
        command.pre_exec(|| {
            libc::signal(libc::SIGINT, libc::SIG_IGN);
            Ok(())
        });
    }
}

/// For a child that would catch Ctrl-C all the same.
pub fn leave_terminal(command: &mut Command) {
    command.process_group(0);
}

pub fn shell(line: &str) -> Command {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", line]);
    command
}
