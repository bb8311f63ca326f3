//! The options with which every test gets a verdict and saves its result.

use kt_frame::args::names;
use kt_frame::{CliError, CliResult};
use kt_perf::threshold::{Scope, Threshold};

use crate::requests::perf_test::verdict::Judging;

#[derive(Debug, clap::Args)]
pub(crate) struct VerdictArgs {
    /// Fail unless this holds, as in 'p99<50ms', 'rate>=20k' or 'failed<1%'. Repeatable.
    #[arg(long, value_name = "THRESHOLD", help_heading = "Verdict")]
    require: Vec<Threshold>,
    /// Run the test this many times, to learn its spread.
    #[arg(long, value_name = "N", value_parser = super::values::runs, help_heading = "Verdict")]
    repeat: Option<u16>,
    /// Write an HTML page with charts.
    #[arg(long, value_name = "FILE", help_heading = "Verdict")]
    pub report: Option<String>,
    /// Write the verdict as JUnit's XML.
    #[arg(long, value_name = "FILE", value_parser = names::parse, help_heading = "Verdict")]
    junit: Option<String>,
    /// Append a summary in Markdown.
    #[arg(long, value_name = "FILE", value_parser = names::parse, help_heading = "Verdict")]
    markdown: Option<String>,
}

impl VerdictArgs {
    pub fn judging(&self, scope: Scope) -> CliResult<Judging> {
        if let Some(threshold) = self.require.iter().find(|threshold| !threshold.is_measured_in(scope)) {
            let measured = match scope {
                Scope::Producers => "rate, records, failed, and latencies such as p99 or produce.mean",
                Scope::Consumers => "rate and records",
                Scope::RoundTrips => "rate, records, and latencies such as p99 or e2e.mean",
                Scope::Both => "rate, consume.rate, and latencies such as produce.p99 or e2e.p99",
            };
            return Err(CliError::usage(format!(
                "--require '{}': this test does not measure that; it has {measured}",
                threshold.text
            )));
        }

        Ok(Judging {
            scope,
            thresholds: self.require.clone(),
            repeat: self.repeat.unwrap_or(1),
            report: self.report.clone(),
            junit: self.junit.clone(),
            markdown: self.markdown.clone(),
        })
    }
}
