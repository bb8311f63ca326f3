//! `kt` extensions of `perf-test consumer`: parallel members of the group, and a duration instead of a record count.

use std::time::Duration;

use super::consumer::opt;
use crate::args::time::parse_duration;
use crate::{CliError, CliResult, Opt, Parsed};

pub const CLIENTS_OPT: Opt = Opt::value("clients", "Integer: count")
    .extension()
    .help("Number of parallel consumers in the group. The results are totals.");
pub const DURATION_OPT: Opt = Opt::value("duration", "String: time")
    .extension()
    .help("Read for this long (30s, 5m), or until --num-records if that is given.");

/// The parsed options of this file.
#[derive(Clone, Copy, Debug)]
pub struct ExtensionOptions {
    pub(super) clients: usize,
    pub(super) duration: Option<Duration>,
}

impl ExtensionOptions {
    /// Returns `None` if none of the options is given.
    ///
    /// # Errors
    /// A value is invalid.
    pub fn of(opts: &Parsed) -> CliResult<Option<Self>> {
        let clients = opts.parsed::<usize>(opt::CLIENTS)?;
        let duration = opts.value(opt::DURATION)?;
        if clients.is_none() && duration.is_none() {
            return Ok(None);
        }
        let clients = clients.unwrap_or(1);
        if !(1..=1000).contains(&clients) {
            return Err(CliError::usage(format!(
                "--clients {clients}: must be a number from 1 to 1000"
            )));
        }
        let parse = |text: &str| parse_duration(text).map_err(|e| CliError::usage(format!("--duration: {e}")));
        let duration = duration.map(parse).transpose()?;
        Ok(Some(Self { clients, duration }))
    }
}
