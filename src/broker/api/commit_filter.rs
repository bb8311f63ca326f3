//! Validation for OffsetCommit and TxnOffsetCommit. Invalid partitions fail individually, and the rest are committed
//! together.

use std::sync::Arc;

use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::offsets::{OffsetCommit, PartitionCommit};
use crate::metadata::MetadataImage;
use kt_formats::wire::ErrorCode;

/// One partition's offset in either request.
pub struct RequestedOffset<'a> {
    pub partition: i32,
    pub offset: i64,
    pub leader_epoch: i32,
    pub metadata: Option<&'a str>,
}

/// The valid partitions of a request, and the errors of the others.
pub struct CommitFilter {
    pub image: Arc<MetadataImage>,
    /// For each partition in request order, its error, or `None` if it is in `commit`.
    codes: Vec<Option<ErrorCode>>,
    pub commit: OffsetCommit,
}

impl CommitFilter {
    /// Rejects all partitions of a request.
    pub fn reject(cx: &RequestContext, partitions: usize, code: ErrorCode) -> Self {
        Self {
            codes: vec![Some(code); partitions],
            ..Self::of(cx, OffsetCommit::default())
        }
    }

    /// Starts from a `commit` without partitions, to which [`Self::topic`] adds.
    pub fn of(cx: &RequestContext, commit: OffsetCommit) -> Self {
        Self {
            image: cx.image(),
            codes: Vec::new(),
            commit,
        }
    }

    /// Validates a topic's partitions and adds the valid ones to the commit.
    pub fn topic<'a>(
        &mut self,
        cx: &RequestContext,
        name: &str,
        partitions: impl Iterator<Item = RequestedOffset<'a>>,
    ) {
        let denied = cx.authorize(Operation::Read, Resource::Topic(name)).err();
        let known = self.image.topic(name);
        for requested in partitions {
            let index = usize::try_from(requested.partition).unwrap_or(usize::MAX);
            let known = known.filter(|topic| index < topic.partitions.len());
            self.codes.push(match (&denied, known) {
                (Some(denied), _) => Some(denied.code),
                (None, None) => Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
                (None, Some(known)) => {
                    self.commit.partitions.push(PartitionCommit {
                        topic: name.to_owned(),
                        topic_id: known.id,
                        partition: requested.partition,
                        offset: requested.offset,
                        leader_epoch: requested.leader_epoch,
                        metadata: requested.metadata.unwrap_or_default().to_owned(),
                    });
                    None
                }
            });
        }
    }

    /// Rejects all partitions of a topic.
    pub fn reject_topic(&mut self, partitions: usize, code: ErrorCode) {
        self.codes.extend(std::iter::repeat_n(Some(code), partitions));
    }

    /// Returns the error code of each partition in request order, given the `results` of the commit.
    pub fn codes(self, results: Result<Vec<Result<(), ErrorCode>>, ErrorCode>) -> impl Iterator<Item = i16> {
        let committed = results.unwrap_or_else(|code| vec![Err(code); self.commit.partitions.len()]);
        let mut committed = committed.into_iter();
        let code = move |refused: Option<ErrorCode>| {
            let code = refused.or_else(|| committed.next().and_then(Result::err));
            code.unwrap_or(ErrorCode::NONE).code()
        };
        self.codes.into_iter().map(code)
    }
}
