//! A child process whose lines can be awaited.

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use super::user::LIMIT;

/// Killed when dropped.
#[derive(Debug)]
pub struct Running {
    child: Child,
    /// The lines of stdout and stderr.
    lines: Receiver<String>,
}

/// What ended a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    Line,
    /// With 128 + the signal's number if a signal ended it.
    Exit(i32),
    Timeout,
}

impl Running {
    pub fn start(command: &mut Command, stdin: &str) -> Self {
        let piped = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = piped.spawn().expect("the program starts");
        let (mut pipe, stdin) = (child.stdin.take().expect("a pipe"), stdin.to_owned());
        // A program may end without reading all of it.
        thread::spawn(move || pipe.write_all(stdin.as_bytes()).ok());
        let (sender, lines) = channel();
        forward(child.stdout.take().expect("a pipe"), sender.clone());
        forward(child.stderr.take().expect("a pipe"), sender);
        Self { child, lines }
    }

    /// Waits for a line that `is_awaited`, or for the end. Also returns the lines up to there.
    pub fn until(&mut self, limit: Duration, is_awaited: impl Fn(&str) -> bool) -> (Event, Vec<String>) {
        let deadline = Instant::now() + limit;
        let mut seen = Vec::new();
        loop {
            match self
                .lines
                .recv_timeout(deadline.saturating_duration_since(Instant::now()))
            {
                Ok(line) if is_awaited(&line) => return (Event::Line, [seen, vec![line]].concat()),
                Ok(line) => seen.push(line),
                Err(RecvTimeoutError::Timeout) => return (Event::Timeout, seen),
                Err(RecvTimeoutError::Disconnected) => {
                    let status = self.child.wait().expect("an exit status");
                    let code = status
                        .code()
                        .unwrap_or_else(|| 128 + status.signal().unwrap_or_default());
                    return (Event::Exit(code), seen);
                }
            }
        }
    }

    /// Waits for a line with this text. Returns the lines before it.
    pub fn wait_for(&mut self, text: &str) -> Vec<String> {
        let (event, mut lines) = self.until(LIMIT, |line| line.contains(text));
        assert_eq!(event, Event::Line, "no line with {text:?}: {lines:?}");
        lines.pop();
        lines
    }

    /// Waits for a line `KEY=VALUE`.
    pub fn value_of(&mut self, key: &str) -> String {
        let start = format!("{key}=");
        let (event, mut lines) = self.until(LIMIT, |line| line.starts_with(&start));
        assert_eq!(event, Event::Line, "no {key}: {lines:?}");
        lines.pop().expect("that line").split_off(start.len())
    }

    /// Waits for the end. Returns the exit code and the rest of the output.
    pub fn finish(&mut self) -> (i32, String) {
        match self.until(LIMIT, |_| false) {
            (Event::Exit(code), lines) => (code, lines.join("\n")),
            (_, lines) => panic!("it does not end: {lines:?}"),
        }
    }

    pub fn signal(&self, signal: i32) {
        // SAFETY: `kill` accepts any numbers, and the pid stays the child's until `self` waits for it.
        unsafe { libc::kill(i32::try_from(self.child.id()).expect("a pid fits i32"), signal) };
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

fn forward(from: impl Read + Send + 'static, to: Sender<String>) {
    let lines = BufReader::new(from).split(b'\n').map_while(Result::ok);
    thread::spawn(move || {
        lines
            .map(|l| String::from_utf8_lossy(&l).into_owned())
            .try_for_each(|l| to.send(l))
    });
}

/// Waits for a line `KEY=VALUE` of a server, and returns the value.
pub fn announced(server: &mut Running, key: &str) -> String {
    let start = format!("{key}=");
    let (event, lines) = server.until(super::user::LIMIT, |line| line.starts_with(&start));
    assert_eq!(event, Event::Line, "no {key}: {lines:?}");
    lines[lines.len() - 1][start.len()..].to_owned()
}
