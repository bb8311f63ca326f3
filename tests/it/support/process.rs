//! A child process that is killed when dropped and can be awaited with a time limit.

use std::io::{Read, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::Duration;

use super::{Outcome, kt};

/// How long a run of `kt` may take.
const LIMIT: Duration = Duration::from_secs(180);

/// Runs `kt` with the contexts in `home`, if there are any, not those of the user.
#[allow(dead_code)]
pub fn kt_with(home: &Path, servers: Option<&str>, words: &[&str], stdin: &[u8]) -> Outcome {
    let mut command = Command::new(kt());
    command
        .args(words)
        .env("KT_CONFIG", home.join("config.toml"))
        .env_remove("KT_BOOTSTRAP_SERVER");
    if let Some(servers) = servers {
        command.env("KT_BOOTSTRAP_SERVER", servers);
    }
    Process::start(&mut command, stdin).wait(LIMIT)
}

/// Runs `kt` without contexts.
#[allow(dead_code)]
pub fn run_kt(words: &[&str], stdin: &[u8]) -> Outcome {
    let home = tempfile::tempdir().expect("a temp dir");
    kt_with(home.path(), None, words, stdin)
}

/// A running child process whose output is collected in the background. Killed when dropped.
#[derive(Debug)]
pub struct Process {
    pid: i32,
    done: Receiver<Outcome>,
    ended: bool,
}

impl Process {
    /// Starts `command`, passes it `stdin` and collects its output.
    pub fn start(command: &mut Command, stdin: &[u8]) -> Self {
        let mut child = command
            .stdin(if stdin.is_empty() {
                Stdio::null()
            } else {
                Stdio::piped()
            })
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap_or_else(|e| panic!("{command:?}: {e}"));
        if let Some(mut pipe) = child.stdin.take() {
            let bytes = stdin.to_vec();
            // A program may end without reading all of it.
            thread::spawn(move || pipe.write_all(&bytes).ok());
        }
        let pid = i32::try_from(child.id()).expect("a pid fits i32");
        let (sender, done) = channel();
        thread::spawn(move || sender.send(collect(child)).ok());
        Self {
            pid,
            done,
            ended: false,
        }
    }

    pub fn signal(&self, signal: i32) {
        if !self.ended {
            // SAFETY: `kill` accepts any numbers, and only our own thread waits for the child.
            unsafe { libc::kill(self.pid, signal) };
        }
    }

    /// Waits for the end. After `limit`, kills the child and returns -1 as its exit code.
    pub fn wait(mut self, limit: Duration) -> Outcome {
        if let Ok(outcome) = self.done.recv_timeout(limit) {
            self.ended = true;
            return outcome;
        }
        self.signal(libc::SIGKILL);
        let outcome = self.done.recv().unwrap_or_default();
        self.ended = true;
        Outcome { exit: -1, ..outcome }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(libc::SIGKILL);
    }
}

fn collect(mut child: Child) -> Outcome {
    let (out, err) = (child.stdout.take(), child.stderr.take());
    let errors = thread::spawn(move || read_all(err));
    let stdout = read_all(out);
    let stderr = errors.join().unwrap_or_default();
    let status = child.wait().expect("a child that can be waited for");
    let exit = status
        .code()
        .unwrap_or_else(|| 128 + status.signal().unwrap_or_default());
    Outcome { exit, stdout, stderr }
}

fn read_all(from: Option<impl Read>) -> Vec<u8> {
    let mut bytes = Vec::new();
    if let Some(mut from) = from {
        // Output that was read before an error still counts.
        from.read_to_end(&mut bytes).ok();
    }
    bytes
}

/// Runs a command line, whose words are separated by spaces, with these servers and no contexts.
pub fn run_line(servers: &str, line: &str, stdin: &str) -> Outcome {
    let (home, words) = (
        tempfile::tempdir().expect("a temp dir"),
        line.split(' ').collect::<Vec<_>>(),
    );
    kt_with(home.path(), Some(servers), &words, stdin.as_bytes())
}
