//! What a scenario has shown, and the usual cause of each finding.

use kt_common::words::count;
use kt_pipeline::expect::delivery::Delivered;

use crate::Error;
use crate::run::Story;
use crate::scenario::Scenario;

const SHOWN_RECORDS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Kind {
    Lost,
    Duplicated,
    Reordered,
    Unexpected,
    Stuck,
}

#[derive(Debug)]
#[non_exhaustive]
pub struct Finding {
    pub kind: Kind,
    pub summary: String,
    pub count: usize,
    /// The first few.
    pub records: Vec<String>,
    pub advice: &'static str,
}

#[derive(Debug)]
pub enum Verdict {
    /// With a remark.
    Passed(Option<String>),
    Failed(Vec<Finding>),
    Unknown(String),
    /// An error ended the run, so its result is unknown, too.
    Aborted(Error),
    /// The scenario does not apply.
    Skipped(&'static str),
}

#[derive(Debug)]
#[non_exhaustive]
pub struct Outcome {
    pub verdict: Verdict,
    pub timeline: Vec<String>,
    /// The end of the application's output.
    pub log: Vec<String>,
    /// Risky settings. Only the baseline has them.
    pub warnings: Vec<String>,
    /// The seed that led to this outcome, if it is not the first one.
    pub later_seed: Option<u32>,
}

impl Outcome {
    pub(crate) fn has(&self, kind: Kind) -> bool {
        matches!(&self.verdict, Verdict::Failed(findings) if findings.iter().any(|finding| finding.kind == kind))
    }

    pub(crate) fn new(verdict: Verdict, story: Story) -> Self {
        Self {
            verdict,
            timeline: story.timeline,
            log: story.log,
            warnings: Vec::new(),
            later_seed: None,
        }
    }
}

impl Finding {
    pub(crate) fn new(scenario: Scenario, kind: Kind, records: &[&Delivered]) -> Self {
        Self {
            kind,
            summary: count(records.len(), "record"),
            count: records.len(),
            records: records.iter().take(SHOWN_RECORDS).map(ToString::to_string).collect(),
            advice: kind.advice(scenario),
        }
    }
}

impl Kind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Duplicated => "duplicated",
            Self::Reordered => "reordered",
            Self::Unexpected => "unexpected",
            Self::Stuck => "stuck",
        }
    }

    /// The usual cause, and its fix.
    fn advice(self, scenario: Scenario) -> &'static str {
        match (self, scenario) {
            (Self::Lost, Scenario::ProduceErrors | Scenario::LostResponse | Scenario::LeaderChange) => {
                "A failed send is ignored. Use acks=all with retries, and check each send before you commit."
            }
            (Self::Lost, Scenario::RejectedRecord) => {
                "A send fails for good, and the work counts as done. Exit, rewind to the last commit (also after an abort), or write a dead letter."
            }
            (Self::Lost, Scenario::ProduceOutage | Scenario::ClusterRestart) => {
                "The work counts as done after the retries are used up. Keep retrying, or exit without a commit."
            }
            (Self::Lost, Scenario::LeaderLoss) => {
                "A send counts as done before it is replicated, or its error is ignored. Use acks=all with retries."
            }
            (Self::Lost | Self::Stuck, Scenario::AbortedTransaction | Scenario::LargeAbortedTransaction) => {
                "The client does not get past aborted records. Upgrade it, and do not assume that offsets are consecutive."
            }
            (Self::Lost, Scenario::KillUnderLoad) => {
                "Auto-commit includes records that still wait in a buffer or queue. Commit an offset only when its record is done."
            }
            (Self::Lost, _) if scenario.has_bad_record() => {
                "One bad record discards its whole batch. Catch errors for each record."
            }
            (Self::Lost, _) => {
                "Work is confirmed before it is done. Flush before you commit or respond, and turn off auto-commit."
            }
            (Self::Duplicated, Scenario::LostResponse) => {
                "A request that had succeeded is repeated. Set enable.idempotence=true."
            }
            (Self::Duplicated, _) => {
                "Output and offsets are not committed together. Send the offsets in the output's transaction, or write idempotently."
            }
            (Self::Reordered, _) => {
                "Later records overtake a retry. Set enable.idempotence=true, and leave retries to the producer."
            }
            (Self::Unexpected, Scenario::AbortedTransaction) => {
                "The consumer reads aborted records. Set isolation.level=read_committed, or --skip this scenario if no producer uses transactions."
            }
            (Self::Unexpected, _) => {
                "State is lost in a restart, or a replayed record is applied twice. Store the state together with its offsets."
            }
            (Self::Stuck, _) if scenario.has_bad_record() => {
                "One record fails again and again (a poison pill). Skip it, or send it to a dead letter topic whose handler cannot fail."
            }
            (Self::Stuck, _) => {
                "An error has stopped the consumer or producer, but not the process. Exit on fatal errors, or create a new client."
            }
        }
    }
}
