//! A program that keeps a local port open. It is started when the port is needed, and again if it has ended.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use kt_formats::Backoff;
use parking_lot::Mutex;

use crate::tie::Tie;

/// Long enough to type a password and find a second factor.
const START_LIMIT: Duration = Duration::from_secs(120);
/// A child of the program may keep its stderr open.
const LAST_WORDS_LIMIT: Duration = Duration::from_secs(1);
const KEPT_LINES: usize = 20;

/// The end of a program's stderr.
#[derive(Clone, Debug, Default)]
pub(super) struct Complaints(pub Arc<Mutex<VecDeque<String>>>);

impl Complaints {
    fn add(&self, line: String) {
        let mut lines = self.0.lock();
        if lines.len() == KEPT_LINES {
            lines.pop_front();
        }
        lines.push_back(line);
    }
}

/// Ends when it is dropped, or when this process does.
#[derive(Debug)]
pub(super) struct Program {
    child: Child,
    _tie: Option<Tie>,
    port: u16,
}

fn lines(pipe: Option<impl Read>) -> impl Iterator<Item = String> {
    let lines = BufReader::new(pipe.expect("it is piped"))
        .split(b'\n')
        .map_while(Result::ok);
    lines.map(|line| String::from_utf8_lossy(&line).trim().to_owned())
}

impl Program {
    /// Waits for the line on stdout in which `port_in` finds the port.
    pub fn start(
        command: &mut Command,
        complaints: &Complaints,
        port_in: impl Fn(&str) -> Option<u16>,
    ) -> Result<Self, String> {
        let name = command.get_program().display().to_string();
        // Our own input may be records to produce.
        let spawned = command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn();
        let mut child = spawned.map_err(|e| format!("cannot run {name}: {e}; is it on PATH?"))?;
        let (said, complained) = (lines(child.stdout.take()), lines(child.stderr.take()));
        let mut program = Self {
            _tie: Tie::of(&child).ok(),
            child,
            port: 0,
        };

        // Both pipes are read to their end, or the program would block on them.
        let (tell, told) = mpsc::channel();
        std::thread::spawn(move || said.for_each(|line| drop(tell.send(line))));
        let ((finish, finished), kept) = (mpsc::channel::<()>(), complaints.clone());
        complaints.0.lock().clear();
        std::thread::spawn(move || {
            complained.for_each(|line| kept.add(line));
            drop(finish);
        });

        let deadline = Instant::now() + START_LIMIT;
        while let Ok(line) = told.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            if let Some(port) = port_in(&line) {
                program.port = port;
                return Ok(program);
            }
        }
        let _ = finished.recv_timeout(LAST_WORDS_LIMIT);
        let why = complaints.0.lock().make_contiguous().join("\n");
        Err(format!(
            "{name} could not open the tunnel: {}",
            if why.is_empty() { "it gave no reason" } else { &why }
        ))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        // These fail only if it has ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[derive(Debug, Default)]
enum State {
    #[default]
    Unused,
    Open(Program),
    Failed {
        why: String,
        retry_at: Instant,
        failures: u32,
    },
}

#[derive(Debug, Default)]
pub(super) struct Tunnel(Mutex<State>);

impl Tunnel {
    /// Clients reconnect many times a second, and a bastion bans those who log in that often. So a failure stands for a while.
    pub fn port(&self, start: impl FnOnce() -> Result<Program, String>) -> io::Result<u16> {
        let mut state = self.0.lock();
        let failures = match &mut *state {
            State::Unused => 0,
            State::Open(program) => match program.child.try_wait()? {
                None => return Ok(program.port),
                Some(_) => 0,
            },
            State::Failed { why, retry_at, .. } if Instant::now() < *retry_at => {
                return Err(io::Error::other(why.clone()));
            }
            State::Failed { failures, .. } => *failures,
        };
        *state = State::Unused;
        match start() {
            Ok(program) => {
                let port = program.port;
                *state = State::Open(program);
                Ok(port)
            }
            Err(why) => {
                let pause = Backoff::new(Duration::from_secs(1), Duration::from_secs(15)).before(failures);
                *state = State::Failed {
                    why: why.clone(),
                    retry_at: Instant::now() + pause,
                    failures: failures + 1,
                };
                Err(io::Error::other(why))
            }
        }
    }
}
