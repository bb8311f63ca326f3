//! What to run, and how to judge it.

use std::path::PathBuf;
use std::time::Duration;

use kt_pipeline::expect::Ignored;

use crate::Scenario;

#[derive(Clone, Debug)]
pub struct Options {
    /// The application's program, followed by its arguments. It must not be empty.
    pub command: Vec<String>,
    /// The faults strike during the last input. The others are written before the application starts.
    pub input: Vec<InputFile>,
    /// Instead of input: a shell command that makes one request of the application.
    pub drive: Option<String>,
    /// The topics that the application writes to.
    pub observe: Vec<String>,
    /// A shell command that prints the output outside Kafka, one line for each row.
    pub check: Option<String>,
    /// A shell command that clears the application's state before each run.
    pub reset: Option<String>,
    pub guarantee: Guarantee,
    /// The fields that may differ between runs.
    pub ignore: Vec<Ignored>,
    /// Whether only the last record of each key is compared.
    pub latest: bool,
    pub scenarios: Vec<Scenario>,
    /// Chooses where in the input the faults strike.
    pub seed: u32,
    /// With how many consecutive seeds a scenario must pass.
    pub seeds: u32,
    /// How long the application may make no progress before it counts as stuck.
    pub timeout: Duration,
    /// How long output may still arrive after the application has committed all input.
    pub settle: Duration,
}

/// What the application promises. Duplicates violate only exactly-once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Guarantee {
    AtLeastOnce,
    ExactlyOnce,
}

/// The records for a topic.
#[derive(Clone, Debug)]
pub struct InputFile {
    pub topic: String,
    pub file: PathBuf,
    /// The options of `kt produce` that encode them with a schema.
    pub encoding: Vec<String>,
}
