//! Runs `kt broker` as a child process on a free port.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::channel;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::kt;

/// How long to wait for a broker's first line, which usually takes about ten milliseconds.
const START_LIMIT: Duration = Duration::from_secs(120);

/// A running `kt broker`. Killed when dropped.
#[derive(Debug)]
pub struct Broker {
    child: Child,
    bootstrap: String,
    data_dir: PathBuf,
    /// Everything it writes to stderr.
    errors: Option<JoinHandle<String>>,
    /// Keeps the temporary data directory, if the broker has one.
    _temp: Option<tempfile::TempDir>,
}

/// A resource that the system limits for each process.
#[derive(Clone, Copy)]
enum Limit {
    FileSize,
    OpenFiles,
}

impl Broker {
    /// Starts a broker with a temporary data directory.
    pub fn start() -> Self {
        Self::with(&[])
    }

    /// Like [`Broker::start`], with settings of server.properties.
    pub fn with(overrides: &[(&str, &str)]) -> Self {
        let temp = tempfile::tempdir().expect("a temp dir");
        let dir = temp.path().join("data");
        let mut broker = Self::on(&dir, overrides).unwrap_or_else(|output| panic!("kt broker did not start: {output}"));
        broker._temp = Some(temp);
        broker
    }

    /// Starts a broker with more command-line arguments.
    pub fn with_args(words: &[&str]) -> Self {
        let temp = tempfile::tempdir().expect("a temp dir");
        let dir = temp.path().join("data");
        let mut command = Self::command(&dir, &[]);
        command.args(words);
        let mut broker =
            Self::spawn(command, &dir).unwrap_or_else(|output| panic!("kt broker did not start: {output}"));
        broker._temp = Some(temp);
        broker
    }

    /// Starts a broker on a data directory that is not deleted, for restarts. The error holds the broker's output.
    pub fn on(data_dir: &Path, overrides: &[(&str, &str)]) -> Result<Self, String> {
        Self::spawn(Self::command(data_dir, overrides), data_dir)
    }

    /// Like [`Broker::on`], with several nodes, each in a directory `node-ID`.
    pub fn with_nodes(data_dir: &Path, nodes: u16, overrides: &[(&str, &str)]) -> Result<Self, String> {
        let mut command = Self::command(data_dir, overrides);
        command.arg("--nodes").arg(nodes.to_string());
        Self::spawn(command, data_dir)
    }

    /// Like [`Broker::with_nodes`], at the feature levels of the newest release.
    pub fn newest(data_dir: &Path, nodes: u16, overrides: &[(&str, &str)]) -> Result<Self, String> {
        let mut command = Self::command(data_dir, overrides);
        command.args(["--nodes", &nodes.to_string(), "--as-version", kt_java::KAFKA_VERSION]);
        Self::spawn(command, data_dir)
    }

    /// Starts a broker with several log directories, which are not deleted.
    pub fn across(dirs: &[&Path], overrides: &[(&str, &str)]) -> Result<Self, String> {
        let names: Vec<String> = dirs.iter().map(|dir| dir.display().to_string()).collect();
        let mut command = Command::new(kt());
        command.args(["broker", "--port", "0", "--override"]);
        command.arg(format!("log.dirs={}", names.join(",")));
        override_with(&mut command, overrides);
        Self::spawn(command, dirs[0])
    }

    /// Starts a broker with `kt server-start`. The file determines its directories and listeners.
    pub fn from_properties(file: &Path) -> Result<Self, String> {
        let mut command = Command::new(kt());
        command.arg("server-start").arg(file);
        Self::spawn(command, file.parent().unwrap_or(file))
    }

    /// Starts a broker that cannot write more than `limit` bytes to a file, as if its disk were full.
    pub fn with_file_limit(data_dir: &Path, overrides: &[(&str, &str)], limit: u64) -> Result<Self, String> {
        Self::limited(Self::command(data_dir, overrides), data_dir, Limit::FileSize, limit)
    }

    /// Starts a broker that may have `limit` open files.
    pub fn with_open_files_limit(data_dir: &Path, limit: u64) -> Result<Self, String> {
        Self::limited(Self::command(data_dir, &[]), data_dir, Limit::OpenFiles, limit)
    }

    fn limited(mut command: Command, data_dir: &Path, what: Limit, limit: u64) -> Result<Self, String> {
        use std::os::unix::process::CommandExt;
        let set = move || {
            let limit = libc::rlimit {
                rlim_cur: limit,
                rlim_max: limit,
            };
            // SAFETY: both calls only change the process that is about to become the broker. The signal for a write
            // beyond the limit is ignored, so that the write fails.
            unsafe {
                match what {
                    Limit::FileSize => libc::setrlimit(libc::RLIMIT_FSIZE, &raw const limit),
                    Limit::OpenFiles => libc::setrlimit(libc::RLIMIT_NOFILE, &raw const limit),
                };
                libc::signal(libc::SIGXFSZ, libc::SIG_IGN);
            }
            Ok(())
        };
        // SAFETY: `set` allocates nothing and takes no locks.
        unsafe { command.pre_exec(set) };
        Self::spawn(command, data_dir)
    }

