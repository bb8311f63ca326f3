//! A member of a consumer group, on either library.

use std::collections::HashMap;
use std::ops::{ControlFlow, Range};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use kt_client::consume;
use kt_client::consumer::{Chunk, Consumer, Event, GroupSettings, Policy, Settings, Start, Topics};
use kt_client::fetch::FetchStatistics;
use kt_client::props::Properties;
use kt_client::{ApiError, librdkafka};
use kt_formats::TopicPartition;

use crate::library::Library;
use crate::{Error, Result};

/// How many of librdkafka's messages are handled together, like `max.poll.records`.
const MAX_POLL_RECORDS: u64 = 500;
/// How long a result may have to wait for a coordinator that is away.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(15);

/// What a test needs of a record.
pub(crate) struct Seen<'a> {
    pub offset: i64,
    pub key_bytes: usize,
    pub value: &'a [u8],
    /// The value of the header that the caller has asked for. Of several, this is the last.
    pub header: Option<&'a [u8]>,
}

impl Seen<'_> {
    pub fn bytes(&self) -> u64 {
        (self.key_bytes + self.value.len()) as u64
    }
}

enum Content<'a> {
    Chunk(&'a Chunk),
    /// At least one.
    Messages(&'a [consume::Record<'a>]),
}

/// Consecutive records of one partition.
pub(crate) struct Slice<'a> {
    pub partition: &'a TopicPartition,
    pub offsets: Range<i64>,
    /// librdkafka does not tell.
    pub high_watermark: Option<i64>,
    content: Content<'a>,
}

impl<'a> Slice<'a> {
    pub fn of(chunk: &'a Chunk) -> Self {
        Self {
            partition: chunk.partition(),
            offsets: chunk.offsets(),
            high_watermark: Some(chunk.high_watermark()),
            content: Content::Chunk(chunk),
        }
    }

    /// Calls `each` until it breaks. Returns the next offset to read.
    #[inline]
    pub fn visit(&self, header: Option<&str>, mut each: impl FnMut(Seen<'_>) -> ControlFlow<()>) -> Result<i64> {
        let messages = match self.content {
            Content::Messages(messages) => messages,
            Content::Chunk(chunk) => {
                let next = chunk.visit_raw(&mut |record| {
                    let found =
                        header.and_then(|name| record.headers.filter(|found| found.key == name.as_bytes()).last());
                    each(Seen {
                        offset: record.offset,
                        key_bytes: record.key.map_or(0, <[u8]>::len),
                        value: record.value.unwrap_or_default(),
                        header: found.and_then(|found| found.value),
                    })
                });
                return next.map_err(|e| Error::failed(e.to_string()));
            }
        };

        for message in messages {
            let found = header.and_then(|name| message.headers().filter(|(found, _)| *found == name).last());
            let seen = Seen {
                offset: message.offset(),
                key_bytes: message.key().map_or(0, <[u8]>::len),
                value: message.value().unwrap_or_default(),
                header: found.and_then(|(_, value)| value),
            };

            if each(seen).is_break() {
                return Ok(message.offset() + 1);
            }
        }
        Ok(self.offsets.end)
    }
}

/// What a test does with the events of a member.
pub(crate) trait Listener: Send {
    /// How many more records it takes. librdkafka commits every message that it has handed out.
    fn wanted(&self) -> u64 {
        u64::MAX
    }

    /// Whether it has to learn of offsets that no record has. With librdkafka, that costs time.
    fn awaits_ends(&self) -> bool {
        false
    }

    /// Returns the next offset to read.
    fn records(&mut self, slice: &Slice<'_>) -> Result<i64>;

    /// The group has given the member so many partitions.
    fn assigned(&mut self, _at: Instant, _partitions: usize) {}

    /// Nothing before this offset will be read any more.
    fn reached(&mut self, partition: &TopicPartition, offset: i64);

    /// Something has happened to a topic.
    fn tell(&self, line: &str);
}

#[derive(Debug)]
pub(crate) enum Member {
    Native(Box<Consumer>),
    Librdkafka {
        consumer: Box<consume::Consumer>,
        seen: SeenEvents,
    },
}

#[derive(Debug, Default)]
pub(crate) struct SeenEvents {
    has_any: bool,
    /// How often a partition with this number has ended. librdkafka's event does not name the topic.
    ends: HashMap<i32, usize>,
}

/// # Errors
/// The properties are not valid for a consumer.
pub(crate) fn check(props: &Properties) -> Result {
    librdkafka::consumer(props).map(drop).map_err(not_constructed)
}

fn not_constructed(cause: ApiError) -> Error {
    Error::Construction {
        client: "consumer",
        cause,
    }
}

impl Member {
    /// Begins to join the group in the settings' properties.
    pub fn subscribe(library: Library, settings: Settings, topics: &[String]) -> Result<Self> {
        let joined = match library {
            Library::Native => Self::join_natively(settings, topics),
            Library::Librdkafka => Self::join_with_librdkafka(&settings.connect.props, topics),
        };

        joined.map_err(not_constructed)
    }

    fn join_natively(settings: Settings, topics: &[String]) -> Result<Self, ApiError> {
        let topics: Vec<_> = topics.iter().cloned().map(Topics::Named).collect();
        let consumer = Consumer::in_group(settings.with_policy(Policy::AsKafka), &topics, GroupSettings::default())?;

        Ok(Self::Native(Box::new(consumer)))
    }

