//! Reads a pipe ahead for records that would clear a doubt.

use std::time::Duration;

use tokio::time::Instant;

use crate::producer::{Blocks, Records};

const READ_AHEAD_TIME: Duration = Duration::from_secs(2);
const READ_AHEAD_BYTES: u64 = 32 << 20;

/// The limit on how much of a pipe is held back.
pub(super) struct ReadAhead {
    deadline: Instant,
    bytes: u64,
    has_ended: bool,
}

impl ReadAhead {
    pub fn new(has_ended: bool) -> Self {
        Self {
            deadline: Instant::now() + READ_AHEAD_TIME,
            bytes: 0,
            has_ended,
        }
    }

    pub async fn next<'a>(&mut self, blocks: &'a mut Blocks) -> Option<&'a mut Records> {
        if self.has_ended || self.bytes > READ_AHEAD_BYTES {
            return None;
        }

        let records = tokio::time::timeout_at(self.deadline, blocks.read_ahead())
            .await
            .ok()??;
        self.bytes += records.bytes();
        self.has_ended = records.is_last();
        Some(records)
    }
}