    /// Starts a broker as an unprivileged user. If the tests run as root, that is `nobody`, who becomes the owner of
    /// the data directory. Its parent directory must be readable for everyone.
    pub fn unprivileged(data_dir: &Path, overrides: &[(&str, &str)]) -> Result<Self, String> {
        use std::os::unix::process::CommandExt;
        const NOBODY: u32 = 65534;
        let mut command = Self::command(data_dir, overrides);
        // SAFETY: `geteuid` only returns a value.
        if unsafe { libc::geteuid() } == 0 {
            let binary = data_dir.with_file_name("kt");
            if !binary.exists() {
                // Not `fs::copy`: a child forked by another test could hold the copy open for writing, and then it cannot
                // be run.
                let copied = Command::new("cp").arg(kt()).arg(&binary).status();
                assert!(copied.is_ok_and(|status| status.success()), "cannot copy kt");
            }
            change_owner(data_dir, NOBODY).map_err(|e| e.to_string())?;
            command = Self::command_of(&binary, data_dir, overrides);
            command.uid(NOBODY).gid(NOBODY).current_dir("/");
        }
        Self::spawn(command, data_dir)
    }

    fn command(data_dir: &Path, overrides: &[(&str, &str)]) -> Command {
        Self::command_of(kt(), data_dir, overrides)
    }

    fn command_of(binary: &Path, data_dir: &Path, overrides: &[(&str, &str)]) -> Command {
        let mut command = Command::new(binary);
        command.args(["broker", "--port", "0", "--data-dir"]).arg(data_dir);
        override_with(&mut command, overrides);
        command
    }

    fn spawn(mut command: Command, data_dir: &Path) -> Result<Self, String> {
        let mut child = command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|e| e.to_string())?;
        let out = child.stdout.take().expect("a pipe was asked for");
        let err = child.stderr.take().expect("a pipe was asked for");
        let errors = thread::spawn(move || std::io::read_to_string(err).unwrap_or_default());
        let (sender, first_line) = channel();
        thread::spawn(move || {
            let mut lines = BufReader::new(out).lines();
            if let Some(Ok(line)) = lines.next() {
                sender.send(line).ok();
            }
            // Keep draining the pipe, or a broker that logs would block.
            lines.for_each(drop);
        });
        let line = first_line.recv_timeout(START_LIMIT).unwrap_or_default();
        if let Some(bootstrap) = line.strip_prefix("bootstrap.servers=") {
            let bootstrap = bootstrap.to_owned();
            return Ok(Self {
                child,
                bootstrap,
                data_dir: data_dir.to_owned(),
                errors: Some(errors),
                _temp: None,
            });
        }
        child.kill().ok();
        let code = child.wait().ok().and_then(|status| status.code());
        let output = errors.join().unwrap_or_default();
        Err(format!("exit {code:?}, first line {line:?}\n{output}"))
    }

    /// `127.0.0.1:PORT`, separated by commas if there are several nodes.
    pub fn bootstrap(&self) -> &str {
        &self.bootstrap
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    pub fn data_dir(&self) -> &Path {
        &self.data_dir
    }

    /// Stops the broker with SIGTERM and returns its exit code.
    pub fn stop(mut self) -> Option<i32> {
        let pid = i32::try_from(self.child.id()).expect("a pid fits i32");
        // SAFETY: the child has not been waited for, so the pid is still its own.
        unsafe { libc::kill(pid, libc::SIGTERM) };
        self.child.wait().ok().and_then(|status| status.code())
    }

    /// Stops the broker with SIGTERM and returns everything it wrote to stderr.
    pub fn stop_and_read_stderr(mut self) -> String {
        let errors = self.errors.take();
        self.stop();
        errors.and_then(|e| e.join().ok()).unwrap_or_default()
    }

    /// Kills the broker with SIGKILL, so that it flushes nothing.
    pub fn kill(mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

fn override_with(command: &mut Command, overrides: &[(&str, &str)]) {
    for (key, value) in overrides {
        command.args(["--override", &format!("{key}={value}")]);
    }
}

/// Makes a user the owner of a directory and everything in it.
fn change_owner(path: &Path, user: u32) -> std::io::Result<()> {
    std::os::unix::fs::chown(path, Some(user), Some(user))?;
    if path.is_dir() {
        for entry in std::fs::read_dir(path)? {
            change_owner(&entry?.path(), user)?;
        }
    }
    Ok(())
}

/// The broker that a protocol test talks to: real Kafka if `KT_TEST_BOOTSTRAP` names one, otherwise `kt broker`.
#[derive(Debug)]
pub enum AnyBroker {
    Ours(Broker),
    Named(String),
}

impl AnyBroker {
    pub fn get() -> Self {
        Self::with(&[])
    }

    /// Real Kafka must already be running with these settings.
    pub fn with(overrides: &[(&str, &str)]) -> Self {
        match std::env::var("KT_TEST_BOOTSTRAP") {
            Ok(named) => Self::Named(named),
            Err(_) => Self::Ours(Broker::with(overrides)),
        }
    }

    pub fn bootstrap(&self) -> &str {
        match self {
            Self::Ours(broker) => broker.bootstrap(),
            Self::Named(named) => named,
        }
    }
}

/// Returns a unique topic or group name, as tests may share a cluster that outlives them.
pub fn unique(prefix: &str) -> String {
    format!("{prefix}-{}", uuid::Uuid::new_v4().simple())
}
