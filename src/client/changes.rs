//! Which requests change a cluster, and how many of them a client has sent.
//!
//! A request without a response may or may not have taken effect. By comparing the counts before and after a change, a
//! caller can tell a lost response from a refusal.

use std::sync::atomic::{AtomicU64, Ordering};

use kt_formats::wire::api::ApiKey;

/// Whether a request of this API may change the cluster. Every API counts as a change unless it is listed here as
/// read-only.
#[doc(hidden)]
pub fn is_change(key: i16) -> bool {
    use ApiKey as K;
    !matches!(
        K::try_from(key),
        Ok(K::ApiVersions
            | K::ConsumerGroupDescribe
            | K::DescribeAcls
            | K::DescribeClientQuotas
            | K::DescribeCluster
            | K::DescribeConfigs
            | K::DescribeDelegationToken
            | K::DescribeGroups
            | K::DescribeLogDirs
            | K::DescribeProducers
            | K::DescribeQuorum
            | K::DescribeShareGroupOffsets
            | K::DescribeTopicPartitions
            | K::DescribeTransactions
            | K::DescribeUserScramCredentials
            | K::Fetch
            | K::FindCoordinator
            | K::ListConfigResources
            | K::ListGroups
            | K::ListOffsets
            | K::ListPartitionReassignments
            | K::ListTransactions
            | K::Metadata
            | K::OffsetFetch
            | K::OffsetForLeaderEpoch
            | K::ShareGroupDescribe
            | K::StreamsGroupDescribe)
    )
}

/// Counts the requests of a client that may change the cluster.
#[derive(Debug, Default)]
pub struct Changes {
    sent: AtomicU64,
    answered: AtomicU64,
}

impl Changes {
    pub fn answered(&self) -> u64 {
        self.answered.load(Ordering::Acquire)
    }

    /// The number of requests without a response. It is unknown whether they have taken effect.
    pub fn unanswered(&self) -> u64 {
        // The responses are read first. Otherwise a concurrent call could make them exceed the requests.
        let answered = self.answered();
        self.sent.load(Ordering::Acquire) - answered
    }

    pub(crate) fn count_request(&self) {
        self.sent.fetch_add(1, Ordering::AcqRel);
    }

    pub(crate) fn count_response(&self) {
        self.answered.fetch_add(1, Ordering::AcqRel);
    }
}
