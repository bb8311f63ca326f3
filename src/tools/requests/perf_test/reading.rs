//! What the tests of consumers and of share consumers have in common.

use kt_client::props::Properties;
use kt_frame::cluster::Target;
use kt_frame::{CliResult, Ui};
use kt_perf::library::Library;
use kt_perf::reading::{Outcome, Test};
use kt_perf::result::EarlyEnd;

use super::verdict::Judging;
use super::{client_properties, prints_kafkas_lines};

/// The defaults of Kafka's tools.
const SOCKET_BUFFER_BYTES: i32 = 2 << 20;
const FETCH_BYTES: i32 = 1 << 20;

#[derive(Debug)]
pub(crate) struct Reading {
    pub test: Test,
    /// The number of parallel members of the group.
    pub clients: usize,
    pub socket_buffer_bytes: Option<i32>,
    pub fetch_bytes: Option<i32>,
    pub prints_metrics: bool,
    pub judging: Judging,
}

impl Reading {
    /// The properties of a consumer. `fetch_key` is the one that `--fetch-size` sets.
    pub(super) fn properties(&self, target: &Target, library: Library, fetch_key: &str) -> Properties {
        let mut props = client_properties(target);

        for (key, given, default) in [
            ("receive.buffer.bytes", self.socket_buffer_bytes, SOCKET_BUFFER_BYTES),
            (fetch_key, self.fetch_bytes, FETCH_BYTES),
        ] {
            match given {
                Some(bytes) => props.set(key, bytes.to_string()),
                None if library == Library::Native => props.set_default(key, default.to_string()),
                None => {}
            }
        }

        if library == Library::Native {
            props.set_default("check.crcs", "false");
        }
        props
    }

    /// Whether the test prints lines to the terminal while it runs.
    pub(super) fn prints_lines(&self, ui: &Ui) -> bool {
        self.test.is_detailed && ui.out_is_terminal()
    }

    /// Whether the test has Kafka's columns, and so their names.
    pub fn has_columns(&self, ui: &Ui) -> bool {
        self.test.is_detailed || prints_kafkas_lines(ui)
    }

    pub(super) fn warn_of_timeout<Closed>(&self, ui: &mut Ui, outcome: &Outcome<Closed>) -> CliResult {
        let has_timed_out = outcome.result.details.early_end == Some(EarlyEnd::NoMoreRecords);

        if has_timed_out && self.test.duration.is_none() && prints_kafkas_lines(ui) {
            writeln!(
                ui.out(),
                "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) exceeded. \
                 You can use the --timeout option to increase the timeout.",
                self.test.timeout_ms
            )?;
        }
        Ok(())
    }
}
