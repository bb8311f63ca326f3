//! What the gate can learn of a writer's input beyond the block in hand.

use std::time::Duration;

use futures_util::stream::BoxStream;
use kt_client::producer;
use tokio::time::Instant;

use super::{Admission, Block};

const READ_AHEAD_TIME: Duration = Duration::from_secs(2);
const READ_AHEAD_BYTES: u64 = 32 << 20;

pub type InputError = Box<dyn std::error::Error + Send + Sync>;

/// What holds for all records of an input.
#[derive(Clone, Copy, Debug, Default)]
pub struct Input {
    /// Whether it has whole records, which may name their timestamps and are meant to stay.
    pub is_import: bool,
    /// Whether the partitions that the records name are used.
    pub keeps_partitions: bool,
    pub fixed_timestamp: Option<i64>,
    /// `None` unless the input is a file, and so can be read twice.
    pub file_bytes: Option<u64>,
    /// Whether a later block may bring [harms](Block::harms) of its own.
    pub may_find_harms: bool,
}

/// What the records of a file can have at most.
#[derive(Debug, Default)]
pub struct Skimmed {
    pub highest_partition: Option<i32>,
    /// No timestamp is older than this. It is 0 if only parsing can tell.
    pub oldest_ms: Option<i64>,
}

/// What the writer's producer knows of the topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TopicState {
    Unknown,
    Found,
    /// The brokers have created it for this producer.
    Created,
}

/// A writer that sends block after block. The defaults are those of an input that cannot be read ahead.
#[expect(async_fn_in_trait, reason = "only some writers run on several threads")]
pub trait Feed {
    fn input(&self) -> Input {
        Input::default()
    }

    /// Returns a further block with each call, which the writer still sends in its turn. Cancel safe.
    async fn read_ahead(&mut self) -> Option<&mut Block> {
        None
    }

    /// Searches the file of an import without parsing it.
    async fn skim(&mut self) -> Result<Skimmed, InputError> {
        Ok(Skimmed::default())
    }

    /// Parses a file from its start, up to its first invalid line.
    fn reread(&self) -> Result<BoxStream<'static, Block>, InputError> {
        Ok(Box::pin(futures_util::stream::empty()))
    }

    /// Has the brokers create the missing topic, as the first record would.
    async fn create_topic(&mut self, admission: &Admission) -> Result<(), producer::Error>;

    fn topic_state(&self) -> TopicState;
}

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

    pub async fn next<'a>(&mut self, feed: &'a mut impl Feed) -> Option<&'a mut Block> {
        if self.has_ended || self.bytes > READ_AHEAD_BYTES {
            return None;
        }

        let block = tokio::time::timeout_at(self.deadline, feed.read_ahead()).await.ok()??;
        self.bytes += block.bytes();
        self.has_ended = block.is_last;
        Some(block)
    }
}
