//! The scenarios, and the applications that each applies to.

use std::fmt;

use crate::baseline::Baseline;
use crate::client::Layout;
use crate::experiment::Experiment;

// A variant's number is part of its seed, so new ones come last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scenario {
    KillBeforeCommit,
    KillAfterCommit,
    KillBeforeTransactionEnd,
    KillAfterTransactionEnd,
    KillDuringWrites,
    Sigterm,
    Rebalance,
    SecondInstance,
    FrozenInstance,
    ProduceErrors,
    LostResponse,
    LeaderChange,
    CoordinatorChange,
    TruncatedRecord,
    EmptyRecord,
    Tombstone,
    AbortedTransaction,
    KillAfterOutput,
    KillUnderLoad,
    RejectedRecord,
    ProduceOutage,
    LeaderLoss,
    LargeAbortedTransaction,
    ClusterRestart,
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl Scenario {
    /// In the order in which they run.
    pub const ALL: &[Self] = &[
        Self::KillBeforeCommit,
        Self::KillAfterCommit,
        Self::KillBeforeTransactionEnd,
        Self::KillAfterTransactionEnd,
        Self::KillDuringWrites,
        Self::KillAfterOutput,
        Self::KillUnderLoad,
        Self::Sigterm,
        Self::Rebalance,
        Self::SecondInstance,
        Self::FrozenInstance,
        Self::ProduceErrors,
        Self::RejectedRecord,
        Self::ProduceOutage,
        Self::LostResponse,
        Self::LeaderChange,
        Self::LeaderLoss,
        Self::CoordinatorChange,
        Self::ClusterRestart,
        Self::TruncatedRecord,
        Self::EmptyRecord,
        Self::Tombstone,
        Self::AbortedTransaction,
        Self::LargeAbortedTransaction,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::KillBeforeCommit => "kill-before-commit",
            Self::KillAfterCommit => "kill-after-commit",
            Self::KillBeforeTransactionEnd => "kill-before-transaction-end",
            Self::KillAfterTransactionEnd => "kill-after-transaction-end",
            Self::KillDuringWrites => "kill-during-writes",
            Self::KillAfterOutput => "kill-after-output",
            Self::KillUnderLoad => "kill-under-load",
            Self::Sigterm => "sigterm",
            Self::Rebalance => "rebalance",
            Self::SecondInstance => "second-instance",
            Self::FrozenInstance => "frozen-instance",
            Self::ProduceErrors => "produce-errors",
            Self::RejectedRecord => "rejected-record",
            Self::ProduceOutage => "produce-outage",
            Self::LostResponse => "lost-response",
            Self::LeaderChange => "leader-change",
            Self::LeaderLoss => "leader-loss",
            Self::CoordinatorChange => "coordinator-change",
            Self::ClusterRestart => "cluster-restart",
            Self::TruncatedRecord => "truncated-record",
            Self::EmptyRecord => "empty-record",
            Self::Tombstone => "tombstone",
            Self::AbortedTransaction => "aborted-transaction",
            Self::LargeAbortedTransaction => "large-aborted-transaction",
        }
    }

    pub fn by_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|scenario| scenario.name() == name)
    }

    pub(crate) fn layout(self) -> Layout {
        match self {
            // A lost response closes its connection, and clients react differently if that was their only broker.
            Self::LostResponse | Self::LeaderChange | Self::CoordinatorChange => Layout::SeveralNodes,
            Self::LeaderLoss => Layout::Replicated,
            _ => Layout::OneNode,
        }
    }

    pub(crate) fn has_bad_record(self) -> bool {
        matches!(self, Self::TruncatedRecord | Self::EmptyRecord | Self::Tombstone)
    }

    pub(crate) fn aborts_transaction(self) -> bool {
        matches!(self, Self::AbortedTransaction | Self::LargeAbortedTransaction)
    }

    pub(crate) fn changes_input(self) -> bool {
        self.has_bad_record() || self.aborts_transaction()
    }

    /// Whether a failed send can reach the application, which may then write a dead letter.
    pub(crate) fn fails_sends(self) -> bool {
        matches!(
            self,
            Self::ProduceErrors
                | Self::RejectedRecord
                | Self::ProduceOutage
                | Self::LostResponse
                | Self::LeaderChange
                | Self::LeaderLoss
                | Self::ClusterRestart
        )
    }

    /// Why the fault cannot happen to this application.
    pub(crate) fn inapplicable(self, experiment: &Experiment, baseline: &Baseline) -> Option<&'static str> {
        let traffic = &baseline.traffic;
        let input = experiment.input.topic();
        let commits = baseline.commit_api().is_some();
        let uses_transactions = traffic.transaction_ends > 0;
        let reads_aborted = input.is_some_and(|topic| traffic.uncommitted_topics.contains(topic));
        let has_output_topic = experiment
            .options
            .observe
            .iter()
            .any(|topic| baseline.has_written(topic));

        Some(match self {
            Self::KillBeforeCommit | Self::KillAfterCommit if !commits => "it commits no offsets outside transactions",
            Self::KillBeforeTransactionEnd | Self::KillAfterTransactionEnd if !uses_transactions => {
                "it uses no transactions"
            }
            Self::KillUnderLoad if !commits && !uses_transactions => "it commits no offsets",
            Self::KillDuringWrites
            | Self::ProduceErrors
            | Self::RejectedRecord
            | Self::ProduceOutage
            | Self::LeaderLoss
                if traffic.produces == 0 =>
            {
                "it does not produce"
            }
            Self::LeaderLoss if !has_output_topic => "it writes no topic of --observe",
            Self::Rebalance | Self::SecondInstance | Self::FrozenInstance if !baseline.joins_group => {
                "it joins no group"
            }
            Self::CoordinatorChange if !baseline.joins_group && baseline.committing_groups == 0 => "it uses no group",
            Self::LargeAbortedTransaction if reads_aborted => "it reads aborted records, as aborted-transaction shows",
            _ if self.changes_input() && input.is_none() => "it has no input topic",
            _ => return None,
        })
    }
}
