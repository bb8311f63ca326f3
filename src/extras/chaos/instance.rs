//! A process with its children. None of them outlives this value, or `kt`.

use std::collections::VecDeque;
use std::io::{self, Read};
use std::process::{ExitStatus, Stdio};
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::process::{Child, Command};

const KEPT_BYTES: usize = 8 * 1024;
const SHOWN_LINES: usize = 12;

/// Sends each signal that it reads to a process group, and prints whether a process was there. It kills the group when its
/// input ends. That also happens if `kt` is killed.
const GUARD: &str = r#"
while read -r signal; do
  if kill -s "$signal" -- "-$0"; then printf y; else printf n; fi
done
kill -s KILL -- "-$0""#;

#[derive(Clone, Copy, Debug)]
pub enum Signal {
    Kill,
    Stop,
    Cont,
}

pub struct Instance {
    pub child: Child,
    guard: std::process::Child,
    is_terminating: bool,
}

impl Instance {
    pub fn spawn(mut command: Command) -> io::Result<Self> {
        start_own_group(command.as_std_mut());
        let child = command.stdin(Stdio::null()).spawn()?;
        let group = child.id().ok_or(io::ErrorKind::NotFound)?;

        let mut guard = std::process::Command::new("/bin/sh");
        guard.args(["-c", GUARD, &group.to_string()]);
        guard.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        start_own_group(&mut guard);

        Ok(Self {
            child,
            guard: guard.spawn()?,
            is_terminating: false,
        })
    }

    /// Returns once it is sent.
    pub fn signal(&mut self, signal: Signal) -> io::Result<()> {
        self.send(&format!("{signal:?}").to_uppercase()).map(drop)
    }

    /// Sends SIGTERM.
    pub fn terminate(&mut self) -> io::Result<()> {
        self.is_terminating = true;
        self.send("TERM").map(drop)
    }

    /// `None` while it runs. A wrapper such as `npm start` dies of SIGTERM at once, so its children are awaited then.
    pub fn try_wait(&mut self) -> io::Result<Option<ExitStatus>> {
        let status = self.child.try_wait()?;

        let has_children = status.is_some() && self.is_terminating && self.send("0")?;
        Ok(if has_children { None } else { status })
    }

    /// Returns whether any process has got the signal.
    fn send(&mut self, signal: &str) -> io::Result<bool> {
        let (Some(input), Some(output)) = (&mut self.guard.stdin, &mut self.guard.stdout) else {
            return Err(io::ErrorKind::BrokenPipe.into());
        };

        io::Write::write_all(input, format!("{signal}\n").as_bytes())?;

        let mut answer = [0];
        output.read_exact(&mut answer)?;
        Ok(answer == *b"y")
    }

    pub async fn kill(mut self) -> io::Result<ExitStatus> {
        self.signal(Signal::Kill)?;
        self.child.wait().await
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        // This closes the guard's input first. Nothing more can be done about a failure.
        let _ = self.guard.wait();
    }
}

/// Lets signals reach the process with its children, and keeps the terminal's Ctrl-C away from them.
#[cfg(unix)]
fn start_own_group(command: &mut std::process::Command) {
    std::os::unix::process::CommandExt::process_group(command, 0);
}

#[cfg(not(unix))]
fn start_own_group(_: &mut std::process::Command) {}

/// The exit code as a shell reports it: 128 + N if signal N killed the process.
pub fn exit_code(status: ExitStatus) -> i32 {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return 128 + signal;
    }

    status.code().unwrap_or(1)
}

/// The end of what processes have printed.
#[derive(Clone, Default)]
pub struct Log(Arc<Mutex<VecDeque<u8>>>);

impl Log {
    /// A pipe for stdout or stderr.
    pub fn pipe(&self) -> io::Result<io::PipeWriter> {
        let (mut reader, writer) = io::pipe()?;
        let mut log = self.clone();

        std::thread::Builder::new().spawn(move || io::copy(&mut reader, &mut log))?;
        Ok(writer)
    }

    pub fn last_lines(&self) -> Vec<String> {
        let mut bytes = self.0.lock();
        let text = String::from_utf8_lossy(bytes.make_contiguous()).replace('\t', "    ");

        let skipped = text.lines().count().saturating_sub(SHOWN_LINES);
        text.lines()
            .skip(skipped)
            .map(|line| kt_formats::printable::line(line).into_owned())
            .collect()
    }
}

impl io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut kept = self.0.lock();
        kept.extend(bytes);

        let excess = kept.len().saturating_sub(KEPT_BYTES);
        kept.drain(..excess);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