    fn join_with_librdkafka(props: &Properties, topics: &[String]) -> Result<Self, ApiError> {
        let consumer = consume::Consumer::with_own_defaults(props)?;
        consumer.subscribe(&Vec::from_iter(topics.iter().map(String::as_str)))?;

        Ok(Self::Librdkafka {
            consumer: Box::new(consumer),
            seen: SeenEvents::default(),
        })
    }

    /// Waits for the next records or other event, and tells the listener. Cancel safe.
    pub async fn poll(&mut self, listener: &mut impl Listener) -> Result {
        match self {
            Self::Native(consumer) => poll_native(consumer, listener).await,
            Self::Librdkafka { consumer, seen } => poll_librdkafka(consumer, seen, listener).await,
        }
    }

    /// While it is paused, it fetches nothing. Otherwise a part of a backlog would already be in its buffer.
    pub fn set_paused(&mut self, is_paused: bool) -> Result {
        match self {
            Self::Native(consumer) if is_paused => consumer.pause(),
            // The next poll starts it again.
            Self::Native(_) => {}
            Self::Librdkafka { consumer, .. } => consumer.set_paused(is_paused)?,
        }
        Ok(())
    }

    /// Commits and leaves the group. Returns the statistics of the native client.
    pub async fn close(self) -> Option<FetchStatistics> {
        let statistics = match &self {
            Self::Native(consumer) => Some(consumer.statistics()),
            Self::Librdkafka { .. } => None,
        };

        let closing = tokio::task::spawn_blocking(move || match self {
            Self::Native(consumer) => drop(consumer.close()),
            Self::Librdkafka { consumer, .. } => {
                // rust-rdkafka polls while it closes a consumer. A message that it got then would be committed unread.
                let _ = consumer.set_paused(true);
                drop(consumer);
            }
        });

        // As in Java, a commit that fails or takes too long on close is no error.
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, closing).await;
        statistics
    }
}

async fn poll_native(consumer: &mut Consumer, listener: &mut impl Listener) -> Result {
    match consumer.next().await.map_err(Error::Client)? {
        Event::Records(_) if listener.wanted() == 0 => {}
        Event::Records(chunk) if chunk.is_empty() => listener.reached(chunk.partition(), chunk.offsets().end),
        Event::Records(chunk) => {
            let next = listener.records(&Slice::of(&chunk))?;

            if let Some(turn) = consumer.turn() {
                turn.advance(&chunk, next);
            }
            listener.reached(chunk.partition(), next);
        }
        Event::Assigned(assignments) => {
            listener.assigned(Instant::now(), assignments.len());

            for assignment in assignments {
                if let Start::Offset(committed) = assignment.start {
                    listener.reached(&assignment.partition, committed);
                }
            }
        }
        Event::NewPartition(change) | Event::NewTopic(change) | Event::Recreated(change) | Event::Deleted(change) => {
            listener.tell(&change.to_string());
        }
        Event::Gap(gap) => listener.tell(&gap.to_string()),
        Event::End => {}
    }
    Ok(())
}

async fn poll_librdkafka(consumer: &consume::Consumer, seen: &mut SeenEvents, listener: &mut impl Listener) -> Result {
    let mut next = Some(consumer.recv().await);
    if !std::mem::replace(&mut seen.has_any, true) {
        let at = consumer.first_assigned_at().unwrap_or_else(Instant::now);
        listener.assigned(at, consumer.positions().len());
    }

    let wanted = listener.wanted().min(MAX_POLL_RECORDS) as usize;
    let mut messages = Vec::new();
    let mut ended_partition = None;

    while let Some(event) = next.take() {
        match event.map_err(Error::Client)? {
            consume::Event::Record(message) => messages.push(message),
            consume::Event::End(partition) => ended_partition = Some(partition),
        }

        if messages.len() < wanted && ended_partition.is_none() {
            next = consumer.recv().now_or_never();
        }
    }

    for messages in messages.chunk_by(|a, b| a.partition() == b.partition() && a.topic() == b.topic()) {
        let first = &messages[0];
        let partition = TopicPartition::new(first.topic(), first.partition());

        let next = listener.records(&Slice {
            partition: &partition,
            offsets: first.offset()..messages[messages.len() - 1].offset() + 1,
            high_watermark: None,
            content: Content::Messages(messages),
        })?;
        listener.reached(&partition, next);
    }

    if let Some(number) = ended_partition
        && listener.awaits_ends()
    {
        let ends = seen.ends.entry(number).or_default();
        *ends += 1;
        report_end(consumer, number, *ends, listener);
    }
    Ok(())
}

/// A partition may end with transaction markers, which are no messages. librdkafka's position is past them.
fn report_end(consumer: &consume::Consumer, number: i32, ends_seen: usize, listener: &mut impl Listener) {
    let mut positions = consumer.positions();
    positions.retain(|(partition, _)| partition.partition == number);
    let have_all_ended = ends_seen >= positions.len();

    for (partition, position) in positions {
        match position {
            Some(position) => listener.reached(&partition, position),
            // Nothing was left after the group's committed offset.
            None if have_all_ended => listener.reached(&partition, i64::MAX),
            None => {}
        }
    }
}
