//! Runs a program that forwards a local port, namely ssh or kubectl. A [`Tunnel`] starts its [`Program`] when the port
//! is first needed, and restarts the program with a backoff if it has exited, or if its connections keep
//! failing.

use std::io::{self, Cursor, PipeReader, Read};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use kt_formats::Backoff;
use parking_lot::Mutex;

use super::health::Health;
use crate::prompts::Output;
use crate::tie::Tie;

/// Long enough to type a password and find a second factor.
pub(super) const START_TIMEOUT: Duration = Duration::from_secs(120);
const FIRST_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(60);
/// A tunnel that ends within this time after its start counts as a failed attempt.
const STABLE_TIME: Duration = Duration::from_secs(90);
/// The capacity of a pipe. A read of this size empties the pipe, and so does not end in the middle of a message.
const PIPE_BYTES: usize = 64 << 10;

#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum StartError {
    #[error("{0}")]
    Failed(String),
    /// This error is never retried, because another attempt could lock the account.
    #[error("{0}\nkt does not try again after a rejected password, because that could lock the account")]
    PasswordRejected(String),
}

/// The port of a running program. Each connection to it reports its outcome to `health`.
#[derive(Debug)]
pub(super) struct LocalPort {
    pub number: u16,
    pub health: Health,
}

/// The output of a program, after a filter.
struct Filtered<F> {
    pipe: PipeReader,
    filter: F,
    chunk: Vec<u8>,
    unread: Cursor<String>,
}

impl<F: FnMut(&str) -> String> Read for Filtered<F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let length = self.unread.read(buffer)?;
            if length > 0 {
                return Ok(length);
            }

            let length = self.pipe.read(&mut self.chunk)?;
            if length == 0 {
                return Ok(0);
            }
            self.unread = Cursor::new((self.filter)(&String::from_utf8_lossy(&self.chunk[..length])));
        }
    }
}

/// A running tunnel program. It is killed when this value is dropped, or when kt exits.
#[derive(Debug)]
pub(super) struct Program {
    child: Child,
    /// Ends the child even if kt is killed before it can drop this value.
    _kill_on_exit: Option<Tie>,
    port: u16,
    health: Health,
    /// What the program printed until the port was open.
    pub start_output: String,
}

impl Program {
    /// Starts the program, and waits for a line of its output in which `find_port` finds the local port. All output
    /// first passes through `filter`, for as long as the program runs.
    pub fn start(
        mut command: Command,
        timeout: Duration,
        filter: impl FnMut(&str) -> String + Send + 'static,
        find_port: impl Fn(&str) -> Option<u16>,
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
            _kill_on_exit: Tie::of(&child).ok(),
            child,
            port: 0,
            health: Health::default(),
            start_output: String::new(),
        };

        // A thread reads the pipe for as long as the program runs.
        let filtered = Filtered {
            pipe,
            filter,
            chunk: vec![0; PIPE_BYTES],
            unread: Cursor::default(),
        };
        let mut output = Output::follow(filtered);

        // `wait` also shows the output to the user, who may have to follow a sign-on link in it.
        let started_at = Instant::now();
        while started_at.elapsed() < timeout && output.wait(|| program.has_ended()) {
            program.start_output = output.text();

            // An unfinished line could end in the middle of the port number.
            let mut whole_lines = program
                .start_output
                .split_inclusive('\n')
                .filter(|line| line.ends_with('\n'));
            if let Some(port) = whole_lines.find_map(|line| find_port(line.trim())) {
                program.port = port;
                return Ok(program);
            }
        }

        let problem = if started_at.elapsed() < timeout {
            "could not open the tunnel".to_owned()
        } else {
            format!("did not open the tunnel within {}s", timeout.as_secs())
        };
        let reason = match program.start_output.trim() {
            "" => "it gave no reason",
            printed => printed,
        };
        Err(StartError::Failed(format!("{name} {problem}: {reason}")))
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    fn local_port(&self) -> LocalPort {
        LocalPort {
            number: self.port,
            health: self.health.clone(),
        }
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

impl Attempt {
    /// Returns the local port if the program is still running.
    fn running_port(&mut self) -> Option<LocalPort> {
        let program = self.result.as_mut().ok()?;

        if program.has_ended() {
            None
        } else {
            Some(program.local_port())
        }
    }

    /// Fails if the program must not be started again now. Otherwise returns how many attempts in a
    /// row have failed, including this one.
    fn check_restart(&self) -> io::Result<u32> {
        let age = self.finished_at.elapsed();
        let is_too_soon = age < Backoff::new(FIRST_BACKOFF, MAX_BACKOFF).before(self.earlier_failures);

        match &self.result {
            Err(e) if is_too_soon => Err(io::Error::other(e.clone())),
            Ok(_) if is_too_soon => Err(io::Error::other("the tunnel has closed")),
            // The tunnel was stable before it closed, so the backoff starts over.
            Ok(_) if age >= STABLE_TIME => Ok(0),
            Ok(_) | Err(_) => Ok(self.earlier_failures + 1),
        }
    }
}

/// A local port that a program keeps forwarding, across restarts of that program.
#[derive(Debug)]
pub(super) struct Tunnel {
    /// How long the connections through a running program must keep failing before it is replaced.
    stale_after: Duration,
    last_attempt: Mutex<Option<Attempt>>,
    /// The error after which no retry is allowed. It is kept apart, because `last_attempt` is locked during a start.
    rejection: OnceLock<String>,
}

impl Tunnel {
    pub fn new(stale_after: Duration) -> Self {
        Self {
            stale_after,
            last_attempt: Mutex::default(),
            rejection: OnceLock::new(),
        }
    }

    pub fn rejection(&self) -> Option<String> {
        self.rejection.get().cloned()
    }

    /// Returns the local port of the running program. Calls `start` if no program is running, or if it forwards nothing.
    ///
    /// Restarts back off, because clients reconnect many times a second, and a bastion host bans users who authenticate
    /// that often.
    pub fn port(&self, start: impl FnOnce() -> Result<Program, StartError>) -> io::Result<LocalPort> {
        let mut last = self.last_attempt.lock();
        if let Some(rejection) = self.rejection() {
            return Err(io::Error::other(rejection));
        }

        let mut earlier_failures = 0;
        if let Some(attempt) = last.as_mut() {
            let restart = attempt.check_restart();

            // A stale program stays in use until the backoff allows another, because it may still recover.
            if let Some(port) = attempt.running_port()
                && (restart.is_err() || !port.health.has_failed_for(self.stale_after))
            {
                return Ok(port);
            }
            earlier_failures = restart?;
        }

        // The old program is dropped first. Its `_kill_on_exit` would kill by process id, and the system may reuse that
        // id while the new program waits for a password.
        *last = None;
        let result = start();
        if let Err(e @ StartError::PasswordRejected(_)) = &result {
            self.rejection.get_or_init(|| e.to_string());
        }

        let port = result
            .as_ref()
            .map(Program::local_port)
            .map_err(|e| io::Error::other(e.clone()));

        *last = Some(Attempt {
            result,
            finished_at: Instant::now(),
            earlier_failures,
        });
        port
    }
}
