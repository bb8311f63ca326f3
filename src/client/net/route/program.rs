//! Runs a program that forwards a local port, namely ssh or kubectl. A [`Tunnel`] starts its [`Program`] when the port
//! is first needed, and restarts the program with a backoff if it has exited.

use std::io;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_formats::Backoff;
use parking_lot::Mutex;

use crate::prompts::Output;
use crate::tie::Tie;

/// Long enough to type a password and find a second factor.
const START_LIMIT: Duration = Duration::from_secs(120);
const FIRST_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(60);
/// A tunnel that ends sooner counts as a failed attempt.
const STABLE_TIME: Duration = Duration::from_secs(90);

#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum StartError {
    #[error("{0}")]
    Failed(String),
    /// This error is never retried, because another attempt could lock the account.
    #[error("{0}")]
    PasswordRejected(String),
}

/// What a program has printed last.
#[derive(Clone, Debug, Default)]
pub(super) struct LastOutput(pub Arc<Mutex<String>>);

/// A running tunnel program. It is killed when this value is dropped, or when kt exits.
#[derive(Debug)]
pub(super) struct Program {
    child: Child,
    /// Ends the child even if kt is killed before it can drop this value.
    _tie: Option<Tie>,
    port: u16,
    /// What the program printed until the port was open.
    pub start_output: String,
}

impl Program {
    /// Starts the program, and waits for a line of its output in which `port_in` finds the local port.
    pub fn start(
        mut command: Command,
        last_output: LastOutput,
        port_in: impl Fn(&str) -> Option<u16>,
    ) -> Result<Self, StartError> {
        let name = command.get_program().display().to_string();

        // A single pipe keeps stdout and stderr in order. The program must not read kt's stdin, which may carry records
        // to produce.
        let spawned = io::pipe().and_then(move |(reader, writer)| {
            command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer);
            Ok((command.spawn()?, reader))
        });
        let (child, pipe) =
            spawned.map_err(|e| StartError::Failed(format!("cannot run {name}: {e}; is it on PATH?")))?;

        let mut program = Self {
            _tie: Tie::of(&child).ok(),
            child,
            port: 0,
            start_output: String::new(),
        };
        // A thread reads the pipe for as long as the program runs, and keeps the latest chunk in `last_output`.
        let mut output = Output::follow(pipe, move |chunk| {
            *last_output.0.lock() = String::from_utf8_lossy(chunk).into_owned();
        });

        let deadline = Instant::now() + START_LIMIT;
        while Instant::now() < deadline && output.wait(|| program.has_ended()) {
            program.start_output = output.text();

            // An unfinished line could end in the middle of the port number.
            let mut whole_lines = program
                .start_output
                .split_inclusive('\n')
                .filter(|line| line.ends_with('\n'));
            if let Some(port) = whole_lines.find_map(|line| port_in(line.trim())) {
                program.port = port;
                return Ok(program);
            }
        }

        let reason = match program.start_output.trim() {
            "" => "it gave no reason",
            printed => printed,
        };
        Err(StartError::Failed(format!(
            "{name} could not open the tunnel: {reason}"
        )))
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    fn has_ended(&mut self) -> bool {
        !matches!(self.child.try_wait(), Ok(None))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        // These fail only if the program has already exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The latest attempt to start the program.
#[derive(Debug)]
struct Attempt {
    result: Result<Program, StartError>,
    finished_at: Instant,
    /// How many attempts in a row had failed before this attempt.
    earlier_failures: u32,
}

#[derive(Debug, Default)]
pub(super) struct Tunnel(Mutex<Option<Attempt>>);

impl Tunnel {
    /// Returns the local port of the running program, and calls `start` if no program is running.
    ///
    /// Restarts back off, because clients reconnect many times a second, and a bastion host bans users who authenticate
    /// that often.
    pub fn port(&self, start: impl FnOnce() -> Result<Program, StartError>) -> io::Result<u16> {
        let mut last = self.0.lock();
        let mut earlier_failures = 0;

        if let Some(attempt) = last.as_mut() {
            let age = attempt.finished_at.elapsed();
            let pause = Backoff::new(FIRST_BACKOFF, MAX_BACKOFF).before(attempt.earlier_failures);
            let is_too_soon = age < pause;
            let has_ended = attempt.result.as_mut().is_ok_and(Program::has_ended);

            match &attempt.result {
                Ok(program) if !has_ended => return Ok(program.port),
                Ok(_) if is_too_soon => return Err(io::Error::other("the tunnel has closed")),
                // The tunnel was stable before it closed, so the backoff starts over.
                Ok(_) if age >= STABLE_TIME => {}
                Err(e) if is_too_soon || matches!(e, StartError::PasswordRejected(_)) => {
                    return Err(io::Error::other(e.clone()));
                }
                Ok(_) | Err(_) => earlier_failures = attempt.earlier_failures + 1,
            }
        }

        // The old program is dropped first, because its tie would kill by process id, and that id may be reused while
        // the new program waits for a password.
        *last = None;
        let result = start();
        let port = result
            .as_ref()
            .map(Program::port)
            .map_err(|e| io::Error::other(e.clone()));

        *last = Some(Attempt {
            result,
            finished_at: Instant::now(),
            earlier_failures,
        });
        port
    }
}
