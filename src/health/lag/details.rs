//! The details behind a group's verdict, which is its health: OK, WARN, ERR and so on.
//!
//! The lag tracker fills one [`VerdictDetails`] for each group in each polling round. A [`Cause`] says why a lag is unknown,
//! or names a problem that the rules of Burrow, LinkedIn's lag monitor, do not detect. A group "stands still" in a
//! partition while its committed offset does not advance.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kt_common::time::short_duration;
use kt_formats::TopicPartition;
use kt_records::commit_log::Generation;

use super::Verdict;
use crate::findings::Id;

/// What is known about a [`Group`](super::Group) in addition to the fields of its stable API.
#[derive(Clone, Debug, Default)]
pub struct VerdictDetails {
    /// The topics that its members subscribe to or are assigned.
    pub subscribed: BTreeSet<String>,
    /// The last subscription in `__consumer_offsets`, while the group shows none.
    pub last_subscribed: Vec<String>,
    /// Whether the cluster is known to have had no transactions, so that no offset is a transaction marker.
    pub has_no_markers: bool,
    /// The cause that applies to the group as a whole.
    pub of_group: Option<Cause>,
    /// The finding for which the group fails `kt status`. It puts the group in error.
    pub problem: Option<Id>,
    /// Whether its commits are only samples of its offsets, because `__consumer_offsets` has not supplied them.
    pub is_sampled: bool,
    /// Whether a consumer commits for the group without being a member, as one that uses `assign()` does.
    pub has_standalone_consumer: bool,
    /// The causes that apply to single partitions.
    pub causes: BTreeMap<TopicPartition, Cause>,
    /// How many offsets were deleted before the group had read them.
    pub lost: BTreeMap<TopicPartition, i64>,
    /// For each partition that stands still, the length of a similar earlier pause. It suggests that this one is
    /// normal.
    pub earlier_standstills_ms: BTreeMap<TopicPartition, i64>,
    /// The timestamp of the first record, for each partition in which the group has not committed.
    pub first_record_times_ms: BTreeMap<TopicPartition, i64>,
    /// The subscribed topics that are known not to exist.
    pub missing_topics: Vec<String>,
    /// Its latest rebalances, the oldest first. Empty if `__consumer_offsets` was not read.
    pub generations: Vec<Generation>,
    /// Whether the time ran out before its partition of `__consumer_offsets` had been read.
    pub has_unread_commits: bool,
    /// Whether the group lags without advancing somewhere, and the record at its committed offset could not be read.
    /// Only a quick health check sets this.
    pub lacks_next_record: bool,
    /// The partitions whose next unread record was not fetched, because a round limits how much it downloads.
    pub skipped_ages: BTreeSet<TopicPartition>,
}

/// The reason for a verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The coordinator did not describe the group, for this reason.
    NotDescribed(String),
    /// The group has no visible offsets, but ACLs hide some topics from the user.
    MayBeHidden,
    /// The user lacks the permission to describe the topic.
    HiddenTopic,
    /// The partition's end offset is unknown.
    NoEnd,
    NeverCommitted,
    /// Every commit was part of an aborted transaction.
    OnlyAborted,
    /// The committed offset is above the end offset.
    BeyondEnd {
        offset: i64,
        end: i64,
    },
    /// There is a limit on the age, but the age is not known.
    NoAge,
    /// This many offsets were deleted before the group read them.
    Lost(i64),
    /// The group has members, but none for this topic.
    LeftTopic,
    /// Nobody consumes, and records have arrived since the last commit.
    Abandoned,
    /// The lag is one offset, which could not be read. It may be just a transaction marker.
    MayBeMarker,
    /// The group's total lag in records is above the user's limit.
    TooMany {
        limit: i64,
    },
    /// An unread record is older than the user's limit.
    TooOld {
        limit_ms: i64,
    },
    /// The search for the next record did not finish, so the lag may consist only of markers and aborted records.
    SearchTimedOut,
    /// The group stands still, but it is new or has paused as long before.
    MayBePause,
    /// The offset is the same in all samples, but the group may commit less often than it was sampled.
    BetweenSamples,
}

impl Cause {
    /// The word that a reason begins with.
    pub(super) fn label(&self, verdict: Verdict) -> &'static str {
        match self {
            Self::Lost(_) => "LOST",
            _ => verdict.name(),
        }
    }

    /// Whether this cause means that the lag in records is unknown.
    pub fn hides_lag(&self) -> bool {
        matches!(
            self,
            Self::NotDescribed(_)
                | Self::MayBeHidden
                | Self::HiddenTopic
                | Self::NoEnd
                | Self::NeverCommitted
                | Self::OnlyAborted
                | Self::BeyondEnd { .. }
        )
    }
}

/// For a cause in a partition, the caller appends the partition, as in `in orders-3`. That is why some texts end with
/// a comma.
impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotDescribed(why) => write!(f, "its coordinator did not describe it: {why}"),
            Self::MayBeHidden => {
                f.write_str("no offset is visible, but this user is not allowed to describe all topics")
            }
            Self::HiddenTopic => f.write_str("this user is not allowed to describe the topic"),
            Self::NoEnd => f.write_str("the end is not known"),
            Self::NeverCommitted => f.write_str("nothing has been committed"),
            Self::OnlyAborted => f.write_str("every commit was aborted"),
            Self::BeyondEnd { offset, end } => write!(f, "offset {offset} is beyond the end, which is {end},"),
            Self::NoAge => f.write_str("the age of the oldest unread record is not known"),
            Self::Lost(1) => f.write_str("1 record was deleted before it was read"),
            Self::Lost(records) => write!(f, "{records} records were deleted before they were read"),
            Self::LeftTopic => f.write_str("no member reads the topic any more, but an offset is left"),
            Self::Abandoned => f.write_str("the group has no members, and its lag grows"),
            Self::MayBeMarker => f.write_str("one record, or the marker of a transaction, is unread"),
            Self::SearchTimedOut => {
                f.write_str("reading the next record timed out, or was beyond the download budget,")
            }
            Self::MayBePause => f.write_str("the group is new or has paused as long before, and does not advance"),
            Self::BetweenSamples => {
                f.write_str("no commit was seen between the samples (a longer --interval tells more)")
            }
            Self::TooMany { limit } => write!(f, "the lag is above {limit}"),
            Self::TooOld { limit_ms } => write!(f, "an unread record is older than {}", short_duration(*limit_ms)),
        }
    }
}
