//! Starts brokers, tools and clusters for a test, and stops them when it ends, even if it panics.

pub mod bastion;
pub mod broker;
pub mod http;
pub mod kafka;
pub mod load;
pub mod network;
pub mod nodes;
pub mod outage;
pub mod process;
pub mod rdkafka;
pub mod running;
pub mod s3;
pub mod session;
pub mod terminal;
pub mod tools;
pub mod usage;
pub mod user;
pub mod wire;

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

/// Writes the rows of a benchmark to target/bench-NAME.json.
#[allow(dead_code)] // only benchmarks use it
pub fn save_figures(name: &str, rows: Vec<serde_json::Value>) {
    let path = root().join(format!("target/bench-{name}.json"));
    std::fs::create_dir_all(root().join("target"))
        .and_then(|()| std::fs::write(&path, format!("{:#}", serde_json::Value::from(rows))))
        .unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    println!("written to {}", path.display());
}

/// The `kt` binary under test.
pub fn kt() -> &'static Path {
    static GIVEN: std::sync::LazyLock<Option<PathBuf>> =
        std::sync::LazyLock::new(|| std::env::var_os("KT_TEST_BINARY").map(PathBuf::from));
    GIVEN.as_deref().unwrap_or(Path::new(env!("CARGO_BIN_EXE_kt")))
}

/// The package's root directory.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The directory `tests/NAME`.
pub fn tests_dir(name: &str) -> PathBuf {
    root().join("tests").join(name)
}

/// Waits until `is_so` returns true. The state of other processes can only be polled.
pub fn wait_until(limit: Duration, what: &str, mut is_so: impl FnMut() -> bool) {
    let started = Instant::now();
    while !is_so() {
        assert!(started.elapsed() < limit, "timed out waiting until {what}");
        thread::sleep(Duration::from_millis(20));
    }
}

/// The ports that tests have got so far. Apache Kafka needs seconds until it listens on its own, and no other test may
/// get them meanwhile.
static TAKEN_PORTS: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());

/// Returns different ports that were free a moment ago, for servers that cannot report their port or that restart on
/// the same one. They are below the range of ephemeral ports, so that no client connection takes them meanwhile.
pub fn free_ports(n: usize) -> Vec<u16> {
    (0..n).map(|_| free_port_range(1)).collect()
}

/// Returns the first of `n` ports that follow each other and were free a moment ago.
pub fn free_port_range(n: u16) -> u16 {
    let mut taken = TAKEN_PORTS.lock().expect("no test panics here");
    loop {
        let first = rand::random_range(20_000..32_000 - n);
        let mut ports = first..first + n;
        if taken.range(ports.clone()).next().is_none()
            && ports.all(|port| TcpListener::bind(("127.0.0.1", port)).is_ok())
        {
            taken.extend(first..first + n);
            return first;
        }
    }
}

/// The result of running a program.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// 128 + the signal's number if a signal ended the program, or -1 if the test stopped waiting.
    pub exit: i32,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
}

impl Outcome {
    pub fn out(&self) -> String {
        String::from_utf8_lossy(&self.stdout).into_owned()
    }

    pub fn err(&self) -> String {
        String::from_utf8_lossy(&self.stderr).into_owned()
    }

    /// The stderr of a change, up to the line with its number.
    pub fn err_before_receipt(&self) -> String {
        let err = self.err();
        let (notes, _) = err.split_once("recorded as change ").expect("the change has a number");

        notes.to_owned()
    }
}

/// Whether to run the long form of tests that have one (`KT_NIGHTLY=1`).
pub fn is_nightly() -> bool {
    std::env::var_os("KT_NIGHTLY").is_some_and(|v| v != "0")
}

/// Copies a directory and everything in it.
pub fn copy_dir(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("a directory");
    for entry in std::fs::read_dir(from).expect("a directory") {
        let entry = entry.expect("an entry");
        let target = to.join(entry.file_name());
        if entry.file_type().expect("a type").is_dir() {
            copy_dir(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).expect("a copy");
        }
    }
}

/// A flag that is set on drop, so that other threads stop even if this one panics.
pub struct SetOnDrop<'a>(pub &'a AtomicBool);

impl Drop for SetOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Whether the binary is `kt.exe` under Wine: see tests/platforms/wine.
pub fn is_wine() -> bool {
    std::env::var_os("KT_WINE").is_some()
}

/// Waits until no other test is running dozens of processes at once. Two such tests together starve the brokers, which
/// then miss heartbeats and elect new controllers.
pub fn many_processes() -> parking_lot::MutexGuard<'static, ()> {
    static TURN: parking_lot::Mutex<()> = parking_lot::Mutex::new(());
    TURN.lock()
}

/// Maps the items on at most `threads` threads. The results are in no particular order.
pub fn in_parallel<I: Sync, O: Send>(items: &[I], threads: usize, map: impl Fn(&I) -> O + Sync) -> Vec<O> {
    let next = AtomicUsize::new(0);
    let results = parking_lot::Mutex::new(Vec::new());

    thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(item) = items.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let result = map(item);
                    results.lock().push(result);
                }
            });
        }
    });
    results.into_inner()
}

/// Hands the frame its commands, as `main` does. A test calls it before it looks one up in its own process.
pub fn install_parts() {
    static PARTS: &[&kt_frame::parts::Part] = &[&kt_tools::PART, &kt_extra_commands::PART];

    kt_frame::parts::install(PARTS);
}

/// Kafka's scripts, as the help lists them.
pub fn scripts() -> impl Iterator<Item = &'static kt_frame::Tool> {
    install_parts();

    kt_frame::dispatch::registry::listed_scripts()
}
