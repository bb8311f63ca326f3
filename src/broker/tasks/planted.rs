//! Bugs that tests plant to show that the simulator finds bugs of this kind. Outside of tests [`is_planted`] is always
//! false, and the compiler removes them.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bug {
    /// A voter votes for several candidates in an epoch.
    VoteTwice,
    /// A voter elects candidates that lack records.
    ElectIncompleteLog,
    /// A leader commits records that are one voter short of a majority.
    CommitWithoutMajority,
    /// A follower keeps the records that its leader does not have.
    SkipTruncation,
    /// A partition's leader counts records that it only sent to a follower.
    CountUnacknowledged,
    /// A partition's leader does not count followers that are about to join the ISR.
    IgnoreProposedIsr,
    /// A partition's leader forgets a proposal for the ISR when the controller does not answer.
    ForgetUncertainIsr,
    /// Records are committed with fewer replicas in sync than `min.insync.replicas`.
    CommitBelowMinIsr,
    /// A restarted broker leads partitions according to the metadata of its last run.
    #[cfg(test)]
    LeadWithStaleMetadata,
    /// The controller elects leaders that are not in sync.
    ElectOutOfSync,
    /// A partition's leader acknowledges records that its disk has refused.
    AcceptFailedWrite,
    /// A broker counts segments as flushed although their flush has failed.
    IgnoreFailedFlush,
    /// A broker whose only log directory has failed keeps its partitions.
    LeadWithoutDisk,
    /// A voter whose disk has failed stays in the quorum.
    VoteWithoutDisk,
    /// A transaction coordinator sends a marker only once.
    SendMarkerOnce,
    /// A new transaction coordinator does not complete what its predecessor decided.
    ForgetDecision,
    /// A transaction coordinator answers before its decision is replicated.
    AnswerBeforeReplication,
}

#[cfg(test)]
thread_local! {
    static PLANTED: std::cell::Cell<Option<Bug>> = const { std::cell::Cell::new(None) };
}

/// Plants a bug in this thread, or removes it.
#[cfg(test)]
pub(crate) fn plant(bug: Option<Bug>) {
    PLANTED.set(bug);
}

#[cfg(test)]
pub(crate) fn is_planted(bug: Bug) -> bool {
    PLANTED.get() == Some(bug)
}

#[cfg(not(test))]
pub(crate) const fn is_planted(_: Bug) -> bool {
    false
}
