//! Fetches the marks of [`super::evidence`] again, for the cursors of a source that are in doubt.

use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::FetchRequest;
use kt_formats::wire::messages::fetch_request::FetchPartition;
use kt_formats::wire::messages::fetch_response::PartitionData;

use super::cursor::{Cursor, Trust};
use super::data::{NO_EPOCH, end_of};
use super::evidence::{Mark, Verdict};
use super::request::{FIRST_WITH_FETCHED_EPOCH, FetchTopics};
use super::source::{Source, without_replicas};
use crate::admin::{IsolationLevel, OffsetSpec};
use crate::error::ApiError;

/// What is fetched of each partition, unless its mark is in a larger batch. The first batch of a response may be larger.
const CHECK_BYTES: usize = 64 << 10;

enum Finding {
    Verdict(Verdict),
    /// The response had no room for it.
    Again,
    /// The leader has to be looked up again.
    Lost,
}

impl Source {
    fn mark(&self, cursor: &Cursor) -> Option<Mark> {
        self.context.shared.catalog().mark(&cursor.partition)
    }

    /// Leaves no cursor in doubt. Those whose logs were replaced are given up.
    pub async fn check_logs(&mut self) -> Result<(), ApiError> {
        let mut before = usize::MAX;
        loop {
            let request = self.check_request();
            let doubts: usize = request.topics.iter().map(|topic| topic.partitions.len()).sum();
            // A broker that keeps returning nothing has nothing to tell.
            if doubts == 0 || doubts == before {
                let doubted = self.cursors.iter_mut().filter(|cursor| cursor.trust == Trust::Doubted);
                doubted.for_each(|cursor| cursor.trust = Trust::Checked);
                return Ok(());
            }
            before = doubts;
            let Some(mut answers) = self.call(request).await? else {
                return Ok(());
            };
            let mut lost = Vec::new();
            for mut cursor in std::mem::take(&mut self.cursors) {
                let finding = match answers.take(&cursor) {
                    Some(data) => self.examine(&cursor, data).await,
                    None => Finding::Again,
                };
                match finding {
                    Finding::Verdict(Verdict::Same | Verdict::Unknown) => cursor.trust = Trust::Checked,
                    Finding::Verdict(Verdict::Other) => cursor.trust = self.trust_in_other_log(&cursor),
                    Finding::Again | Finding::Lost => {}
                }
                match matches!(finding, Finding::Lost) || matches!(cursor.trust, Trust::Replaced { .. }) {
                    true => lost.push(cursor),
                    false => self.cursors.push(cursor),
                }
            }
            self.context.give_up(without_replicas(lost), None);
        }
    }

    fn check_request(&self) -> FetchRequest {
        let mut topics = FetchTopics::new(self.version);
        for cursor in self.cursors.iter().filter(|cursor| cursor.trust == Trust::Doubted) {
            let (offset, bytes) = match self.mark(cursor) {
                Some(mark) => (mark.offset, mark.batch_bytes.max(CHECK_BYTES)),
                // A consumer may wait for long before it reads its first record, so it takes an earlier one as its mark.
                None if cursor.end.is_none() && cursor.offset > 0 => (cursor.offset - 1, CHECK_BYTES),
                None => continue,
            };
            let partition = FetchPartition::default()
                .with_fetch_offset(offset)
                .with_partition_max_bytes(i32::try_from(bytes).unwrap_or(i32::MAX));
            topics.add(cursor, partition);
        }
        FetchRequest::default().with_topics(topics.topics)
    }

    async fn examine(&self, cursor: &Cursor, data: PartitionData) -> Finding {
        let (mark, records) = (self.mark(cursor), data.records.unwrap_or_default());
        let has_batch = matches!(end_of(&records), Ok(Some(_)));
        match (ErrorCode::from(data.error_code), mark) {
            (ErrorCode::NONE, Some(mark)) if has_batch => Finding::Verdict(mark.compare(&records)),
            (ErrorCode::NONE, None) if has_batch => {
                let first = Mark::of(&records, cursor.offset, cursor.leader_epoch);
                let mut catalog = self.context.shared.catalog();
                catalog.note_fetch(&cursor.partition, cursor.incarnation, first);
                Finding::Verdict(Verdict::Unknown)
            }
            (ErrorCode::NONE, Some(mark)) if data.high_watermark <= mark.offset => self.ask_leader(cursor, mark).await,
            (ErrorCode::NONE, _) => Finding::Again,
            (ErrorCode::OFFSET_OUT_OF_RANGE, Some(mark)) => self.ask_leader(cursor, mark).await,
            (code, _) if code.is_retriable() && code != ErrorCode::CORRUPT_MESSAGE => Finding::Lost,
            // The next fetch gets the same error if it matters.
            _ => Finding::Verdict(Verdict::Unknown),
        }
    }

    /// A mark that cannot be fetched has been deleted by retention, or lies beyond the end of another log.
    async fn ask_leader(&self, cursor: &Cursor, mark: Mark) -> Finding {
        let (admin, asked) = (
            self.context.admin.once(),
            [(cursor.partition.clone(), OffsetSpec::Latest)],
        );
        match admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await.pop() {
            Some((_, Ok(end))) if end.offset <= mark.offset => Finding::Verdict(Verdict::Other),
            Some((_, Err(e))) if e.is_retriable() => Finding::Lost,
            _ => Finding::Verdict(Verdict::Unknown),
        }
    }

    fn trust_in_other_log(&self, cursor: &Cursor) -> Trust {
        let has_later_leader = self
            .mark(cursor)
            .is_some_and(|mark| cursor.leader_epoch > mark.leader_epoch);
        // Then the leader tells exactly where its log diverges.
        if has_later_leader && self.version >= FIRST_WITH_FETCHED_EPOCH && cursor.fetched_epoch != NO_EPOCH {
            self.context.shared.catalog().forget_mark(&cursor.partition);
            return Trust::Checked;
        }
        Trust::Replaced { has_later_leader }
    }
}
