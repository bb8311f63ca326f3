//! The records of a topic as they arrive, and how far each partition has been read.

use std::collections::BTreeMap;
use std::sync::Arc;

use kt_client::consumer::{Consumer, Event, TopicChange};
use kt_records::{Chunk, Partitions, Span};
use uuid::Uuid;

use crate::error::Result;
use crate::run::Run;

/// For one step, and so for one transaction.
const MAX_CHUNKS: usize = 1000;

/// What a feed has.
pub enum Fed {
    Chunks(Vec<Chunk>),
    /// The chunks from here on are those of another topic, from its start.
    Recreated(TopicChange),
    End,
}

pub struct Feed {
    consumer: Consumer,
    run: Arc<Run>,
    /// Nil before Kafka 2.8.
    pub topic_id: Uuid,
    positions: BTreeMap<i32, Position>,
    /// What comes after the chunks that were returned last.
    held: Option<Fed>,
}

#[derive(Default)]
struct Position {
    next: i64,
    /// The end that the partition is known to have.
    end: i64,
    /// The one that it had when reading began.
    first_end: i64,
}

impl Feed {
    /// Each span has the end that its partition has now. Without `stops`, reading goes on beyond it, and in what the scope
    /// of `partitions` gets.
    pub fn new(run: &Arc<Run>, partitions: &Partitions, mut spans: Vec<Span>, stops: bool) -> Result<Self> {
        run.note_open_transactions(partitions);
        let mut positions = BTreeMap::new();
        for span in &mut spans {
            let (next, end) = (span.start, span.end.unwrap_or(0));
            positions.insert(
                span.partition.partition,
                Position {
                    next,
                    end,
                    first_end: if stops { run.end(&span.partition, end) } else { end },
                },
            );
            span.end = span.end.filter(|_| stops).map(|end| run.end(&span.partition, end));
        }
        Ok(Self {
            consumer: partitions.follow(spans, stops)?,
            run: run.clone(),
            topic_id: partitions.topic_id(),
            positions,
            held: None,
        })
    }

    /// Notices new partitions, or a new topic, at once.
    pub async fn refresh(&self) -> Result {
        Ok(self.consumer.refresh().await?)
    }

    /// The next offset of each partition.
    pub fn positions(&self) -> BTreeMap<i32, i64> {
        let positions = self.positions.iter();
        positions.map(|(partition, own)| (*partition, own.next)).collect()
    }

    pub fn has_read_the_past(&self) -> bool {
        self.positions.values().all(|own| own.next >= own.first_end)
    }

    pub fn knows(&self, span: &Span) -> bool {
        self.positions.contains_key(&span.partition.partition)
    }

    pub fn has_reached(&self, span: &Span) -> bool {
        self.positions.get(&span.partition.partition).map(|own| own.next) >= span.end
    }

    /// Waits for records, and returns all that have arrived. Cancel safe.
    pub async fn next(&mut self) -> Result<Fed> {
        loop {
            if let Some(fed) = self.try_next()? {
                return Ok(fed);
            }
            let event = self.consumer.next().await?;
            self.held = self.take(event)?;
        }
    }

    /// Returns what has arrived, if anything has.
    pub fn try_next(&mut self) -> Result<Option<Fed>> {
        let mut chunks = Vec::new();
        while chunks.len() < MAX_CHUNKS {
            match self.held.take() {
                Some(Fed::Chunks(more)) => chunks.extend(more),
                Some(other) if chunks.is_empty() => return Ok(Some(self.enter(other))),
                Some(other) => {
                    self.held = Some(other);
                    break;
                }
                None => {
                    let Some(event) = self.consumer.try_next() else { break };
                    self.held = self.take(event?)?;
                }
            }
        }
        Ok((!chunks.is_empty()).then(|| self.enter(Fed::Chunks(chunks))))
    }

    fn take(&self, event: Event) -> Result<Option<Fed>> {
        match event {
            Event::Records(chunk) => return Ok(Some(Fed::Chunks(vec![chunk]))),
            Event::Recreated(change) => return Ok(Some(Fed::Recreated(change))),
            Event::End => return Ok(Some(Fed::End)),
            Event::NewPartition(change) | Event::NewTopic(change) => self.run.tell(&change.to_string()),
            Event::Deleted(change) => self.run.tell(&format!("warning: {change}")),
            Event::Gap(gap) => self.run.missing(&gap)?,
            Event::Assigned(_) => {}
        }
        Ok(None)
    }

    /// Moves the positions past what is being returned.
    fn enter(&mut self, fed: Fed) -> Fed {
        match &fed {
            Fed::Chunks(chunks) => {
                for chunk in chunks {
                    let own = self.positions.entry(chunk.partition().partition).or_default();
                    (own.next, own.end) = (chunk.offsets().end, own.end.max(chunk.high_watermark()));
                }
            }
            Fed::Recreated(change) => {
                self.topic_id = change.topic_id;
                self.positions.clear();
            }
            Fed::End => {}
        }
        fed
    }

    /// The partitions that have records which were not read yet.
    pub fn behind(&self) -> impl Iterator<Item = i32> {
        let behind = self.positions.iter().filter(|(_, own)| own.next < own.end);
        behind.map(|(partition, _)| *partition)
    }
}
