//! Simulated clusters: the real state machines and the real files, but the clock, the network and the crashes follow a
//! seed. Everything runs in one thread, so that a seed always gives the same schedule.
//!
//! - [`quorum`]: controllers that elect leaders and replicate the metadata log
//! - [`partitions`]: brokers that replicate partitions under a controller, and transactions over them
//!
//! `cargo test` runs a few hundred schedules. With `KT_NIGHTLY=1`, it runs them for hours. A failure names its seed,
//! and `KT_SIM_SEED=N` replays it.

mod disk;
mod network;
mod partitions;
mod quorum;
mod tasks;
mod timeline;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use kt_formats::fuzz_rounds;
use rand::RngExt;
use rand::rngs::StdRng;
use tempfile::TempDir;

use crate::tasks::planted::{Bug, plant};

/// What went wrong in a schedule.
type Violation = String;

/// One run of a node, from a start to the next crash. Events for an earlier run are ignored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Run {
    id: i32,
    start: u32,
}

/// Once everything has healed, one disk fails for good, and the other nodes must manage without it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FinalFault {
    Planned,
    Running,
    Over,
}

impl FinalFault {
    /// Half of the schedules have one.
    fn draw(rng: &mut StdRng) -> Self {
        match rng.random_bool(0.5) {
            true => Self::Planned,
            false => Self::Over,
        }
    }
}

/// Runs the schedule of a seed to its end.
type Schedule = fn(u64) -> Result<(), Violation>;

/// How many schedules `cargo test` runs. Every planted bug must show within that many.
const SMOKE: u64 = 100;

/// How many schedules a nightly run tries.
const NIGHTLY: u64 = 1_000_000;

/// How many failures to collect before giving up.
const MAX_FAILURES: usize = 5;

/// Runs `smoke` schedules, and many more in a nightly run.
fn explore(schedule: Schedule, smoke: u64) {
    let seeds = match std::env::var("KT_SIM_SEED").ok().and_then(|seed| seed.parse().ok()) {
        Some(seed) => seed..seed + 1,
        None => 0..fuzz_rounds(smoke, NIGHTLY),
    };
    let failed = |seed| Some(format!("KT_SIM_SEED={seed}: {}", attempt(schedule, seed).err()?));
    let failures: Vec<String> = seeds.filter_map(failed).take(MAX_FAILURES).collect();
    assert!(failures.is_empty(), "replay these schedules:\n{}", failures.join("\n"));
}

/// Plants a bug and runs schedules until one shows it.
fn must_find(bug: Bug, schedule: Schedule) {
    plant(Some(bug));
    let found = (0..SMOKE).find_map(|seed| Some((seed, attempt(schedule, seed).err()?)));
    plant(None);
    match found {
        Some((seed, why)) => println!("{bug:?}: seed {seed}: {why}"),
        None => panic!("{SMOKE} schedules do not show {bug:?}"),
    }
}

/// A panic is a violation too.
fn attempt(schedule: Schedule, seed: u64) -> Result<(), Violation> {
    catch_unwind(AssertUnwindSafe(|| schedule(seed))).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
        Err(format!("panicked: {}", text.unwrap_or("without a message")))
    })
}

/// A directory in memory, where the system has one: crashes need no disk.
fn temporary_dir() -> TempDir {
    let memory = Path::new("/dev/shm");
    let in_memory = tempfile::Builder::new().prefix("kt-sim-").tempdir_in(memory);
    in_memory
        .or_else(|_| tempfile::tempdir())
        .expect("a temporary directory")
}
